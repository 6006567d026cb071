//! Functions on text.

use syncline_model::value::Value;

use super::super::fault::{EvalFault, spend};
use super::super::pattern;
use super::super::types::{ParameterType, ValueType};
use super::super::val::{EvalResult, ListBuilder, Val, map_text, reserve};
use super::{Args, Function, format};

const ONE: &[ParameterType] = &[ParameterType::Text];
const TWO: &[ParameterType] = &[ParameterType::Text; 2];
const FIND: &[ParameterType] = &[ParameterType::Text, ParameterType::Text, ParameterType::Number];

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new("upper", ONE, ValueType::Text, |args| map_text(&args.text(0)?, str::to_uppercase)),
    Function::new("lower", ONE, ValueType::Text, |args| map_text(&args.text(0)?, str::to_lowercase)),
    Function::new("upperAscii", ONE, ValueType::Text, |args| {
        map_text(&args.text(0)?, str::to_ascii_uppercase)
    }),
    Function::new("lowerAscii", ONE, ValueType::Text, |args| {
        map_text(&args.text(0)?, str::to_ascii_lowercase)
    }),
    Function::new("trim", ONE, ValueType::Text, |args| map_text(args.text(0)?.trim(), str::to_owned)),
    Function::new("masked", ONE, ValueType::Text, |args| {
        map_text(&args.text(0)?, syncline_model::value::mask::mask_text)
    }),
    Function::new("contains", TWO, ValueType::Bool, |args| {
        bool_result(args.text(0)?.contains(&*args.text(1)?))
    }),
    Function::new("startsWith", TWO, ValueType::Bool, |args| {
        bool_result(args.text(0)?.starts_with(&*args.text(1)?))
    }),
    Function::new("endsWith", TWO, ValueType::Bool, |args| {
        bool_result(args.text(0)?.ends_with(&*args.text(1)?))
    }),
    Function::new("matches", TWO, ValueType::Bool, matches),
    Function::new(
        "substring",
        &[ParameterType::Text, ParameterType::Number, ParameterType::Number],
        ValueType::Text,
        substring,
    )
    .needs(2),
    Function::new("charAt", &[ParameterType::Text, ParameterType::Number], ValueType::Text, char_at),
    Function::new("indexOf", FIND, ValueType::Number, index_of).needs(2),
    Function::new("lastIndexOf", FIND, ValueType::Number, last_index_of).needs(2),
    Function::new(
        "replace",
        &[ParameterType::Text, ParameterType::Text, ParameterType::Text, ParameterType::Number],
        ValueType::Text,
        replace,
    )
    .needs(3),
    Function::new("split", FIND, ValueType::List, split).needs(2),
    Function::new("join", &[ParameterType::List, ParameterType::Text], ValueType::Text, join).needs(1),
    Function::new("link", TWO, ValueType::Any, find_link),
    Function::new("quote", ONE, ValueType::Text, quote),
    Function::new("strings.quote", ONE, ValueType::Text, quote),
    Function::new(
        "pad",
        &[ParameterType::Anything, ParameterType::Number, ParameterType::Text],
        ValueType::Text,
        pad,
    ),
    Function::new("format", &[ParameterType::Text, ParameterType::List], ValueType::Text, format::format),
];

/// Returns the address that a `Link` header gives for a relation such as `next` (RFC 8288); null if there is none.
fn find_link<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (header, relation) = (args.text(0)?, args.text(1)?);
    let mut rest = &*header;
    while let Some((_, after)) = rest.split_once('<') {
        let Some((address, after)) = after.split_once('>') else { break };
        let mut is_quoted = false;
        let end = after.find(|c| {
            is_quoted ^= c == '"';
            c == ',' && !is_quoted
        });
        let (parameters, next) = after.split_at(end.unwrap_or(after.len()));
        let names_it = |parameter: &str| {
            let (name, value) = parameter.split_once('=').unwrap_or_default();
            let mut relations = value.trim().trim_matches('"').split_ascii_whitespace();
            name.trim().eq_ignore_ascii_case("rel")
                && relations.any(|one| one.eq_ignore_ascii_case(&relation))
        };
        if parameters.split(';').any(names_it) {
            return map_text(address.trim(), str::to_owned);
        }
        rest = next;
    }
    Ok(Val::Made(Value::Null))
}

#[expect(clippy::unnecessary_wraps, reason = "it ends the functions of the table")]
fn bool_result<'a>(value: bool) -> EvalResult<'a> {
    Ok(Val::Made(Value::Bool(value)))
}

/// Matches a pattern that is only known at run time. Those that an expression writes are compiled with it.
fn matches<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (all, wanted) = (args.text(0)?, args.text(1)?);
    spend(pattern::COMPILE_STEPS * (1 + wanted.len() / 64))?;
    // The pattern may come from data, so the error must not repeat it.
    let found = pattern::is_match(&wanted, &all);
    bool_result(found.map_err(|_shown_by_lint| args.fault("the pattern is not a regular expression"))?)
}

/// Returns the byte at which the character `at` begins; the length for the one after the last.
fn to_byte_offset(text: &str, at: usize) -> Option<usize> {
    text.char_indices().map(|(byte, _)| byte).chain([text.len()]).nth(at)
}

/// Returns a part of a text. An end beyond the text is its end, so `substring(name, 0, 40)` shortens what is too long.
fn substring<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (text, from) = (args.text(0)?, args.count(1)?);
    let to = if args.get(2).is_some() { args.count(2)? } else { usize::MAX };
    let begin = to_byte_offset(&text, from).unwrap_or(text.len());
    let end = to_byte_offset(&text[begin..], to.saturating_sub(from)).map_or(text.len(), |end| begin + end);
    map_text(&text[begin..end], str::to_owned)
}

fn char_at<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (text, at) = (args.text(0)?, args.count(1)?);
    let begin = to_byte_offset(&text, at).ok_or_else(|| args.fault("the text has no such character"))?;
    Ok(Val::text(text[begin..].chars().next().map_or_default(String::from)))
}

/// Returns a byte offset as the number of characters before it; -1 for none.
fn to_char_index(text: &str, byte: Option<usize>) -> Val<'static> {
    let found = byte.map_or(-1, |byte| i64::try_from(text[..byte].chars().count()).unwrap_or(i64::MAX));
    Val::Made(Value::Int(found))
}

fn index_of<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (text, wanted) = (args.text(0)?, args.text(1)?);
    let from = if args.get(2).is_some() { args.count(2)? } else { 0 };
    let from = to_byte_offset(&text, from).ok_or_else(|| args.fault("the text has no such character"))?;
    Ok(to_char_index(&text, text[from..].find(&*wanted).map(|found| from + found)))
}

fn last_index_of<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (text, wanted) = (args.text(0)?, args.text(1)?);
    let upto = if args.get(2).is_some() {
        to_byte_offset(&text, args.count(2)?).ok_or_else(|| args.fault("the text has no such character"))?
    } else {
        text.len()
    };
    let mut end = text.len().min(upto.saturating_add(wanted.len()));
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    Ok(to_char_index(&text, text[..end].rfind(&*wanted)))
}

/// Returns an optional limit; negative means none.
fn read_limit(args: &Args<'_, '_>, at: usize) -> Result<usize, EvalFault> {
    if args.get(at).is_none() {
        Ok(usize::MAX)
    } else {
        Ok(usize::try_from(args.integer(at)?).unwrap_or(usize::MAX))
    }
}

fn replace<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (all, what, by, limit) = (args.text(0)?, args.text(1)?, args.text(2)?, read_limit(args, 3)?);
    // The result's length must be computed first only if it can grow.
    let growth = by.len().saturating_sub(what.len());
    let places = if growth == 0 { 0 } else { all.matches(&*what).take(limit).count() };
    reserve(all.len().saturating_add(growth.saturating_mul(places)))?;
    Ok(Val::text(all.replacen(&*what, &by, limit)))
}

fn split<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (all, at, limit) = (args.text(0)?, args.text(1)?, read_limit(args, 2)?);
    let mut parts = ListBuilder::default();
    let mut add = |part: &str| parts.push(Val::text(part));
    if limit == 0 {
        return Ok(parts.finish());
    }
    if at.is_empty() {
        let mut rest = &*all;
        for _ in 1..limit {
            let Some(first) = rest.chars().next() else { break };
            let (one, after) = rest.split_at(first.len_utf8());
            add(one)?;
            rest = after;
        }
        if !rest.is_empty() {
            add(rest)?;
        }
    } else {
        all.splitn(limit, &*at).try_for_each(add)?;
    }
    Ok(parts.finish())
}

/// Joins the items of a list. Those that are no text are written as JSON.
fn join<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let items = args.list(0)?;
    let between = if args.get(1).is_some() { args.text(1)? } else { "".into() };
    let mut joined = String::new();
    for (index, item) in items.iter().enumerate() {
        let value = if item.data().is_some() { None } else { Some(item.clone().into_value()?) };
        let Some(value) = value.as_ref().or_else(|| item.data()) else { unreachable!("it is one of them") };
        reserve(value.weight() + between.len())?;
        if index > 0 {
            joined.push_str(&between);
        }
        match value {
            Value::Text(text) => joined.push_str(text),
            other => joined.push_str(&other.to_plain_text()),
        }
    }
    Ok(Val::text(joined))
}

/// Puts a text in double quotes, with escapes as in CEL.
fn quote<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let text = args.text(0)?;
    reserve(2 * text.len() + 2)?;
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push('"');
    for c in text.chars() {
        match c {
            '\u{7}' => quoted.push_str("\\a"),
            '\u{8}' => quoted.push_str("\\b"),
            '\u{c}' => quoted.push_str("\\f"),
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\t' => quoted.push_str("\\t"),
            '\u{b}' => quoted.push_str("\\v"),
            '\\' | '"' => quoted.extend(['\\', c]),
            other => quoted.push(other),
        }
    }
    quoted.push('"');
    Ok(Val::text(quoted))
}

/// Fills a text up to a length from the left: `pad('4711', 10, '0')` is `0000004711`.
fn pad<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (length, fill) = (args.count(1)?, args.text(2)?);
    let text = match args.get(0).and_then(Val::data) {
        Some(number) if number.is_number() => number.to_plain_text().into(),
        _ => args.text(0)?,
    };
    let mut characters = fill.chars();
    let (Some(fill), None) = (characters.next(), characters.next()) else {
        return Err(args.fault("it fills with one character, like '0'"));
    };
    let missing = length.saturating_sub(text.chars().count());
    reserve(text.len().saturating_add(missing.saturating_mul(fill.len_utf8())))?;
    let mut padded = String::with_capacity(text.len() + missing * fill.len_utf8());
    (0..missing).for_each(|_| padded.push(fill));
    padded.push_str(&text);
    Ok(Val::text(padded))
}

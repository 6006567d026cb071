//! Writes rows of CSV files for people, who open them in a spreadsheet.

use std::borrow::Cow;

/// Appends a row, quoted where necessary (RFC 4180). A cell that a spreadsheet would run as a formula begins with an apostrophe.
pub fn write_row<C: AsRef<str>>(out: &mut String, cells: impl IntoIterator<Item = C>) {
    for (place, cell) in cells.into_iter().enumerate() {
        let cell = &*guard_parts(cell.as_ref());
        if place > 0 {
            out.push(',');
        }
        let is_number = || {
            cell.starts_with('-')
                && cell[1..].chars().all(|c| c.is_ascii_digit() || c == '.')
                && cell.parse::<f64>().is_ok()
        };
        let is_formula = cell.starts_with(['=', '+', '-', '@', '\t', '\r']) && !is_number();
        let guard = if is_formula { "'" } else { "" };
        if cell.contains(['"', ',', '\n', '\r']) {
            out.extend(["\"", guard, &cell.replace('"', "\"\""), "\""]);
        } else {
            out.extend([guard, cell]);
        }
    }
    out.push('\n');
}

/// A spreadsheet in much of Europe splits at `;`, so what follows one may be run too.
fn guard_parts(cell: &str) -> Cow<'_, str> {
    let starts = [";=", ";+", ";-", ";@"].into_iter().filter(|start| cell.contains(start));
    starts.fold(cell.into(), |cell, start| cell.replace(start, &format!(";'{}", &start[1..])).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_quoted_where_it_must_be_and_runs_nothing() {
        let mut out = String::new();
        write_row(&mut out, ["order/SO-1", "a, \"b\"", "", "=1+1", "-5.00", "-a"]);
        assert_eq!(out, "order/SO-1,\"a, \"\"b\"\"\",,'=1+1,-5.00,'-a\n");
        out.clear();
        write_row(&mut out, ["x;=2+2;", "+4935112345678"]);
        assert_eq!(out, "x;'=2+2;,'+4935112345678\n");
        out.clear();
        write_row(&mut out, ["a", "b,c", "say \"hi\"", "=1+1", "-12.50", "+49 30", "=A1,\"x\""]);
        assert_eq!(out, "a,\"b,c\",\"say \"\"hi\"\"\",'=1+1,-12.50,'+49 30,\"'=A1,\"\"x\"\"\"\n");
    }
}

//! Reads protocol buffers in text form, as far as the test data of CEL uses it.

/// A message or a scalar. Texts are bytes, because some are no UTF-8.
#[derive(Debug, Clone)]
pub(crate) enum Proto {
    Message(Vec<(String, Proto)>),
    Text(Vec<u8>),
    Word(String),
}

impl Proto {
    /// Returns all values of a field.
    pub(crate) fn all<'p>(&'p self, name: &'p str) -> impl Iterator<Item = &'p Proto> {
        let fields = if let Self::Message(fields) = self { fields.as_slice() } else { &[] };
        fields.iter().filter(move |(own, _)| own == name).map(|(_, value)| value)
    }

    /// Returns the first value of a field.
    pub(crate) fn get<'p>(&'p self, name: &'p str) -> Option<&'p Proto> {
        self.all(name).next()
    }

    /// Returns a text or a word.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Text(bytes) => String::from_utf8_lossy(bytes).into_owned(),
            Self::Word(word) => word.clone(),
            Self::Message(_) => String::new(),
        }
    }
}

/// Parses a whole file.
pub(crate) fn parse(text: &str) -> Proto {
    Parser { rest: text }.message(None)
}

struct Parser<'t> {
    rest: &'t str,
}

impl Parser<'_> {
    /// Returns the next character that is neither space nor comment.
    fn peek(&mut self) -> Option<char> {
        loop {
            self.rest = self.rest.trim_start();
            if !self.rest.starts_with('#') {
                return self.rest.chars().next();
            }
            self.rest = self.rest.find('\n').map_or("", |end| &self.rest[end..]);
        }
    }

    fn skip(&mut self, wanted: char) -> bool {
        let is_there = self.peek() == Some(wanted);
        if is_there {
            self.rest = &self.rest[wanted.len_utf8()..];
        }
        is_there
    }

    fn message(&mut self, end: Option<char>) -> Proto {
        let mut fields = Vec::new();
        while let Some(next) = self.peek() {
            if Some(next) == end {
                self.skip(next);
                break;
            }
            if self.skip(',') || self.skip(';') {
                continue;
            }
            let name = if next == '[' {
                let close = self.rest.find(']').map_or(self.rest.len(), |close| close + 1);
                self.take(close)
            } else {
                self.word()
            };
            assert!(!name.is_empty(), "no field at: {}", self.rest.lines().next().unwrap_or_default());
            self.skip(':');
            if self.skip('[') {
                // A list is the same as the field once for each item.
                while !self.skip(']') {
                    if !self.skip(',') {
                        fields.push((name.clone(), self.value()));
                    }
                }
            } else {
                fields.push((name, self.value()));
            }
        }
        Proto::Message(fields)
    }

    fn take(&mut self, bytes: usize) -> String {
        let (taken, rest) = self.rest.split_at(bytes);
        self.rest = rest;
        taken.to_owned()
    }

    fn word(&mut self) -> String {
        let end = self.rest.find(|c: char| c.is_whitespace() || "{}[]<>:;,\"'#".contains(c));
        self.take(end.unwrap_or(self.rest.len()))
    }

    fn value(&mut self) -> Proto {
        match self.peek() {
            Some(open @ ('{' | '<')) => {
                self.skip(open);
                self.message(Some(if open == '{' { '}' } else { '>' }))
            }
            Some('"' | '\'') => {
                let mut bytes = Vec::new();
                while let Some(quote @ ('"' | '\'')) = self.peek() {
                    self.skip(quote);
                    self.quoted(quote, &mut bytes);
                }
                Proto::Text(bytes)
            }
            _ => Proto::Word(self.word()),
        }
    }

    fn quoted(&mut self, quote: char, bytes: &mut Vec<u8>) {
        loop {
            let next = self.rest.chars().next().expect("the text is closed");
            self.rest = &self.rest[next.len_utf8()..];
            match next {
                _ if next == quote => return,
                '\\' => self.escape(bytes),
                other => bytes.extend(other.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
    }

    fn escape(&mut self, bytes: &mut Vec<u8>) {
        let kind = self.rest.chars().next().expect("something is escaped");
        let digits =
            |text: &str, radix, most| text.chars().take(most).take_while(|c| c.is_digit(radix)).count();
        let (skipped, radix, most) = match kind {
            'x' | 'X' => (1, 16, 2),
            'u' => (1, 16, 4),
            'U' => (1, 16, 8),
            '0'..='7' => (0, 8, 3),
            _ => {
                self.rest = &self.rest[kind.len_utf8()..];
                let plain = "abfnrtv".find(kind).map(|at| b"\x07\x08\x0c\n\r\t\x0b"[at]);
                bytes.extend(plain.map_or_else(|| kind.to_string().into_bytes(), |byte| vec![byte]));
                return;
            }
        };
        self.rest = &self.rest[skipped..];
        let count = digits(self.rest, radix, most);
        let number = u32::from_str_radix(&self.take(count), radix).expect("these are digits");
        match (kind, char::from_u32(number)) {
            ('u' | 'U', Some(c)) => bytes.extend(c.encode_utf8(&mut [0; 4]).as_bytes()),
            _ => bytes.push(u8::try_from(number & 255).expect("it is one byte")),
        }
    }
}

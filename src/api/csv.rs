//! Writes rows of CSV files for people, who open them in a spreadsheet.

/// Appends a row, quoted where necessary (RFC 4180). A cell that a spreadsheet would run as a formula begins with an apostrophe.
pub fn write_row<C: AsRef<str>>(out: &mut String, cells: impl IntoIterator<Item = C>) {
    for (place, cell) in cells.into_iter().enumerate() {
        let cell = cell.as_ref();
        if place > 0 {
            out.push(',');
        }
        let is_number =
            || cell[1..].chars().all(|c| c.is_ascii_digit() || c == '.') && cell.parse::<f64>().is_ok();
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_quoted_where_it_must_be_and_runs_nothing() {
        let mut out = String::new();
        write_row(&mut out, ["order/SO-1", "a, \"b\"", "", "=1+1", "-5.00", "-a"]);
        assert_eq!(out, "order/SO-1,\"a, \"\"b\"\"\",,'=1+1,-5.00,'-a\n");
        out.clear();
        write_row(&mut out, ["a", "b,c", "say \"hi\"", "=1+1", "-12.50", "+49 30", "=A1,\"x\""]);
        assert_eq!(out, "a,\"b,c\",\"say \"\"hi\"\"\",'=1+1,-12.50,'+49 30,\"'=A1,\"\"x\"\"\"\n");
    }
}

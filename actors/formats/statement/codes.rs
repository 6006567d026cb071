//! What the banks' codes for a transaction say: whether it may be a customer's payment.

/// What the bank's code or type says of a line.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum TransactionKind {
    /// It may be a customer's payment; also if there is no code.
    #[default]
    Transfer,
    /// It takes an earlier line back.
    Return,
    /// The bank has kept it of the line before.
    Fee,
    /// It is something else, such as interest or an exchange.
    Other,
    /// Its code is not known.
    Unknown,
}

/// Reads ISO 20022's domain, family and sub-family, as in its "Bank Transaction Code" list of external code sets. A German bank's own code,
/// such as `NTRF+166`, is read as in MT940. Other banks' own codes say nothing.
#[expect(clippy::match_same_arms, reason = "the first arm that fits counts")]
pub(super) fn read_camt(code: &str, is_credit: bool) -> TransactionKind {
    match code.split('/').collect::<Vec<_>>()[..] {
        ["PMNT", _, "CHRG" | "FEES" | "COMM" | "INTR" | "TAXE"] => TransactionKind::Other,
        // Money that comes in under a transfer of ours, or under another's direct debit, comes back.
        ["PMNT", "ICDT" | "IRCT" | "RDDT" | "ICHQ", _] if is_credit => TransactionKind::Other,
        ["PMNT", "RCCN" | "ICCN" | "CCRD", _] => TransactionKind::Other,
        ["PMNT", "RCDT" | "RRCT" | "IDDT" | "RCHQ" | "LBOX" | "CNTR" | "DRFT" | "MCRD", _] => {
            TransactionKind::Transfer
        }
        ["PMNT" | "XTND", _, _] => TransactionKind::Unknown,
        ["ACMT" | "CAMT" | "CMDT" | "DERV" | "FORX" | "LDAS" | "PMET" | "SECU" | "TRAD", _, _] => {
            TransactionKind::Other
        }
        _ => code.split_once('+').map_or(TransactionKind::Transfer, |(swift, rest)| read_mt940(swift, rest)),
    }
}

/// Reads SWIFT's transaction type, such as `NTRF` (MT940, field 61, subfield 6), and the German business transaction code at the beginning
/// of `text` (DFÜ-Abkommen, Anlage 3, "Geschäftsvorfallcodes"). A bank's own type, which has digits, says nothing.
#[expect(clippy::match_same_arms, reason = "the first arm that fits counts")]
pub(crate) fn read_mt940(swift: &str, text: &str) -> TransactionKind {
    let is_german = text.len() == 3 || matches!(text.get(3..4), Some("?" | "+"));
    let german = text.get(..3).filter(|_| is_german).and_then(|code| code.parse::<u16>().ok());
    match (swift.get(1..).unwrap_or_default(), german) {
        ("RTI", _) | (_, Some(9 | 11 | 59 | 108 | 109 | 111 | 159 | 160 | 181 | 184 | 899)) => {
            TransactionKind::Return
        }
        (_, Some(300..=399 | 600..=699 | 801..=834 | 836..=898)) => TransactionKind::Other,
        ("TRF" | "MSC" | "STO" | "DDT" | "CHK" | "COL" | "LBX" | "BOE" | "CLR" | "", _) => {
            TransactionKind::Transfer
        }
        (
            "INT" | "CHG" | "COM" | "DIV" | "FEX" | "LDP" | "SEC" | "TAX" | "CMI" | "CMS" | "CMT" | "CMZ"
            | "CMP" | "CMN" | "BRF",
            _,
        ) => TransactionKind::Other,
        (own, _)
            if own.contains(|letter: char| letter.is_ascii_digit()) || !swift.starts_with(['N', 'F']) =>
        {
            TransactionKind::Transfer
        }
        _ => TransactionKind::Unknown,
    }
}

/// Reads `TRNTYPE` (OFX 2.2, 11.4.4.3).
pub(super) fn read_ofx(code: &str) -> TransactionKind {
    match code {
        "CREDIT" | "DEP" | "DIRECTDEP" | "XFER" | "PAYMENT" | "CHECK" | "OTHER" | "DEBIT" | "DIRECTDEBIT"
        | "REPEATPMT" => TransactionKind::Transfer,
        "INT" | "DIV" | "FEE" | "SRVCHG" | "ATM" | "POS" | "CASH" => TransactionKind::Other,
        _ => TransactionKind::Unknown,
    }
}

/// Reads the type code of a detail (BAI2, appendix A).
pub(super) fn read_bai2(code: u16) -> TransactionKind {
    match code {
        115 | 116 | 142 | 143 | 164..=166 | 169 | 172..=175 | 195 | 206 | 208 | 214 | 301 | 366 | 367 => {
            TransactionKind::Transfer
        }
        168 | 252 | 255 | 257 | 258 | 266 | 268 | 552 | 555 | 557 | 558 | 566 | 568 => {
            TransactionKind::Return
        }
        171 | 201 | 216 | 238 | 240..=249 | 275 | 277 | 351 | 354 | 357 | 654 | 698 => TransactionKind::Other,
        _ => TransactionKind::Unknown,
    }
}

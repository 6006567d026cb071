//! Divides a credit note among the tax rates of its invoice. A part is the share of a document that has one rate.

use rust_decimal::Decimal;
use syncline_model::money::MoneyError;

use crate::commerce::TaxPart;
use crate::rules::Funds;

type Parts = Result<Vec<TaxPart>, MoneyError>;

/// Returns the sum of parts with their tax, in the currency of `like`.
pub(super) fn add_up(parts: &[TaxPart], like: &Funds) -> Result<Funds, MoneyError> {
    like.zero().plus_all(parts.iter().flat_map(|part| [&part.net, &part.tax]))
}

/// Returns `share` of `whole` of an amount, rounded.
pub(super) fn scale(amount: &Funds, share: Decimal, whole: Decimal) -> Result<Funds, MoneyError> {
    let exact = amount.times(share)?.amount.checked_div(whole).ok_or(MoneyError::NoWeight)?;
    Ok(Funds(amount.with(exact).round()))
}

/// Returns the parts of an invoice less those that were credited, one for each rate and account.
pub(super) fn list_left(parts: &[TaxPart], credited: &[TaxPart]) -> Parts {
    let is_alike =
        |one: &TaxPart, other: &TaxPart| one.tax_rate == other.tax_rate && one.booking == other.booking;
    let mut left: Vec<TaxPart> = Vec::new();
    for part in parts {
        match left.iter_mut().find(|own| is_alike(own, part)) {
            Some(own) => (own.net, own.tax) = (own.net.plus(&part.net)?, own.tax.plus(&part.tax)?),
            None => left.push(part.clone()),
        }
    }
    for part in credited {
        if let Some(own) = left.iter_mut().find(|own| is_alike(own, part)) {
            (own.net, own.tax) = (own.net.minus(&part.net)?, own.tax.minus(&part.tax)?);
        }
    }
    Ok(drop_empty(left))
}

/// Returns the parts of a credit note: all that is left, or the figures that a shop has `stated`, or without those a share of each part.
pub(super) fn divide_credit(left: Vec<TaxPart>, amount: &Funds, stated: &[TaxPart]) -> Parts {
    if add_up(&left, amount)? == *amount {
        return Ok(left);
    }
    let placed = place_by_rate(&left, stated, amount)?;
    if add_up(&placed, amount)? == *amount {
        return Ok(drop_empty(placed));
    }
    let shares = allocate(amount, &left)?;
    left.into_iter()
        .zip(shares)
        .map(|(part, share)| take_share(part, &share))
        .collect::<Parts>()
        .map(drop_empty)
}

/// Returns true if a shop states the tax of a credit note, and the invoice has too little left at those rates.
pub(super) fn lacks_rates(left: &[TaxPart], amount: &Funds, stated: &[TaxPart]) -> Result<bool, MoneyError> {
    Ok(add_up(stated, amount)? == *amount
        && add_up(left, amount)? != *amount
        && add_up(&place_by_rate(left, stated, amount)?, amount)? != *amount)
}

fn drop_empty(mut parts: Vec<TaxPart>) -> Vec<TaxPart> {
    parts.retain(|part| !part.net.is_zero() || !part.tax.is_zero());
    parts
}

fn select(parts: &[TaxPart], keeps: impl Fn(&TaxPart) -> bool) -> Vec<TaxPart> {
    parts.iter().filter(|part| keeps(part)).cloned().collect()
}

/// Puts the shop's figures on the parts of their rates. A sales tax with too many rates to list is on parts without one.
fn place_by_rate(left: &[TaxPart], stated: &[TaxPart], like: &Funds) -> Parts {
    let find_home =
        |part: &TaxPart| part.tax_rate.filter(|_| left.iter().any(|own| own.tax_rate == part.tax_rate));
    let (mut rates, mut placed) = (Vec::new(), Vec::new());
    for rate in stated.iter().map(find_home) {
        if !rates.contains(&rate) {
            rates.push(rate);
            let own = select(left, |part| part.tax_rate == rate);
            placed.extend(place_shipping(&own, &select(stated, |part| find_home(part) == rate), like)?);
        }
    }
    Ok(placed)
}

/// Gives shipping a part of its own, since it may have its own account. It comes off the invoice's part for shipping if there is one.
fn place_shipping(left: &[TaxPart], stated: &[TaxPart], like: &Funds) -> Parts {
    let split = |parts: &[TaxPart]| -> (Vec<_>, Vec<_>) {
        parts.iter().cloned().partition(|part| part.shipping.is_some())
    };
    let ((left_shipping, left_goods), (shipping, goods)) = (split(left), split(stated));
    let mut apart = spread(&left_goods, &goods, like)?;
    let shipping = spread(if left_shipping.is_empty() { left } else { &left_shipping }, &shipping, like)?;
    apart.extend(shipping.into_iter().map(|part| TaxPart { shipping: Some(true), ..part }));
    let total = add_up(stated, like)?;
    if add_up(&apart, like)? == total && total.compare(&add_up(left, like)?)?.is_le() {
        return Ok(apart);
    }
    spread(left, stated, like)
}

/// Spreads stated figures over parts; returns none if those have too little.
fn spread(left: &[TaxPart], stated: &[TaxPart], like: &Funds) -> Parts {
    let total = add_up(stated, like)?;
    if !total.is_positive() || total.compare(&add_up(left, like)?)?.is_gt() {
        return Ok(Vec::new());
    }
    let net = like.zero().plus_all(stated.iter().map(|part| &part.net))?;
    let shares = allocate(&net, left)?.into_iter().zip(allocate(&total.minus(&net)?, left)?);
    Ok(left.iter().zip(shares).map(|(part, (net, tax))| TaxPart { net, tax, ..part.clone() }).collect())
}

/// Splits an amount in proportion to parts.
fn allocate(amount: &Funds, parts: &[TaxPart]) -> Result<Vec<Funds>, MoneyError> {
    let weights = parts.iter().map(|part| Ok(part.net.plus(&part.tax)?.amount));
    let weights: Vec<Decimal> = weights.collect::<Result<_, MoneyError>>()?;
    Ok(amount.allocate(&weights)?.into_iter().map(Funds).collect())
}

/// Divides an amount into net and tax as in `part`. A cent of tax on so little that its rate gives none is left out, since an ERP has no
/// line for it.
fn take_share(part: TaxPart, amount: &Funds) -> Result<TaxPart, MoneyError> {
    let mut tax = amount.zero();
    if !amount.is_zero() {
        tax = scale(&part.tax, amount.amount, part.net.plus(&part.tax)?.amount)?;
    }
    if !part.net.is_zero() && scale(&part.tax, amount.minus(&tax)?.amount, part.net.amount)?.is_zero() {
        tax = amount.zero();
    }
    Ok(TaxPart { net: amount.minus(&tax)?, tax, ..part })
}

#[cfg(test)]
mod tests {
    use syncline_model::money::MoneyAmount;

    use super::*;

    fn euros(amount: &str) -> Funds {
        Funds(MoneyAmount::new(amount.parse().unwrap(), "EUR").unwrap())
    }

    fn part(rate: Option<u8>, net: &str, tax: &str) -> TaxPart {
        TaxPart {
            tax_rate: rate.map(Decimal::from),
            net: euros(net),
            tax: euros(tax),
            shipping: None,
            booking: None,
        }
    }

    fn shipping(net: &str, tax: &str) -> TaxPart {
        TaxPart { shipping: Some(true), ..part(None, net, tax) }
    }

    fn two_rates() -> Vec<TaxPart> {
        vec![part(Some(19), "100", "19"), part(Some(7), "100", "7")]
    }

    #[test]
    fn a_rate_that_is_wholly_credited_is_not_left() {
        let credited = [part(Some(19), "50", "9.50"), part(Some(7), "100", "7")];
        assert_eq!(list_left(&two_rates(), &credited).unwrap(), [part(Some(19), "50", "9.50")]);
    }

    #[test]
    fn a_credit_note_has_the_stated_figures_or_else_a_share_of_each_rate() {
        let stated = [part(Some(19), "50", "9.50")];
        assert_eq!(divide_credit(two_rates(), &euros("59.50"), &stated).unwrap(), stated);
        let shares = [part(Some(19), "50", "9.50"), part(Some(7), "50", "3.50")];
        assert_eq!(divide_credit(two_rates(), &euros("113"), &[]).unwrap(), shares);
    }

    #[test]
    fn a_rate_that_the_invoice_does_not_list_goes_to_the_part_without_one() {
        let left = vec![part(None, "100", "8"), part(Some(0), "100", "0")];
        let divided = divide_credit(left, &euros("108"), &[part(Some(8), "100", "8")]);
        assert_eq!(divided.unwrap(), [part(None, "100", "8")]);
    }

    #[test]
    fn shipping_stays_apart_from_the_goods() {
        let (goods, freight) = (part(None, "50", "9.50"), shipping("10", "1.90"));
        let left = vec![part(None, "100", "19"), freight.clone()];
        let stated = [goods.clone()];
        assert_eq!(divide_credit(left, &euros("59.50"), &stated).unwrap(), stated);
        let stated = [goods, freight];
        assert_eq!(
            divide_credit(vec![part(None, "110", "20.90")], &euros("71.40"), &stated).unwrap(),
            stated
        );
    }

    #[test]
    fn a_cent_of_tax_that_its_rate_does_not_give_is_left_out() {
        let divided = divide_credit(vec![part(Some(7), "40", "2.80")], &euros("0.08"), &[]);
        assert_eq!(divided.unwrap(), [part(Some(7), "0.08", "0")]);
    }

    #[test]
    fn a_rate_with_too_little_left_is_noticed() {
        let lacks = |stated| lacks_rates(&two_rates(), &euros("119"), &[stated]).unwrap();
        assert!(lacks(part(Some(7), "111.21", "7.79")));
        assert!(!lacks(part(Some(19), "100", "19")));
    }
}

//! How a part of a credit note is shared among its goods and the revenue accounts of its invoice.

use rust_decimal::Decimal;
use syncline_model::money::{MoneyAmount, MoneyError};
use syncline_model::value::Value;

use crate::record::PageRecord;

/// An amount on a revenue account, which has the ERP's own id.
#[derive(Clone)]
struct AccountNet {
    account: Value,
    net: Decimal,
}

impl AccountNet {
    fn read(record: &PageRecord<'_>, currency: &MoneyAmount) -> Result<Self, String> {
        let account = record.get("account").ok_or("`account` is missing")?.clone();
        Ok(Self { account, net: record.read_part("net", currency)?.amount })
    }

    fn with_net(&self, net: Decimal) -> Self {
        Self { account: self.account.clone(), net }
    }
}

fn sum(all: &[AccountNet]) -> Decimal {
    all.iter().map(|one| one.net).sum()
}

/// The share of a credit note that has one set of taxes, and what its invoice has with those taxes.
pub(super) struct CreditPart {
    net: MoneyAmount,
    is_shipping: bool,
    goods: Vec<AccountNet>,
    /// Each account once.
    accounts: Vec<AccountNet>,
    /// The shipping and the fees on those accounts.
    charges: Vec<AccountNet>,
    /// The lines of earlier credit notes on those accounts.
    credited: Vec<AccountNet>,
}

impl CreditPart {
    pub(super) fn read(part: &PageRecord<'_>, invoice: &PageRecord<'_>) -> Result<Self, String> {
        let net = part.read_money("net")?;
        let read = |record: &PageRecord<'_>| AccountNet::read(record, &net);
        let accounts = invoice.read_all("accounts", read)?;
        if accounts.is_empty() {
            return Err("the invoice has no `accounts`".to_owned());
        }
        let mut credited = invoice.read_all("credited", read)?;
        // A write-off is on an account of its own.
        credited.retain(|one| accounts.iter().any(|own| own.account == one.account));
        Ok(Self {
            credited,
            is_shipping: part.is_set("shipping"),
            goods: part.read_all("goods", read)?,
            charges: invoice.read_all("charges", read)?,
            accounts,
            net,
        })
    }

    pub(super) fn split(&self) -> Result<Value, MoneyError> {
        let is_whole = self.accounts.len() > 1 && sum(&self.list_left(&[])) == self.net.amount;
        let goods =
            if is_whole && self.net.amount > Decimal::ZERO { self.goods.clone() } else { self.fit_goods()? };
        let (rest, left) = (self.net.amount - sum(&goods), self.list_left(&goods));
        let is_reversal = is_whole
            && self.credited.is_empty()
            && !goods.is_empty()
            && left.iter().any(|one| one.net < Decimal::ZERO);
        let charges = self.list_open_charges(&left);
        // An amount beside goods counts as shipping or a fee, as far as the invoice has those.
        let is_for_charges = (self.is_shipping || !goods.is_empty()) && rest.abs() <= sum(&charges);
        let shares = if is_whole && !left.is_empty() {
            left
        } else if rest.is_zero() && !goods.is_empty() {
            Vec::new()
        } else if is_for_charges && !charges.is_empty() {
            self.spread(rest, &charges)?
        } else {
            self.spread(rest, if left.is_empty() { &self.accounts } else { &left })?
        };
        let to_money = |one: &AccountNet| Value::from(self.net.with_amount(one.net));
        let to_share =
            |one: &AccountNet| Value::map([("account", one.account.clone()), ("net", to_money(one))]);
        Ok(Value::map([
            ("nets", Value::list(goods.iter().map(to_money))),
            ("rest", Value::list(shares.iter().map(to_share))),
            ("is_reversal", Value::Bool(is_reversal)),
        ]))
    }

    /// Lowers the goods so that they fit into the part, as when some of their value was set off against an exchange.
    fn fit_goods(&self) -> Result<Vec<AccountNet>, MoneyError> {
        if self.net.amount < Decimal::ZERO {
            return Ok(Vec::new());
        }
        if sum(&self.goods) <= self.net.amount {
            return Ok(self.goods.clone());
        }
        let weights: Vec<_> = self.goods.iter().map(|one| one.net).collect();
        self.allocate(self.net.amount, &self.goods, &weights)
    }

    /// Returns the accounts that have anything beside these `goods` and earlier credits, with that amount.
    fn list_left(&self, goods: &[AccountNet]) -> Vec<AccountNet> {
        let left = self.accounts.iter().map(|one| {
            let own = goods.iter().chain(&self.credited).filter(|sold| sold.account == one.account);
            one.with_net(one.net - own.map(|sold| sold.net).sum::<Decimal>())
        });
        left.filter(|one| !one.net.is_zero()).collect()
    }

    /// Returns the charges, as far as their accounts have anything `left`.
    fn list_open_charges(&self, left: &[AccountNet]) -> Vec<AccountNet> {
        let lower = |charge: &AccountNet| {
            let own = left.iter().find(|one| one.account == charge.account)?;
            Some(charge.with_net(charge.net.min(own.net)))
        };
        self.charges.iter().filter_map(lower).collect()
    }

    /// Shares an `amount` by what the `accounts` have. One whose sign differs from that of their sum gets nothing, unless all is credited.
    /// A part of only tax still needs a line, so it gets the first account.
    fn spread(&self, amount: Decimal, accounts: &[AccountNet]) -> Result<Vec<AccountNet>, MoneyError> {
        let all = sum(accounts);
        if amount.is_zero() {
            return Ok(accounts.iter().take(1).map(|one| one.with_net(amount)).collect());
        }
        if all == amount {
            return Ok(accounts.to_vec());
        }
        let weigh =
            |one: &AccountNet| if all < Decimal::ZERO { -one.net } else { one.net }.max(Decimal::ZERO);
        let mut weights: Vec<_> = accounts.iter().map(weigh).collect();
        if weights.iter().all(Decimal::is_zero) {
            weights.fill(Decimal::ONE);
        }
        let mut shares = self.allocate(amount, accounts, &weights)?;
        shares.retain(|one| !one.net.is_zero());
        Ok(shares)
    }

    fn allocate(
        &self,
        amount: Decimal,
        among: &[AccountNet],
        weights: &[Decimal],
    ) -> Result<Vec<AccountNet>, MoneyError> {
        let shares = self.net.with_amount(amount).allocate(weights)?;
        Ok(among.iter().zip(shares).map(|(one, share)| one.with_net(share.amount)).collect())
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt as _, SeedableRng as _};
    use serde_json::json;

    use super::*;
    use crate::split_credit;

    type Nets<'a> = &'a [(&'a str, i64)];

    /// The invoice has its accounts, its charges and its earlier credits.
    fn split(net: i64, shipping: bool, goods: Nets<'_>, invoice: [Nets<'_>; 3]) -> Value {
        let list = |all: Nets<'_>| -> Vec<_> {
            all.iter()
                .map(|(account, net)| json!({"account": account, "net": format!("{net} EUR")}))
                .collect()
        };
        let part = json!({"net": format!("{net} EUR"), "shipping": shipping, "goods": list(goods)});
        let [accounts, charges, credited] = invoice.map(list);
        let invoice = json!({"accounts": accounts, "charges": charges, "credited": credited});
        split_credit(&Value::Int(1), &(&part).into(), &(&invoice).into()).unwrap()
    }

    /// Returns the amounts with their accounts, of which goods have none.
    fn list_lines(split: &Value) -> Vec<(&str, Decimal)> {
        let list = |name| split.get(name).unwrap().as_list().unwrap().iter();
        let read = |net| MoneyAmount::from_value(net).unwrap().amount;
        let rest = list("rest")
            .map(|one| (one.get("account").unwrap().as_text().unwrap(), read(one.get("net").unwrap())));
        list("nets").map(|net| ("goods", read(net))).chain(rest).collect()
    }

    fn describe(split: &Value) -> String {
        let lines = list_lines(split).into_iter().map(|(name, net)| format!("{name} {}", net.normalize()));
        let mark = (split.get("is_reversal") == Some(&Value::Bool(true))).then(|| "reversal".to_owned());
        lines.chain(mark).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn a_whole_credit_gives_each_account_back_what_it_has() {
        let credit = |net, accounts| describe(&split(net, false, &[("a", 100)], [accounts, &[], &[]]));
        assert_eq!(credit(50, &[("a", 100), ("b", -50)]), "goods 100, b -50, reversal");
        assert_eq!(credit(100, &[("a", 100), ("b", -50), ("c", 50)]), "goods 100, b -50, c 50, reversal");
        assert_eq!(credit(80, &[("a", 70), ("c", 10)]), "goods 100, a -30, c 10, reversal");
        assert_eq!(credit(110, &[("a", 100), ("c", 10)]), "goods 100, c 10");
        assert_eq!(credit(-20, &[("a", 100), ("b", -120)]), "a 100, b -120");
    }

    #[test]
    fn goods_are_lowered_to_a_part_and_what_is_beside_them_is_a_charge() {
        let (accounts, charges): (Nets<'_>, Nets<'_>) = (&[("a", 300), ("c", 10)], &[("c", 10)]);
        let credit = |net, shipping, goods| describe(&split(net, shipping, goods, [accounts, charges, &[]]));
        assert_eq!(credit(40, false, &[("a", 60), ("a", 20)]), "goods 30, goods 10");
        assert_eq!(credit(105, false, &[("a", 100)]), "goods 100, c 5");
        assert_eq!(credit(121, false, &[("a", 100)]), "goods 100, a 20, c 1");
        assert_eq!(credit(4, true, &[]), "c 4");
        assert_eq!(credit(31, false, &[]), "a 30, c 1");
        assert_eq!(credit(0, false, &[]), "a 0");
    }

    #[test]
    fn an_amount_comes_off_what_earlier_credits_have_left() {
        let invoice: [Nets<'_>; 3] =
            [&[("a", 500), ("b", 100), ("c", 10)], &[("c", 10)], &[("a", 300), ("c", 10), ("lost", 7)]];
        assert_eq!(describe(&split(300, false, &[], invoice)), "a 200, b 100");
        assert_eq!(describe(&split(30, false, &[], invoice)), "a 20, b 10");
        assert_eq!(describe(&split(106, false, &[("a", 100)], invoice)), "goods 100, a 3, b 3");
    }

    #[test]
    fn the_lines_always_add_up_to_the_part() {
        let mut random = StdRng::seed_from_u64(1);
        for _ in 0..2000 {
            let mut draw = |least| random.random_range(least..=4) * 7;
            let (goods, accounts) = ([("a", draw(0)), ("b", draw(0))], [("a", draw(-4)), ("b", draw(-4))]);
            let (net, count) = (draw(-4), usize::try_from(draw(0) % 3).unwrap());
            let found =
                split(net, draw(0) == 0, &goods[..count], [&accounts, &accounts[1..], &goods[count..]]);
            let lines = list_lines(&found);
            let sum: Decimal = lines.iter().map(|(_, net)| net).sum();
            assert!(sum == net.into() && !lines.is_empty(), "{net} of {accounts:?}: {lines:?}");
        }
    }
}

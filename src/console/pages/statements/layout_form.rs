//! The form in which a person confirms or corrects a proposed layout.

use maud::{Markup, html};
use syncline_api::LayoutProposal;

use super::StatementForm;

/// The roles that the form asks for. The others are kept as they were proposed.
const ROLES: [(&str, &str); 10] = [
    ("account", "Or: column with the account"),
    ("date", "Booking day"),
    ("amount", "Amount"),
    ("credit", "Or: money in"),
    ("debit", "and money out"),
    ("currency", "Currency"),
    ("name", "Payer"),
    ("party_account", "Payer's account"),
    ("text", "Text"),
    ("balance", "Balance after the row"),
];

/// What a word in each kind of column can mean, and what becomes of one without a meaning.
const MEANINGS: [(&str, &[(&str, &str)]); 3] = [
    (
        "direction",
        &[("", "is refused"), ("credit", "money in"), ("debit", "money out"), ("none", "moves no money")],
    ),
    (
        "status",
        &[
            ("", "waits for a person"),
            ("booked", "booked"),
            ("pending", "not booked yet"),
            ("failed", "failed"),
        ],
    ),
    (
        "type",
        &[
            ("", "waits for a person"),
            ("transfer", "may be a customer's payment"),
            ("return", "a return"),
            ("other", "something else"),
        ],
    ),
];

/// Returns the proposal that the form carries, with the person's corrections.
pub(super) fn read(form: &StatementForm) -> LayoutProposal {
    let mut layout: LayoutProposal = serde_json::from_str(form.get("proposal")).unwrap_or_default();
    for (role, _) in ROLES {
        layout.columns.insert(role.to_owned(), form.get(&format!("column.{role}")).to_owned());
    }
    layout.columns.retain(|_, column| !column.is_empty());
    for (role, words) in &mut layout.words {
        for (place, meaning) in words.values_mut().enumerate() {
            form.get(&format!("{role}.{place}")).clone_into(meaning);
        }
    }
    [layout.account, layout.currency, layout.dates, layout.decimals] =
        ["iban", "currency", "dates", "decimals"].map(|name| form.get(name).to_owned());
    layout.currency.make_ascii_uppercase();
    layout
}

fn render_select<'o>(
    label: &str,
    name: &str,
    chosen: &str,
    options: impl IntoIterator<Item = (&'o str, &'o str)>,
) -> Markup {
    html! { label { (label) select name=(name) { @for (value, text) in options { option value=(value) selected[value == chosen] { (text) } } } } }
}

pub(super) fn render(form: &StatementForm, layout: &LayoutProposal) -> Markup {
    let columns = || {
        [("", "none")]
            .into_iter()
            .chain(layout.names.iter().filter(|name| !name.is_empty()).map(|name| (&**name, &**name)))
    };
    let orders = [
        ("", "as the file shows"),
        ("day first", "day first"),
        ("month first", "month first"),
        ("year first", "year first"),
    ];
    form.render_again(&html! {
        input type="hidden" name="proposal" value=(serde_json::to_string(layout).unwrap_or_default());
        h2.first { "The layout of this account's files" }
        div.wide tabindex="0" role="group" aria-label="The first rows" {
            table {
                thead { tr { @for name in &layout.names { @if name.is_empty() { td {} } @else { th { (name) } } } } }
                tbody { @for row in &layout.sample { tr { @for cell in row { td { (cell) } } } } }
            }
        }
        div.decide.layout {
            label { "Name of the account" input name="name" value=(form.get("name")) required autocomplete="off"; }
            label { "Its IBAN or number" input name="iban" value=(layout.account) autocomplete="off"; }
            @for (role, label) in ROLES {
                (render_select(label, &format!("column.{role}"), layout.columns.get(role).map_or("", String::as_str), columns()))
            }
            label { "Or: currency of all rows" input name="currency" value=(layout.currency) placeholder="EUR" autocomplete="off"; }
            (render_select("Dates such as 01/02/2027", "dates", &layout.dates, orders))
            (render_select("Decimals", "decimals", &layout.decimals, [("", "as the file shows"), ("point", "1,250.00"), ("comma", "1.250,00")]))
            @for (role, meanings) in MEANINGS {
                @for (place, (word, meaning)) in layout.words.get(role).into_iter().flatten().enumerate() {
                    @let label = format!("{} “{word}”", layout.columns.get(role).map_or(role, String::as_str));
                    (render_select(&label, &format!("{role}.{place}"), meaning, meanings.iter().copied()))
                }
            }
        }
        p.buttons { button name="step" value="layout" { "Confirm the layout" } }
    })
}

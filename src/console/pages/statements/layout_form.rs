//! The form in which a person answers a proposal's questions, sees the signed lines, and confirms the layout that gave them.

use maud::{Html, html};
use syncline_api::{LayoutProposal, StatementReport};

use super::super::locale::localize;
use super::{StatementForm, render_lines};

/// The roles that the form asks for. The others are kept as they were proposed.
const ROLES: [(&str, &str); 12] = [
    ("amount", "Amount"),
    ("credit", "Or: money in"),
    ("debit", "and money out"),
    ("fee", "Fee, charged on top"),
    ("direction", "Column of directions"),
    ("currency", "Column of currencies"),
    ("date", "Booking day"),
    ("name", "Payer"),
    ("party_account", "Payer's account"),
    ("text", "Text"),
    ("balance", "Balance after the row"),
    ("account", "Or: column with the account"),
];

/// The meanings in a column of directions. The field of each has its values, with commas between them.
const DIRECTIONS: [(&str, &str); 3] = [
    ("debit", "Its value for money out"),
    ("credit", "Its value for money in"),
    ("none", "Its value for neither"),
];

/// The value that stands for an empty cell.
const EMPTY: &str = "empty";

/// The possible meanings of a word in each kind of column, and the handling of one without a meaning.
const MEANINGS: [(&str, &[(&str, &str)]); 3] = [
    ("ignore", &[("", "may give the direction"), ("yes", "is to be ignored")]),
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

fn read_carried(form: &StatementForm) -> LayoutProposal {
    serde_json::from_str(form.get("proposal")).unwrap_or_default()
}

/// Returns true if the page that sent the form showed the lines of exactly this layout.
pub(super) fn was_shown(form: &StatementForm, layout: &LayoutProposal) -> bool {
    form.get("shown") == "yes" && read_carried(form).to_yaml("") == layout.to_yaml("")
}

/// Returns the proposal that the form carries, with the person's corrections.
pub(super) fn read(form: &StatementForm) -> LayoutProposal {
    let mut layout = read_carried(form);
    // Whoever takes away what gave the signs must say what gives them now.
    let had_signs = ["direction", "debit"].iter().any(|role| layout.columns.contains_key(*role));
    let mut words = layout.words.remove("direction").unwrap_or_default();
    // The values of the proposed column stay a question until they have a meaning.
    let is_same =
        layout.columns.get("direction").is_some_and(|column| column == form.get("column.direction"));
    words.retain(|_, meaning| is_same && meaning.is_empty());
    for (role, _) in ROLES {
        layout.columns.insert(role.to_owned(), form.get(&format!("column.{role}")).to_owned());
    }
    layout.columns.retain(|_, column| !column.is_empty());
    for (role, _) in MEANINGS {
        for (place, (_, meaning)) in layout.words.get_mut(role).into_iter().flatten().enumerate() {
            form.get(&format!("{role}.{place}")).clone_into(meaning);
        }
    }
    let directions = DIRECTIONS.iter().flat_map(|(meaning, _)| {
        let values = form.get(&format!("direction.{meaning}")).split(',').map(str::trim);
        let values =
            values.filter(|value| !value.is_empty()).map(|value| if value == EMPTY { "" } else { value });
        values.map(move |value| (value.to_owned(), (*meaning).to_owned()))
    });
    words.extend(directions);
    // If all rows have one value, the answer about them is that value's meaning. Another value is then asked about.
    if words.len() == 1 {
        for meaning in words.values_mut().filter(|meaning| meaning.is_empty()) {
            form.get("unsigned").clone_into(meaning);
        }
    }
    layout.words.insert("direction".to_owned(), words);
    if had_signs || layout.words.contains_key("amount") || !form.get("unsigned").is_empty() {
        layout
            .words
            .insert("amount".to_owned(), [("unsigned".to_owned(), form.get("unsigned").to_owned())].into());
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
) -> Html {
    html! { label { (label) select name=(name) { @for (value, text) in options { option value=(value) selected[value == chosen] { (text) } } } } }
}

/// Renders the lines that a layout gives, with their totals and the button that saves it.
fn render_result(report: &StatementReport) -> Html {
    let (totals, notes): (Vec<_>, Vec<_>) = report.notes.iter().partition(|note| note.starts_with("Money "));
    html! {
        h2 { "The lines that this layout gives" }
        p.facts { @for total in &totals { strong { (localize(total)) } } }
        @for note in notes { p.done.again { (note.replace('`', "")) } }
        (render_lines(report, true))
        @if !totals.is_empty() {
            input type="hidden" name="shown" value="yes";
            p { "Compare the signs, amounts and currencies with your bank's. Only an admin can remove a saved layout." }
            p.buttons { button name="step" value="layout" { "Confirm the layout" } }
        }
    }
}

/// Renders a choice of meanings for each word that the proposal has under these roles.
fn render_meanings(layout: &LayoutProposal, roles: &[(&str, &[(&str, &str)])]) -> Html {
    html! {
        @for (role, meanings) in roles {
            @for (place, (word, meaning)) in layout.words.get(*role).into_iter().flatten().enumerate() {
                @let label = format!("{} “{word}”", layout.columns.get(*role).map_or("Column", String::as_str));
                (render_select(&label, &format!("{role}.{place}"), meaning, meanings.iter().copied()))
            }
        }
    }
}

fn render_directions(layout: &LayoutProposal) -> Html {
    let list = |meaning: &str| {
        let words = layout.words.get("direction").into_iter().flatten().filter(|(_, own)| *own == meaning);
        words
            .map(|(word, _)| if word.is_empty() { EMPTY } else { word.as_str() })
            .collect::<Vec<_>>()
            .join(", ")
    };
    let unsigned = layout.words.get("amount").and_then(|words| words.get("unsigned"));
    let options = [
        ("", if unsigned.is_some() { "not answered" } else { "as the file shows" }),
        ("credit", "are money in"),
        ("debit", "are money out"),
    ];
    html! {
        @for (meaning, label) in DIRECTIONS {
            label { (label) input name={ "direction." (meaning) } value=(list(meaning)) autocomplete="off"; }
        }
        (render_select("Or: amounts without a sign", "unsigned", unsigned.map_or("", String::as_str), options))
    }
}

/// `report` is the preview of the file with exactly this layout. Without one, the layout cannot be confirmed.
pub(super) fn render(
    form: &StatementForm,
    layout: &LayoutProposal,
    report: Option<&StatementReport>,
) -> Html {
    let render_roles = |roles: &[(&str, &str)]| {
        html! {
            @for (role, label) in roles {
                @let names = layout.names.iter().filter(|name| !name.is_empty()).map(|name| (&**name, &**name));
                @let chosen = layout.columns.get(*role).map_or("", String::as_str);
                (render_select(label, &format!("column.{role}"), chosen, [("", "none")].into_iter().chain(names)))
            }
        }
    };
    let mut questions = layout.list_questions();
    questions.extend(
        (!layout.columns.contains_key("date")).then(|| "Which column has the booking day?".to_owned()),
    );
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
        @for question in &questions { p.done.again { (question.replace('`', "")) } }
        h3 { "Amount" }
        div.decide.layout { (render_roles(&ROLES[..4])) }
        h3 { "Direction" }
        p.quiet { "A minus means the opposite of an amount without a sign. Put commas between several values, and write “empty” for an empty cell." }
        div.decide.layout { (render_roles(&ROLES[4..5])) (render_directions(layout)) (render_meanings(layout, &MEANINGS[..1])) }
        h3 { "Currency" }
        div.decide.layout {
            (render_roles(&ROLES[5..6]))
            label { "Or: currency of all rows" input name="currency" value=(layout.currency) autocomplete="off"; }
        }
        h3 { "Account and other columns" }
        @for (role, label) in [ROLES[7], ROLES[9]] {
            @if !layout.columns.contains_key(role) { p.done.again { "No column is chosen for “" (label) "”. Payments are matched by it, so choose one if the file has it." } }
        }
        div.decide.layout {
            label { "Name of the account" input name="name" value=(form.get("name")) required autocomplete="off"; }
            label { "Its IBAN or number" input name="iban" value=(layout.account) autocomplete="off"; }
            (render_roles(&ROLES[11..]))
            (render_roles(&ROLES[6..11]))
            (render_select("Dates such as 01/02/2027", "dates", &layout.dates, orders))
            (render_select("Decimals", "decimals", &layout.decimals, [("", "as the file shows"), ("point", "1,250.00"), ("comma", "1.250,00")]))
            (render_meanings(layout, &MEANINGS[1..]))
        }
        p.buttons { button.second[report.is_some()] name="step" value="lines" formnovalidate { "Show the lines" } }
        @if let Some(report) = report { (render_result(report)) }
    })
}

//! The upper half of the importer's page: the questions, and the table with a role above each column.

use maud::{Html, html};
use syncline_api::{
    ColumnView, IGNORED, ImportKind, ImportTarget, TableImport, TableQuestion, TableSetting, TableView,
};

use super::form::{ACCOUNT, ShownChoices};
use crate::pages::icons::icon;

/// The currencies that a field suggests. It takes any.
const CURRENCIES: [&str; 10] = ["EUR", "USD", "GBP", "CHF", "CAD", "AUD", "SEK", "NOK", "DKK", "PLN"];

/// The roles whose cells are aligned as numbers.
const NUMBERS: [&str; 10] =
    ["amount", "credit", "debit", "balance", "fee", "net", "total", "salary", "quantity", "tax_rate"];

fn render_question(
    question: &TableQuestion,
    (place, count): (usize, usize),
    shown: &mut ShownChoices,
) -> Html {
    let id = format!("question-{place}");
    let mut title = question.title.clone();
    title.get_mut(..1).into_iter().for_each(str::make_ascii_lowercase);
    html! {
        section.ask {
            (icon("ask"))
            div {
                h2 id=(id) { @if count == 1 { "One question: " } @else { "Question " (place + 1) " of " (count) ": " } (title) }
                p { (question.why.replace('`', "")) }
            }
            @if !question.answers.is_empty() {
                fieldset.options aria-labelledby=(id) {
                    @for (number, answer) in question.answers.iter().enumerate() {
                        label {
                            input type="radio" name={ "answer." (place) } value=(number) required[question.key.is_empty()];
                            span {
                                b { (answer.label) } @if answer.is_likely && question.answers.len() > 1 { " " span.tag.now { "Likely" } }
                                @if !answer.detail.is_empty() { small { (answer.detail) } }
                            }
                        }
                    }
                }
            }
            @if !question.key.is_empty() {
                label.field.answer {
                    @match (&*question.key, question.answers.is_empty()) {
                        ("currency", true) => "Currency's code",
                        ("currency", false) => "Or another currency",
                        _ => "Name",
                    }
                    input name=(shown.add(&question.key, "")) required[question.answers.is_empty()] autocomplete="off" list={ (question.key) "-list" };
                }
                datalist id={ (question.key) "-list" } { @if question.key == "currency" { @for code in CURRENCIES { option value=(code) {} } } }
            }
            @if !question.key.is_empty() || !question.answers.is_empty() {
                button.slim.without-script[question.key.is_empty()] name="step" value="check" formnovalidate { "Answer" }
            }
        }
    }
}

/// Renders the questions. That for the account is asked beside the button that imports.
pub(super) fn render_questions(import: &TableImport, shown: &mut ShownChoices) -> Html {
    let asked: Vec<_> = import.questions.iter().filter(|question| question.key != ACCOUNT).collect();
    html! { @for (place, question) in asked.iter().enumerate() { (render_question(question, (place, asked.len()), shown)) } }
}

fn render_setting(setting: &TableSetting, shown: &mut ShownChoices) -> Html {
    let options = setting.options.iter().map(|(value, label)| (&**value, &**label));
    html! {
        label {
            (setting.label)
            @if setting.options.is_empty() { input name=(shown.add(&setting.key, &setting.value)) value=(setting.value) size="8" autocomplete="off"; }
            @else { (shown.render_select(&setting.key, &setting.value, options)) }
        }
    }
}

fn render_head(
    view: &TableView,
    column: &ColumnView,
    is_guess_shown: bool,
    shown: &mut ShownChoices,
) -> Html {
    let is_blank = column.is_open && (!is_guess_shown || column.role == IGNORED);
    let roles = view.roles.iter().map(|(role, label)| (&**role, &**label));
    let options = is_blank.then_some(("", "Not sure")).into_iter().chain(roles).chain([(IGNORED, "Ignore")]);
    html! {
        th.open[column.is_open].unused[!column.is_open && column.role == IGNORED] scope="col" {
            label {
                span { span.unseen { "Role of column " } (column.letter) @if !column.name.is_empty() { " · " b { (column.name) } } }
                (shown.render_select(&column.letter, if is_blank { "" } else { &column.role }, options))
            }
            small { @if column.is_open { "See the question" } @else { (column.note) } }
        }
    }
}

fn render_cell(view: &TableView, column: &ColumnView, cell: &str) -> Html {
    let key = format!("{}:{cell}", column.letter);
    let way =
        view.settings.iter().find(|one| column.role == "direction" && one.key == key).map(|one| &*one.value);
    html! {
        @match way {
            Some("credit") => td.way { b { (cell) } " " span.is-good { "in" } },
            Some("debit") => td.way { b { (cell) } " " span.quiet { "out" } },
            _ => td.num[NUMBERS.contains(&&*column.role)].unused[!column.is_open && column.role == IGNORED] { (cell) },
        }
    }
}

fn render_grid(view: &TableView, is_guess_shown: bool, shown: &mut ShownChoices) -> Html {
    // Banks and spreadsheets leave empty columns at the end.
    let is_used = |place: &usize| {
        let column = &view.columns[*place];
        !column.name.is_empty()
            || column.role != IGNORED
            || view.has_more
            || view.rows.iter().any(|(_, cells)| !cells[*place].is_empty())
    };
    let places: Vec<_> = (0..view.columns.len()).filter(is_used).collect();
    html! {
        div.sheet.scrolls {
            table {
                thead { tr { th { span.unseen { "Line" } } @for place in &places { (render_head(view, &view.columns[*place], is_guess_shown, shown)) } } }
                tbody {
                    @for (line, cells) in &view.rows {
                        tr { th scope="row" { (line) } @for place in &places { (render_cell(view, &view.columns[*place], &cells[*place])) } }
                    }
                }
            }
        }
    }
}

/// Renders the card with the table. A file whose format or saved layout says all has only its heading.
pub(super) fn render_table(import: &TableImport, targets: &[ImportTarget], shown: &mut ShownChoices) -> Html {
    let Some(target) = &import.target else { return html! {} };
    let options = targets.iter().map(|target| (&*target.key, &*target.title));
    html! {
        section.card.bare[import.view.is_none()] {
            header {
                div {
                    h2 { @if import.view.is_some() || import.has_layout { "Your table" } @else { "Your file" } }
                    p {
                        @match &import.view {
                            Some(view) if view.has_names => "The roles were worked out from its values and its column names.",
                            Some(_) => "It has no column names, so the roles were worked out from its values.",
                            None if import.has_layout => "Its columns are known.",
                            None => "Its format says what each part means.",
                        }
                        @if let Some(view) = import.view.as_ref().filter(|view| view.has_more) { " These are its first " (view.rows.len()) " rows." }
                    }
                }
                div.formats {
                    label { "Read as" (shown.render_select("as", &target.key, options)) }
                    @if let Some(view) = &import.view {
                        label {
                            input type="checkbox" name=(shown.add("names", if view.has_names { "yes" } else { "no" })) value="yes" checked[view.has_names];
                            "Line " (view.first_line) " has column names"
                        }
                    } @else {
                        button.slim.without-script name="step" value="check" formnovalidate { "Update the lines" }
                        @if import.has_layout { button.slim name="layout" value="new" formnovalidate { "Other columns or account" } }
                    }
                }
            }
            @if let Some(view) = &import.view {
                (render_grid(view, target.kind != ImportKind::Statement, shown))
                footer {
                    div.formats { @for setting in &view.settings { (render_setting(setting, shown)) } }
                    button.slim name="step" value="check" formnovalidate { (icon("again")) "Update the lines" }
                }
            }
        }
    }
}

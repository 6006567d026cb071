//! The cards of a system's tables.

use maud::{Html, html};
use syncline_api::{LookupColumn, LookupKind, LookupRow, LookupTable, MappingChoice, RowState};

use super::draft::{render_addable, render_shown};
use super::{PageContent, table_path};
use crate::pages::icons::icon;
use crate::pages::inbox::format::format_number;
use crate::pages::visitor::Visitor;
use crate::pages::words::encode;

/// A longer list is sent once for all rows, which then complete what is typed.
const OPTIONS_MAX: usize = 300;

/// One table on the page.
struct TableCard<'a> {
    table: &'a LookupTable,
    place: usize,
    content: &'a PageContent,
    /// The system's title, and the address of its page.
    system: &'a str,
    path: &'a str,
    may_edit: bool,
}

pub(super) fn render_tables(visitor: &Visitor, (system, path): (&str, &str), content: &PageContent) -> Html {
    let all = &content.tables;
    html! {
        @for (place, table) in all.tables.iter().enumerate() {
            (TableCard { table, place, content, system, path, may_edit: visitor.may_decide }.render())
        }
        @for (place, list) in all.lists.values().enumerate().filter(|(_, list)| visitor.may_decide && list.len() > OPTIONS_MAX) {
            datalist id={ "list-" (place) } { @for choice in list { option value=(choice.value) { (choice.label) } } }
        }
    }
}

fn render_options(choices: &[MappingChoice], value: &str) -> Html {
    html! {
        @if !value.is_empty() && choices.iter().all(|choice| choice.value != value) { option value=(value) selected { (value) } }
        @for choice in choices { option value=(choice.value) selected[choice.value == value] { (choice.label) } }
    }
}

fn describe_waiting(count: u64) -> String {
    if count == 1 {
        "1 record waits for it.".to_owned()
    } else {
        format!("{} records wait for it.", format_number(count))
    }
}

impl TableCard<'_> {
    /// Returns the sentence below the title, the heading of the keys, and the noun for a row.
    fn describe(&self) -> (String, String, &'static str) {
        let (system, keys) = (self.system, || {
            self.table.keys.iter().map(|column| &*column.label).collect::<Vec<_>>().join(", ")
        });
        match self.table.kind {
            LookupKind::Taxes if self.table.title == "Taxes" => {
                (format!("The tax that each sale gets in {system}."), "In the shop".to_owned(), "a tax")
            }
            LookupKind::Taxes => (String::new(), keys(), "a tax"),
            LookupKind::Accounts => {
                ("Where each kind of amount is booked.".to_owned(), "Used for".to_owned(), "an account")
            }
            LookupKind::Payments => ("Where the money arrives.".to_owned(), "Paid by".to_owned(), "a method"),
            LookupKind::Products => (
                format!("Only those whose code differs between the shop and {system}."),
                "In the shop".to_owned(),
                "a product",
            ),
            LookupKind::Settings => (String::new(), "Setting".to_owned(), "a value"),
            LookupKind::Other => (String::new(), keys(), "a row"),
        }
    }

    fn render(&self) -> Html {
        let (Self { table, place, content, .. }, (about, heading, noun)) = (self, self.describe());
        let is_alone = content.query.table == table.name;
        let can_add = self.may_edit
            && (matches!(table.kind, LookupKind::Taxes | LookupKind::Products | LookupKind::Other)
                || !table.key_prefix.is_empty());
        let values = match table.kind {
            LookupKind::Other | LookupKind::Settings => {
                table.values.iter().map(|column| &*column.label).collect::<Vec<_>>().join(", ")
            }
            _ => format!("In {}", self.system),
        };
        html! {
            section.card id={ "table-" (place) } aria-labelledby={ "title-" (place) } {
                header {
                    div { h2 id={ "title-" (place) } { (table.title) } @if !about.is_empty() { p { (about) } } }
                    div.buttons {
                        @if self.may_edit { a.more href={ "/import?table=" (encode(&table.name)) } { "Import" span.unseen { " " (table.title) } } }
                        @if can_add { button.slim type="button" popovertarget={ "add-" (place) } { (icon("plus")) "Add " (noun) } }
                    }
                }
                @if can_add { (self.render_new(noun)) }
                @if is_alone && self.may_edit {
                    div.body { div.buttons.finds {
                        input type="search" name="q" value=(content.query.search) aria-label={ "Find in " (table.title) };
                        button name="do" value="find" { "Find" }
                    } }
                }
                @if table.rows.is_empty() { div.body { p.quiet { @if content.query.search.is_empty() { "It has no rows." } @else { "No row has this text." } } } }
                @else {
                    div.scrolls { table.rows {
                        thead { tr { th scope="col" { (heading) } th scope="col" { @if values.is_empty() { span.unseen { "Value" } } (values) } th.num scope="col" { span.unseen { "State" } } } }
                        tbody { @for (number, row) in table.rows.iter().enumerate() { (self.render_row(&format!("{place}-{number}"), row)) } }
                    } }
                }
                @if table.total > table.rows.len() {
                    footer {
                        "These are " (format_number(table.rows.len() as u64)) " of " (format_number(table.total as u64)) " rows."
                        @if is_alone { " Search for the others." }
                        @else if content.trial.is_some() { button.plain name="show" value=(table.name) { "See all" span.unseen { " " (table.title) } } }
                        @else { a.more href=(table_path(self.path, &table.name)) { "See all" span.unseen { " " (table.title) } " " (icon("arrow")) } }
                    }
                }
            }
        }
    }

    /// Renders the inputs for the key of a new row. Its value is chosen next, from the list for that key.
    fn render_new(&self, noun: &str) -> Html {
        let Self { table, place, .. } = self;
        html! {
            div.card.asks id={ "add-" (place) } popover {
                header { h3 { "Add " (noun) } }
                div.body {
                    (render_addable(*place, table))
                    @for (number, column) in table.keys.iter().enumerate() {
                        @let name = format!("new.{place}.{number}");
                        label.field {
                            @if table.key_prefix.is_empty() { (column.label) } @else { "Payment provider, or currency" }
                            @if column.choices.is_empty() { input name=(name) autocomplete="off" maxlength="200"; }
                            @else { select name=(name) { option value="" { @if column.is_optional { "Not named" } @else { "Choose" } } (render_options(&column.choices, "")) } }
                        }
                    }
                    div.buttons {
                        button.first name="do" value="add" formaction={ (self.path) "#table-" (place) } { "Add" }
                        button type="button" popovertarget={ "add-" (place) } { "Cancel" }
                    }
                }
            }
        }
    }

    fn render_cell(&self, name: &str, row: &LookupRow, (number, column): (usize, &LookupColumn)) -> Html {
        let lists = &self.content.tables.lists;
        let list = lists.iter().enumerate().find(|(_, (key, _))| number == 0 && **key == row.list);
        let choices = list.map_or(&column.choices, |(_, (_, list))| list);
        let value = row.cells.get(&column.name).map_or("", String::as_str);
        let label = if number == 0 { row.label.clone() } else { format!("{}: {}", row.label, column.label) };
        let (name, shown) =
            (format!("cell.{name}.{number}"), choices.iter().find(|choice| choice.value == value));
        let is_long = list.is_some() && choices.len() > OPTIONS_MAX;
        html! {
            @if !self.may_edit || row.state == RowState::Removed { p.shown { (shown.map_or(value, |choice| &choice.label)) } }
            @else if is_long || list.is_none() && choices.is_empty() {
                input name=(name) value=(value) aria-label=(label) autocomplete="off" placeholder=[(number > 0).then_some(&column.label)]
                    list=[list.map(|(place, _)| format!("list-{place}"))];
                @if let Some(choice) = shown { small { (choice.label) } }
            } @else {
                select name=(name) aria-label=(label) {
                    @if row.state == RowState::Missing { option value="" { "Choose " (if self.table.kind == LookupKind::Payments { "an account" } else if list.is_some() { self.describe().2 } else { "a value" }) } }
                    @else if value.is_empty() || column.is_optional && self.table.kind != LookupKind::Products { option value="" { "None" } }
                    (render_options(choices, value))
                }
                @if choices.is_empty() { small { (self.system) " has none that fits. Create one there, and read its lists again." } }
            }
        }
    }

    fn render_row(&self, name: &str, row: &LookupRow) -> Html {
        let class = match row.state {
            RowState::Saved => "",
            RowState::Missing => "missing",
            RowState::Gone => "gone",
            RowState::Changed => "changed",
            RowState::Removed => "changed removed",
        };
        let is_drafted = self.content.draft.has_row(&self.table.name, &row.key)
            || row.state == RowState::Missing && row.waiting == 0;
        let waiting = html! { @if row.waiting > 0 { " " (describe_waiting(row.waiting)) } };
        html! {
            tr class=(class) {
                th scope="row" { (row.label) @if !row.note.is_empty() { small { (row.note) } } }
                td {
                    @if self.may_edit { (render_shown(name, self.table, row)) }
                    @for column in self.table.values.iter().enumerate() { (self.render_cell(name, row, column)) }
                    @match row.state {
                        RowState::Changed => small { @if row.former.is_empty() { "Was empty." } @else { "Was " (row.former) "." } (waiting) },
                        RowState::Gone => small.is-bad { (self.system) " does not have it." (waiting) },
                        RowState::Missing if row.waiting > 0 => small { (waiting) },
                        _ => {}
                    }
                }
                td.num {
                    @match row.state {
                        RowState::Saved => {}
                        RowState::Missing => span.pill.warn { "Missing" },
                        RowState::Gone => span.pill.bad { "Gone" },
                        RowState::Changed => span.pill.now { "Not saved yet" },
                        RowState::Removed => span.pill.now { "To be removed" },
                    }
                    @if self.may_edit && is_drafted && row.state != RowState::Saved {
                        button.plain name="revert" value=(name) { "Discard" span.unseen { " the change of " (row.label) } }
                    } @else if self.may_edit && row.is_removable && matches!(row.state, RowState::Saved | RowState::Gone) {
                        button.plain name="remove" value=(name) { "Remove" span.unseen { " " (row.label) } }
                    }
                }
            }
            @if let Some(proposal) = &row.proposal {
                tr class={ "hint " (class) } { td {} td colspan="2" { div.note {
                    (icon("bulb"))
                    p { "Suggested: " b { (proposal.choice.label) } small { (proposal.reason) } }
                    @if self.may_edit { button.slim name="use" value={ (name) " " (proposal.choice.value) } { "Use it" span.unseen { " for " (row.label) } } }
                } } }
            }
        }
    }
}

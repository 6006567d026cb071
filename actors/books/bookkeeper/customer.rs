//! Chooses the customer of an ERP that a buyer is.

use syncline_model::hash::Hash;
use syncline_model::value::{SmolStr, Value};

use super::spelling::{NameLikeness, compare_names};
use super::{Declaration, LedgerProfile};
use crate::record::{PageRecord, to_map};

/// The length of the references that order to cash gives to buyers, in hexadecimal digits.
const MARK_LENGTH: usize = 16;

/// A shorter end of a tax id says too little.
const ENDING_LENGTH_MIN: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum BuyerKind {
    Person,
    /// A firm that a buyer names in a shop. Anybody can type any name.
    NamedFirm,
    /// A CRM's account. Its email address is only that of a contact.
    KeptFirm,
}

/// A buyer, with texts in the form in which they are compared.
struct WantedCustomer {
    kind: BuyerKind,
    known_id: Option<SmolStr>,
    mark: SmolStr,
    name: SmolStr,
    tax_id: String,
    email: String,
    postal_code: String,
}

struct LedgerCustomer {
    id: SmolStr,
    name: SmolStr,
    code: Option<SmolStr>,
    is_archived: bool,
    is_branch: bool,
    stands_for: Option<SmolStr>,
    marks: Vec<SmolStr>,
    tax_ids: Vec<String>,
    tax_id_ending: String,
    emails: Vec<SmolStr>,
    postal_codes: Vec<String>,
    hint: Option<Value>,
}

/// The result of comparing a fact that either side may lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FactMatch {
    Same,
    Different,
    Unknown,
}

/// A reason to take a candidate, the weakest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum MatchReason {
    Email,
    Name,
    TaxId,
    Mark,
    KnownId,
}

enum CustomerChoice<'c> {
    Existing(&'c SmolStr),
    New,
    Refused(String),
}

pub(super) fn choose(
    ledger: &LedgerProfile,
    buyer: &PageRecord<'_>,
    found: &PageRecord<'_>,
) -> Result<Value, String> {
    let buyer = WantedCustomer::read(buyer, found);
    let candidates = found.read_all("customers", LedgerCustomer::read)?;
    let (id, refusal) = match buyer.choose_among(ledger, &candidates) {
        CustomerChoice::Existing(id) => (Some(id), String::new()),
        CustomerChoice::New => (None, String::new()),
        CustomerChoice::Refused(why) => (None, why),
    };
    let is_name_taken = candidates
        .iter()
        .any(|one| !one.is_archived && compare_names(&one.name, &buyer.name) == NameLikeness::Same);
    Ok(to_map([
        ("id", id.map(|id| id.as_str().into())),
        ("hint", candidates.iter().find(|one| Some(&one.id) == id).and_then(|one| one.hint.clone())),
        ("is_name_taken", Some(is_name_taken.into())),
        ("refusal", Some(refusal.into())),
    ]))
}

impl WantedCustomer {
    fn read(buyer: &PageRecord<'_>, found: &PageRecord<'_>) -> Self {
        let party = buyer.open("customer");
        Self {
            kind: match (party.is_set("company"), party.get("id")) {
                (false, _) => BuyerKind::Person,
                (true, None) => BuyerKind::NamedFirm,
                (true, Some(_)) => BuyerKind::KeptFirm,
            },
            known_id: buyer.find_text("known_id"),
            mark: found.find_text("mark").unwrap_or_else(|| buyer.read_text("reference")),
            name: found.find_text("name").unwrap_or_else(|| party.read_text("name")),
            tax_id: compact(&party.read_text("tax_id")),
            email: party.read_text("email").trim().to_lowercase(),
            postal_code: compact(&party.open("address").read_text("postal_code")),
        }
    }

    /// Stronger evidence wins, then more of it. Among equals, an active customer wins, and then one that belongs to no other.
    fn choose_among<'c>(
        &self,
        ledger: &LedgerProfile,
        candidates: &'c [LedgerCustomer],
    ) -> CustomerChoice<'c> {
        let title = &ledger.title;
        let is_closed =
            |one: &LedgerCustomer| one.is_archived && ledger.declares(Declaration::NoArchivedCustomers);
        let rank = |one: &'c LedgerCustomer| {
            let evidence = self.list_evidence(one);
            let least = if is_closed(one) { MatchReason::Mark } else { MatchReason::Email };
            (*evidence.first()? >= least).then_some(((evidence, !one.is_archived, !one.is_branch), one))
        };
        let ranked: Vec<_> = candidates.iter().filter_map(rank).collect();
        let top = ranked.iter().map(|(rank, _)| rank).max();
        let best: Vec<&LedgerCustomer> =
            ranked.iter().filter(|(rank, _)| Some(rank) == top).map(|(_, one)| *one).collect();
        // The reference of a named firm is made of its name and postal code, so a neighbour of the same name has it too.
        if top.is_none_or(|(evidence, ..)| evidence.first() < Some(&MatchReason::TaxId))
            && let Some(one) = candidates.iter().find(|one| one.marks.contains(&self.mark))
        {
            return CustomerChoice::Refused(format!(
                "the customer {} has this buyer's name and postal code in {title}, but not the tax id {}. Correct it there or in the order, \
                 or create a second customer with that tax id",
                one.describe(),
                self.tax_id
            ));
        }
        let Some(first) = best.first() else {
            let Some(similar) = candidates.iter().find(|one| !is_closed(one) && self.may_be(one)) else {
                return CustomerChoice::New;
            };
            return CustomerChoice::Refused(format!(
                "the firm {} may be the customer {} in {title}. If it is, give that customer the order's name and postal code there. \
                 Otherwise create a customer with them",
                self.name,
                similar.describe()
            ));
        };
        if best.iter().any(|one| one.find_booked_id() != first.find_booked_id()) {
            let names: Vec<String> = best.iter().map(|one| one.describe()).collect();
            return CustomerChoice::Refused(format!(
                "several customers in {title} fit equally well: {}. Merge them there, or archive all but one",
                names.join(", ")
            ));
        }
        if is_closed(first) && first.stands_for.is_none() {
            return CustomerChoice::Refused(format!(
                "the customer {} is archived: restore it in {title}",
                first.describe()
            ));
        }
        CustomerChoice::Existing(first.find_booked_id())
    }

    /// Lists the reasons to take a candidate, the strongest first.
    fn list_evidence(&self, one: &LedgerCustomer) -> Vec<MatchReason> {
        let tax_id = self.compare_tax_id(one);
        let is_other_firm = tax_id == FactMatch::Different;
        let (likeness, postal_code) = (self.compare_name(one), self.compare_postal_code(one));
        let has_name = likeness == NameLikeness::Same;
        let is_in_place = match postal_code {
            FactMatch::Same => true,
            FactMatch::Different => false,
            FactMatch::Unknown => {
                self.kind == BuyerKind::KeptFirm
                    || (self.postal_code.is_empty() && one.postal_codes.is_empty())
            }
        };
        // One that was created for another buyer, under another name, only shares the email address: an employee and their firm.
        let is_shortened = likeness == NameLikeness::Shortened && postal_code == FactMatch::Same;
        let is_other_buyer =
            !has_name && !is_shortened && one.marks.iter().any(|mark| is_mark(mark) && *mark != self.mark);
        let has_email = self.has_email(one);
        let all = [
            (MatchReason::KnownId, self.known_id.as_ref() == Some(&one.id)),
            (
                MatchReason::Mark,
                one.marks.contains(&self.mark) && !(is_other_firm && self.kind == BuyerKind::NamedFirm),
            ),
            (MatchReason::TaxId, tax_id == FactMatch::Same),
            (
                MatchReason::Name,
                self.kind != BuyerKind::Person && has_name && is_in_place && !one.is_branch && !is_other_firm,
            ),
            (
                MatchReason::Email,
                self.kind != BuyerKind::KeptFirm && has_email && !is_other_buyer && !is_other_firm,
            ),
        ];
        all.into_iter().filter_map(|(evidence, holds)| holds.then_some(evidence)).collect()
    }

    /// Returns true if a candidate that does not fit is so much like the firm that only a person can tell.
    fn may_be(&self, one: &LedgerCustomer) -> bool {
        let least =
            match (self.compare_postal_code(one), self.kind == BuyerKind::NamedFirm && self.has_email(one)) {
                (FactMatch::Same | FactMatch::Unknown, true) => NameLikeness::Contained,
                (FactMatch::Same, false) => NameLikeness::OtherForm,
                (FactMatch::Unknown, false) | (FactMatch::Different, _) => return false,
            };
        self.kind != BuyerKind::Person
            && !one.is_branch
            && self.compare_tax_id(one) != FactMatch::Different
            && self.compare_name(one) >= least
    }

    /// A firm is often named after its owner, so a similar name counts only between firms. A person's reference is made of their email
    /// address (`debtor_key`).
    fn compare_name(&self, one: &LedgerCustomer) -> NameLikeness {
        let is_own_mark = |email: &SmolStr| {
            let digest = Hash::of(email.to_lowercase().as_bytes()).to_string();
            one.marks.iter().any(|mark| is_mark(mark) && digest.starts_with(mark.as_str()))
        };
        match compare_names(&one.name, &self.name) {
            NameLikeness::Same => NameLikeness::Same,
            _ if self.kind == BuyerKind::Person || one.emails.iter().any(is_own_mark) => NameLikeness::Other,
            likeness => likeness,
        }
    }

    fn has_email(&self, one: &LedgerCustomer) -> bool {
        !self.email.is_empty() && one.emails.iter().any(|email| email.trim().to_lowercase() == self.email)
    }

    /// A tax id is the same with and without the letters of its country.
    fn compare_tax_id(&self, one: &LedgerCustomer) -> FactMatch {
        let lacks_country = |long: &str, short: &str| {
            long.strip_suffix(short).is_some_and(|head| {
                head.len() == 2 && head.bytes().all(|letter| letter.is_ascii_alphabetic())
            })
        };
        let is_same = |id: &String| {
            *id == self.tax_id || lacks_country(id, &self.tax_id) || lacks_country(&self.tax_id, id)
        };
        let has_ending = one.tax_id_ending.len() >= ENDING_LENGTH_MIN;
        if self.tax_id.is_empty() || (one.tax_ids.is_empty() && !has_ending) {
            FactMatch::Unknown
        } else if one.tax_ids.iter().any(is_same) || (has_ending && self.tax_id.ends_with(&one.tax_id_ending))
        {
            FactMatch::Same
        } else {
            FactMatch::Different
        }
    }

    /// A ZIP code is the same with and without its four further digits, and a code of digits with and without the letters of its country.
    fn compare_postal_code(&self, one: &LedgerCustomer) -> FactMatch {
        let extends = |long: &str, short: &str| {
            let is_country =
                |head: &str| head.len() <= 3 && head.bytes().all(|letter| letter.is_ascii_alphabetic());
            let is_number = short.len() >= 4 && short.bytes().all(|digit| digit.is_ascii_digit());
            ((long.len(), short.len()) == (9, 5) && long.starts_with(short))
                || (is_number && long.strip_suffix(short).is_some_and(is_country))
        };
        let is_same = |code: &String| {
            *code == self.postal_code || extends(code, &self.postal_code) || extends(&self.postal_code, code)
        };
        if self.postal_code.is_empty() || one.postal_codes.is_empty() {
            FactMatch::Unknown
        } else if one.postal_codes.iter().any(is_same) {
            FactMatch::Same
        } else {
            FactMatch::Different
        }
    }
}

impl LedgerCustomer {
    fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let read_compact = |name| {
            record.read_texts(name).iter().map(|text| compact(text)).filter(|text| !text.is_empty()).collect()
        };
        let id = record.find_text("id").ok_or("`id` is missing")?;
        Ok(Self {
            name: record.read_text("name"),
            code: record.find_text("code"),
            is_archived: record.is_set("is_archived"),
            is_branch: record.is_set("is_branch"),
            stands_for: record.find_text("stands_for").filter(|other| *other != id),
            marks: record.read_texts("marks"),
            tax_ids: read_compact("tax_ids"),
            tax_id_ending: compact(&record.read_text("tax_id_ending")),
            emails: record.read_texts("emails"),
            postal_codes: read_compact("postal_codes"),
            hint: record.get("hint").cloned(),
            id,
        })
    }

    /// Returns the id of the customer that gets its bookings.
    fn find_booked_id(&self) -> &SmolStr {
        self.stands_for.as_ref().unwrap_or(&self.id)
    }

    fn describe(&self) -> String {
        format!("{} ({})", self.name, self.code.as_ref().unwrap_or(&self.id))
    }
}

fn is_mark(text: &str) -> bool {
    text.len() == MARK_LENGTH && text.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
}

/// Returns the letters and digits of a tax id or a postal code, in upper case.
fn compact(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_uppercase).collect()
}

//! What a team is told, minute by minute.

use syncline_model::document::Reader;
use syncline_model::entity::amount::ExactDecimal;

use super::*;

const RULES: &str = r##"
notices:
  call: chat.post
  with: {channel: notice.to, text: notice.text}
  page: "https://syncline.example/"
  wait: 1m
  remind: 4h
  to: "#everybody"
  raise: {after: 1d, to: "#leads"}
  teams:
    night: {quiet: "now.getHours() >= 20 || now.getHours() < 7"}
    late: {wait: 2h, when: "exception.class != 'hold'"}
    large: {when: "exception.amount >= 1000"}
    daily: {digest: {at: ["07:00"]}, to: "#reports"}
"##;

const MINUTE: i64 = 60_000;

fn parse(text: &str) -> Result<Notices, String> {
    let reader = Reader::default();
    let node = reader.read("notices.yaml", text).expect("it is YAML");
    let notices = Notices::parse(&Item::root(&node, &reader));
    let problems = reader.into_problems();
    notices.filter(|_| problems.is_empty()).ok_or_else(|| problems.to_string())
}

/// A team, what it was told, and its open exceptions. Times are minutes after midnight.
struct Team {
    notices: Notices,
    owner: Owner,
    last: LastNotice,
    open: Vec<OpenException>,
    clear_at: i64,
}

impl Team {
    fn new(team: &str) -> Self {
        let owner = Owner { team: team.into(), escalate: "#team".into() };
        let notices = parse(RULES).expect("it is sound");
        Self { notices, owner, last: LastNotice::default(), open: Vec::new(), clear_at: 0 }
    }

    fn open(&mut self, minute: i64, key: &str, class: &str, summary: &str) {
        let at = Timestamp(minute * MINUTE);
        let (key, class, summary) = (key.to_owned(), class.to_owned(), summary.to_owned());
        let process = "order".to_owned();
        let number = self.open.len() as u64 + 1;
        self.open.push(OpenException {
            process,
            key,
            number,
            class,
            summary,
            amount: None,
            is_snoozed: false,
            opened_at: at,
            since: at,
        });
    }

    fn hold(&mut self, minute: i64, key: &str) {
        self.open(minute, key, "hold", &format!("order {key} has no tax class"));
    }

    /// Returns where and what the team is told at `minute`; empty if nothing.
    fn tell(&mut self, minute: i64) -> String {
        let now = Timestamp(minute * MINUTE);
        if !self.notices.is_clear(&self.owner.team, &self.open) {
            self.clear_at = minute;
        }
        let clear_for = now.since(Timestamp(self.clear_at * MINUTE));
        let Some(notice) = self.notices.find_due_notice(&self.owner, &self.open, clear_for, &self.last, now)
        else {
            return String::new();
        };
        self.last = notice.last;
        let (none, team) = (NoticeDecisions::new(), &*self.owner.team);
        let input = self.notices.build_input(team, &notice, &none).expect("it is sound");
        let text = notice.to_text(&none);
        assert_eq!(input.get("text").and_then(Value::as_text), Some(text.as_str()));
        format!("{} {text}", notice.to)
    }
}

#[test]
fn what_opens_within_a_minute_is_one_message_and_what_is_solved_within_it_is_none() {
    let mut team = Team::new("finance");
    team.hold(600, "SO-1");
    assert_eq!(team.tell(600), "");
    team.open.clear();
    assert_eq!(team.tell(605), "", "nobody was told, so nobody is told that it is solved");

    for number in 2..5 {
        team.hold(610, &format!("SO-{number}"));
    }
    team.open(610, "SO-9", "failure", "refused:\nthe customer is blocked");
    assert_eq!(
        team.tell(611),
        "#team New for finance: 4 exceptions\n• 3 × order: order … has no tax class\n\
         • order SO-9: refused: the customer is blocked\nhttps://syncline.example/exceptions"
    );
    assert_eq!(team.tell(612), "");
    team.hold(613, "SO-5");
    assert_eq!(team.tell(613), "");
    assert!(team.tell(614).starts_with("#team New for finance: 1 exception\n• order SO-5: "));
}

#[test]
fn a_team_is_reminded_others_are_told_and_the_end_is_said_once() {
    let mut team = Team::new("finance");
    team.hold(1, "SO-1");
    assert!(team.tell(2).contains("New for finance: 1 exception"));
    assert_eq!(team.tell(241), "");
    assert!(
        team.tell(242).starts_with("#team 1 exception still waits for finance, the oldest for 4 hours\n")
    );
    assert_eq!(team.tell(243), "");
    let day = 24 * 60;
    assert!(team.tell(day + 1).starts_with("#leads 1 exception has waited for finance for up to 24 hours\n"));
    assert!(team.tell(day + 2).starts_with("#team 1 exception still waits"));
    assert_eq!(team.tell(day + 3), "");

    // A retry that fails opens another exception about the same problem.
    let first = team.open.remove(0);
    assert_eq!(team.tell(day + 3), "");
    team.open.push(OpenException { opened_at: Timestamp((day + 4) * MINUTE), ..first });
    assert_eq!(team.tell(day + 10), "");
    team.open.clear();
    assert_eq!(team.tell(day + 10), "");
    assert_eq!(team.tell(day + 11), "#team Solved: nothing waits for finance any more");
    assert_eq!(team.tell(day + 12), "");
    team.hold(day + 20, "SO-2");
    assert!(team.tell(day + 21).contains("New for finance"));
}

#[test]
fn a_message_goes_where_the_team_is_reached_and_else_to_everybody() {
    let mut team = Team::new("finance");
    team.hold(1, "SO-1");
    team.owner.escalate = "".into();
    assert!(team.tell(2).starts_with("#everybody New for finance"));
}

#[test]
fn a_team_has_rules_of_its_own() {
    let mut night = Team::new("night");
    night.hold(23 * 60, "SO-1");
    assert_eq!(night.tell(23 * 60 + 30), "");
    assert_eq!(night.tell(30 * 60), "");
    assert!(night.tell(31 * 60).contains("New for night"), "at seven");

    let mut late = Team::new("late");
    late.hold(0, "SO-1");
    late.open(30, "SO-2", "failure", "refused");
    assert_eq!(late.tell(149), "");
    assert_eq!(
        late.tell(150),
        "#team New for late: 1 exception\n• order SO-2: refused\nhttps://syncline.example/exceptions"
    );

    let mut daily = Team::new("daily");
    daily.hold(8 * 60, "SO-1");
    assert_eq!(daily.tell(30 * 60), "");
    assert!(daily.tell(31 * 60).starts_with("#reports 1 exception still waits for daily"));
    daily.hold(32 * 60, "SO-2");
    assert_eq!(
        daily.tell(33 * 60),
        "#leads 1 exception has waited for daily for up to 25 hours\n• order SO-1: order SO-1 has no tax class\nhttps://syncline.example/exceptions"
    );
    assert_eq!(daily.tell(34 * 60), "");
}

#[test]
fn a_team_is_told_from_an_amount_on_and_hears_the_end_while_small_ones_stay_open() {
    let mut team = Team::new("large");
    for (place, euros) in [999_i64, 1_000].into_iter().enumerate() {
        team.hold(1, &format!("SO-{euros}"));
        team.open[place].amount = Some(Amount { value: ExactDecimal(euros.into()), currency: "EUR".into() });
    }
    assert!(team.tell(2).starts_with("#team New for large: 1 exception\n• order SO-1000: "));
    team.open.truncate(1);
    assert_eq!(team.tell(3), "#team Nothing urgent waits for large any more; still open: 1");
    team.hold(4, "SO-4");
    assert!(team.tell(5).contains("• order SO-4: "), "an unknown amount hides nothing");
}

#[test]
fn a_snoozed_exception_is_not_called_solved() {
    let mut team = Team::new("finance");
    team.hold(1, "SO-1");
    assert!(team.tell(2).contains("New for finance"));
    team.open[0].is_snoozed = true;
    assert_eq!(team.tell(3), "#team Nothing urgent waits for finance any more; still open: 1");
    assert_eq!(team.tell(300), "");
    team.open[0].is_snoozed = false;
    assert!(team.tell(301).contains("New for finance"));
}

#[test]
fn a_message_has_a_few_lines_however_much_is_open() {
    let mut team = Team::new("finance");
    for number in 0..5_000 {
        let summary = format!("{} {}", "x".repeat(300), number % 20);
        team.open(0, &format!("SO-{number}"), "failure", &summary);
    }
    let text = team.tell(2);
    assert!(text.contains("5000 exceptions") && text.contains("\n• and 3750 more\n"), "{text}");
    assert!(text.len() < 2_000, "{}", text.len());
}

const DECIDE: &str = r#"
  decide:
    key: "env:KEY"
    buttons:
      source: chat
      click: json(body.payload)
      value: "default(click.actions[0].value, '')"
      by: click.user.id
      answer: {call: chat.update, with: {ts: click.message.ts, text: answer.text}}
"#;

#[test]
fn a_message_says_what_can_be_decided_about_a_single_exception() {
    let text = RULES
        .replace("text: notice.text", "parts: notice.parts, title: notice.title, text: notice.text")
        .replace("  wait: 1m\n", &format!("  wait: 1m{DECIDE}"));
    let mut team = Team { notices: parse(&text).expect("it is sound"), ..Team::new("finance") };
    team.open(1, "SO-1", "failure", "refused");
    team.hold(1, "SO-2");
    team.hold(1, "SO-3");
    let now = Timestamp(3 * MINUTE);
    let notice = team.notices.find_due_notice(&team.owner, &team.open, Duration::ZERO, &team.last, now);
    let notice = notice.expect("it is due");
    let exceptions: Vec<_> = notice.lines.iter().filter_map(|line| line.exception.as_deref()).collect();
    assert_eq!(exceptions, ["order/SO-1#1"], "the others are in one line");
    let choice = |name: &str, button: Option<&str>| NoticeChoice {
        name: name.to_owned(),
        url: format!("https://syncline.example/{name}"),
        button: button.map(str::to_owned),
    };
    let decision = NoticeDecision {
        url: "https://syncline.example/x".to_owned(),
        choices: vec![choice("Retry", Some("signed")), choice("Cancel", None)],
    };
    let decisions = NoticeDecisions::from([("order/SO-1#1".to_owned(), decision)]);
    let input = team.notices.build_input("finance", &notice, &decisions).expect("it is sound");
    let text = input.get("text").and_then(Value::as_text).expect("it has one");
    assert!(text.contains("• order SO-1: refused\n  https://syncline.example/x\n"), "{text}");
    assert_eq!(input.get("title").and_then(Value::as_text), Some("New for finance: 3 exceptions"));
    let parts = input.get("parts").map(Value::to_json).expect("it has parts");
    let expected = r#"{"choices":[{"button":"signed","name":"Retry","url":"https://syncline.example/Retry"},{"button":null,"name":"Cancel","url":"https://syncline.example/Cancel"}],"exception":"order/SO-1#1","url":"https://syncline.example/x"}"#;
    assert!(parts.contains(expected), "{parts}");
}

#[test]
fn a_click_is_read_and_answered_as_the_file_says() {
    let text = RULES.replace("  wait: 1m\n", &format!("  wait: 1m{DECIDE}"));
    let rules = parse(&text).expect("it is sound").decide.expect("it is there");
    let buttons = rules.buttons.expect("they are there");
    let click = |payload: &str| buttons.read(&Value::map([("payload", Value::from(payload))]));
    let read = click(r#"{"user":{"id":"U1"},"message":{"ts":"7"},"actions":[{"value":"signed"}]}"#);
    let read = read.expect("it is a click");
    assert_eq!((&*read.value, &*read.by), ("signed", "U1"));
    let input = buttons.answer.build_input(&read, "anna chose it").expect("it is sound");
    assert_eq!(input.to_json(), r#"{"text":"anna chose it","ts":"7"}"#);
    let opened = click(r#"{"user":{"id":"U1"},"actions":[{"url":"https://syncline.example/x"}]}"#);
    assert_eq!(opened.expect("it is a click").value, "", "it only opens a page");
    assert!(click("no JSON").expect_err("it is none").starts_with("`click`: "));

    let without = text.replace("  page: \"https://syncline.example/\"\n", "");
    assert!(parse(&without).expect_err("nowhere to lead").contains("links need an address to lead to"));
}

#[test]
fn what_is_wrong_with_the_rules_is_reported_with_its_place() {
    assert_eq!(parse(RULES).expect("it is sound").shortest_wait(), Duration::from_mins(1));
    for (from, to, problem) in [
        ("call: chat.post", "", "the key `call` is missing"),
        ("notice.text", "notce.text", "there is no `notce` here"),
        ("wait: 1m", "wait: soon", "notices.wait"),
        ("{after: 1d, to: \"#leads\"}", "{after: 1d}", "the key `to` is missing"),
        ("exception.class != 'hold'", "'hold'", "notices.teams.late.when"),
        ("at: [\"07:00\"]", "at: [\"7\"]", "`7` is not a time of day"),
        ("quiet:", "quite:", "did you mean `quiet`?"),
    ] {
        assert!(RULES.contains(from), "{from}");
        let problems = parse(&RULES.replacen(from, to, 1)).expect_err(to);
        assert!(problems.contains(problem) && problems.contains("notices.yaml:"), "{to}: {problems}");
    }
}

#[test]
fn new_exceptions_do_not_put_off_a_reminder() {
    let mut team = Team::new("finance");
    for minute in [1, 100, 200, 300] {
        team.hold(minute, &format!("SO-{minute}"));
        assert!(team.tell(minute + 1).contains("New for finance: 1 exception"));
    }
    team.hold(302, "SO-302");
    assert!(team.tell(303).contains("5 exceptions still wait"));
    assert_eq!(team.tell(304), "");
}

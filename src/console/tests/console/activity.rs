//! The activity page, its export, and the requests that it makes to the node.

use async_trait::async_trait;
use syncline_api::{
    ActivityList, ActivityQuery, ChangedValue, Money, OperateActivity, PersonActivity, Refusal,
};

use super::fake::{Console, Fake};
use super::pages::page;

#[async_trait]
impl OperateActivity for Fake {
    async fn activity(&self, query: &ActivityQuery) -> Result<ActivityList, Refusal> {
        let after = query.after.as_deref().unwrap_or_default();
        self.note(format!("activity {:?} after `{after}`, {}", query.to_pairs(), query.limit))?;
        let act = PersonActivity {
            at: "2026-11-23T09:12:04.000Z".to_owned(),
            by: "anna".to_owned(),
            verb: "retry".to_owned(),
            what: "tried it <b>again</b>".to_owned(),
            reason: "=they paid".to_owned(),
            on: "order/SO-1001".to_owned(),
            verdict: "rejected".to_owned(),
            record: "order/SO-1001#7".to_owned(),
            amount: Some(Money { value: "12.50".to_owned(), currency: "EUR".to_owned() }),
            changes: vec![ChangedValue {
                field: "name".to_owned(),
                old: Some(String::new()),
                new: "<i>".to_owned(),
                numeric: false,
            }],
            ..PersonActivity::default()
        };
        let items = if self.is_quiet { Vec::new() } else { vec![act] };
        let next = (after.is_empty() && !self.is_quiet).then(|| "7:order/SO-1001#7".to_owned());
        Ok(ActivityList { items, next })
    }
}

#[tokio::test]
async fn the_page_says_who_did_what_when_and_why() {
    let console = Console::open(Fake::default());
    let answer = console.get("/activity?by=anna&verb=retry").await;
    let holds = [
        "2026-11-23 09:12:04 UTC",
        "<strong>anna</strong>",
        "tried it &lt;b&gt;again&lt;/b&gt;",
        "Refused",
        "€12.50",
        "<strong>&lt;i&gt;</strong>",
        "<a href=\"/entities/order/SO-1001\">Order SO-1001</a>",
        "href=\"/activity.csv?by=anna&amp;verb=retry\"",
        "href=\"/activity?by=anna&amp;verb=retry&amp;after=7%3Aorder%2FSO-1001%237\">Older</a>",
        "<option value=\"retry\" selected>",
    ];
    page(&answer, 200, &holds);
    assert_eq!(
        console.fake.requests().pop().as_deref(),
        Some(r#"activity [("by", "anna"), ("verb", "retry")] after ``, 100"#)
    );
    let quiet = Console::open(Fake { is_quiet: true, ..Fake::default() });
    page(&quiet.get("/activity").await, 200, &["Nobody did such a thing", "Show all of the last 30 days"]);
}

#[tokio::test]
async fn an_auditor_can_export_all_activity() {
    let console = Console::open(Fake::default());
    let answer = console.get("/activity.csv?process=order").await;
    assert_eq!(answer.header("content-type"), "text/csv; charset=utf-8");
    let row = "2026-11-23T09:12:04.000Z,anna,retry,tried it <b>again</b>,order/SO-1001,'=they paid,rejected,order/SO-1001#7,12.50,EUR,name: none -> <i>,,,\n";
    let head =
        "at,by,verb,what,on,reason,verdict,record,amount,currency,changes,asked by,approved by,rejected by";
    assert_eq!(answer.text(), format!("{head}\n{row}{row}"), "two parts");
    let (status, _, detail) = console.get("/v1/activity?who=anna").await.problem();
    assert!(status == 400 && detail.contains("by, process, on"), "{detail}");
}

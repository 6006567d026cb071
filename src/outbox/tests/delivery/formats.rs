//! Requests and responses that are not JSON. The SOAP responses come from `spyne`, a third-party server.

use std::sync::{Arc, Mutex};

use syncline_model::envelope::{Outcome, OutcomeClass};

use super::world::{WireResult, World, answer, answer_with, ms};

const SYSTEM: &str = r#"
connector: erp
owner: {team: erp-team}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
retry: {base: 200ms, cap: 60s, within: 1h, attempts_max: 5}
operations:
  create:
    method: POST
    path: /soap
    format: soap
    body: {create: {"@xmlns": "'urn:erp'", total: input.n, reference: input.id, note: "default(input.note, null)"}}
    uncertain: hold
    outcomes: [{when: "status == 200", is: ok, result: {number: body.createResponse.createResult}}]
  form: {method: POST, path: /form, format: form, body: {order: {id: input.id}, tag: ["'a'", "'b'"]}, uncertain: hold}
  text: {method: POST, path: /text, body: "'<raw id=\"' + input.id + '\"/>'", uncertain: hold}
  list: {method: GET, path: /list}
  report: {method: GET, path: /report, answer: csv, outcomes: [{when: "status == 200", is: ok, result: {rows: body}}]}
"#;

/// Returns the outcome of an operation that gets the response `answered`, and the bodies that were sent.
async fn call(operation: &str, answered: WireResult) -> (Outcome, Vec<String>) {
    let world = World::running(&[SYSTEM]).await;
    let bodies = Arc::new(Mutex::new(Vec::new()));
    let seen = bodies.clone();
    world.vendor.behave(move |call| {
        seen.lock().unwrap().push(call.body.clone());
        (ms(10), answered.clone())
    });
    world.emit("SO-1", &[("erp", operation)]).await;
    let outcome = world.outcome().await;
    let bodies = bodies.lock().unwrap().clone();
    (outcome, bodies)
}

fn envelope(status: u16, content: &str) -> WireResult {
    let text = format!(
        "<?xml version='1.0' encoding='UTF-8'?>\n<soap11env:Envelope xmlns:soap11env=\"http://schemas.xmlsoap.org/soap/envelope/\" xmlns:tns=\"urn:erp\"><soap11env:Body>{content}</soap11env:Body></soap11env:Envelope>"
    );
    answer_with(status, &[("content-type", "text/xml; charset=utf-8")], &text)
}

#[tokio::test(start_paused = true)]
async fn a_soap_call_has_an_envelope_and_its_elements_in_order() {
    let done = "<tns:createResponse><tns:createResult>R-1</tns:createResult></tns:createResponse>";
    let (outcome, bodies) = call("create", envelope(200, done)).await;
    assert_eq!(
        (outcome.class, outcome.result.to_json()),
        (OutcomeClass::Ok, r#"{"number":"R-1"}"#.to_owned())
    );
    let sent = "<soapenv:Body><create xmlns=\"urn:erp\"><total>1.50</total><reference>SO-1</reference></create></soapenv:Body>";
    assert!(bodies[0].contains(sent), "{bodies:?}");
}

#[tokio::test(start_paused = true)]
async fn a_fault_is_an_error_with_its_code_and_text_whatever_the_status() {
    let fault = |code: &str| {
        format!(
            "<soap11env:Fault><faultcode>soap11env:{code}</faultcode><faultstring>The period is closed</faultstring><faultactor></faultactor></soap11env:Fault>"
        )
    };
    for status in [200, 500] {
        let (outcome, bodies) = call("create", envelope(status, &fault("Client.Locked"))).await;
        assert_eq!((outcome.class, bodies.len()), (OutcomeClass::Failed, 1));
        assert!(outcome.detail.ends_with(": Client.Locked: The period is closed"), "{}", outcome.detail);
        // The call may have been applied, and there is no probe to find out.
        let (outcome, _) = call("create", envelope(status, &fault("Server"))).await;
        assert_eq!(outcome.class, OutcomeClass::Dead);
        assert!(outcome.detail.contains("it may have been applied"), "{}", outcome.detail);
    }
    let (outcome, _) = call("create", answer(200, "<html><body>Sign in</body></html>")).await;
    assert!(outcome.detail.contains("a web page instead of data"), "{}", outcome.detail);
}

#[tokio::test(start_paused = true)]
async fn forms_texts_and_reports_are_handled_in_their_own_formats() {
    let (_, bodies) = call("form", answer(200, "{}")).await;
    assert_eq!(bodies, ["order%5Bid%5D=SO-1&tag=a&tag=b"]);
    let (_, bodies) = call("text", answer(200, "{}")).await;
    assert_eq!(bodies, ["<raw id=\"SO-1\"/>"]);
    let (outcome, _) = call("report", answer(200, "sep=;\r\nid;total\r\n7;1,50\r\n8;\r\n")).await;
    assert_eq!(outcome.result.to_json(), r#"{"rows":[{"id":"7","total":"1,50"},{"id":"8"}]}"#);
    let (outcome, _) = call("report", answer(200, "id,total\n7\n")).await;
    assert!(outcome.detail.contains("the answer is not CSV: line 2: it has 1 cells"), "{}", outcome.detail);
}

#[tokio::test(start_paused = true)]
async fn a_truncated_answer_yields_no_result() {
    let cut = answer(200, "[1]").map(|whole| syncline_outbox::wire::WireResponse { cut: true, ..whole });
    let packed = answer_with(200, &[("content-encoding", "br")], "x");
    for (answered, why) in
        [(answer(200, r#"{"a":[1,"#), "not JSON"), (cut, "`response_max`"), (packed, "not JSON")]
    {
        let (outcome, _) = call("list", answered).await;
        assert!(outcome.class == OutcomeClass::Dead && outcome.detail.contains(why), "{outcome:?}");
    }
    assert_eq!(call("form", answer(200, "OK")).await.0.class, OutcomeClass::Ok);
}

#[tokio::test(start_paused = true)]
async fn a_multipart_soap_answer_is_read_with_its_faults_and_files() {
    let pack = |content: &str| {
        let body = format!(
            "--b\r\nContent-ID: <f@x>\r\n\r\n%PDF\r\n--b\r\nContent-ID: <r>\r\n\r\n<Envelope><Body>{content}</Body></Envelope>\r\n--b--\r\n"
        );
        answer_with(200, &[("content-type", "multipart/related; boundary=b; start=\"<r>\"")], &body)
    };
    let (outcome, _) = call("create", pack("<Fault><faultcode>Client</faultcode></Fault>")).await;
    assert_eq!(outcome.class, OutcomeClass::Failed, "{outcome:?}");
    let done = "<createResponse><createResult><x:Include xmlns:x='urn:x' href='cid:f%40x'/></createResult></createResponse>";
    assert_eq!(call("create", pack(done)).await.0.result.to_json(), r#"{"number":"JVBERg=="}"#);
    assert_eq!(call("create", pack(&done.replace("cid:f", "cid:g"))).await.0.class, OutcomeClass::Dead);
}

#[tokio::test(start_paused = true)]
async fn a_file_is_not_taken_for_text() {
    for file in ["%PDF-1.7", "PK\u{3}\u{4}\0"] {
        let (outcome, _) = call("list", answer(200, file)).await;
        assert!(
            outcome.class == OutcomeClass::Dead && outcome.detail.contains("`answer: blob`"),
            "{outcome:?}"
        );
    }
}

//! The shipped guides: what changes the meaning of a number is read, or its document waits for a person.

use super::*;

/// Reads a document with these segments, and asserts that its receipt accepts it.
pub(super) fn read_x12(kind: &str, segments: &str) -> EdiMessage {
    let (header, count) = (&ORDER[..ORDER.find("ST*").unwrap()], segments.matches('~').count() + 2);
    let text = format!("{header}ST*{kind}*0001~{segments}SE*{count}*0001~GE*1*905~IEA*1*000000905~");
    let mut messages = divide(&x12(), &text);
    assert_eq!(messages[1].value.path("document.status"), Some(&"A".into()), "{:?}", messages[0].fault);
    messages.remove(0)
}

pub(super) fn read_850(segments: &str) -> EdiMessage {
    read_x12("850", &format!("BEG*00*SA*PO-4**20260302~{segments}"))
}

pub(super) fn read_orders(header: &str, lines: &str, summary: &str) -> EdiMessage {
    let segments = format!("BGM+220+B-1+9'{header}LIN+1++4000862141404:EN'{lines}UNS+S'{summary}");
    let (begin, count) = (&ORDERS[..ORDERS.find("BGM").unwrap()], segments.matches('\'').count() + 2);
    let mut messages = divide(&edifact(), &format!("{begin}{segments}UNT+{count}+1'UNZ+1+77'"));
    assert_eq!(messages[1].value.path("document.status"), Some(&"7".into()), "{:?}", messages[0].fault);
    messages.remove(0)
}

fn first_line(message: &EdiMessage) -> &Value {
    assert_eq!(message.fault, None);
    &message.value.path("document.lines").and_then(Value::as_list).unwrap()[0]
}

pub(super) fn assert_total(message: &EdiMessage, total: &str, input: &str) {
    assert_eq!(message.fault, None, "{input}");
    assert_eq!(
        message.value.path("document.net_total").map(Value::to_json).as_deref(),
        Some(total),
        "{input}"
    );
}

pub(super) fn assert_held(message: &EdiMessage, reason: &str) {
    let fault = message.fault.as_deref().unwrap_or_default();
    assert!(message.is_held && fault.contains(reason), "{reason}\n---\n{fault}");
    assert!(fault.contains("config/edi/") && fault.ends_with("retry it"), "{fault}");
}

#[test]
fn a_price_is_that_of_one_unit_whatever_its_basis() {
    for (line, price, amount) in [
        ("5000*EA*42.00*TP", "0.042", "210.00"),
        ("250*EA*8*HP", "0.08", "20.00"),
        ("5*TH*42.00*TP", "42.00", "210.00"),
        ("2*DZ*1.50*PE", "18", "36.00"),
        ("24*EA*10*PD", "0.833333333", "20.00"),
        ("3*LB*2*PP", "2", "6.00"),
        ("3*CA*2*CT", "2", "6.00"),
    ] {
        let order = read_850(&format!("PO1*1*{line}~"));
        let read = first_line(&order);
        assert_eq!((read.get("price"), read.get("price_code")), (Some(&json(price)), None), "{line}");
        assert_eq!(read.get("amount").unwrap().to_json(), amount, "{line}");
    }
    let order = read_850("PO1*1*5000*EA*42.00*TP~");
    assert_eq!(first_line(&order).get("quoted").unwrap().to_json(), r#"{"code":"TP","price":42.00}"#);
    let order = read_orders("", "QTY+21:5000:PCE'PRI+AAA:42.00:CT:NTP:1000:PCE'", "");
    for (name, value) in [("price", "0.042"), ("price_basis", "1"), ("amount", "210")] {
        assert_eq!(first_line(&order).get(name), Some(&json(value)), "{name}");
    }
}

#[test]
fn a_trade_discount_multiplies_the_price_of_its_line() {
    let order = read_850("PO1*1*4*EA*25.00*SR~CTP******DIS*.6~");
    assert_eq!(first_line(&order).get("amount"), Some(&json("60")));
}

#[test]
fn an_order_that_is_sent_on_keeps_its_amounts() {
    let mut order = read_850("SAC*C*D240***500~PO1*1*5000*EA*42.00*TP~SAC*A*C310****3*10~").value;
    let envelope = r#"{"type":"850","sender":"A","receiver":"B","control":1,"time":"2026-12-01"}"#;
    order.set_path("envelope", json(envelope));
    let written = x12().write(&order, &MemberOrder::default()).unwrap();
    assert_total(&divide(&x12(), &String::from_utf8(written).unwrap())[0], "194.00", "sent on");
}

#[test]
fn allowances_and_charges_change_the_total() {
    for (segments, total) in [
        ("PO1*1*10*EA*10~SAC*A*C310***500~", "95.00"),
        ("PO1*1*10*EA*10~SAC*A*C310***-500~", "95.00"),
        ("PO1*1*10*EA*10~SAC*A*C310***500*3*50~", "95.00"),
        ("PO1*1*10*EA*10~SAC*A*C310****3*2.5~", "97.50"),
        ("PO1*1*10*EA*10~SAC*C*D240******.2*EA~", "102.00"),
        ("PO1*1*10*EA*10~SAC*A*C310***500*******01~", "100.00"),
        ("SAC*C*D240***1250~SAC*A*C310****3*10~PO1*1*10*EA*10~", "102.50"),
        ("SAC*C*H850***800~PO1*1*10*EA*10~", "100.00"),
        ("CUR*BY*JPY~PO1*1*3*EA*33.5~", "101"),
        ("PO1*1*1.5*EA*10~PO1*2*2*EA*1~CTT*2*17~AMT*TT*17~", "17.00"),
        ("PO1*1*3*EA*0.335~PO1*2*3*EA*0.335~CTT*2*6~AMT*TT*2.01~", "2.02"),
    ] {
        assert_total(&read_850(segments), total, segments);
    }
    for (header, lines, summary, total) in [
        ("", "QTY+21:10'MOA+203:90'PRI+AAB:10'ALC+A'PCD+3:10'", "MOA+79:90'CNT+1:10'", "90.00"),
        ("", "QTY+21:10'QTY+21:10'PRI+AAA:900:::100'PRI+AAA:900:::100'", "", "90.00"),
        ("", "QTY+21:10'PRI+AAA:9'PRI+AAB:10'ALC+A'PCD+3:10'", "", "90.00"),
        (
            "CUX+2:EUR:9'ALC+C++++FC'MOA+23:5'",
            "QTY+21:10'PRI+AAA:9'",
            "MOA+86:113.05'MOA+176:18.05'",
            "95.00",
        ),
    ] {
        assert_total(&read_orders(header, lines, summary), total, lines);
    }
    assert_eq!(
        read_850("PO1*1*10*EA*10~PO1*2*1*EA~").value.path("document.net_total"),
        None,
        "a line has no price"
    );
}

#[test]
fn a_document_that_contradicts_itself_waits_with_both_figures() {
    for (segments, reason) in [
        ("PO1*1*5000*EA*42*TP~CTT*1~AMT*TT*210000~", "charges and taxes (210000 against 210.00)"),
        ("PO1*1*10*EA*1~CTT*1*11~", "must be that of the quantities (11 against 10)"),
        ("PO1*1*1*EA*1~PO1*2*10*EA*1~AMT*1*10.01~CTT*2~", "item 2 of `lines`: the amount of a line (AMT)"),
        ("PO1*1*10*EA*1~CTT*1~AMT*TT*10~AMT*TT*100~", "two totals"),
        ("PO1*1*10*EA*1*PP~", "the basis of the price"),
        ("PO1*1*10*CA*1*PE~PO4*6~", "not in packs"),
        ("CUR*BY*USD~PO1*1*10*EA*1~CUR*BY*EUR~", "in the currency of the document"),
        ("PO1*1*10*EA*1~SAC*A*C310***500*******07~", "item 1 of `charges`: it must be clear"),
        ("PO1*1*10*EA*1~SLN*1**A*2*EA*5~", "may not add to the price"),
    ] {
        assert_held(&read_850(segments), reason);
    }
    for (lines, summary, reason) in [
        ("QTY+21:10'MOA+203:100'PRI+AAA:9'", "", "(100 against 90.00)"),
        ("QTY+21:10'PRI+AAA:9'", "MOA+79:91'", "(91 against 90.00)"),
        ("QTY+21:10'PRI+AAA:9'", "MOA+86:91'", "(91 against 90.00)"),
        ("QTY+21:10'PRI+AAA:9'", "MOA+128:500'", "(500 against 90.00)"),
        ("QTY+21:10'PRI+AAA:19.99::SRP'", "", "retail price"),
        ("QTY+21:10'PRI+AAA:9'", "MOA+79:90:USD'", "in one currency"),
        ("QTY+21:10'QTY+21:100'PRI+AAA:9'", "", "two ordered quantities"),
        ("QTY+21:10'PRI+AAA:9'PRI+AAA:90'", "", "two prices"),
        ("QTY+21:10'PRI+AAA:9'PRI+AAA:9:::100'", "", "two prices"),
        ("QTY+21:10'PRI+AAB:9'PRI+AAB:90'", "", "two prices"),
        ("QTY+21:10'MOA+203:90'MOA+203:900'PRI+AAA:9'", "", "two amounts"),
        ("QTY+21:10'PRI+AAA:9'", "MOA+79:90'MOA+79:91'", "two totals"),
        ("QTY+21:10'PRI+AAA:9'", "CNT+1:11'", "11 against 10"),
        ("QTY+21:10:PCE'PRI+AAA:9:::1:KGM'", "", "for the unit of the quantity"),
    ] {
        assert_held(&read_orders("CUX+2:EUR:9'", lines, summary), reason);
    }
    let invoice = |total| {
        let rest = "TXI*ST*19.95~SAC*C*D240***500~";
        read_x12("810", &format!("BIG*20261201*I-1~IT1*1*1000*EA*100*TP~DTM*011*20261201~TDS*{total}~{rest}"))
    };
    assert_total(&invoice("12495"), "105.00", "an invoice");
    assert_held(&invoice("12496"), "(124.96 against 124.95)");
}

#[test]
fn a_value_is_read_or_ignored_with_a_reason_or_holds_its_document() {
    let ignored = read_850("PER*BD*Anna~PO1*1*10*EA*1~PID*F*08***Chair~MEA*PD*WT*3~TD5*B~");
    assert_eq!((&ignored.fault, &ignored.oddities[..]), (&None, &[][..]));
    for (segments, reason) in [
        (
            "PO1*1*10*EA*1~CTP**RES*2***DIS*.9~",
            "must be the only one, and a discount (DIS) on the price of its line",
        ),
        ("PO1*1*10*EA*1~PO3*PC***2~", "does not read `PO3` in segment 4,"),
        ("CTP**RES*2~PO1*1*10*EA*1~", "does not read `CTP` in segment 3,"),
    ] {
        assert_held(&read_850(segments), reason);
    }
    assert_held(&read_orders("", "QTY+21:10:PCE:7'", ""), "`QTY.1.4` in segment 4");
    // An ignored loop hides only its own segments.
    assert_held(&read_orders("TDT+20'XYZ+1'", "QTY+21:10'", ""), "`XYZ` in segment 4");
}

#[test]
fn the_total_of_a_long_order_is_checked_too() {
    let lines = "PO1*1*2*EA*1.25*UM*VP*PRODUCT-NUMBER-1~".repeat(syncline_expr::ITEMS_MAX + 1);
    assert_total(&read_850(&format!("{lines}CTT*10001*20002~AMT*TT*25002.50~")), "25002.50", "many lines");
}

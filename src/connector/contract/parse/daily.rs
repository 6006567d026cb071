//! Parses `limits.daily`.

use jiff::tz::TimeZone;
use syncline_model::document::Fields;

use super::expressions::parse_expr;
use crate::contract::DailyLimit;

pub(super) fn parse(mut fields: Fields<'_>) -> Option<DailyLimit> {
    let reader = fields.item().reader();
    let calls = fields.require("calls").and_then(|item| item.number_within(1_u32..=1_000_000_000));
    let reserve = fields.optional_number::<u32>("reserve");
    let left = fields.optional("left").and_then(|item| parse_expr(&item, &["status", "headers"]));
    let resets = fields.optional_text("resets").and_then(|name| {
        let zone = TimeZone::get(&name.value).ok();
        if zone.is_none() {
            let fix = "name the zone at whose midnight the count starts again, e.g. `UTC` or `Europe/Berlin`";
            name.refuse(reader, format!("`{}` is not a time zone", name.value), fix);
        }
        zone
    });
    fields.finish();
    let calls = calls?.value;
    if let Some(reserve) = reserve.as_ref().filter(|reserve| reserve.value >= calls) {
        let fix = format!("write less than {calls}");
        reserve.refuse(reader, "the reserve leaves nothing for calls that are not urgent", fix);
        return None;
    }
    // The system's own count may be of a far smaller allowance than `calls`, of which a tenth of `calls` would be most.
    let usual = if left.is_some() { 0 } else { calls / 10 };
    Some(DailyLimit { calls, reserve: reserve.map_or(usual, |reserve| reserve.value), left, resets })
}

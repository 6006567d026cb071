//! Parses `api_version`.

use syncline_model::document::Fields;
use syncline_model::time::Timestamp;

use crate::api_end::ApiVersion;

pub(super) fn parse(mut fields: Fields<'_>) -> Option<ApiVersion> {
    let (name, ends) = (fields.text("name"), fields.require("ends"));
    fields.finish();
    let item = ends?;
    let text = item.text()?.value;
    let Some(ends) = Timestamp::parse_date(&text) else {
        let fix = "write the last day of its support, such as `2027-10-01`";
        item.refuse(format!("`{text}` is not a date"), fix);
        return None;
    };
    Some(ApiVersion { name: name?.value, ends, place: item.place().clone() })
}

//! Converts the form for the result of a failed call to the types of the operations API.

use syncline_actors::entity::State;
use syncline_actors::process::Process;
use syncline_actors::process::result_form::{ResultForm, ResultMember};
use syncline_api::{ResultFormInfo, ResultInput};

pub(super) fn build(process: &Process, state: &State, exception: u64) -> Option<ResultFormInfo> {
    let ResultForm { is_awaited, members } = ResultForm::of(process, state, exception)?;
    let show = |member: ResultMember| ResultInput {
        label: member.name.replace(['_', '.'], " "),
        kind: member.input_kind().to_owned(),
        is_required: member.is_required,
        path: member.path,
    };
    Some(ResultFormInfo { is_awaited, inputs: members.into_iter().map(show).collect() })
}

//! The parts of a request as a description has them.

use syncline_model::document::YamlNode;

use super::media::rank;

/// A parameter of a request outside its body.
pub(super) struct Parameter<'d> {
    pub(super) name: &'d str,
    pub(super) place: &'d str,
    pub(super) node: &'d YamlNode,
    pub(super) schema: &'d YamlNode,
    pub(super) is_required: bool,
}

/// The body of a request.
pub(super) struct RequestBody<'d> {
    pub(super) media: &'d str,
    pub(super) schema: &'d YamlNode,
    pub(super) example: Option<&'d YamlNode>,
    /// The styles of a form's fields, by name.
    pub(super) encoding: Option<&'d YamlNode>,
}

pub(super) fn choose_content(content: &YamlNode) -> Option<RequestBody<'_>> {
    let (media, node) = content.as_map()?.iter().min_by_key(|(media, _)| rank(&media.text))?;
    let named = node.get("examples").and_then(YamlNode::as_map).and_then(|all| all.first()?.1.get("value"));
    Some(RequestBody {
        media: &media.text,
        schema: node.get("schema")?,
        example: node.get("example").or(named),
        encoding: node.get("encoding"),
    })
}

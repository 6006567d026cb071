//! Learns the *shape* of what another system sends, and notices when it changes. No I/O, no clock, no async code.
//!
//! ```text
//! document ─► mapping, with a ReadLog ─► SystemShapes::judge ─► fits: the shape learns from it, and the record goes on
//!                                                └─► does not fit: a suspicion, and the record is held
//! ```
//!
//! A shape has only the members that mappings read: their names, kinds and counts. A *stream* is a series of documents with one shape:
//! the messages of one type, or the answers to one step of an operation.
//!
//! One odd document proves nothing, since systems leave empty members out. So a suspicion ends if a later document is as before, and a
//! person is told only if it lasts, or if it is *firm*. `member.rs` has these rules, and `clearing.rs` those for a sync's values.

mod answer;
mod clearing;
mod fields;
mod free;
mod member;
mod names;
mod namesakes;
mod passed;
mod report;
mod stored;
mod stream;
mod system;

pub use answer::{AnswerVerdict, AnsweredRecord};
pub use clearing::Absences;
pub use fields::{FieldLoss, LostValue, WitnessRequest, list_losses};
pub use names::FileWords;
pub use passed::ProcessReads;
pub use report::ShapeChange;
pub use stream::{MappingStage, Visit};
pub use syncline_expr::trace::{ReadLog, hash_text, note_declared, note_document};
pub use system::{DocumentDoor, HeldDocument, SystemShapes};

#[cfg(test)]
mod tests;

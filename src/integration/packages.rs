//! Packages: folders of integration files that `company.yaml` configures, in place of copies that users edit.
//!
//! [`expand`] turns them into the plain files that the loader reads, so nothing after loading knows of packages. It reads only the
//! integration's own folder, never the packages in the program.
//!
//! ```text
//! company, lock, manifest   read what is chosen, what is pinned, and what each package offers
//! plan                      one instance of a package for each system or company
//! names, rename             give the files of an instance names of their own
//! given                     writes its settings, hooks and company as functions
//! switches                  says since when each setting and role is on
//! expansion                 collects the files
//! advice                    rewords messages about them, so that they name the user's own files
//! ```

mod advice;
mod company;
mod defaults;
mod expansion;
mod given;
pub mod keys;
mod lock;
mod manifest;
mod names;
mod plan;
mod regions;
mod rename;
mod rows;
mod senders;
mod settings;
#[doc(hidden)]
pub mod switches;
mod tie_out;
mod tree;
pub mod undo;
mod versions;

#[doc(hidden)]
pub use advice::{AdviceSubject, PackageAdvice};
pub(crate) use defaults::expand_defaults;
pub use expansion::{Expansion, PackageInUse, PackageVariable, expand};
pub use lock::{LockedPackage, PackageLock};
pub use manifest::{
    FaultKind, MANIFEST, Package, PackageChange, PackageHook, PackageKind, PackageManifest, PackageSetting,
};
pub(crate) use rows::check_rows;
pub use senders::{SendingSystem, compare_senders, find_twin_senders};
pub(crate) use settings::check_settings;
pub(crate) use tie_out::complete_plans;

#[doc(hidden)]
pub use crate::files::read_own_packages;
pub use crate::files::{COMPANY, EARLIER, LOCK, OWN, UNPACKED, is_packaged};

#[cfg(test)]
mod tests;

//! Opens messages in PGP with the program `gpg`, so that the node holds no private key and has no cryptography of its own for them.
//!
//! The crates for PGP would bring either an RSA library with an open security advisory, or the LGPL.

use std::io::{Read, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

/// The longest time that `gpg` may take for one message.
const TIMEOUT: Duration = Duration::from_mins(1);

/// Maximum bytes of what `gpg` says about a failure.
const COMPLAINT_MAX: u64 = 64 << 10;

/// No questions, and no keys from the network or from the message.
const ARGUMENTS: [&str; 8] = [
    "--batch",
    "--no-tty",
    "--quiet",
    "--no-options",
    "--disable-dirmngr",
    "--no-auto-key-retrieve",
    "--pinentry-mode=error",
    "--decrypt",
];

/// Returns the content of a message; of a longer one, `bytes_max` bytes and one more.
///
/// # Errors
/// `gpg` cannot be started, lacks a key, or finds the message or its signature damaged.
pub(super) fn decrypt(message: &[u8], keyring: &Path, bytes_max: usize) -> Result<Vec<u8>, String> {
    let mut gpg = Command::new("gpg");
    gpg.arg("--homedir").arg(keyring).args(ARGUMENTS).env("LC_ALL", "C");
    let gpg = gpg.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut gpg =
        gpg.map_err(|error| format!("it is PGP, and `gpg` does not start ({error}): install GnuPG"))?;
    let (Some(mut input), Some(output), Some(errors)) =
        (gpg.stdin.take(), gpg.stdout.take(), gpg.stderr.take())
    else {
        unreachable!("all three are piped")
    };
    let (sender, receiver) = mpsc::channel();
    std::thread::scope(|scope| {
        // If `gpg` stops reading, its status says why.
        scope.spawn(move || input.write_all(message));
        scope.spawn(move || sender.send(read_up_to(output, (bytes_max as u64).saturating_add(1))));
        let complaint = scope.spawn(move || read_up_to(errors, COMPLAINT_MAX));
        let content = receiver.recv_timeout(TIMEOUT).ok().flatten();
        let is_cut = content.as_ref().is_none_or(|content| content.len() > bytes_max);
        if is_cut {
            let _has_ended = gpg.kill();
        }
        let is_sound = gpg.wait().is_ok_and(|status| status.success());
        match content {
            Some(content) if is_sound || is_cut => Ok(content),
            Some(_) => Err(describe_failure(&complaint.join().ok().flatten().unwrap_or_default())),
            None => Err("it is PGP, and `gpg` has not answered in a minute: try it by hand".to_owned()),
        }
    })
}

fn read_up_to(from: impl Read, bytes_max: u64) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    from.take(bytes_max).read_to_end(&mut bytes).ok().map(|_| bytes)
}

fn describe_failure(complaint: &[u8]) -> String {
    let complaint = String::from_utf8_lossy(complaint);
    let last = syncline_formats::shorten(complaint.lines().last().unwrap_or_default());
    format!(
        "it is PGP, and cannot be opened ({last}): the keyring in GNUPGHOME needs our secret key without a passphrase, \
         and the public key of whoever signs"
    )
}

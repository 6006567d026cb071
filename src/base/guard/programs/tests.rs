use std::sync::atomic::{AtomicU8, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::json;
use tokio::time::sleep;

use super::*;
use crate::clock::TokioClock;

/// Publishes the key with the number `key`; is down if that is 0.
#[derive(Debug, Default)]
struct OneKeyPublisher {
    key: AtomicU8,
    reads: AtomicU8,
}

#[async_trait]
impl KeyPublisher for OneKeyPublisher {
    async fn read_keys(&self) -> Result<Json, String> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        sleep(Duration::from_millis(100)).await;
        let key = Some(self.key.load(Ordering::Relaxed)).filter(|key| *key != 0).ok_or("down")?;
        Ok(
            json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": URL_SAFE_NO_PAD.encode(make_pair(key).public_key())}]}),
        )
    }
}

fn make_pair(key: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[key; 32]).expect("any seed will do")
}

fn start() -> (Arc<ProgramVerifier>, Arc<OneKeyPublisher>) {
    let settings =
        "issuer = 'us'\naudience = 'api'\nclients = [{name = 'portal', subject = 'p', role = 'viewer'}]";
    let publisher = Arc::new(OneKeyPublisher { key: 1.into(), reads: 0.into() });
    let clock = Arc::new(TokioClock::starting_at(Timestamp(1_000_000)));
    (
        ProgramVerifier::new(toml::from_str(settings).expect("it is valid"), publisher.clone(), clock),
        publisher,
    )
}

/// Returns the status for a token of this key, in which one claim is replaced.
async fn send_with(verifier: &Arc<ProgramVerifier>, key: u8, (claim, value): (&str, Json)) -> u16 {
    let mut claims = json!({"iss": "us", "aud": "api", "sub": "p", "exp": 99_000});
    claims[claim] = value;
    let signed =
        [json!({"alg": "EdDSA"}), claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let token = format!("{signed}.{}", URL_SAFE_NO_PAD.encode(make_pair(key).sign(signed.as_bytes())));
    verifier.refresh_keys(&token).await;
    verifier
        .check(&Jwt::parse(&token).expect("it is one"))
        .map_or_else(|problem| problem.status().as_u16(), |_| 200)
}

async fn send(verifier: &Arc<ProgramVerifier>, key: u8) -> u16 {
    send_with(verifier, key, ("jti", json!("1"))).await
}

#[tokio::test(start_paused = true)]
async fn only_a_current_token_for_this_api_and_a_listed_subject_is_accepted() {
    let (verifier, _) = start();
    for (claim, value, status) in [
        ("aud", json!(["other", "api"]), 200),
        ("aud", json!(["other"]), 401),
        ("aud", Json::Null, 401),
        ("iss", json!("us/"), 401),
        ("exp", json!(950.5), 200),
        ("exp", json!(940), 401),
        ("exp", Json::Null, 401),
        ("nbf", json!(1_050), 200),
        ("nbf", json!(1_070), 401),
        ("cnf", json!({"jkt": "x"}), 401),
        ("sub", Json::Null, 401),
        ("sub", json!("portal"), 403),
    ] {
        assert_eq!(send_with(&verifier, 1, (claim, value.clone())).await, status, "{claim}: {value}");
    }
}

#[tokio::test(start_paused = true)]
async fn keys_are_read_once_for_many_tokens_and_again_when_they_change() {
    let (verifier, publisher) = start();
    let statuses = futures::future::join_all([1, 1, 2, 3, 1].map(|key| send(&verifier, key))).await;
    assert_eq!((statuses, publisher.reads.load(Ordering::Relaxed)), (vec![200, 200, 401, 401, 200], 1));
    sleep(READ_PAUSE).await;
    publisher.key.store(2, Ordering::Relaxed);
    assert_eq!((send(&verifier, 2).await, send(&verifier, 1).await), (200, 401));
    publisher.key.store(3, Ordering::Relaxed);
    sleep(FRESH_FOR).await;
    assert_eq!(send(&verifier, 2).await, 401, "a withdrawn key ends without a token of the new one");
}

#[tokio::test(start_paused = true)]
async fn known_keys_outlast_an_outage_for_an_hour() {
    let (verifier, publisher) = start();
    assert_eq!(send(&verifier, 1).await, 200);
    publisher.key.store(0, Ordering::Relaxed);
    sleep(FRESH_FOR).await;
    assert_eq!((send(&verifier, 1).await, send(&verifier, 2).await), (200, 503));
    sleep(USABLE_FOR).await;
    assert_eq!(send(&verifier, 1).await, 503);
    publisher.key.store(1, Ordering::Relaxed);
    sleep(READ_PAUSE).await;
    assert_eq!(send(&verifier, 1).await, 200);
}

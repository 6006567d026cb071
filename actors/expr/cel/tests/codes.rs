//! Encodings, hashes and signatures, with the vectors of their specifications.

use super::*;

#[test]
fn texts_are_encoded_and_decoded() {
    for (source, expected) in [
        ("json('{\"a\": [1.10, null]}').a[0]", "1.10"),
        ("json(string(order.customer)) == order.customer", "true"),
        ("base64_encode('Grüße')", "\"R3LDvMOfZQ==\""),
        ("base64_decode('R3LDvMOfZQ==')", "\"Grüße\""),
        ("base64_decode('R3LDvMOfZQ')", "\"Grüße\""),
        ("base64_decode('Pz8_')", "\"???\""),
        ("base64_decode('R3LD\\nvMOfZQ==')", "\"Grüße\""),
        ("base64.encode(b'hello')", "\"aGVsbG8=\""),
        ("string(base64.decode('aGVsbG8='))", "\"hello\""),
        ("base64.decode('/w==') == b'\\xff'", "true"),
        ("urldecode('a%20b%2F%C3%BC+')", "\"a b/ü+\""),
        ("urldecode(urlencode('100 % ü/ß?&='))", "\"100 % ü/ß?&=\""),
        ("size(bytes('ü'))", "2"),
    ] {
        assert_eq!(shown(source), expected, "{source}");
    }
    for (source, expected) in [
        ("json('{')", "json(): the text is not JSON"),
        ("json(order.qty)", "json() wants text, and was given int"),
        ("base64_decode('!')", "base64_decode(): the text is not base64"),
        ("base64_decode('/w==')", "it holds no text but other bytes: use base64.decode()"),
        ("base64.decode('/w==')", "bytes are not business data: write `base64_encode(…)`"),
        ("string(b'\\xff')", "string(): the bytes are not UTF-8 text"),
        ("urldecode('%2')", "a `%` is not followed by two hexadecimal digits"),
        ("urldecode('%ff')", "what it decodes is not UTF-8 text"),
    ] {
        let told = shown(source);
        assert!(told.starts_with("error: ") && told.contains(expected), "{source}: {told}");
    }
}

#[test]
fn hashes_and_signatures_are_those_of_their_specifications() {
    let fox = "'The quick brown fox jumps over the lazy dog'";
    for (source, expected) in [
        ("md5('')", "d41d8cd98f00b204e9800998ecf8427e"),
        ("sha1('abc')", "a9993e364706816aba3e25717850c26c9cd0d89d"),
        ("sha256('abc')", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
        ("sha256(b'abc', 'base64')", "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0="),
        ("sha256('abc', 'base64url')", "ungWv48Bz-pBQUDeXa4iI7ADYaOWF3qctBD_YfIAFa0"),
        ("size(sha512('abc'))", "128"),
        ("hmac_sha1(FOX, 'key')", "de7c9b85b8b78aa6bc8a7a36f70a90701c9db4d9"),
        ("hmac_sha256(FOX, 'key')", "f7bc83f430538424b13298e6aa6fb143ef4d59a14946175997479dbc2d1a3cd8"),
        ("hmac_sha256(FOX, base64.decode('a2V5'), 'base64')", "97yD9DBThCSxMpjmqm+xQ+9NWaFJRhdZl0edvC0aPNg="),
        ("size(hmac_sha512(FOX, ''))", "128"),
    ] {
        let found = eval(&source.replace("FOX", fox)).expect(source);
        assert_eq!(found.to_plain_text(), expected, "{source}");
    }
    assert!(shown("sha256('a', 'binary')").contains("it is written as 'hex', 'base64' or 'base64url'"));
    assert!(
        shown("hmac_sha256('a', order.lines)")
            .contains("hmac_sha256() wants text or bytes, and was given list")
    );
}

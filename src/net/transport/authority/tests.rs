use super::*;
use axum::http::uri::Authority;

/// `#initially=[http://127.0.0.1:12000]`.
const INITIALLY: &[u8] = b"\xff\xa3\x54\x64\x98\x74\x51\xea\x0f\xfd\xce\x94\xd7\x71\x86\x02\x27\x57\x02\xe0\x5c\x37\x02\x20\x00\x1f\xfc";
/// `:method POST`, `:scheme http`, `:path /a`, as grpc-go writes them before the authority.
const BEFORE: &[u8] = &[0x83, 0x86, 0x44, 0x02, b'/', b'a'];

fn frame(kind: u8, flags: u8, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    let mut frame = length[1..].to_vec();
    frame.extend([kind, flags, 0, 0, 0, 1]);
    frame.extend(payload);
    frame
}

fn request(authority: &[u8], huffman: bool) -> Vec<u8> {
    let flag = if huffman { 0x80 } else { 0 };
    let length = u8::try_from(authority.len()).unwrap() | flag;
    [
        BEFORE,
        &[0x41, length],
        authority,
        &[0x40, 1, b'x', 1, b'y'],
    ]
    .concat()
}

/// Feeds the preface, settings and one request in chunks of `step` bytes. Returns the input and the
/// output.
fn pass(request: &[u8], flags: u8, step: usize) -> (Vec<u8>, Vec<u8>) {
    let sent = [
        PREFACE,
        &frame(4, 0, &[0; 6]),
        &frame(HEADERS, flags, request),
    ]
    .concat();
    let mut rewriter = AuthorityRewriter::default();
    let mut passed = Vec::new();
    for bytes in sent.chunks(step) {
        rewriter.feed(bytes);
        passed.extend(rewriter.take(usize::MAX));
    }
    assert_eq!(sent.len(), passed.len());
    (sent, passed)
}

/// Decodes a Huffman string that contains only the replacement characters.
fn read_name(text: &[u8]) -> String {
    let bits: String = text.iter().map(|byte| format!("{byte:08b}")).collect();
    let (mut rest, mut name) = (&bits[..], String::new());
    while rest.contains('0') {
        let letters = REPLACEMENT_CODES
            .iter()
            .zip(SHORTEST_BITS..)
            .zip("0-xX".chars());
        let found = letters.filter_map(|((code, length), letter)| {
            let code = format!("{code:0length$b}");
            Some((letter, rest.strip_prefix(&code)?))
        });
        let (letter, behind) = found.last().unwrap();
        (rest, name) = (behind, name + &letter.to_string());
    }
    name
}

/// Returns the rewritten form of an authority.
fn rewritten(authority: &[u8], huffman: bool) -> Vec<u8> {
    let block = request(authority, huffman);
    for step in [1, 7] {
        assert_eq!(pass(&block, 0x4, step), pass(&block, 0x4, 1000));
    }
    let (sent, passed) = pass(&block, 0x4, 1000);
    assert_eq!(sent.len(), passed.len());
    let start = sent.len() - block.len() + BEFORE.len() + 2;
    let end = start + authority.len();
    assert_eq!(
        (&sent[..start], &sent[end..]),
        (&passed[..start], &passed[end..])
    );
    passed[start..end].to_vec()
}

#[test]
fn invalid_authority_is_replaced_with_same_length() {
    for url in [
        "http://127.0.0.1:2",
        "https://[::1]:2",
        "#initially=[http://a:1;http://b:2]",
        "/run/etcd.sock",
        "%2Frun%2Fetcd.sock",
        "10.0.0.1:2379,10.0.0.2:2379",
    ] {
        assert!(Authority::try_from(url).is_err());
        let name = rewritten(url.as_bytes(), false);
        assert_eq!(name, "x".repeat(url.len()).as_bytes());
    }
}

/// etcd clients send the authority Huffman-encoded.
#[test]
fn huffman_authority_keeps_encoded_and_decoded_length() {
    for (url, text) in [
        // The status call of etcdctl 3.4.
        (
            "http://127.0.0.1:2399",
            &b"\x9d\x29\xae\xe3\x0c\x04\x4e\xae\x05\xc0\xb8\x6e\x09\x97\xdf"[..],
        ),
        // The client of 3.5.0.
        ("#initially=[http://127.0.0.1:12000]", INITIALLY),
        // Clients on a Unix socket.
        (
            "/run/etcd.sock",
            &b"\x62\xcb\x6a\x60\xa9\x24\x8b\xa0\xe4\xeb"[..],
        ),
        (
            "%2Frun%2Fetcd.sock",
            &b"\x54\x58\x6c\xb6\xa5\x45\x84\xa9\x24\x8b\xa0\xe4\xeb"[..],
        ),
        // Several addresses.
        (
            "10.0.0.1:2379,10.0.0.2:2379",
            &b"\x08\x17\x02\xe0\x5c\x37\x04\xcb\xaf\xfd\x04\x0b\x81\x70\x2e\x2b\x82\x65\xd7\xff"[..],
        ),
    ] {
        let name = rewritten(text, true);
        let size = |text: &[u8]| measure(text).map(|size| (size.letters, size.bits));
        assert_eq!(size(&name), size(text));
        let name = read_name(&name);
        assert_eq!(name.len(), url.len());
        assert!(Authority::try_from(name).is_ok());
    }
}

#[test]
fn literal_header_name_is_recognized() {
    let request = |text: &[u8]| [BEFORE, &[0x40, 10], b":authority", &[2], text].concat();
    let (_, passed) = pass(&request(b"%a"), 0x4, 1000);
    assert!(passed.ends_with(&request(b"xx")));
}

#[test]
fn repeated_authority_is_rewritten_again() {
    let block = |authority| frame(HEADERS, 0x4, &request(authority, false));
    let mut rewriter = AuthorityRewriter::default();
    rewriter.feed(&[PREFACE, &block(b"#a")].concat());
    assert!(rewriter.take(usize::MAX).ends_with(&block(b"xx")));
    let data = frame(0, 0, b"#a");
    rewriter.feed(&[&data[..], &block(b"#a")].concat());
    assert_eq!(rewriter.take(usize::MAX), [data, block(b"xx")].concat());
}

#[test]
fn an_empty_authority_is_left_out_of_every_request() {
    for (flags, before) in [
        // As jetcd sends it.
        (0x4, &b""[..]),
        // As grpc-go does.
        (0x4, BEFORE),
        (0x4 | FLAG_PRIORITY, &[0, 0, 0, 0, 9][..]),
    ] {
        let behind = &[0x40, 1, b'x', 1, b'y'][..];
        let sent = frame(HEADERS, flags, &[before, &[0x81], behind].concat());
        let mended = [&[0], before, behind].concat();
        let mended = frame(HEADERS, flags | FLAG_PADDED, &mended);
        let mut rewriter = AuthorityRewriter::default();
        rewriter.feed(PREFACE);
        assert_eq!(rewriter.take(usize::MAX), PREFACE);
        for _ in 0..2 {
            rewriter.feed(&sent);
            assert_eq!(rewriter.take(usize::MAX), mended);
        }
    }
    let (sent, passed) = pass(&[1, 0x81, 0], 0x4 | FLAG_PADDED, 1000);
    assert_eq!(sent, passed);
}

#[test]
fn padding_and_priority_fields_are_skipped() {
    let framed = |text: &[u8]| [&[2, 0, 0, 0, 0, 9], &request(text, false)[..], &[0, 0]].concat();
    let flags = 0x4 | FLAG_PADDED | FLAG_PRIORITY;
    let (_, passed) = pass(&framed(b"http://a"), flags, 1000);
    assert!(passed.ends_with(&framed(b"xxxxxxxx")));
}

#[test]
fn other_header_blocks_are_unchanged() {
    let value = [BEFORE, &[0x40, 1, b'x', 7], b"http://"].concat();
    for block in [
        request(b"127.0.0.1:2379", false),
        request(b"[::1]:2379", false),
        // `localhost`.
        request(b"\xa0\xe4\x1d\x13\x9d\x09", true),
        value,
        vec![0x41],
        vec![0x41, 0xff, 0xff, 0xff, 0xff, 0xff],
        Vec::new(),
    ] {
        let (sent, passed) = pass(&block, 0x4, 5);
        assert_eq!(sent, passed, "{block:x?}");
    }
}

#[test]
fn only_incomplete_frames_are_buffered() {
    let mut rewriter = AuthorityRewriter::default();
    assert_eq!(rewriter.is_http2(), None);
    rewriter.feed(b"GET");
    assert_eq!(rewriter.is_http2(), Some(false));
    assert_eq!(rewriter.take(2), &b"GE"[..]);
    assert!(!rewriter.is_over());
    assert_eq!(rewriter.take(2), &b"T"[..]);
    assert!(rewriter.is_over());

    let mut rewriter = AuthorityRewriter::default();
    rewriter.feed(b"GET / HTTP/1.1\r\nhost: longer than a preface\r\n");
    assert_eq!(rewriter.is_http2(), Some(false));

    let mut rewriter = AuthorityRewriter::default();
    rewriter.feed(&PREFACE[..8]);
    assert_eq!(rewriter.is_http2(), None);
    rewriter.end();
    assert_eq!(rewriter.is_http2(), Some(false));

    let mut rewriter = AuthorityRewriter::default();
    let settings = frame(4, 0, &[]);
    rewriter.feed(&[PREFACE, &settings, &settings[..4]].concat());
    assert_eq!(rewriter.is_http2(), Some(true));
    assert_eq!(rewriter.take(usize::MAX), [PREFACE, &settings].concat());
    rewriter.end();
    assert_eq!(rewriter.take(usize::MAX), settings[..4]);
    assert!(rewriter.is_over());

    let mut rewriter = AuthorityRewriter::default();
    let huge = [PREFACE, &[0xff, 0, 0, HEADERS, 0, 0]].concat();
    rewriter.feed(&huge);
    assert_eq!(rewriter.take(usize::MAX), huge);
    assert!(rewriter.is_over());
}

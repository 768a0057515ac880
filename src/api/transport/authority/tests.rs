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

/// Preface, settings and one request in `kind`; what comes out when `step` bytes come in at a time.
fn pass(request: &[u8], flags: u8, step: usize) -> (Vec<u8>, Vec<u8>) {
    let sent = [
        PREFACE,
        &frame(4, 0, &[0; 6]),
        &frame(HEADERS, flags, request),
    ]
    .concat();
    let mut opening = Opening::default();
    let mut passed = Vec::new();
    for bytes in sent.chunks(step) {
        opening.feed(bytes);
        passed.extend(opening.take(usize::MAX));
    }
    assert_eq!(sent.len(), passed.len());
    (sent, passed)
}

/// What a Huffman text says that has no other letters than those of a name.
fn read_name(text: &[u8]) -> String {
    let bits: String = text.iter().map(|byte| format!("{byte:08b}")).collect();
    let (mut rest, mut name) = (&bits[..], String::new());
    while rest.contains('0') {
        let letters = NAME.iter().zip(SHORTEST_BITS..).zip("0-xX".chars());
        let found = letters.filter_map(|((code, length), letter)| {
            let code = format!("{code:0length$b}");
            Some((letter, rest.strip_prefix(&code)?))
        });
        let (letter, behind) = found.last().unwrap();
        (rest, name) = (behind, name + &letter.to_string());
    }
    name
}

/// What comes out in the place of an authority.
fn mended(authority: &[u8], huffman: bool) -> Vec<u8> {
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
fn what_is_no_authority_becomes_a_name_of_the_same_length() {
    for url in [
        "http://127.0.0.1:2",
        "https://[::1]:2",
        "#initially=[http://a:1;http://b:2]",
        "/run/etcd.sock",
        "%2Frun%2Fetcd.sock",
        "10.0.0.1:2379,10.0.0.2:2379",
    ] {
        assert!(Authority::try_from(url).is_err());
        let name = mended(url.as_bytes(), false);
        assert_eq!(name, "x".repeat(url.len()).as_bytes());
    }
}

/// The same in the Huffman code, as the etcd clients send it.
#[test]
fn a_name_is_as_long_in_the_huffman_code() {
    for (url, text) in [
        // etcdctl 3.4, for its status.
        (
            "http://127.0.0.1:2399",
            &b"\x9d\x29\xae\xe3\x0c\x04\x4e\xae\x05\xc0\xb8\x6e\x09\x97\xdf"[..],
        ),
        // The client of 3.5.0.
        ("#initially=[http://127.0.0.1:12000]", INITIALLY),
        // Clients on a socket of the file system.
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
        let name = mended(text, true);
        let size = |text: &[u8]| measure(text).map(|(letters, bits, _)| (letters, bits));
        assert_eq!(size(&name), size(text));
        let name = read_name(&name);
        assert_eq!(name.len(), url.len());
        assert!(Authority::try_from(name).is_ok());
    }
}

#[test]
fn the_name_of_the_field_may_be_written_out() {
    let request = |text: &[u8]| [BEFORE, &[0x40, 10], b":authority", &[2], text].concat();
    let (_, passed) = pass(&request(b"%a"), 0x4, 1000);
    assert!(passed.ends_with(&request(b"xx")));
}

#[test]
fn an_authority_that_comes_again_is_mended_again() {
    let block = |authority| frame(HEADERS, 0x4, &request(authority, false));
    let mut opening = Opening::default();
    opening.feed(&[PREFACE, &block(b"#a")].concat());
    assert!(opening.take(usize::MAX).ends_with(&block(b"xx")));
    let data = frame(0, 0, b"#a");
    opening.feed(&[&data[..], &block(b"#a")].concat());
    assert_eq!(opening.take(usize::MAX), [data, block(b"xx")].concat());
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
        let mut opening = Opening::default();
        opening.feed(PREFACE);
        assert_eq!(opening.take(usize::MAX), PREFACE);
        for _ in 0..2 {
            opening.feed(&sent);
            assert_eq!(opening.take(usize::MAX), mended);
        }
    }
    let (sent, passed) = pass(&[1, 0x81, 0], 0x4 | FLAG_PADDED, 1000);
    assert_eq!(sent, passed);
}

#[test]
fn padding_and_priority_stand_before_the_block() {
    let framed = |text: &[u8]| [&[2, 0, 0, 0, 0, 9], &request(text, false)[..], &[0, 0]].concat();
    let flags = 0x4 | FLAG_PADDED | FLAG_PRIORITY;
    let (_, passed) = pass(&framed(b"http://a"), flags, 1000);
    assert!(passed.ends_with(&framed(b"xxxxxxxx")));
}

#[test]
fn everything_else_passes_as_it_came() {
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
fn nothing_waits_but_a_frame_that_is_not_complete() {
    let mut opening = Opening::default();
    assert_eq!(opening.is_http2(), None);
    opening.feed(b"GET");
    assert_eq!(opening.is_http2(), Some(false));
    assert_eq!(opening.take(2), &b"GE"[..]);
    assert!(!opening.is_over());
    assert_eq!(opening.take(2), &b"T"[..]);
    assert!(opening.is_over());

    let mut opening = Opening::default();
    opening.feed(b"GET / HTTP/1.1\r\nhost: longer than a preface\r\n");
    assert_eq!(opening.is_http2(), Some(false));

    let mut opening = Opening::default();
    opening.feed(&PREFACE[..8]);
    assert_eq!(opening.is_http2(), None);
    opening.end();
    assert_eq!(opening.is_http2(), Some(false));

    let mut opening = Opening::default();
    let settings = frame(4, 0, &[]);
    opening.feed(&[PREFACE, &settings, &settings[..4]].concat());
    assert_eq!(opening.is_http2(), Some(true));
    assert_eq!(opening.take(usize::MAX), [PREFACE, &settings].concat());
    opening.end();
    assert_eq!(opening.take(usize::MAX), settings[..4]);
    assert!(opening.is_over());

    let mut opening = Opening::default();
    let huge = [PREFACE, &[0xff, 0, 0, HEADERS, 0, 0]].concat();
    opening.feed(&huge);
    assert_eq!(opening.take(usize::MAX), huge);
    assert!(opening.is_over());
}

//! Generates chains. Each starts out valid, and then a few of its fields are varied.

use super::der::{
    Bytes, Fields, Key, Kind, NULL, TRUE, bits, element, extension, name, oid, sequence,
};
use crate::support::ca::CertificateAuthority;
use crate::support::random::Random;
use std::net::IpAddr;

const COMMON_NAME: &str = "2.5.4.3";
const KEY_USAGE: &str = "2.5.29.15";
const ALT_NAMES: &str = "2.5.29.17";
const BASIC_CONSTRAINTS: &str = "2.5.29.19";
const NAME_CONSTRAINTS: &str = "2.5.29.30";
const POLICIES: &str = "2.5.29.32";
const AUTHORITY_KEY_ID: &str = "2.5.29.35";
const ANY_POLICY: &str = "2.5.29.32.0";
const PAST: &str = "200101000000Z";
const FUTURE: &str = "490101000000Z";

const KINDS: [Kind; 7] = [
    Kind::P256,
    Kind::P384,
    Kind::P521,
    Kind::Ed25519,
    Kind::RsaSha256,
    Kind::RsaSha512,
    Kind::RsaPss,
];

/// A chain and everything that is needed to present and to verify it.
pub struct Case {
    pub seed: u64,
    pub trusted: Vec<Bytes>,
    pub presented: Vec<Bytes>,
    /// The private key of the first presented certificate.
    pub key: Bytes,
    pub revocation_list: Bytes,
    /// What was varied.
    pub notes: Vec<String>,
    /// Whether the chain has a form that the drop-in guide lists as rejected only by kvtool.
    pub may_be_stricter: bool,
}

struct Generator {
    random: Random,
    /// The chain from the client or server to the root.
    chain: Vec<Fields>,
    notes: Vec<String>,
    may_be_stricter: bool,
}

/// Returns the case with this seed. Its names and serial numbers are unique to it.
pub fn case(seed: u64) -> Case {
    let mut random = Random::new(seed);
    let length = 1 + random.weighted(&[1, 8, 8, 4]);
    let mut generator = Generator {
        random,
        chain: (0..length).map(|at| valid(seed, at)).collect(),
        notes: vec![format!("{length} certificates")],
        may_be_stricter: false,
    };
    match generator.random.below(6) {
        0 | 1 => generator.constrain_names(),
        2 => generator.constrain_policies(),
        _ => generator.vary(),
    }
    for _ in 0..generator.random.weighted(&[6, 3, 1]) {
        generator.vary();
    }
    generator.finish(seed)
}

/// Returns a chain for 10.0.0.1 in IPv6 form, whose root may exclude that address's network. The
/// other cases lack this form, because only Go 1.27 and later refuse to parse it.
pub fn with_mapped_address(seed: u64, is_excluded: bool) -> Case {
    let (mut leaf, mut root) = (valid(seed, 0), valid(seed, 1));
    leaf.set(ALT_NAMES, false, sequence([address("::ffff:10.0.0.1")]));
    if is_excluded {
        let excluded = element(0xa1, sequence([address("10.0.0.0/255.0.0.0")]));
        root.set(NAME_CONSTRAINTS, true, sequence([excluded]));
    }
    Case {
        trusted: vec![root.signed_by(&root)],
        presented: vec![leaf.signed_by(&root)],
        key: leaf.key.pkcs8.clone(),
        revocation_list: CertificateAuthority::new().revoke(&[]).into(),
        seed,
        notes: Vec::new(),
        may_be_stricter: false,
    }
}

fn valid(seed: u64, position: usize) -> Fields {
    let key = Key::new(Kind::P256, position);
    let mut fields = Fields {
        version: element(0xa0, element(2, [2])),
        serial: [&[1 + position as u8][..], &seed.to_be_bytes()].concat(),
        algorithms: [None, None],
        issuer: None,
        validity: [element(0x17, PAST), element(0x17, FUTURE)],
        subject: name(COMMON_NAME, element(0x0c, format!("{seed}-{position}"))),
        public: key.public(),
        key,
        unique_ids: Vec::new(),
        extensions: Vec::new(),
        flipped: None,
        signer: None,
        trailer: Vec::new(),
    };
    match position {
        0 => fields.set(ALT_NAMES, false, sequence([address("127.0.0.1")])),
        _ => fields.set(BASIC_CONSTRAINTS, true, sequence([TRUE.to_vec()])),
    }
    fields
}

fn octets(text: &str) -> Bytes {
    match text.parse().unwrap() {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    }
}

/// Returns an address, or an address and a mask, as a general name.
fn address(text: &str) -> Bytes {
    element(0x87, Vec::from_iter(text.split('/').flat_map(octets)))
}

impl Generator {
    fn pick<T: Clone + std::fmt::Debug>(&mut self, what: &str, choices: &[T]) -> T {
        let choice = choices[self.random.below(choices.len() as u64) as usize].clone();
        self.notes.push(format!("{what} {choice:?}"));
        choice
    }

    /// Picks one of the words of `list`. A `!` before a word marks a form that only kvtool rejects,
    /// and `-` stands for an empty word.
    fn word(&mut self, what: &str, list: &'static str) -> &'static str {
        let word = self.pick(what, &Vec::from_iter(list.split_whitespace()));
        self.may_be_stricter |= word.starts_with('!');
        match word.trim_start_matches('!') {
            "-" => "",
            word => word,
        }
    }

    /// Picks one of the hexadecimal words of `list`.
    fn hex(&mut self, what: &str, list: &'static str) -> Bytes {
        let digits = self.word(what, list);
        let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
        (0..digits.len()).step_by(2).map(byte).collect()
    }

    fn several(&mut self, counts: &[u64], item: impl Fn(&mut Self) -> Bytes) -> Vec<Bytes> {
        let count = self.random.weighted(counts);
        (0..count).map(|_| item(self)).collect()
    }

    fn set(&mut self, at: usize, id: &'static str, value: Bytes) {
        let is_critical = self.pick(&format!("{id} of {at}, critical:"), &[false, false, true]);
        self.chain[at].set(id, is_critical, value);
    }

    fn time(&mut self) -> Bytes {
        let text = self.word(
            "time",
            "200101000000Z 490101000000Z 500101000000Z 19500101000000Z 20200101000000Z \
             20500101000000Z 99991231235959Z 200230000000Z 200101000060Z 200101240000Z \
             20200101000000.5Z 200101000000 !2001010000Z !200101000000+0100 !490101000000-0100",
        );
        let digits = text.bytes().take_while(u8::is_ascii_digit).count();
        element(if digits == 14 { 0x18 } else { 0x17 }, text)
    }

    /// Varies one field of one certificate.
    fn vary(&mut self) {
        let at = self.pick("certificate", &Vec::from_iter(0..self.chain.len()));
        match self.random.below(24) {
            0 => {
                let list = "- a003020100 a003020101 a003020103 a0030201ff a00402020002";
                self.chain[at].version = self.hex("version", list);
            }
            1 => {
                let list =
                    "00 7f 0080 80 ff01 0001 - 0102030405060708090a0b0c0d0e0f101112131415161718";
                self.chain[at].serial = self.hex("serial", list);
            }
            2 => {
                // These are ECDSA with SHA-1, with SHA-256, with SHA-384, and with parameters.
                let list = "06072a8648ce3d0401 06082a8648ce3d040302 06082a8648ce3d040303 \
                            !06082a8648ce3d0403020500 -";
                let algorithm = element(0x30, self.hex("algorithm", list));
                for &side in self.pick("on sides", &[&[0][..], &[1], &[0, 1]]) {
                    self.chain[at].algorithms[side] = Some(algorithm.clone());
                }
            }
            3 => self.chain[at].signer = Some(Key::new(self.pick("signer", &KINDS[..4]), 0)),
            4 | 5 => {
                let side = self.pick("end of validity", &[0, 1]);
                self.chain[at].validity[side] = self.time();
            }
            6 => self.vary_name(at),
            7 | 8 => {
                let key = Key::new(self.pick("key", &KINDS), at);
                self.chain[at].set_key(key);
            }
            9 => self.vary_public_key(at),
            10 => {
                self.chain[at].unique_ids = self.hex("IDs", "81020001 82020001 810100820100 8101")
            }
            11 | 12 => {
                let list = "3000 3003010100 30030101ff 3003010101 30060101ff020100 30060101ff020101 \
                            30060101ff020102 30060101ff0201ff 3003020100 0500";
                let value = self.hex("basic constraints", list);
                self.set(at, BASIC_CONSTRAINTS, value);
            }
            13 => {
                let id = self.pick("without", &[BASIC_CONSTRAINTS, ALT_NAMES]);
                self.chain[at].remove(id);
            }
            14 | 15 => {
                let list = "03020780 03020204 03020106 03020284 030100 03020000 0303070080 \
                            0303060040 03020205 03020804 030101 0400";
                let value = self.hex("key usage", list);
                self.set(at, KEY_USAGE, value);
            }
            16 | 17 => {
                let list = "1.3.6.1.5.5.7.3.1 1.3.6.1.5.5.7.3.2 1.3.6.1.5.5.7.3.1 1.3.6.1.5.5.7.3.2 \
                            1.3.6.1.5.5.7.3.3 2.5.29.37.0 1.3.6.1.4.1.311.10.3.3 1.2.2147483648";
                let purposes = self.several(&[1, 4, 3], |it| oid(it.word("purpose", list)));
                self.set(at, "2.5.29.37", sequence(purposes));
            }
            18 | 19 => self.vary_other_extension(at),
            20 => self.add_names(at, true),
            21 => self.chain[at].trailer = self.hex("trailer", "00 0500"),
            _ => {
                let (position, bit) = (self.random.next() as usize, self.random.below(8));
                self.notes.push("flipped bit".to_owned());
                self.chain[at].flipped = Some((position, 1 << bit));
                self.may_be_stricter = true;
            }
        }
    }

    fn vary_name(&mut self, at: usize) {
        let value = self.hex(
            "attribute",
            "130161 13012a 130140 0c02c3a9 0c01e9 1401e9 160161 1601e9 1e020061 1e0400610000 \
             1e0161 1e02d800 1e02fffe 120131 120161 1c0400000061 020101 0c00",
        );
        let attribute = name(self.pick("of type", &[COMMON_NAME, "2.5.4.10"]), value);
        let own = self.chain[at].subject.clone();
        let extended = element(0x30, [&own[2..], &attribute[2..]].concat());
        match self.pick(
            "in",
            &["subject", "subject", "issuer", "other string type", "empty"],
        ) {
            "issuer" => self.chain[at].issuer = Some(extended),
            "other string type" if at > 0 => {
                // RFC 5280 considers these names equal, but Go compares their bytes.
                let printable = own.iter().map(|&it| if it == 0x0c { 0x13 } else { it });
                self.chain[at - 1].issuer = Some(printable.collect());
            }
            "empty" if at == 0 => self.chain[at].subject = sequence([]),
            _ => self.chain[at].subject = extended,
        }
    }

    fn vary_public_key(&mut self, at: usize) {
        let forms = [
            "compressed",
            "other point",
            "short",
            "no parameters",
            "NULL",
            "unknown",
        ];
        let form = self.pick("public key", &forms);
        let (algorithm, key) = &mut self.chain[at].public;
        let last = key.len() - 1;
        match form {
            "compressed" => {
                key[0] = 2 + (key[last] & 1);
                key.truncate(1 + last / 2);
            }
            "other point" => key[last] ^= 1,
            "short" => key.truncate(last),
            "no parameters" => algorithm.truncate(1),
            "NULL" => *algorithm = vec![algorithm[0].clone(), NULL.to_vec()],
            _ => algorithm[0] = oid("1.2.840.113549.1.1.10"),
        }
    }

    fn vary_other_extension(&mut self, at: usize) {
        let (id, list) = self.pick(
            "extension",
            &[
                ("2.5.29.14", "040101 0400 0500"),
                (
                    AUTHORITY_KEY_ID,
                    "3003800101 3000 3003820101 30028005 040101",
                ),
                (
                    "2.5.29.31",
                    "30093007a005a003860161 30023000 30063004a002a100 30020500 -",
                ),
                (
                    "1.3.6.1.5.5.7.1.1",
                    "3008300606012a860161 3005300306012a 30023000 0500",
                ),
                (
                    POLICIES,
                    "3005300306012a 300a300306012a300306012a 30053003060180 3000 0500",
                ),
                ("2.5.29.33", "3008300606012a06012b 3005300306012a 3000"),
                (
                    "2.5.29.36",
                    "3003800100 3003800101 30038001ff 30028000 3000 0500",
                ),
                ("2.5.29.54", "020100 0201ff 02020001 0500"),
                (
                    NAME_CONSTRAINTS,
                    "3000 3002a000 3006a0043002a400 3006a104300282000000",
                ),
                (
                    ALT_NAMES,
                    "3000 3002a400 3003870101 30038201e9 30038101e9 0500",
                ),
                ("2.5.29.18", "3003820161 -"),
                ("1.2.3.4", "0500 -"),
                ("2.25.340282366920938463463374607431768211455", "0500"),
            ],
        );
        let value = self.hex("value", list);
        self.set(at, id, value.clone());
        if self.pick("repeated", &[false, false, false, false, true]) {
            (self.chain[at].extensions).push((id, extension(id, false, value)));
        }
    }

    /// Returns an alternative name. With `is_odd`, it is often malformed.
    fn alternative_name(&mut self, is_odd: bool) -> Bytes {
        let (tag, list) = match (self.random.below(4), is_odd) {
            (0, false) => (
                0x82,
                "a.test A.Test x.a.test xa.test b.test *.a.test *.test x.y.a.test",
            ),
            (0, true) => (0x82, "a.test. .a.test a..test * x*.a.test !- localhost"),
            (1, false) => (
                0x81,
                "u@a.test U@a.test u@A.TEST v@x.a.test u@b.test u.v+w@a.test",
            ),
            (1, true) => (
                0x81,
                r#"u a.test u..v@a.test u@v@a.test u@a.test. !"u"@a.test !u@"#,
            ),
            (2, false) => (
                0x86,
                "spiffe://a.test/ns/x spiffe://A.test spiffe://x.a.test/x spiffe://b.test/a.test \
                 https://a.test:1/%41?%#x https://a.test@b.test/ https://u:p@a.test",
            ),
            (2, true) => (
                0x86,
                "urn:a:b a.test //a.test /a:b 1a://a.test ://a.test x://a.test./ x://a..test \
                 x://a.test:x !x://a.test:1:1 x://a.test/%4 x://a.test#%zz x://a%41.test x://a^.test \
                 x://u^@a.test x://10.0.0.1 x://[::1] x://[::1]:1 x://[a.test] x:///a x://a.test.:1 \
                 x://a.test: x://b.test?@a.test x://b.test\\@a.test !x://a<.test !x://:1 \
                 !x://[fe80::1%25e]",
            ),
            (_, false) => {
                return address(self.word("IP", "10.0.0.1 10.1.0.1 11.0.0.1 fd00::1 ::1"));
            }
            (_, true) => return address(self.word("IP", "0.0.0.0 ::")),
        };
        element(tag, self.word("name", list))
    }

    fn add_names(&mut self, at: usize, is_odd: bool) {
        let mut names = self.several(&[0, 3, 1], |it| it.alternative_name(is_odd));
        names.push(address("127.0.0.1"));
        self.set(at, ALT_NAMES, sequence(names));
    }

    fn subtree(&mut self) -> Bytes {
        let domains = "a.test a.test .a.test A.TEST x.a.test test b.test -";
        sequence([match self.random.weighted(&[6, 4, 2, 6, 5, 2]) {
            0 => element(0x82, self.word("DNS", domains)),
            1 => element(0x81, self.word("e-mail", domains)),
            2 => element(
                0x81,
                self.word("e-mail", r#"u@a.test u@A.test u.@a.test !"u"@a.test"#),
            ),
            3 => element(0x86, self.word("URI", domains)),
            4 => address(self.word(
                "network",
                "127.0.0.0/255.0.0.0 0.0.0.0/0.0.0.0 0.0.0.0/128.0.0.0 10.0.0.0/255.255.0.0 \
                 127.0.0.9/255.0.0.0 fd00::/ff00:: ::/:: !::ffff:0:0/ffff::",
            )),
            _ => self.hex(
                "constraint",
                "a4023000 8202612e 82022e2e 8607312e312e312e31 87040a000000 87080a000000ff00ff00",
            ),
        }])
    }

    fn constrain_names(&mut self) {
        for at in 0..self.chain.len() {
            if at == 0 || self.random.one_in(5) {
                let is_odd = self.random.one_in(4);
                self.add_names(at, is_odd);
            }
            if self.random.one_in(if at == 0 { 10 } else { 2 }) || at + 1 == self.chain.len() {
                self.notes.push("permitted, then excluded:".to_owned());
                let lists = [(0xa0, [1, 4, 3, 1]), (0xa1, [4, 3, 1, 0])].map(|(tag, counts)| {
                    let subtrees = self.several(&counts, Self::subtree);
                    self.notes.push("|".to_owned());
                    (!subtrees.is_empty()).then(|| element(tag, subtrees.concat()))
                });
                self.set(at, NAME_CONSTRAINTS, sequence(lists.into_iter().flatten()));
            }
        }
    }

    fn constrain_policies(&mut self) {
        for at in 0..self.chain.len() {
            let sets: [&[&str]; 6] = [
                &[],
                &["1.2.1"],
                &["1.2.2"],
                &["1.2.1", "1.2.2"],
                &[ANY_POLICY],
                &[ANY_POLICY, "1.2.1"],
            ];
            let policies = self.pick("policies", &sets).iter();
            self.set(
                at,
                POLICIES,
                sequence(policies.map(|it| sequence([oid(it)]))),
            );
            if self.random.one_in(3) {
                let list = "1.2.1 1.2.1 1.2.1 1.2.2 1.2.2 1.2.2 !2.5.29.32.0";
                let pair = |it: &mut Self| sequence([0; 2].map(|_| oid(it.word("mapping", list))));
                let pairs = self.several(&[0, 2, 1], pair);
                self.set(at, "2.5.29.33", sequence(pairs));
            }
            let explicit = self.hex("explicit policy", "- 800100 800100 800101 800102");
            let mapping = self.hex("inhibit mapping", "- - 810100 810101");
            self.set(at, "2.5.29.36", sequence([explicit, mapping]));
            if self.random.one_in(3) {
                let value = self.hex("inhibit any policy", "020100 020101");
                self.set(at, "2.5.29.54", value);
            }
        }
        if self.chain.len() > 2 && self.pick("self-issued", &[false, false, true]) {
            self.chain[1].subject = self.chain[2].subject.clone();
        }
    }

    /// Signs the chain, and varies which of its certificates are trusted and presented.
    fn finish(mut self, seed: u64) -> Case {
        let root = self.chain.len() - 1;
        let issuer = |at: usize| root.min(at + 1);
        let signed = |at: usize| self.chain[at].signed_by(&self.chain[issuer(at)]);
        let all = Vec::from_iter((0..=root).map(signed));
        let (mut trusted, mut presented) = (vec![all[root].clone()], all[..root.max(1)].to_vec());
        // A twin has the name and the key of a CA, but has expired.
        let mut twin = self.chain[issuer(0)].clone();
        twin.validity[1] = element(0x17, PAST);
        let twin = twin.signed_by(&self.chain[issuer(issuer(0))]);
        let layouts = "with-root reversed alone pinned trusted-issuer twin trusted-twin foreign \
                       garbage repeated";
        let layout = match self.random.one_in(3) {
            true => self.word("layout", layouts),
            false => "",
        };
        let foreign = valid(!seed, 1);
        match layout {
            "with-root" => presented = all.clone(),
            "reversed" => presented[1..].reverse(),
            "alone" => presented.truncate(1),
            "pinned" => trusted = vec![all[0].clone()],
            "trusted-issuer" => trusted = vec![all[issuer(0)].clone()],
            "twin" => presented.insert(1, twin),
            "trusted-twin" => trusted.insert(0, twin),
            "foreign" => trusted = vec![foreign.signed_by(&foreign)],
            "garbage" => presented.push(sequence([NULL.to_vec()])),
            "repeated" => presented.extend(all.clone()),
            _ => {}
        }
        Case {
            seed,
            trusted,
            presented,
            revocation_list: self.revocation_list(&foreign),
            key: self.chain[0].key.pkcs8.clone(),
            notes: self.notes,
            may_be_stricter: self.may_be_stricter,
        }
    }

    fn revocation_list(&mut self, foreign: &Fields) -> Bytes {
        let root = self.chain[self.chain.len() - 1].clone();
        let mut entry = vec![element(2, &foreign.serial), element(0x17, PAST), Vec::new()];
        let (mut version, mut signer, mut algorithm) =
            (element(2, [1]), &root, root.key.algorithm());
        let (mut times, mut extensions) = (element(0x17, PAST), Vec::new());
        for _ in 0..self.random.weighted(&[12, 3, 2]) {
            match self.random.below(11) {
                0..=3 => {
                    let at = self.pick("revoked", &Vec::from_iter(0..self.chain.len()));
                    let mut serial = self.chain[at].serial.clone();
                    if self.pick("negated", &[false, false, true]) && serial.len() == 9 {
                        let number = serial.iter().fold(0, |sum, it| sum << 8 | i128::from(*it));
                        serial = (-number).to_be_bytes()[7..].to_vec();
                    }
                    entry[0] = element(2, serial);
                }
                4 => entry[1] = self.time(),
                5 => {
                    let reason = self.hex("reason", "0a0101 0a0106 0a0108 020101");
                    entry[2] = sequence([extension("2.5.29.21", false, reason)]);
                }
                6 => version = self.hex("list version", "020100 020102"),
                7 => {
                    self.notes.push("list of another CA".to_owned());
                    signer = foreign;
                }
                8 => times = [self.time(), self.time()].concat(),
                9 => algorithm = element(0x30, self.hex("list algorithm", "06072a8648ce3d0401 -")),
                _ => {
                    let id = self.pick("list extension", &["2.5.29.20", AUTHORITY_KEY_ID, "1.2.3"]);
                    let value = self.hex("value", "020101 3000 0500");
                    let extension = extension(id, self.pick("critical", &[false, true]), value);
                    extensions = element(0xa0, sequence([extension]));
                }
            }
        }
        let (issuer, entries) = (signer.subject.clone(), sequence([sequence(entry)]));
        let signed = sequence([version, algorithm, issuer, times, entries, extensions]);
        let signature = bits(&signer.key.sign(&signed));
        sequence([signed, root.key.algorithm(), signature])
    }
}

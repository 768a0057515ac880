use super::*;

const TTL: Duration = Duration::from_secs(60);

fn user(name: &str) -> Option<Caller> {
    Some(Caller::User {
        name: name.into(),
        revision: 7,
    })
}

/// Generates a private and a public key as PEM.
fn pem(algorithm: &'static rcgen::SignatureAlgorithm) -> (String, String) {
    let pair = rcgen::KeyPair::generate_for(algorithm).unwrap();
    (pair.serialize_pem(), pair.public_key_pem())
}

#[test]
fn token_verifies_only_with_the_matching_key() {
    for (method, algorithm) in [
        ("ES256", &rcgen::PKCS_ECDSA_P256_SHA256),
        ("ES384", &rcgen::PKCS_ECDSA_P384_SHA384),
        ("ES512", &rcgen::PKCS_ECDSA_P521_SHA512),
        ("EdDSA", &rcgen::PKCS_ED25519),
    ] {
        let ((private, public), (other, other_public)) = (pem(algorithm), pem(algorithm));
        let jwt = |private: Option<&str>, public: Option<&str>, ttl| {
            Jwt::new(
                method,
                private.map(str::as_bytes),
                public.map(str::as_bytes),
                ttl,
            )
        };
        let both = jwt(Some(&private), Some(&public), TTL).unwrap();
        let token = both.assign("alice", 7).unwrap();
        assert_eq!(both.caller(&token), user("alice"), "{method}");
        let reader = jwt(None, Some(&public), TTL).unwrap();
        assert_eq!(reader.caller(&token), user("alice"));
        assert_eq!(reader.assign("alice", 7), None);
        assert_eq!(
            jwt(None, Some(&other_public), TTL).unwrap().caller(&token),
            None
        );
        assert_eq!(jwt(Some(&other), None, TTL).unwrap().caller(&token), None);
        let forged = format!("{}x", token.trim_end_matches(char::is_alphanumeric));
        assert_eq!(both.caller(&forged), None);
        let expired = jwt(Some(&private), None, Duration::ZERO).unwrap();
        assert_eq!(expired.caller(&expired.assign("alice", 7).unwrap()), None);
        assert!(matches!(
            jwt(Some(&private), Some(&other_public), TTL),
            Err(TokenError::Mismatch)
        ));
        assert!(matches!(jwt(None, None, TTL), Err(TokenError::NoKey)));
        assert!(matches!(
            jwt(None, Some("x"), TTL),
            Err(TokenError::PublicKey)
        ));
        assert!(matches!(
            jwt(Some("x"), None, TTL),
            Err(TokenError::PrivateKey)
        ));
    }
    assert!(matches!(
        Jwt::new("none", None, None, TTL),
        Err(TokenError::Method)
    ));
}

// RSA keys are slow to generate, so these are public test keys. OpenSSL signed the tokens.
const RSA: &[u8] = include_bytes!("../testdata/rsa.pem");
const RSA_PKCS1: &[u8] = include_bytes!("../testdata/rsa_pkcs1.pem");
const RSA_PUBLIC: &[u8] = include_bytes!("../testdata/rsa_public.pem");
const OTHER_PUBLIC: &[u8] = include_bytes!("../testdata/other_public.pem");
const OPENSSL_TOKENS: [(&str, &str); 3] = [
    ("RS256", include_str!("../testdata/rs256.jwt")),
    ("RS512", include_str!("../testdata/rs512.jwt")),
    ("PS256", include_str!("../testdata/ps256.jwt")),
];
const RSA_METHODS: [&str; 6] = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"];

#[test]
fn rsa_signs_with_pkcs1_and_pkcs8_keys() {
    for method in RSA_METHODS {
        let reader = Jwt::new(method, None, Some(RSA_PUBLIC), TTL).unwrap();
        let wrong_key = Jwt::new(method, None, Some(OTHER_PUBLIC), TTL).unwrap();
        for private in [RSA, RSA_PKCS1] {
            let both = Jwt::new(method, Some(private), Some(RSA_PUBLIC), TTL).unwrap();
            let token = both.assign("alice", 7).unwrap();
            assert_eq!(both.caller(&token), user("alice"), "{method}");
            assert_eq!(reader.caller(&token), user("alice"), "{method}");
            assert_eq!(wrong_key.caller(&token), None, "{method}");
            assert!(matches!(
                Jwt::new(method, Some(private), Some(OTHER_PUBLIC), TTL),
                Err(TokenError::Mismatch)
            ));
            let expired = Jwt::new(method, Some(private), None, Duration::ZERO).unwrap();
            assert_eq!(reader.caller(&expired.assign("alice", 7).unwrap()), None);
        }
        // Reject a key for another method, and a public key.
        let (elliptic, _) = pem(&rcgen::PKCS_ECDSA_P256_SHA256);
        for private in [elliptic.as_bytes(), RSA_PUBLIC] {
            assert!(matches!(
                Jwt::new(method, Some(private), None, TTL),
                Err(TokenError::PrivateKey)
            ));
        }
        assert!(matches!(
            Jwt::new("ES256", Some(RSA), None, TTL),
            Err(TokenError::PrivateKey)
        ));
    }
}

#[test]
fn rsa_verifies_openssl_tokens_only_with_their_method() {
    for (signed_by, token) in OPENSSL_TOKENS {
        let token = token.trim_end();
        for method in RSA_METHODS {
            let reader = Jwt::new(method, None, Some(RSA_PUBLIC), TTL).unwrap();
            let expected = (method == signed_by).then(|| user("alice")).flatten();
            assert_eq!(reader.caller(token), expected, "{signed_by} by {method}");
        }
        let reader = Jwt::new(signed_by, None, Some(RSA_PUBLIC), TTL).unwrap();
        let (signed, signature) = token.rsplit_once('.').unwrap();
        let (header, _) = signed.split_once('.').unwrap();
        let root = URL_SAFE_NO_PAD.encode(r#"{"username":"root","revision":7}"#);
        assert_eq!(reader.caller(&format!("{header}.{root}.{signature}")), None);
        // The signature with one bit flipped, truncated, and empty.
        let mut bytes = URL_SAFE_NO_PAD.decode(signature).unwrap();
        bytes[17] ^= 1;
        for forged in [&bytes[..], &bytes[..128], &[]] {
            let forged = URL_SAFE_NO_PAD.encode(forged);
            assert_eq!(reader.caller(&format!("{signed}.{forged}")), None);
        }
        // Algorithm confusion: the public key is used as an HMAC secret.
        let forger = Jwt::new("HS256", Some(RSA_PUBLIC), None, TTL).unwrap();
        assert_eq!(reader.caller(&forger.assign("root", 7).unwrap()), None);
    }
}

#[test]
fn token_is_valid_between_nbf_and_exp() {
    let jwt = Jwt::new("RS256", Some(RSA), None, TTL).unwrap();
    let now = now_ms() as f64 / 1000.0;
    let token = |exp, nbf| {
        let claims = Claims {
            username: "alice".to_owned(),
            revision: 7.0,
            exp,
            nbf,
            instance: None,
            keyspace: None,
        };
        let claims = URL_SAFE_NO_PAD.encode(serde_json::to_vec(&claims).unwrap());
        let signed = format!("{}.{claims}", jwt.header);
        let signature = jwt.key.sign(signed.as_bytes()).unwrap();
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    };
    let (past, future) = (Some(now - 100.0), Some(now + 100.0));
    for (exp, nbf, is_valid) in [
        (None, None, true),
        (future, past, true),
        (past, None, false),
        (future, future, false),
    ] {
        let caller = jwt.caller(&token(exp, nbf));
        assert_eq!(caller.is_some(), is_valid, "{exp:?} {nbf:?}");
    }
}

#[test]
fn token_is_valid_only_in_its_own_instance() {
    let unbound = Jwt::new("HS256", Some(b"secret"), None, TTL).unwrap();
    let own = unbound.of_instance("default", None);
    // The last tenant reuses the name of a deleted one.
    let tenants = [("one", "1"), ("two", "2"), ("two", "3")];
    let tenants = tenants.map(|(name, id)| unbound.of_instance(name, Some(id.to_owned())));
    let all = [&own, &tenants[0], &tenants[1], &tenants[2]];
    for (place, jwt) in all.iter().enumerate() {
        let token = jwt.assign("root", 7).unwrap();
        for (other_place, other) in all.iter().enumerate() {
            let expected = (place == other_place).then(|| user("root")).flatten();
            assert_eq!(other.caller(&token), expected, "{place} in {other_place}");
        }
    }
    // A token in etcd's format has no instance claim.
    let token = unbound.assign("root", 7).unwrap();
    assert_eq!(own.caller(&token), user("root"));
    assert_eq!(tenants[0].caller(&token), None);
}

#[test]
fn certificate_is_accepted_as_public_key() {
    for (method, pair) in [
        (
            "ES256",
            rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256),
        ),
        (
            "ES512",
            rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P521_SHA512),
        ),
        (
            "RS256",
            rcgen::KeyPair::from_pem(str::from_utf8(RSA).unwrap()),
        ),
    ] {
        let pair = pair.unwrap();
        let certificate = rcgen::CertificateParams::default().self_signed(&pair);
        let certificate = certificate.unwrap().pem();
        let private = pair.serialize_pem();
        let (private, public) = (private.as_bytes(), certificate.as_bytes());
        let both = Jwt::new(method, Some(private), Some(public), TTL).unwrap();
        let reader = Jwt::new(method, None, Some(public), TTL).unwrap();
        let token = both.assign("alice", 7).unwrap();
        assert_eq!(reader.caller(&token), user("alice"));
    }
}

#[test]
fn only_the_configured_method_is_accepted() {
    let (_, public) = pem(&rcgen::PKCS_ECDSA_P256_SHA256);
    let reader = Jwt::new("ES256", None, Some(public.as_bytes()), TTL).unwrap();
    // Algorithm confusion: the public key is used as an HMAC secret.
    let forger = Jwt::new("HS256", Some(public.as_bytes()), None, TTL).unwrap();
    let token = forger.assign("root", 7).unwrap();
    assert_eq!(reader.caller(&token), None);
    assert_eq!(forger.caller(&token), user("root"));
    let (_, claims) = token.split_once('.').unwrap();
    let (claims, _) = claims.split_once('.').unwrap();
    let none = URL_SAFE_NO_PAD.encode(r#"{"alg":"none"}"#);
    assert_eq!(reader.caller(&format!("{none}.{claims}.")), None);
}

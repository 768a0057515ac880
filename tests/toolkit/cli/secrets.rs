//! Tests the redaction of Secrets and their copies, and `--encryption-config`.

use super::{Keyspace, lines, path_in};
use crate::support::server::Program;
use aws_lc_rs::{aead, cipher};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crypto_secretbox::XSalsa20Poly1305;
use crypto_secretbox::aead::{Aead, KeyInit};
use serde_json::{Value, json};
use std::fs;

fn object(kind: &str, fields: Value) -> Value {
    let mut object = fields;
    (object["apiVersion"], object["kind"]) = ("v1".into(), kind.into());
    object
}

/// Returns keys and values that each hold a password in another place.
fn copies(password: &str) -> Vec<(&'static str, String)> {
    let data = json!({"p": STANDARD.encode(password)});
    let secret = object("Secret", json!({"stringData": {"p": password}}));
    let annotated = json!({"annotations": {"example.com/copy": format!("packed {password}")}});
    let yaml = format!("kind: Secret\nstringData:\n  p: {password}\n");
    let list = object(
        "SecretList",
        json!({"items": [{"stringData": {"p": password}}]}),
    );
    let objects = [
        (
            "j",
            object("ConfigMap", json!({"data": {"list": list.to_string()}})),
        ),
        ("k", list),
        (
            "l",
            object(
                "ConfigMap",
                json!({"binaryData": {"p": STANDARD.encode(&yaml)}}),
            ),
        ),
        ("a", object("Secret", json!({"metadata": annotated}))),
        (
            "b",
            object(
                "Secret",
                json!({"metadata": {"labels": {"p": password}}, "data": data}),
            ),
        ),
        (
            "c",
            object("Secret", json!({"data": {}, "backup": [password]})),
        ),
        (
            "d",
            object(
                "Work",
                json!({"metadata": annotated, "spec": {"manifests": [secret]}}),
            ),
        ),
        (
            "e",
            object("ConfigMap", json!({"data": {"manifest": yaml}})),
        ),
        (
            "f",
            object("Pod", json!({"note": json!({"nested": yaml}).to_string()})),
        ),
        ("g", json!({"items": [secret]})),
        ("/registry/secrets/shop/h", json!({"p": password})),
    ];
    let mut copies = Vec::from(objects.map(|(key, object)| (key, object.to_string())));
    copies.push(("i", format!("{password}: {yaml}")));
    copies
}

#[tokio::test(flavor = "multi_thread")]
async fn no_copy_of_a_secret_is_printed() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let reference = object(
        "Gateway",
        json!({"tls": {"kind": "Secret", "name": "shown"}}),
    );
    keyspace.put("reference", reference.to_string()).await;
    let mut revisions = Vec::new();
    for password in ["swordfish1", "swordfish2"] {
        for (key, value) in copies(password) {
            revisions.push(keyspace.put(key, value).await);
        }
    }
    let old = format!("@{}", revisions[revisions.len() / 2 - 1]);
    let print = |flags: &[&str]| {
        let run = |args: &[&str]| {
            keyspace
                .command(&[args, flags].concat())
                .output()
                .unwrap()
                .stdout
        };
        let outputs = [
            run(&["dump", "--decode=kubernetes", "--history"]),
            run(&["dump", "--decode=kubernetes", "-o=yaml"]),
            run(&["dump", "-o=table"]),
            run(&["diff", &old]),
            run(&["diff", "@2", "-o=json"]),
        ];
        outputs.map(|output| String::from_utf8(output).unwrap())
    };
    for (hidden, shown) in print(&[]).iter().zip(print(&["--show-secrets"])) {
        assert!(shown.contains("swordfish"), "{shown}");
        // The second text is the start of both passwords in base64.
        assert!(
            !hidden.contains("swordfish") && !hidden.contains("c3dvcmRm"),
            "{hidden}"
        );
    }
    let records = lines(&keyspace.run(&["dump", "reference", "--decode=kubernetes"]));
    assert_eq!(records[0]["object"], reference);
}

/// Encrypts a value as kube-apiserver does, with a key that is named `k`.
pub(super) fn encrypted(provider: &str, secret: &[u8], key: &str, mut text: Vec<u8>) -> Vec<u8> {
    let nonce = match provider {
        "aescbc" => {
            let secret = cipher::UnboundCipherKey::new(&cipher::AES_256, secret).unwrap();
            let secret = cipher::PaddedBlockEncryptingKey::cbc_pkcs7(secret).unwrap();
            let context = secret.encrypt(&mut text).unwrap();
            <&[u8]>::try_from(&context).unwrap().to_vec()
        }
        "aesgcm" => {
            let secret = aead::RandomizedNonceKey::new(&aead::AES_256_GCM, secret).unwrap();
            let nonce = secret.seal_in_place_append_tag(aead::Aad::from(key), &mut text);
            nonce.unwrap().as_ref().to_vec()
        }
        _ => {
            let secret = XSalsa20Poly1305::new_from_slice(secret).unwrap();
            text = secret.encrypt(&[9; 24].into(), &text[..]).unwrap();
            vec![9; 24]
        }
    };
    [
        format!("k8s:enc:{provider}:v1:k:").into_bytes(),
        nonce,
        text,
    ]
    .concat()
}

#[tokio::test(flavor = "multi_thread")]
async fn values_are_decrypted_with_local_keys() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let providers = ["aescbc", "aesgcm", "secretbox"];
    let secret = object("Secret", json!({"data": {"p": "c3dvcmRm"}}));
    let (head, text) = (b"\0k8s\0", secret.to_string().into_bytes());
    let checksum = crc32c::crc32c_append(crc32c::crc32c(head), &text);
    let framed = [&head[..], &checksum.to_le_bytes(), &text].concat();
    // The second round encrypts the same values with other keys of the same name.
    for byte in [1, 2] {
        for provider in providers {
            // One value is in the frame of Kubernetes' compression.
            let text = if provider == "aescbc" { &framed } else { &text };
            let value = encrypted(provider, &[byte; 32], provider, text.clone());
            keyspace.put(provider, value).await;
        }
    }
    let path = path_in(&keyspace.data, "keys.yaml");
    let configure = |secrets: &[&[u8]]| {
        let key = |secret: &&[u8]| json!({"name": "k", "secret": STANDARD.encode(secret)});
        let keys = Vec::from_iter(secrets.iter().map(key));
        let providers = providers.map(|name| json!({name: {"keys": keys}}));
        let config = json!({"resources": [{"providers": providers}]});
        fs::write(&path, serde_yaml::to_string(&config).unwrap()).unwrap();
    };
    let dump = ["dump", "--decode=kubernetes", "--encryption-config", &path];
    configure(&[&[1; 32], &[2; 32]]);
    assert_eq!(keyspace.run(&dump).matches("(redacted)").count(), 3);
    let records = lines(&keyspace.run(&[&dump[..], &["--show-secrets"]].concat()));
    assert_eq!(
        Vec::from_iter(records.iter().map(|it| &it["object"])),
        [&secret; 3]
    );
    assert_eq!(keyspace.fail(&["diff", "@4"]).0, 1);
    keyspace.run(&["diff", "@4", "--encryption-config", &path]);

    configure(&[&[3; 32]]);
    let (text, warning) = keyspace.warned(&dump);
    assert_eq!(text.matches("\"encrypted\"").count(), 3);
    assert!(warning.contains("decrypts 3 values"), "{warning}");
    for (secrets, cause) in [
        (&[][..], "no aescbc"),
        (&[&b"short"[..]], "16, 24 or 32 bytes"),
    ] {
        configure(secrets);
        let (code, _, error) = keyspace.fail(&dump);
        assert!(code == 2 && error.contains(cause), "{error}");
    }
}

//! Tests which CA a tenant belongs to, under a hierarchy of CAs and after its keys have been copied.

use super::*;

const DENIED: Result<bool, Code> = Err(Code::PermissionDenied);

/// Replaces the file of trusted CAs, which the server reads again for the next connection.
fn trust(site: &TenantServer, authorities: &[&CertificateAuthority]) {
    assert!(site.server.as_ref().unwrap().wait_for_log("ready to serve"));
    let file = String::from_iter(authorities.iter().map(|authority| authority.pem()));
    std::fs::write(site.directory.path().join("authority.pem"), file).unwrap();
}

async fn write(site: &TenantServer, name: &str, issuer: &CertificateAuthority) {
    let mut client = Client::over(site.channel_as(name, issuer).await);
    client.kv.put(put_request("a", SECRET)).await.unwrap();
}

/// Returns whether a new client of `issuer` finds any key.
async fn read(
    site: &TenantServer,
    name: &str,
    issuer: &CertificateAuthority,
) -> Result<bool, Code> {
    let mut client = Client::over(site.channel_as(name, issuer).await);
    match client.kv.range(everything()).await {
        Ok(response) => Ok(response.get_ref().count > 0),
        Err(status) => Err(status.code()),
    }
}

#[tokio::test]
async fn issuing_cas_count_as_one_with_their_trusted_root() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let root = &site.authority;
    let old = root.intermediate("old");
    let new = root.intermediate("new");
    // Its certificate names the same issuer as the others do, but has another root's signature.
    let foreign = CertificateAuthority::new().intermediate("old");

    trust(&site, &[&old, root]);
    write(&site, "one", &old).await;
    for file in [
        &[&old, root][..],
        &[root, &old],
        &[root],
        &[&new, root, &foreign],
        &[&old, &new, root],
    ] {
        trust(&site, file);
        for issuer in [&old, &new] {
            assert_eq!(read(&site, "one", issuer).await, Ok(true));
            assert_eq!(read(&site, "operator", issuer).await, Ok(false));
        }
    }

    trust(&site, &[root, &foreign]);
    assert_eq!(read(&site, "one", &foreign).await, DENIED);
    assert_eq!(read(&site, "operator", &foreign).await, DENIED);

    // Without their root, the issuing CAs are apart, and the tenant stays with its own.
    trust(&site, &[&old, &new]);
    assert_eq!(read(&site, "one", &old).await, Ok(true));
    assert_eq!(read(&site, "one", &new).await, DENIED);
    assert_eq!(read(&site, "operator", &new).await, DENIED);
}

#[tokio::test]
async fn tenant_keeps_its_ca_when_root_and_issuing_cas_replace_each_other() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let root = &site.authority;
    let first = root.intermediate("first");
    let second = root.intermediate("second");
    let unrelated = CertificateAuthority::new();

    trust(&site, &[root]);
    write(&site, "one", &second).await;
    trust(&site, &[&first, &second]);
    assert_eq!(read(&site, "one", &second).await, Ok(true));
    assert_eq!(read(&site, "one", &first).await, DENIED);

    // One tenant is of the operators' CA, and the other is not.
    write(&site, "two", &first).await;
    write(&site, "three", &second).await;
    trust(&site, &[&unrelated, root]);
    assert_eq!(read(&site, "two", &first).await, Ok(true));
    assert_eq!(read(&site, "three", &second).await, Ok(true));
    assert_eq!(read(&site, "three", &first).await, DENIED);
    assert_eq!(read(&site, "three", &unrelated).await, DENIED);
}

#[tokio::test]
async fn check_fails_while_a_tenant_refuses_clients_for_lack_of_its_ca() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let old = CertificateAuthority::new();
    let new = CertificateAuthority::new();
    let check = ["status", "--check"];
    trust(&site, &[&site.authority, &old, &new]);
    write(&site, "team", &old).await;

    // A client of another CA is no fault of the tenant.
    assert_eq!(read(&site, "team", &new).await, DENIED);
    site.operate(&check, 0);

    trust(&site, &[&site.authority, &new]);
    assert_eq!(read(&site, "team", &new).await, DENIED);
    let failed = site.operator(&check).output().unwrap();
    let said = String::from_utf8_lossy(&failed.stdout);
    assert_eq!(failed.status.code(), Some(3), "{said}");
    assert!(said.contains("team: its clients are refused"), "{said}");

    trust(&site, &[&site.authority, &old]);
    assert_eq!(read(&site, "team", &old).await, Ok(true));
    site.operate(&check, 0);
}

#[tokio::test]
async fn only_tenants_of_the_operators_ca_follow_its_replacement() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let old = &site.authority;
    let new = CertificateAuthority::new();
    let team = CertificateAuthority::new();
    trust(&site, &[old, &team]);
    write(&site, "one", old).await;
    write(&site, "team", &team).await;

    // While the old CA is trusted, the new one may as well be another team's.
    trust(&site, &[&new, old]);
    assert_eq!(read(&site, "one", &new).await, DENIED);
    assert_eq!(read(&site, "one", old).await, Ok(true));

    trust(&site, &[&new, &team]);
    assert_eq!(read(&site, "one", &new).await, Ok(true));
    assert_eq!(read(&site, "one", &team).await, DENIED);

    trust(&site, &[&new]);
    assert_eq!(read(&site, "team", &new).await, DENIED);
}

#[cfg(feature = "backup")]
#[tokio::test]
async fn tenant_keeps_its_ca_in_another_cluster() {
    for (old, _fdb) in TenantServer::apart("a tenant's CA in a copy of FoundationDB", &[]) {
        let other = CertificateAuthority::new();
        let one = old.name("one");
        write(&old, &one, &old.authority).await;
        let mut backup = recovery::start_backup(&old);
        recovery::wait_for_archived(&old, "one", SECRET).await;
        assert!(backup.terminate().success(), "{}", backup.log());
        old.operate(&["backup", "restore", "archive", "unpacked"], 0);
        old.operate(&["snapshot", "save", "snapshots"], 0);
        old.operate(&["migrate", "--data-dir=migrated"], 0);

        for (way, source) in [
            ("--snapshot", "snapshots"),
            ("--snapshot", "unpacked"),
            ("--backup", "archive"),
            ("--restore-from", "archive"),
            ("migrate", "migrated"),
        ] {
            let source = old.directory.path().join("operator").join(source);
            let flag = format!("{way}={}", source.display());
            let mut new = TenantServer::stopped(vec!["--store=raft".to_owned()]);
            new.mark = old.mark;
            new.authority = old.authority.clone();
            match way {
                "migrate" => std::fs::rename(source, new.directory.path().join("data")).unwrap(),
                "--restore-from" => new.store.extend(["--cluster-size=1".into(), flag.clone()]),
                _ => {}
            }

            new.start();
            trust(&new, &[&new.authority, &other]);
            if matches!(way, "--snapshot" | "--backup") {
                new.operate(&["instance", "restore", "--all-tenants", &flag], 0);
            }
            assert_eq!(read(&new, &one, &other).await, DENIED, "{flag}");
            assert_eq!(read(&new, &one, &new.authority).await, Ok(true), "{flag}");
        }
    }
}

#[tokio::test]
async fn restored_keys_bring_their_ca_to_any_instance() {
    for (site, _fdb) in TenantServer::apart("a restored tenant's CA on FoundationDB", &[]) {
        let other = CertificateAuthority::new();
        trust(&site, &[&site.authority, &other]);
        write(&site, "one", &site.authority).await;
        site.operate(&["snapshot", "save", "all"], 0);

        // The other CA's clients have taken two names, and one of them stays connected.
        write(&site, "written", &other).await;
        let mut waiting = Client::over(site.channel_as("empty", &other).await);
        waiting.kv.range(everything()).await.unwrap();

        for name in ["new", "empty", "written"] {
            let source = ["--snapshot=all", "--tenant=one", "--replace"];
            site.operate(&[&["instance", "restore", name], &source[..]].concat(), 0);
            assert_eq!(read(&site, name, &other).await, DENIED, "{name}");
            assert_eq!(read(&site, name, &site.authority).await, Ok(true), "{name}");
        }
        eventually("the connected client is refused", async || {
            match waiting.kv.range(everything()).await {
                Ok(response) => assert_eq!(response.get_ref().count, 0),
                Err(status) => return status.code() == Code::PermissionDenied,
            }
            false
        })
        .await;

        // A single file names no CA, so it can hand the keys over.
        write(&site, "heir", &other).await;
        let file = "--snapshot=all/tenants/one.db";
        site.operate(&["instance", "restore", "heir", file, "--replace"], 0);
        assert_eq!(read(&site, "heir", &site.authority).await, DENIED);
        assert_eq!(read(&site, "heir", &other).await, Ok(true));
    }
}

#[cfg(feature = "backup")]
#[tokio::test]
async fn earlier_state_belongs_to_the_ca_that_had_the_name_then() {
    let site = TenantServer::on(vec!["--store=raft".to_owned()]);
    let other = CertificateAuthority::new();
    trust(&site, &[&site.authority, &other]);
    let one = site.name("one");
    write(&site, &one, &site.authority).await;
    let mut backup = recovery::start_backup(&site);
    recovery::wait_for_archived(&site, "one", SECRET).await;
    assert!(backup.terminate().success(), "{}", backup.log());

    site.operate(&["instance", "delete", &one, "--yes"], 0);
    let mut heir = Client::over(site.channel_as(&one, &other).await);
    heir.kv.put(put_request("a", "later")).await.unwrap();
    let mut backup = recovery::start_backup(&site);
    recovery::wait_for_archived(&site, "one", "later").await;
    assert!(backup.terminate().success(), "{}", backup.log());

    for (name, state, owner, refused) in [
        ("first", "--timeline=1", &site.authority, &other),
        ("latest", "--at=latest", &other, &site.authority),
    ] {
        let source = ["--backup=archive", "--tenant", &one, state];
        site.operate(&[&["instance", "restore", name], &source[..]].concat(), 0);
        assert_eq!(read(&site, name, refused).await, DENIED, "{name}");
        assert_eq!(read(&site, name, owner).await, Ok(true), "{name}");
    }
}

#[tokio::test]
async fn restore_does_not_give_a_tenant_to_an_untrusted_ca() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let production = CertificateAuthority::new();
    let staging = CertificateAuthority::new();
    trust(&site, &[&site.authority, &production]);
    write(&site, "source", &production).await;
    site.operate(&["snapshot", "save", "all"], 0);

    trust(&site, &[&site.authority, &staging]);
    write(&site, "one", &staging).await;
    let restore = ["instance", "restore", "one", "--replace"];
    let from_directory = [&restore[..], &["--snapshot=all", "--tenant=source"]].concat();
    let refused = site.operator(&from_directory).output().unwrap();
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success());
    assert!(error.contains("--trusted-ca-file"), "{error}");
    assert_eq!(read(&site, "one", &staging).await, Ok(true));

    site.operate(
        &[&restore[..], &["--snapshot=all/tenants/source.db"]].concat(),
        0,
    );
    assert_eq!(read(&site, "one", &staging).await, Ok(true));
}

#[tokio::test]
async fn stored_manifest_with_owners_is_read() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    write(&site, "one", &site.authority).await;
    site.operate(&["snapshot", "save", "sample"], 0);
    let formats = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/formats");
    let manifest = site.directory.path().join("operator/sample/tenants.json");
    std::fs::copy(formats.join("tenants-1-owners.json"), manifest).unwrap();

    let restore = [
        "instance",
        "restore",
        "new",
        "--snapshot=sample",
        "--tenant=one",
    ];
    site.operate(&restore, 0);
    assert_eq!(read(&site, "new", &site.authority).await, DENIED);
    let advice = format!("--instances-ca-rotations {}=", "cd".repeat(32));
    assert!(site.server.as_ref().unwrap().wait_for_log(&advice));
}

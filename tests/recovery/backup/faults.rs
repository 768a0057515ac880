//! Kills the backup, the source and the store under random requests, and compares restored servers
//! with a model. etcd is backed up to a real S3 server, and kvtool to one that misbehaves.

use super::archive::catch_up;
use super::mock_s3::MockS3;
use super::s3::{SeaweedFs, archive_at};
use super::*;
use crate::support::{env_number, long, note};
use bytes::Bytes;
use kvtool::pb::mvccpb::KeyValue;
use std::collections::BTreeMap;

/// The keys at each revision, and the current leases and roles.
struct Model {
    states: Vec<BTreeMap<Bytes, KeyValue>>,
    leases: Vec<i64>,
    roles: Vec<String>,
    random: Random,
}

impl Model {
    /// Sends random requests. The TTL of a lease equals its ID.
    async fn requests(&mut self, client: &mut Client) {
        for _ in 0..40 {
            let (mut keys, revision) = (
                self.states.last().unwrap().clone(),
                self.states.len() as i64,
            );
            let key = Bytes::from(format!("{:02}", self.random.below(60)));
            match self.random.below(20) {
                0 => {
                    let id = self.random.between(100_000, 1_000_000_000);
                    client
                        .lease
                        .lease_grant(LeaseGrantRequest { id, ttl: id })
                        .await
                        .unwrap();
                    self.leases.push(id);
                }
                1 if self.leases.len() > 3 => {
                    let id = self.leases.remove(1);
                    client
                        .lease
                        .lease_revoke(LeaseRevokeRequest { id })
                        .await
                        .unwrap();
                    keys.retain(|_, kv| kv.lease != id);
                }
                2 => {
                    let name = format!("role-{:04}", self.roles.len());
                    self.roles.push(name.clone());
                    client
                        .auth
                        .role_add(AuthRoleAddRequest { name })
                        .await
                        .unwrap();
                }
                3 | 4 => {
                    let range_end = Bytes::from(vec![key[0] + 1]);
                    keys.retain(|it, _| !(&key..&range_end).contains(&it));
                    let delete = DeleteRangeRequest {
                        key,
                        range_end,
                        prev_kv: false,
                    };
                    client.kv.delete_range(delete).await.unwrap();
                }
                _ => {
                    let value = Bytes::from(vec![revision as u8; self.random.pick(&[0, 9, 5000])]);
                    let lease = self.random.pick(&self.leases);
                    let kv = keys.entry(key.clone()).or_insert(KeyValue {
                        key: key.clone(),
                        create_revision: revision,
                        ..KeyValue::default()
                    });
                    (kv.value, kv.lease, kv.mod_revision) = (value.clone(), lease, revision);
                    kv.version += 1;
                    client
                        .kv
                        .put(PutRequest {
                            key,
                            value,
                            lease,
                            ..Default::default()
                        })
                        .await
                        .unwrap();
                }
            }
            if self.states.last() != Some(&keys) {
                self.states.push(keys);
            }
            tokio::time::sleep(Duration::from_millis(self.random.below(20))).await;
        }
    }

    async fn compare(&self, restored: &Server, wanted: usize) -> Client {
        let mut client = Client::connect(&restored.endpoint()).await.unwrap();
        assert_eq!(revision(&client).await, wanted as i64);
        let keys = everything(&client, 0).await;
        assert!(
            keys.iter().eq(self.states[wanted].values()),
            "revision {wanted}"
        );
        for id in keys.iter().map(|kv| kv.lease).filter(|id| *id != 0) {
            let lease = client
                .lease
                .lease_time_to_live(LeaseTimeToLiveRequest { id, keys: false });
            let ttl = lease.await.unwrap().into_inner().granted_ttl;
            // A lease may have been revoked before the backup could ask for its TTL.
            assert!(
                ttl == id || (ttl == 60 && !self.leases.contains(&id)),
                "{id}: {ttl}"
            );
        }
        client
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_revision_is_restored_after_kills() {
    let seed = crate::support::seed::or(1);
    let restores = env_number("KVTOOL_BACKUP_RESTORES", if long() { 6 } else { 2 });
    note(
        "backup under kills",
        &format!("seed {seed}, {restores} restores"),
    );
    let programs = programs("backup of etcd under kills");
    for program in &programs {
        let is_etcd = matches!(program, Program::Etcd(_));
        let (mut store, mock) = (
            is_etcd.then(SeaweedFs::find).flatten(),
            MockS3::start().await,
        );
        store.iter_mut().for_each(SeaweedFs::start);
        mock.bucket().flaky = Some(Random::new(seed));
        mock.bucket().conflicted = Some(Default::default());
        mock.bucket().cuts = true;
        let archive = (store.as_ref()).map_or_else(|| archive_at(mock.port), SeaweedFs::archive);
        let mut source = Source::start(program).await;
        let flags = [
            "--interval=20ms",
            "--base-interval=2s",
            "--keep=1d",
            "--recipient",
            PUBLIC_KEY,
        ];
        let mut backup = archive.run(&source.server, &flags);
        let mut model = Model {
            states: vec![BTreeMap::new(); 2],
            leases: vec![0],
            roles: Vec::new(),
            random: Random::new(seed),
        };
        for _ in 0..=restores / 25 {
            model.requests(&mut source.client).await;
            backup.kill();
            model.requests(&mut source.client).await;
            backup = archive.run(&source.server, &flags);
            model.requests(&mut source.client).await;
            source.restart(program, &[]).await;
            model.requests(&mut source.client).await;
            if let Some(store) = &mut store {
                store.server = None;
                model.requests(&mut source.client).await;
                store.start();
            }
            catch_up(&backup, &source).await;
            source.compact().await;
        }
        model.requests(&mut source.client).await;
        assert!(backup.terminate().success());

        let key = format!("--identity={}", archive.save(SECRET_KEY));
        archive.json("prune", &["--keep=1d"]);
        archive.json("verify", &[&key]);
        let last = model.states.len() - 1;
        let restored = start_from(program, &archive.restore(&[&key]).0, &[]);
        let mut client = model.compare(&restored, last).await;
        let roles = client.auth.role_list(AuthRoleListRequest {}).await.unwrap();
        assert_eq!(roles.into_inner().roles, model.roles);
        let leases = client
            .lease
            .lease_leases(LeaseLeasesRequest {})
            .await
            .unwrap();
        assert_eq!(leases.into_inner().leases.len(), model.leases.len() - 1);
        for target in programs.iter().cycle().take(restores) {
            let wanted = 1 + model.random.below(last as u64) as usize;
            let (file, _) = archive.restore(&[&key, &format!("--to-revision={wanted}")]);
            model.compare(&start_from(target, &file, &[]), wanted).await;
            fs::remove_dir_all(file.parent().unwrap()).unwrap();
        }
    }
}

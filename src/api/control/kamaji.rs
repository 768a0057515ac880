//! Lets Kamaji's own requests create, move and delete an instance for each control plane.
//!
//! Kamaji is an operator that never names an instance. It gives each control plane a user with one
//! role, and keeps its keys under `/ROLE/`. So the instance has the name of the role, which Kamaji
//! calls the schema. The users and roles stay in the server's own instance.

use super::Control;
use crate::api::tenant::CertificateTenancy;
use crate::error::{Error, Result};
use crate::mvcc::tenant::catalog;
use crate::mvcc::tenant::suspension::Suspension;
use crate::mvcc::{Instance, Overrides};
use crate::net::origin::HeldInstance;
use crate::pb::etcdserverpb::*;
use crate::store::Consistency;
use bytes::Bytes;
use tonic::Status;

/// The control planes of a server.
pub(crate) struct ControlPlanes {
    control: Control,
    tenants: CertificateTenancy,
}

/// One control plane, whose instance may not exist.
pub(crate) struct ControlPlane<'a> {
    planes: &'a ControlPlanes,
    schema: String,
    /// Whether the request covers the whole prefix.
    is_whole: bool,
}

/// Returns the schema whose prefix holds a range, and whether the range is the whole prefix.
///
/// For example, the key `/blue/pods/a` and the range from `/blue/` to `/blue0` both belong to the
/// schema `blue`. That range is the whole prefix, because `0` is the character after `/`.
fn schema_of<'a>(key: &'a [u8], end: &[u8]) -> Option<(&'a str, bool)> {
    let after_slash = key.strip_prefix(b"/")?;
    let schema = &after_slash[..after_slash.iter().position(|byte| *byte == b'/')?];
    let prefix = &key[..schema.len() + 2];

    let ends_after_prefix = end == [b"/", schema, b"0"].concat();
    let is_within = end.is_empty() || ends_after_prefix || end.starts_with(prefix);
    if !is_within || schema.is_empty() {
        return None;
    }

    let is_whole = ends_after_prefix && key == prefix;
    Some((str::from_utf8(schema).ok()?, is_whole))
}

impl ControlPlanes {
    pub(crate) fn new(control: Control, tenants: CertificateTenancy) -> Self {
        Self { control, tenants }
    }

    /// Returns whether Kamaji's connections get this handle.
    pub(crate) fn is_reached_through(&self, instance: &Instance) -> bool {
        instance.is_for_operators() && instance.open_id() == self.control.own.open_id()
    }

    /// Returns the control plane whose prefix holds a range.
    pub(crate) fn of(&self, key: &[u8], end: &[u8]) -> Option<ControlPlane<'_>> {
        let (schema, is_whole) = schema_of(key, end)?;
        Some(ControlPlane {
            planes: self,
            schema: schema.to_owned(),
            is_whole,
        })
    }

    /// Creates the instance for a role that Kamaji is about to grant to a control plane's user.
    /// Fails if the grant would leave existing keys out of that user's reach.
    pub(crate) async fn prepare(&self, grant: &AuthUserGrantRoleRequest) -> Result<(), Status> {
        let AuthUserGrantRoleRequest { user, role } = grant.clone();
        if self.tenants.access().operators.contains(&user) {
            return Ok(());
        }

        let own = &self.control.own;
        let roles = own
            .user(AuthUserGetRequest { name: user.clone() })
            .await?
            .roles;
        // A second role would lock the user's first control plane out.
        if roles.iter().any(|granted| *granted != role) {
            let problem =
                "the user already has a control plane: give each its own dataStoreUsername";
            tracing::warn!(user, "{problem}");
            return Err(Status::failed_precondition(format!("kvtool: {problem}")));
        }

        own.role(AuthRoleGetRequest { role: role.clone() }).await?;
        self.control.check_tenant(&role)?;

        // Before a change of --instance-from, this user's keys may have gone to an instance named
        // after the user. Creating one named after the role would give the control plane an empty
        // keyspace. This does not apply if a role has the user's name, because the instance then
        // belongs to that role.
        if user != role
            && self.exists(&user).await?
            && !self.role_exists(&user).await?
            && !self.exists(&role).await?
        {
            let problem = "an instance has the user's name, and would be left behind: copy it to \
                           the name of the schema with `kvtool instance restore`, or save a \
                           snapshot of it and delete it with all its data";
            tracing::warn!(user, schema = role, "{problem}");
            return Err(Status::failed_precondition(format!("kvtool: {problem}")));
        }

        Ok(self.create(&role).await?)
    }

    /// Returns whether any user has been granted `role`. Until then, Kamaji may add the role again,
    /// because it repeats all of its steps after a grant has failed.
    pub(crate) async fn is_granted(&self, role: &str) -> Result<bool> {
        // Another server may just have granted it.
        self.control.own.newest_state().await?;
        let grants = self.control.own.grants().await?;
        Ok(grants.iter().any(|(_, granted)| granted == role))
    }

    /// Returns whether the store has an instance with this name.
    async fn exists(&self, name: &str) -> Result<bool> {
        let found = self.control.own.store().find_instance(name).await?;
        Ok(found.is_some())
    }

    async fn role_exists(&self, role: &str) -> Result<bool> {
        let request = AuthRoleGetRequest {
            role: role.to_owned(),
        };
        match self.control.own.role(request).await {
            Err(Error::RoleNotFound) => Ok(false),
            found => found.map(|_| true),
        }
    }

    /// Creates an instance, unless it already exists.
    async fn create(&self, name: &str) -> Result<()> {
        match catalog::create(self.control.own.store(), name, Overrides::default()).await {
            Ok(_) => tracing::info!(name, "created the instance of a control plane"),
            Err(Error::InstanceExists) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

impl ControlPlane<'_> {
    /// Opens the instance, or returns `None` if it does not exist.
    async fn open(&self) -> Result<Option<HeldInstance>, Status> {
        self.planes.control.check_tenant(&self.schema)?;
        if !self.planes.exists(&self.schema).await? {
            return Ok(None);
        }
        Ok(Some(
            self.planes.tenants.open_as_operator(&self.schema).await?,
        ))
    }

    /// Opens the instance for a read.
    ///
    /// Kamaji moves a control plane by reading its keys here and writing them elsewhere. If the
    /// instance is missing or waits for a restore, an empty result would make it move an empty
    /// control plane. So both cases fail.
    pub(crate) async fn open_to_read(&self) -> Result<HeldInstance, Status> {
        let (instance, held) = self.open().await?.ok_or(Error::InstanceNotFound)?;
        let view = instance.store().view(Consistency::Linearizable).await;
        match Suspension::load(&view.map_err(Error::from)?, instance.layout()).await? {
            Some(Suspension::ByRestore) => Err(Error::InstanceSuspended.into()),
            _ => Ok((instance, held)),
        }
    }

    /// Writes a key, and creates the instance if it does not exist. When Kamaji moves a control
    /// plane here, it writes the keys before it adds the user whose grant would create it.
    pub(crate) async fn put(&self, request: PutRequest) -> Result<PutResponse, Status> {
        let (instance, _held) = match self.open().await? {
            Some(opened) => opened,
            None => {
                self.planes.create(&self.schema).await?;
                self.planes.tenants.open_as_operator(&self.schema).await?
            }
        };
        Ok(instance.put(request).await?)
    }

    /// Deletes the keys. It deletes their instance instead if that loses nothing else: the request
    /// covers all of the instance's keys, and Kamaji has already deleted the role.
    pub(crate) async fn delete(
        &self,
        request: DeleteRangeRequest,
    ) -> Result<DeleteRangeResponse, Status> {
        let mut response = DeleteRangeResponse {
            header: Some(self.planes.control.own.header()),
            ..DeleteRangeResponse::default()
        };
        let Some((instance, _held)) = self.open().await? else {
            return Ok(response);
        };

        let name = &self.schema;
        if self.is_whole && !request.prev_kv && !self.planes.role_exists(name).await? {
            // A zero byte is the lowest key, and as the end of a range it means no limit.
            let unbounded = Bytes::from_static(&[0]);
            let keys_before = count_keys(&instance, unbounded.clone(), request.key.clone()).await?;
            let keys_after = count_keys(&instance, request.range_end.clone(), unbounded).await?;
            if keys_before + keys_after == 0 {
                response.deleted = count_keys(&instance, request.key, request.range_end).await?;
                self.planes.control.remove(name.clone()).await?;
                tracing::info!(name, "deleted the instance of a control plane");
                return Ok(response);
            }
            tracing::warn!(
                name,
                "the instance of a deleted control plane stays, because it has keys outside its prefix"
            );
        }

        Ok(instance.delete_range(request).await?)
    }
}

async fn count_keys(instance: &Instance, key: Bytes, range_end: Bytes) -> Result<i64> {
    let request = RangeRequest {
        key,
        range_end,
        count_only: true,
        ..RangeRequest::default()
    };
    Ok(instance.range(request).await?.count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_range_within_one_prefix_has_a_schema() {
        for (key, end, expected) in [
            ("/a/", "/a0", Some(("a", true))),
            ("/a/b", "/a0", Some(("a", false))),
            ("/a/b/", "/a/b0", Some(("a", false))),
            ("/a/", "", Some(("a", false))),
            ("/a/", "/b0", None),
            ("/a/", "/a00", None),
            ("/a/", "\0", None),
            ("/a", "/b", None),
            ("//", "/0", None),
            ("a/b", "", None),
        ] {
            assert_eq!(
                schema_of(key.as_bytes(), end.as_bytes()),
                expected,
                "{key} {end}"
            );
        }
    }
}

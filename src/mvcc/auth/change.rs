//! Applies changes to users and roles.

use super::rules::{ROOT, Rules, has_role};
use super::{Change, password};
use crate::error::{Error, Result};
use crate::pb::authpb::{Permission, Role, User, UserAddOptions};
use crate::pb::etcdserverpb::*;
use bytes::Bytes;
use std::collections::HashSet;
use std::sync::Arc;

/// The length of the token signing secret.
const SECRET_BYTES: usize = 32;

impl Rules {
    /// Applies a change and returns whether it modified anything.
    pub(crate) fn change(&mut self, change: &Change) -> Result<bool> {
        match change {
            Change::Enable(_) => return self.enable(),
            Change::Disable(_) => {
                let was_enabled = self.state.enabled;
                self.state.enabled = false;
                return Ok(was_enabled);
            }
            Change::UserAdd(request) => self.add_user(request)?,
            Change::UserDelete(request) => {
                self.protect_root(request.name == ROOT)?;
                self.users
                    .remove(&request.name)
                    .ok_or(Error::UserNotFound)?;
            }
            Change::UserChangePassword(request) => {
                let user = self.user_mut(&request.name)?;
                if !has_no_password(user) {
                    user.password = password::hash_of(&request.hashed_password)?;
                }
            }
            Change::UserGrantRole(request) => return self.grant_role(request),
            Change::UserRevokeRole(request) => {
                self.protect_root(request.name == ROOT && request.role == ROOT)?;
                let user = self.user_mut(&request.name)?;
                if !has_role(user, &request.role) {
                    return Err(Error::RoleNotGranted);
                }
                user.roles.retain(|role| *role != request.role);
            }
            Change::RoleAdd(request) => self.add_role(request)?,
            Change::RoleDelete(request) => self.delete_role(request)?,
            Change::RoleGrantPermission(request) => self.grant_permission(request)?,
            Change::RoleRevokePermission(request) => {
                let role = self.role_mut(&request.role)?;
                let before = role.key_permission.len();
                let is_other = |existing: &Permission| {
                    existing.key != request.key || existing.range_end != request.range_end
                };
                role.key_permission.retain(is_other);
                if role.key_permission.len() == before {
                    return Err(Error::PermissionNotGranted);
                }
            }
        }
        Ok(true)
    }

    /// Returns the least number of changes to users and roles that lead from `previous` to these
    /// rules.
    pub(crate) fn changes_since(&self, previous: &Self) -> u64 {
        let deleted_users = previous
            .users
            .keys()
            .filter(|name| !self.users.contains_key(*name));
        let deleted_roles = previous
            .roles
            .keys()
            .filter(|name| !self.roles.contains_key(*name));

        let mut changes = deleted_users.count() + deleted_roles.count();

        // The result must not exceed the real number of changes. A role that has lost 50
        // permissions may not have had 50 revocations: it may have been deleted and added again. So
        // all revocations together count as only one change.
        let mut has_revoked = false;

        for (name, user) in &self.users {
            let before = previous.users.get(name);
            let old_roles = before.map_or(&[][..], |before| &before.roles);
            changes += usize::from(before.is_none_or(|before| before.password != user.password));
            changes += user
                .roles
                .iter()
                .filter(|role| !old_roles.contains(role))
                .count();
            // Deleting a role also takes it from its users, and that has been counted above.
            let mut revoked = old_roles.iter().filter(|role| !user.roles.contains(role));
            if revoked.any(|role| self.roles.contains_key(role)) {
                has_revoked = true;
            }
        }

        for (name, role) in &self.roles {
            let before = previous.roles.get(name);
            let old_permissions = before.map_or(&[][..], |before| &before.key_permission);
            let new_permissions = &role.key_permission;
            let range =
                |permission: &Permission| (permission.key.clone(), permission.range_end.clone());
            let new_ranges: HashSet<_> = new_permissions.iter().map(range).collect();
            let old_grants: HashSet<_> = old_permissions
                .iter()
                .map(|permission| (range(permission), permission.perm_type))
                .collect();
            if before.is_none() {
                changes += 1;
            }
            for permission in new_permissions {
                if !old_grants.contains(&(range(permission), permission.perm_type)) {
                    changes += 1;
                }
            }
            for permission in old_permissions {
                if !new_ranges.contains(&range(permission)) {
                    has_revoked = true;
                }
            }
        }

        (changes + usize::from(has_revoked)) as u64
    }

    fn enable(&mut self) -> Result<bool> {
        if self.state.enabled {
            return Ok(false);
        }

        let root = self.users.get(ROOT).ok_or(Error::RootUserNotExist)?;
        if !has_role(root, ROOT) {
            return Err(Error::RootRoleNotExist);
        }

        self.secret = new_secret();
        self.state.enabled = true;
        Ok(true)
    }

    /// Rejects the removal of the root user or role while authentication is enabled.
    fn protect_root(&self, concerns_root: bool) -> Result<()> {
        if self.state.enabled && concerns_root {
            return Err(Error::InvalidAuthMgmt);
        }
        Ok(())
    }

    fn user_mut(&mut self, name: &str) -> Result<&mut User> {
        let user = self.users.get_mut(name).ok_or(Error::UserNotFound)?;
        Ok(Arc::make_mut(user))
    }

    fn role_mut(&mut self, name: &str) -> Result<&mut Role> {
        let role = self.roles.get_mut(name).ok_or(Error::RoleNotFound)?;
        Ok(Arc::make_mut(role))
    }

    fn add_user(&mut self, add: &AuthUserAddRequest) -> Result<()> {
        if add.name.is_empty() {
            return Err(Error::UserEmpty);
        }
        if self.users.contains_key(&add.name) {
            return Err(Error::UserExists);
        }

        let mut user = User {
            name: add.name.clone().into(),
            options: Some(add.options.unwrap_or(UserAddOptions { no_password: false })),
            ..User::default()
        };
        if !has_no_password(&user) {
            user.password = password::hash_of(&add.hashed_password)?;
        }
        self.users.insert(add.name.clone(), Arc::new(user));
        Ok(())
    }

    fn grant_role(&mut self, grant: &AuthUserGrantRoleRequest) -> Result<bool> {
        let role_exists = grant.role == ROOT || self.roles.contains_key(&grant.role);
        let user = self.user_mut(&grant.user)?;
        if !role_exists {
            return Err(Error::RoleNotFound);
        }
        match user.roles.binary_search(&grant.role) {
            Ok(_) => Ok(false),
            Err(index) => {
                user.roles.insert(index, grant.role.clone());
                Ok(true)
            }
        }
    }

    fn add_role(&mut self, add: &AuthRoleAddRequest) -> Result<()> {
        if add.name.is_empty() {
            return Err(Error::RoleEmpty);
        }
        if self.roles.contains_key(&add.name) {
            return Err(Error::RoleExists);
        }

        let role = Role {
            name: add.name.clone().into(),
            ..Role::default()
        };
        self.roles.insert(add.name.clone(), Arc::new(role));
        Ok(())
    }

    fn delete_role(&mut self, delete: &AuthRoleDeleteRequest) -> Result<()> {
        self.protect_root(delete.role == ROOT)?;
        let removed = self.roles.remove(&delete.role);
        removed.ok_or(Error::RoleNotFound)?;

        for user in self.users.values_mut() {
            if has_role(user, &delete.role) {
                Arc::make_mut(user)
                    .roles
                    .retain(|role| *role != delete.role);
            }
        }
        Ok(())
    }

    fn grant_permission(&mut self, grant: &AuthRoleGrantPermissionRequest) -> Result<()> {
        let permission = grant.perm.as_ref().ok_or(Error::PermissionNotGiven)?;
        let Permission { key, range_end, .. } = permission;
        let is_valid_range = range_end.is_empty() || range_end.as_ref() == [0] || key < range_end;
        if key.is_empty() || !is_valid_range {
            return Err(Error::InvalidAuthMgmt);
        }

        let permissions = &mut self.role_mut(&grant.name)?.key_permission;
        // As in etcd, only the first of several permissions with the same key is updated in place.
        let index = permissions.partition_point(|existing| existing.key < *key);
        match permissions.get_mut(index) {
            Some(existing) if existing.key == *key && existing.range_end == *range_end => {
                existing.perm_type = permission.perm_type;
            }
            _ => {
                let index = permissions.partition_point(|existing| existing.key <= *key);
                permissions.insert(index, permission.clone());
            }
        }
        Ok(())
    }
}

/// Generates a random secret for signing tokens.
pub fn new_secret() -> Bytes {
    Bytes::copy_from_slice(&rand::random::<[u8; SECRET_BYTES]>())
}

fn has_no_password(user: &User) -> bool {
    user.options.is_some_and(|options| options.no_password)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    fn random_change(random: &mut StdRng) -> Change {
        let mut name = || ["a", "b"][random.random_range(0..2)].to_owned();
        let (name, role, key) = (name(), name(), Bytes::from(name()));
        match random.random_range(0..11) {
            0 | 1 => Change::UserAdd(AuthUserAddRequest {
                name,
                options: Some(UserAddOptions { no_password: true }),
                ..Default::default()
            }),
            2 => Change::UserDelete(AuthUserDeleteRequest { name }),
            3 | 4 => Change::RoleAdd(AuthRoleAddRequest { name }),
            5 => Change::RoleDelete(AuthRoleDeleteRequest { role }),
            6 | 7 => Change::UserGrantRole(AuthUserGrantRoleRequest { user: name, role }),
            8 => Change::UserRevokeRole(AuthUserRevokeRoleRequest { name, role }),
            9 => Change::RoleRevokePermission(AuthRoleRevokePermissionRequest {
                role,
                key,
                ..Default::default()
            }),
            _ => Change::RoleGrantPermission(AuthRoleGrantPermissionRequest {
                name,
                perm: Some(Permission {
                    perm_type: random.random_range(0..3),
                    key,
                    ..Default::default()
                }),
            }),
        }
    }

    /// A standby would otherwise overlook that its source disabled authentication in between.
    #[test]
    fn changes_are_never_overcounted() {
        let (mut random, mut history) = (StdRng::seed_from_u64(1), vec![Rules::default()]);
        while history.len() < 2000 {
            let mut rules = history.last().unwrap().clone();
            if rules.change(&random_change(&mut random)) == Ok(true) {
                for (changes, earlier) in (1..=10).zip(history.iter().rev()) {
                    assert!(rules.changes_since(earlier) <= changes);
                }
                let last = history.last().unwrap();
                let is_visible = rules.users != last.users || rules.roles != last.roles;
                assert_eq!(rules.changes_since(last), u64::from(is_visible));
                history.push(rules);
            }
        }
    }
}

//! `kvtool auth permissions`: shows who may read and write what.

use super::requests::{self, unless};
use super::role::{self, Access};
use crate::cli::commands::reply::Reply;
use crate::client::Client;
use crate::client::scan::within_rate;
use crate::error::Error;
use crate::mvcc::keyspace::KeyRange;
use crate::output::encoding::{Name, printable_key};
use crate::output::{or_dash, progress, table};
use crate::pb::authpb::Permission;
use anyhow::Result;
use serde::Serialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// One permission that a user has through a role. A user without roles, a role without users and a
/// role without permissions each get a row too.
#[derive(Serialize)]
struct Row<'a> {
    user: Option<&'a str>,
    role: Option<&'a str>,
    access: Option<Access>,
    #[serde(flatten)]
    key: Option<Name>,
    #[serde(flatten)]
    range_end: Option<Name>,
    #[serde(skip)]
    permission: Option<&'a Permission>,
}

impl<'a> Row<'a> {
    fn new(
        user: Option<&'a str>,
        role: Option<&'a str>,
        permission: Option<&'a Permission>,
    ) -> Self {
        Self {
            user,
            role,
            access: permission.map(Access::of),
            key: permission.map(|held| Name::new("key", held.key.to_vec())),
            range_end: permission.map(|held| Name::new("range_end", held.range_end.to_vec())),
            permission,
        }
    }

    fn covers(&self, key: &[u8]) -> bool {
        self.permission.is_some_and(|held| {
            KeyRange::new(held.key.clone(), held.range_end.clone()).contains(key)
        })
    }
}

/// Lists all permissions, or only those that cover `key`.
pub(super) async fn list(client: &Client, key: Option<&[u8]>) -> Result<Reply> {
    let users = roles_by_user(client).await?;
    let held = BTreeSet::from_iter(users.values().flatten());
    let added = requests::roles(client).await?.roles;

    let mut roles = BTreeMap::new();
    for name in BTreeSet::from_iter(added.iter().chain(held.iter().copied())) {
        let permissions = within_rate(|| role::permissions(client, name)).await;
        // The role may have been deleted since it was listed.
        let permissions = unless(&Error::RoleNotFound, permissions)?;
        roles.insert(name, permissions.unwrap_or_default());
    }

    let mut rows = Vec::new();
    for (user, names) in &users {
        if names.is_empty() {
            rows.push(Row::new(Some(user.as_str()), None, None));
        }
        for name in names {
            rows.extend(rows_of_role(Some(user.as_str()), name, &roles[name]));
        }
    }
    for name in added.iter().filter(|name| !held.contains(name)) {
        rows.extend(rows_of_role(None, name, &roles[name]));
    }
    if let Some(key) = key {
        rows.retain(|row| row.covers(key));
    }

    let is_enabled = requests::status(client).await?.enabled;
    if !is_enabled {
        progress::warn(super::DISABLED);
    }
    Ok(Reply {
        text: draw(&rows),
        json: json!({"enabled": is_enabled, "permissions": rows}),
    })
}

/// Returns the roles of every user.
pub(super) async fn roles_by_user(client: &Client) -> Result<BTreeMap<String, Vec<String>>> {
    let names = requests::users(client).await?.users;
    let bar = progress::counted("reading", "users");
    bar.set_length(names.len() as u64);

    let mut users = BTreeMap::new();
    for name in names {
        let user = within_rate(|| requests::user(client, &name)).await;
        // The user may have been deleted since it was listed.
        if let Some(user) = unless(&Error::UserNotFound, user)? {
            users.insert(name, user.roles);
        }
        bar.inc(1);
    }
    Ok(users)
}

fn rows_of_role<'a>(
    user: Option<&'a str>,
    role: &'a str,
    permissions: &'a [Permission],
) -> Vec<Row<'a>> {
    if permissions.is_empty() {
        return vec![Row::new(user, Some(role), None)];
    }
    let row = |permission| Row::new(user, Some(role), Some(permission));
    permissions.iter().map(row).collect()
}

fn draw(rows: &[Row<'_>]) -> String {
    let name = |name: Option<&str>| or_dash(name.map(|name| printable_key(name.as_bytes())));
    let mut table = table(&["USER", "ROLE", "READ", "WRITE", "KEYS"], &[]);
    for row in rows {
        let allows = |access| match row.access {
            Some(held) if held == access || held == Access::Readwrite => "yes".to_owned(),
            _ => "no".to_owned(),
        };
        table.add_row([
            name(row.user),
            name(row.role),
            allows(Access::Read),
            allows(Access::Write),
            or_dash(row.permission.map(describe_keys)),
        ]);
    }
    table.draw()
}

/// Says in words which keys a permission covers.
pub(super) fn describe_keys(permission: &Permission) -> String {
    let key = printable_key(&permission.key);
    match (&permission.key[..], &permission.range_end[..]) {
        ([] | [0], [0]) => "all keys".to_owned(),
        (_, []) => format!("key {key}"),
        (_, [0]) => format!("keys from {key}"),
        _ if role::is_prefix(permission) => format!("prefix {key}"),
        (_, end) => format!("keys from {key} to before {}", printable_key(end)),
    }
}

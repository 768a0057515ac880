//! `kvtool instance list`, and the table of instances.

use super::connection::Common;
use crate::cli::commands::tenant_load::Load;
use crate::client::MESSAGE_LIMIT_BYTES;
use crate::client::tenant::{explain, tenants_client};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::{bytes, or_dash, table};
use crate::pb::kvtool::admin::v1::{ListTenantsRequest, Tenant};
use crate::pb::kvtool::control::v1::{Instance, ListRequest};
use anyhow::Result;
use serde::Serialize;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::Code;

/// The time over which the load is measured.
const SAMPLE_TIME: Duration = Duration::from_secs(1);

#[derive(Debug, Serialize)]
struct Report {
    instances: Vec<Row>,
}

#[derive(Debug, Serialize)]
struct Row {
    name: String,
    open: bool,
    revision: Option<i64>,
    keys: Option<u64>,
    size_bytes: Option<u64>,
    quota_bytes: Option<u64>,
    requests_per_second: Option<u64>,
    write_bytes_per_second: Option<u64>,
    suspended: Option<bool>,
    load: Option<Load>,
}

pub(super) async fn run(common: &Common) -> Result<()> {
    let service = tenants_client(common.connect().await?);
    let list = async |only_open| {
        let request = common.request(ListTenantsRequest { only_open });
        let listed = service.clone().list_tenants(request).await;
        listed.map(|response| response.into_inner().tenants)
    };
    let tenants = match list(false).await {
        Err(status) if status.code() == Code::Unimplemented => return list_of_older(common).await,
        tenants => tenants?,
    };
    let (listed_at, mut loads) = (Instant::now(), Default::default());
    if tenants
        .iter()
        .any(|it| it.instance.as_ref().is_some_and(|it| it.open))
    {
        sleep(SAMPLE_TIME).await;
        let later = list(true).await?;
        loads = Load::between(&tenants, &later, listed_at.elapsed().as_secs_f64());
    }
    let row = |tenant: Tenant| {
        let (load, settings) = (loads.get(tenant.name()).copied(), tenant.settings);
        row(
            tenant.instance.unwrap_or_default(),
            settings.map(|it| it.is_suspended),
            load,
        )
    };
    let instances = tenants.into_iter().map(row).collect();
    common.output.print(&Report { instances }, draw)
}

/// Lists the instances of a server that is older than 0.3.0.
async fn list_of_older(common: &Common) -> Result<()> {
    let mut service = common
        .instances()
        .await?
        .max_decoding_message_size(MESSAGE_LIMIT_BYTES);
    let listed = service.list(common.request(ListRequest {})).await;
    let instances = listed.map_err(explain)?.into_inner().instances.into_iter();
    let instances = instances.map(|it| row(it, None, None)).collect();
    common.output.print(&Report { instances }, draw)
}

pub(super) fn print_one(
    common: &Common,
    instance: Instance,
    suspended: Option<bool>,
) -> Result<()> {
    let instances = vec![row(instance, suspended, None)];
    common.output.print(&Report { instances }, draw)
}

fn row(instance: Instance, suspended: Option<bool>, load: Option<Load>) -> Row {
    let limits = instance.allowance.unwrap_or_default();
    Row {
        name: instance.name,
        open: instance.open,
        revision: instance.revision,
        keys: instance.keys,
        size_bytes: instance.size_bytes,
        quota_bytes: limits.size_bytes,
        requests_per_second: limits.requests_per_second,
        write_bytes_per_second: limits.write_bytes_per_second,
        suspended,
        load,
    }
}

fn draw(report: &Report) -> String {
    let columns = [
        "NAME",
        "STATE",
        "REVISION",
        "KEYS",
        "SIZE",
        "CALLS/S",
        "WRITTEN/S",
        "REFUSED/S",
    ];
    let mut table = table(&columns, &columns[2..]);
    // A value is followed by its limit, if there is one.
    let limited = |value: Option<String>, limit: Option<String>| {
        limit
            .iter()
            .fold(or_dash(value), |value, limit| format!("{value} of {limit}"))
    };
    let mut rows = Vec::from_iter(&report.instances);
    rows.sort_by(|a, b| a.load.unwrap_or_default().rank(&b.load.unwrap_or_default()));
    for row in rows {
        let state = match (row.suspended, row.open) {
            (Some(true), _) => "suspended",
            (_, true) => "open",
            (_, false) => "closed",
        };
        table.add_row([
            printable(row.name.as_bytes(), NAME_CHARS_MAX),
            state.to_owned(),
            or_dash(row.revision.map(|revision| revision.to_string())),
            or_dash(row.keys.map(|keys| keys.to_string())),
            limited(row.size_bytes.map(bytes), row.quota_bytes.map(bytes)),
            limited(
                row.load.map(|it| format!("{:.0}", it.calls_per_second)),
                row.requests_per_second.map(|it| it.to_string()),
            ),
            limited(
                row.load.map(|it| bytes(it.written_bytes_per_second)),
                row.write_bytes_per_second.map(bytes),
            ),
            or_dash(row.load.map(|it| format!("{:.0}", it.refusals_per_second))),
        ]);
    }
    table.draw()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_in_names_are_escaped() {
        let instance = Instance {
            name: "a\nb\u{1b}[0m".to_owned(),
            ..Instance::default()
        };
        let instances = vec![row(instance, None, None)];
        let table = draw(&Report { instances });
        assert!(table.contains(r"a\nb\u{1b}[0m"), "{table}");
    }
}

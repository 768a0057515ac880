//! `kvtool txn`: applies several requests at once, if conditions hold.
//!
//! - `script`: reads the conditions and the requests.
//! - `words`: splits a line into words, with etcdctl's quotes.

mod script;
mod words;

use super::print::{PrintArgs, Printer, header, without_defaults};
use super::service::KeyspaceArgs;
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::output::one_line;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{TxnRequest, TxnResponse};
use crate::runtime::task::spawn_blocking;
use anyhow::{Result, bail};
use clap::Args;
use script::{Script, Shown, Step};
use serde_json::{Value, json};
use std::io::{self, Write};

/// Apply several requests at once, if conditions hold
///
/// Standard input has three lists, and each ends with an empty line: the conditions, the requests
/// to apply if all of them hold, and the requests to apply otherwise. As in etcdctl, the command
/// prints SUCCESS or FAILURE, and then the responses. The exit code is 0 in both cases.
///
/// A condition is FIELD("KEY") OPERATOR "OPERAND". The fields are value, version, create, mod and
/// lease, and the operators are =, !=, < and >. A request is get, put or del, with the arguments of
/// that command. For one key and one condition, `kvtool put` is simpler.
#[derive(Debug, Args)]
#[command(after_help = r#"Examples:
  kvtool txn --interactive
  kvtool txn <switch.txn
  printf '%s\n' 'value("a") = "1"' '' 'put b 1' 'del a' '' 'get a' '' | kvtool txn

JSON fields, omitted if they are zero or empty:
  header, succeeded, responses
  responses: Response, with response_range, response_put or response_delete_range (as in
    `kvtool get`, `put` and `del`)"#)]
pub(crate) struct TxnArgs {
    /// Print a prompt before each list
    #[arg(short, long)]
    interactive: bool,
    #[command(flatten)]
    keyspace: KeyspaceArgs,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: TxnArgs) -> Result<()> {
    let mut printer = Printer::new(&args.print)?;
    let dialer = Dialer::new(&args.client)?;
    let has_prompts = args.interactive;
    let script = spawn_blocking(move || Script::from_stdin(has_prompts)).await??;

    let mut client = dialer.connect().await?;
    if args.keyspace.service(&dialer, &client).await?.is_some() {
        bail!(UsageError::new(
            "this is the master of a sharded service, whose keys have no transactions: add \
             --own-keyspace to use the master's own keys"
        ));
    }

    let requests = |steps: &[Step]| Vec::from_iter(steps.iter().map(|step| step.request.clone()));
    let request = client.request(TxnRequest {
        compare: script.conditions,
        success: requests(&script.success),
        failure: requests(&script.failure),
    });
    let done = client.kv.txn(request).await?.into_inner();

    if printer.is_json {
        print_json(&mut printer, &done)?;
    } else if done.succeeded {
        print_text(&mut printer, "SUCCESS", &script.success, &done)?;
    } else {
        print_text(&mut printer, "FAILURE", &script.failure, &done)?;
    }
    Ok(printer.out.flush()?)
}

fn responses(done: &TxnResponse) -> impl Iterator<Item = &Response> {
    done.responses.iter().filter_map(|op| op.response.as_ref())
}

fn print_text(
    printer: &mut Printer,
    verdict: &str,
    steps: &[Step],
    done: &TxnResponse,
) -> io::Result<()> {
    printer.line(verdict)?;
    for (step, response) in steps.iter().zip(responses(done)) {
        printer.line("")?;
        let (summary, kvs) = match response {
            Response::ResponseRange(range) if step.shown == Shown::Count => {
                (Some(range.count.to_string()), &range.kvs[..])
            }
            Response::ResponseRange(range) => (None, &range.kvs[..]),
            Response::ResponsePut(put) => (Some("OK".to_owned()), put.prev_kv.as_slice()),
            Response::ResponseDeleteRange(delete) => {
                (Some(delete.deleted.to_string()), &delete.prev_kvs[..])
            }
            Response::ResponseTxn(_) => continue,
        };

        if let Some(summary) = summary {
            printer.line(summary)?;
        }
        for kv in kvs {
            match step.shown {
                Shown::Values => printer.value(kv)?,
                Shown::Pairs | Shown::Count => printer.pair(kv)?,
            }
        }
    }
    Ok(())
}

fn print_json(printer: &mut Printer, done: &TxnResponse) -> io::Result<()> {
    let listed = responses(done).filter_map(|response| response_json(printer, response));
    let listed = Vec::from_iter(listed);
    let json =
        json!({"header": header(done.header), "succeeded": done.succeeded, "responses": listed});
    printer.line(one_line(without_defaults(json)))
}

fn response_json(printer: &mut Printer, response: &Response) -> Option<Value> {
    let (name, fields) = match response {
        Response::ResponseRange(range) => ("response_range", printer.range_json(range)),
        Response::ResponsePut(put) => ("response_put", printer.put_json(put)),
        Response::ResponseDeleteRange(delete) => {
            ("response_delete_range", printer.delete_json(delete))
        }
        Response::ResponseTxn(_) => return None,
    };
    Some(json!({"Response": {name: without_defaults(fields)}}))
}

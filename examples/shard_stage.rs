//! kvtool with an extra pipeline stage, which appends each written key to an audit file.
//!
//! ```sh
//! echo 'stages: [{audit: {file: audit.log}}, timestamp]' > pipeline.yaml
//! cargo run --example shard_stage -- shard serve --pipeline pipeline.yaml
//! ```

use futures_util::future::BoxFuture;
use kvtool::shard::Batch;
use kvtool::shard::pipeline::{self, Rejection, Stage};
use serde::Deserialize;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use tokio::fs::OpenOptions;
use tokio::io::AsyncWriteExt;

/// The allocator of the `kvtool` binary. The library leaves this choice to the program.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The stage, which is deserialized from its settings in the pipeline file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Audit {
    file: PathBuf,
}

impl Audit {
    async fn record(&self, partition: u64, batch: &Batch) -> io::Result<()> {
        let mut lines = String::new();
        for key in batch.pairs.keys() {
            let (operation, key) = (batch.operation, key.escape_ascii());
            lines += &format!("partition {partition}: {operation:?} {key}\n");
        }
        let mut options = OpenOptions::new();
        let mut file = options.create(true).append(true).open(&self.file).await?;
        file.write_all(lines.as_bytes()).await?;
        file.flush().await
    }
}

impl Stage for Audit {
    fn process<'a>(
        &'a self,
        partition: u64,
        batch: &'a mut Batch,
    ) -> BoxFuture<'a, Result<(), Rejection>> {
        // However long this takes, the writes of a partition leave the stage in order.
        Box::pin(async move {
            let recorded = self.record(partition, batch).await;
            recorded.map_err(|error| Rejection::Overloaded(format!("cannot record: {error}")))
        })
    }
}

fn main() -> ExitCode {
    pipeline::register::<Audit>("audit");
    kvtool::cli::main()
}

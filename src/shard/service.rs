//! The data plane of one process: its router, with the pipeline or the queues of appends in front
//! of the writes.

use super::append_queues::AppendQueues;
use super::backend::Keyspace;
use super::pipeline::Pipeline;
use super::pipeline_queues::Queues;
use super::request::{DataError, Identity, Operation, Outcome, WriteRequest};
use super::router::Router;
use futures_util::FutureExt;
use std::sync::Arc;

/// What the gRPC and REST APIs call. Clones share their state.
#[derive(Clone)]
pub(crate) struct DataPlane<K> {
    /// Serves reads. Writes must go through [`DataPlane::write`].
    pub(crate) router: Router<K>,
    /// The queues of the pipeline, unless it is empty.
    queues: Option<Arc<Queues>>,
    /// Orders the appends to each key if there is no pipeline, which orders all writes.
    appends: AppendQueues,
}

impl<K: Keyspace> DataPlane<K> {
    pub(crate) fn new(router: Router<K>, pipeline: Pipeline) -> Self {
        let queues = Queues::new(pipeline).map(Arc::new);
        Self {
            router,
            queues,
            appends: AppendQueues::default(),
        }
    }

    /// Passes a write through the pipeline and commits it.
    pub(crate) async fn write(&self, mut request: WriteRequest) -> Result<Outcome, DataError> {
        let Some(queues) = &self.queues else {
            if request.batch.operation == Operation::Append {
                return self.appends.append(&self.router, request).boxed().await;
            }
            return self.router.apply(request).await;
        };

        // A stage must see each key that is deleted, and may keep some.
        request.removes_span = false;
        // The pipeline commits writes together and retries them singly, which needs markers.
        if request.identity == Identity::Unrecorded {
            request.identity = Identity::Automatic;
        }
        queues.submit(&self.router, request).boxed().await
    }
}

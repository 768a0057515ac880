//! Tests of the views that a member opens for another member.

use super::{CLUSTER_ID, open, route};
use crate::net::transport::dialer::Dialer;
use crate::net::transport::listener::Listener;
use crate::pb::kvtool::raft::remote::v1::read_request::Read;
use crate::pb::kvtool::raft::remote::v1::remote_client::RemoteClient;
use crate::pb::kvtool::raft::remote::v1::{Open, ReadRequest};
use futures_util::stream;
use tonic::{Code, Request};

/// Asks member 1 for a view, and returns the index of that view.
async fn open_view(url: &str, is_linearizable: bool, index: u64) -> Result<u64, Code> {
    let read = Some(Read::Open(Open {
        is_linearizable,
        index,
    }));
    let mut request = Request::new(stream::iter([ReadRequest { read }]));
    route(CLUSTER_ID, 2, 1)(request.metadata_mut());
    let channel = Dialer::default().open(url).await.unwrap();
    let response = RemoteClient::new(channel).read(request).await;
    let mut responses = response.map_err(|status| status.code())?.into_inner();
    Ok(responses.message().await.unwrap().unwrap().index)
}

/// The other two members never respond, so this one cannot know what they have committed.
#[tokio::test]
async fn isolated_member_serves_only_serializable_views_of_what_it_has_applied() {
    let root = tempfile::tempdir().unwrap();
    let mut listeners = Vec::new();
    for _ in 0..3 {
        listeners.push(Listener::bind("127.0.0.1", 0, None).await.unwrap());
    }
    let urls: Vec<_> = listeners.iter().map(Listener::url).collect();
    let (raft, _port) = open(root.path(), 1, &urls, listeners.remove(0));
    let url = &urls[0];
    let applied = open_view(url, false, 0).await.unwrap();
    let (linearizable, ahead) = tokio::join!(
        open_view(url, true, applied),
        open_view(url, false, applied + 1)
    );
    assert_eq!(linearizable, Err(Code::Unavailable));
    assert_eq!(ahead, Err(Code::Unavailable));
    raft.close().await.unwrap();
}

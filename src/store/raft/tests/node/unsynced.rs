//! Tests of a node that goes on while its log is being synced.

use super::{Member, entries, member, message};
use raft::eraftpb::{Message, MessageType};

/// Processes every `Ready` without a sync. Returns the messages sent and the indexes to apply.
fn submit(member: &mut Member) -> (Vec<Message>, Vec<u64>) {
    let mut sent = Vec::new();
    let mut indexes = Vec::new();
    while let Some(mut batch) = member.core.begin() {
        sent.extend(member.core.submit(&mut batch).1);
        member.disk.write(&batch.write);
        let committed = member.core.end_unsynced(batch, None);
        indexes.extend(committed.iter().map(|entry| entry.index));
    }
    (sent, indexes)
}

#[test]
fn vote_is_sent_only_once_it_is_durable() {
    let mut member = member(&[1, 2, 3], 1);
    let request = message(MessageType::MsgRequestVote, |request| {
        request.index = 1;
        request.log_term = 1;
    });
    member.core.step(request).unwrap();
    assert_eq!(submit(&mut member), (vec![], vec![]));
    let response = member.core.persisted(1).remove(0);
    assert_eq!(response.get_msg_type(), MessageType::MsgRequestVoteResponse);
    assert!(!response.reject);
}

/// The first write has the right entry, but a crash after the second would leave another one.
#[test]
fn entry_that_is_replaced_and_restored_is_durable_only_with_its_last_write() {
    let mut member = member(&[1, 2, 3, 4, 5], 1);
    for (leader, term, commit, entries) in [
        (2, 2, 1, entries(&[(2, 2)])),
        (3, 3, 1, entries(&[(2, 3)])),
        (2, 4, 3, entries(&[(2, 2), (3, 4)])),
    ] {
        let append = message(MessageType::MsgAppend, |append| {
            append.from = leader;
            append.term = term;
            append.index = 1;
            append.log_term = 1;
            append.commit = commit;
            append.set_entries(entries.into());
        });
        member.core.step(append).unwrap();
        assert_eq!(submit(&mut member), (vec![], vec![]));
    }
    for (write, expected) in [(1, vec![]), (2, vec![]), (3, vec![2, 3])] {
        member.core.persisted(write);
        let (_, applied) = submit(&mut member);
        assert_eq!(applied, expected, "after write {write}");
    }
}

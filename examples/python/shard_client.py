"""Use the sharded service through stubs that are generated from its .proto files.

docs/guides/shards.md shows how to generate the stubs. The argument is the
HOST:PORT of a gateway or of any shard node.
"""

import sys
import time
from collections.abc import Callable
from typing import cast

import grpc
from grpc_status import rpc_status
from kvtool.data.v1 import data_pb2 as pb
from kvtool.data.v1.data_pb2_grpc import DataStub, RangesStub

TIMEOUT_SECONDS = 10
ATTEMPTS = 20
TRANSIENT = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)


def owner_urls(error: grpc.RpcError) -> list[str]:
    """Return the URLs of the key's owner if the error is a BadNode."""
    status = rpc_status.from_call(cast(grpc.Call, error))
    if status is None:
        return []
    for detail in status.details:
        bad_node = pb.BadNode()
        if detail.Unpack(bad_node):
            return list(bad_node.owner.urls)
    return []


class Stubs:
    """The services on one connection."""

    def __init__(self, url: str) -> None:
        channel = grpc.insecure_channel(url.removeprefix("http://"))
        self.data = DataStub(channel)
        self.ranges = RangesStub(channel)


class Client:
    """Retries calls and follows BadNode, without TLS."""

    def __init__(self, address: str) -> None:
        self.urls = [address]
        self.stubs = Stubs(address)

    def call[T](self, send: Callable[[Stubs], T]) -> T:
        """Send a call until it succeeds. A write must carry a request ID."""
        for attempt in range(ATTEMPTS - 1):
            try:
                return send(self.stubs)
            except grpc.RpcError as error:
                if urls := owner_urls(error):
                    self.urls = urls
                elif error.code() not in TRANSIENT:
                    raise
            time.sleep(0.1 * attempt)
            self.stubs = Stubs(self.urls[attempt % len(self.urls)])
        return send(self.stubs)


def main() -> None:
    """Write, read, scan and remove the key `greeting`, and remove a prefix."""
    call = Client(sys.argv[1]).call
    key = b"greeting"
    client = call(
        lambda it: it.data.Register(pb.RegisterRequest(), TIMEOUT_SECONDS)
    ).client

    def numbered(number: int) -> pb.RequestId:
        return pb.RequestId(client=client, number=number, acknowledged=number - 1)

    put = pb.PutRequest(key=key, value=b"hello", id=numbered(1))
    call(lambda it: it.data.Put(put, TIMEOUT_SECONDS))

    # An append that is sent twice with one ID is applied once.
    append = pb.AppendRequest(key=key, value=b", world", id=numbered(2))
    for _ in range(2):
        written = call(lambda it: it.data.Append(append, TIMEOUT_SECONDS))
        print("duplicate:", written.duplicate)
    get = pb.GetRequest(key=key)
    print(call(lambda it: it.data.Get(get, TIMEOUT_SECONDS)).value)

    scan = pb.ScanRequest(prefix=b"greet")
    for page in call(lambda it: list(it.data.Scan(scan, TIMEOUT_SECONDS))):
        for pair in page.pairs:
            print("scanned:", pair.key)

    remove = pb.RemoveRequest(key=key, id=numbered(3))
    call(lambda it: it.data.Remove(remove, TIMEOUT_SECONDS))
    print("found:", call(lambda it: it.data.Get(get, TIMEOUT_SECONDS)).found)

    # A prefix is deleted in batches. The call has no ID, and is simply repeated.
    prefix = pb.RemovePrefixRequest(prefix=b"greeting/")
    removed = call(lambda it: it.ranges.RemovePrefix(prefix, TIMEOUT_SECONDS)).removed
    print("removed below greeting/:", removed)

    done = pb.AcknowledgeRequest(client=client, acknowledged=3)
    call(lambda it: it.data.Acknowledge(done, TIMEOUT_SECONDS))


if __name__ == "__main__":
    main()

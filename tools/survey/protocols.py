"""Clients that encode a request in advance, and do not decode the response that is timed."""

import subprocess
import sys
import tempfile
from base64 import b64encode
from collections.abc import Generator
from contextlib import closing
from functools import cache
from http.client import HTTPConnection
from pathlib import Path
from queue import SimpleQueue
from typing import Any

import grpc
from google.protobuf.descriptor import MethodDescriptor
from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool
from google.protobuf.json_format import MessageToJson
from google.protobuf.message import Message
from google.protobuf.message_factory import GetMessageClass

from .data import ROOT, Fields

# Nothing is sent before the first part is read.
Response = Generator[bytes]
PROTOS = ("rpc.proto", "lock.proto", "election.proto", "kvtool/data/v1/data.proto")


@cache
def methods() -> dict[str, MethodDescriptor]:
    """Returns the gRPC methods by names such as `KV.Range`."""
    with tempfile.NamedTemporaryFile() as file:
        protoc = [sys.executable, "-m", "grpc_tools.protoc", "-I.", "--include_imports"]
        subprocess.check_call([*protoc, f"-o{file.name}", *PROTOS], cwd=ROOT / "proto")
        files = FileDescriptorSet.FromString(Path(file.name).read_bytes()).file
    pool = DescriptorPool()
    for proto in files:
        pool.Add(proto)
    return {
        f"{service.name}.{method.name}": method
        for proto in PROTOS
        for service in pool.FindFileByName(proto).services_by_name.values()
        for method in service.methods
    }


def message(method: str, fields: Fields) -> Message:
    return GetMessageClass(methods()[method].input_type)(**fields)


class Grpc:
    def __init__(self, host: str, port: int) -> None:
        options = {"grpc.max_receive_message_length": -1, "grpc.enable_http_proxy": 0}
        self.channel = grpc.insecure_channel(f"{host}:{port}", list(options.items()))
        # The first request is not to pay for the connection.
        grpc.channel_ready_future(self.channel).result()

    def request(self, method: str, fields: Fields, token: str) -> Response:
        body = message(method, fields).SerializeToString()
        return self.exchange(methods()[method], body, token)

    def exchange(self, method: MethodDescriptor, body: bytes, token: str) -> Response:
        path = f"/{method.containing_service.full_name}/{method.name}"
        metadata = (("token", token),) if token else ()
        if not method.server_streaming:
            unary: Any = self.channel.unary_unary(path)
            yield unary(body, metadata=metadata)
            return

        # A stream of requests stays open, because its end would also end the responses.
        requests: SimpleQueue[bytes | None] = SimpleQueue()
        requests.put(body)
        if not method.client_streaming:
            requests.put(None)
        stream: Any = self.channel.stream_stream(path)
        responses = stream(iter(requests.get, None), metadata=metadata)
        try:
            yield from responses
        finally:
            responses.cancel()
            requests.put(None)

    def call(self, method: str, fields: Fields, token: str = "") -> Any:
        """Returns the first response, decoded."""
        with closing(self.request(method, fields, token)) as response:
            output = GetMessageClass(methods()[method].output_type)
            return output.FromString(next(response))


class Http:
    def __init__(self, host: str, port: int) -> None:
        self.connection = HTTPConnection(host, port)
        self.connection.connect()

    def gateway(self, path: str, method: str, fields: Fields, token: str) -> Response:
        body = MessageToJson(
            message(method, fields), preserving_proto_field_name=True, indent=None
        )
        headers = {"Authorization": token} if token else {}
        return self.exchange(f"POST /v3/{path}", body.encode(), headers)

    def exchange(self, line: str, body: bytes, headers: dict[str, str]) -> Response:
        verb, path = line.split()
        try:
            self.connection.request(verb, path, body, headers)
            response = self.connection.getresponse()
            if response.status >= 300:
                raise OSError(f"{response.status} {response.read().decode()}")
            while part := response.read1(1 << 20):
                if part.startswith(b'{"error"'):
                    raise OSError(part.decode())
                yield part
            response.close()
        except BaseException:
            self.connection.close()
            raise


def read(response: Response, until: bytes | None = None) -> int:
    """Reads to the end, or until a text appears, also in base64. Returns the bytes read."""
    length, tail = 0, b""
    with closing(response):
        for part in response:
            length += len(part)
            if until is not None:
                text = tail + part
                if until in text or b64encode(until) in text:
                    return length
                tail = text[-2 * len(until) :]
    if until is not None:
        raise EOFError(f"the response ended before {until.decode()!r}")
    return length

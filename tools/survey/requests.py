"""The requests. Each of etcd's is sent through gRPC and through the JSON gateway."""

import json
from collections.abc import Callable
from dataclasses import replace
from urllib.parse import quote

from .case import AUTH, LEAD_WITH_A, MEMBER, SERVICE, TWO_MEMBERS, Case, Work
from .data import LAST_KEY, Fields, under
from .protocols import Response
from .side import GATEWAY_PORT, MEMBER_PORT, PASSWORD, Side

Input = Fields | Callable[[Side], Fields]
ALL = under("/")
APP = under("/app/")
FIRST_RESPONSE = b""
OFTEN = 100


def resolve(fields: Input, side: Side) -> Fields:
    return fields(side) if callable(fields) else fields


def grpc(method: str, fields: Input, setup: str, until: bytes | None) -> Work:
    def prepare(side: Side) -> Response:
        client, _ = side.connect(GATEWAY_PORT if setup == SERVICE else MEMBER_PORT)
        return client.request(method, resolve(fields, side), side.token)

    return Work(method, setup, prepare, until)


def gateway(
    path: str, method: str, fields: Input, setup: str, until: bytes | None
) -> Work:
    def prepare(side: Side) -> Response:
        _, client = side.connect()
        return client.gateway(path, method, resolve(fields, side), side.token)

    return Work(f"/v3/{path}", setup, prepare, until)


CASES: list[Case] = []


def etcd(
    route: str,
    name: str,
    fields: Input,
    times: int = OFTEN,
    *,
    setup: str = MEMBER,
    until: bytes | None = None,
    spoils: bool = False,
) -> None:
    """Adds a request. `route` is its gRPC method, and its path if the gateway has one."""
    method, _, path = route.partition(" ")
    works = {"grpc": grpc(method, fields, setup, until)}
    if path:
        works["json"] = gateway(path, method, fields, setup, until)
    for protocol, work in works.items():
        CASES.append(Case(f"{protocol}/{name}", work, work, times, spoils))


def after_put(case: Case) -> Case:
    """Makes the case of a watch wait for its creation, and then time a put and its event."""

    def put_and_read(side: Side, response: Response) -> Response:
        side.call("KV.Put", key=LAST_KEY)
        yield from response

    def prepare(side: Side) -> Response:
        response = case.ours.prepare(side)
        next(response)
        return put_and_read(side, response)

    work = replace(case.ours, prepare=prepare, until=LAST_KEY)
    return replace(case, ours=work, peer=work)


def sharded(
    name: str, work: Work, peer: str | None, times: int = OFTEN, *, spoils: bool = False
) -> None:
    """Adds a request of the sharded service. `peer` names the nearest case on etcd."""
    peers = {case.name: case.peer for case in CASES}
    CASES.append(Case(name, work, peers[peer] if peer else None, times, spoils))


def data(method: str, fields: Input, until: bytes | None = None) -> Work:
    return grpc(method, fields, SERVICE, until)


def rest(
    line: str, body: Callable[[Side], bytes] = lambda _: b"", **headers: str
) -> Work:
    """`{key}` is a key that exists, `{new}` one that does not, and `{page}` a limit."""

    def prepare(side: Side) -> Response:
        words = {
            "key": quote(side.data.key(), safe=""),
            "new": side.data.name(),
            "page": side.data.scaled(400),
        }
        named = {
            name.replace("_", "-"): text.format(**words)
            for name, text in headers.items()
        }
        _, client = side.connect(GATEWAY_PORT)
        return client.exchange(line.format(**words), body(side), named)

    return Work(line, SERVICE, prepare)


def page(side: Side) -> Fields:
    return under("/app/config/") | {"limit": side.data.scaled(400)}


def new_pair(side: Side) -> Fields:
    return {"key": side.data.new_key(), "value": side.data.document()}


def large_pair(side: Side) -> Fields:
    return new_pair(side) | {"value": side.data.text(side.data.scaled(100_000))}


def new_pairs(side: Side) -> list[Fields]:
    return [new_pair(side) for _ in range(side.data.scaled(12))]


def written(side: Side, **more: int) -> Fields:
    pair = new_pair(side)
    side.call("KV.Put", **pair, **more)
    return {"key": pair["key"]}


def revision(side: Side) -> int:
    return int(side.call("KV.Range", key=b"-").header.revision)


def update(side: Side) -> Fields:
    key = written(side)
    compare = key | {"target": "MOD", "mod_revision": revision(side)}
    return {
        "compare": [compare],
        "success": [{"request_put": new_pair(side) | key}],
        "failure": [{"request_range": key}],
    }


def gets(side: Side) -> list[Fields]:
    return [
        {"request_range": {"key": side.data.key()}} for _ in range(side.data.scaled(12))
    ]


def lease(side: Side) -> int:
    return int(side.call("Lease.LeaseGrant", TTL=3600).ID)


def lease_with_keys(side: Side) -> Fields:
    attached = {"lease": lease(side)}
    side.call(
        "KV.Txn", success=[{"request_put": pair | attached} for pair in new_pairs(side)]
    )
    return {"ID": attached["lease"]}


def candidate(side: Side) -> Fields:
    return {"name": side.data.new_key(), "lease": lease(side)}


def leader(side: Side) -> Fields:
    return {"leader": side.call("Election.Campaign", **candidate(side)).leader}


def election(side: Side) -> Fields:
    return {"name": leader(side)["leader"].name}


def user(side: Side) -> str:
    name = side.data.name()
    side.call("Auth.UserAdd", name=name, options={"no_password": True})
    return name


def role(side: Side) -> str:
    name = side.data.name()
    side.call("Auth.RoleAdd", name=name)
    return name


def granted_role(side: Side) -> Fields:
    name = user(side)
    side.call("Auth.UserGrantRole", user=name, role="app")
    return {"name": name, "role": "app"}


def granted_permission(side: Side) -> Fields:
    name = role(side)
    side.call("Auth.RoleGrantPermission", name=name, perm=APP)
    return APP | {"role": name}


def as_user(name: str, fields: Input) -> Input:
    def log_in(side: Side) -> Fields:
        if not side.token:
            side.token = side.call(
                "Auth.Authenticate", name=name, password=PASSWORD
            ).token
        return resolve(fields, side)

    return log_in


def member_ids(side: Side) -> dict[str, int]:
    return {
        member.name: member.ID for member in side.call("Cluster.MemberList").members
    }


def new_peer_url(side: Side) -> Fields:
    # A member's ID derives from its URL, and cannot be reused.
    return {"peerURLs": [f"http://{side.host}:{side.data.random.randint(3000, 30000)}"]}


def new_learner(side: Side) -> Fields:
    if unstarted := member_ids(side).get(""):
        side.call("Cluster.MemberRemove", ID=unstarted)
    return new_peer_url(side) | {"isLearner": True}


def added_learner(side: Side) -> Fields:
    return {"ID": side.call("Cluster.MemberAdd", **new_learner(side)).member.ID}


def second_member(side: Side) -> Fields:
    side.run(LEAD_WITH_A)
    return {"targetID": member_ids(side)["b"]}


def watch(fields: Fields) -> Fields:
    return {"create_request": fields}


def document(side: Side) -> bytes:
    return side.data.document()


def json_object(side: Side) -> bytes:
    pairs = {pair["key"].decode(): pair["value"].decode() for pair in new_pairs(side)}
    return json.dumps(pairs).encode()


def session(side: Side) -> Fields:
    return {"client": side.call("Data.Register").client}


def numbered_write(side: Side) -> Fields:
    # The first write of a session costs more than the others.
    client = session(side)
    side.call("Data.Put", **new_pair(side), id=client | {"number": 1})
    return new_pair(side) | {"id": client | {"number": 2, "acknowledged": 1}}


# One line for each case.
# fmt: off
RANGE, PUT, TXN = "KV.Range kv/range", "KV.Put kv/put", "KV.Txn kv/txn"
DELETE, WATCH = "KV.DeleteRange kv/deleterange", "Watch.Watch watch"
etcd(RANGE, "get", lambda side: {"key": side.data.key()})
etcd(RANGE, "get-serializable", lambda side: {"key": side.data.key(), "serializable": True})
etcd(RANGE, "get-missing", lambda side: {"key": side.data.new_key("/app/config/")})
etcd(RANGE, "page", page, 5)
etcd(RANGE, "page-at-old-revision", lambda side: page(side) | {"revision": side.data.scaled(100)}, 5)
etcd(RANGE, "list", APP, 2)
etcd(RANGE, "list-pods", under("/registry/pods/"), 2)
etcd(RANGE, "list-keys", ALL | {"keys_only": True}, 2)
etcd(RANGE, "page-keys", lambda side: page(side) | {"keys_only": True}, 5)
etcd(RANGE, "prefix-keys", APP | {"keys_only": True}, 2)
etcd(RANGE, "count", ALL | {"count_only": True}, 5)
etcd(RANGE, "first-key", ALL | {"limit": 1}, 5)
etcd(RANGE, "last-key", ALL | {"limit": 1, "sort_order": "DESCEND"}, 2)
etcd(RANGE, "newest-keys", ALL | {"limit": 10, "sort_order": "DESCEND", "sort_target": "MOD"}, 2)
etcd(RANGE, "changed-keys", lambda side: ALL | {"min_mod_revision": side.data.scaled(170)}, 2)
etcd("KV.RangeStream", "list-stream", ALL, 2)
etcd(TXN, "txn-gets", lambda side: {"success": gets(side)}, 20)
etcd(TXN, "txn-compare-range", {"compare": [APP | {"target": "MOD", "result": "GREATER", "mod_revision": 0}]}, 2)
etcd(WATCH, "watch-create", lambda side: watch({"key": side.data.key()}), 20, until=FIRST_RESPONSE)
etcd(WATCH, "watch-history", watch(APP | {"start_revision": 1}), 1, until=LAST_KEY)
etcd(WATCH, "watch-history-prev-kv", watch(APP | {"start_revision": 1, "prev_kv": True}), 1, until=LAST_KEY)
etcd(WATCH, "watch-history-of-key", watch({"key": LAST_KEY, "start_revision": 1}), 1, until=LAST_KEY)
etcd("Maintenance.Status maintenance/status", "status", {})
etcd("Maintenance.Alarm maintenance/alarm", "alarm", {})
etcd("Maintenance.Hash maintenance/hash", "hash", {}, 1)
etcd("Maintenance.HashKV maintenance/hashkv", "hash-kv", {}, 1)
etcd("Maintenance.Snapshot maintenance/snapshot", "snapshot", {}, 1)
etcd("Maintenance.Downgrade maintenance/downgrade", "downgrade", {"version": "3.6"}, 20)
etcd("Cluster.MemberList cluster/member/list", "member-list", {})
etcd("Lease.LeaseLeases lease/leases", "lease-list", {}, 10)
etcd("Lease.LeaseTimeToLive lease/timetolive", "lease-ttl", lambda side: {"ID": side.data.popular(side.data.leases)})
etcd("Lease.LeaseTimeToLive lease/timetolive", "lease-keys", {"ID": 1, "keys": True}, 10)
etcd("Lease.LeaseKeepAlive lease/keepalive", "lease-keep-alive", {"ID": 1}, 20, until=FIRST_RESPONSE)
etcd("Auth.AuthStatus auth/status", "auth-status", {}, 20)
etcd("Auth.UserGet auth/user/get", "user-get", {"name": "app"}, 20)
etcd("Auth.UserList auth/user/list", "user-list", {}, 20)
etcd("Auth.RoleGet auth/role/get", "role-get", {"role": "app"}, 20)
etcd("Auth.RoleList auth/role/list", "role-list", {}, 20)

etcd(PUT, "put", new_pair)
etcd(PUT, "put-large", large_pair, 3)
etcd(PUT, "put-prev-kv", lambda side: new_pair(side) | written(side) | {"prev_kv": True}, 20)
etcd(PUT, "put-with-lease", lambda side: new_pair(side) | {"lease": 1}, 20)
etcd(TXN, "txn-update", update, 20)
etcd(TXN, "txn-puts", lambda side: {"success": [{"request_put": pair} for pair in new_pairs(side)]}, 10)
etcd(WATCH, "watch-event", watch(APP), 20)
CASES[-2:] = map(after_put, CASES[-2:])
etcd(DELETE, "delete", written, 20)
etcd("Lease.LeaseGrant lease/grant", "lease-grant", {"TTL": 3600}, 20)
etcd("Lease.LeaseRevoke lease/revoke", "lease-revoke", lease_with_keys, 10)
etcd("Lock.Lock lock/lock", "lock", candidate, 20)
etcd("Lock.Unlock lock/unlock", "unlock", lambda side: {"key": side.call("Lock.Lock", **candidate(side)).key}, 20)
etcd("Election.Campaign election/campaign", "campaign", candidate, 20)
etcd("Election.Proclaim election/proclaim", "proclaim", leader, 20)
etcd("Election.Leader election/leader", "leader", election, 20)
etcd("Election.Observe election/observe", "observe", election, 20, until=FIRST_RESPONSE)
etcd("Election.Resign election/resign", "resign", leader, 20)
etcd("Auth.UserAdd auth/user/add", "user-add", lambda side: {"name": side.data.name(), "password": PASSWORD}, 1)
etcd("Auth.UserChangePassword auth/user/changepw", "user-password", {"name": "app", "password": PASSWORD}, 1)
etcd("Auth.UserGrantRole auth/user/grant", "user-grant", lambda side: {"user": user(side), "role": "app"}, 10)
etcd("Auth.UserRevokeRole auth/user/revoke", "user-revoke", granted_role, 10)
etcd("Auth.UserDelete auth/user/delete", "user-delete", lambda side: {"name": user(side)}, 10)
etcd("Auth.RoleAdd auth/role/add", "role-add", lambda side: {"name": side.data.name()}, 10)
etcd("Auth.RoleGrantPermission auth/role/grant", "role-grant", lambda side: {"name": role(side), "perm": APP}, 10)
etcd("Auth.RoleRevokePermission auth/role/revoke", "role-revoke", granted_permission, 10)
etcd("Auth.RoleDelete auth/role/delete", "role-delete", lambda side: {"role": role(side)}, 10)
etcd("Cluster.MemberAdd cluster/member/add", "member-add", new_learner, 3)
etcd("Cluster.MemberUpdate cluster/member/update", "member-update", lambda side: added_learner(side) | new_peer_url(side), 3)
etcd("Cluster.MemberRemove cluster/member/remove", "member-remove", added_learner, 3)

etcd(DELETE, "delete-prefix", APP, 1, spoils=True)
etcd("KV.Compact kv/compaction", "compact", lambda side: {"revision": revision(side), "physical": True}, 1, spoils=True)
etcd("Maintenance.Defragment maintenance/defragment", "defragment", {}, 1, spoils=True)
etcd("Auth.AuthEnable auth/enable", "auth-enable", {}, 1, spoils=True)
etcd("Auth.Authenticate auth/authenticate", "authenticate", {"name": "app", "password": PASSWORD}, 2, setup=AUTH)
etcd(RANGE, "get-as-user", as_user("app", lambda side: {"key": side.data.key()}), setup=AUTH)
etcd(PUT, "put-as-user", as_user("app", new_pair), 20, setup=AUTH)
etcd("Auth.AuthDisable auth/disable", "auth-disable", as_user("root", {}), 1, setup=AUTH, spoils=True)
etcd("Maintenance.MoveLeader maintenance/transfer-leadership", "move-leader", second_member, 3, setup=TWO_MEMBERS)

sharded("data/get", data("Data.Get", lambda side: {"key": side.data.key()}), "grpc/get")
sharded("rest/get", rest("GET /v1/kv/{key}"), "json/get")
sharded("data/scan", data("Data.Scan", {"prefix": b"/app/"}), "grpc/list", 2)
sharded("rest/page", rest("GET /v1/kv?prefix=/app/config/&limit={page}"), "json/page", 5)
sharded("data/range", data("Data.Scan", lambda side: {"start": b"/app/config/", "end": b"/app/config0", "limit": side.data.scaled(400)}), "grpc/page", 5)
sharded("rest/range", rest("GET /v1/kv?start=/app/config/&end=/app/config0&limit={page}"), "json/page", 5)
sharded("data/scan-keys", data("Ranges.ScanKeys", {"prefix": b"/app/"}), "grpc/prefix-keys", 2)
sharded("rest/page-keys", rest("GET /v1/kv?prefix=/app/config/&limit={page}&keys_only=true"), "json/page-keys", 5)
sharded("data/changes", data("Data.Changes", {"after": {"partition": 1}}, FIRST_RESPONSE), "grpc/watch-create", 20)
sharded("data/locate", data("Data.Locate", {}), None)
sharded("rest/shards", rest("GET /v1/shards"), None)
sharded("rest/cluster", rest("GET /v1/cluster"), None, 10)
sharded("data/put", data("Data.Put", new_pair), "grpc/put")
sharded("rest/put", rest("PUT /v1/kv/{new}", document), "json/put")
sharded("rest/put-large", rest("PUT /v1/kv/{new}", lambda side: large_pair(side)["value"]), "json/put-large", 3)
sharded("data/put-once", data("Data.Put", numbered_write), "grpc/put", 20)
sharded("rest/put-once", rest("PUT /v1/kv/{new}", document, Idempotency_Key="{new}"), "json/put", 20)
sharded("data/put-if", data("Conditional.CompareAndSwap", lambda side: new_pair(side) | {"expect_missing": True}), "grpc/txn-update", 20)
sharded("rest/put-if", rest("PUT /v1/kv/{key}", document, If_Match="*"), "json/txn-update", 20)
sharded("data/append", data("Data.Append", lambda side: new_pair(side) | {"key": side.data.key()}), "grpc/txn-update", 20)
sharded("rest/append", rest("POST /v1/kv/{key}", document), "json/txn-update", 20)
sharded("data/upsert", data("Data.Upsert", lambda side: {"pairs": new_pairs(side)}), "grpc/txn-puts", 10)
sharded("rest/upsert", rest("PUT /v1/kv", json_object, Content_Type="application/json"), "json/txn-puts", 10)
sharded("data/register", data("Data.Register", {}), None, 20)
sharded("data/acknowledge", data("Data.Acknowledge", session), None, 20)
sharded("data/remove", data("Data.Remove", lambda side: {"key": side.data.key()}), "grpc/delete", 20)
sharded("rest/delete", rest("DELETE /v1/kv/{key}"), "json/delete", 20)
sharded("data/remove-prefix", data("Ranges.RemovePrefix", {"prefix": b"/app/"}), "grpc/delete-prefix", 1, spoils=True)
sharded("rest/delete-prefix", rest("DELETE /v1/kv?prefix=/app/"), "json/delete-prefix", 1, spoils=True)
# fmt: on

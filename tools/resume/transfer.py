"""Finds out, without moving a key, whether MIGRATE can reach a destination and be understood."""

from __future__ import annotations

import enum
import re
import shlex
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from .text import GUIDE
from .views import Snapshot, get_product, get_version, is_at_least, parse_map

if TYPE_CHECKING:
    from .cluster import Cluster

REDIS_6_FORMAT = 9
REDIS_ONLY_FORMATS = range(12, 80)  # SOURCE: Valkey 9.1, rdbIsVersionAccepted in src/rdb.c.
MODULE_TYPE_LENGTH = 9  # of the name of every module's type, and of no other
SIZE_LIMITS = ("proto-max-bulk-len", "client-query-buffer-limit")


class Mismatch(enum.Enum):
    COMMAND = enum.auto()
    DISK = enum.auto()
    PORT = enum.auto()
    FORMAT = enum.auto()
    MODULE = enum.auto()
    SIZE = enum.auto()


@dataclass
class Barrier:
    """Why a node cannot receive the keys of a slot."""

    mismatch: Mismatch
    node: str  # the destination, one of its replicas, or the source
    names: tuple[str, ...] = ()  # the command or modules that it lacks, or its too low settings


def read_shards(cluster: Cluster, node: str) -> list[list[dict[str, Any]]] | None:
    """Returns the fields of each node of each shard, or None before Redis 7.0."""
    reply = cluster.call(node, "CLUSTER", "SHARDS", may_fail=True)
    if isinstance(reply, Exception):
        return None
    return [[*map(parse_map, parse_map(shard)["nodes"])] for shard in reply]


def read_ports(cluster: Cluster, snapshot: Snapshot, source: str) -> dict[str, list[int]]:
    """Returns for each node the port for the source's MIGRATE, or both if either can be right.

    MIGRATE follows tls-cluster, but CLUSTER NODES shows the port of the asker's own transport.
    """
    listed = {node: [entry.port] for node, entry in snapshot.views[source].nodes.items()}
    own, other = ("tls-port", "port") if cluster.options.tls else ("port", "tls-port")
    needed = {b"yes": "tls-port", b"no": "port"}.get(cluster.read_setting(source, "tls-cluster"))
    if needed == own:
        return listed
    ports = {node["id"].decode(): [node[other]] for shard in read_shards(cluster, source) or []
             for node in shard if node.get(other)}
    return {node: ([] if needed else listed[node]) + ports.get(node, []) for node in listed}


def read_format(cluster: Cluster, snapshot: Snapshot, node: str) -> int | None:
    """Returns the RDB version of a node's payloads. Unlike DUMP, this needs no key."""
    if not is_at_least(snapshot.infos[node], 7):
        return REDIS_6_FORMAT
    payload = cluster.call(node, "FUNCTION", "DUMP", may_fail=True)
    return int.from_bytes(payload[-10:-8], "little") if isinstance(payload, bytes) else None


def accepts_format(cluster: Cluster, snapshot: Snapshot, source: str, destination: str) -> bool:
    """Returns whether the destination is known to accept the RDB version of the source."""
    sender, receiver = snapshot.infos[source], snapshot.infos[destination]
    releases = [[*map(int, get_version(info).split(".")[:2])] for info in (sender, receiver)]
    is_same_or_newer = get_product(sender) == get_product(receiver) and releases[0] <= releases[1]
    if is_same_or_newer or cluster.read_setting(destination, "rdb-version-check") == b"relaxed":
        return True
    sent, newest = (read_format(cluster, snapshot, node) for node in (source, destination))
    is_foreign = get_product(receiver) == "valkey" and sent in REDIS_ONLY_FORMATS
    return sent is not None and newest is not None and sent <= newest and not is_foreign


def read_modules(cluster: Cluster, snapshot: Snapshot, node: str) -> dict[str, int]:
    """Returns the version of each module."""
    text = cluster.call(node, "INFO", "modules") if "module" in snapshot.infos[node] else b""
    return {name.decode(errors="replace"): int(version)
            for name, version in re.findall(rb"(?m)^module:name=(.*?),ver=(\d+)", text)}


def may_have_module_keys(cluster: Cluster, snapshot: Snapshot, source: str, slot: int) -> bool:
    for database, keys in snapshot.keys[source, slot].items():
        types = cluster.call_all(source, [("TYPE", key) for key in keys], database, may_fail=True)
        if any(not isinstance(each, bytes) or len(each) == MODULE_TYPE_LENGTH for each in types):
            return True
    return False


def read_size_limits(cluster: Cluster, node: str) -> dict[str, int]:
    """Returns the settings that limit the bytes of a payload, as far as the node shows them."""
    return {name: int(value) for name in SIZE_LIMITS if (value := cluster.read_setting(node, name))}


def refuses(cluster: Cluster, node: str, database: int, name: str, *arguments: Any) -> bool:
    """Returns whether a command is known to be renamed or denied. It does not execute it."""
    question = ("ACL", "DRYRUN", cluster.options.user or "default", name, *arguments)
    entries, verdict = cluster.call_all(node, [("COMMAND", "INFO", name), question], database,
                                        may_fail=True)
    return entries == [None] or (isinstance(verdict, bytes) and verdict != b"OK")


def find_refused_command(cluster: Cluster, snapshot: Snapshot, slot: int, source: str,
                         destination: str) -> Barrier | None:
    database, keys = next(each for each in snapshot.keys[source, slot].items() if each[1])
    for node, *command in [(source, "MIGRATE", b"", 0, b"", database, 0, b"KEYS", *keys),
                           (destination, "RESTORE-ASKING", min(keys), 0, b"")]:
        if refuses(cluster, node, database, *command):
            return Barrier(Mismatch.COMMAND, node, (command[0],))
        # A node that refuses writes because it cannot save also refuses PING.
        if str(cluster.call(node, "PING", may_fail=True)).startswith("MISCONF"):
            return Barrier(Mismatch.DISK, node)
    return None


def find_barrier(cluster: Cluster, snapshot: Snapshot, slot: int, source: str,
                 destination: str) -> Barrier | None:
    if not any(snapshot.keys[source, slot].values()):
        return None
    if barrier := find_refused_command(cluster, snapshot, slot, source, destination):
        return barrier
    if not snapshot.ports[source][destination]:
        return Barrier(Mismatch.PORT, destination)
    if not accepts_format(cluster, snapshot, source, destination):
        return Barrier(Mismatch.FORMAT, destination)
    modules = read_modules(cluster, snapshot, source)
    # A replica that cannot read a payload drops the key.
    replicas = [node for node in snapshot.list_replicas(destination) if node in snapshot.views]
    for node in [destination, *replicas] if modules else []:
        loaded = read_modules(cluster, snapshot, node)
        missing = tuple(name for name in sorted(modules) if loaded.get(name, -1) < modules[name])
        if missing and may_have_module_keys(cluster, snapshot, source, slot):
            return Barrier(Mismatch.MODULE, node, missing)
    largest = snapshot.sizes[slot].largest if slot in snapshot.sizes else 0
    low = tuple(name for name, limit in snapshot.size_limits[destination].items()
                if limit < largest)
    return Barrier(Mismatch.SIZE, destination, low) if low else None


def advise_replacement(snapshot: Snapshot, master: str, release: str) -> list[str | list[str]]:
    """A promoted Valkey replica deletes the moved keys unless its master has sent it the mark."""
    host, _, port = snapshot.address(master).rpartition(":")
    cli = get_product(snapshot.infos[master]) + "-cli"
    return ["Do not restart that node, because it may have the only copy of the moved keys. First "
            "save them in a new file:",
            [f"$ {cli} -h {shlex.quote(host)} -p {port} --rdb NEW-FILE.rdb"],
            f"Give it a replica with {release}. Once that is in sync, promote it with CLUSTER "
            "FAILOVER, unless the master owns no slot. End the old nodes, and run this program "
            "again. A promotion can delete the moved keys, so after the repair put them back from "
            f'the file, as under "If a master is down" in {GUIDE}.']


def advise_on_barrier(snapshot: Snapshot, slot: int, source: str,
                      barrier: Barrier) -> list[str | list[str]]:
    """Returns the arguments of an Obstacle."""
    sender, receiver = snapshot.name(source), snapshot.name(barrier.node)
    if barrier.mismatch is Mismatch.COMMAND:
        return [f"{receiver} has renamed {barrier.names[0]}, or denies it to this user.",
                "Allow that command for all keys with ACL SETUSER, or give another --user. If it "
                "is renamed, do not restart that node, because it may have the only copy of some "
                "keys: let a replica without that rename-command replace it."]
    if barrier.mismatch is Mismatch.DISK:
        return [f"{receiver} refuses writes, because it could not save its data.",
                "Remove the cause that its log names, without a restart. Then let it save:",
                [snapshot.format_command(barrier.node, "BGSAVE")]]
    if barrier.mismatch is Mismatch.PORT:
        return [f"MIGRATE uses TLS only if tls-cluster is yes, and {sender} lists no port of that "
                f"kind for {receiver}.",
                "Give that node such a port with CONFIG SET port or tls-port. If it has one, "
                "connect to that kind of port, by adding or omitting --tls."]
    if barrier.mismatch is Mismatch.FORMAT:
        old, new = (f"{get_product(info)} {get_version(info)}"
                    for info in (snapshot.infos[barrier.node], snapshot.infos[source]))
        return [f"{receiver} has {old}, which is not known to read the keys that {sender} sends "
                f"with {new}.", *advise_replacement(snapshot, barrier.node, new)]
    if barrier.mismatch is Mismatch.MODULE:
        return [f"Its keys may need a module that {receiver} lacks, or has in an older version: "
                f"{', '.join(barrier.names)}.",
                "Load it with MODULE LOAD, or restart a replica with it. Do not restart a master, "
                "because it may have the only copy of the moved keys: let a replica that has the "
                "module replace it."]
    return [f"It has a key that may be too large for the settings of {receiver}.",
            "Raise them until the repair is done:",
            [snapshot.format_command(barrier.node, "CONFIG SET", name,
                                     2 * snapshot.sizes[slot].largest) for name in barrier.names]]

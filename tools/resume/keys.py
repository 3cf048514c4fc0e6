"""Moves the keys of a slot, and saves and deletes the destination's copy of a key that both have.

A command can reach a node long after it was sent, for example if that node is frozen. So none may
change a value that is newer than the checks before it. MIGRATE is sent without REPLACE, and a copy
is deleted in a transaction that fails if the key has changed since it was saved.
"""

from __future__ import annotations

import collections
import time
from dataclasses import dataclass

from .backup import Backup, KeyFile
from .cluster import TRANSFER_SECONDS, Cluster, CommandError
from .moves import BYTES_PER_MIGRATE, Move, advise_on_maxmemory, estimate_memory, find_free_memory
from .text import Stop, format_count, format_key, report
from .views import Node, SlotSize, count_keys

KEYS_PER_BATCH = 1000  # listed at a time
EXPIRY_TOLERANCE = 0.5  # s. MIGRATE sends a relative TTL, so the expiry of a copy is a bit later.

# The replies to PTTL and DUMP, and the time of the request on this program's clock.
Copy = collections.namedtuple("Copy", "ttl payload time")

# The first byte of a payload is its RDB type. A command shows all of a value only for the types
# listed here, and not for a stream, a module's type or one that a later server adds, such as a set
# whose members expire. SOURCE: src/rdb.h of Redis 8.8 and Valkey 9.1.
HASHES_WITH_EXPIRIES = (22, 24, 25)
# By type: a command that reads a value, its further arguments, and the result in a fixed order.
READERS = {rdb_type: reader for rdb_types, reader in [
    ((0,), ("GET", (), bytes)),
    ((1, 10, 14, 18), ("LRANGE", (0, -1), list)),
    ((2, 11, 20), ("SMEMBERS", (), set)),
    ((3, 5, 12, 17), ("ZRANGE", (0, -1, "WITHSCORES"), list)),
    ((4, 13, 16, *HASHES_WITH_EXPIRIES),
     ("HGETALL", (), lambda reply: dict(zip(reply[::2], reply[1::2])))),
] for rdb_type in rdb_types}


def ask(cluster, node, database, commands, may_fail=False):
    """Returns the replies to commands for one key of an open slot, or None if one is redirected.

    A source redirects a command if it lacks the key. Other errors raise, unless `may_fail`.
    """
    pipeline = [each for command in commands for each in (("ASKING",), command)]
    replies = cluster.call_all(node, pipeline, database, TRANSFER_SECONDS, may_fail=True)
    for command, reply in zip(pipeline, replies):
        if isinstance(reply, Exception):
            failure = CommandError(cluster, node, command, reply)
            if may_fail or failure.code == "ASK":
                return None
            raise failure
    return replies[1::2]


def has_key(cluster, node, database, key):
    return ask(cluster, node, database, [("EXISTS", key)]) == [1]


def read_copy(cluster, node, database, key, may_fail=False):
    """Returns None if the node lacks the key."""
    now = time.monotonic()
    replies = ask(cluster, node, database, [("PTTL", key), ("DUMP", key)], may_fail)
    return Copy(*replies, now) if replies and replies[1] is not None else None


def read_value(cluster, node, database, key, rdb_type):
    """Returns all that a key has except for its TTL, or None if some of that cannot be read."""
    if rdb_type not in READERS:
        return None
    name, arguments, normalize = READERS[rdb_type]
    (reply,) = ask(cluster, node, database, [(name, key, *arguments)], may_fail=True) or [None]
    if reply is None:
        return None
    value, expiries = normalize(reply), {}
    if rdb_type in HASHES_WITH_EXPIRIES:
        command = ("HPEXPIRETIME", key, b"FIELDS", len(value), *value)
        if not (replies := ask(cluster, node, database, [command], may_fail=True)):
            return None
        expiries = {field: ms for field, ms in zip(value, replies[0]) if ms != -1}
    return name, value, expiries


def expire_together(first: Copy, second: Copy) -> bool:
    if first.ttl < 0 or second.ttl < 0:
        return first.ttl == second.ttl
    return abs((first.ttl - second.ttl) / 1000 + first.time - second.time) <= EXPIRY_TOLERANCE


def are_equal(cluster, move, database, key, first, second):
    """Returns whether the source's copy of a key and the destination's are known to be the same."""
    if not expire_together(first, second):
        return False
    if first.payload == second.payload:
        return True
    # A payload also depends on the encoding, and on the order of a hash table.
    shorter, longer = sorted([len(first.payload), len(second.payload)])
    if longer > max(2 * shorter, BYTES_PER_MIGRATE):
        return False
    value = read_value(cluster, move.source, database, key, first.payload[0])
    return value is not None and value == read_value(cluster, move.destination, database, key,
                                                     second.payload[0])


def measure(key):
    """Returns the command for the bytes of a key. A sample of its elements can be far too low."""
    return "MEMORY", "USAGE", key, "SAMPLES", 0


def compare_small_copies(cluster, move, database, key):
    """Like are_equal(), but returns None if a copy is unreadable or could block its node."""
    copies = []
    for node in (move.source, move.destination):
        (size,) = ask(cluster, node, database, [measure(key)], may_fail=True) or [None]
        if size is None or size > BYTES_PER_MIGRATE:
            return None
        copies.append(read_copy(cluster, node, database, key, may_fail=True))
    return are_equal(cluster, move, database, key, *copies) if all(copies) else None


def find_shortage(cluster, node, database, key):
    """Returns advice if the reply with a large key could exceed a node's maxmemory, or None."""
    (size,) = ask(cluster, node, database, [measure(key)], may_fail=True) or [None]
    if not size or size <= BYTES_PER_MIGRATE:
        return None
    info, needed = cluster.read_info(node, "memory"), 3 * size  # It may be read twice.
    free = find_free_memory(info)
    if free is None or needed <= free:
        return None
    return advise_on_maxmemory(cluster.name(node), info, needed)


def read_sizes(cluster, node, database, keys):
    """Returns the bytes of each key, or None if they are unknown."""
    sizes = []
    for first in range(0, len(keys), KEYS_PER_BATCH):
        commands = [measure(key) for key in keys[first : first + KEYS_PER_BATCH]]
        sizes += cluster.call_all(node, commands, database, may_fail=True)
    return [size if isinstance(size, int) else None for size in sizes]


def group_by_size(keys, sizes):
    """Returns the keys of each MIGRATE, with their bytes. An unknown size counts as large."""
    groups = []
    for key, size in zip(keys, sizes):
        size = size or BYTES_PER_MIGRATE
        if not groups or groups[-1][1] + size > BYTES_PER_MIGRATE:
            groups.append([[], 0])
        groups[-1][0].append(key)
        groups[-1][1] += size
    return groups


@dataclass
class MoveKeys:
    """A step of the plan; see steps.py."""

    move: Move
    target: Node  # the destination in the view of the source, which has to connect to it
    ports: list  # its port for MIGRATE, or both of its ports if the source hides tls-cluster
    timeout: int  # ms
    evictions: int = None  # the destination's count when this step began
    is_change = True

    def describe(self, snapshot):
        port = "-OR-".join(map(str, self.ports or [self.target.port]))
        return (snapshot.format_command(self.move.source, "MIGRATE", self.target.host, port,
                                        '"" 0', self.timeout, "KEYS ...")
                + f"  # all of slot {self.move.slot}, in each database")

    def run(self, cluster, backup):
        for database in count_keys(cluster.read_info(self.move.source, "keyspace")):
            self.move_database(cluster, backup, database)
        self.check_memory(cluster, 0)

    def move_database(self, cluster, backup, database):
        source, slot = self.move.source, self.move.slot
        previous, attempts, count, reported = [], 0, 0, time.monotonic()
        while keys := cluster.call(source, "CLUSTER", "GETKEYSINSLOT", slot, KEYS_PER_BATCH,
                                   database=database):
            attempts = attempts + 1 if keys == previous else 1
            if attempts > 3:  # A conflict takes two, and a copy that expires meanwhile a third.
                raise Stop(f"MIGRATE does not move {format_key(database, keys[0])}.",
                           "If the key has expired, let the source delete it.")
            refused = self.migrate(cluster, database, keys)
            if refused:
                self.delete_copies(cluster, backup, database, refused)
            previous, count = keys, count + len(keys) - len(refused)
            if count and time.monotonic() > reported + 1:
                report(f"    {count:,} keys of database {database} so far")
                reported = time.monotonic()

    def migrate(self, cluster, database, keys):
        """Returns the keys of each MIGRATE that has left a key because the destination has it."""
        source, refused, has_limit = self.move.source, [], True
        for group, size in group_by_size(keys, read_sizes(cluster, source, database, keys)):
            has_limit = has_limit and self.check_memory(cluster, size)
            if not self.send(cluster, database, group):
                refused += group
        return refused

    def send(self, cluster: Cluster, database: int, keys: list) -> bool:
        """Sends MIGRATE. Returns False if the destination has one of the keys."""
        user, password = cluster.options.user, cluster.options.password
        auth = () if password is None else (b"AUTH2", user, password) if user else (
            b"AUTH", password)
        while True:
            port, *others = self.ports or [self.target.port]
            try:
                cluster.call(self.move.source, "MIGRATE", self.target.host, port, b"", database,
                             self.timeout, *auth, b"KEYS", *keys, seconds=TRANSFER_SECONDS)
                return True
            except CommandError as failure:
                if "BUSYKEY" in str(failure.error):
                    return False
                if failure.code != "IOERR":
                    raise
                if not others:
                    raise failure.advise(*self.advise_on_timeout()) from failure
                self.ports = others

    def advise_on_timeout(self):
        return [f"Check that it can connect to that address. If so, a key needs more than "
                f"{self.timeout} ms. The source serves nothing while a key moves, so make sure "
                f"that cluster-node-timeout is at least {8 * self.timeout} on all nodes, and add",
                [f"--timeout {4 * self.timeout}"]]

    def check_memory(self, cluster, size):
        """Returns whether the destination has a maxmemory.

        Raises Stop if it has no room for these bytes, or if it has evicted keys after all.
        """
        info = cluster.read_info(self.move.destination, "default")
        if (free := find_free_memory(info)) is None:
            return False
        if self.evictions is None:
            self.evictions = int(info["evicted_keys"])
        needed = estimate_memory(info, SlotSize(size, size))
        if count := int(info["evicted_keys"]) - self.evictions:
            problem = f"has reached its maxmemory and evicted {format_count(count, 'key')}"
        elif size and needed > free:
            problem = f"is too close to its maxmemory to take the rest of slot {self.move.slot}"
        else:
            return True
        raise Stop(f"{self.target.address} {problem}.",
                   *advise_on_maxmemory(self.target.address, info, needed))

    def delete_copies(self, cluster, backup, database, keys):
        """Deletes the destination's copy of those keys that both sides have, unless one changes."""
        with backup.save():
            files = {key: self.save_copy(cluster, backup, database, key) for key in keys}
        saved = [key for key, file in files.items() if file]
        for key in (key for key in saved if files[key] is backup.replaced):
            report(f"    saved, to be replaced: {format_key(database, key)}")
        commands = [("ASKING",), ("MULTI",), *(("UNLINK", key) for key in saved), ("EXEC",)]
        try:
            cluster.call_all(self.move.destination, commands, database)
        except CommandError as failure:
            if failure.code != "TRYAGAIN":  # One of the copies has expired.
                raise

    def save_copy(self, cluster: Cluster, backup: Backup, database: int,
                  key: bytes) -> KeyFile | None:
        """Watches the destination's copy. Returns the file that has it, if both sides have one."""
        source, destination = self.move.source, self.move.destination
        if not has_key(cluster, source, database, key):
            return None  # It has moved, and clients may be writing to it.
        if advice := find_shortage(cluster, destination, database, key):
            raise Stop(f"{self.target.address} is too close to its maxmemory to send its copy "
                       f"of {format_key(database, key)}.", *advice)
        ask(cluster, destination, database, [("WATCH", key)])
        copy = read_copy(cluster, destination, database, key)
        # A source never regains a key of an open slot. If it still has this one, no client has
        # reached the copy before WATCH.
        if not copy or not has_key(cluster, source, database, key):
            return None
        kept = (not find_shortage(cluster, source, database, key)
                and read_copy(cluster, source, database, key))
        is_equal = kept and are_equal(cluster, self.move, database, key, kept, copy)
        file = backup.duplicates if is_equal else backup.replaced
        file.add(database, key, copy.ttl, copy.payload)
        return file

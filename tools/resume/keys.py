"""Moves the keys of a slot, and saves and deletes the destination's copy of a key that both have.

A command can reach a node long after it was sent, for example if that node is frozen. So none may
change a value that is newer than the checks before it. MIGRATE is sent without REPLACE, and a copy
is deleted in a transaction that fails if the key has changed since it was saved.
"""

import collections
import os
import tempfile
import time
from dataclasses import dataclass

from .cluster import REPLY_SECONDS, TRANSFER_SECONDS, CommandError
from .moves import BYTES_PER_MIGRATE, Move, advise_on_maxmemory, estimate_memory, find_free_memory
from .text import Stop, format_count, format_key, quote, report
from .views import Node, SlotSize, count_keys

KEYS_PER_BATCH = 1000  # listed at a time

Copy = collections.namedtuple("Copy", "ttl payload")  # the replies to PTTL and DUMP

# By type: a command that reads a value, its further arguments, and the result in a fixed order.
READERS = {
    b"string": ("GET", (), bytes),
    b"list": ("LRANGE", (0, -1), list),
    b"set": ("SMEMBERS", (), set),
    b"zset": ("ZRANGE", (0, -1, "WITHSCORES"), list),
    b"hash": ("HGETALL", (), lambda reply: dict(zip(reply[::2], reply[1::2]))),
}


def ask(cluster, node, database, commands, may_fail=False):
    """Returns the replies to commands for one key of an open slot, or None if one is redirected.

    A source redirects a command if it lacks the key. Other errors raise, unless `may_fail`.
    """
    pipeline = [each for command in commands for each in (("ASKING",), command)]
    replies = cluster.call_all(node, pipeline, database, TRANSFER_SECONDS, may_fail=True)
    for command, reply in zip(pipeline, replies):
        if isinstance(reply, Exception):
            failure = CommandError(cluster.name(node), command, reply)
            if may_fail or failure.code == "ASK":
                return None
            raise failure
    return replies[1::2]


def has_key(cluster, node, database, key):
    return ask(cluster, node, database, [("EXISTS", key)]) == [1]


def read_copy(cluster, node, database, key, may_fail=False):
    """Returns None if the node lacks the key."""
    replies = ask(cluster, node, database, [("PTTL", key), ("DUMP", key)], may_fail)
    return Copy(*replies) if replies and replies[1] is not None else None


def read_value(cluster, node, database, key):
    """Returns the type and the value, or None if they cannot be read."""
    (kind,) = ask(cluster, node, database, [("TYPE", key)], may_fail=True) or [None]
    if kind not in READERS:
        return None
    name, arguments, normalize = READERS[kind]
    (reply,) = ask(cluster, node, database, [(name, key, *arguments)], may_fail=True) or [None]
    return None if reply is None else (kind, normalize(reply))


def are_equal(cluster, move, database, key, first, second):
    """Returns whether the two copies of a key are known to have the same value and expiry."""
    if (first.ttl < 0) != (second.ttl < 0) or abs(first.ttl - second.ttl) > 1000 * REPLY_SECONDS:
        return False
    if first.payload == second.payload:
        return True
    # A payload also depends on the encoding, and on the order of a hash table.
    shorter, longer = sorted([len(first.payload), len(second.payload)])
    if longer > max(2 * shorter, BYTES_PER_MIGRATE):
        return False
    value = read_value(cluster, move.source, database, key)
    return value is not None and value == read_value(cluster, move.destination, database, key)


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


class KeyFile:
    """A new file in the working directory, with redis-cli commands that restore keys."""

    def __init__(self, prefix, purpose):
        self.prefix, self.purpose = prefix, purpose
        self.path, self.file, self.database = None, None, None
        self.keys = set()  # of the database and the name

    def create(self):
        # mkstemp() opens no existing file, and only its owner can read the new one.
        prefix = self.prefix + time.strftime("-%Y%m%d-%H%M%S-")
        descriptor, self.path = tempfile.mkstemp(prefix=prefix, suffix=".redis", dir=os.getcwd())
        self.file = open(descriptor, "w", encoding="ascii")
        directory = os.open(".", os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)
        report(f"    saving {self.purpose} in {self.path}")

    def add(self, database, key, copy):
        if not self.file:
            self.create()
        if database != self.database:
            self.file.write(f"SELECT {database}\n")
            self.database = database
        ttl = 0 if copy.ttl == -1 else max(copy.ttl, 1)  # For RESTORE, 0 means no expiry.
        self.file.write(f"RESTORE {quote(key)} {ttl} {quote(copy.payload)} REPLACE\n")
        self.keys.add((database, key))

    def sync(self):
        if self.file:
            self.file.flush()
            os.fsync(self.file.fileno())

    def remove(self):
        if self.file:
            self.file.close()
            os.remove(self.path)
            self.path, self.file = None, None


class Backup:
    """The destination's copies that were deleted."""

    def __init__(self):
        self.replaced = KeyFile("replaced-keys", "the destination's values")
        # These are needed only if the source fails before it has sent its own copy.
        self.duplicates = KeyFile("duplicate-keys", "equal copies, until the repair is verified,")


@dataclass
class MoveKeys:
    """A step of the plan; see steps.py."""

    move: Move
    target: Node  # the destination in the view of the source, which has to connect to it
    timeout: int  # ms
    evictions: int = None  # the destination's count when this step began
    is_change = True

    def describe(self, snapshot):
        return (snapshot.format_command(self.move.source, "MIGRATE", self.target.host,
                                        self.target.port, '"" 0', self.timeout, "KEYS ...")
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
        source, user, password = self.move.source, cluster.options.user, cluster.options.password
        auth = () if password is None else (b"AUTH2", user, password) if user else (
            b"AUTH", password)
        refused, has_limit = [], True
        for group, size in group_by_size(keys, read_sizes(cluster, source, database, keys)):
            has_limit = has_limit and self.check_memory(cluster, size)
            try:
                cluster.call(source, "MIGRATE", self.target.host, self.target.port, b"", database,
                             self.timeout, *auth, b"KEYS", *group, seconds=TRANSFER_SECONDS)
            except CommandError as failure:
                if failure.code == "IOERR":
                    raise failure.advise(*self.advise_on_timeout()) from failure
                if "BUSYKEY" not in str(failure.error):
                    raise
                refused += group
        return refused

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
        source, destination, saved = self.move.source, self.move.destination, []
        for key in keys:
            if not has_key(cluster, source, database, key):
                continue  # It has moved, and clients may be writing to it.
            if advice := find_shortage(cluster, destination, database, key):
                raise Stop(f"{self.target.address} is too close to its maxmemory to send its copy "
                           f"of {format_key(database, key)}.", *advice)
            ask(cluster, destination, database, [("WATCH", key)])
            copy = read_copy(cluster, destination, database, key)
            # A source never regains a key of an open slot. If it still has this one, no client has
            # reached the copy before WATCH.
            if not copy or not has_key(cluster, source, database, key):
                continue
            kept = (not find_shortage(cluster, source, database, key)
                    and read_copy(cluster, source, database, key))
            if kept and are_equal(cluster, self.move, database, key, kept, copy):
                backup.duplicates.add(database, key, copy)
            else:
                backup.replaced.add(database, key, copy)
                report(f"    saved, to be replaced: {format_key(database, key)}")
            saved.append(key)
        backup.replaced.sync()
        backup.duplicates.sync()
        commands = [("ASKING",), ("MULTI",), *(("UNLINK", key) for key in saved), ("EXEC",)]
        try:
            cluster.call_all(destination, commands, database)
        except CommandError as failure:
            if failure.code != "TRYAGAIN":  # One of the copies has expired.
                raise

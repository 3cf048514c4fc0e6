#!/usr/bin/env python3
"""Finishes the slot moves that an interrupted reshard has left in a Redis or Valkey cluster.

Without --apply, it only prints what it has found and the commands that it would send.
Read interrupted-reshard.md first: it says what you must check yourself.

exit status:
  0  the plan was printed or, with --apply, the cluster was verified
  1  it stopped halfway; you can run it again
  2  it stopped before its first change
"""

# To review this script, read its first part, which has every command that changes the cluster. Two
# rules there keep the data safe. A master deletes its keys when it loses a slot, so Handover checks
# that the source has none. And MoveKeys overwrites a key only after its value is on disk.
#
# The other parts make the plan, read the replies, and print. The script needs Python 3.8,
# redis-py 4, and Redis 6.2 or Valkey. It identifies nodes by their IDs.

import argparse
import collections
import getpass
import itertools
import os
import re
import signal
import ssl
import sys
import tempfile
import textwrap
import time
from dataclasses import dataclass, field

try:
    import redis
except ImportError:
    print(f"{sys.executable} lacks redis-py. Install it with `pip install redis`, or use\n"
          "/usr/bin/python3 after `apt install python3-redis`.", file=sys.stderr)
    sys.exit(2)

SLOTS = 16384
KEYS_PER_BATCH = 1000  # listed at a time while a slot moves
BYTES_PER_MIGRATE = 100_000  # The source is blocked meanwhile, so a larger key moves alone.
MAX_LISTED_KEYS = 100_000  # per node, slot and database in the plan; more would block the server
REPLY_SECONDS = 10
TRANSFER_SECONDS = 3600  # for a reply that takes as long as its keys are large
WAIT_SECONDS = 60  # for gossip or a failover; four times the default node timeout

# Advice that is given in several places.
GUIDE = "interrupted-reshard.md"
ASK_FOR_MOVE = "Name the move with --slot SLOT --to ADDRESS, the destination's present master."
MASTER_IS_DOWN = (f'Before you start or promote a node, read "If a master is down" in {GUIDE}: '
                  "the wrong choice deletes the keys of its shard.")
STRAY_KEYS = f'See "Keys on the wrong master" in {GUIDE}.'


class Stop(Exception):
    """The script cannot continue safely. The arguments are paragraphs that say why."""


class Obstacle(Exception):
    """Why one slot cannot be resumed, and what to do next. The text does not name the slot."""


# ---- The changes ---------------------------------------------------------------------------------
# A plan is a list of steps. describe() returns a step's line. run() executes it, or raises Stop.


@dataclass
class Move:
    """A slot that is to end on the destination. The nodes are running masters."""

    slot: int
    owner: str  # the source, the destination, or None
    source: str  # None if the views name no other shard
    destination: str

    @property
    def needs_migration(self):
        return self.owner not in (None, self.destination)


@dataclass
class SetSlot:
    node: str
    slot: int
    action: str
    peer: str

    def describe(self, snapshot):
        return (f"{snapshot.name(self.node)}> CLUSTER SETSLOT {self.slot} {self.action} "
                f"{self.peer}  # {snapshot.name(self.peer)}")

    def run(self, cluster, _backup):
        cluster.call(self.node, "CLUSTER", "SETSLOT", self.slot, self.action, self.peer)


class Announce(SetSlot):
    """SETSLOT NODE for a master that does not become the owner."""

    def run(self, cluster, backup):
        try:
            super().run(cluster, backup)
        except CommandError as failure:
            if not isinstance(failure.error, redis.ResponseError):
                raise
            # A master that has lost its last slot becomes a replica, and refuses SETSLOT.
            if cluster.read_info(self.node, "replication")["role"] == "master":
                raise


class Handover(SetSlot):
    """SETSLOT NODE for the destination. The former owner then deletes its keys of the slot.

    The plan may be minutes old by now, so this checks again that there are none.
    """

    def __init__(self, move):
        super().__init__(move.destination, move.slot, "NODE", move.destination)
        self.move = move

    def run(self, cluster, backup):
        slot, source, destination = self.slot, self.move.owner, self.node
        # The destination must outrank every other claim. It raises its config epoch only at the end
        # of an import, and only above the epochs that it knows, as it does in a stable cluster.
        now = cluster.wait()
        owner, masters = now.find_claimant(slot), now.list_masters()
        is_ready = destination in masters and (
            owner == destination or masters == [destination]
            or (owner == source and slot in now.views[destination].importing))
        databases = []
        if is_ready and source:
            databases = list_databases(cluster.read_info(source, "keyspace"))
            is_ready = owner == source and slot in now.views[source].migrating and not any(
                cluster.call(source, "CLUSTER", "COUNTKEYSINSLOT", slot, database=database)
                for database in databases)
        if not is_ready:
            raise Stop(f"Slot {slot} has changed while it moved to {now.name(destination)}.",
                       "A node has failed, or another program is at work.")
        # A master that loses its last slot follows the new owner, unless a setting prevents it.
        # Redis ignores that setting if the new owner has no other slot.
        if databases and now.views[source].owners.count(source) == 1:
            setting = "cluster-allow-replica-migration"
            can_prevent = destination in now.views[destination].owners
            if not can_prevent or cluster.read_setting(source, setting) != b"no":
                raise Stop(f"Slot {slot} is the last one of {now.name(source)}, which may become a "
                           "replica and delete the keys that it has in slots of other masters.",
                           f"To keep them, set {setting} to no on it." if can_prevent
                           else STRAY_KEYS)
        super().run(cluster, backup)


@dataclass
class MoveKeys:
    move: Move
    target: "Node"  # the destination in the view of the source, which has to connect to it
    timeout: int  # ms. The source is blocked while it waits, and must not be taken to have failed.

    def describe(self, snapshot):
        return (f"{snapshot.name(self.move.source)}> MIGRATE {self.target.host} {self.target.port} "
                f'"" 0 {self.timeout} KEYS ...  # all of slot {self.move.slot}, in each database')

    def run(self, cluster, backup):
        for database in list_databases(cluster.read_info(self.move.source, "keyspace")):
            self.move_database(cluster, backup, database)

    def move_database(self, cluster, backup, database):
        source, slot = self.move.source, self.move.slot
        refused, previous, count, reported = set(), None, 0, time.monotonic()
        while keys := cluster.call(source, "CLUSTER", "GETKEYSINSLOT", slot, KEYS_PER_BATCH,
                                   database=database):
            if conflicts := [key for key in keys if key in refused]:
                # No client reaches the destination's copy while the source has the key, so that
                # copy cannot change between these two lines.
                saved = backup.save(cluster, self.move.destination, database, conflicts)
                self.migrate(cluster, database, saved, b"REPLACE")
                refused.difference_update(conflicts)
                previous = None
                continue
            if keys == previous:
                raise Stop(f"MIGRATE does not move {format_key(database, keys[0])}.",
                           "If the key has expired, let the source delete it.")
            refused.update(self.migrate(cluster, database, keys))
            previous, count = keys, count + len(keys)
            if time.monotonic() > reported + 1:
                report(f"    {count:,} keys of database {database} so far")
                reported = time.monotonic()

    def migrate(self, cluster, database, keys, *flags):
        """Returns the keys of each MIGRATE that has left a key because the destination has it."""
        source, user, password = self.move.source, cluster.options.user, cluster.options.password
        if password is not None:
            flags += (b"AUTH2", user, password) if user else (b"AUTH", password)
        sizes, refused = cluster.read_sizes(source, database, keys), []
        self.check_memory(cluster, sum(sizes))
        for group in group_by_size(keys, sizes):
            try:
                cluster.call(source, "MIGRATE", self.target.host, self.target.port, b"", database,
                             self.timeout, *flags, b"KEYS", *group, seconds=TRANSFER_SECONDS)
            except CommandError as failure:
                if "BUSYKEY" not in str(failure.error):
                    raise
                refused += group
        return refused

    def check_memory(self, cluster, size):
        """A full destination would evict keys to make room for these bytes."""
        info = cluster.read_info(self.move.destination, "memory")
        limit = int(info.get("maxmemory", 0))
        needed = 2 * size  # The sizes are estimates, and the keys pass through a buffer.
        if (limit and info["maxmemory_policy"] != "noeviction"
                and int(info["used_memory"]) + needed > limit):
            raise Stop(f"{self.target.address} is so close to its maxmemory that it could evict "
                       f"keys to make room for slot {self.move.slot}.", "Raise maxmemory on it.")


def group_by_size(keys, sizes):
    groups, total = [], 0
    for key, size in zip(keys, sizes):
        if not groups or total + size > BYTES_PER_MIGRATE:
            groups.append([])
            total = 0
        groups[-1].append(key)
        total += size
    return groups


@dataclass
class AwaitOwner:
    """A move that begins before all nodes know the result of the previous one can undo it."""

    owners: dict  # slot -> ID

    def describe(self, _snapshot):
        return f"wait until all nodes agree on the owner of {format_slots(self.owners)}"

    def find_problem(self, snapshot):
        for node, view in snapshot.views.items():
            for slot, owner in self.owners.items():
                if view.owners[slot] != owner:
                    return (f"{snapshot.name(node)} does not list {snapshot.name(owner)} as the "
                            f"owner of slot {slot}")
        return None

    def run(self, cluster, _backup):
        cluster.wait(self.find_problem)


@dataclass
class AwaitUp:
    """A node that is down replies CLUSTERDOWN even to MIGRATE."""

    nodes: list

    def describe(self, snapshot):
        return f"wait for cluster_state:ok on {snapshot.names(self.nodes)}"

    def run(self, cluster, _backup):
        cluster.wait(lambda snapshot: cluster.find_down_node(self.nodes, snapshot))


class Backup:
    """A new file in the working directory, with redis-cli commands that restore replaced keys."""

    def __init__(self):
        self.path, self.file, self.count = None, None, 0

    def create(self):
        # mkstemp() opens no existing file, and only its owner can read the new one.
        prefix = time.strftime("replaced-keys-%Y%m%d-%H%M%S-")
        descriptor, self.path = tempfile.mkstemp(prefix=prefix, suffix=".redis", dir=os.getcwd())
        self.file = open(descriptor, "w", encoding="ascii")
        directory = os.open(".", os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)
        report(f"    saving the destination's copies in {self.path}")

    def save(self, cluster, destination, database, keys):
        """Returns those of the keys that the destination has, once its copies are on disk."""
        if not self.file:
            self.create()
        self.file.write(f"SELECT {database}\n")
        saved = []
        for key in keys:
            commands = [("ASKING",), ("PTTL", key), ("ASKING",), ("DUMP", key)]
            _, ttl, _, payload = cluster.call_all(destination, commands, database, TRANSFER_SECONDS)
            if payload is not None:
                ttl = 0 if ttl == -1 else max(ttl, 1)  # For RESTORE, 0 means no expiry.
                self.file.write(f"RESTORE {quote(key)} {ttl} {quote(payload)} REPLACE\n")
                saved.append(key)
        self.file.flush()
        os.fsync(self.file.fileno())
        self.count += len(saved)
        for key in saved:
            report(f"    saved, to be replaced: {format_key(database, key)}")
        return saved


def read_hidden_keys(cluster, snapshot):
    """Returns the entries of Snapshot.keys that Redis shows only while it imports the slot.

    The transaction leaves no trace, even if this script is killed.
    """
    keys, masters = {}, snapshot.list_masters()
    for (master, slot), known in snapshot.keys.items():
        others = [other for other in masters if other != master]
        # STABLE would also end a migrating state, which may be the only sign of the move.
        if known is not None or slot in snapshot.views[master].migrating or not others:
            continue
        replies = cluster.call_all(master, [
            ("MULTI",),
            ("CLUSTER", "SETSLOT", slot, "IMPORTING", others[0]),
            ("CLUSTER", "GETKEYSINSLOT", slot, MAX_LISTED_KEYS),
            ("CLUSTER", "SETSLOT", slot, "STABLE"),
            ("EXEC",)])[-1]
        for error in (reply for reply in replies if isinstance(reply, Exception)):
            raise CommandError(snapshot.name(master), ("CLUSTER", "SETSLOT", slot), error)
        keys[master, slot] = {0: set(replies[1])}  # Redis Cluster has only this database.
    return keys


# ---- The plan ------------------------------------------------------------------------------------
# These are pure functions of a Snapshot. `requests` maps each slot of --slot to its --to.


def make_plan(snapshot, moves):
    """Returns the steps. After any of them, a new run finds the moves that remain."""
    masters, steps = snapshot.list_masters(), []

    def announce(move, owner):
        others = sorted((master for master in masters if master != owner),
                        key=lambda master: master != move.source)
        return [Announce(master, move.slot, "NODE", owner) for master in others]

    def hand_over(move):
        return [Handover(move), *announce(move, move.destination),
                AwaitOwner({move.slot: move.destination})]

    # First, all nodes learn the present owners. Gossip is not enough: a Redis master ignores it
    # for a slot that it imports, and so can list a failed owner forever.
    outdated = {}
    for move in moves:
        if move.owner == move.destination:
            steps += [SetSlot(move.owner, move.slot, "NODE", move.owner)]
            steps += announce(move, move.owner)
        elif move.owner and any(v.owners[move.slot] != move.owner for v in snapshot.views.values()):
            steps += announce(move, move.owner)
        else:
            continue
        outdated[move.slot] = move.owner
    steps += [AwaitOwner(outdated)] if outdated else []

    # Second, each slot gets an owner. Only the end of an import raises the config epoch.
    for move in (move for move in moves if not move.owner):
        peers = [move.source] if move.source else [m for m in masters if m != move.destination]
        if peers and move.slot not in snapshot.views[move.destination].importing:
            steps += [SetSlot(move.destination, move.slot, "IMPORTING", peers[0])]
        steps += hand_over(move)

    # Third, the remaining keys move, one slot at a time. A master that loses its last slot drops
    # all keys, so its own imports end first.
    destinations = {move.destination for move in moves}
    for move in sorted((move for move in moves if move.needs_migration),
                       key=lambda move: move.source in destinations):
        opening = [SetSlot(move.destination, move.slot, "IMPORTING", move.source),
                   SetSlot(move.source, move.slot, "MIGRATING", move.destination)]
        if move.slot in snapshot.views[move.destination].importing:
            opening.reverse()  # The state between the two must not look like an old snapshot.
        target = snapshot.views[move.source].nodes[move.destination]
        steps += [AwaitUp([move.source, move.destination]), *opening]
        steps += [MoveKeys(move, target, snapshot.node_timeout // 2), *hand_over(move)]
    return steps


def find_moves(snapshot, requests):
    """Returns a Move for each slot in snapshot.keys. Raises Stop if any has an obstacle."""
    moves, obstacles = [], collections.defaultdict(list)
    for slot in sorted({slot for _, slot in snapshot.keys}):
        try:
            owner = snapshot.find_claimant(slot)
            destination = find_destination(snapshot, slot, owner, requests.get(slot))
            move = Move(slot, owner, find_source(snapshot, slot, owner, destination), destination)
            check_keys(snapshot, move)
            check_move_has_begun(snapshot, move, slot in requests)
            if move.needs_migration:
                check_replicas(snapshot, move)
            moves.append(move)
        except Obstacle as obstacle:
            obstacles[obstacle.args].append(slot)
    paragraphs = []
    for (reason, advice), slots in obstacles.items():
        advice = advice.replace(" SLOT", f" {slots[0]}") if len(slots) == 1 else advice
        subject = ("Each of " if len(slots) > 1 else "") + format_slots(slots)
        paragraphs += [f"{subject.capitalize()}: {reason}", advice]
    if paragraphs:
        raise Stop(*paragraphs)
    interrupted = set(snapshot.list_interrupted_slots())
    return [move for move in moves if move.slot in interrupted or move.needs_migration]


def check_failed_shards(snapshot):
    """Raises Stop if slots belong to a failed master that no node can have replaced."""
    for node in sorted(snapshot.errors.keys() - snapshot.views.keys()):
        slots = snapshot.list_unclaimed_slots(node)
        if slots and not any(may_have_replaced(snapshot, master, node)
                             for master in snapshot.list_masters()):
            raise Stop(f"{snapshot.name(node)} is the owner of {format_slots(slots)}, and no "
                       "running master has replaced it.", MASTER_IS_DOWN)


def may_have_replaced(snapshot, master, failed):
    if snapshot.shards is not None or snapshot.find_master(failed):
        return snapshot.find_master(failed) == master
    # A promoted replica has a new config epoch, and claims all slots that it lists for its master.
    epoch = max((listed.epoch for listed in snapshot.list_entries(failed)), default=0)
    owners = snapshot.views[master].owners
    return snapshot.own(master).epoch >= epoch and all(
        owners[slot] != failed for slot in snapshot.list_unclaimed_slots(failed))


def find_destination(snapshot, slot, owner, requested):
    """Returns the running master on which the slot is to end."""
    views = snapshot.views.values()
    named = {view.me for view in views if slot in view.importing}
    named |= {view.migrating[slot] for view in views if slot in view.migrating}
    masters = set(map(snapshot.find_master, named)) - {None}
    if len(masters) > 1:
        raise Obstacle(f"It is open towards both {snapshot.names(masters)}.",
                       "This is no single interrupted move. Close the one that has moved no keys "
                       "with CLUSTER SETSLOT SLOT STABLE on both of its sides.")
    if requested and masters - {requested}:
        raise Obstacle(f"It is moving to {snapshot.names(masters)}, not to "
                       f"{snapshot.name(requested)}.", "Correct --to, or omit --slot and --to.")
    if requested or masters:
        return requested or masters.pop()
    if owner and not any(slot in view.migrating for view in views if view.me == owner):
        return owner  # The move has ended, but not all nodes know that.
    if named:
        raise Obstacle(f"It is moving to {snapshot.names(named)}, and no running master is known "
                       "to have replaced that node.", MASTER_IS_DOWN if snapshot.shards is not None
                       else f"Has a replica replaced it? {ASK_FOR_MOVE} {MASTER_IS_DOWN}")
    # A destination can be replaced before its replica learns that it has taken the slot.
    replaced = {view.owners[slot] for view in views} - {None, *snapshot.list_masters()}
    successors = set(map(snapshot.find_master, replaced))
    if len(successors) == 1 and None not in successors:
        return successors.pop()
    raise Obstacle("No master claims it, and the views do not show where it was going.",
                   ASK_FOR_MOVE)


def check_successor(snapshot, failed, slot, destination):
    """Raises Obstacle unless there are signs that the destination has replaced a failed master."""
    was_promoted = snapshot.infos[destination].get("master_replid2", "").strip("0")
    if not (may_have_replaced(snapshot, destination, failed)
            and (was_promoted or snapshot.has_keys(destination, slot))):
        raise Obstacle(f"Its keys may be on {snapshot.name(failed)}, and nothing shows that "
                       f"{snapshot.name(destination)} has replaced that node.",
                       f"Check --to. {MASTER_IS_DOWN}")


def find_source(snapshot, slot, owner, destination):
    """Returns the master of the one other shard that the views name for the slot, or None."""
    masters = set()
    for view in snapshot.views.values():
        if slot in view.migrating:
            masters.add(snapshot.find_master(view.me))
        for node in {view.owners[slot], view.importing.get(slot), view.migrating.get(slot)}:
            if node is None:
                continue
            masters.add(master := snapshot.find_master(node))
            # A failed master may still have keys, unless a running one has taken over from it.
            is_last_holder = not owner and node == view.owners[slot]
            is_target = owner != destination and node == view.migrating.get(slot)
            if not master and (is_last_holder or is_target):
                check_successor(snapshot, node, slot, destination)
    masters -= {None, destination}
    if len(masters) > 1:
        raise Obstacle(f"It is to end on {snapshot.name(destination)}, but the views name two "
                       f"other shards for it, those of {snapshot.names(masters)}.",
                       "Correct --to if you have given it. Otherwise compare CLUSTER NODES on "
                       "these nodes, and correct the wrong one with CLUSTER SETSLOT.")
    return masters.pop() if masters else None


def check_keys(snapshot, move):
    """Raises Obstacle unless all keys of the slot will end on the destination."""
    slot, destination = move.slot, snapshot.name(move.destination)
    others = [master for master in snapshot.list_masters()
              if master not in (move.owner, move.destination) and snapshot.has_keys(master, slot)]
    if others:
        raise Obstacle(f"It is to end on {destination}, but there are keys of it on "
                       f"{snapshot.names(others)}, which neither owns nor imports it.",
                       "If the slot was moving there, name that node with --slot and --to. If not, "
                       f"these keys are left from earlier. {STRAY_KEYS}")
    if not move.needs_migration or snapshot.keys[move.destination, slot] is None:
        return
    for database, keys in snapshot.keys[move.source, slot].items():
        if keys and database not in snapshot.keys[move.destination, slot]:
            raise Obstacle(f"It has keys in database {database}, which {destination} lacks.",
                           "Raise cluster-databases on the nodes of that shard.")


def check_move_has_begun(snapshot, move, is_requested):
    """Raises Obstacle if the replies have another explanation than an interrupted move."""
    slot, views = move.slot, snapshot.views.values()
    destination = snapshot.name(move.destination)
    has_keys = snapshot.has_keys(move.destination, slot)
    is_open = any(slot in view.migrating or slot in view.importing for view in views)
    if not is_open and has_keys is False:
        if move.needs_migration:
            raise Obstacle(f"It belongs to {snapshot.name(move.owner)}, it is not open, and "
                           f"{destination} has no key of it.",
                           "Check --slot and --to. If they are right, this slot had not begun to "
                           "move, so do not name it.")
        if not any(view.owners[slot] for view in views):
            raise Obstacle(f"No view has an owner for it, and {destination} has no key of it.",
                           "Check --slot and --to. If you are sure that the slot has no keys, "
                           "assign it with CLUSTER ADDSLOTS.")
    if move.needs_migration and not is_requested and may_have_marked_itself(snapshot, move):
        raise Obstacle(f"{destination} imports it, but its owner {snapshot.name(move.owner)} is "
                       "not migrating it.",
                       f"If {destination} has restarted from a snapshot older than the reshard, "
                       "its keys are outdated copies: send it CLUSTER SETSLOT SLOT STABLE for "
                       "each such slot, and wait until it lists the present owner. If the slot was "
                       f"really moving there, add --slot SLOT --to {destination}.")


def may_have_marked_itself(snapshot, move):
    """An older server that starts with keys in the slots of another master imports those slots.

    SOURCE: Redis 7.0.15, verifyClusterConfigWithData in src/cluster.c.
    """
    info = snapshot.infos[move.destination]
    if is_at_least(info, 8, 4) or not info.get("valkey_version", "7.").startswith("7."):
        return False
    if "cmdstat_restore-asking" in info:  # It has received keys since its start.
        return False
    slots = set(snapshot.views[move.destination].importing)
    slots -= {slot for view in snapshot.views.values() for slot in view.migrating}
    return move.slot in slots and (len(slots) > 1 or snapshot.has_keys(move.destination, move.slot))


def check_replicas(snapshot, move):
    """Raises Obstacle if a replica of either side would miss the moved keys."""

    def get_version(node):
        return snapshot.infos[node].get("valkey_version") or snapshot.infos[node]["redis_version"]

    for node in snapshot.views:
        master = snapshot.own(node).master
        if master not in (move.source, move.destination):
            continue
        if get_version(node) != get_version(master):
            raise Obstacle(f"{snapshot.name(node)} has version {get_version(node)}, and its master "
                           f"{snapshot.name(master)} has {get_version(master)}.",
                           "Finish the upgrade first, because an older replica drops moved keys.")
        if snapshot.infos[node].get("master_link_status") != "up":
            raise Obstacle(f"{snapshot.name(node)} is not in sync with {snapshot.name(master)}.",
                           "Run this script again when it reports master_link_status:up.")


def list_conflicts(snapshot, move):
    """Returns the database and the name of each listed key that both sides have."""
    if not move.needs_migration:
        return []
    copies = snapshot.keys[move.destination, move.slot] or {}
    return [(database, key) for database, keys in snapshot.keys[move.source, move.slot].items()
            for key in sorted(keys & copies.get(database, set()))]


# ---- The replies ---------------------------------------------------------------------------------


@dataclass
class Node:
    """One line of CLUSTER NODES."""

    host: str
    port: int
    is_master: bool
    master: str  # the ID of its master, or "-"
    epoch: int
    is_failed: bool
    is_suspected: bool

    @property
    def address(self):
        return f"{self.host}:{self.port}"


@dataclass
class View:
    """The reply of one node to CLUSTER NODES."""

    me: str = ""
    nodes: dict = field(default_factory=dict)  # ID -> Node
    owners: list = field(default_factory=lambda: [None] * SLOTS)  # slot -> ID or None
    migrating: dict = field(default_factory=dict)  # slot -> destination
    importing: dict = field(default_factory=dict)  # slot -> source


def parse_view(reply):
    view = View()
    for line in reply.decode(errors="replace").splitlines():
        node, address, flags, master, _, _, epoch, _, *columns = line.split()
        flags = flags.split(",")
        if "handshake" in flags:  # It has no slots, and its ID is provisional.
            continue
        if "myself" in flags:
            view.me = node
        host, _, port = re.split("[@,]", address)[0].rpartition(":")
        view.nodes[node] = Node(host, int(port), "master" in flags, master, int(epoch),
                                is_failed="fail" in flags or "noaddr" in flags,
                                is_suspected="fail?" in flags)
        for column in columns:
            if mark := re.fullmatch(r"\[(\d+)-([<>])-(\w+)]", column):
                (view.migrating if mark[2] == ">" else view.importing)[int(mark[1])] = mark[3]
            else:
                slots = parse_slots(column)
                view.owners[slots.start : slots.stop] = [node] * len(slots)
    return view


def parse_slots(text):
    """Returns the range for "7" or "7-9". Raises ValueError for any other text."""
    match = re.fullmatch(r"(\d+)(?:-(\d+))?", text)
    if not match or not int(match[1]) <= int(match[2] or match[1]) < SLOTS:
        raise ValueError(f"'{text}' is not a slot from 0 to {SLOTS - 1}, or a range of them")
    return range(int(match[1]), int(match[2] or match[1]) + 1)


def parse_info(reply):
    lines = reply.decode(errors="replace").splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


def list_databases(info):
    """Returns the numbers of the databases that have keys."""
    return sorted(int(name[2:]) for name in info if re.fullmatch(r"db\d+", name))


def is_at_least(info, *version):
    """Compares with a version of Redis. Every Valkey reports 7.2.4."""
    return tuple(map(int, info["redis_version"].split("."))) >= version


@dataclass
class Snapshot:
    """The replies of the running nodes. Cluster.read_views() sets only the first two members."""

    views: dict  # ID -> View
    errors: dict  # ID -> why that node has not replied
    infos: dict = field(default_factory=dict)  # ID -> fields of INFO
    node_timeout: int = 2000  # ms; if it is unknown, a short one is the safe guess
    shards: list = None  # sets of IDs; None if no node has failed or the servers have no shard IDs
    # (master, slot) -> database -> set of key names. A database is absent if the master cannot
    # select it, and an entry is None if the master hides its keys.
    keys: dict = field(default_factory=dict)

    def own(self, node):
        """Returns what a running node says about itself."""
        return self.views[node].nodes[node]

    def list_masters(self):
        return sorted((node for node in self.views if self.own(node).is_master), key=self.name)

    def list_entries(self, node):
        """Returns what the other nodes say about a node, followed by what it says itself."""
        views = sorted(self.views.values(), key=lambda view: view.me == node)
        return [view.nodes[node] for view in views if node in view.nodes]

    def name(self, node):
        entries = self.list_entries(node)
        address = entries[0].address if entries and entries[0].host else node
        return address if node in self.views else f"{address} (down)"

    def names(self, nodes):
        return " and ".join(sorted(map(self.name, nodes)))

    def find_claimant(self, slot):
        """Returns the running master that lists itself as the owner, or None."""
        return next((node for node, view in self.views.items()
                     if view.owners[slot] == node and self.own(node).is_master), None)

    def find_master(self, node):
        """Returns the running master of a node's shard, or None if the replies show none."""
        for _ in range(len(self.views) + 1):  # A replica can have replicas.
            entries = self.list_entries(node)
            if not entries or entries[-1].is_master:
                break
            node = entries[-1].master
        shard = {node}
        if node not in self.views:
            shard = next((each for each in self.shards or [] if node in each), shard)
        masters = [each for each in shard if each in self.views and self.own(each).is_master]
        return masters[0] if len(masters) == 1 else None

    def list_interrupted_slots(self):
        """Returns the slots that are open, or on whose owner the nodes do not agree."""
        views, masters = self.views.values(), set(self.list_masters())
        slots = {slot for view in views for slot in [*view.migrating, *view.importing]}
        for slot, owners in enumerate(zip(*(view.owners for view in views))):
            if len(set(owners)) > 1 or owners[0] not in masters:
                slots.add(slot)
        return sorted(slots)

    def list_unclaimed_slots(self, node):
        """Returns the slots that some view assigns to a node, and that no running master claims."""
        slots = {slot for view in self.views.values()
                 for slot, owner in enumerate(view.owners) if owner == node}
        return {slot for slot in slots if not self.find_claimant(slot)}

    def has_keys(self, master, slot):
        """Returns None if the master hides them."""
        keys = self.keys[master, slot]
        return None if keys is None else any(keys.values())


def find_instability(snapshot):
    """Returns why gossip or a failover has yet to end, as a clause and the next step, or None."""
    name, views = snapshot.name, snapshot.views
    check_links = "Check that all nodes can reach each other, and that you can reach them."
    for viewer, view in views.items():
        for node in sorted(views.keys() - view.nodes.keys()):
            return f"{name(viewer)} does not know {name(node)}", check_links
        for node, listed in view.nodes.items():
            if node in views:
                own = snapshot.own(node)
                if (listed.is_failed or listed.is_suspected or listed.master != own.master
                        or listed.is_master != own.is_master
                        or (own.is_master and listed.epoch < own.epoch)):
                    return f"{name(viewer)} has an outdated view of {name(node)}", check_links
            elif not listed.is_failed:
                return (f"{listed.address} does not reply ({snapshot.errors[node]}), but "
                        f"{name(viewer)} has not flagged it as failed",
                        f"{check_links} {MASTER_IS_DOWN}")
            elif snapshot.own(viewer).master == node:
                return f"{name(viewer)} is still a replica of {name(node)}", MASTER_IS_DOWN
    claims, epochs = {}, {}
    for master in snapshot.list_masters():
        # The end of a collision gives one of the two a greater epoch, at any moment.
        if (other := epochs.setdefault(snapshot.own(master).epoch, master)) != master:
            return f"{name(other)} and {name(master)} have the same config epoch", check_links
        for slot, owner in enumerate(views[master].owners):
            if owner == master and (other := claims.setdefault(slot, master)) != master:
                return f"{name(other)} and {name(master)} both claim slot {slot}", check_links
    return None


class Connection(redis.Connection):
    """A connection that never repeats a command. It verifies TLS as redis-cli does."""

    def __init__(self, host, port, options):
        resp2 = {"protocol": 2} if redis.VERSION[0] >= 5 else {}
        super().__init__(host=host, port=port, username=options.user, password=options.password,
                         socket_timeout=REPLY_SECONDS, **resp2)
        self.options, self.selected = options, 0

    def _connect(self):
        plain, context = super()._connect(), self.options.tls_context
        return context.wrap_socket(plain, server_hostname=self.options.sni) if context else plain

    def call_all(self, commands, seconds=REPLY_SECONDS):
        """Sends commands in a pipeline. Returns their replies, with an error as an exception."""
        self.send_packed_command(self.pack_commands(commands))
        replies = []
        for _ in commands:
            if not self.can_read(timeout=seconds):
                raise redis.TimeoutError(f"no reply within {seconds} s")
            try:
                replies.append(self.read_response())
            except redis.ResponseError as error:
                replies.append(error)
        return replies

    def call(self, *command):
        (reply,) = self.call_all([command])
        if isinstance(reply, Exception):
            raise reply
        return reply


class CommandError(Stop):
    ADVICE = {
        "IOERR": "Check that it can connect to that address. A key must move within half of "
                 "cluster-node-timeout, or within 1 s if this user may not run CONFIG GET.",
        "NOREPLICAS": "One of its replicas is connected, but does not reply. End that process.",
    }

    def __init__(self, name, command, error):
        words = itertools.takewhile(lambda word: isinstance(word, (str, int)), command)
        super().__init__(f"{name} has failed at {' '.join(map(str, words))}: {error}",
                         self.ADVICE.get(str(error).partition(" ")[0], "Remove the cause."))
        self.error = error


class Cluster:
    """The connections to the running nodes."""

    def __init__(self, options):
        self.options = options
        self.connections, self.errors = {}, {}  # by ID
        self.addresses = {}  # by ID: host and port
        connection, view = self.connect(*options.node)
        self.connections[view.me], self.addresses[view.me] = connection, options.node

    def connect(self, host, port):
        """Returns a connection to an address that the user has given, and the view there."""
        connection = Connection(host, port, self.options)
        try:
            return connection, parse_view(connection.call("CLUSTER", "NODES"))
        except redis.RedisError as error:
            raise Stop(f"Cannot read CLUSTER NODES from {host}:{port}: {error}",
                       "Check the address, the credentials and the TLS options. If that node is "
                       "down, name another.") from error

    def call_all(self, node, commands, database=None, seconds=REPLY_SECONDS, may_fail=False):
        """Raises CommandError if the node does not reply or, without may_fail, replies an error."""
        name = "%s:%d" % self.addresses[node]
        try:
            if not (connection := self.connections.get(node)):
                raise redis.ConnectionError(self.errors[node])
            if database not in (None, connection.selected):
                connection.call("SELECT", database)
                connection.selected = database
            replies = connection.call_all(commands, seconds)
        except redis.RedisError as error:
            raise CommandError(name, commands[-1], error) from error
        for command, reply in zip(commands, replies):
            if isinstance(reply, Exception) and not may_fail:
                raise CommandError(name, command, reply)
        return replies

    def call(self, node, *command, **options):
        return self.call_all(node, [command], **options)[0]

    def read_info(self, node, section):
        return parse_info(self.call(node, "INFO", section))

    def read_view(self, node):
        """Returns None, and sets self.errors[node], if that node is not running."""
        try:
            if node not in self.connections:
                self.connections[node] = Connection(*self.addresses[node], self.options)
            view = parse_view(self.call(node, "CLUSTER", "NODES"))
            if view.me == node:
                return view
            self.errors[node] = "another node has its address"
        except CommandError as failure:
            is_down = isinstance(failure.error, (redis.ConnectionError, redis.TimeoutError))
            if not is_down or isinstance(failure.error, redis.AuthenticationError):
                raise
            self.errors[node] = " ".join(str(failure.error).split()).rstrip(".")
        self.connections.pop(node).disconnect()
        return None

    def read_views(self):
        """Queries every node that some view lists, except those that are known to be down."""
        views, seen = {}, set(self.connections)
        pending = collections.deque(self.connections)
        while pending:
            if not (view := self.read_view(pending.popleft())):
                continue
            views[view.me] = view
            for node, listed in view.nodes.items():
                if node not in seen and not (listed.is_failed and node in self.errors):
                    seen.add(node)
                    pending.append(node)
                    self.addresses[node] = listed.host, listed.port
        if not views:
            raise Stop("No node replies any more.", "Run this script again when one does.")
        return Snapshot(views, dict(self.errors))

    def read_shards(self, snapshot):
        """Only shard IDs, from Redis 7.2 on, tell which master has replaced a failed one."""
        if not snapshot.errors or not all(is_at_least(i, 7, 2) for i in snapshot.infos.values()):
            return None

        def get(pairs, name):
            return pairs[2 * pairs[::2].index(name) + 1]

        reply = self.call(next(iter(snapshot.views)), "CLUSTER", "SHARDS")
        return [{get(node, b"id").decode() for node in get(shard, b"nodes")} for shard in reply]

    def read_keys(self, snapshot, slots):
        """Returns Snapshot.keys for these slots."""
        masters = snapshot.list_masters()
        databases = {0}.union(*(list_databases(snapshot.infos[master]) for master in masters))
        keys = {}
        for master in masters:
            view = snapshot.views[master]
            # SOURCE: Redis 8.8, clusterCanAccessKeysInSlot in src/cluster.c.
            visible = [slot for slot in slots if view.owners[slot] == master
                       or slot in view.importing or not is_at_least(snapshot.infos[master], 8, 4)]
            keys.update({(master, slot): None for slot in slots})
            keys.update({(master, slot): {} for slot in visible})
            commands = [("CLUSTER", "GETKEYSINSLOT", slot, MAX_LISTED_KEYS) for slot in visible]
            for database in sorted(databases) if visible else []:
                try:
                    replies = self.call_all(master, commands, database)
                except CommandError as failure:
                    if re.search("DB index is out of range|SELECT is not allowed", str(failure)):
                        continue
                    raise
                for slot, names in zip(visible, replies):
                    keys[master, slot][database] = set(names)
        return keys

    def read_sizes(self, node, database, keys):
        """Returns bytes. A key whose size is unknown counts as large."""
        commands = [("MEMORY", "USAGE", key) for key in keys]
        replies = self.call_all(node, commands, database, may_fail=True) if keys else []
        return [size if isinstance(size, int) else BYTES_PER_MIGRATE for size in replies]

    def read_setting(self, node, name):
        """Returns bytes, or None if CONFIG GET is not available."""
        reply = self.call(node, "CONFIG", "GET", name, may_fail=True)
        return reply[1] if reply and isinstance(reply, list) else None

    def wait(self, find_problem=lambda snapshot: None):
        """Returns the views once they are stable and find_problem() returns None for them."""
        start, slept, pause, is_reported = time.monotonic(), 0, 0.01, False
        while True:
            snapshot = self.read_views()
            problem, advice = find_instability(snapshot) or (find_problem(snapshot), (
                "Look at CLUSTER NODES and the log of that node. A former owner keeps a slot open "
                f"as long as it has keys of it. {STRAY_KEYS}"))
            if not problem:
                return snapshot
            waited = max(slept, time.monotonic() - start)  # A simulated sleep takes no time.
            if waited >= WAIT_SECONDS:
                raise Stop(f"After {WAIT_SECONDS} s, {problem}.", advice)
            if waited >= 1 and not is_reported:
                report_paragraphs(f"Waiting for up to {WAIT_SECONDS} s, because {problem}.",
                                  file=sys.stderr)
                is_reported = True
            time.sleep(pause)
            slept, pause = slept + pause, min(2 * pause, 1)

    def find_down_node(self, nodes, snapshot):
        """Returns which of these nodes replies CLUSTERDOWN, as a clause, or None."""
        for node in nodes:
            if parse_info(self.call(node, "CLUSTER", "INFO"))["cluster_state"] != "ok":
                return f"{snapshot.name(node)} reports cluster_state:fail"
        return None


# ---- The command line ----------------------------------------------------------------------------

ESCAPES = {byte: f"\\x{byte:02x}" for byte in range(256)
           if not 32 <= byte < 127 or chr(byte) in '"\\'}
UNMARKED_MOVES = (
    "This script cannot see a move that has left no mark, as after two failovers or CLUSTER "
    "FORGET. If keys are missing, add --slot and --to for the slot at which the reshard stopped.")


def quote(data):
    """Returns bytes as an argument for redis-cli."""
    return '"' + data.decode("latin-1").translate(ESCAPES) + '"'


def format_key(database, key):
    return quote(key) + (f" in database {database}" if database else "")


def format_count(count, noun):
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


def format_slots(slots):
    """Returns "slot 7" or "slots 0-5, 7"."""
    slots, ranges = sorted(slots), []
    for _, group in itertools.groupby(enumerate(slots), lambda pair: pair[1] - pair[0]):
        first, *rest = (slot for _, slot in group)
        ranges.append(f"{first}-{rest[-1]}" if rest else str(first))
    return ("slot " if len(slots) == 1 else "slots ") + ", ".join(ranges)


def report(text="", file=None):
    """Prints a line. Text from the servers must not control the terminal."""
    print(re.sub(r"[^\n -~]", "?", text), file=file, flush=True)


def report_paragraphs(*paragraphs, file=None):
    filled = (textwrap.fill(text, 80, break_on_hyphens=False, break_long_words=False)
              for text in paragraphs)
    report("\n\n".join(filled), file)


def report_move(snapshot, move):
    slot, name = move.slot, snapshot.name
    state = (f"is to move from {name(move.owner)} to" if move.needs_migration
             else "has moved to" if move.owner else "has no owner, and is to go to")
    report(f"\nSlot {slot} {state} {name(move.destination)}.")
    for node in sorted(snapshot.views, key=name):
        view, facts = snapshot.views[node], []
        if view.owners[slot] != move.owner:
            owner = view.owners[slot]
            facts.append(f"lists {name(owner) if owner else 'no node'} as the owner")
        if slot in view.migrating:
            facts.append(f"migrates it to {name(view.migrating[slot])}")
        if slot in view.importing:
            facts.append(f"imports it from {name(view.importing[slot])}")
        if (keys := snapshot.keys.get((node, slot), {})) is None:
            facts.append("hides its keys of this slot, so their number is unknown")
        elif any(keys.values()) or node in (move.source, move.destination):
            is_complete = all(len(names) < MAX_LISTED_KEYS for names in keys.values())
            count = format_count(sum(map(len, keys.values())), "key")
            facts.append(f"has {count}" if is_complete else f"has at least {count}")
        if facts:
            role = "" if snapshot.own(node).is_master else ", a replica,"
            report(f"  {name(node)}{role} {', '.join(facts)}")
    if conflicts := list_conflicts(snapshot, move):
        report(f"  Keys that both sides have: {len(conflicts):,}")
    elif move.needs_migration and snapshot.has_keys(move.destination, slot) is None:
        report("  Keys that both sides have: unknown")


def list_notes(snapshot, moves):
    """Returns what the user must know and this script cannot check."""
    notes = []
    if None in snapshot.keys.values():
        notes.append("Before any other change, --apply looks at the hidden keys, with SETSLOT "
                     "IMPORTING and STABLE in one transaction. It may then refuse.")
    is_valkey = any("valkey_version" in info for info in snapshot.infos.values())
    failed = [node for node in snapshot.errors.keys() - snapshot.views.keys()
              if any(listed.is_master for listed in snapshot.list_entries(node))]
    if is_valkey and failed and moves:
        notes.append(f"If the destination was {snapshot.names(failed)}, let it rejoin as a replica "
                     "before --apply, or never start it again with its nodes.conf. It could undo "
                     "its failover.")
    return notes + [UNMARKED_MOVES]


def report_plan(snapshot, moves, steps):
    interrupted = snapshot.list_interrupted_slots()
    found = {move.slot for move in moves
             if move.slot in interrupted or snapshot.has_keys(move.destination, move.slot)}
    headline = f"The move of {format_slots(found)} is unfinished. " if found else ""
    if named := {move.slot for move in moves} - found:
        headline += (f"Only --apply can tell whether {format_slots(named)} had begun to move, "
                     "because the destination hides its keys. ")
    report_paragraphs(headline + "Nothing was changed.")
    for move in moves:
        report_move(snapshot, move)
    report("\nWith --apply, this script would send:")
    for step in steps:
        report("  " + step.describe(snapshot))
    if conflicts := [key for move in moves for key in list_conflicts(snapshot, move)]:
        report("\nIt would save the destination's copy of these keys, and then replace it:")
        for database, key in conflicts:
            report("  " + format_key(database, key))
    report()
    report_paragraphs(*list_notes(snapshot, moves))


def find_requests(cluster, snapshot):
    """Returns the slots of each --slot, with the ID of the master that its --to names."""
    requests = {}
    for slots, text in zip(cluster.options.slot, cluster.options.to):
        node = next((node for node in snapshot.views if text in (node, snapshot.name(node))), None)
        if not node and ":" in text:  # It may be another name of the host, such as localhost.
            node = cluster.connect(*parse_address(text))[1].me
        if node in snapshot.views and (master := snapshot.find_master(node)) not in (node, None):
            raise Stop(f"--to {text} is now a replica of {snapshot.name(master)}.",
                       "If the slot was moving to that shard, name its master.")
        if node not in snapshot.list_masters():
            raise Stop(f"--to {text} is not a running master of this cluster.",
                       f"The masters are {snapshot.names(snapshot.list_masters())}.")
        for slot in slots:
            if requests.setdefault(slot, node) != node:
                raise Stop(f"Slot {slot} has two destinations.", "Give one --to for it.")
    return requests


def inspect(cluster):
    """Returns a Snapshot with the keys of the interrupted and the requested slots, and requests."""

    def count_changes(info):
        names = ("cmdstat_migrate", "cmdstat_cluster|setslot")
        return [info.get(name, "").split(",")[0] for name in names]

    for _ in range(10):
        snapshot = cluster.wait()
        snapshot.infos = {node: cluster.read_info(node, "all") for node in snapshot.views}
        snapshot.shards = cluster.read_shards(snapshot)
        if timeout := cluster.read_setting(next(iter(snapshot.views)), "cluster-node-timeout"):
            snapshot.node_timeout = int(timeout)
        requests = find_requests(cluster, snapshot)
        check_failed_shards(snapshot)
        slots = sorted({*snapshot.list_interrupted_slots(), *requests})
        snapshot.keys = cluster.read_keys(snapshot, slots)
        # The replies are from different instants. They count only if nothing changes meanwhile.
        time.sleep(0.1)
        for master in snapshot.list_masters():
            before, after = snapshot.infos[master], cluster.read_info(master, "commandstats")
            if count_changes(before) != count_changes(after):
                raise Stop(f"Another program is moving slots on {snapshot.name(master)}.",
                           "Let the reshard finish, or end its process.")
        if cluster.read_views().views == snapshot.views:
            return snapshot, requests
    raise Stop("The nodes' views keep changing.", "Run this script again when they are stable.")


def verify(cluster, moves):
    """Returns the views once all running nodes agree, no slot is open, and the cluster is up."""

    def find_problem(snapshot):
        for slot in snapshot.list_interrupted_slots():
            for node, view in snapshot.views.items():
                if slot in view.migrating or slot in view.importing:
                    return f"slot {slot} is open on {snapshot.name(node)}"
            return f"the nodes do not agree on a running owner of slot {slot}"
        owners = AwaitOwner({move.slot: move.destination for move in moves})
        return owners.find_problem(snapshot) or cluster.find_down_node(snapshot.views, snapshot)

    return cluster.wait(find_problem)


def describe_health(snapshot):
    return (f"All {len(snapshot.views)} running nodes agree on the owners, no slot is open, and "
            "the cluster is up.")


def prepare(cluster):
    """Returns the snapshot, the moves and the steps. It leaves the cluster as it is."""
    snapshot, requests = inspect(cluster)
    moves = find_moves(snapshot, requests)
    if cluster.options.apply:
        if moves and not os.access(".", os.W_OK | os.R_OK):
            raise Stop("The working directory is not writable.",
                       "Run this script in one in which it can save the keys that it replaces.")
        snapshot.keys.update(read_hidden_keys(cluster, snapshot))
        moves = find_moves(snapshot, requests)
    return snapshot, moves, make_plan(snapshot, moves)


def report_no_move(cluster, snapshot):
    headline = "No interrupted move was found."
    if named := {slot for _, slot in snapshot.keys}:
        headline = f"The node of --to already owns {format_slots(named)}."
    report_paragraphs(f"{headline} Nothing was changed.", describe_health(verify(cluster, [])),
                      *list_notes(snapshot, []))


def apply(cluster, snapshot, moves, steps):
    report(f"Finishing the move of {format_slots(move.slot for move in moves)}.")
    for move in moves:
        report_move(snapshot, move)
    report()
    backup = Backup()
    try:
        for step in steps:
            report("  " + step.describe(snapshot))
            step.run(cluster, backup)
        result = verify(cluster, moves)
    finally:
        if backup.count:
            report(f"\nSaved {format_count(backup.count, 'key')} in {backup.path}")
            report(f'To decide about them, see "Keys that both sides have" in {GUIDE}.')
    report()
    report_paragraphs(f"Done. {describe_health(result)}", UNMARKED_MOVES)


def describe_next_run(snapshot, moves):
    slots = collections.defaultdict(list)
    for move in moves:
        slots[snapshot.name(move.destination)].append(move.slot)
    targets = " and ".join(f"{format_slots(each)} to {name}" for name, each in slots.items())
    return (f"Then run this script again. It was moving {targets}. A failover can erase the marks "
            "of a move, so after one, name it with --slot and --to.")


def parse_address(text):
    match = re.fullmatch(r"\[?(.+?)]?:(\d+)", text)
    if not match or not 0 < int(match[2]) < 65536:
        raise ValueError(f"'{text}' is not HOST:PORT")
    return match[1], int(match[2])


def make_tls_context(options):
    """Like redis-cli, verifies the chain of a certificate but not its host name."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    if options.insecure:
        context.verify_mode = ssl.CERT_NONE
    elif options.cacert or options.cacertdir:
        context.load_verify_locations(options.cacert, options.cacertdir)
    else:
        context.load_default_certs()
    if options.cert:
        context.load_cert_chain(options.cert, options.key)
    return context


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False, add_help=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("node", metavar="HOST:PORT", help="any running node of the cluster")
    add("--help", action="help", help="print this help")  # In redis-cli, -h is the host.
    add("--apply", action="store_true", help="send the commands")
    add("--slot", action="append", default=[], metavar="N[-M]",
        help="a slot or a range whose move the views do not determine")
    add("--to", action="append", default=[], metavar="NODE",
        help="address or ID of its destination's present master; the pair can be repeated")
    add = parser.add_argument_group("as in redis-cli").add_argument
    add("--user", help="ACL user name")
    add("-a", "--pass", dest="password", help="password (default: REDISCLI_AUTH or VALKEYCLI_AUTH)",
        default=os.environ.get("REDISCLI_AUTH") or os.environ.get("VALKEYCLI_AUTH") or None)
    add("--askpass", action="store_true", help="read the password from the terminal")
    add("--tls", action="store_true", help="connect with TLS")
    add("--cacert", metavar="FILE", help="trusted certificates (default: those of the system)")
    add("--cacertdir", metavar="DIR", help="directory of trusted certificates")
    add("--cert", metavar="FILE", help="client certificate")
    add("--key", metavar="FILE", help="its private key")
    add("--sni", metavar="HOST", help="server name indication")
    add("--insecure", action="store_true", help="do not verify the servers' certificates")
    options = parser.parse_args()
    if len(options.slot) != len(options.to):
        parser.error("each --slot needs one --to")
    if options.askpass:
        options.password = getpass.getpass()
    if options.user and options.password is None:
        parser.error("--user needs a password")
    for name in ("cacert", "cacertdir", "cert", "key", "sni", "insecure"):
        if getattr(options, name) and not options.tls:
            parser.error(f"--{name} needs --tls")
    if options.key and not options.cert:
        parser.error("--key needs --cert")
    try:
        options.node, options.slot = parse_address(options.node), [*map(parse_slots, options.slot)]
        options.tls_context = make_tls_context(options) if options.tls else None
    except OSError as error:
        parser.error(f"cannot load --cacert, --cert or --key: {error}")
    except ValueError as error:
        parser.error(str(error))
    return options


def main():
    options = parse_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    headline, status, next_run = "Stopped. Nothing was changed.", 2, []
    try:
        cluster = Cluster(options)
        snapshot, moves, steps = prepare(cluster)
        if not moves:
            report_no_move(cluster, snapshot)
        elif not options.apply:
            report_plan(snapshot, moves, steps)
        else:
            headline, status = "\nStopped halfway. The repair is not complete.", 1
            next_run = [describe_next_run(snapshot, moves)]
            apply(cluster, snapshot, moves, steps)
        return 0
    except Stop as stop:
        reasons = stop.args
    except KeyboardInterrupt:
        reasons = ["This script was interrupted."]
    except (OSError, ValueError) as error:  # The disk is full, or a reply is malformed.
        reasons = [str(error)]
    report(headline + "\n", sys.stderr)
    report_paragraphs(*reasons, *next_run, file=sys.stderr)
    return status


if __name__ == "__main__":
    sys.exit(main())

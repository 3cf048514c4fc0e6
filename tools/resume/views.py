"""The replies of the nodes as values, and what follows from them alone."""

import enum
import re
from dataclasses import dataclass, field

SLOTS = 16384
# A replica starts its election at most 1 s after its master has failed, plus 1 s for each replica
# with more data. SOURCE: Redis 7.0.15, clusterHandleSlaveFailover in src/cluster.c.
ELECTION_SECONDS = 10
CHECK_LINKS = "Check that all nodes can reach each other, and that you can reach them."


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
    pong_received: int = field(compare=False)  # ms on the viewer's clock, or 0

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
        node, address, flags, master, _, pong, epoch, _, *columns = line.split()
        flags = flags.split(",")
        if "handshake" in flags:  # It has no slots, and its ID is provisional.
            continue
        if "myself" in flags:
            view.me = node
        host, _, port = re.split("[@,]", address)[0].rpartition(":")
        view.nodes[node] = Node(host, int(port), "master" in flags, master, int(epoch),
                                is_failed="fail" in flags or "noaddr" in flags,
                                is_suspected="fail?" in flags, pong_received=int(pong))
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


def parse_map(reply):
    """Returns a dict for an array of names and values."""
    return {name.decode(): value for name, value in zip(reply[::2], reply[1::2])}


def list_links(info):
    """Returns the fields of each replica that is connected to a master."""
    return [dict(pair.split("=", 1) for pair in value.split(","))
            for name, value in info.items() if re.fullmatch(r"slave\d+", name)]


def count_keys(info):
    """Returns the number of keys in each database that has some. DBSIZE can omit hidden keys."""
    return {int(name[2:]): int(re.match(r"keys=(\d+)", value)[1])
            for name, value in info.items() if re.fullmatch(r"db\d+", name)}


def is_at_least(info, *version):
    """Compares with a version of Redis. Every Valkey reports 7.2.4."""
    return tuple(map(int, info["redis_version"].split("."))) >= version


def is_valkey_8(info):
    """Returns whether a server is Valkey 8.0 or later."""
    return not info.get("valkey_version", "7.").startswith("7.")


def hides_keys(info):
    """Returns whether a node hides its keys of the slots that it neither owns nor imports.

    SOURCE: Redis 8.8, clusterCanAccessKeysInSlot in src/cluster.c.
    """
    return is_at_least(info, 8, 4)


def was_promoted(info):
    """Returns whether a master has been a replica since its start."""
    return bool(info.get("master_replid2", "").strip("0"))


def has_executed(info: dict, command: str) -> bool:
    """A command that has only been rejected also has statistics."""
    return not info.get(f"cmdstat_{command}", "calls=0,").startswith("calls=0,")


def has_received_keys(info: dict) -> bool:
    """Returns whether a MIGRATE has reached a node since its start, or its master of that time."""
    return has_executed(info, "restore-asking")


def get_version(info: dict) -> str:
    return info.get("valkey_version") or info["redis_version"]


def get_product(info):
    """Returns the first part of the names of the server and its command-line client."""
    return "valkey" if "valkey_version" in info else "redis"


class Absence(enum.Enum):
    """Why a node has given no view. The value continues a sentence about that node."""

    REFUSED = "refuses connections"
    DISPLACED = "has lost its address to another node"
    LOADING = "is loading its data"
    BUSY = "is busy with a script"
    SILENT = "does not reply"


RUNNING = (Absence.LOADING, Absence.BUSY)  # The node has replied, but with an error.


@dataclass
class SlotSize:
    """The estimated bytes of the keys that the owner has in a slot."""

    total: int = 0
    largest: int = 0


@dataclass
class Snapshot:
    """The replies of the running nodes. Cluster.read_views() sets only the first two members."""

    views: dict  # ID -> View
    absent: dict  # ID -> Absence
    infos: dict = field(default_factory=dict)  # ID -> fields of INFO
    shards: list = None  # sets of IDs; None if no node is absent or the servers have no shard IDs
    # (master, slot) -> database -> set of key names. A database is absent if the master cannot
    # select it, and an entry is None if the master hides its keys.
    keys: dict = field(default_factory=dict)
    node_timeout: int = None  # the least of the masters, in ms; None if CONFIG GET is not available
    min_replicas: dict = field(default_factory=dict)  # master -> min-replicas-to-write, if not 0
    sizes: dict = field(default_factory=dict)  # slot -> SlotSize, if they can exceed a limit
    size_limits: dict = field(default_factory=dict)  # master -> setting -> bytes of a payload
    ports: dict = field(default_factory=dict)  # master -> the result of read_ports()
    gone: set = field(default_factory=set)  # the nodes of --gone

    @property
    def safe_delay(self):
        """The milliseconds for which a master can be silent without any risk of a failover."""
        return (self.node_timeout or 0) // 2 or 1000

    def find_lifetime(self, master):
        """Returns safe_delay, or None if the master lacks CLIENT KILL MAXAGE to enforce it."""
        info = self.infos[master]
        return self.safe_delay if is_at_least(info, 7, 4) or is_valkey_8(info) else None

    def own(self, node):
        """Returns what a running node says about itself."""
        return self.views[node].nodes[node]

    def list_masters(self):
        return sorted((node for node in self.views if self.own(node).is_master), key=self.name)

    def list_entries(self, node):
        """Returns what the other nodes say about a node, followed by what it says itself."""
        views = sorted(self.views.values(), key=lambda view: view.me == node)
        return [view.nodes[node] for view in views if node in view.nodes]

    def address(self, node):
        entries = self.list_entries(node)
        return entries[0].address if entries and entries[0].host else node

    def name(self, node):
        is_running = node in self.views or self.absent.get(node) in RUNNING
        return self.address(node) + ("" if is_running else " (down)")

    def names(self, nodes):
        return " and ".join(sorted(map(self.name, nodes)))

    def format_command(self, node, *words):
        return f"{self.address(node)}> {' '.join(map(str, words))}"

    def is_down(self, node):
        """Returns whether a node does not reply, and all others have flagged it as failed."""
        return (node not in self.views and self.absent.get(node) not in RUNNING
                and all(listed.is_failed for listed in self.list_entries(node)))

    def find_claimant(self, slot):
        """Returns the running master that lists itself as the owner, or None."""
        return next((node for node, view in self.views.items()
                     if view.owners[slot] == node and self.own(node).is_master), None)

    def find_root(self, node):
        """Returns the master, running or not, that a node replicates, or else the node itself."""
        for _ in range(len(self.views) + 1):  # A replica can have replicas.
            entries = self.list_entries(node)
            if not entries or entries[-1].is_master:
                break
            node = entries[-1].master
        return node

    def list_failed_masters(self):
        """Returns the masters that are not known to run, including those that were replaced."""
        return sorted((node for node, absence in self.absent.items()
                       if absence not in RUNNING and self.find_root(node) == node), key=self.name)

    def list_replicas(self, master):
        """Returns the running and the absent nodes that replicate a master."""
        return sorted((node for node in [*self.views, *self.absent]
                       if node != master and self.find_root(node) == master), key=self.name)

    def find_shard(self, node):
        """Returns the nodes that have a node's shard ID, or else only that node."""
        return next((each for each in self.shards or [] if node in each), {node})

    def find_master(self, node):
        """Returns the running master of a node's shard, or None if the replies show none."""
        node = self.find_root(node)
        shard = {node} if node in self.views else self.find_shard(node)
        masters = [each for each in shard if each in self.views and self.own(each).is_master]
        return masters[0] if len(masters) == 1 else None

    def list_marked_destinations(self, slot):
        """Returns the nodes that import a slot, or to which some node migrates it."""
        views = self.views.values()
        return ({view.me for view in views if slot in view.importing}
                | {view.migrating[slot] for view in views if slot in view.migrating})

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

    def is_open(self, slot, source, destination):
        """Returns whether clients can reach the keys of a slot on both of these masters."""
        return (self.views[source].migrating.get(slot) == destination
                and slot in self.views[destination].importing)

    def has_keys(self, master, slot):
        """Returns None if the master hides them."""
        keys = self.keys[master, slot]
        return None if keys is None else any(keys.values())


def may_have_replaced(snapshot, master, failed):
    if snapshot.shards is not None or snapshot.find_master(failed):
        return snapshot.find_master(failed) == master
    # A promoted replica has a new config epoch, and claims all slots that it lists for its master.
    epoch = max((listed.epoch for listed in snapshot.list_entries(failed)), default=0)
    owners = snapshot.views[master].owners
    return snapshot.own(master).epoch >= epoch and all(
        owners[slot] != failed for slot in snapshot.list_unclaimed_slots(failed))


@dataclass
class Problem:
    """A state that may end by itself."""

    clause: str
    # In case it does not end. None stands for the advice of dead_masters.py.
    advice: str = "Look at CLUSTER NODES and the log of that node."
    seconds: int = None  # how long it can last if it does end, where that is known


def lacks_majority(view):
    """Returns whether a node reaches at most half of the masters that own slots."""
    voters = [view.nodes[node] for node in set(view.owners) - {None}]
    return 2 * sum(not (each.is_failed or each.is_suspected) for each in voters) <= len(voters)


def find_outdated_entry(snapshot, viewer, node):
    """Returns a Problem if one line of a view may be about to change, or None.

    The health of a replica does not matter here, so that it cannot prolong an outage.
    """
    name, listed = snapshot.name, snapshot.views[viewer].nodes[node]
    if node in snapshot.views:
        own = snapshot.own(node)
        if listed.master != own.master or listed.is_master != own.is_master or (
                own.is_master and (listed.is_failed or listed.is_suspected
                                   or listed.epoch < own.epoch)):
            return Problem(f"{name(viewer)} has an outdated view of {name(node)}", CHECK_LINKS)
    elif listed.is_suspected and listed.is_master and lacks_majority(snapshot.views[viewer]):
        return Problem("most masters do not reply, so no replica can be elected", advice=None,
                       seconds=ELECTION_SECONDS)
    elif not listed.is_failed and listed.master not in snapshot.views:
        return Problem(f"{listed.address} {snapshot.absent[node].value}, but {name(viewer)} has "
                       "not flagged it as failed", advice=None)
    elif snapshot.own(viewer).master == node:
        return Problem(f"{name(viewer)} is still a replica of {name(node)}", advice=None,
                       seconds=ELECTION_SECONDS)
    return None


def find_instability(snapshot):
    """Returns a Problem if gossip or a failover has yet to end, or None."""
    name, views = snapshot.name, snapshot.views
    for viewer, view in views.items():
        for node in sorted(views.keys() - view.nodes.keys()):
            return Problem(f"{name(viewer)} does not know {name(node)}", CHECK_LINKS)
        for node in view.nodes:
            if problem := find_outdated_entry(snapshot, viewer, node):
                return problem
    claims, epochs = {}, {}
    for master in snapshot.list_masters():
        # The end of a collision gives one of the two a greater epoch, at any moment.
        if (other := epochs.setdefault(snapshot.own(master).epoch, master)) != master:
            return Problem(f"{name(other)} and {name(master)} have the same config epoch",
                           CHECK_LINKS)
        for slot, owner in enumerate(views[master].owners):
            if owner == master and (other := claims.setdefault(slot, master)) != master:
                return Problem(f"{name(other)} and {name(master)} both claim slot {slot}",
                               CHECK_LINKS)
    return None

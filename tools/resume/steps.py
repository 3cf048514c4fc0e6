"""The steps of a plan, except for MoveKeys in keys.py.

describe() returns the line of a step. run() executes it, or raises Stop. `is_change` says whether
it can change the cluster.
"""

import re
from dataclasses import dataclass, field

import redis

from .cluster import REPLY_SECONDS, CommandError
from .stray_keys import check_stray_keys
from .text import Stop, format_slots, report
from .views import Problem, count_keys, list_links, parse_info


@dataclass
class SetSlot:
    node: str
    slot: int
    action: str
    peer: str
    lifetime: int = None  # ms, or None for no limit; for a command that can raise a config epoch
    is_change = True

    def describe(self, snapshot):
        return (snapshot.format_command(self.node, "CLUSTER SETSLOT", self.slot, self.action,
                                        self.peer) + f"  # {snapshot.name(self.peer)}")

    def send(self, cluster):
        command = ("CLUSTER", "SETSLOT", self.slot, self.action, self.peer)
        guard = self.make_guard(cluster) if self.lifetime else []
        *results, reply = cluster.call_all(self.node, [*guard, command], may_fail=True)
        if isinstance(reply, Exception):
            raise CommandError(cluster, self.node, command, reply)
        for error in (result for result in results if isinstance(result, Exception)):
            report(f"    It had no deadline, because CLIENT KILL has failed: {error}")

    def make_guard(self, cluster):
        """Returns commands that close this connection if they arrive after the lifetime.

        A frozen master that raises its epoch when it wakes up can undo its failover, and with it
        all later writes. A server ignores the rest of a pipeline once the connection is closed.
        """
        reply = cluster.call(self.node, "CLIENT", "INFO", may_fail=True)
        if not (match := isinstance(reply, bytes) and re.match(rb"id=(\d+) .*? age=(\d+)", reply)):
            report("    It has no deadline, because CLIENT INFO has failed.")
            return []
        age = int(match[2]) + max(self.lifetime // 1000, 2)  # An age counts whole seconds.
        return [("CLIENT", "KILL", "ID", int(match[1]), "MAXAGE", age, "SKIPME", "no")]

    def run(self, cluster, _backup):
        try:
            self.send(cluster)
        except CommandError as failure:
            if failure.code != "NOREPLICAS":  # of Valkey, which replicates SETSLOT first
                raise
            raise failure.advise("One of its replicas is connected, but has not acknowledged the "
                                 "command. Wait until it has caught up.") from failure


class Announce(SetSlot):
    """SETSLOT NODE that names the master that claims the slot. AwaitOwner checks the result."""

    def run(self, cluster, _backup):
        try:
            self.send(cluster)
        except CommandError as failure:
            if not isinstance(failure.error, redis.ResponseError):
                raise
            # A master that has lost its last slot becomes a replica, and refuses SETSLOT.
            if (failure.code != "NOREPLICAS"
                    and cluster.read_info(self.node, "replication")["role"] == "master"):
                raise


class Handover(SetSlot):
    """SETSLOT NODE for the destination. The former owner then deletes its keys of the slot.

    The plan may be minutes old by now, so this checks again that there are none.
    """

    def __init__(self, move, lifetime):
        super().__init__(move.destination, move.slot, "NODE", move.destination, lifetime)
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
            databases = count_keys(cluster.read_info(source, "keyspace"))
            is_ready = owner == source and slot in now.views[source].migrating and not any(
                cluster.call(source, "CLUSTER", "COUNTKEYSINSLOT", slot, database=database)
                for database in databases)
        if not is_ready:
            raise Stop(f"Slot {slot} has changed while it moved to {now.name(destination)}.",
                       "A node has failed, or another program is at work.")
        if databases and now.views[source].owners.count(source) == 1:
            self.check_last_slot(cluster, now)
        try:
            super().run(cluster, backup)
        except Stop as stop:
            if destination in cluster.connections:
                raise
            raise Stop(*stop.args, f"If {now.name(destination)} is frozen and a replica has "
                       "replaced it, end its process. It may have taken the slot just before it "
                       "froze, and could then undo the failover when it wakes up.",
                       is_master_down=stop.is_master_down) from stop

    def check_last_slot(self, cluster, snapshot):
        """A master that loses its last slot follows the new owner, and so drops its other keys."""
        source, setting = self.move.owner, "cluster-allow-replica-migration"
        # Redis ignores the setting if the new owner has no other slot.
        can_prevent = self.node in snapshot.views[self.node].owners
        if can_prevent and cluster.read_setting(source, setting) == b"no":
            return
        if not snapshot.views[source].importing:
            check_stray_keys(cluster, snapshot, [source])
        advice = ["To keep them, prevent that until the repair is done:",
                  [snapshot.format_command(source, "CONFIG SET", setting, "no")]]
        raise Stop(f"Slot {self.slot} is the last one of {snapshot.name(source)}, which may become "
                   "a replica and delete the keys that it has in slots of other masters.",
                   *advice * can_prevent)


@dataclass
class DisconnectReplicas:
    """Valkey refuses SETSLOT while a replica that has received a snapshot is still loading it.

    SOURCE: Valkey 9.1, clusterCommandSetSlot in src/cluster_legacy.c.
    """

    master: str
    is_change = True

    def describe(self, snapshot):
        return (snapshot.format_command(self.master, "CLIENT KILL TYPE replica")
                + "  # one cannot acknowledge SETSLOT; they reconnect")

    def run(self, cluster, _backup):
        cluster.call(self.master, "CLIENT", "KILL", "TYPE", "replica")


@dataclass
class AwaitOwner:
    """A move that begins before all nodes know the result of the previous one can undo it."""

    owners: dict  # slot -> ID
    is_change = False

    def describe(self, _snapshot):
        return f"wait until all nodes agree on the owner of {format_slots(self.owners)}"

    def find_problem(self, snapshot):
        for node, view in snapshot.views.items():
            for slot, owner in self.owners.items():
                if view.owners[slot] != owner:
                    return Problem(f"{snapshot.name(node)} does not list {snapshot.name(owner)} "
                                   f"as the owner of slot {slot}")
        return None

    def run(self, cluster, _backup):
        cluster.wait(self.find_problem)


@dataclass
class AwaitUp:
    """A node that is down replies CLUSTERDOWN even to MIGRATE."""

    nodes: list
    is_change = False

    def describe(self, snapshot):
        return f"wait for cluster_state:ok on {snapshot.names(self.nodes)}"

    def find_problem(self, cluster, snapshot):
        for node in self.nodes:
            if parse_info(cluster.call(node, "CLUSTER", "INFO"))["cluster_state"] != "ok":
                return Problem(f"{snapshot.name(node)} reports cluster_state:fail")
        return None

    def run(self, cluster, _backup):
        cluster.wait(lambda snapshot: self.find_problem(cluster, snapshot))


@dataclass
class AwaitReplicas:
    """Waits until each replica has all that its master had when the wait began."""

    masters: list  # None for all
    targets: dict = field(default_factory=dict)  # (master, its replication ID) -> offset
    is_change = False

    def describe(self, snapshot):
        return f"wait until the replicas of {snapshot.names(self.masters)} have caught up"

    def find_lag(self, cluster, snapshot, master, replica):
        """Returns a clause about the replica, or None."""
        expected = cluster.read_info(master, "replication")
        history = expected.get("master_replid")
        target = self.targets.setdefault((master, history), int(expected["master_repl_offset"]))
        if snapshot.is_down(replica):  # It counts while it is connected, as when it is frozen.
            # A link can have another address than its node, but a working one has no lag.
            offset = min((int(link["offset"]) for link in list_links(expected)
                          if link["state"] == "online" and int(link["lag"]) > 1), default=target)
        elif replica in snapshot.absent:
            return snapshot.absent[replica].value
        else:
            info = cluster.read_info(replica, "replication")
            if info.get("master_link_status") != "up" or info.get("master_replid") != history:
                return "is not in sync with it"
            offset = info["master_repl_offset"]
        return f"is {target - int(offset):,} bytes behind" if int(offset) < target else None

    def find_problem(self, cluster, snapshot):
        for master in self.masters or snapshot.list_masters():
            for replica in snapshot.list_replicas(master):
                if lag := self.find_lag(cluster, snapshot, master, replica):
                    return Problem(f"{snapshot.name(replica)}, a replica of "
                                   f"{snapshot.name(master)}, {lag}",
                                   "If that master failed now, keys could be lost. Wait until the "
                                   "replica has caught up. If it does not, look at its log.",
                                   REPLY_SECONDS if snapshot.is_down(replica) else None)
        return None

    def run(self, cluster, _backup):
        cluster.wait(lambda snapshot: self.find_problem(cluster, snapshot))

"""Collects the replies from which a plan is made. It leaves the cluster as it is."""

import re
import time

from .cluster import CommandError
from .hidden_keys import query_hidden_slots
from .keys import read_sizes
from .moves import check_failed_shards, find_free_memory
from .options import parse_address
from .text import Stop
from .transfer import read_ports, read_shards, read_size_limits
from .views import RUNNING, SlotSize, Snapshot, count_keys, hides_keys, is_at_least

MAX_LISTED_KEYS = 100_000  # per node, slot and database; more would block the server


def read_infos(cluster, snapshot):
    """Sets Snapshot.infos and Snapshot.shards."""
    snapshot.infos = {node: cluster.read_info(node, "all") for node in snapshot.views}
    # Only shard IDs, from Redis 7.2 on, tell which master has replaced a failed one.
    if not snapshot.absent or not all(is_at_least(info, 7, 2) for info in snapshot.infos.values()):
        return
    shards = [(viewer, {node["id"].decode() for node in shard})
              for viewer in snapshot.views for shard in read_shards(cluster, viewer) or []]
    # A shard's own nodes count first. The others may never have learned the shard of a new node.
    snapshot.shards = [shard for viewer, shard in shards if viewer in shard]
    snapshot.shards += [shard for viewer, shard in shards if viewer not in shard]
    snapshot.shards = snapshot.shards or None


def read_settings(cluster, snapshot):
    """Sets the members of a Snapshot that come from CONFIG GET."""
    masters = snapshot.list_masters()
    timeouts = [cluster.read_setting(master, "cluster-node-timeout") for master in masters]
    snapshot.node_timeout = min(map(int, filter(None, timeouts)), default=None)
    snapshot.size_limits = {master: read_size_limits(cluster, master) for master in masters}
    snapshot.ports = {master: read_ports(cluster, snapshot, master) for master in masters}
    snapshot.min_replicas = {
        master: int(cluster.read_setting(master, "min-replicas-to-write") or 1)
        for master in masters if "min_slaves_good_slaves" in snapshot.infos[master]}


def read_keys(cluster, snapshot, slots):
    """Returns Snapshot.keys for these slots."""
    masters = snapshot.list_masters()
    databases = {0}.union(*(count_keys(snapshot.infos[master]) for master in masters))
    keys = {}
    for master in masters:
        view = snapshot.views[master]
        visible = [slot for slot in slots if view.owners[slot] == master
                   or slot in view.importing or not hides_keys(snapshot.infos[master])]
        keys.update({(master, slot): None for slot in slots})
        keys.update({(master, slot): {} for slot in visible})
        commands = [("CLUSTER", "GETKEYSINSLOT", slot, MAX_LISTED_KEYS) for slot in visible]
        for database in sorted(databases) if visible else []:
            try:
                replies = cluster.call_all(master, commands, database)
            except CommandError as failure:
                if re.search("DB index is out of range|SELECT is not allowed", str(failure.error)):
                    continue
                raise
            for slot, names in zip(visible, replies):
                keys[master, slot][database] = set(names)
    return keys


def read_hidden_keys(cluster, snapshot):
    """Returns the entries of Snapshot.keys that read_keys() has left unknown. REQUIRES: --apply."""
    keys = {}
    for (master, slot), known in snapshot.keys.items():
        # Looking would end a migrating state, which may be the only sign of the move.
        if (known is None and slot not in snapshot.views[master].migrating
                and len(snapshot.list_masters()) > 1):
            (names,) = query_hidden_slots(cluster, snapshot, master, [slot], "GETKEYSINSLOT",
                                          MAX_LISTED_KEYS)
            keys[master, slot] = {0: set(names)}  # Redis Cluster has only this database.
    return keys


def may_exceed_limit(snapshot: Snapshot, owner: str, master: str) -> bool:
    """Returns whether the size of the owner's keys can matter to another master."""
    used = int(snapshot.infos[owner].get("used_memory", 0))
    return (find_free_memory(snapshot.infos[master]) is not None
            or any(limit < used for limit in snapshot.size_limits[master].values()))


def read_slot_sizes(cluster, snapshot, slots):
    """Returns Snapshot.sizes. Keys of unknown size count only when they move."""
    sizes = {}
    for slot in slots:
        if not (owner := snapshot.find_claimant(slot)) or not any(
                may_exceed_limit(snapshot, owner, master)
                for master in snapshot.list_masters() if master != owner):
            continue
        size = sizes[slot] = SlotSize()
        for database, keys in snapshot.keys[owner, slot].items():
            known = [each for each in read_sizes(cluster, owner, database, [*keys]) if each]
            if known:
                count = cluster.call(owner, "CLUSTER", "COUNTKEYSINSLOT", slot, database=database)
                size.total += sum(known) * count // len(known)
                size.largest = max(size.largest, *known)
    return sizes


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


def find_gone_nodes(snapshot: Snapshot, texts: list) -> set:
    """Returns the IDs of the nodes that --gone names."""
    down = {node for node, absence in snapshot.absent.items() if absence not in RUNNING}
    named = [{node for node in down if text in (node, snapshot.address(node))} for text in texts]
    if not all(named):
        raise Stop("--gone must name a node that is down, by its full ID or as it is shown here.",
                   f"It can be {snapshot.names(down)}." if down else "No node is down, so omit it.")
    return set().union(*named)


def inspect(cluster):
    """Returns a Snapshot with the keys of the interrupted and the requested slots, and requests."""

    def count_changes(info):
        names = ("cmdstat_migrate", "cmdstat_cluster|setslot")
        return [info.get(name, "").split(",")[0] for name in names]

    for _ in range(10):
        snapshot = cluster.wait()
        read_infos(cluster, snapshot)
        read_settings(cluster, snapshot)
        check_failed_shards(snapshot)
        requests = find_requests(cluster, snapshot)
        snapshot.gone = find_gone_nodes(snapshot, cluster.options.gone)
        slots = sorted({*snapshot.list_interrupted_slots(), *requests})
        snapshot.keys = read_keys(cluster, snapshot, slots)
        snapshot.sizes = read_slot_sizes(cluster, snapshot, slots)
        # The replies are from different instants. They count only if nothing changes meanwhile.
        time.sleep(0.1)
        for master in snapshot.list_masters():
            before, after = snapshot.infos[master], cluster.read_info(master, "commandstats")
            if count_changes(before) != count_changes(after):
                raise Stop(f"Another program is moving slots on {snapshot.name(master)}.",
                           "Let the reshard finish, or end its process.")
        if cluster.read_views().views == snapshot.views:
            return snapshot, requests
    raise Stop("The nodes' views keep changing.", "Run this program again when they are stable.")

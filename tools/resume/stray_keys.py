"""Finds the keys that a master has outside its slots, and says how to save them.

Clients cannot reach such keys. They are the moved part of a slot whose move has left no mark, or
outdated copies. Only the user can tell which, so this program neither moves nor deletes them.
"""

import collections
import shlex

from redis.crc import key_slot

from .hidden_keys import query_hidden_slots
from .text import Stop, format_count, format_slots
from .transfer import read_ports
from .views import SLOTS, count_keys, get_product, hides_keys, parse_info, parse_map

MAX_SCANNED_KEYS = 1000  # Up to this size, listing a database is cheaper than counting its slots.
SLOTS_PER_TRANSACTION = 100  # Queued commands take memory, for which a full node evicts keys.


def count_hidden_keys(cluster, snapshot, master, slots):
    """Like count_stray_keys(), for a master that hides them. Redis has only database 0."""
    info, stats = cluster.call_atomically(master, [
        ("INFO", "keyspace"), ("CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, SLOTS - 1)])
    total = count_keys(parse_info(info)).get(0, 0)
    counts = {None: total - sum(parse_map(fields)["key-count"] for _, fields in stats)}
    for first in range(0, len(slots), SLOTS_PER_TRANSACTION) if cluster.options.apply else []:
        if counts[None] <= 0:
            break
        some = slots[first : first + SLOTS_PER_TRANSACTION]
        found = query_hidden_slots(cluster, snapshot, master, some, "COUNTKEYSINSLOT")
        counts.update(zip(some, found))
        counts[None] -= sum(found)
    return counts


def count_stray_keys(cluster, snapshot, master, info, database):
    """Returns the number of keys in slots of other masters, by slot, or under None if unknown.

    Clients do not disturb this: it counts slots that they cannot reach, or all at one instant.
    """
    owners = snapshot.views[master].owners
    slots = [slot for slot in range(SLOTS) if owners[slot] != master]
    if count_keys(info)[database] <= MAX_SCANNED_KEYS:
        now, (_, keys) = cluster.call_atomically(
            master, [("INFO", "keyspace"), ("SCAN", 0, "COUNT", MAX_SCANNED_KEYS)], database)
        if len(set(keys)) == count_keys(parse_info(now)).get(database, 0):
            return collections.Counter(slot for slot in map(key_slot, set(keys))
                                       if owners[slot] != master)
    if hides_keys(info):
        return count_hidden_keys(cluster, snapshot, master, slots)
    commands = [("CLUSTER", "COUNTKEYSINSLOT", slot) for slot in slots]
    return dict(zip(slots, cluster.call_all(master, commands, database)))


def is_migrating_atomically(cluster, master):
    """During an atomic slot migration, each side has keys outside its slots for a while."""
    info = parse_info(cluster.call(master, "CLUSTER", "INFO"))
    jobs = cluster.call(master, "CLUSTER", "GETSLOTMIGRATIONS", may_fail=True)  # of Valkey
    return any(info.get(f"cluster_slot_migration_active_{name}", "0") != "0"
               for name in ("tasks", "trim_running")) or isinstance(jobs, list) and any(
        parse_map(job)["state"] not in (b"success", b"failed", b"cancelled") for job in jobs)


def check_stray_keys(cluster, snapshot, masters):
    """Raises Stop if one of these masters has keys outside its slots.

    REQUIRES: all nodes agree on the owners, and these masters import no slot.
    """
    paragraphs = []
    for master in masters:
        assert not snapshot.views[master].importing
        name, info = snapshot.name(master), cluster.read_info(master, "default")
        if count_keys(info) and is_migrating_atomically(cluster, master):
            raise Stop(f"An atomic slot migration is running on {name}.", "Let it finish.")
        counts = {(slot, database): count for database in count_keys(info) for slot, count
                  in count_stray_keys(cluster, snapshot, master, info, database).items()
                  if count > 0}
        if not counts:
            continue
        slots = sorted({slot for slot, _ in counts} - {None})
        paragraphs.append(f"{name} has {format_count(sum(counts.values()), 'key')} outside its "
                          "slots, where clients cannot reach them.")
        if not slots:
            paragraphs.append("They can be the moved part of a slot, if both sides of a reshard "
                              "have failed over. That server hides their slots. Add --apply to "
                              "find those and get advice. That run moves and deletes no such key.")
            continue
        paragraphs[-1] += f" They are in {format_slots(slots)}."
        first = slots[0]
        databases = sorted(database for slot, database in counts if slot == first)
        snapshot.ports[master] = read_ports(cluster, snapshot, master)
        paragraphs += advise_on_stray_keys(snapshot, master, info, first, databases)
        paragraphs += ["Do the same for the other slots."] * (len(slots) > 1)
    if paragraphs:
        raise Stop(*paragraphs)


def advise_on_stray_keys(snapshot, holder, info, slot, databases, destination=None,
                         is_reopened=False):
    """Returns paragraphs that say what to do with the holder's keys of a slot that has an owner.

    `destination` is the master to which the views say that the slot is moving. `is_reopened` says
    that the slot will be open on both sides, whatever the snapshot shows.
    """
    owner, view = snapshot.find_claimant(slot), snapshot.views[holder]
    paragraphs = [] if destination else [
        f"If the reshard was moving slot {slot} to {snapshot.name(holder)}, finish that move: run "
        "this program with",
        [f"--slot {slot} --to {snapshot.address(holder)} --apply"]]
    # An owner that migrates the slot refuses new keys with ASK.
    is_migrating = is_reopened or slot in snapshot.views[owner].migrating
    target = destination if destination and is_migrating else owner
    commands = [(holder, "CLUSTER SETSLOT", slot, "IMPORTING", owner)]
    if target != owner and not is_reopened and slot not in snapshot.views[target].importing:
        commands.insert(0, (target, "CLUSTER SETSLOT", slot, "IMPORTING", owner))
    # Where the port is in doubt, the user gets a choice. A wrong one moves no key.
    port = "-OR-".join(map(str, snapshot.ports[holder][target])) or "PORT-FOR-TLS-CLUSTER"
    for database in databases:
        commands += [(holder, "SELECT", database)] * (databases != [0]) + [
            (holder, "CLUSTER GETKEYSINSLOT", slot, 1000),
            (holder, "MIGRATE", view.nodes[target].host, port, '""', database, 5000,
             "KEYS KEY-THAT-YOU-NEED"),
            (holder, "ASKING"), (holder, "DEL KEY-THAT-YOU-DO-NOT-NEED")]
    commands.append((holder, "CLUSTER SETSLOT", slot, "STABLE"))
    host, _, port = snapshot.address(holder).rpartition(":")
    cli = get_product(info) + "-cli"
    return paragraphs + [
        f"{'These' if destination else 'Otherwise these'} keys are left from earlier, and only you "
        "know whether you need them. First save all keys of that node in a new file:",
        [f"$ {cli} -h {shlex.quote(host)} -p {port} --rdb NEW-FILE.rdb"],
        f"Then move the keys that you need, and delete the others. Use one session of {cli}, "
        "without -c, which would redirect DEL to the owner's copy. Each DEL needs its own ASKING. "
        "With a password, put AUTH PASSWORD or AUTH2 USER PASSWORD before KEYS. Always end with "
        "STABLE.",
        [snapshot.format_command(*command) for command in commands]]

"""Finds the interrupted moves in a Snapshot, and what prevents finishing them.

These are pure functions. `requests` maps each slot of --slot to the master of its --to.
"""

import collections
from dataclasses import dataclass

from .former_masters import advise_on_return, list_former_destinations
from .stray_keys import advise_on_stray_keys
from .text import Stop, format_slots
from .transfer import advise_on_barrier, advise_replacement
from .views import (SlotSize, get_version, has_received_keys, hides_keys, is_valkey_8,
                    may_have_replaced, was_promoted)

BYTES_PER_MIGRATE = 100_000  # The source is blocked meanwhile, so a larger key moves alone.
MEGABYTE = 2**20


class Obstacle(Stop):
    """Why one slot cannot be resumed, without its number, and paragraphs with advice."""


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


def must_reopen(snapshot, move):
    """Returns whether moved keys are out of the clients' reach, as after a failover on Redis."""
    return (move.needs_migration and not snapshot.is_open(move.slot, move.source, move.destination)
            and snapshot.has_keys(move.destination, move.slot) is not False)


def find_moves(snapshot, requests, find_barrier):
    """Returns the moves of the slots in snapshot.keys, and a Stop if no key may move, or None.

    Raises Stop if even service must not be restored: if the arguments may be wrong, or if a slot
    without an owner has no known or no safe destination. `find_barrier` takes a Move.
    """
    moves, obstacles, is_refused = [], {}, False
    interrupted = set(snapshot.list_interrupted_slots())
    for slot in sorted({slot for _, slot in snapshot.keys}):
        try:
            move = identify_move(snapshot, slot, requests.get(slot))
        except Obstacle as obstacle:
            obstacles[slot] = obstacle
            is_refused |= slot in requests or not snapshot.find_claimant(slot)
            continue
        if slot in interrupted or move.needs_migration:
            moves.append(move)
    if is_refused:
        raise combine_obstacles(obstacles)
    migrations = [move for move in moves if move.needs_migration]
    for move in migrations:
        try:
            check_databases(snapshot, move)
            check_replicas(snapshot, move)
            if barrier := find_barrier(move):
                raise Obstacle(*advise_on_barrier(snapshot, move.slot, move.source, barrier))
            check_memory(snapshot, move.destination, migrations)
            check_other_masters(snapshot, move)  # Its advice moves keys, and so needs the others.
        except Obstacle as obstacle:
            obstacles[move.slot] = obstacle
    former = list_former_destinations(snapshot, moves)
    stop = combine_obstacles(obstacles, [paragraph for each in former
                                         for paragraph in advise_on_return(snapshot, each)])
    if any(not move.owner for each in former for move in each.moves):
        raise stop
    return moves, stop if stop.args else None


def combine_obstacles(obstacles, preface=()):
    """Returns a Stop that has each reason once, with the advice for its first slot."""
    groups, paragraphs = collections.defaultdict(list), list(preface)
    for slot in sorted(obstacles):
        groups[obstacles[slot].args[0]].append(slot)
    for reason, slots in groups.items():
        subject = ("each of " if len(slots) > 1 else "") + format_slots(slots)
        first, last = obstacles[slots[0]].args, obstacles[slots[-1]].args
        paragraphs += [f"{subject.capitalize()}: {reason}", *first[1:]]
        paragraphs += ["Do the same for the other slots."] * (first != last)
    return Stop(*paragraphs, is_master_down=any(each.is_master_down for each in obstacles.values()))


# ---- Which move was it? --------------------------------------------------------------------------


def identify_move(snapshot, slot, requested):
    owner = snapshot.find_claimant(slot)
    destination = find_destination(snapshot, slot, owner, requested)
    move = Move(slot, owner, find_source(snapshot, slot, owner, destination), destination)
    if (requested or not owner) and not snapshot.list_marked_destinations(slot):
        check_other_masters(snapshot, move)  # Only the keys can show that the destination is wrong.
    check_move_has_begun(snapshot, move, bool(requested))
    return move


def check_failed_shards(snapshot):
    """Raises Stop if slots belong to a failed master that no node can have replaced."""
    for node in sorted(snapshot.absent):
        slots = snapshot.list_unclaimed_slots(node)
        if slots and not any(may_have_replaced(snapshot, master, node)
                             for master in snapshot.list_masters()):
            raise Stop(f"{snapshot.name(node)} is the owner of {format_slots(slots)}, and no "
                       "running master has replaced it.", is_master_down=True)


def ask_for_move(slot):
    return f"Name the move with --slot {slot} --to ADDRESS, the destination's present master."


def advise_on_marks(snapshot, slot, owner, destination):
    """Returns paragraphs with the commands that leave only the marks of one move, if any do."""
    commands = []
    for master in snapshot.list_masters():
        view = snapshot.views[master]
        source, target = view.importing.get(slot), view.migrating.get(slot)
        if (source and master != destination) or (target and (
                master != owner or snapshot.find_master(target) != destination)):
            commands.append((master, "CLUSTER SETSLOT", slot, "STABLE"))
        elif source and owner not in (None, master, snapshot.find_master(source)):
            commands.append((master, "CLUSTER SETSLOT", slot, "IMPORTING", owner))
    if not commands:
        return ["Correct --to if you have given it. Otherwise compare CLUSTER NODES on the nodes."]
    return [f"If the slot is to end on {snapshot.name(destination)}, correct the other nodes. This "
            "deletes no key:", [snapshot.format_command(*each) for each in commands]]


def find_destination(snapshot, slot, owner, requested):
    """Returns the running master on which the slot is to end."""
    views, named = snapshot.views.values(), snapshot.list_marked_destinations(slot)
    masters = set(map(snapshot.find_master, named)) - {None}
    target = snapshot.views[owner].migrating.get(slot) if owner else None
    if len(masters) > 1:
        likely = max(sorted(masters), key=lambda master: (
            master == requested, master == snapshot.find_master(target),
            bool(snapshot.has_keys(master, slot))))
        raise Obstacle(f"It is open towards both {snapshot.names(masters)}.",
                       *advise_on_marks(snapshot, slot, owner, likely))
    if requested and masters - {requested}:
        raise Obstacle(f"It is moving to {snapshot.names(masters)}, not to "
                       f"{snapshot.name(requested)}.", "Correct --to, or omit --slot and --to.")
    if requested or masters:
        return requested or masters.pop()
    if owner and not target:
        return owner  # The move has ended, but not all nodes know that.
    if named:
        advice = [f"Has a replica replaced it? {ask_for_move(slot)}"] * (snapshot.shards is None)
        raise Obstacle(f"It is moving to {snapshot.names(named)}, and no running master is known "
                       "to have replaced that node.", *advice, is_master_down=True)
    # A destination can be replaced before its replica learns that it has taken the slot.
    replaced = {view.owners[slot] for view in views} - {None, *snapshot.list_masters()}
    successors = set(map(snapshot.find_master, replaced))
    if len(successors) == 1 and None not in successors:
        return successors.pop()
    raise Obstacle("No master claims it, and the views do not show where it was going.",
                   ask_for_move(slot))


def check_successor(snapshot, failed, slot, destination):
    """Raises Obstacle unless there are signs that the destination has replaced a failed master."""
    if not (may_have_replaced(snapshot, destination, failed)
            and (was_promoted(snapshot.infos[destination])
                 or snapshot.has_keys(destination, slot))):
        raise Obstacle(f"Its keys may be on {snapshot.name(failed)}, and nothing shows that "
                       f"{snapshot.name(destination)} has replaced that node.",
                       "Check --to.", is_master_down=True)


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
                       *advise_on_marks(snapshot, slot, owner, destination))
    return masters.pop() if masters else None


def check_move_has_begun(snapshot, move, is_requested):
    """Raises Obstacle if the replies have another explanation than an interrupted move."""
    slot, destination = move.slot, snapshot.name(move.destination)
    if (not snapshot.list_marked_destinations(slot)
            and snapshot.has_keys(move.destination, slot) is False):
        if move.needs_migration:
            raise Obstacle(f"It belongs to {snapshot.name(move.owner)}, it is not open, and "
                           f"{destination} has no key of it.",
                           "Check --slot and --to. If they are right, this slot had not begun to "
                           "move, so do not name it.")
        if not any(view.owners[slot] for view in snapshot.views.values()):
            raise Obstacle(f"No view has an owner for it, and {destination} has no key of it.",
                           "Check --slot and --to. If you are sure that the slot has no keys, "
                           "assign it:",
                           [snapshot.format_command(move.destination, "CLUSTER ADDSLOTS", slot)])
    if move.needs_migration and not is_requested and may_have_marked_itself(snapshot, move):
        raise Obstacle(f"{destination} imports it, but its owner {snapshot.name(move.owner)} is "
                       "not migrating it.",
                       f"If the slot was really moving there, add --slot {slot} --to {destination}."
                       " If that node has restarted from a snapshot older than the reshard, its "
                       "keys are outdated copies. Then close the slot, which deletes no key:",
                       [snapshot.format_command(move.destination, "CLUSTER SETSLOT", slot,
                                                "STABLE")])


def may_have_marked_itself(snapshot, move):
    """An older server that starts with keys in the slots of another master imports those slots.

    SOURCE: Redis 7.0.15, verifyClusterConfigWithData in src/cluster.c.
    """
    info = snapshot.infos[move.destination]
    if hides_keys(info) or is_valkey_8(info) or has_received_keys(info):
        return False
    slots = set(snapshot.views[move.destination].importing)
    slots -= {slot for view in snapshot.views.values() for slot in view.migrating}
    return move.slot in slots and (len(slots) > 1 or snapshot.has_keys(move.destination, move.slot))


# ---- May its keys move? --------------------------------------------------------------------------


def check_other_masters(snapshot, move):
    """Raises Obstacle if a third master has keys of the slot."""
    slot, name = move.slot, snapshot.name
    for master in snapshot.list_masters():
        if master in (move.owner, move.destination) or not snapshot.has_keys(master, slot):
            continue
        if move.owner:
            databases = [each for each, keys in snapshot.keys[master, slot].items() if keys]
            marked = move.destination if snapshot.list_marked_destinations(slot) else None
            advice = advise_on_stray_keys(snapshot, master, snapshot.infos[master], slot, databases,
                                          marked, must_reopen(snapshot, move))
        else:
            advice = ["If the slot was moving there, name that node with --slot and --to. If you "
                      f"are sure of {name(move.destination)}, mark it as the destination:",
                      [snapshot.format_command(move.destination, "CLUSTER SETSLOT", slot,
                                               "IMPORTING", move.source or master)]]
        raise Obstacle(f"It is to end on {name(move.destination)}, but there are keys of it on "
                       f"{name(master)}, which neither owns nor imports it.", *advice)


def check_databases(snapshot, move):
    available = snapshot.keys[move.destination, move.slot]
    for database, keys in snapshot.keys[move.source, move.slot].items():
        if keys and available is not None and database not in available:
            raise Obstacle(f"It has keys in database {database}, which "
                           f"{snapshot.name(move.destination)} lacks.",
                           "Do not restart that node to raise cluster-databases, because it may "
                           "have the only copy of the moved keys. Give it a replica with a greater "
                           "value, and promote that with CLUSTER FAILOVER once it is in sync. Then "
                           "end the nodes that have the old value.")


def check_replicas(snapshot, move):
    """Raises Obstacle if a replica would drop the moved keys, or a side has too few for a write."""
    for master in (move.source, move.destination):
        name, version = snapshot.name(master), get_version(snapshot.infos[master])
        replicas = [node for node in snapshot.list_replicas(master) if not snapshot.is_down(node)]
        for node in replicas:
            if node in snapshot.views and (own := get_version(snapshot.infos[node])) != version:
                raise Obstacle(f"{snapshot.name(node)} has version {own}, and its master {name} "
                               f"has {version}.",
                               "An older replica drops moved keys, so give it the version of its "
                               "master. If the master is the older one, replace it as follows.",
                               *advise_replacement(snapshot, master, "the newer version"))
        if len(replicas) < (needed := snapshot.min_replicas.get(master, 0)):
            raise Obstacle(f"{name} refuses writes, because its min-replicas-to-write is {needed} "
                           f"and it has {len(replicas) or 'no'} running replicas.",
                           "Add a replica to it, or lower that setting until the repair is done:",
                           [snapshot.format_command(master, "CONFIG SET min-replicas-to-write",
                                                    len(replicas))])


def find_free_memory(info):
    """Returns the bytes until a node evicts keys or refuses writes, or None without a limit."""
    if not (limit := int(info.get("maxmemory", 0))):
        return None
    return limit - int(info["used_memory"]) + int(info.get("mem_not_counted_for_evict", 0))


def estimate_memory(info, size):
    """Returns the bytes that a node needs to receive keys of this SlotSize."""
    backlog = int(info.get("repl_backlog_size", 0)) - int(info.get("repl_backlog_histlen", 0))
    backlog = max(backlog, 0) if info.get("repl_backlog_active") == "1" else 0
    # The keys of one MIGRATE are also in the query buffer, and in a buffer for decompression.
    batch = max(size.largest, min(size.total, BYTES_PER_MIGRATE))
    return size.total + min(size.total, backlog) + 2 * batch


def advise_on_maxmemory(address, info, needed):
    megabytes = (int(info["used_memory"]) + 2 * needed) // MEGABYTE + 16  # with a margin
    effect = "refuse them" if info["maxmemory_policy"] == "noeviction" else "evict other keys"
    used, limit = (int(info[name]) / MEGABYTE for name in ("used_memory", "maxmemory"))
    return [f"It uses {used:,.1f} of {limit:,.1f} MB, and the keys and their buffers need about "
            f"{needed / MEGABYTE:,.1f} MB more, so it could {effect}. If its host and those of its "
            "replicas have the memory, raise the limit, and run this program again at once:",
            [f"{address}> CONFIG SET maxmemory {megabytes}mb"]]


def check_memory(snapshot, destination, migrations):
    """Raises Obstacle unless the destination can take the keys of all its slots."""
    info = snapshot.infos[destination]
    if (free := find_free_memory(info)) is None:
        return
    sizes = [snapshot.sizes[move.slot] for move in migrations if move.destination == destination]
    needed = estimate_memory(info, SlotSize(sum(each.total for each in sizes),
                                            max(each.largest for each in sizes)))
    if needed > free:
        name = snapshot.name(destination)
        raise Obstacle(f"{name} is too close to its maxmemory to take the remaining keys.",
                       *advise_on_maxmemory(name, info, needed))


def list_conflicts(snapshot, move):
    """Returns the database and the name of each listed key that both sides have."""
    if not move.needs_migration:
        return []
    copies = snapshot.keys[move.destination, move.slot] or {}
    return [(database, key) for database, keys in snapshot.keys[move.source, move.slot].items()
            for key in sorted(keys & copies.get(database, set()))]

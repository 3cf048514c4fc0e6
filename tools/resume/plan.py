"""Turns moves into steps. These are pure functions of a Snapshot.

After any step, a new run finds the moves that remain.
"""

from dataclasses import dataclass

from .keys import MoveKeys
from .moves import must_reopen
from .steps import (Announce, AwaitOwner, AwaitReplicas, AwaitUp, DisconnectReplicas, Handover,
                    SetSlot)
from .text import Stop
from .views import Snapshot, get_product, list_links


@dataclass
class Plan:
    snapshot: Snapshot
    moves: list
    # Phase 1 restores service. It moves no key, so it needs nothing of replicas or memory.
    service_steps: list
    # Phase 2 moves the remaining keys. It is empty if there is an obstacle.
    migration_steps: list
    obstacle: Stop  # or None

    def list_phases(self):
        """Returns the title and the steps of each phase that has some."""
        phases = [("Restore service", self.service_steps),
                  ("Move the remaining keys", self.migration_steps)]
        return [(title, steps) for title, steps in phases if steps]


def announce(snapshot, slot, owner, source=None):
    others = sorted((master for master in snapshot.list_masters() if master != owner),
                    key=lambda master: master != source)
    return [Announce(master, slot, "NODE", owner) for master in others]


def hand_over(snapshot, move):
    return [Handover(move, snapshot.find_lifetime(move.destination)),
            *announce(snapshot, move.slot, move.destination, move.source),
            AwaitOwner({move.slot: move.destination})]


def open_slot(snapshot, move):
    steps = [SetSlot(move.destination, move.slot, "IMPORTING", move.source),
             SetSlot(move.source, move.slot, "MIGRATING", move.destination)]
    if move.slot in snapshot.views[move.destination].importing:
        steps.reverse()  # The state between the two must not look like an old snapshot.
    return steps


def has_unresponsive_replica(snapshot, master):
    """Returns whether a Valkey master waits for more replicas than can acknowledge a command."""
    info = snapshot.infos[master]
    online = sum(link["state"] == "online" for link in list_links(info))
    linked = sum(snapshot.infos.get(node, {}).get("master_link_status") == "up"
                 for node in snapshot.list_replicas(master))
    return get_product(info) == "valkey" and online > linked


def plan_service(snapshot, moves):
    """Returns the steps after which all nodes know the owners, and clients reach all keys."""
    steps, outdated = [], {}
    # Gossip is not enough: a Redis master ignores it for a slot that it imports, and so can list a
    # failed owner forever. This needs no knowledge of the move.
    ended = {move.slot: move for move in moves if move.owner == move.destination}
    for slot in snapshot.list_interrupted_slots():
        owner = snapshot.find_claimant(slot)
        if slot in ended:
            steps += [Announce(owner, slot, "NODE", owner, snapshot.find_lifetime(owner)),
                      *announce(snapshot, slot, owner, ended[slot].source)]
        elif owner and any(view.owners[slot] != owner for view in snapshot.views.values()):
            steps += announce(snapshot, slot, owner)
        else:
            continue
        outdated[slot] = owner
    steps += [AwaitOwner(outdated)] if outdated else []

    unowned = [move for move in moves if not move.owner]
    closed = [move for move in moves if must_reopen(snapshot, move)]
    masters = {move.destination for move in unowned + closed} | {move.source for move in closed}
    steps += [DisconnectReplicas(master) for master in sorted(masters)
              if has_unresponsive_replica(snapshot, master)]
    for move in unowned:  # Only the end of an import raises the config epoch.
        peers = [move.source] if move.source else [
            master for master in snapshot.list_masters() if master != move.destination]
        if peers and move.slot not in snapshot.views[move.destination].importing:
            steps += [SetSlot(move.destination, move.slot, "IMPORTING", peers[0])]
        steps += hand_over(snapshot, move)
    return steps + [step for move in closed for step in open_slot(snapshot, move)]


def plan_migration(snapshot, moves, timeout):
    """Returns the steps that move the remaining keys, one slot at a time."""
    # A master that loses its last slot drops all keys, so its own imports end first.
    destinations = {move.destination for move in moves}
    moves = sorted((move for move in moves if move.needs_migration),
                   key=lambda move: move.source in destinations)
    masters = {master for move in moves for master in (move.source, move.destination)}
    masters = [master for master in sorted(masters) if snapshot.list_replicas(master)]
    steps = [AwaitReplicas(masters)] if masters else []
    for move in moves:
        opening = [] if must_reopen(snapshot, move) else open_slot(snapshot, move)
        target = snapshot.views[move.source].nodes[move.destination]
        steps += [AwaitUp([move.source, move.destination]), *opening]
        steps += [MoveKeys(move, target, snapshot.ports[move.source][move.destination], timeout)]
        steps += [AwaitReplicas([move.destination])] * (move.destination in masters)
        steps += hand_over(snapshot, move)
    return steps


def make_plan(snapshot, moves, obstacle, timeout):
    """`timeout` is that of --timeout, or None."""
    timeout = timeout or snapshot.safe_delay  # The source is blocked while it waits.
    migration = [] if obstacle else plan_migration(snapshot, moves, timeout)
    return Plan(snapshot, moves, plan_service(snapshot, moves), migration, obstacle)

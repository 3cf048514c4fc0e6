"""Finds the former destinations that can undo their failover when they start or wake up.

A master that returns with the greatest config epoch takes all its slots back, and its successor
then copies its old data. The moved keys and every write since the failover are lost. A replica
does not do that, so the danger ends when the node has rejoined. These are pure functions.
"""

from __future__ import annotations

import enum
from dataclasses import dataclass
from typing import TYPE_CHECKING

from .text import format_slots
from .views import (Snapshot, has_executed, has_received_keys, is_valkey_8, may_have_replaced,
                    was_promoted)

if TYPE_CHECKING:
    from .moves import Move


class Risk(enum.Enum):
    """How a former destination can get the greatest epoch."""

    # Valkey ends an import, and raises its epoch, once the source no longer claims the slot.
    # SOURCE: Valkey 9.1, clusterUpdateSlotsConfigWith in src/cluster_legacy.c.
    OPEN_IMPORT = enum.auto()
    # It has raised its epoch with SETSLOT NODE, and an election has given out the same one.
    # SOURCE: Redis 8.8, clusterHandleConfigEpochCollision in src/cluster_legacy.c.
    EQUAL_EPOCH = enum.auto()


@dataclass
class FormerDestination:
    node: str
    risk: Risk
    moves: list[Move]  # those to its successor


def may_have_equal_epoch(snapshot: Snapshot, node: str, successor: str, moves: list[Move]) -> bool:
    known: int = max(listed.epoch for listed in snapshot.list_entries(node) if listed.is_master)
    elected: int = snapshot.own(successor).epoch
    # The node can have ended an import unheard only if the source had nothing left to send. It has
    # raised nothing if no epoch lies between its last known one and that of its successor.
    is_drained = any(not move.owner or (
        move.needs_migration and not snapshot.has_keys(move.owner, move.slot)) for move in moves)
    may_be_unheard = is_drained and elected > known + 1
    return may_be_unheard or elected <= known


def may_have_ended_import(snapshot: Snapshot, successor: str) -> bool:
    """A successor can end an import by itself. Only its command statistics then show the move."""
    info = snapshot.infos[successor]
    # For an empty slot, it has got only SETSLOT, which Valkey replicates. But a source and a
    # bystander get that too, so it counts only if no other move is known.
    has_setslot = is_valkey_8(info) and has_executed(info, "cluster|setslot")
    is_other_move_known = bool(snapshot.list_interrupted_slots()) or any(
        has_received_keys(snapshot.infos[master]) for master in snapshot.list_masters())
    return has_received_keys(info) or (has_setslot and not is_other_move_known)


def find_risk(snapshot: Snapshot, node: str, moves: list[Move]) -> Risk | None:
    """`moves` are those to the successor of this absent master."""
    successor = moves[0].destination if moves else snapshot.find_master(node)
    may_be_destination = moves or (successor and may_have_ended_import(snapshot, successor))
    if not may_be_destination:
        return None
    if any(map(is_valkey_8, snapshot.infos.values())):
        return Risk.OPEN_IMPORT
    # Without shard IDs, any master may seem to be the successor.
    is_successor = snapshot.shards is not None or was_promoted(snapshot.infos[successor])
    may_collide = is_successor and may_have_equal_epoch(snapshot, node, successor, moves)
    return Risk.EQUAL_EPOCH if may_collide else None


def list_former_destinations(snapshot: Snapshot, moves: list[Move]) -> list[FormerDestination]:
    """Returns those that are a risk, unless the user has declared them gone."""
    found = []
    for node in sorted(snapshot.absent.keys() - snapshot.gone, key=snapshot.name):
        if any(listed.is_master for listed in snapshot.list_entries(node)):
            own = [move for move in moves if may_have_replaced(snapshot, move.destination, node)]
            if risk := find_risk(snapshot, node, own):
                found.append(FormerDestination(node, risk, own))
    return found


def advise_on_return(snapshot: Snapshot, former: FormerDestination) -> list[str | list[str]]:
    address = snapshot.address(former.node)
    danger = (f"{address} {'was' if former.moves else 'may have been'} a destination, and has been "
              "replaced. If it starts or wakes up later, it can undo that failover. The moved keys "
              "and all newer writes to its shard are then lost.")
    removal = ("make sure that its process has ended and that it never starts again with its "
               "nodes.conf, and add")
    if former.risk is Risk.EQUAL_EPOCH:
        return [danger, f"So {removal}", [f"--gone {address}"]]
    # While the source claims a slot, the import of that slot does not end.
    slots = [move.slot for move in former.moves if move.needs_migration]
    exception = f" except for {format_slots(slots)}" if slots else ""
    return [danger, f"If its nodes.conf has no mark [SLOT-<-ID]{exception}, you can start it or "
            "make it reachable now, and run this program again once it is a replica.",
            f"Otherwise {removal}", [f"--gone {address}"]]

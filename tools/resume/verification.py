"""Decides whether the repair is complete."""

from .dead_masters import list_unaccounted_masters, list_unreplaced_masters
from .inspection import read_infos
from .steps import AwaitOwner, AwaitReplicas, AwaitUp
from .stray_keys import check_stray_keys
from .text import Stop
from .views import Problem


def find_disagreement(snapshot):
    """Returns a Problem unless each slot has a running owner that all nodes know, and stays there.

    It ignores a former owner that still migrates a slot, which it does while it has keys of it.
    """
    for slot in snapshot.list_interrupted_slots():
        if not (owner := snapshot.find_claimant(slot)):
            return Problem(f"no running master claims slot {slot}")
        if problem := AwaitOwner({slot: owner}).find_problem(snapshot):
            return problem
        for node, view in snapshot.views.items():
            if slot in view.importing or (node == owner and slot in view.migrating):
                return Problem(f"slot {slot} is open on {snapshot.name(node)}")
    return None


def find_open_slot(snapshot):
    for node, view in snapshot.views.items():
        for slot in [*view.migrating, *view.importing]:
            return Problem(f"slot {slot} is open on {snapshot.name(node)}")
    return None


def check_failed_masters(snapshot, before):
    """A master without slots has the moved keys if it was a new destination.

    `before` is the Snapshot of the plan, which can show a successor that has left its shard since.
    """
    replaced = set(before.list_failed_masters()) - set(list_unaccounted_masters(before))
    if masters := set(list_unreplaced_masters(snapshot)) - replaced:
        raise Stop(f"No running master is known to have replaced {snapshot.names(masters)}. If a "
                   "reshard was moving a slot there, its moved keys are missing.",
                   is_master_down=True)


def verify(cluster, plan):
    """Returns the views if the cluster is as report.describe_health() says, or raises Stop."""
    owners = AwaitOwner({move.slot: move.destination for move in plan.moves})
    snapshot = cluster.wait(lambda now: find_disagreement(now) or owners.find_problem(now))
    check_stray_keys(cluster, snapshot, snapshot.list_masters())
    if snapshot.list_failed_masters():
        read_infos(cluster, snapshot)
        check_failed_masters(snapshot, plan.snapshot)
    replicas = AwaitReplicas(None)
    return cluster.wait(lambda now: (
        find_disagreement(now) or owners.find_problem(now) or find_open_slot(now)
        or AwaitUp(list(now.views)).find_problem(cluster, now)
        or replicas.find_problem(cluster, now)))

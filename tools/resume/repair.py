"""One run of the program: inspect, plan, apply and verify, and the exit status that results."""

from __future__ import annotations

import enum
import os
import sys

from . import report as reports
from .backup import Backup
from .cluster import Cluster, FailoverWatch
from .dead_masters import advise_on_dead_masters
from .inspection import inspect, read_hidden_keys
from .keys import compare_small_copies
from .moves import Move, find_moves, list_conflicts
from .plan import make_plan
from .text import Stop, format_slots, report, report_paragraphs
from .transfer import Barrier, find_barrier
from .verification import check_failed_masters, verify
from .views import Snapshot

MAX_COMPARED_KEYS = 10_000  # without --apply; each takes a few round trips


class Status(enum.IntEnum):
    """The exit statuses, which options.py describes."""

    OK = 0
    HALFWAY = 1
    REFUSED = 2
    REPLACED = 3


def find_local_obstacle(snapshot: Snapshot, moves: list, timeout: int | None) -> Stop | None:
    """Returns why no key may move with this working directory and --timeout."""
    sources = {move.source for move in moves if move.needs_migration}
    if sources and not os.access(".", os.W_OK | os.R_OK):
        return Stop("The working directory is not writable.",
                    "Run this program in one in which it can save keys.")
    outlasts_node_timeout = timeout and snapshot.node_timeout and timeout > snapshot.safe_delay
    if outlasts_node_timeout and any(map(snapshot.list_replicas, sources)):
        return Stop("--timeout is more than half of cluster-node-timeout, so a source could be "
                    "replaced while it waits.", "Omit it, or raise that setting on all nodes:",
                    [snapshot.format_command(node, "CONFIG SET cluster-node-timeout", 2 * timeout)
                     for node in sorted(snapshot.views, key=snapshot.name)])
    return None


def prepare(cluster):
    """Returns the Plan. It leaves the cluster as it is."""
    snapshot, requests = inspect(cluster)

    def read_barrier(move: Move) -> Barrier | None:
        return find_barrier(cluster, snapshot, move.slot, move.source, move.destination)

    if cluster.options.apply:
        find_moves(snapshot, requests, lambda move: None)  # It may refuse before anything is sent.
        snapshot.keys.update(read_hidden_keys(cluster, snapshot))
    moves, obstacle = find_moves(snapshot, requests, read_barrier)
    obstacle = obstacle or find_local_obstacle(snapshot, moves, cluster.options.timeout)
    return make_plan(snapshot, moves, obstacle, cluster.options.timeout)


def compare_conflicts(cluster, plan):
    """Returns the result of compare_small_copies() for each database and key of a conflict."""
    conflicts = [(move, key) for move in plan.moves for key in list_conflicts(plan.snapshot, move)]
    return {key: compare_small_copies(cluster, move, *key) if number < MAX_COMPARED_KEYS else None
            for number, (move, key) in enumerate(conflicts)}


class Repair:
    """Keeps what a run has done so far, which it reports if it has to stop."""

    def __init__(self, options):
        self.options, self.backup = options, Backup()
        self.cluster, self.plan = None, None
        self.headline, self.status = "Stopped. Nothing was changed.", Status.REFUSED

    def run(self):
        """Returns the Status."""
        try:
            try:
                return self.repair()
            except Stop as stop:
                reasons = [*stop.args, *self.advise(stop)]
        except KeyboardInterrupt:
            reasons = ["This program was interrupted."]
        except (OSError, ValueError) as error:  # The output is closed, or a reply is malformed.
            reasons = [str(error)]
        if self.status == Status.HALFWAY:
            reasons += [reports.describe_next_run(self.plan), *reports.describe_backup(self.backup),
                        *reports.advise_snapshots(self.plan, self.cluster.connections)]
        report_paragraphs(self.headline, *reasons, file=sys.stderr)
        return self.status

    def advise(self, stop):
        if not stop.is_master_down:
            return []
        self.cluster.watch = lambda node, command: None
        try:
            return advise_on_dead_masters(self.cluster)
        except Stop as failure:
            return ["Promote or start no node yet, because their replies could not be compared.",
                    *failure.args]

    def repair(self):
        cluster = self.cluster = Cluster(self.options)
        plan = self.plan = prepare(cluster)
        if not plan.list_phases():
            if plan.obstacle:
                raise plan.obstacle
            reports.report_no_move(plan, verify(cluster, plan))
        elif not self.options.apply:
            reports.report_plan(plan, compare_conflicts(cluster, plan), self.options)
            self.headline = "\nIt would then stop. Once it has taken these steps, this remains:"
            if plan.obstacle:
                raise plan.obstacle
            check_failed_masters(plan.snapshot, plan.snapshot)
        else:
            try:
                result = self.apply()
            finally:
                report()
            reports.report_result(plan, result, self.backup)
        return Status.REPLACED if self.backup.replaced.keys else Status.OK

    def apply(self):
        """Returns the verified views."""
        cluster, plan, snapshot = self.cluster, self.plan, self.plan.snapshot
        slots = {*snapshot.list_interrupted_slots(), *(move.slot for move in plan.moves)}
        report(f"Finishing the move of {format_slots(slots)}.")
        for move in plan.moves:
            reports.report_move(snapshot, move)
        for warning in reports.list_warnings(plan):
            report()
            report_paragraphs(warning)
        masters = {master for move in plan.moves for master in (move.owner, move.destination)}
        cluster.watch = FailoverWatch(cluster, snapshot, sorted(masters - {None}))
        for title, steps in plan.list_phases():
            report(f"\n{title}:")
            for step in steps:
                if step.is_change:
                    self.headline = "Stopped halfway. The repair is not complete."
                    self.status = Status.HALFWAY
                report("  " + step.describe(snapshot))
                step.run(cluster, self.backup)
        if plan.obstacle:
            self.headline = "Stopped halfway. The first phase is done, but no key can move yet."
            raise plan.obstacle
        self.headline = "Stopped halfway. The move is finished, but the cluster is not verified."
        self.status = Status.HALFWAY
        result = verify(cluster, plan)
        self.backup.duplicates.remove()
        return result

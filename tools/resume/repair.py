"""One run of the program: inspect, plan, apply and verify, and the exit status that results."""

import enum
import os
import sys

from . import report as reports
from .cluster import Cluster, FailoverWatch
from .dead_masters import advise_on_dead_masters
from .inspection import inspect, read_hidden_keys
from .keys import Backup, compare_small_copies
from .moves import find_moves, list_conflicts
from .plan import make_plan
from .text import Stop, format_slots, report, report_paragraphs
from .verification import check_failed_masters, verify

MAX_COMPARED_KEYS = 10_000  # without --apply; each takes a few round trips


class Status(enum.IntEnum):
    """The exit statuses, which options.py describes."""

    OK = 0
    HALFWAY = 1
    REFUSED = 2
    REPLACED = 3


def prepare(cluster):
    """Returns the Plan. It leaves the cluster as it is."""
    snapshot, requests = inspect(cluster)
    moves, obstacle = find_moves(snapshot, requests)
    if cluster.options.apply:
        snapshot.keys.update(read_hidden_keys(cluster, snapshot))
        moves, obstacle = find_moves(snapshot, requests)
        if any(move.needs_migration for move in moves) and not os.access(".", os.W_OK | os.R_OK):
            obstacle = obstacle or Stop("The working directory is not writable.", "Run this "
                                        "program in one in which it can save keys.")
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
        except (OSError, ValueError) as error:  # The disk is full, or a reply is malformed.
            reasons = [str(error)]
        if self.status == Status.HALFWAY:
            reasons += [reports.describe_next_run(self.plan), *reports.describe_backup(self.backup)]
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
            reports.report_result(result, self.backup)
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

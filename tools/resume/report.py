"""Prints what was found, the plan and the result."""

import collections
from typing import Container

from .dead_masters import list_unaccounted_masters
from .inspection import MAX_LISTED_KEYS
from .moves import list_conflicts
from .plan import Plan
from .text import GUIDE, format_count, format_key, format_slots, report, report_paragraphs


def report_move(snapshot, move):
    slot, name = move.slot, snapshot.name
    state = (f"is to move from {name(move.owner)} to" if move.needs_migration
             else "has moved to" if move.owner else "has no owner, and is to go to")
    report(f"\nSlot {slot} {state} {name(move.destination)}.")
    for node in sorted(snapshot.views, key=name):
        view, facts = snapshot.views[node], []
        if view.owners[slot] != move.owner:
            owner = view.owners[slot]
            facts.append(f"lists {name(owner) if owner else 'no node'} as the owner")
        if slot in view.migrating:
            facts.append(f"migrates it to {name(view.migrating[slot])}")
        if slot in view.importing:
            facts.append(f"imports it from {name(view.importing[slot])}")
        if (keys := snapshot.keys.get((node, slot), {})) is None:
            facts.append("hides its keys of this slot, so their number is unknown")
        elif any(keys.values()) or node in (move.source, move.destination):
            is_complete = all(len(names) < MAX_LISTED_KEYS for names in keys.values())
            count = format_count(sum(map(len, keys.values())), "key")
            facts.append(f"has {count}" if is_complete else f"has at least {count}")
        if facts:
            role = "" if snapshot.own(node).is_master else ", a replica,"
            report(f"  {name(node)}{role} {', '.join(facts)}")
    if conflicts := list_conflicts(snapshot, move):
        report(f"  Keys that both sides have: {len(conflicts):,}")
    elif move.needs_migration and snapshot.has_keys(move.destination, slot) is None:
        report("  Keys that both sides have: unknown")


def list_warnings(plan):
    """Returns the notes that matter with --apply too."""
    snapshot = plan.snapshot
    return [f"{snapshot.name(master)} is older than Redis 7.4 and Valkey 8, so SETSLOT NODE gets "
            "no deadline. If that node freezes and is replaced, end its process at once."
            for master in sorted({move.destination for move in plan.moves})
            if not snapshot.find_lifetime(master) and snapshot.list_replicas(master)]


def list_notes(plan, options):
    """Returns what the user must know and this program cannot check."""
    snapshot, notes = plan.snapshot, list_warnings(plan)
    if None in snapshot.keys.values():
        notes.append("Before any other change, --apply looks at the hidden keys, with SETSLOT "
                     "IMPORTING and STABLE in one transaction. It may then refuse.")
    if plan.migration_steps and not snapshot.node_timeout and not options.timeout:
        notes.append(f"CONFIG GET does not show cluster-node-timeout, so MIGRATE gets only "
                     f"{snapshot.safe_delay} ms. For large keys, give --timeout half of that "
                     "setting.")
    return notes


def describe_plan(plan):
    """Returns the first lines of a run without --apply."""
    snapshot = plan.snapshot
    found = set(snapshot.list_interrupted_slots())
    found |= {move.slot for move in plan.moves if snapshot.has_keys(move.destination, move.slot)}
    text = f"The move of {format_slots(found)} is unfinished. " if found else ""
    if named := {move.slot for move in plan.moves} - found:
        text += (f"Only --apply can tell whether {format_slots(named)} had begun to move, because "
                 "the destination hides its keys. ")
    if plan.obstacle:
        text += "--apply can restore service, but it cannot move the remaining keys yet. "
    elif list_unaccounted_masters(snapshot):
        text += "--apply can finish it, but the keys of a failed master are not accounted for. "
    return text + "Nothing was changed."


def report_plan(plan, conflicts, options):
    """`conflicts` says for a database and a key if its copies are equal, or None if unknown."""
    report_paragraphs(describe_plan(plan))
    for move in plan.moves:
        report_move(plan.snapshot, move)
    report("\nWith --apply, this program would:")
    for title, steps in plan.list_phases():
        report(f"\n{title}:")
        for step in steps:
            report("  " + step.describe(plan.snapshot))
    for result, text in [
            (False, "The two copies of these keys differ, or may. It would save the destination's "
                    "value, and keep the source's:"),
            (None, "The two copies of these keys could not be compared yet. If they differ, it "
                   "would save the destination's value, and keep the source's:")]:
        if keys := [format_key(*key) for key, is_equal in conflicts.items() if is_equal is result]:
            report()
            report_paragraphs(text, keys)
    if notes := list_notes(plan, options):
        report()
        report_paragraphs(*notes)


def describe_health(snapshot):
    """Returns paragraphs for the views that verify() has returned."""
    paragraphs = [f"All {len(snapshot.views)} running nodes agree on the owners, no slot is open, "
                  "and the cluster is up. No master has keys outside its slots, and the running "
                  "replicas have caught up."]
    if snapshot.absent:
        paragraphs.append(f"Not checked: {snapshot.names(snapshot.absent)}.")
    for master in snapshot.list_masters():
        if (replicas := snapshot.list_replicas(master)) and not snapshot.views.keys() & replicas:
            paragraphs[-1] += f" So {snapshot.name(master)} has the only running copy of its keys."
    return paragraphs


def report_no_move(plan, result):
    headline = "No interrupted move was found."
    if named := {slot for _, slot in plan.snapshot.keys}:
        headline = f"The node of --to already owns {format_slots(named)}."
    report_paragraphs(f"{headline} Nothing was changed.", *describe_health(result))


def describe_backup(backup):
    """Returns paragraphs about the files of saved keys."""
    replaced, duplicates, paragraphs = backup.replaced, backup.duplicates, []
    if replaced.path:
        paragraphs += [f"The destination had another value for "
                       f"{format_count(len(replaced.keys), 'key')}. Its values are saved in",
                       replaced.path,
                       f'To decide about them, see "Keys that both sides have" in {GUIDE}.']
    if duplicates.path:
        paragraphs += [f"Both sides had the same value for "
                       f"{format_count(len(duplicates.keys), 'key')}. Until the repair is "
                       "complete, keep the copies in", duplicates.path]
    return paragraphs


def advise_snapshots(plan: Plan, running: Container[str]) -> list:
    """Returns paragraphs for the destinations that would restart without the moved keys."""
    snapshot, destinations = plan.snapshot, {move.destination for move in plan.moves}
    commands = [snapshot.format_command(node, "BGSAVE") for node in snapshot.list_masters()
                if node in destinations and node in running
                and snapshot.infos[node].get("aof_enabled") != "1"]
    return ["A destination without an append-only file loses the moved keys if it restarts before "
            "its next snapshot, and its replicas do too. So make one now, after any that is "
            "already in progress:", commands] if commands else []


def report_result(plan, result, backup):
    count = len(backup.replaced.keys)
    report_paragraphs(f"Done, but {format_count(count, 'value')} had to be replaced." if count
                      else "Done.", *describe_health(result), *describe_backup(backup),
                      *advise_snapshots(plan, result.views))


def describe_next_run(plan):
    slots = collections.defaultdict(list)
    for move in plan.moves:
        slots[plan.snapshot.name(move.destination)].append(move.slot)
    if not slots:
        return "Then run this program again."
    targets = " and ".join(f"{format_slots(each)} to {name}" for name, each in slots.items())
    return (f"Then run this program again. It was moving {targets}. A failover can erase the marks "
            "of a move, so after one, name it with --slot and --to.")

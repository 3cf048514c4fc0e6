"""The findings of docs/findings.md, and the generated parts of that page.

A finding NAME consists of an entry here, trigger.scenario and control.scenario in
scenarios/evidence/NAME for server binaries, scenarios/findings/NAME.yaml for the model, and a
section of the page. findings_test.py measures each finding on each release; with --accept, it
updates findings.json and the text between the page's <!-- begin NAME --> and <!-- end --> comments.
"""

import dataclasses
import json
import re

from harness import ROOT

DIRECTORY = "scenarios/evidence"
PAGE = ROOT / "docs/findings.md"
RESULTS = ROOT / "tests/live/findings.json"
RUNS = 20  # per command

REDIS = tuple(f"redis-{v}" for v in ("6.2.6", "7.0.15", "7.2.11", "7.4.7", "8.6.2", "8.8.0"))
VALKEY = ("valkey-9.0.3", "valkey-9.1.0")
RELEASES = REDIS + VALKEY
# The release from which a mixed cluster is upgraded.
OLDER = dict(zip(REDIS[1:], REDIS)) | dict.fromkeys(VALKEY, "redis-7.2.11")

GUARDED = "scenarios/failover/guarded.yaml"
COMPLETE = f"{DIRECTORY}/workarounds/complete-the-migration.scenario"
ONE_AT_A_TIME = f"{DIRECTORY}/workarounds/one-at-a-time.scenario"
LOST_SLOT = "ha(s|ve) no owner|no node lists the key"
LOST_WRITE = "acknowledged by .*, is lost"


@dataclasses.dataclass(frozen=True)
class Finding:
    name: str
    summary: str  # the operation and its effect, for the overview
    symptom: str  # a pattern for the trigger's violation; any other violation fails the test
    model_property: str | None  # None if the model cannot express the finding
    workaround: str | None  # None if the control is the workaround
    releases: tuple = RELEASES  # those that have the commands
    is_mixed: bool = False
    runs: int = RUNS
    model_severity: str = "permanent"

    def script(self, kind):
        return f"{DIRECTORY}/{self.name}/{kind}.scenario"

    @property
    def scenario(self):
        return f"scenarios/findings/{self.name}.yaml"


# In the order of the page.
FINDINGS = [
    Finding(
        "fix-deletes-keys", "`--cluster fix` deletes keys",
        "no node lists the key", "no-key-loss", COMPLETE,
    ),
    Finding(
        "reshard-with-old-replica", "A reshard during an upgrade loses keys",
        "is 3', but B replied 0", "no-lost-writes", None, tuple(OLDER), is_mixed=True,
    ),
    Finding(
        "atomic-import-to-old-master", "An atomic migration to an older node loses keys",
        "is 6', but B replied 1", None, None, ("redis-8.8.0",), is_mixed=True,
    ),
    Finding(
        "failover-before-first-sync", "A manual failover to a new replica empties a shard",
        "is 2', but A replied 0", "no-key-loss",
        f"{DIRECTORY}/workarounds/sync-then-failover.scenario",
    ),
    Finding(
        "fix-under-traffic", "`--cluster fix` under traffic loses writes",
        LOST_WRITE, "linearizable", COMPLETE,
    ),
    Finding(
        "two-reshards-at-once", "Two reshards at once lose slots",
        LOST_SLOT, "no-key-loss", ONE_AT_A_TIME,
    ),
    Finding(
        "step-4-undoes-failover", "A stall during a reshard undoes a failover",
        "but B1 replied old", "one-owner", GUARDED,
    ),
    Finding(
        "restarted-target-undoes-failover", "A restart after a migration undoes a failover",
        "but B1 replied old", "no-key-loss", GUARDED,
    ),
    Finding(
        "unsynced-replica-is-promoted", "Replica migration and a stall empty a shard",
        "is 2', but C replied 0", "no-key-loss", None, model_severity="documented",
    ),
    Finding(
        "three-manual-failovers", "Three manual failovers in 30 s lose writes",
        # With a few seeds, the failover is undone before the write arrives.
        "but A1 replied (old|MOVED)", "no-lost-writes", None,
    ),
    Finding(
        "partial-resync-misses-importing", "A replica restart and a failover delete moved keys",
        "db0:keys=1,", "no-key-loss", GUARDED,
    ),
    Finding(
        "reshard-during-atomic-migration", "A reshard during an atomic migration loses writes",
        LOST_WRITE, "procedure-terminates",
        f"{DIRECTORY}/workarounds/atomic-then-reshard.scenario", REDIS[-2:],
        model_severity="transient",  # A timeout ends the deadlock.
    ),
    Finding(
        "moves-both-ways", "Opposite reshards block two masters",
        "replied cluster_state:fail", "procedure-terminates", ONE_AT_A_TIME,
        model_severity="transient",  # A timeout ends the deadlock.
    ),
    Finding(
        "reshard-after-fix", "A reshard right after `fix` loses a slot",
        LOST_SLOT, "no-key-loss", COMPLETE,
    ),
    Finding(
        "two-new-masters-at-once", "Two reshards from one source lose a slot",
        LOST_SLOT, "no-key-loss", ONE_AT_A_TIME, runs=100,
    ),
    Finding(
        "failover-before-all-have-heard", "A failover right after a migration loses the slot",
        "is 3', but B replied 0", "slot-has-owner", GUARDED,
    ),
    Finding(
        "new-masters-epoch-goes-back", "A migration right after a failover loses the slot",
        f"is 1', but B1 replied 0|{LOST_SLOT}", "slot-has-owner",
        f"{DIRECTORY}/workarounds/migrate-after-failover.scenario",
    ),
    Finding(
        "atomic-migration-back", "An immediate atomic migration back loses the slot",
        "is 3', but A replied 0", "slot-has-owner",
        f"{DIRECTORY}/workarounds/reshard-then-atomic.scenario", VALKEY,
    ),
    Finding(
        "drained-master-loses-last-slot", "Emptying a master leaves its last slot without an owner",
        "slot 3300 has no owner", "slot-has-owner", None,
    ),
]


def read_guarded(name, fault="crash: any"):
    """Returns a guarded procedure with a fault that it is meant to survive, and without delays."""
    text = (ROOT / f"scenarios/failover/{name}.yaml").read_text(encoding="utf-8")
    return text[: text.index("\nfaults:")] + f"""
faults:
  - {{{fault}}}
max-delays: 0
check:
  always: [slot-has-owner, one-owner, no-key-loss]
  eventually-always: [views-agree]
  sometimes: [procedure-done, promoted]
expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  views-agree: holds
  procedure-done: reached
  promoted: reached
"""


def read_results():
    """Returns "yes", "possible" or "no" by finding and release. The page defines these terms."""
    return json.loads(RESULTS.read_text(encoding="utf-8"))


def save_result(finding, release, result):
    results = read_results()
    results.setdefault(finding.name, {})[release] = result
    RESULTS.write_text(json.dumps(results, indent=1, sort_keys=True) + "\n", encoding="utf-8")


def format_table(header, rows):
    lines = ["| " + " | ".join(cells) + " |\n" for cells in (header, *rows)]
    return lines[0] + "|---" * len(header) + "|\n" + "".join(lines[1:])


def replace_block(page, name, text):
    """Returns the page with `text` as its generated block `name`."""
    pattern = rf"(?s)(<!-- begin {name} -->\n).*?(<!-- end -->)"
    page, count = re.subn(pattern, lambda match: f"{match[1]}\n{text}\n{match[2]}", page)
    assert count == 1, f"expected one <!-- begin {name} -->"
    return page


def list_columns():
    first = (REDIS[0], VALKEY[0])
    return [r.replace("-", " ").title() if r in first else r.split("-")[1] for r in RELEASES]


def list_cells(finding):
    results = read_results()[finding.name]
    cells = [results[release] if release in finding.releases else "–" for release in RELEASES]
    return [cell.replace("yes", "**yes**") for cell in cells]


def format_evidence(finding):
    files = {
        "trigger": finding.script("trigger"),
        "control": finding.script("control"),
        "model": finding.model_property and finding.scenario,
        "workaround": finding.workaround or finding.script("control"),
    }
    links = ",\n".join(f"[{label}](../{path})" for label, path in files.items() if path)
    servers = "--server $SERVER" + " --server old=$OLD_SERVER" * finding.is_mixed
    return (
        "**Command.** In a checkout of Slotlab, with `SERVER` set to the path of the binary:\n"
        + f"\n```sh\nslotlab check {files['trigger']} \\\n  {servers} --runs {finding.runs}\n```\n"
        + "\n"
        + format_table(list_columns(), [list_cells(finding)])
        + f"\nFiles: {links}.\n"
    )


def render_page(page):
    """Returns the page with all generated blocks up to date."""
    sections = re.findall(r"(?ms)^## (\d+)\. ([^\n]*).*?<!-- begin (\S+)", page)
    assert [(int(number), name) for number, _, name in sections] == [
        (number, finding.name) for number, finding in enumerate(FINDINGS, 1)
    ]
    rows = []
    for (number, title, _), finding in zip(sections, FINDINGS):
        anchor = re.sub(r"[^\w\- ]", "", f"{number} {title}".lower()).replace(" ", "-")
        rows.append([f"{number}. [{finding.summary}](#{anchor})", *list_cells(finding)])
        page = replace_block(page, finding.name, format_evidence(finding))
    return replace_block(page, "overview", format_table(["Finding", *list_columns()], rows))

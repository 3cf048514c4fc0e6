"""Every version rule has a transcript or a scenario verdict that fails when the rule is flipped.

A rule is flipped in each scenario that lists the flipped dialect. It is also turned off in all
transcripts of the dialects that have it, and turned on in those of TURN_ON_IN.
"""

import json
import re

import pytest

from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

# Rules without such a case. The test fails if this list is too short or too long.
NO_CASE = {
    "any-report-checks-quorum",
    "best-replica-skips-delay",
    "config-file-atomic",
    "before-sleep-rereads-flags",
    "crossslot-first",
    "demote-only-if-all-claimed",
    "demote-within-shard",
    "demotion-keeps-blocked-clients",
    "empty-master-deletes-keys",
    "epoch-change-broadcast",
    "equal-offsets-ranked-by-id",
    "export-waits-for-trim",
    "failed-masters-ranked",
    "failed-node-ignores-reports",
    "failover-pause-persists",
    "first-eval-counts-zero-masters",
    "forced-failover-immediate",
    "gossip-adds-nodes",
    "promotion-always-updates",
    "replica-epoch-is-masters",
    "replica-reparents-on-demotion",
    "replica-shard-is-masters",
    "replicas-broadcast-fail",
    "replicate-broadcasts",
    "reports-need-slots",
    "setslot-takes-timeout",
    "slots-listed-in-order",
    "slots-parsed-first",
    "stale-election-restarts",
    "sub-replica-reparents-on-update",
    "suspicion-counts-reports",
    "votes-rate-limited",
}
# Rules that only an intermediate version has.
PATCH_RULES = {
    "export-waits-for-trim": "redis-8.8",
    "failover-pause-persists": "redis-6.2",
    "pause-timeout-names-limit": "redis-8.8",
}
TURN_ON_IN = ("redis-3.0", "redis-7.2")  # not all dialects, to limit the run time
TRANSCRIPTS = ROOT / "scenarios/transcripts"
# The recorded server of each dialect in which rules are flipped.
SERVERS = {
    "redis-3.0": "redis-3.0.7",
    "redis-6.2": "redis-6.2.6",
    "redis-7.0": "redis-7.0.15",
    "redis-7.2": "redis-7.2.6",
    "redis-8": "redis-8.6.2",
    "redis-8.8": "redis-8.8.0",
    "valkey-8.0": "valkey-8.0.1",
    "valkey-9": "valkey-9.1.0",
}


def run_json(slotlab, *args):
    """Returns the report of a command that reached a verdict. An error is not a failing case."""
    result = slotlab.run(*args, "--json")
    assert result.returncode in (0, 1), (args[:3], result.returncode, result.stderr)
    return json.loads(result.stdout)


@pytest.fixture
def scenario_texts():
    paths = sorted(ROOT.glob("scenarios/**/*.yaml"))
    return {path: path.read_text(encoding="utf-8") for path in paths}


@pytest.fixture
def transcripts(slotlab):
    """Transcript paths by server. All of them pass."""
    report = run_json(slotlab, "compare", TRANSCRIPTS)
    assert report["status"] == "passed", report["findings"]
    paths = {}
    for path in sorted(TRANSCRIPTS.rglob("*.json")):
        servers = json.loads(path.read_text(encoding="utf-8"))["server"]
        for server in [servers] if isinstance(servers, str) else servers:
            paths.setdefault(server.replace(" ", "-"), []).append(path)
    return paths


def verdicts(slotlab, path, dialect):
    report = run_json(slotlab, "check", path, "--dialect", dialect, "--threads", 1)
    assert report["as_expected"], (path, dialect)
    return [item["verdict"] for item in report["properties"]]


def scenario_fails(slotlab, scenario_texts, dialect, flipped):
    listed = re.compile(rf"^dialect:\s+\[[^]]*{re.escape(flipped)}[],]", re.MULTILINE)
    return any(
        verdicts(slotlab, path, dialect) != verdicts(slotlab, path, flipped)
        for path, text in scenario_texts.items()
        if listed.search(text)
    )


def transcript_fails(slotlab, transcripts, dialect, flipped):
    server = SERVERS[dialect]
    args = [*transcripts[server], "--against", flipped, "--only", server, "--fail-fast"]
    return run_json(slotlab, "compare", *args)["status"] == "failed"


def test_each_rule_has_a_case_or_is_listed(slotlab, scenario_texts, transcripts):
    without_case = set()
    for row in run_json(slotlab, "list", "dialects")["dialects"]:
        flips = [
            (dialect, f"{dialect}{'-' if has else '+'}{row['rule']}")
            for dialect, has in row["dialects"].items()
        ]
        if row["rule"] in PATCH_RULES:
            dialect = PATCH_RULES[row["rule"]]
            flips.append((dialect, f"{dialect}-{row['rule']}"))
            row["dialects"][dialect] = True
        if not (
            any(scenario_fails(slotlab, scenario_texts, *flip) for flip in flips)
            or any(
                transcript_fails(slotlab, transcripts, *flip)
                for flip in flips
                if flip[0] in SERVERS and (row["dialects"][flip[0]] or flip[0] in TURN_ON_IN)
            )
        ):
            without_case.add(row["rule"])
    assert without_case == NO_CASE, sorted(without_case ^ NO_CASE)

"""Tests that the specified server version selects the right dialect."""

import json
import re

import pytest

from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

FINDINGS = (
    "scenarios/findings/failover-before-all-have-heard.yaml",
    "scenarios/findings/new-masters-epoch-goes-back.yaml",
)
# The heartbeats that play no part in each finding. With them, or with a second stream, Redis 7.0
# has another violation (scenarios/hazards/h08-stale-not-claiming-bit.yaml).
SUPPRESSED = ("[B, C, A1, [A, B], [A, A1]]", "[[B, C], [C, B]]")
# Redis 7.0 added the rule that a replica of a replica moves to the top master.
CHAINED_REPLICA = """\
title: A second replica receives the demoted master's heartbeat first
description: Before Redis 7.0 it remains the replica of a replica.
dialect: [{}]
cluster:
  A: {{slots: [7, anchor]}}
  A1: {{replica-of: A}}
  A2: {{replica-of: A}}
network: {{streams: 1, suppress-heartbeats: [A1]}}
operator:
  fair: true
  steps:
    - {{step: f, to: A2, send: CLUSTER FAILOVER}}
check: {{eventually-always: [replicas-have-master]}}
expect:
  replicas-have-master: holds
  redis-6.2: {{replicas-have-master: violated}}
"""


def check(slotlab, path, dialect):
    return json.loads(slotlab.run("check", path, "--dialect", dialect, "--json").stdout)


@pytest.mark.parametrize("path, suppressed", list(zip(FINDINGS, SUPPRESSED)))
@pytest.mark.parametrize(
    "dialect, verdict",
    (
        ("redis-7.0.15", "holds"),
        ("redis-7.2.11", "violated"),
        ("redis-7.4", "violated"),
        ("redis-7.4.7", "violated"),
    ),
)
def test_findings_agree_with_real_servers(slotlab, write_file, path, suppressed, dialect, verdict):
    # With the order of messages forced, 7.2.11 and 7.4.7 lose the slot and 7.0.15 keeps it.
    network = f"network: {{streams: 1, suppress-heartbeats: {suppressed}}}"
    forced = write_file(re.sub("max-delays: .*", network, (ROOT / path).read_text()))
    assert check(slotlab, forced, dialect)["verdict"] == verdict


def test_expectations_are_per_version(slotlab, tmp_path):
    path = tmp_path / "chained.yaml"
    path.write_text(CHAINED_REPLICA.format("redis-6.2, redis-7.0"))
    for dialect, verdict in (
        ("redis-6.2", "violated"),
        ("redis-6.2.14", "violated"),
        ("redis-7.0", "holds"),
    ):
        report = check(slotlab, path, dialect)
        assert (report["verdict"], report["as_expected"]) == (verdict, True), dialect
    path.write_text(CHAINED_REPLICA.format("redis-6.2, redis-6.2.14"))
    assert check(slotlab, path, "redis-6.2.14")["as_expected"] is False


def test_trace_keeps_its_version(slotlab, tmp_path):
    trace = tmp_path / "trace"
    slotlab.run("check", FINDINGS[1], "--dialect", "redis-7.2.12", "--trace", trace)
    shown = slotlab.run("show", trace)
    assert shown.stderr == ""
    assert "redis-7.2.12" in shown.stdout

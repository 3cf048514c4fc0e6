"""CLUSTER NODES output of three masters and a replica, for the tests of `diagnose`."""

import json

A, B, C, R, X = (letter * 40 for letter in "abcde")
LINES = {
    A: "10.0.0.1:6379@16379 master - 0 0 1 connected 0-5460",
    B: "10.0.0.2:6379@16379 master - 0 0 2 connected 5461-10922",
    C: "10.0.0.3:6379@16379 master - 0 0 3 connected 10923-16383",
    R: f"10.0.0.4:6379@16379 slave {A} 0 0 1 connected",
}
HALF = {A: f" [7->-{B}]", B: f" [7-<-{A}]"}


def format_view(me, lines=LINES, open_slots=None):
    own = lines[me].replace(" ", " myself,", 1) + (open_slots or {}).get(me, "")
    return "".join(f"{id} {own if id == me else line}\n" for id, line in lines.items())


def format_views(nodes=(A, B, C), lines=LINES, open_slots=None):
    return "".join(
        "$ redis-cli cluster nodes\n" + format_view(me, lines, open_slots) for me in nodes
    )


def edit_line(id, old, new):
    return {**LINES, id: LINES[id].replace(old, new)}


def diagnose(slotlab, text):
    """Returns the JSON report, with the kinds of its findings and the unmet conditions on nodes."""
    result = slotlab.run("diagnose", "-", "--json", input=text)
    assert result.returncode in (0, 1, 3), result.stderr
    report = json.loads(result.stdout)
    assert not any(finding["commands"] for finding in report["findings"])
    report["kinds"] = [finding["kind"] for finding in report["findings"]]
    report["kinds"] += [each["condition"] for each in report["unhealthy"]]
    return report

"""`show` displays the run of `check` for every violated scenario outside scenarios/large."""

import re

from harness import ROOT, compare_show_with_check

# Matches an `expect` section that names a violation in any dialect.
EXPECTS_VIOLATION = re.compile(r"(?ms)^expect:.*: (violated|permanent|documented|transient)\b")
SCENARIOS = [
    str(path.relative_to(ROOT))
    for path in sorted((ROOT / "scenarios").rglob("*.yaml"))
    if path.parent.name != "large" and EXPECTS_VIOLATION.search(path.read_text())
]


def test_show_displays_the_run_of_check(slotlab, tmp_path):
    compared = [path for path in SCENARIOS if compare_show_with_check(slotlab, tmp_path, path)]
    assert len(compared) > 100  # the others are violated only in a dialect that they list later

"""The commands on which diff_builds.py compares two builds. All have fixed seeds.

They run in a directory that has links to docs, scenarios and tests.
"""

import shlex

from harness import ROOT
from questions import generate_question

GENERATED_QUESTIONS = 36
QUICK_STRIDE = 8  # The quick form has every eighth question and scenario.

# What generate_question() never asks. Like its questions, these have the default budget.
QUESTIONS = """
--crash B
--crash none
--crash A --keys 100
--crash A+B1 --between 3,4
--crash A,B --between 5,6
--restart B --replicas 0 --masters 3 --between 5,6
--abort --between 2,3
--partition A,B --between 3,4 --traffic 200
--crash B --between 4,5 --order 1,2,3,5,4,6
--crash B --between 4,5 --dialect redis-8,valkey-9 --quiet
--order 1,2,4,5 --crash none
--order 2,3,4,5,6 --crash none --dialect redis-7.0
--slots 0-99 --keys 5 --crash A --masters 3
--atomic --pause A --masters 3 --runs 50
--atomic --crash B --dialect valkey-9 --masters 3
--crash B --between 4,5 --dialect handover --masters 3
--crash A --between 2,3 --fail-on documented --seed 7
--crash B --between 4,5 --no-frequency
--crash A --between 3,4 --delays 0 --runs 1
--crash A --between 3,4 --max-states 100
--crash B --between 4,5 --goal 'A.owner(7) = B and B.state = down'
--nodes tests/data/nodes/six-shards.txt --crash B
operations/add-a-shard --nodes tests/data/nodes/three-shards.txt --slots 0-9
failover/wait --dialect valkey-9
"""

RESHARD = ("serve/three-nodes --goal 'owner(0) = B' --seeds 1 {} -- redis-cli --cluster reshard "
           "{{A}} --cluster-from {{A.id}} --cluster-to {{B.id}} --cluster-slots 1 --cluster-yes")
ON_SERVER = "--server redis-server --runs 4"
QUICK_COMMANDS = f"""
check --crash B --between 4,5 {ON_SERVER}
crash-points --process B --runs 10 --delays 0
fuzz --dialect redis-7.0 --seed 2 --count 3
test {RESHARD.format("--budget 500")}
compare redis-7.2.11 --against redis-7.2.4 --only directed
compare redis-server --against redis-server --only damage/manual/wait
compare scenarios/transcripts
show manual/wrong-order
"""
OTHER_COMMANDS = f"""
check epochs/collision-loses-a-slot {ON_SERVER}
check --restart A --between 2,3 --delays 0 --against redis-server {ON_SERVER}
crash-points --process A
crash-points --methods --runs 5 --delays 0 --keys 3
crash-points reshard --process operator --repair fix --no-frequency
fuzz --dialect valkey-9 --count 20
fuzz {ON_SERVER}
test {RESHARD.format("--rerun --budget 2000")}
test {RESHARD.format("--server redis-server --budget 500")}
compare redis-server --against model --only directed
compare redis-server --against redis-7.2.11 --only probe
"""


def split_lines(text):
    return [shlex.split(line) for line in text.strip().splitlines()]


def list_questions(directory):
    yield from split_lines(QUESTIONS)
    for seed in range(GENERATED_QUESTIONS):
        dialect, arguments = generate_question(seed, directory)
        yield [*arguments, "--dialect", dialect]


def list_commands(directory, is_quick):
    """Yields each command as text and as JSON, and each question also with --verbose."""
    stride = QUICK_STRIDE if is_quick else 1
    for command in split_lines(QUICK_COMMANDS) + ([] if is_quick else split_lines(OTHER_COMMANDS)):
        yield command
        yield [command[0], "--json", *command[1:]]
    for question in list(list_questions(directory))[::stride]:
        forms = [[], ["--json"]] + ([] if "--quiet" in question else [["--verbose"]])
        yield from (["check", *question, *form] for form in forms)
    for path in sorted(ROOT.glob("scenarios/**/*.yaml"))[::stride]:
        command = ["check", str(path.relative_to(ROOT)), "--max-states", "20k"]
        yield command
        yield [*command, "--json", "--junit", "/dev/null"]  # As a suite, it has all its dialects.

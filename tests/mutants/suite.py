"""Generates the runs of `slotlab compare`, and checks that they take each branch of models/node.

See docs/internals/conformance.md.
"""

import collections
import json
import pathlib
import re
import subprocess
import tomllib

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
GENERATED = ROOT / "scenarios/suite/generated.json"
UNTAKEN = ROOT / "scenarios/suite/untaken.toml"
# The first dialect of a product gets most attempts. The others need runs only for their own code.
DIALECTS = {
    "redis": ("redis-8.8.0", "redis-7.0", "redis-6.2.6", "redis-3.0"),
    "valkey": ("valkey-9.1.0", "valkey-8.0"),
}
OTHER_DIALECTS = ("redis-7.2.4", "redis-7.2.11", "redis-7.4.7", "redis-8.6.2", "valkey-9.0.3")
COMMENT_OR_TEXT = re.compile(r"""//.*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""")
DECISION = re.compile(r"\b(?:if|while|case)\b|\s(?:&&|\|\||\?|==|!=|<=?|>=?)\s")


def count_decisions(text):
    """Counts the tokens that make a branch. Unlike mutate.py, this needs no compiler."""
    return len(DECISION.findall(COMMENT_OR_TEXT.sub("_", text)))


def summarize_sources():
    """Returns the number of decisions in each source that mutate.py instruments."""
    return {
        path.relative_to(ROOT).as_posix(): count_decisions(path.read_text(encoding="utf-8"))
        for path in sorted((ROOT / "models/node").rglob("*.cc"))
        if path.name != "local_view.cc" and path.parent.name != "handover"
    }


def send_request(build, request):
    program = build.resolve() / "slotlab_mutants"
    return json.loads(subprocess.check_output([program], input=json.dumps(request), text=True))


def read_list(build, name):
    return json.loads((build / "mutated" / name).read_text(encoding="utf-8"))


def read_events(product):
    """Returns events.txt without the lines for the other product."""
    text = (HERE / "events.txt").read_text(encoding="utf-8").replace("\\\n", "")
    return re.sub(r"(?m)^\[\w+\] .*", "", text.replace(f"[{product}] ", ""))


def write_generated(sources, runs):
    lines = ",\n".join(json.dumps(run) for run in runs)
    text = f'{{"sources": {json.dumps(sources, indent=0)},\n"runs": [\n{lines}\n]}}\n'
    GENERATED.write_text(text, encoding="utf-8")


def generate(build, servers, attempts, seed):
    """Replaces the runs for the products of `servers`. The search starts from the present ones."""
    runs = json.loads(GENERATED.read_text(encoding="utf-8"))["runs"]
    for server in servers:
        product = subprocess.check_output([server, "--version"], text=True).split()[0].lower()
        first, *others = DIALECTS[product]
        dialects = [{"name": first, "attempts": attempts}]
        dialects += [{"name": name, "attempts": attempts // 15} for name in others]
        request = {"kind": "generate", "server": server, "dialects": dialects, "seed": seed}
        request.update(runs=runs, events=read_events(product))
        request.update({kind: read_list(build, f"{kind}.json") for kind in ("mutants", "branches")})
        found = send_request(build, request)["runs"]
        runs = [run for run in runs if not run["dialect"].startswith(product)] + found
        runs.sort(key=lambda run: (run["dialect"], run["name"]))
        write_generated(summarize_sources(), runs)
    return 0


def locate(branch):
    return f"{branch['file'].removeprefix('models/node/')}: {branch['function']}"


def read_reasons():
    """Returns the number of branches without a run that each function may have."""
    allowed = collections.Counter()
    for reason in tomllib.loads(UNTAKEN.read_text(encoding="utf-8"))["reason"]:
        if not reason["why"].strip():
            raise ValueError(f"{UNTAKEN.name}: a reason is empty")
        allowed.update(reason["branches"])
    return allowed


def list_problems(untaken, allowed):
    """Returns one text for each function whose untaken branches are not as many as it may have."""
    by_function = collections.defaultdict(list)
    for branch in untaken:
        by_function[locate(branch)].append(f"\n  line {branch['line']}: {branch['change']}")
    return [
        f"{at}: {len(by_function[at])} branches have no run, and {UNTAKEN.name} explains "
        f"{allowed[at]}{''.join(by_function[at])}"
        for at in sorted({*by_function, *allowed})
        if len(by_function[at]) != allowed[at]
    ]


def check_branches(build):
    """Returns 1 if a branch has neither a run nor a reason, or a reason is no longer needed."""
    dialects = [*(name for names in DIALECTS.values() for name in names), *OTHER_DIALECTS]
    taken = set(send_request(build, {"kind": "branches", "dialects": dialects}))
    branches = read_list(build, "branches.json")
    untaken = [branch for number, branch in enumerate(branches, 1) if number not in taken]
    print(f"the suite takes {len(branches) - len(untaken)} of {len(branches)} branches")
    problems = list_problems(untaken, read_reasons())
    for problem in problems:
        print(problem)
    return 1 if problems else 0

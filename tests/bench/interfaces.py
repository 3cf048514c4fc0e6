"""A small and a large input for each thing that users call, for bench.py.

A case is its name, its arguments, and optionally a function that talks to the running process.
"""

import collections
import pathlib
import shlex
import subprocess

from harness import ROOT, PageServer, make_dump

Case = collections.namedtuple("Case", "name args client", defaults=[None])

RESHARD = ("--threads 1 --seeds 1 --goal 'owner(0) = B' serve/three-nodes -- redis-cli --cluster "
           "reshard {A} --cluster-from {A.id} --cluster-to {B.id} --cluster-slots 1 --cluster-yes")
STEPS = "step until 4; crash B; settle"
COMMANDS = {
    "check, one window": "check --threads 1 --crash B --between 4,5",
    "check, any crash": "check --threads 1",
    "check, 100 slots": "check --threads 1 --slots 0-99 --crash B",
    "check, 100 nodes": "check --threads 1 --nodes 50-shards.txt --crash B --runs 4",
    "check, on a binary": "check --threads 1 --crash B --delays 0 --runs 8 --server redis-server",
    "crash-points, the operator": "crash-points --threads 1 --process operator --delays 0",
    "crash-points, the source": "crash-points --threads 1 --process A",
    "fuzz, 4 scenarios": "fuzz --threads 1 --count 4",
    "fuzz, 60 scenarios": "fuzz --threads 1 --count 60",
    "show, 3 nodes": "show manual/wrong-order",
    "show, a timed run of 50 nodes": "show 25-masters.yaml --seed 1",
    "compare, transcripts": "compare --threads 1 " + shlex.quote(f"{ROOT}/scenarios/transcripts"),
    "compare, two dialects": "compare --threads 1 redis-7.2 --against redis-7.0 --only directed",
    "test, few faults": "test --budget 500 " + RESHARD,
    "test, many faults": "test --budget 5000 " + RESHARD,
    "step, 6 nodes": f"step demo/right-order --do '{STEPS}'",
    "step, 50 nodes": f"step 25-masters.yaml --do '{STEPS}'",
    "list, faults": "list faults",
    "list, scenarios": "list scenarios",
    "route, 6 nodes": "route foo --nodes 3-shards.txt",
    "route, 100 nodes": "route foo --nodes 50-shards.txt",
}


def make_scenario(masters):
    return (f"title: t\ncluster: {{masters: {masters}, replicas: 1, keys: {{7: 3}}}}\n"
            "operator: {migrate: 7, from: A, to: B}\nfaults: [{crash: B}]\n")


def send_writes(count):
    def client(process):
        address = process.stdout.readline().split(",")[0].strip()
        subprocess.run(["redis-cli", "-u", f"redis://{address}", "-r", str(count), "SET", "b", "1"],
                       stdout=subprocess.DEVNULL, check=True)
        process.stdin.close()

    return client


def request_page(masters):
    def client(process):
        page = PageServer(process.stdout.readline().split()[-1])
        response = page.call("open", name="t", scenario=make_scenario(masters),
                             lines=STEPS.split("; "))
        subprocess.run(["kill", str(process.pid)], check=True)  # terminate() could reap it
        if "entries" not in response or response.get("stopped"):
            raise ValueError(f"the page has not run the steps: {response}")

    return client


def list_cases():
    """Writes their files to the working directory."""
    for shards in (3, 50):
        pathlib.Path(f"{shards}-shards.txt").write_text(make_dump(shards))
    pathlib.Path("25-masters.yaml").write_text(make_scenario(25))
    yield from (Case(name, shlex.split(line)) for name, line in COMMANDS.items())
    for count in (100, 20_000):
        yield Case(f"serve, {count:,} writes", ["serve", "serve/six-nodes"], send_writes(count))
    for masters in (3, 12):
        yield Case(f"a page of {2 * masters} nodes", ["learn", "--no-open", "--port", "0"],
                   request_page(masters))


def build_stories(program, name):
    """Returns a program that uses TestCluster from the build that has `program`."""
    prefix, build = pathlib.Path(name).resolve(), f"{name}-stories"
    for command in (["--install", pathlib.Path(program).parent, "--prefix", prefix],
                    ["-S", ROOT / "tests/bench/test_cluster", "-B", build,
                     f"-DCMAKE_PREFIX_PATH={prefix}"],
                    ["--build", build]):
        subprocess.check_output(["cmake", *command])
    return f"{build}/stories"

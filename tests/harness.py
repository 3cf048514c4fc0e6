"""Helpers and scenarios shared by the Python tests."""

import contextlib
import functools
import http.client
import json
import math
import os
import pathlib
import pty
import re
import shutil
import signal
import socket
import subprocess
import time
import urllib.parse

import pytest

import slotlab_serve

ROOT = pathlib.Path(__file__).resolve().parents[1]
SEED = int(os.environ.get("SLOTLAB_SEED", 1))  # for generated cases; ./dev nightly takes a new one
HANG_SECONDS = 600  # The limit of a wait. It only ends a test that would otherwise hang.

RIGHT_ORDER = "scenarios/manual/right-order-without-faults.yaml"
WRONG_ORDER = "scenarios/manual/wrong-order.yaml"
THREE_NODES = "tests/data/three-nodes.yaml"
SIX_NODES = "scenarios/serve/six-nodes.yaml"
TRANSCRIPT = "scenarios/transcripts/bumpepoch-alone.json"
SMALL_MODEL = "textbook:two-phase-commit/3"
LARGE_MODEL = "textbook:two-phase-commit/12"  # 2 billion states, so only a limit ends its search
EQUAL_EPOCHS = "textbook:migrate-core/3-right-0-0-ab-equal"

# Step 1 is refused, so the procedure never reaches the fault's window.
UNREACHABLE_FAULT = """title: t
cluster: {A: {slots: [7, anchor]}, B: {slots: [anchor]}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 STABLE}
    - {step: 3, to: A, send: CLUSTER SETSLOT 7 STABLE}
faults:
  - {crash: B, between-steps: [2, 3]}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
"""
UNREACHABLE_STEP = UNREACHABLE_FAULT.replace("faults:\n  - {crash: B, between-steps: [2, 3]}\n", "")

# JSON keys that vary between runs. All others are independent of thread count, process and build.
MEASURED = (
    "seconds",
    "cpu_seconds",
    "peak_memory_bytes",
    "visited_bytes",
    "states_bytes",
    "tables_bytes",
    "sent_bytes",
)


class Slotlab:
    """Runs the program under test as a subprocess, by default in the repository root."""

    def __init__(self, path, check_options=()):
        self.path = str(path)
        self.resume_path = self.path + "-resume"
        self.check_options = check_options  # for `check` and `crash-points`

    def run(self, *args, cwd=ROOT, timeout=HANG_SECONDS, **options):
        """Returns the completed process with its output as text."""
        if args[:1] in (("check",), ("crash-points",)):
            args = (args[0], *self.check_options, *args[1:])
        return subprocess.run(
            [self.path, *map(str, args)],
            cwd=cwd,
            text=True,
            capture_output=True,
            timeout=timeout,
            check=False,
            **options,
        )

    def output(self, *args, status=0):
        """Checks the exit status and returns standard output."""
        result = self.run(*args)
        assert result.returncode == status, result.stderr
        return result.stdout

    def json(self, *args, status=0):
        """Adds --json, checks the exit status and returns the parsed report."""
        return json.loads(self.output(*args, "--json", status=status))

    def check_runs(self, *args, status=0):
        """Returns the report of `check --server`, together with the keys of its random runs."""
        report = self.json("check", *args, status=status)
        return report | (report["server"]["runs"] or {})

    def expect(self, status, message, *args, **options):
        """Checks the exit status and that `message` is printed.

        Ignores line breaks, and a capital at the start of a sentence.
        """
        result = self.run(*args, **options)
        output = result.stdout + result.stderr
        assert result.returncode == status, output
        text = " ".join(output.split())
        assert message in text or message[:1].upper() + message[1:] in text, output
        return output

    def expect_error(self, message, *args):
        """Checks that the arguments are rejected with `message`."""
        assert_rejected(self.run(*args), message)

    def list_commands(self):
        """Returns the set of options of each command, according to --help."""
        names = [line.split("\t")[0] for line in self.output("--complete", "").splitlines()]
        return {name: set(re.findall(r"--[a-z-]+", self.output(name, "--help"))) for name in names}

    def serve(self, *args):
        """Starts `slotlab serve` with the helper in docs/howto/clients; returns its Cluster."""
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("SLOTLAB", self.path)
            patch.chdir(ROOT)
            return slotlab_serve.Cluster(*args)


def name_address(shard, replica=0):
    return f"10.{replica}.{shard // 200}.{shard % 200}:6379"


def make_dump(shards):
    """Returns equal shards with one replica each, in the order of their slots."""
    lines = []
    for i in range(shards):
        slots = f"{i * 16384 // shards}-{(i + 1) * 16384 // shards - 1}"
        flags = "master" if i else "myself,master"
        lines.append(f"{i:040x} {name_address(i)}@16379 {flags} - 0 0 {i + 1} connected {slots}\n")
        lines.append(f"f{i:039x} {name_address(i, 1)}@16379 slave {i:040x} 0 0 {i + 1} connected\n")
    return "".join(lines)


class PageServer:
    """A client of `slotlab learn`. tools/cli/web/page_api.h documents the requests."""

    def __init__(self, url):
        self.url = url
        self.address = urllib.parse.urlsplit(url).netloc

    def fetch(self, path, body=None, **headers):
        """Returns the status and the body. Sends POST if there is a body."""
        client = http.client.HTTPConnection(self.address, timeout=HANG_SECONDS)
        with contextlib.closing(client):
            client.request("GET" if body is None else "POST", path, body, headers)
            response = client.getresponse()
            return response.status, response.read().decode()

    def call(self, op, **request):
        return json.loads(self.fetch("/api", json.dumps({"op": op, **request}))[1])


@contextlib.contextmanager
def serve_page(slotlab):
    """Runs `slotlab learn`, and checks that it survives until it is stopped."""
    command = [slotlab.path, "learn", "--no-open", "--port", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield PageServer(process.stdout.readline().split()[-1])
        finally:
            process.terminate()
        assert process.wait() == 0


def run_on_terminal(slotlab, *args, **environment):
    master, slave = pty.openpty()
    subprocess.run(
        [slotlab.path, *args],
        cwd=ROOT,
        stdout=slave,
        check=False,
        timeout=HANG_SECONDS,
        env={"TERM": "xterm", **environment},
    )
    os.close(slave)
    output = b""
    try:
        while part := os.read(master, 65536):
            output += part
    except OSError:  # end of output
        pass
    os.close(master)
    return output


def bound_count(trials, rate):
    """Returns the count that events of at most this rate exceed with a chance below 1e-6."""
    tail = 0
    for count in range(trials, 0, -1):
        tail += math.comb(trials, count) * rate**count * (1 - rate) ** (trials - count)
        if tail >= 1e-6:
            return count
    return 0


def wait_until(condition):
    deadline = time.monotonic() + HANG_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.01)


def read_process_status(process, field):
    """Returns a field of proc_pid_status(5), without its unit. The process must be running."""
    assert process.poll() is None
    text = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return re.search(rf"{field}:\s*(\w+)", text)[1]


def read_rss(process):
    """Returns the resident set size in KiB."""
    return int(read_process_status(process, "VmRSS"))


def wait_for_sigint_handler(process):
    wait_until(lambda: int(read_process_status(process, "SigCgt"), 16) >> (signal.SIGINT - 1) & 1)


def flatten(text):
    return " ".join(text.split())


def split_report(text):
    """Returns the parts of a default report of `check` by their labels, each as one line.

    The first paragraph is "Answer", the endings are "Table", and the run is "Story". Lines with one
    label are joined.
    """
    answer, *paragraphs = text.split("\n\n")
    parts = {"Answer": flatten(answer)}
    for paragraph in paragraphs:
        if re.match(r".*Failure  In the end\n", paragraph):
            parts["Table"] = flatten(paragraph)
        elif paragraph.startswith(("How ", "A run that is")):
            parts.setdefault("Story", flatten(paragraph))
        else:
            for block in re.findall(r"(?m)^\S.*(?:\n .*)*", paragraph):
                label = block[:11].strip()
                parts[label] = flatten(parts.get(label, "") + " " + block[11:])
    return parts


def find_told(report):
    """Returns the ending of a JSON report of `check` that has the story."""
    (ending,) = [each for each in report["endings"] if each["name"] == report["told"]]
    return ending


def list_random_findings(report):
    """Returns the findings of `check --server` that its runs with random timing have."""
    return [each for each in report["findings"] if "events" in each]


def list_failures(report):
    """Returns the outcomes of the endings that fail."""
    return [each["outcome"] for each in report["endings"] if each["failure"]]


def find_violation(report):
    """Returns the only violated property in a JSON report of `check`."""
    (result,) = [each for each in report["properties"] if each["verdict"] == "violated"]
    return result


def list_reasons(report):
    """Returns the node and the reason of each sentence in the cause of the only violation."""
    return [(link["node"], link["reason"]) for link in find_violation(report)["chain"]]


def list_replays(report):
    """Returns the status of each replay on a binary in a JSON report of `check --server`."""
    return [replay["status"] for replay in report["server"]["replays"]]


def is_unchecked(report, reason):
    """Returns whether an entry of `unchecked` in a JSON report contains `reason`."""
    return any(reason in each for each in report["unchecked"])


def assert_rejected(result, *messages):
    """Asserts exit status 2, no standard output, and a one-line error with all `messages`."""
    assert result.returncode == 2, result.stderr + result.stdout
    assert result.stdout == ""
    assert result.stderr.startswith("slotlab: error: ")
    assert result.stderr.count("\n") == 1
    for message in messages:
        assert message in result.stderr


@functools.cache
def install_server(release):
    """Returns the path of a release such as redis-8.8.0. Redis 7.0.15 is Debian 12's."""
    if release != "redis-7.0.15":
        return subprocess.check_output([ROOT / "dev", "servers", release], text=True).strip()
    path = shutil.which("redis-server")
    assert "v=7.0.15 " in subprocess.check_output([path, "--version"], text=True)
    return path


def patch_server(server, old, new, directory):
    """Returns a copy of a server binary in which a text is replaced by one of the same length."""
    original = pathlib.Path(shutil.which(server)).resolve()
    (directory / "bin").mkdir(parents=True)
    (directory / "lib").symlink_to(original.parents[1] / "lib")  # found relative to the binary
    contents = original.read_bytes()
    assert old.encode() in contents and len(old) == len(new)
    copy = directory / "bin" / pathlib.Path(server).name
    copy.write_bytes(contents.replace(old.encode(), new.encode()))
    copy.chmod(0o755)
    return copy


def make_workspace(directory):
    """Links parts of the checkout into `directory`, so that examples can run and write there."""
    for name in ("docs", "scenarios", "tests"):
        (directory / name).symlink_to(ROOT / name)
    return directory


def mask_json(text):
    """Returns canonical JSON text with the measurements set to zero."""

    def mask(value):
        if isinstance(value, dict):
            return {k: 0 if k in MEASURED else mask(v) for k, v in value.items()}
        if isinstance(value, list):
            return [mask(v) for v in value]
        return value

    return json.dumps(mask(json.loads(text)), indent=1)


def mask_text(text):
    """Replaces times, rates and memory sizes by '#'."""
    text = re.sub(r"\d+ min \d+ s\b", "# s", text)
    text = re.sub(r"\d[\d,.]* (?:s|ms)\b(?! *  )", "# s", text)
    text = re.sub(r"[\d,]+ (transitions|states)/s", r"# \1/s", text)
    return re.sub(r"[\d.]+ (?:B|KB|MB|GB)\b", "# MB", text)


class Connection:
    """A minimal RESP2 client."""

    def __init__(self, address, timeout=HANG_SECONDS):
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout)
        self.source = self.socket.makefile("rb")

    def send(self, *args):
        parts = [b"*%d\r\n" % len(args)]
        for token in args:
            token = token if isinstance(token, bytes) else str(token).encode()
            parts.append(b"$%d\r\n%s\r\n" % (len(token), token))
        self.socket.sendall(b"".join(parts))

    def read(self):
        line = self.source.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("closed")
        kind, rest = line[:1], line[1:-2].decode()
        if kind in b"+-":
            return line[:-2].decode()
        if kind == b":":
            return int(rest)
        if rest == "-1":
            return None
        if kind == b"$":
            return self.source.read(int(rest) + 2)[:-2].decode()
        return [self.read() for _ in range(int(rest))]

    def call(self, *args):
        self.send(*args)
        return self.read()

    def is_closed(self):
        try:
            return self.source.read(1) == b""
        except ConnectionError:
            return True

    def close(self):
        self.source.close()
        self.socket.close()


@functools.cache
def save_counterexample(slotlab, tmp_path, *args):
    path = tmp_path / "found.trace"
    slotlab.output("show", WRONG_ORDER, "--trace", path, *args, status=1)
    return path


def compare_show_with_check(slotlab, directory, *args):
    """Asserts that `show` saves the same run as `check`, and returns whether there is one."""
    checked, shown = directory / "check.trace", directory / "show.trace"
    for path in (checked, shown):
        path.unlink(missing_ok=True)
    slotlab.output("check", *args, "--quiet", "--trace", checked)
    if not checked.exists():
        return False
    slotlab.run("show", *args, "--trace", shown)
    # A witness may violate a property, which only `show` records.
    texts = [re.sub(r"(?m)^property: .*\n", "", path.read_text()) for path in (checked, shown)]
    assert texts[0] == texts[1], args
    return True


def record_trace(slotlab, scenario, dialect, events):
    """Saves a run beside `scenario`. `events` has keywords for each event, separated by ';'."""
    path = scenario.with_suffix(".trace")
    commands = [f"take {event.strip()}" for event in events.split(";") if event.strip()]
    script = "; ".join([*commands, f"save {path}"])
    slotlab.output("step", scenario, "--dialect", dialect, "--do", script)
    return path

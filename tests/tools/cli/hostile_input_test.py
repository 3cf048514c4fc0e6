"""Checks the guarantees of SECURITY.md."""

import hashlib
import json
import resource

import pytest

from harness import ROOT, THREE_NODES, WRONG_ORDER, Connection, assert_rejected

pytestmark = pytest.mark.check_options("--no-frequency")

SCENARIO = "title: t\ncluster: {A: {slots: [0-16383]}}\n"
CHECK = "check: {always: [slot-has-owner]}\nexpect: {slot-has-owner: holds}\n"


@pytest.mark.parametrize("method", ("POST", "PUT"))
def test_ports_reject_http(slotlab, method):
    with slotlab.serve(THREE_NODES) as cluster:
        bodies = {cluster.info["control"]: "crash A", cluster.nodes["A"]: "SHUTDOWN"}
        for address, body in bodies.items():
            connection = Connection(address)
            request = f"{method} / HTTP/1.1\r\nHost: {address}\r\n\r\n{body}\r\n"
            connection.socket.sendall(request.encode())
            connection.source.read()  # ends when the server closes the connection
            connection.close()
        assert Connection(cluster.nodes["A"]).call("PING") == "+PONG"


def test_redacted_hash_matches_redacted_password(slotlab, write_file):
    cluster = slotlab.serve(write_file(SCENARIO))
    connection = Connection(cluster.nodes["A"])
    connection.call("ACL", "SETUSER", "user", "#" + hashlib.sha256(b"s3cr3t").hexdigest())
    connection.call("AUTH", "user", "s3cr3t")
    log = json.dumps(cluster.log())
    assert cluster.close() == 0
    assert "(secret-1)" in log and "#" + hashlib.sha256(b"(secret-1)").hexdigest() in log


def test_log_and_trace_have_no_passwords(slotlab, write_file, tmp_path):
    path, trace = write_file(SCENARIO + "servers: {password: s3cr3t1}\n"), tmp_path / "run.trace"
    cluster = slotlab.serve(path, "--trace", trace)
    connection = Connection(cluster.nodes["A"])
    assert connection.call("AUTH", "s3cr3t2").startswith("-WRONGPASS")
    assert connection.call("auth", "default", "s3cr3t1") == "+OK"
    connection.call("HELLO", 2, "AUTH", "default", "s3cr3t1")
    connection.call("MIGRATE", "127.0.0.1", 1, "", 0, 1, "AUTH", "s3cr3t3", "KEYS", "k")
    connection.call("MIGRATE", "127.0.0.1", 1, "k", 0, 1, "AUTH2", "user", "s3cr3t4")
    connection.call("CONFIG", "SET", "masterauth", "s3cr3t5")
    connection.call("CONFIG", "GET", "requirepass")
    connection.call("ACL", "SETUSER", "user", ">s3cr3t6")
    log = json.dumps(cluster.log())
    assert cluster.close() == 0
    assert "(secret-6)" in log and "s3cr3t" not in log + trace.read_text()
    assert trace.stat().st_mode & 0o077 == 0
    slotlab.expect(0, "same replies", "show", trace)


@pytest.mark.parametrize(
    "text", ("::error::x", "\u00a0 ::add-mask::x", "a ##[error]x", "a\u009b2J", "a\u202eb")
)
def test_output_has_no_commands_from_files(slotlab, tmp_path, text):
    path = tmp_path / "a\x1b]0;x\x07\x1b[2J\n::warning::x #\x1b[31m#[error].yaml"
    path.write_text(SCENARIO.replace("title: t", f"title: '{text}'") + CHECK)
    (tmp_path / "bad\n::warning::\x1b[2J.yaml").write_text("?")
    for args in (["check", path], ["check", tmp_path], ["show", path]):
        result = slotlab.run(*args)
        for line in (result.stdout + result.stderr).split("\n"):
            assert not line.lstrip().startswith("::") and "##[" not in line
            assert not set(line) & set("\x07\x1b\x9b\u202e")
    report = slotlab.json("check", path)
    assert (report["title"], report["target"]) == (text, str(path))


@pytest.mark.parametrize("option", ("--junit", "--sarif", "--trace"))
def test_nothing_is_written_through_a_link(slotlab, tmp_path, option):
    (tmp_path / "home").mkdir()
    victim = tmp_path / "home/victim"
    victim.write_text("mine")
    (tmp_path / "file").symlink_to(victim)
    (tmp_path / "directory").symlink_to(tmp_path / "home")
    (tmp_path / "saved.part").symlink_to(victim)
    for path in ("file", "directory/victim"):
        result = slotlab.run("check", ROOT / WRONG_ORDER, option, path, cwd=tmp_path)
        assert_rejected(result, "symbolic link")
    slotlab.run("check", ROOT / WRONG_ORDER, option, "saved", "--max-states", 1, cwd=tmp_path)
    assert victim.read_text() == "mine"


def test_link_does_not_reveal_another_file(slotlab, tmp_path):
    (tmp_path / "token").write_text("s3cr3t2")
    (tmp_path / "x.yaml").symlink_to("token")
    for path in (tmp_path, tmp_path / "x.yaml"):
        assert "s3cr3t2" not in slotlab.expect(2, "symbolic link", "check", path)


@pytest.mark.parametrize("command", [("route", "key", "--nodes"), ("crash-points",)])
def test_a_path_that_cannot_be_examined_is_bad_input(slotlab, command):
    assert slotlab.run(*command, "x" * 300).returncode == 2


@pytest.mark.no_sanitize
def test_resource_limits_are_reported(slotlab, tmp_path):
    def limit(kind, value):
        return {"preexec_fn": lambda: resource.setrlimit(kind, (value, value))}

    args = ("check", WRONG_ORDER, "--trace", tmp_path / "run.trace")
    slotlab.expect(2, "File too large", *args, **limit(resource.RLIMIT_FSIZE, 100))
    assert not list(tmp_path.iterdir())
    for files in (6, 8, 10):
        options = limit(resource.RLIMIT_NOFILE, files)
        slotlab.expect(2, "slotlab: error: ", "serve", THREE_NODES, input="", **options)

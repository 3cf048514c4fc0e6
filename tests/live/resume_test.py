"""Runs slotlab-resume on ordinary servers, as an operator would.

These cases need real time, a real disk or real TLS. resume_advice_test.py follows the advice of the
refusals, and resume_states_test.py varies the state.
"""

import contextlib
import itertools
import os
import re
import resource
import signal
import socket
import subprocess
import threading

import pytest

import servers
from harness import HANG_SECONDS, ROOT, wait_until
from resume_cluster import (KEYS, SLOT, Cluster, Relay, get_field, make_command, name_gone,
                            name_move, restore_file, run_standalone, setslot, start)


def test_a_healthy_slot_stays_where_it_is(start):
    cluster = start()
    _, b, c = cluster.nodes
    assert c("SET", "foo", 1) == "OK"
    assert "No interrupted move was found" in cluster.resume("--apply")
    assert c.address in cluster.resume("--apply", *name_move(b, 12182), status=2)


def test_the_plan_is_what_is_sent(start):
    cluster = start()
    _, b, c = cluster.interrupt()
    assert "not to " + c.address in cluster.resume("--apply", *name_move(c), status=2)
    commands = re.compile(r"\S+> CLUSTER SETSLOT \d+ \w+ \w+")
    plan = commands.findall(cluster.resume())
    assert len(plan) == 5 and commands.findall(cluster.resume("--apply")) == plan
    cluster.assert_moved(b)
    cluster.resume("--apply", *name_move(b))
    assert not any(cluster.directory.iterdir())


def test_destination_is_killed(start, live_options):
    cluster = start(replicas=2)
    a, b, c, _, b1 = cluster.interrupt()
    cluster.kill(b)
    cluster.wait_for_promotion(b1)
    cluster.resume("--apply", *name_move(c), status=2)
    has_shard_ids = not live_options.dialect.startswith("redis-7.0")
    if not has_shard_ids:
        assert f"--slot {SLOT} --to" in cluster.resume("--apply", status=2)
    cluster.resume("--apply", *name_gone(b), *([] if has_shard_ids else name_move(b1)))
    cluster.assert_moved(b1)


def test_both_sides_have_failed_over(start):
    cluster = start(replicas=2)
    _, _, c, a1, b1 = cluster.interrupt()
    cluster.fail_over(b1)
    cluster.fail_over(a1)
    for wrong in (a1, c):
        assert b1.address in cluster.resume("--apply", *name_move(wrong), status=2)
    assert "is unfinished" not in cluster.resume(*name_move(b1, SLOT + 1), status=None)
    cluster.resume("--apply", *name_move(b1))
    cluster.assert_moved(b1)


def test_slot_without_an_owner_and_without_a_mark(start):
    cluster = start()
    a, b, _ = cluster.interrupt(KEYS)
    setslot(b, "STABLE")
    setslot(a, "NODE", b.id)
    assert f"--slot {SLOT} --to" in cluster.resume("--apply", status=2)
    assert b.address in cluster.resume("--apply", *name_move(a), status=2)
    cluster.resume("--apply", *name_move(b))
    cluster.assert_moved(b)


def test_a_master_keeps_its_imports_when_it_loses_its_last_slot(start):
    cluster = start()
    a, b, c = cluster.nodes
    cluster.drain_source()
    cluster.interrupt()
    assert c("SET", "foo", 1) == a("CLUSTER", "SETSLOT", 12182, "IMPORTING", c.id) == "OK"
    assert c("CLUSTER", "SETSLOT", 12182, "MIGRATING", a.id) == "OK"
    assert c("MIGRATE", "127.0.0.1", a.port, "foo", 0, 5000) == "OK"
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert a("GET", "foo") == "1"


def test_the_last_slot_of_a_dead_source_is_not_taken(start):
    cluster = start()
    cluster.drain_source()
    a, b, _ = cluster.interrupt()
    cluster.kill(a)
    assert "1. Copy the data directory" in cluster.resume("--apply", *name_move(b), status=2)


def test_source_becomes_a_replica(start):
    cluster = start()
    cluster.drain_source()
    a, b, _ = cluster.interrupt()
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert a("ROLE")[0] == "slave"


def test_a_promoted_source_becomes_a_replica(start):
    cluster = start()
    cluster.drain_source()
    a1 = cluster.add_node(cluster.nodes[0])
    a, b, *_ = cluster.interrupt()
    cluster.kill(a)
    cluster.wait_for_promotion(a1)
    cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_missing_deadline_is_reported(start):
    cluster = start(replicas=2)
    _, b, *_ = cluster.interrupt()
    assert b("ACL", "SETUSER", "default", "-client|kill") == "OK"
    assert "no deadline" in cluster.resume("--apply")
    cluster.assert_moved(b)


def test_migrate_gets_the_address_that_the_source_lists(start):
    cluster = start()
    _, b, _ = cluster.interrupt()
    output = cluster.resume("--apply", "--slot", SLOT, "--to", f"localhost:{b.port}",
                            address=f"localhost:{b.port}")
    assert f"MIGRATE 127.0.0.1 {b.port}" in output
    cluster.assert_moved(b)


@pytest.mark.parametrize("owner_fails_over", [False, True])
def test_source_restarts_from_an_old_snapshot(start, live_options, owner_fails_over):
    cluster = start(replicas=2)
    a, b, _, a1, b1 = cluster.nodes
    assert a("SET", "{06S}", "deleted since") == "OK"
    cluster.load()
    assert a("SAVE") == "OK"
    cluster.run_checked("reshard", a.address, "--cluster-from", a.id, "--cluster-to", b.id,
                        "--cluster-slots", 1, "--cluster-yes")
    assert b("DEL", "{06S}") == "1"
    cluster.interrupt()
    cluster.kill(a1)
    with pytest.raises(ConnectionError):
        a("DEBUG", "RESTART")
    wait_until(lambda: subprocess.run([live_options.tool, "-p", str(a.port), "PING"],
                                      capture_output=True).stdout == b"PONG\n")
    a = cluster.nodes[0] = servers.Node(a.port)
    if owner_fails_over:
        assert servers.wait_until(lambda: a.info("cluster_state") == "ok")
        cluster.fail_over(b := b1)
    if live_options.dialect.startswith("redis-7"):  # Later servers delete the outdated copies.
        cluster.resume("--apply", status=1 if owner_fails_over else 2)
        assert cluster.follow() == ["OK"]
        assert "has 1 key outside its slots" in cluster.resume("--apply", status=1)
        cluster.follow(unneeded="{06S}")
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert b("GET", "{06S}") is None


def test_a_large_key_moves_alone(start):
    cluster = start()
    a, b, _ = cluster.nodes
    for number in range(5):
        assert a("SETRANGE", f"{{b}}large{number}", 200_000, "x") == "200001"
    cluster.interrupt(KEYS)
    assert a("CONFIG", "RESETSTAT") == "OK"
    cluster.resume("--apply")
    assert "cmdstat_migrate:calls=5," in a("INFO", "commandstats")
    cluster.assert_moved(b)


def test_a_running_reshard_is_refused(start):
    cluster = start()
    a, b, c = cluster.nodes
    command = cluster.tool("reshard", a.address, "--cluster-from", a.id, "--cluster-to", b.id,
                           "--cluster-slots", 5000, "--cluster-yes")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as reshard:
        assert servers.wait_until(lambda: 0 in b.claims())
        program = cluster.start_program("--apply")
        output = program.communicate(timeout=HANG_SECONDS)[0]
        has_overlapped = reshard.poll() is None
        reshard.kill()
    assert not has_overlapped or (program.returncode == 2 and "Another program" in output), output


def test_an_acl_user(start):
    cluster = start()
    _, b, _ = cluster.interrupt()
    for node in cluster.nodes:
        assert node("ACL", "SETUSER", "ops", "on", ">s3cret", "~*", "+@all", "-config") == "OK"
        assert node("ACL", "SETUSER", "default", ">other") == "OK"
    assert "credentials" in cluster.resume("--apply", status=2)
    assert "credentials" in cluster.resume("--user", "ops", "-a", "other", status=2)
    assert b("ACL", "SETUSER", "ops", "-restore-asking", "-acl") == "OK"
    assert "s3cret" not in cluster.resume("--apply", "--user", "ops", "-a", "s3cret", status=1)
    assert b("ACL", "SETUSER", "ops", "+@all") == "OK"
    assert "s3cret" not in cluster.resume("--apply", "--user", "ops", "--pass", "s3cret")
    cluster.assert_moved(b)


def test_tls(live_options, tmp_path):
    """The tests' own client has no TLS, so this uses redis-cli."""
    for name in ("own", "other"):
        subprocess.run(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -keyout "
                       f"{name}.key -out {name}.crt".split(), cwd=tmp_path, check=True)
    tls = "--tls --cacert own.crt --cert own.crt --key own.key".split()
    ports = [servers.find_port() for _ in range(3)]
    addresses = [f"127.0.0.1:{port}" for port in ports]

    def run(*command):
        return subprocess.run([*map(str, command)], cwd=tmp_path, text=True, capture_output=True)

    def call(port, *args):
        return run(live_options.tool, *tls, "-p", port, *args).stdout.strip()

    with contextlib.ExitStack() as stack:
        for port in ports:
            settings = f"""--port 0 --tls-port {port} --bind 127.0.0.1 --cluster-enabled yes
                --cluster-config-file {port}.conf --tls-cluster yes --tls-cert-file own.crt
                --tls-key-file own.key --tls-ca-cert-file own.crt --logfile {port}.log"""
            server = subprocess.Popen([live_options.server, *settings.split()], cwd=tmp_path)
            stack.enter_context(server)
            stack.callback(server.kill)
            assert servers.wait_until(lambda: call(port, "PING") == "PONG")
        call(ports[0], "--cluster", "create", *addresses, "--cluster-yes")
        assert servers.wait_until(lambda: call(ports[0], "SET", "b", 1) == "OK")
        source = call(ports[0], "CLUSTER", "MYID")
        assert call(ports[1], "CLUSTER", "SETSLOT", SLOT, "IMPORTING", source) == "OK"
        program = [*make_command(live_options), addresses[2], "--apply"]
        assert run(*program, *tls, "--cacert", "other.crt").returncode == 2
        assert run(*program, *tls[:3]).returncode == 2
        assert run(*program, *tls).returncode == 0
        assert call(ports[1], "GET", "b") == "1"


def start_with_two_ports(start, tmp_path_factory, monkeypatch, cluster_tls: str,
                         settings: str = "") -> tuple:
    """Returns a cluster with an open slot, its certificate, and the TLS port for each plain one."""
    pem, ports = tmp_path_factory.mktemp("tls") / "own.pem", {}
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=own",
                    "-keyout", pem, "-out", pem], check=True)
    monkeypatch.setattr(Cluster, "server_args", lambda _, port: f"""{settings} --tls-auth-clients no
        --enable-debug-command yes --cluster-port {port + 10000} --tls-cluster {cluster_tls}
        --tls-port {ports.setdefault(port, servers.find_port())} --tls-cert-file {pem}
        --tls-key-file {pem} --tls-ca-cert-file {pem}""".split())
    cluster = start()
    a, b, _ = cluster.nodes
    cluster.databases = [0]
    cluster.load()
    setslot(b, "IMPORTING", a.id)
    return cluster, pem, ports


def test_a_destination_has_no_port_for_migrate(start, live_options, tmp_path_factory, monkeypatch):
    cluster, _, ports = start_with_two_ports(start, tmp_path_factory, monkeypatch, "yes")
    a, b, _ = cluster.nodes
    assert b("CONFIG", "SET", "tls-port", 0) == "OK"
    wait_until(lambda: f"'{ports[b.port]}'" not in str(a("CLUSTER", "SHARDS")))
    for args in ([], ["--apply"]):
        assert f"no port of that kind for {b.address}" in cluster.resume(*args, status=2)
    assert b("CONFIG", "SET", "tls-port", ports[b.port]) == "OK"
    wait_until(lambda: f"'{ports[b.port]}'" in str(a("CLUSTER", "SHARDS")))
    cluster.resume("--apply")
    cluster.assert_moved(b)


@pytest.mark.parametrize("own_tls, cluster_tls, settings", [
    (True, "no", ""), (False, "yes", ""), (False, "yes", "--rename-command CONFIG SECRET")])
def test_migrate_gets_the_port_of_its_own_transport(start, live_options, tmp_path_factory,
                                                    monkeypatch, own_tls, cluster_tls, settings):
    cluster, pem, ports = start_with_two_ports(start, tmp_path_factory, monkeypatch, cluster_tls,
                                               settings)
    _, b, c = cluster.nodes
    args = ["--tls", "--cacert", pem] * own_tls
    address = f"127.0.0.1:{ports[c.port] if own_tls else c.port}"
    if own_tls and live_options.dialect.startswith("redis-7.0"):  # It lists only plain ports.
        cluster.resume(*args, address=address, status=2)
        args, address = [], c.address
    cluster.resume("--apply", *args, address=address)
    cluster.assert_moved(b)


@pytest.mark.parametrize("password", ["s3cret", "ä s3\ncret'", "s3" + "cret" * 40, "s3\udcffcret"])
def test_no_error_shows_the_password(start, password):
    cluster = start(settings="--rename-command MIGRATE MOVE-KEYS")
    a, b, _ = cluster.nodes
    cluster.load()
    setslot(b, "IMPORTING", a.id)
    for node in cluster.nodes:
        # Without COMMAND INFO, the plan cannot show that MIGRATE is renamed.
        assert node("ACL", "SETUSER", "default", b">" + os.fsencode(password), "-command") == "OK"
    text = cluster.resume("--apply", "-a", password, status=1)
    assert "MIGRATE 127.0.0.1" in text and "unknown command" in text
    text += cluster.resume("--password", password, status=2)
    text += cluster.resume(address=f"redis://:{password}@{a.address}", status=2)
    assert "s3" not in text and "cret" not in text


def test_released_saved_values_are_restored(live_options, tmp_path):
    path = tmp_path / "keys.redis"
    path.touch(0o600)
    path.write_bytes((ROOT / "tests/data/released/822612aa/replaced-keys.redis").read_bytes())
    with run_standalone(live_options, tmp_path) as node:
        restore_file(live_options, node, path)
        assert node("GETRANGE", "b", 0, 7) == "original" and node("STRLEN", "b") == "19"


def test_a_full_disk_leaves_no_cut_file(start):
    cluster = start()
    a, b, _ = cluster.nodes
    cluster.databases, cluster.directory = [0], cluster.directory / "jürgen"
    cluster.directory.mkdir()
    assert a("SET", "b", os.urandom(10**4)) == "OK"
    cluster.interrupt(["b"], "COPY")
    assert a("SET", "b", 1) == "OK"
    text = cluster.resume("--apply", status=1, preexec_fn=lambda: resource.setrlimit(
        resource.RLIMIT_FSIZE, (1000, 1000)))
    assert f"{cluster.directory}/replaced-keys-" in text and "saved" not in text
    assert not any(cluster.directory.iterdir())
    assert b("ASKING") == "OK" and b("STRLEN", "b") == str(10**4)
    text = cluster.resume("--apply", status=3)
    assert f"are saved in {next(cluster.directory.iterdir())} " in text


def test_an_unwritable_directory_is_an_obstacle(start):
    def drop_root() -> None:  # Root may write anywhere, but access() goes by the real user.
        if os.getuid() == 0:
            os.setreuid(65534, 0)

    cluster = start()
    _, b, _ = cluster.interrupt()
    cluster.directory.chmod(0o555)
    for args in ([], ["--apply"]):
        assert "is not writable" in cluster.resume(*args, status=2, preexec_fn=drop_root)
    cluster.directory.chmod(0o777)
    cluster.resume("--apply", preexec_fn=drop_root)
    cluster.assert_moved(b)


def test_each_error_and_each_signal_ends_with_a_status(start):
    cluster = start()
    a, b, c = cluster.interrupt()
    for node, command, status in [(c, "cluster|nodes", 2), (a, "info", 2),
                                  (a, "cluster|getkeysinslot", 2), (a, "migrate", 2),
                                  (b, "cluster|setslot", 1),
                                  *[(a, "select", 2)] * (1 in cluster.databases)]:
        assert node("ACL", "SETUSER", "default", f"-{command}") == "OK"
        program = cluster.start_program("--apply")
        output = program.communicate(timeout=HANG_SECONDS)[0]
        assert program.returncode == status and node.address in output, output
        assert node("ACL", "SETUSER", "default", "+@all") == "OK"
    for number in (signal.SIGINT, signal.SIGTERM):
        assert a("CLIENT", "PAUSE", 10**6, "WRITE") == "OK"
        program = cluster.start_program("--apply")
        next(line for line in program.stdout if " MIGRATING " in line)
        program.send_signal(number)
        assert "Stopped" in program.stdout.read() and program.wait() == 1
    assert a("CLIENT", "UNPAUSE") == "OK"
    cluster.resume("--apply")
    cluster.assert_moved(b)


# ---- Commands that arrive late


def read_until(program, text):
    next(line for line in program.stdout if text in line)


def test_a_frozen_source_is_noticed_and_overwrites_nothing(start):
    cluster = start(replicas=1)
    a, b, _, a1 = cluster.interrupt(KEYS, "COPY")
    assert a("WAIT", 1, 0) == "1"
    with Relay(a, b"MIGRATE\r\n") as relay:
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        cluster.freeze(a)
        relay.release()
        assert f"{a1.address} has replaced {a.address}" in cluster.finish_program(program, 1)
        cluster.resume("--apply")
        for _ in cluster.select_each(b):
            assert b("MSET", *(word for key in KEYS for word in (key, "new"))) == "OK"
        cluster.thaw(a)
        wait_until(lambda: a("ROLE")[0] == "slave")
        assert "cmdstat_migrate" in a("INFO", "commandstats")
    for _ in cluster.select_each(b):
        assert b("MGET", *KEYS) == ["new"] * len(KEYS)


def test_a_frozen_destination_does_not_take_the_slot_later(start, live_options):
    cluster = start(replicas=2)
    _, b, _, _, b1 = cluster.interrupt()
    with Relay(b, b"\r\nNODE\r\n") as relay:
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        cluster.freeze(b)
        relay.release()
        assert "end its process" in cluster.finish_program(program, 1)
        cluster.resume("--apply", *name_move(b1), *name_gone(b))  # falsely, to test the deadline
        if live_options.dialect.startswith("redis-7.0"):  # It has no deadline, as the output says.
            b.process.kill()
        else:
            cluster.thaw(b)
            wait_until(lambda: "slave" in (b("ROLE")[0], b1("ROLE")[0]))
    log = (b.directory / "log").read_text()
    assert "after importing slot" not in log and "New configEpoch" not in log
    cluster.assert_moved(b1)


def test_a_frozen_master_without_a_replica_ends_the_wait(start):
    cluster = start()
    a, _, _ = cluster.interrupt()
    with Relay(a, b"MIGRATE\r\n") as relay:
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        cluster.freeze(a)
        assert "Make it reachable again" in cluster.finish_program(program, 1)


def test_a_late_deletion_spares_a_newer_value(start):
    cluster = start()
    _, b, _ = cluster.interrupt(KEYS, "COPY")
    with Relay(b, b"UNLINK\r\n") as relay:
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        program.send_signal(signal.SIGINT)
        assert "keep the copies in" in cluster.finish_program(program, 1)
        cluster.resume("--apply")
        for _ in cluster.select_each(b):
            assert b("MSET", *(word for key in KEYS for word in (key, "new"))) == "OK"
        assert b("CONFIG", "RESETSTAT") == "OK"
        relay.release()
        wait_until(lambda: "cmdstat_exec" in b("INFO", "commandstats"))
    for _ in cluster.select_each(b):
        assert b("MGET", *KEYS) == ["new"] * len(KEYS)


def test_a_copy_that_clients_have_begun_to_use_is_kept(start):
    """After MIGRATE has failed for a key, a client deletes it on the source and sets it again."""
    cluster = start()
    a, b, _ = cluster.interrupt(KEYS, "COPY")
    with Relay(b, b"WATCH\r\n") as relay:
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        assert a("DEL", *KEYS) == str(len(KEYS))
        assert b("ASKING") == b("MSET", *(word for key in KEYS for word in (key, "new"))) == "OK"
        relay.release()
        cluster.finish_program(program, 0)
    assert b("MGET", *KEYS) == ["new"] * len(KEYS)


# ---- Service first


def delay_full_sync(cluster, master, replica, stage):
    """Starts a full sync that stays in one stage for minutes."""
    assert master("DEBUG", "POPULATE", 3000, "{c}", 1000) == "OK"  # It works despite CLUSTERDOWN.
    assert master("CONFIG", "SET", "rdbcompression", "no") == "OK"
    if stage == "saving":
        assert master("CONFIG", "SET", "rdb-key-save-delay", 10**5) == "OK"
    else:
        assert replica("CONFIG", "SET", "key-load-delay", 10**5,
                       "loading-process-events-interval-bytes", 1024) == "OK"
    assert master("DEBUG", "CHANGE-REPL-ID") == "OK"
    assert master("CLIENT", "KILL", "TYPE", "replica") == "1"
    wait_until(lambda: get_field(master, "rdb_bgsave_in_progress") == "1" if stage == "saving"
               else get_field(replica, "loading") == "1")
    cluster.nodes.remove(replica)


@pytest.mark.parametrize("stage", ["saving", "loading"])
def test_a_full_sync_delays_only_the_keys(start, stage):
    cluster = start(replicas=2)
    a, b, _, a1, b1 = cluster.interrupt()
    cluster.kill(a)
    cluster.wait_for_promotion(a1)
    delay_full_sync(cluster, b, b1, stage)
    program = cluster.start_program("--apply")
    read_until(program, "have caught up")
    wait_until(lambda: b.info("cluster_state") == "ok")
    assert f"{b1.address}, a replica of {b.address}" in cluster.finish_program(program, None)
    assert program.returncode in (1, 2) and b("CLUSTER", "COUNTKEYSINSLOT", SLOT) == "20"
    assert a1("GET", KEYS[0]) == f"-ASK {SLOT} {b.address}"
    b1.process.kill()
    assert re.search(f"Not checked: .*{b1.address}", cluster.resume("--apply"))
    cluster.assert_moved(b)


@pytest.mark.parametrize("stage", ["saving", "loading"])
def test_a_full_sync_does_not_keep_a_slot_without_an_owner(start, stage):
    cluster = start(replicas=2)
    a, b, _, _, b1 = cluster.interrupt(KEYS)
    setslot(b, "STABLE")  # Otherwise Valkey takes the slot by itself.
    delay_full_sync(cluster, b, b1, stage)
    setslot(a, "NODE", b.id)
    text = cluster.resume("--apply", *name_move(b), status=1)
    assert f"{b1.address}, a replica of {b.address}" in text
    cluster.assert_moved(b)


@pytest.mark.parametrize("state", ["busy", "frozen"])
def test_another_replica_does_not_prolong_the_outage(start, state):
    cluster = start(replicas=3, settings="--busy-reply-threshold 100")
    a, b, c, a1, _, c1 = cluster.interrupt()
    cluster.kill(a)
    cluster.wait_for_promotion(a1)
    if state == "frozen":
        cluster.freeze(c1)
    else:
        cluster.nodes.remove(c1)
        with socket.create_connection(("127.0.0.1", c1.port)) as client:
            client.sendall(b'EVAL "while true do end" 0\r\n')
    cluster.finish_program(cluster.start_program("--apply", address=c.address), None)
    cluster.assert_moved(b)


# ---- The exit status


def test_a_frozen_replica_is_no_success(start):
    cluster = start(replicas=2, settings="--replica-announce-ip localhost")
    _, b, _, _, b1 = cluster.interrupt()
    cluster.freeze(b1)
    cluster.finish_program(program := cluster.start_program("--apply"), None)
    assert program.returncode in (1, 2)
    b1.process.kill()
    assert f"{b.address} has the only running copy" in cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_replica_that_lacks_the_keys_is_no_success(start):
    cluster = start(replicas=2)
    a, b, _, _, b1 = cluster.interrupt(KEYS)
    for node in (b, a):
        setslot(node, "NODE", b.id)
    assert b1("CLIENT", "PAUSE", 10**6, "WRITE") == b("SET", "b", 1) == "OK"
    assert "bytes behind" in cluster.resume("--apply", status=2)
    assert b1("CLIENT", "UNPAUSE") == "OK"
    cluster.resume("--apply")


def test_a_replica_that_stalls_while_keys_move_is_no_success(start):
    cluster = start(replicas=2)
    a, b, _, _, b1 = cluster.interrupt()
    with Relay(a, b"MIGRATE\r\n") as relay:
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        assert b1("CLIENT", "PAUSE", 10**6, "WRITE") == "OK"
        relay.release()
        assert re.search("bytes behind|has not acknowledged", cluster.finish_program(program, 1))
    assert b1("CLIENT", "UNPAUSE") == "OK"
    cluster.resume("--apply")
    assert cluster.read_values(b1) == cluster.read_values(b)


def test_only_values_that_differ_are_listed(start):
    cluster = start()
    a, b, _ = cluster.nodes
    keys = ["{b}set", "{b}hash", "{b}changed", "{b}persisted"]
    for _ in cluster.select_each(a):  # Each server has another order for these two.
        assert a("SADD", keys[0], *(f"m{number}" for number in range(600))) == "600"
        assert a("HSET", keys[1], *range(1200)) == "600"
        assert a("MSET", keys[2], 1, keys[3], 1) == "OK" and a("EXPIRE", keys[3], 5000) == "1"
    cluster.interrupt([*keys, *KEYS], "COPY")
    assert a("INCR", keys[2]) == "2" and a("PERSIST", keys[3]) == "1"
    for args, status in ([], 0), (["--apply"], 3):
        assert sorted(re.findall('"({b}.*?)"', cluster.resume(*args, status=status))) == keys[2:]
    (saved,) = cluster.directory.iterdir()
    assert saved.read_text().count("RESTORE") == 2
    assert b("GET", keys[2]) == "2" and b("TTL", keys[3]) == "-1"


def test_a_difference_that_a_plain_read_hides_is_saved(start, live_options):
    cluster = start()
    a, b, _ = cluster.nodes
    cluster.databases = [0]
    changes = {"{b}group": ("XGROUP", "CREATE", "{b}group", "g", 0),
               "{b}later": ("EXPIRE", "{b}later", 5005)}
    assert a("XADD", "{b}group", "1-1", "x", 1) == "1-1"
    assert a("SET", "{b}later", 1, "EX", 5000) == "OK"
    hashes = ["{b}field", "{b}equal"]
    for key in hashes:  # Each server has another order for these.
        assert a("HSET", key, *range(1200)) == "600"
    if not live_options.dialect.startswith("redis-7.0"):  # Its fields cannot expire.
        assert a("HEXPIRE", "{b}equal", 5000, "FIELDS", 1, 0) == ["1"]
        changes["{b}field"] = ("HEXPIRE", "{b}field", 5000, "FIELDS", 1, 0)
    cluster.interrupt([*{*changes, *hashes}], "COPY")
    for command in changes.values():
        assert b("ASKING") == "OK" and b(*command) in ("OK", "1", ["1"])
    for args, status in ([], 0), (["--apply"], 3):
        assert {*re.findall('"({b}.*?)"', cluster.resume(*args, status=status))} == {*changes}


def test_equal_copies_are_no_replacement(start):
    cluster = start()
    _, b, _ = cluster.interrupt(KEYS, "COPY")
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert not any(cluster.directory.iterdir())


def test_clients_do_not_disturb_the_count_of_keys(start):
    cluster = start()
    a, done = cluster.nodes[0], threading.Event()
    assert a("MSET", *(f"{{b}}{number // 2}" for number in range(4000))) == "OK"

    def create_keys():
        for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
            a("SET", f"{{b}}new{number}", 1)

    (client := threading.Thread(target=create_keys)).start()
    try:
        for _ in range(3):
            cluster.finish_program(cluster.start_program("--apply"), 0)
    finally:
        done.set()
        client.join()

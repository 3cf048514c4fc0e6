"""Authentication, TLS, addresses and hostile text."""

import pathlib
import re
import ssl
import subprocess

from servers import find_port

from .lab import NEVER, PASSWORD, case
from .nodes import SLOTS, Node, Proxy, raw

MONITOR = "+info +ping +cluster|nodes +cluster|info"
REFERENCE = pathlib.Path(__file__).parents[3] / "docs/reference/diagnose.md"


@case("requirepass", None)
@case("acl-admin", "+@all")
def with_password(lab, rules):
    lab.cluster(password=PASSWORD)
    lab.half()
    if rules:
        lab.log_in("ops", rules)
    lab.repair()


@case("password-with-quotes", "default", " it's \"$(id)\" \\ ")
@case("password-is-a-keyword", "ops", "KEYS", redis=(7, 0))  # 6.2 misparses such a MIGRATE
@case("user-with-quotes", "o'p\"s$;", PASSWORD)
def unusual_login(lab, user, password):
    lab.cluster(password=PASSWORD)
    lab.half()
    for node in lab.nodes:
        node("ACL", "SETUSER", user, "on", "~*", "+@all", ">" + password)
    lab.flags = [] if user == "default" else ["--user", user]
    lab.env = {"REDISCLI_AUTH": password}
    lab.repair()


@case("acl-key-pattern")
def acl_key_pattern(lab):
    """The user may move only some of the keys."""
    lab.cluster(password=PASSWORD)
    lab.half()
    lab.log_in("ops", "+@all resetkeys ~*k1*")
    assert "NOPERM" in lab.attempt()["reason"] and lab.count_unowned() == 0
    lab.log_in("ops", "+@all")
    lab.repair()


@case("acl-documented-rules", core=True)
def documented_rules(lab):
    a, b, _ = lab.cluster(password=PASSWORD)
    lab.migrate(a, b, lab.half(100)[-1:], "COPY")
    lab.put(lab.strand(101)[0], "SET", "newer")
    rules = re.search(r"ACL SETUSER repair .*?~\* (.*?)```", REFERENCE.read_text(), re.S)[1]
    lab.log_in("repair", rules)
    assert lab.repair()["duplicates"] == 2


@case("acl-read-only", "half", MONITOR + " +@read +cluster|countkeysinslot +cluster|getkeysinslot")
@case("acl-cannot-count", "strand", MONITOR, core=True)
def insufficient_rules(lab, breakage, rules):
    lab.cluster(password=PASSWORD)
    getattr(lab, breakage)()
    lab.log_in("viewer", rules)
    assert lab.diagnose()["exit"] == (3 if breakage == "strand" else 1)
    lab.expect_no_change()
    assert "NOPERM" in lab.output
    lab.log_in("ops", "+@all")
    lab.repair()


@case("error-contains-ok", redis=(7, 2))
def error_contains_ok(lab):
    """The target denies SETSLOT to a user whose name, quoted in the error, contains OK."""
    _, b, _ = lab.cluster(password=PASSWORD)
    lab.half(moved=15)
    lab.log_in("OKTA-ops", "+@all")
    b("ACL", "SETUSER", "OKTA-ops", "-cluster|setslot")
    assert "NOPERM" in lab.attempt()["reason"] and lab.count_unowned() == 0
    lab.log_in("ops", "+@all")
    lab.repair()


@case("renamed-migrate")
def renamed_migrate(lab):
    """The error for an unknown command quotes its arguments, among them the password."""
    lab.cluster('rename-command MIGRATE ""', password=PASSWORD)
    lab.half(moved=0)
    assert "unknown command" in lab.expect_no_change()["reason"]


@case("password-rotation")
def password_rotation(lab):
    """A replica of an uninvolved master already has the new password."""
    replica = lab.cluster(password=PASSWORD, replicas=(2,))[3]
    lab.half()
    replica("CONFIG", "SET", "requirepass", "next")
    lab.repair(statuses=(0, 3))


@case("password-in-argv")
def password_in_argv(lab):
    _, b, _ = lab.cluster(password=PASSWORD, nat=True)
    lab.half()
    listings = []

    def list_processes(request):
        if b"RESTORE" in request:
            listings.append(subprocess.run("cat /proc/*/cmdline", shell=True, capture_output=True))

    b.proxy.drop = list_processes
    lab.repair()
    assert b"repair" in listings[0].stdout and raw(PASSWORD) not in listings[0].stdout


@case("password-to-failed-address")
def password_to_failed_address(lab):
    """Another service listens at the address of a replica that is flagged fail."""
    a, _, _, replica = lab.cluster(password=PASSWORD, replicas=(2,))
    lab.half()
    lab.fail(replica)
    received = []
    Proxy(lab, replica.port, a.port).drop = lambda request: received.append(request) or True
    lab.repair()
    assert raw(PASSWORD) not in b"".join(received)


def make_certificate(lab, name):
    """Returns the paths of a new self-signed certificate and of its key."""
    cert, key = lab.dir / f"{name} cert.pem", lab.dir / f"{name}-key.pem"
    command = f"openssl req -x509 -nodes -subj /CN={name} -addext subjectAltName=IP:127.0.0.1"
    command += " -newkey ec -pkeyopt ec_paramgen_curve:P-256"
    files = ["-out", cert, "-keyout", key]
    subprocess.run(command.split() + files, check=True, capture_output=True)
    return cert, key


@case("tls", False)
@case("mtls", True, core=True)
def tls(lab, mutual):
    cert, key = make_certificate(lab, "test")
    lab.tls = ssl.create_default_context(cafile=cert)
    lab.tls.check_hostname = False
    lab.tls.load_cert_chain(cert, key)
    files = [f'tls-cert-file "{cert}"', f'tls-key-file "{key}"', f'tls-ca-cert-file "{cert}"']
    clients = "tls-auth-clients " + ("yes" if mutual else "no")
    lab.cluster("tls-cluster yes", "tls-replication yes", clients, *files, password=PASSWORD)
    lab.half()
    trust, identity = ["--cacert", cert], ["--cert", cert, "--key", key]
    if mutual:
        check_rejected_certificates(lab, trust, identity)
    lab.flags = ["--tls", *trust, *(identity if mutual else [])]
    lab.repair()


def check_rejected_certificates(lab, trust, identity):
    untrusted, untrusted_key = make_certificate(lab, "untrusted")
    for error, flags in [
        ("certificate verify failed", ["--cacert", untrusted, *identity]),
        ("certificate verify failed", identity),  # the system trust store
        ("cannot load CA certificates", ["--cacert", "missing.pem"]),
        ("cannot load the private key", [*trust, *identity[:-1], untrusted_key]),
        # The server rejects these clients with an alert or a connection reset.
        ("cannot query", trust),
        ("cannot query", [*trust, "--cert", untrusted, "--key", untrusted_key]),
    ]:
        lab.flags, lab.output = ["--tls", *flags], ""
        assert lab.diagnose()["exit"] == 2 and error in lab.output


@case("hostnames", redis=(7, 0))
def hostnames(lab):
    config = "cluster-announce-hostname localhost", "cluster-preferred-endpoint-type hostname"
    lab.entry = f"localhost:{lab.cluster(*config)[0].port}"
    lab.half()
    lab.repair()


@case("unknown-endpoint", "cluster-preferred-endpoint-type unknown-endpoint", redis=(7, 0))
@case("unresolvable-hostname", "cluster-announce-hostname node-0.invalid", redis=(7, 0))
@case("hostname-as-ip", "cluster-announce-ip localhost", valkey=NEVER)
@case("renamed-commands", *(f'rename-command {name} ""' for name in ("SCAN", "KEYS", "PFCOUNT")))
@case("append-only", "appendonly yes", "appendfsync always")
@case("memory-limit-without-eviction", "maxmemory 100mb")
def with_settings(lab, *config):
    lab.cluster(*config)
    lab.half()
    lab.repair()


@case("nat", "127.0.0.1", True)
@case("ipv6", "::1", False)
def addresses(lab, host, nat):
    lab.host = host
    lab.entry = lab.cluster(nat=nat)[0].address
    lab.half()
    lab.repair()


@case("port-forward", 0, 1, 2)
@case("target-firewalled", 1)
def unreachable(lab, *blocked):
    """Healthy nodes are unreachable from the operator's machine only."""
    nodes = lab.cluster(nat=True)
    lab.half()
    lab.entry = nodes[0].address
    for index in blocked:
        nodes[index].proxy.drop = lambda request: True
    lab.expect_refusal("replies")
    for node in nodes:
        node.proxy.drop = lambda request: False
    lab.repair()


@case("target-connection-lost")
def target_connection_lost(lab):
    """The connection to the target breaks at SETSLOT NODE."""
    _, b, _ = lab.cluster(nat=True)
    lab.half(moved=15)
    b.proxy.drop = lambda request: b"\r\nnode\r\n" in request.lower()
    assert lab.attempt()["outcome"] == "failed" and lab.count_unowned() == 0
    b.proxy.drop = lambda request: False
    lab.repair()


@case("connection-lost-during-migrate")
def connection_lost_during_migrate(lab):
    """The target stores the keys, but its replies do not reach the source."""
    _, b, _ = lab.cluster(nat=True)
    lab.half()
    b.proxy.rewrite = lambda reply: b"" if reply.startswith(b"+OK\r\n+OK") else reply
    lab.attempt("--migrate-timeout", "300ms")
    assert "IOERR" in lab.output and lab.count_unowned() == 0
    b.proxy.rewrite = lambda reply: reply
    lab.repair()


@case("address-reused", redis=(7, 0))
def address_reused(lab):
    """A node of another cluster has the client port of a dead replica."""
    a, _, _, replica = lab.cluster(replicas=(2,), own_bus=True)
    lab.fail(replica)
    foreign = Node(lab, port=replica.port)
    foreign("CLUSTER", "SET-CONFIG-EPOCH", 50)
    foreign("CLUSTER", "ADDSLOTS", *range(SLOTS))
    lab.half()
    lab.repair()
    assert foreign.id not in a.text() and "handshake" not in a.text()
    assert len(foreign.text().splitlines()) == 1


def announce_port(lab, node, port):
    node("CONFIG", "SET", "cluster-announce-port", port)
    # A peer that learns the new address closes its link and reconnects in its next clusterCron.
    lab.until_all_list(lambda text: f":{port}@" in text and "disconnected" not in text)


@case("announced-port-is-closed", redis=(7, 0))
def announced_port_is_closed(lab):
    """The cluster bus works, but clients cannot follow redirections to the entry node."""
    a, _, _ = lab.cluster(own_bus=True)
    announce_port(lab, a, find_port())
    report = lab.diagnose()
    assert report["exit"] == 3 and "announces" in report["unknown"][0]


@case("hostname-preferred-but-not-announced", redis=(7, 0))
def hostname_not_announced(lab):
    _, b, _ = lab.cluster("cluster-preferred-endpoint-type hostname")
    assert b.link.many([("GET", "{b}")])[0].startswith("MOVED 3300 ?:")
    lab.expect_refusal("addressable")


@case("announced-port-is-foreign", core=True, redis=(7, 0))
def announced_port_is_foreign(lab):
    """MIGRATE would send the keys to an unrelated server, which accepts them."""
    _, b, _ = lab.cluster(own_bus=True)
    lab.half(count=100)
    foreign = Node(lab)
    foreign.kill()
    foreign.start("--cluster-enabled", "no")
    announce_port(lab, b, foreign.port)
    lab.expect_no_change("--from", b.address)
    assert "another server" in lab.output
    assert "cluster support disabled" in " ".join(lab.output.split())
    # With this option, only the source can find out.
    report = lab.attempt("--map", f"{foreign.address}={b.address}")
    assert (report["outcome"], foreign.count_keys()) == ("failed", 1)
    announce_port(lab, b, b.port)
    saved = (lab.dir / report["duplicates_file"]).read_bytes()
    restore = [lab.options.tool, "-c", "-p", str(lab.nodes[0].port)]
    subprocess.run(restore, input=saved, check=True, capture_output=True)
    lab.repair()


@case("hostile-dump-escape", "\x1b]0;x\x07127.0.0.1")
@case("hostile-dump-address", "127.0.0.1$(id>marker)")
def hostile_dump(lab, host):
    _, b, _ = lab.cluster()
    lab.half()
    dump = "\n".join(node.text() for node in lab.nodes).replace(b.address, f"{host}:{b.port}")
    (lab.dir / "dump.txt").write_text(dump)
    assert lab.finish(lab.start("diagnose", "dump.txt"))["exit"] == 2
    assert not (lab.dir / "marker").exists()
    lab.repair()


@case("hostile-node-address")
def hostile_node(lab):
    """A compromised node reports a shell command as its own address."""
    _, b, _ = lab.cluster(nat=True)
    lab.half()
    own = raw(b.id + " ")
    b.proxy.rewrite = lambda reply: reply.replace(own + b"127.0.0.1", own + b"`>marker`")
    lab.entry = f"{lab.host}:{b.public}"
    lab.attempt()
    assert not (lab.dir / "marker").exists()
    b.proxy.rewrite = lambda reply: reply
    lab.repair()

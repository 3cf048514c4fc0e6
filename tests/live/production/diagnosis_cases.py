"""Input formats as real tools print them, connection options, and changed addresses."""

import os
import re
import ssl
import subprocess

from servers import find_port

from .connection_cases import REFERENCE, make_certificate
from .lab import NEVER, PASSWORD, case, list_conditions
from .node_cases import wait_for_sync
from .nodes import Proxy, until


def diagnose_output(lab, node, *args):
    command = [lab.options.tool, "-p", str(node.port), *args]
    text = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return lab.finish(lab.start("diagnose", "-", "--json"), text)


@case("input-formats", core=True)
def input_formats(lab):
    a, b, c, replica = lab.cluster("cluster-replica-no-failover yes", replicas=(2,))
    for style in ["--raw"], ["--no-raw"], ["--no-raw", "-3"]:
        report = diagnose_output(lab, replica, *style, "cluster", "nodes")
        assert {each["node"] for each in report["unhealthy"]} >= {a.address, b.address, c.address}
        assert (report["exit"], report["findings"]) == (3, []), style

    lab.half()
    (finding,) = diagnose_output(lab, a, "cluster", "nodes")["findings"]
    assert f"MIGRATING to {b.address}" in finding["problem"] and not finding["commands"]
    for args in ["--cluster", "check", a.address], ["cluster", "slots"], ["cluster", "info"]:
        assert diagnose_output(lab, a, *args)["exit"] == 2, args

    lab.fail(c)
    replica("CLUSTER", "SAVECONFIG")
    saved = lab.finish(lab.start("diagnose", replica.dir + "/nodes.conf", "--json"))
    for report in saved, diagnose_output(lab, replica, "cluster", "nodes"):
        assert (report["exit"], report["unserved_slots"]) == (1, lab.first_owner.count(c))


@case("acl-for-diagnosis", core=True)
def acl_for_diagnosis(lab):
    """The documented rules give the same findings as all rights, and each one is needed."""
    databases = lab.product == "valkey" and lab.version >= (9, 0)
    lab.cluster(*["cluster-databases 2"] * databases, password=PASSWORD)
    if databases:
        lab.fill(100, db=1)
    lab.half(count=300)
    lab.strand(101)
    page = REFERENCE.read_text()
    required = re.search(r"ACL SETUSER .*?>PASSWORD (.*?)```", page, re.S)[1].split()
    extra = "Redis 8.4" if lab.product == "redis" else "Valkey 9"
    if lab.version >= ((8, 4) if lab.product == "redis" else (9, 0)):
        required += re.search(rf"`(\+.*)`: required on {extra}", page)[1].split()
    lab.log_in("viewer", "+@all")

    def diagnose(rules):
        for node in lab.nodes:
            node("ACL", "SETUSER", "viewer", "resetkeys", "-@all", *rules)
        report = lab.diagnose()
        findings = [(each["problem"], each["keys"]) for each in report.get("findings", [])]
        return findings, report.get("unknown")

    before = lab.fingerprint()
    assert diagnose(required) == (diagnose(["+@all"])[0], [])
    assert lab.fingerprint() == before
    for rule in required:
        lab.output = ""
        assert diagnose(set(required) - {rule})[1] != [] and "NOPERM" in lab.output, rule


@case("mapped-addresses")
def mapped_addresses(lab):
    """The announced ports accept only MIGRATE; the operator has port-forwards."""
    nodes = lab.cluster(nat=True)
    lab.half()
    for node in nodes:
        node.proxy.drop = lambda request: b"CLUSTER" in request
        local = find_port()
        Proxy(lab, local, node.port).drop = lambda request: b"RESTORE" in request
        lab.flags += ["--map", f"{lab.host}:{node.public}={lab.host}:{local}"]
    lab.repair()


@case("plain-client-of-tls-cluster", True, "+@all", core=True)
@case("plain-client-of-tls-cluster-without-config", True, "+@all -config", redis=(7, 0))
@case("tls-client-of-plain-cluster", False, "+@all", redis=(7, 2))
def two_ports(lab, tls_cluster, rules):
    """CLUSTER NODES lists the client's kind of port, and MIGRATE needs the other."""
    cert, key = make_certificate(lab, "test")
    config = [f'tls-cert-file "{cert}"', f'tls-key-file "{key}"', f'tls-ca-cert-file "{cert}"']
    if tls_cluster:
        lab.tls = ssl.create_default_context(cafile=cert)
        lab.tls.check_hostname = False
        config.append("tls-cluster yes")
    nodes = lab.cluster(*config, "tls-auth-clients no")
    ports = [find_port() for _ in nodes]
    for node, port in zip(nodes, ports):
        node("SAVE")
        node.kill()
        node.start("--port" if tls_cluster else "--tls-port", str(port))
    until(lambda: not lab.find_topology_problem())
    lab.log_in("ops", rules)
    lab.entry = f"{lab.host}:{ports[0]}"
    lab.flags += [] if tls_cluster else ["--tls", "--cacert", cert]
    until(lambda: lab.diagnose()["exit"] == 0)
    lab.half()
    lab.repair()


@case("all-addresses-changed")
def all_addresses_changed(lab):
    nodes = lab.cluster()
    for node in nodes:
        node("SAVE")
        node.kill()
    for node in nodes:
        node.port = find_port()
        node.start("--port", str(node.port), "--cluster-node-timeout", "5000")
        lab.entry = f"{lab.host}:{node.port}"
        lab.flags += ["--from", lab.entry]
    lab.until_all_list(lambda text: text.count("fail?") == 2)
    lab.expect_refusal("not-flagged")


@case("mutual-noaddr", valkey=NEVER)
def mutual_noaddr(lab):
    """Two running masters have lost each other's address, which only Valkey's gossip restores."""
    a, _, c = lab.cluster()
    for node in a, c:
        node("SAVE")
        node("CLUSTER", "SAVECONFIG")
        node.kill()
    for node, peer in (a, c), (c, a):
        path = lab.dir / node.dir / "nodes.conf"
        line = rf"({peer.id}) [\d.:@]+(\S* master)"
        path.write_text(re.sub(line, r"\1 :0@0\2,noaddr", path.read_text()))
        node.start()
    lab.expect_refusal("not-flagged")


@case("node-with-new-id")
def node_with_new_id(lab):
    a, _, _, replica = lab.cluster(replicas=(0,))
    wait_for_sync(a, replica)
    lab.fail(a)
    until(lambda: all(node.owners()[0] == replica.id for node in lab.live()))
    os.remove(a.dir + "/nodes.conf")
    a.start("--dbfilename", "empty.rdb")
    until(lambda: all("noaddr" in node.text() for node in lab.nodes[1:]))
    report = lab.diagnose()
    assert report["exit"] == 1 and "not-flagged" in list_conditions(report)
    lab.expect_refusal("known-to-all", "--from", a.address)


@case("dead-master-forgotten")
def dead_master_forgotten(lab):
    a, b, c, replica = lab.cluster("cluster-replica-no-failover yes", replicas=(0,))
    wait_for_sync(a, replica)
    lab.fail(a)
    for node in b, c:
        node.link.many([("CLUSTER", "FORGET", a.id)])  # since 7.2, gossip may be faster
    lab.expect_refusal("not-flagged")

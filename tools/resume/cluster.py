"""The connections to the nodes, and waiting for their replies and for their views to agree."""

import collections
import contextlib
import itertools
import sys
import time

import redis

from .text import Stop, describe_error, report_paragraphs
from .views import (ELECTION_SECONDS, RUNNING, Absence, Snapshot, View, find_instability,
                    parse_info, parse_view)

REPLY_SECONDS = 10
PROBE_SECONDS = 1  # for a node that is probably down, and between two looks at the other nodes
TRANSFER_SECONDS = 3600  # for a reply that takes as long as its keys are large
WAIT_SECONDS = 60  # for gossip, a failover or a replica; four times the default node timeout


class Connection(redis.Connection):
    """A connection that never repeats a command. It verifies TLS as redis-cli does."""

    def __init__(self, host, port, options, seconds=REPLY_SECONDS):
        """`seconds` limits the connecting, the authentication and each write or partial read."""
        resp2 = {"protocol": 2} if redis.VERSION[0] >= 5 else {}
        super().__init__(host=host, port=port, username=options.user, password=options.password,
                         socket_timeout=seconds, **resp2)
        self.options, self.selected = options, 0

    def _connect(self):
        plain, context = super()._connect(), self.options.tls_context
        return context.wrap_socket(plain, server_hostname=self.options.sni) if context else plain

    def call_all(self, commands, seconds=None, watch=lambda command: None):
        """Sends commands in a pipeline. Returns their replies, with an error as an exception.

        Calls watch() every PROBE_SECONDS while a reply is overdue.
        """
        self.send_packed_command(self.pack_commands(commands))
        replies, seconds = [], seconds or self.socket_timeout
        for command in commands:
            waited = 0
            while not self.can_read(timeout=PROBE_SECONDS):
                waited += PROBE_SECONDS
                if waited >= seconds:
                    raise redis.TimeoutError(f"no reply within {seconds} s")
                watch(command)
            try:
                replies.append(self.read_response())
            except redis.ResponseError as error:
                replies.append(error)
        return replies

    def read_view(self):
        (reply,) = self.call_all([("CLUSTER", "NODES")])
        if isinstance(reply, Exception):
            raise reply
        return parse_view(reply)


def format_name(command):
    """Returns the first words of a command. Keys and passwords are bytes, and are omitted."""
    words = itertools.takewhile(lambda word: not isinstance(word, bytes), command)
    return " ".join(map(str, words))


class CommandError(Stop):
    """A node has replied an error, or nothing. `error` is the exception of redis-py.

    That can have the password, so it is neither printed nor chained, which a traceback would show.
    """

    def __init__(self, cluster, node, command, error):
        text = describe_error(error, cluster.options.password)
        super().__init__(f"{cluster.name(node)} has failed at {format_name(command)}: {text}",
                         "Remove the cause.")
        self.error = error
        # Newer versions of redis-py turn these two codes into classes.
        self.code = {"AskError": "ASK", "TryAgainError": "TRYAGAIN"}.get(
            type(error).__name__, str(error).partition(" ")[0])

    def advise(self, *paragraphs):
        """Returns this error with other advice."""
        return Stop(self.args[0], *paragraphs)


def classify_absence(error):
    """Returns the Absence that an exception of redis-py shows, or None if the node is running."""
    if isinstance(error, redis.BusyLoadingError):
        return Absence.LOADING
    if str(error).startswith("BUSY "):
        return Absence.BUSY
    if isinstance(error, redis.AuthenticationError) or not isinstance(
            error, (redis.ConnectionError, redis.TimeoutError)):
        return None
    is_refused = isinstance(error.__context__, ConnectionRefusedError)
    return Absence.REFUSED if is_refused else Absence.SILENT


class Cluster:
    """The connections to the running nodes."""

    def __init__(self, options):
        self.options = options
        self.connections, self.absent = {}, {}  # by ID
        self.addresses = {}  # by ID: host and port
        self.replicas = set()  # These get only PROBE_SECONDS, so that none can prolong an outage.
        self.watch = lambda node, command: None  # is called while a reply is overdue
        connection, view = self.connect(*options.node)
        self.connections[view.me], self.addresses[view.me] = connection, options.node

    def connect(self, host, port):
        """Returns a connection to an address that the user has given, and the view there."""
        connection = Connection(host, port, self.options)
        try:
            return connection, connection.read_view()
        except redis.RedisError as error:
            raise Stop(f"Cannot read CLUSTER NODES from {host}:{port}: "
                       + describe_error(error, self.options.password),
                       "Check the address, the credentials and the TLS options. If that node is "
                       "down, name another.") from None

    def name(self, node):
        return "%s:%d" % self.addresses[node]

    def call_all(self, node, commands, database=None, seconds=None, may_fail=False):
        """Raises CommandError if the node does not reply or, without may_fail, replies an error."""
        if not (connection := self.connections.get(node)):
            raise Stop(f"{self.name(node)} {self.absent[node].value}.")
        if database not in (None, connection.selected):
            self.call(node, "SELECT", database)
            connection.selected = database
        try:
            replies = connection.call_all(commands, seconds, lambda each: self.watch(node, each))
        except (redis.RedisError, Stop) as error:
            self.connections.pop(node).disconnect()  # Its replies are outstanding.
            self.absent[node] = Absence.SILENT
            if isinstance(error, Stop):
                raise
            raise CommandError(self, node, commands[-1], error) from None
        for command, reply in zip(commands, replies):
            if isinstance(reply, Exception) and not may_fail:
                raise CommandError(self, node, command, reply)
        return replies

    def call(self, node, *command, **options):
        return self.call_all(node, [command], **options)[0]

    def call_atomically(self, node, commands, database=None):
        """Like call_all(), in one transaction."""
        replies = self.call_all(node, [("MULTI",), *commands, ("EXEC",)], database)[-1]
        for command, reply in zip(commands, replies):
            if isinstance(reply, Exception):
                raise CommandError(self, node, command, reply)
        return replies

    def read_info(self, node, section):
        return parse_info(self.call(node, "INFO", section))

    def read_setting(self, node, name):
        """Returns bytes, or None if CONFIG GET is not available."""
        reply = self.call(node, "CONFIG", "GET", name, may_fail=True)
        return reply[1] if reply and isinstance(reply, list) else None

    def probe(self, node):
        """Returns the view or the Absence of a node. It is brief, and disturbs no connection.

        Returns None if the node refuses this user.
        """
        connection = Connection(*self.addresses[node], self.options, PROBE_SECONDS)
        try:
            view = connection.read_view()
        except redis.RedisError as error:
            return classify_absence(error)
        finally:
            connection.disconnect()
        return view if view.me == node else Absence.DISPLACED

    def read_view(self, node, is_doubtful):
        """Returns the view or the Absence of a node. If it is doubtful, a probe comes first."""
        if node not in self.connections:
            if is_doubtful and isinstance(absence := self.probe(node), Absence):
                return absence
            self.connections[node] = Connection(*self.addresses[node], self.options)
        try:
            seconds = PROBE_SECONDS if node in self.replicas else None
            view = parse_view(self.call(node, "CLUSTER", "NODES", seconds=seconds))
            if view.me == node:
                return view
            absence = Absence.DISPLACED
        except CommandError as failure:
            if not (absence := classify_absence(failure.error)):
                raise
        with contextlib.suppress(KeyError):
            self.connections.pop(node).disconnect()
        return absence

    def read_views(self):
        """Queries every node that some view lists, except those that are known to be down."""
        views, seen = {}, set(self.connections)
        pending = collections.deque((node, False) for node in self.connections)
        while pending:
            node, is_failed = pending.popleft()
            view = self.read_view(node, is_failed or node in self.absent or node in self.replicas)
            if isinstance(view, Absence):
                self.absent[node] = view
                continue
            self.absent.pop(node, None)
            views[node] = view
            for other, listed in view.nodes.items():
                is_down = listed.is_failed and self.absent.get(other) not in (None, *RUNNING)
                if other not in seen and not is_down:
                    seen.add(other)
                    pending.append((other, listed.is_failed))
                    self.addresses[other] = listed.host, listed.port
                (self.replicas.discard if listed.is_master else self.replicas.add)(other)
        if not views:
            raise Stop("No node replies any more.", "Run this program again when one does.")
        return Snapshot(views, dict(self.absent))

    def wait(self, find_problem=lambda snapshot: None):
        """Returns the views once they are stable and find_problem() returns None for them."""
        start, slept, pause, is_reported = time.monotonic(), 0, 0.01, False
        deadlines = {}  # by clause, in seconds since the start
        while True:
            snapshot = self.read_views()
            if not (problem := find_instability(snapshot) or find_problem(snapshot)):
                return snapshot
            waited = max(slept, time.monotonic() - start)  # A simulated sleep takes no time.
            deadline = deadlines.setdefault(
                problem.clause, min(WAIT_SECONDS, waited + (problem.seconds or WAIT_SECONDS)))
            if waited >= deadline:
                raise Stop(f"After {deadline:.0f} s, {problem.clause}.",
                           *filter(None, [problem.advice]), is_master_down=not problem.advice)
            if waited >= 1 and not is_reported:
                report_paragraphs(f"Waiting, because {problem.clause}.", file=sys.stderr)
                is_reported = True
            time.sleep(pause)
            slept, pause = slept + pause, min(2 * pause, 1)


class FailoverWatch:
    """A Cluster.watch that raises Stop once a master of the plan is replaced, or stays failed.

    A master that is frozen closes no connection, so only the other nodes can tell.
    """

    def __init__(self, cluster, snapshot, masters):
        self.cluster, self.snapshot, self.masters = cluster, snapshot, masters
        self.viewers = itertools.cycle(sorted(snapshot.views))
        self.awaited, self.failed_seconds = None, 0  # the latest command that was overdue

    def find_successor(self, view, master):
        owners = self.snapshot.views[master].owners
        heirs = set(self.snapshot.list_replicas(master))
        heirs |= {new for old, new in zip(owners, view.owners) if old == master}
        heirs -= set(self.snapshot.list_masters())
        return next((view.nodes[node] for node in view.nodes
                     if node in heirs and view.nodes[node].is_master), None)

    def __call__(self, node, command):
        name = self.snapshot.name
        if command is not self.awaited:
            self.awaited, self.failed_seconds = command, 0
            report_paragraphs(f"Waiting for {name(node)} to reply to {format_name(command)}.",
                              file=sys.stderr)
        viewer = next(self.viewers)
        view = self.cluster.probe(next(self.viewers) if viewer == node else viewer)
        if not isinstance(view, View):
            return
        silence = f"{name(node)} has not replied to {format_name(command)}"
        for master in self.masters:
            if successor := self.find_successor(view, master):
                raise Stop(f"{successor.address} has replaced {name(master)}, while {silence}.")
        if node in view.nodes and view.nodes[node].is_failed:
            self.failed_seconds += PROBE_SECONDS
        if self.failed_seconds > ELECTION_SECONDS:
            raise Stop(f"{silence}, and the other nodes have flagged it as failed.",
                       is_master_down=True)

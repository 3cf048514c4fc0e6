#!/usr/bin/env python3
"""A small controller that migrates one slot, optionally with a common bug.

usage: controller.py HOST:PORT,... SLOT TARGET_ID [BUG [DIRECTORY]]

The controller is stateless: it reads the slot's state and performs the remaining steps. Commands
are idempotent and are retried if no reply arrives.
"""

import os
import socket
import sys
import time

TIMEOUT = int(os.environ.get("CONTROLLER_TIMEOUT", 1))  # seconds to wait for a reply


class ReplyError(Exception):
    pass


class Node:
    def __init__(self, address):
        host, port = address.split(":")
        self.address, self.connection = (host, int(port)), None

    def call_once(self, *args):
        if self.connection is None:
            self.connection = socket.create_connection(self.address, TIMEOUT).makefile("rwb")
        parts = [str(token).encode() for token in args]
        self.connection.write(
            b"*%d\r\n" % len(parts)
            + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)
        )
        self.connection.flush()
        return self.read()

    def read(self):
        line = self.connection.readline()
        if not line:
            raise ConnectionError("no reply")
        kind, rest = line[:1], line[1:-2]
        if kind == b"-":
            raise ReplyError(rest.decode())
        if kind == b"$":
            return self.connection.read(int(rest) + 2)[:-2].decode()
        return [self.read() for _ in range(int(rest))] if kind == b"*" else rest.decode()

    def call(self, *args):
        for _ in range(3):
            try:
                return self.call_once(*args)
            except OSError:
                self.connection = None
                if BUG == "ignores-missing-reply":
                    return None
                time.sleep(0.01)
        raise ConnectionError(f"{self.address} does not reply")


def fetch_views(masters):
    """Returns the CLUSTER NODES output of each master."""
    cache = os.path.join(DIRECTORY, "cache")
    if BUG == "stale-cache" and os.path.exists(cache):
        with open(cache, encoding="utf-8") as file:
            return file.read().split("\n\n")
    texts = [node.call("CLUSTER", "NODES") for node in masters]
    if BUG == "stale-cache":
        with open(cache, "w", encoding="utf-8") as file:
            file.write("\n\n".join(texts))
    return texts


def parse_view(text):
    """Returns the node's ID, owned slots and open slots from its local view."""
    line = next(each for each in text.splitlines() if "myself" in each).split()
    own = set()
    for token in line[8:]:
        if token[0] != "[":
            first, _, last = token.partition("-")
            own.update(range(int(first), int(last or first) + 1))
    return line[0], own, [token for token in line[8:] if token[0] == "["]


def move(masters, slot, target_id):
    views = [(node, *parse_view(text)) for node, text in zip(masters, fetch_views(masters))]
    if BUG == "concurrent" and target_id == sys.argv[3]:
        # Simulate a second controller that migrates the slot to another node.
        move(
            masters,
            slot,
            next(name for _, name, own, _ in views if name != target_id and slot not in own),
        )
    target = next(node for node, name, _, _ in views if name == target_id)
    others = [node for node in masters if node is not target]
    owner, owner_id = next(
        ((node, name) for node, name, own, _ in views if slot in own), (None, None)
    )
    is_open = any(entry.startswith(f"[{slot}-") for *_, open_slots in views for entry in open_slots)
    if owner is target and not is_open:
        others = [node for node, _, own, _ in views if node is not target]
    elif owner is not None and owner is not target:
        target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", owner_id)
        owner.call("CLUSTER", "SETSLOT", slot, "MIGRATING", target_id)
    replace = [] if BUG == "without-replace" else ["REPLACE"]
    for source in others:
        while keys := source.call("CLUSTER", "GETKEYSINSLOT", slot, 10):
            source.call("MIGRATE", *target.address, "", 0, 5000, *replace, "KEYS", *keys)
    order = [*others, target] if BUG == "source-first" else [target, *others]
    for node in order:
        node.call("CLUSTER", "SETSLOT", slot, "NODE", target_id)


BUG, DIRECTORY = (*sys.argv[4:], "", "")[:2]
try:
    move([Node(address) for address in sys.argv[1].split(",")], int(sys.argv[2]), sys.argv[3])
except (ReplyError, OSError) as error:
    sys.exit(str(error))

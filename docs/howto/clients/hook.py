#!/usr/bin/env python3
"""Injects faults into a served cluster, for test suites that run an external command to do so.

Usage: hook.py CONTROL stop|start|freeze|thaw HOST:PORT
CONTROL is the control address that `slotlab serve` prints.
"""
import json
import socket
import sys

COMMANDS = {"stop": "crash", "start": "restart", "freeze": "pause", "thaw": "resume"}

control, action, node = sys.argv[1:]
host, port = control.split(":")
with socket.create_connection((host, int(port)), 60) as connection:
    connection.sendall(json.dumps([COMMANDS[action], node]).encode() + b"\n")
    reply = json.loads(connection.makefile().readline())
sys.exit(reply.get("error"))

#!/usr/bin/env python3
"""Kills and starts served nodes, for test suites that call a command for it.

hook.py CONTROL stop|start|freeze|thaw HOST:PORT     CONTROL as `slotlab serve` prints it
"""
import json
import socket
import sys

VERBS = {"stop": "crash", "start": "restart", "freeze": "pause", "thaw": "resume"}

control, verb, node = sys.argv[1:]
host, port = control.split(":")
with socket.create_connection((host, int(port)), 60) as connection:
    connection.sendall(json.dumps([VERBS[verb], node]).encode() + b"\n")
    answer = json.loads(connection.makefile().readline())
sys.exit(answer.get("error"))

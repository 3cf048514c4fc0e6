# After OT-CONTAINER-KIT/redis-operator#1647.
title: A reshard is interrupted, and the next reconciliation runs fix
cluster: {masters: 3}
operators:
  scale: {tool: reshard 7.0, slot: 0, from: A, to: B, may-abort: true}
  heal: {tool: fix 7.0, slot: 0, wait-for: scale}

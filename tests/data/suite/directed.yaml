# The directed runs of `slotlab compare`: short runs of the model, which both sides replay. A run
# has no expected outcome, because the sides are compared with each other.
#
# A run has a cluster in the scenario format, and a list of events, separated by ";":
#
#   A: CLUSTER FORGET B   sends a command to A. B stands for its ID, or for its address
#   A/2: SET k v          uses a second connection
#   step A: suspect B     fires a timer of A; "suspect-reachable B" flags B as PFAIL although it is up
#   deliver A -> B:       delivers one bus packet; "/1" is the second bus link, and "/2" replication
#   gossip A B            delivers all bus packets from A to B, and then a new heartbeat
#   flush                 completes replication, MIGRATE and atomic migrations
#   settle                like flush, but also delivers the bus packets in flight
#   crash A, restart A
#
# An event that is not possible is skipped, so one run serves all dialects. <name> stands for a macro.
#
# Keys with the tag {b} are in slot 3300. Slot 7365 has no keys. The slot "anchor", 16383, only keeps
# a master from becoming empty. "views" sets what a node believes at the start.

macros:
  two-masters: |-
    cluster:
      A: {epoch: 1, slots: [3300, 7365], keys: {3300: ["{b}1", "{b}2"]}}
      B: {epoch: 2, slots: [8, anchor]}
  three-masters: |-
    <two-masters>
      C: {epoch: 3, slots: [9]}
  six-nodes: |-
    <three-masters>
      A1: {replica-of: A}
      A2: {replica-of: A}
      B1: {replica-of: B}
  two-links: |-
    <three-masters>
      A1: {replica-of: A}
      A2: {replica-of: A}
    network: {heartbeats: ping-pong, streams: 2}
  one-slot-each: |-
    cluster:
      A: {epoch: 1, slots: [7]}
      B: {epoch: 2, slots: [8]}

  # The node crashes, and all others flag it FAIL.
  A-fails: "crash A; step B: suspect A; step C: suspect A; gossip B C; settle"
  B1-fails: "crash B1; step A: suspect B1; step B: suspect B1; gossip A B; settle"

runs:
  # --- Migrations.

  # The documented order, with replicas and a TTL. A has the greatest epoch, so B must bump its own.
  # A refuses the first SETSLOT NODE, because it still has a key.
  migration:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
        B1: {replica-of: B}
    events: >-
      A: CLUSTER BUMPEPOCH; gossip A B; A: SET {b}1 x EX 9000; flush;
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      A: MIGRATE B '' 0 9000 KEYS {b}1; flush; A: CLUSTER SETSLOT 3300 NODE B; flush;
      A: MIGRATE B '' 0 9000 KEYS {b}2; flush; B: CLUSTER SETSLOT 3300 NODE B; flush;
      A: CLUSTER SETSLOT 3300 NODE B; flush; settle

  # Both nodes try to close an open slot, first with STABLE and then with NODE A.
  migration-stopped:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
        B1: {replica-of: B}
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      A: CLUSTER SETSLOT 3300 STABLE; flush; B: CLUSTER SETSLOT 3300 STABLE; flush;
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      A: CLUSTER SETSLOT 3300 NODE A; flush; B: CLUSTER SETSLOT 3300 NODE A; flush

  # A releases the slot, and gossips, before B takes it.
  migration-source-first:
    cluster: |
      <three-masters>
    events: >-
      B: CLUSTER SETSLOT 7365 IMPORTING A; flush; A: CLUSTER SETSLOT 7365 MIGRATING B; flush;
      A: CLUSTER SETSLOT 7365 NODE B; flush; gossip A C; gossip A B;
      B: CLUSTER SETSLOT 7365 NODE B; flush; settle

  # B, which has the greatest epoch, takes a slot that it imports and one that it does not.
  migration-to-greatest-epoch:
    cluster: |
      <two-masters>
    events: >-
      B: CLUSTER SETSLOT 7365 IMPORTING A; flush; A: CLUSTER SETSLOT 7365 MIGRATING B; flush;
      B: CLUSTER SETSLOT 7365 NODE B; flush; B: CLUSTER SETSLOT 3300 NODE B; flush; settle

  # Both nodes restart in the middle of a migration, and again after it.
  migration-restarts:
    cluster: |
      <two-masters>
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      A: MIGRATE B '' 0 9000 KEYS {b}1; flush; crash A; restart A; crash B; restart B;
      A: MIGRATE B '' 0 9000 KEYS {b}2; flush; B: CLUSTER SETSLOT 3300 NODE B; flush;
      A: CLUSTER SETSLOT 3300 NODE B; flush; crash A; restart A; crash B; restart B

  # MIGRATE to a closed slot, with COPY, of a duplicate, with REPLACE, and of a missing key.
  migrate-options:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      A: MIGRATE B '' 0 9000 KEYS {b}1; flush; B: CLUSTER SETSLOT 3300 IMPORTING A; flush;
      A: CLUSTER SETSLOT 3300 MIGRATING B; flush; A: MIGRATE B '' 0 9000 COPY KEYS {b}1; flush;
      A: SET {b}1 y; A: MIGRATE B '' 0 9000 KEYS {b}1 {b}2 {b}3; flush;
      A: MIGRATE B '' 0 9000 REPLACE KEYS {b}1; flush; A: MIGRATE B '' 0 9000 KEYS {b}1; flush

  # One MIGRATE times out, although B then stores the key. The next finds B down.
  migrate-fails:
    cluster: |
      <two-masters>
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      A: MIGRATE B '' 0 9000 KEYS {b}1; step A: migrate-connect; step A: migrate-slow-target; flush;
      crash B; A: MIGRATE B '' 0 9000 KEYS {b}2; flush

  # A gives away its last slot, which can make it a replica, while it imports another.
  last-slot:
    cluster: |
      <one-slot-each>
        A1: {replica-of: A}
    events: >-
      B: CLUSTER SETSLOT 7 IMPORTING A; flush; A: CLUSTER SETSLOT 7 MIGRATING B; flush;
      A: CLUSTER SETSLOT 8 IMPORTING B; flush; A: CLUSTER SETSLOT 7 NODE B; flush; gossip A B

  # A gives away its last slot, with cluster-allow-replica-migration off.
  last-slot-stays:
    cluster: |
      <one-slot-each>
        A1: {replica-of: A}
      servers: {allow-replica-migration: false}
    events: "A: CLUSTER SETSLOT 7 NODE B; flush; gossip A B"

  # Where SETSLOT is replicated, it times out because only one of two replicas acknowledges it.
  setslot-lagging-replica:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
        A2: {replica-of: A}
    events: >-
      A: CLUSTER SETSLOT 3300 MIGRATING B; deliver/2 A -> A1:; deliver/2 A1 -> A:;
      step A: setslot-timeout; flush

  # N becomes a replica of a master with open slots, and then takes over.
  sync-with-open-slots:
    cluster: |
      <two-masters>
        N: {epoch: 5}
    events: >-
      A: CLUSTER SETSLOT 3300 MIGRATING B; flush; A: CLUSTER SETSLOT 8 IMPORTING B; flush;
      N: CLUSTER REPLICATE A; settle; N: CLUSTER FAILOVER TAKEOVER; settle

  # An atomic migration, with Valkey's and Redis's command. A server rejects what it does not know.
  atomic:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
        B1: {replica-of: B}
    events: >-
      A: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B; B: CLUSTER MIGRATION IMPORT 3300 3300;
      step B: job-start; flush; settle

  # An atomic migration is cancelled after a write, and then started again.
  atomic-cancelled:
    cluster: |
      <two-masters>
    events: >-
      A: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B; B: CLUSTER MIGRATION IMPORT 3300 3300;
      step B: job-start; A: SET {b}1 y; A: CLUSTER CANCELSLOTMIGRATIONS;
      B: CLUSTER MIGRATION CANCEL ALL; settle; A: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B;
      B: CLUSTER MIGRATION IMPORT 3300 3300; step B: job-start; settle

  # --- Slot claims.

  # B's claim reaches a bystander, A's replica and then A, which has keys in the slot.
  claim-with-keys:
    cluster: |-
      <three-masters>
        A1: {replica-of: A}
      views: {B: {owners: {3300: B}}}
    events: "gossip B C; gossip B A1; gossip B A; flush"

  # A and B claim slot 7 in one epoch, and gossip until the collision is resolved.
  claim-equal-epoch:
    cluster: |-
      cluster:
        A: {epoch: 2, slots: [7, anchor]}
        B: {epoch: 2, slots: [8]}
        C: {epoch: 1, slots: [9]}
      views: {B: {owners: {7: B}}}
    events: "gossip B C; gossip A B; gossip B A; gossip A C; gossip A B; settle"

  # A sends its stale claim twice, and loses the slot through an UPDATE from C.
  claim-stale:
    cluster: |-
      <three-masters>
      views: {B: {owners: {3300: B}}, C: {owners: {3300: B}}}
    events: >-
      B: CLUSTER BUMPEPOCH; gossip B C; gossip A C; gossip A C; deliver C -> A:; deliver C -> A:

  # A claims B's slot, and gets UPDATEs with an epoch of B that it knows already.
  update-without-greater-epoch:
    cluster: |-
      <three-masters>
      views: {A: {owners: {8: A}}}
    events: "gossip A C; deliver C -> A:; gossip A B; deliver B -> A:"

  # A learns from an UPDATE that its own replica has taken its slots.
  update-about-replica:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: "A1: CLUSTER FAILOVER TAKEOVER; deliver A1 -> B:; gossip A B; deliver B -> A:; flush"

  # A claims a slot of C, and gets an UPDATE about C, which it does not know.
  update-about-unknown-node:
    cluster: |-
      <three-masters>
      views: {A: {unknown: [C], owners: {9: A}}}
    events: "gossip A B; deliver B -> A:"

  # C hears A's stale claim to slot 8 after B has renewed its own, and after B has dropped it.
  claim-dropped-and-renewed:
    cluster: |-
      <three-masters>
      views: {A: {owners: {8: A}}}
    events: >-
      B: CLUSTER DELSLOTS 8; gossip B C; B: CLUSTER ADDSLOTS 8; B: CLUSTER SETSLOT 7365 NODE B;
      gossip B C; gossip A C; B: CLUSTER DELSLOTS 8; gossip B C; gossip A C

  # C claims a slot that is migrating from A to B.
  claim-by-third-node:
    cluster: |-
      <three-masters>
      views: {C: {owners: {7365: C}}}
    events: >-
      B: CLUSTER SETSLOT 7365 IMPORTING A; flush; A: CLUSTER SETSLOT 7365 MIGRATING B; flush;
      gossip C B; gossip C A

  # A loses its last slot to a claim while it imports another. Its replica hears the claim first.
  claim-last-slot:
    cluster: |-
      <one-slot-each>
        A1: {replica-of: A}
      views: {B: {owners: {7: B}}}
    events: >-
      A: CLUSTER SETSLOT 8 IMPORTING B; flush; gossip B A1; gossip B A; flush; gossip A B;
      gossip A1 B

  # A loses its last slot to a claim, with cluster-allow-replica-migration off.
  claim-last-slot-stays:
    cluster: |-
      <one-slot-each>
        A1: {replica-of: A}
      servers: {allow-replica-migration: false}
      views: {B: {owners: {7: B}}}
    events: "gossip B A1; gossip B A"

  # A1 is promoted without A's slots, and then claims one of another shard.
  claim-within-shard:
    cluster: |-
      <two-masters>
        A1: {replica-of: A}
        A2: {replica-of: A}
      views: {A1: {owners: {3300: B, 7365: B}}}
    events: >-
      A1: CLUSTER FAILOVER TAKEOVER; A1: CLUSTER SETSLOT 8 NODE A1; gossip A1 A2; gossip A1 A

  # The target and its replica hear that the source no longer claims the open slot.
  source-drops-slot:
    cluster: |
      <three-masters>
        B1: {replica-of: B}
    events: >-
      B: CLUSTER SETSLOT 7365 IMPORTING A; flush; A: CLUSTER SETSLOT 7365 MIGRATING B; flush;
      A: CLUSTER DELSLOTS 7365; gossip A B1; gossip A B; settle

  # A1 takes over while A migrates one slot and imports another.
  source-fails-over:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
        A2: {replica-of: A}
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      A: CLUSTER SETSLOT 8 IMPORTING B; flush; A1: CLUSTER FAILOVER TAKEOVER; settle; gossip A B;
      gossip A2 B

  # B1 takes over while B imports a slot.
  target-fails-over:
    cluster: |
      <two-masters>
        B1: {replica-of: B}
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      B1: CLUSTER FAILOVER TAKEOVER; settle

  # The source hears from the demoted target before it hears from the promoted replica.
  target-demoted-first:
    cluster: |
      <two-masters>
        B1: {replica-of: B}
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush;
      B1: CLUSTER FAILOVER TAKEOVER; deliver B1 -> B:; gossip B A; gossip B1 A

  # B1 takes over while A has slots open with C.
  unrelated-failover:
    cluster: |
      <three-masters>
        B1: {replica-of: B}
    events: >-
      A: CLUSTER SETSLOT 3300 MIGRATING C; flush; A: CLUSTER SETSLOT 9 IMPORTING C; flush;
      B1: CLUSTER FAILOVER TAKEOVER; settle

  # N1 takes over while N, which has no slots, imports its first.
  empty-shard-fails-over:
    cluster: |
      <two-masters>
        N: {epoch: 5}
        N1: {replica-of: N}
    events: >-
      N: CLUSTER SETSLOT 7365 IMPORTING A; flush; A: CLUSTER SETSLOT 7365 MIGRATING N; flush;
      N1: CLUSTER FAILOVER TAKEOVER; settle; gossip N A

  # A bystander and A's own replica hear that A has become a replica of B.
  master-becomes-replica:
    cluster: |
      <one-slot-each>
        A1: {replica-of: A}
        C: {epoch: 3, slots: [9]}
    events: >-
      A: CLUSTER DELSLOTS 7; A: CLUSTER REPLICATE B; gossip A C; gossip A A1; flush; gossip A1 C

  # N gets CLUSTER REPLICATE while it imports a slot.
  importing-master-becomes-replica:
    cluster: |
      <one-slot-each>
        N: {epoch: 5}
    events: "N: CLUSTER SETSLOT 7 IMPORTING A; flush; N: CLUSTER REPLICATE B; flush"

  # --- Elections.

  # A fails, A1 is elected, and A returns with its old claim.
  failover:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
        A2: {replica-of: A}
    events: >-
      A: SET {b}1 x; flush; <A-fails>; step A1: election-start; step A1: election-due; settle;
      restart A; gossip A B; settle; gossip A1 A; flush

  # A forced election among four masters with slots, and one without.
  failover-of-four:
    cluster: |
      <three-masters>
        D: {epoch: 4, slots: [10]}
        N: {epoch: 5}
        A1: {replica-of: A}
    events: "A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due; settle"

  # B gets the request of A1 first, and C that of A2, so the votes are split.
  two-candidates:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
        A2: {replica-of: A}
    events: >-
      <A-fails>; step A1: election-start; step A1: election-due; step A2: election-start;
      step A2: election-due; deliver A1 -> B:; deliver A2 -> B:; deliver A2 -> C:; deliver A1 -> C:;
      settle

  # Each voter has one vote for both elections, and C restarts after it has voted.
  two-shards-in-one-epoch:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
        B1: {replica-of: B}
    events: >-
      A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due;
      B1: CLUSTER FAILOVER FORCE; step B1: election-start; step B1: election-due; deliver A1 -> C:;
      crash C; restart C; deliver B1 -> A:; deliver A1 -> A:; deliver B1 -> B:; deliver A1 -> B:;
      settle

  # B's first vote arrives during A1's second election, in which B then votes again.
  vote-after-cooldown:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
    events: >-
      <A-fails>; step A1: election-start; step A1: election-due; deliver A1 -> B:;
      step A1: election-timeout; step A1: election-retry; step A1: election-start;
      step A1: election-due; deliver B -> A1:; step B: vote-cooldown A; deliver A1 -> B:; settle

  # A1 gets the FAIL message about A, but B gets the vote request without it.
  vote-for-live-master:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
    events: >-
      crash A; step B: suspect A; step C: suspect A; gossip B C; deliver C -> A1:;
      step A1: election-start; step A1: election-due; deliver A1 -> B:; deliver A1 -> C:

  # B gets a vote request with an epoch below its current epoch.
  vote-in-old-epoch:
    cluster: |-
      <three-masters>
        A1: {replica-of: A}
      views: {B: {current-epoch: 9}}
    events: >-
      A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due; deliver A1 -> B:

  # A1 asks for votes with a slot that B assigns to C, whose config epoch is greater.
  vote-for-stale-claim:
    cluster: |-
      <three-masters>
        A1: {replica-of: A}
      views: {B: {owners: {7365: C}}}
    events: "A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due; settle"

  # B lists the candidate as a master, and C as a replica of no node.
  vote-for-master:
    cluster: |-
      <three-masters>
        A1: {replica-of: A}
      views: {B: {masters: [A1], epochs: {A1: 1}}, C: {replicas: {A1: none}, epochs: {A1: 1}}}
    events: >-
      A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due; deliver A1 -> B:;
      deliver A1 -> C:

  # A1 must catch up with the paused A before its election. A write waits during the pause.
  manual-failover:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      A: SET {b}1 x; A1: CLUSTER FAILOVER; deliver A1 -> A:; A/2: SET {b}2 y; deliver A -> A1:;
      step A1: election-start; step A1: election-due; flush; step A1: election-start;
      step A1: election-due; settle

  # A1 gives up a manual failover while writes wait at A, and then starts another.
  manual-failover-times-out:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      A1: CLUSTER FAILOVER; deliver A1 -> A:; A/2: SET {b}2 y; step A1: manual-failover-timeout;
      deliver A -> A1:; step A: manual-failover-timeout; flush; A: DEL {b}2; A1: CLUSTER FAILOVER;
      deliver A1 -> A:; settle

  # A manual failover to A1, a write, and a manual failover back to A.
  manual-failover-and-back:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      A1: CLUSTER FAILOVER; deliver A1 -> A:; settle; A1: SET {b}1 x; flush; A: CLUSTER FAILOVER;
      settle

  # A1 moves to B and asks it for a manual failover. The restart discards A1's packets in flight, so
  # B still lists it as a replica of A.
  manual-failover-of-other-master:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      A1: CLUSTER REPLICATE B; crash A1; restart A1; gossip B A1; A1: CLUSTER FAILOVER; settle

  # A1 becomes a replica of B while the votes for it are in flight.
  election-and-new-master:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
    events: >-
      A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due; deliver A1 -> B:;
      deliver A1 -> C:; A1: CLUSTER REPLICATE B; settle

  # With cluster-replica-no-failover, A1 replaces its failed master only after FAILOVER FORCE.
  no-failover:
    cluster: |
      <three-masters>
        A1: {replica-of: A, no-failover: true}
    events: >-
      <A-fails>; step A1: election-start; step A1: election-due; A1: CLUSTER FAILOVER;
      A1: CLUSTER FAILOVER FORCE; step A1: election-start; step A1: election-due; settle

  # --- Failure detection.

  # A needs C's report: that of a replica does not count, nor does B's count twice.
  quorum-of-four:
    cluster: |
      <three-masters>
        D: {epoch: 4, slots: [10]}
        A1: {replica-of: A}
    events: >-
      crash D; step A: suspect D; step A1: suspect D; gossip A1 A; step B: suspect D; gossip B A;
      gossip B A; step C: suspect D; gossip C A; settle

  # A gets two reports before it suspects D itself. In the end, it forgets one of the reporters.
  reports-without-suspicion:
    cluster: |
      <three-masters>
        D: {epoch: 4, slots: [10]}
    events: >-
      crash D; step B: suspect D; step C: suspect D; gossip B A; gossip C A;
      step A: report-timeout D B; step A: suspect D; gossip C A; A: CLUSTER FORGET C

  # B reports A to C, and has become a replica when it withdraws the report. C then suspects A.
  reporter-is-demoted:
    cluster: |
      <three-masters>
        B1: {replica-of: B}
    events: >-
      step B: suspect-reachable A; gossip B C; B1: CLUSTER FAILOVER TAKEOVER; settle; gossip A B;
      gossip B C; step C: suspect-reachable A

  # B reports A to C, which takes all of B's slots before B withdraws the report. C then suspects A.
  reporter-loses-slots:
    cluster: |
      <three-masters>
    events: >-
      step B: suspect-reachable A; gossip B C; C: CLUSTER SETSLOT 8 NODE C; flush;
      C: CLUSTER SETSLOT 16383 NODE C; flush; gossip A B; gossip B C; step C: suspect-reachable A

  # B reports A to C, and restarts before it withdraws the report. C then suspects A.
  reporter-restarts:
    cluster: |
      <three-masters>
    events: >-
      step B: suspect-reachable A; gossip B C; crash B; restart B; gossip A B; gossip B C;
      step C: suspect-reachable A

  # B reports A to C, hears from A, and withdraws the report. C then suspects A.
  report-withdrawn:
    cluster: |
      <three-masters>
    events: >-
      step B: suspect-reachable A; gossip B C; gossip A B; gossip B C; step C: suspect-reachable A

  # C hears from the failed A before and after it may clear the FAIL flag. B restarts with the flag.
  failed-master-returns:
    cluster: |
      <three-masters>
    events: >-
      <A-fails>; crash B; restart B; restart A; gossip A C; step C: fail-undo-timeout A; gossip A C

  # The masters hear from a replica that they have flagged FAIL.
  failed-replica-returns:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      crash A1; step A: suspect A1; step B: suspect A1; gossip A B; settle; restart A1; gossip A1 B;
      gossip A1 A; flush

  # A is up, and gets a FAIL message about itself.
  failed-node-hears-of-itself:
    cluster: |
      <three-masters>
    events: >-
      step B: suspect-reachable A; step C: suspect-reachable A; gossip B C; settle; gossip C A

  # A master and a replica suspect the majority of the masters, and then hear from one again.
  minority:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
    events: >-
      step A: suspect-reachable B; step A: suspect-reachable C; step A1: suspect-reachable B;
      step A1: suspect-reachable C; gossip B A; step A: rejoin; gossip B A1

  # A suspects B, and gets first a PING and then a PONG from it.
  only-pong-clears-suspicion:
    cluster: |
      <two-masters>
      network: {heartbeats: ping-pong}
    events: >-
      step A: suspect-reachable B; step B: ping A; deliver B -> A:; deliver A -> B:; step A: ping B;
      deliver A -> B:; deliver B -> A:

  # B loses its only replica. Of A's two replicas, only A1 may move to B.
  replica-migrates:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
        A2: {replica-of: A}
        B1: {replica-of: B}
    events: "<B1-fails>; step A2: migrate-replica; step A1: migrate-replica; settle; gossip A1 A"

  # --- Stale packets. In each run, the first PING stays in flight while roles or slots change. Its
  # receiver pings C and then the sender, whose PONGs use the second link. Only then does it get the
  # stale PING.

  # A2 gets a PING that A1 has sent before its promotion.
  stale-ping/replica-to-sibling:
    cluster: |
      <two-links>
    events: >-
      step A1: ping A2; A1: CLUSTER FAILOVER TAKEOVER; deliver A1 -> C:; step A2: ping C;
      deliver A2 -> C:; deliver/1 C -> A2:; deliver C -> A2:; step A2: ping A1; deliver A2 -> A1:;
      deliver/1 A1 -> A2:; deliver A1 -> A2:; settle

  # B gets a PING that A1 has sent before its promotion.
  stale-ping/replica-to-bystander:
    cluster: |
      <two-links>
    events: >-
      step A1: ping B; A1: CLUSTER FAILOVER TAKEOVER; deliver A1 -> C:; step B: ping C;
      deliver B -> C:; deliver/1 C -> B:; deliver C -> B:; step B: ping A1; deliver B -> A1:;
      deliver/1 A1 -> B:; deliver A1 -> B:; settle

  # The promoted A1 gets a PING that A has sent as its master.
  stale-ping/master-to-replica:
    cluster: |
      <two-links>
    events: >-
      step A: ping A1; A1: CLUSTER FAILOVER TAKEOVER; deliver A1 -> C:; deliver A1 -> A:;
      step A1: ping C; deliver A1 -> C:; deliver/1 C -> A1:; deliver C -> A1:; step A1: ping A;
      deliver A1 -> A:; deliver/1 A -> A1:; deliver A -> A1:; settle

  # B gets a PING that A has sent before its demotion.
  stale-ping/master-to-bystander:
    cluster: |
      <two-links>
    events: >-
      step A: ping B; A1: CLUSTER FAILOVER TAKEOVER; deliver A1 -> C:; deliver A1 -> A:;
      deliver A1 -> B:; step B: ping C; deliver B -> C:; deliver/1 C -> B:; deliver C -> B:;
      step B: ping A; deliver B -> A:; deliver/1 A -> B:; deliver A -> B:; settle

  # A gets a PING that A1 has sent before it moved to B.
  stale-ping/former-shard:
    cluster: |
      <two-links>
    events: >-
      step A1: ping A; A1: CLUSTER REPLICATE B; step A: ping C; deliver A -> C:; deliver/1 C -> A:;
      deliver C -> A:; step A: ping A1; deliver A -> A1:; deliver/1 A1 -> A:; deliver A1 -> A:;
      settle

  # B gets a PING in which A still claims the migrated slot.
  stale-ping/source-to-target:
    cluster: |
      <two-links>
    events: >-
      step A: ping B; B: CLUSTER SETSLOT 7365 IMPORTING A; flush;
      A: CLUSTER SETSLOT 7365 MIGRATING B; flush; B: CLUSTER SETSLOT 7365 NODE B; flush;
      deliver B -> C:; deliver B -> A:; step B: ping C; deliver B -> C:; deliver/1 C -> B:;
      deliver C -> B:; step B: ping A; deliver B -> A:; deliver/1 A -> B:; deliver A -> B:; settle

  # A gets a PING in which B does not claim the migrated slot yet.
  stale-ping/target-to-source:
    cluster: |
      <two-links>
    events: >-
      step B: ping A; B: CLUSTER SETSLOT 7365 IMPORTING A; flush;
      A: CLUSTER SETSLOT 7365 MIGRATING B; flush; B: CLUSTER SETSLOT 7365 NODE B; flush;
      deliver B -> C:; step A: ping C; deliver A -> C:; deliver/1 C -> A:; deliver C -> A:;
      step A: ping B; deliver A -> B:; deliver/1 B -> A:; deliver B -> A:; settle

  # B gets a PING of A1, which it has forgotten and so cannot ping.
  stale-ping/forgotten-node:
    cluster: |
      <two-links>
    events: >-
      step A1: ping B; B: CLUSTER FORGET A1; step B: ping C; deliver B -> C:; deliver/1 C -> B:;
      deliver C -> B:; step B: ping A1; deliver B -> A1:; deliver/1 A1 -> B:; deliver A1 -> B:;
      settle

  # --- Timers. After the last event of a run, two binaries continue on their own timers, and no
  # message arrives. These runs set up states in which a replica may then migrate or ask for votes.

  # B has lost its only replica, and A has two.
  orphaned-master:
    cluster: |
      <six-nodes>
    events: "<B1-fails>"

  # B has lost its only replica, and has then failed too.
  orphaned-master-fails:
    cluster: |
      <six-nodes>
    events: "<B1-fails>; crash B; step A: suspect B; step C: suspect B; gossip A C; settle"

  # B has lost its only replica, but A1 suspects the other replica of A.
  orphan-and-suspected-replica:
    cluster: |
      <six-nodes>
    events: "<B1-fails>; step A1: suspect-reachable A2"

  # B has lost its only replica and, in the view of A, its slots.
  orphan-without-slots:
    cluster: |
      <six-nodes>
    events: "<B1-fails>; A: CLUSTER SETSLOT 8 NODE A; flush; A: CLUSTER SETSLOT 16383 NODE A; flush"

  # C has never had a replica, and A has two.
  master-never-had-replica:
    cluster: |
      <six-nodes>
    events: "gossip C A1"

  # A has failed, and its replicas know that only A2 has the last write.
  rank-by-offset:
    cluster: |
      <six-nodes>
    events: "A: SET {b}1 x; deliver/2 A -> A2:; <A-fails>; gossip A2 A1; gossip A1 A2"

  # A1 has scheduled its election when it hears from A2, which alone has the last write.
  rank-rises-during-delay:
    cluster: |
      <six-nodes>
    events: >-
      A: SET {b}1 x; deliver/2 A -> A2:; <A-fails>; step A1: election-start;
      step A2: election-start; gossip A2 A1

  # A has failed, and both replicas have the last write.
  rank-with-equal-offsets:
    cluster: |
      <six-nodes>
    events: "A: SET {b}1 x; flush; <A-fails>; gossip A2 A1; gossip A1 A2"

  # A has failed. Only A2 has the last write, but it may not fail over.
  rank-ignores-no-failover:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
        A2: {replica-of: A, no-failover: true}
    events: "A: SET {b}1 x; deliver/2 A -> A2:; <A-fails>; gossip A2 A1"

  # A1 hears of a greater config epoch during its election delay.
  claim-during-delay:
    cluster: |
      <six-nodes>
    events: "<A-fails>; step A1: election-start; B: CLUSTER BUMPEPOCH; gossip B A1"

  # A1 hears of a failover in another shard during its election delay.
  failover-during-delay:
    cluster: |
      <six-nodes>
    events: "<A-fails>; step A1: election-start; B1: CLUSTER FAILOVER TAKEOVER; gossip B1 A1"

  # A1 hears from its failed master during its election delay.
  master-returns-during-delay:
    cluster: |
      <six-nodes>
    events: "<A-fails>; step A1: election-start; restart A; gossip A A1"

  # A1 gets FAILOVER FORCE during its election delay.
  forced-during-delay:
    cluster: |
      <six-nodes>
    events: "<A-fails>; step A1: election-start; A1: CLUSTER FAILOVER FORCE"

  # A1 has asked for votes, and gets none.
  election-without-votes:
    cluster: |
      <six-nodes>
    events: "<A-fails>; step A1: election-start; step A1: election-due"

  # A has paused its writes for a manual failover, but A1 never hears of that.
  manual-failover-unanswered:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: "A1: CLUSTER FAILOVER; deliver A1 -> A:"

  # --- Cluster commands, restarts and expiry.

  # The commands that add and delete slots, also a slot that B owns and that A imports.
  slot-commands:
    cluster: |
      <one-slot-each>
    events: >-
      A: CLUSTER DELSLOTS 8; A: CLUSTER SETSLOT 8 IMPORTING B; A: CLUSTER ADDSLOTS 8;
      A: CLUSTER DELSLOTSRANGE 7 8; A: CLUSTER ADDSLOTSRANGE 7 8; A: CLUSTER FLUSHSLOTS;
      A: CLUSTER SAVECONFIG; gossip B A

  # SET-CONFIG-EPOCH on a new node. BUMPEPOCH with and without the greatest epoch, and after a
  # restart.
  epoch-commands:
    cluster: |
      <two-masters>
        N: {epoch: 0, joined: false}
    events: >-
      N: CLUSTER SET-CONFIG-EPOCH 7; B: CLUSTER BUMPEPOCH; A: CLUSTER BUMPEPOCH;
      A: CLUSTER BUMPEPOCH; gossip A B; crash B; restart B; B: CLUSTER BUMPEPOCH

  # A new node joins, and becomes a replica.
  meet:
    cluster: |
      cluster:
        A: {epoch: 1, slots: [7]}
        N: {epoch: 0, joined: false}
    events: >-
      A: CLUSTER MEET N; settle; gossip A N; gossip N A; gossip A N; N: CLUSTER REPLICATE A; settle

  # A handshake with a node that is down.
  meet-times-out:
    cluster: |
      <two-masters>
        N: {epoch: 0, joined: false}
    events: "crash N; A: CLUSTER MEET N; step A: handshake-timeout"

  # B forgets the peer of two open slots, and hears of it during and after the ban.
  forget:
    cluster: |
      <three-masters>
        A1: {replica-of: A}
    events: >-
      B: CLUSTER SETSLOT 3300 IMPORTING A; flush; B: CLUSTER SETSLOT 8 MIGRATING A; flush;
      B: CLUSTER FORGET A; gossip C B; gossip B A1; gossip B A; step B: heartbeat A1; gossip B C;
      step B: blacklist-timeout; gossip A1 B

  # Soft resets of a replica and of a master with an open slot, and a hard reset of a master.
  reset:
    cluster: |
      <one-slot-each>
        A1: {replica-of: A}
    events: >-
      A: CLUSTER SETSLOT 7 MIGRATING B; flush; A1: CLUSTER RESET; A: CLUSTER RESET SOFT;
      B: CLUSTER RESET HARD

  # After a hard reset, A1 answers B's PING with a new ID.
  reset-replica:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
      network: {heartbeats: ping-pong}
    events: "A1: CLUSTER RESET HARD; step B: ping A1; deliver B -> A1:; deliver A1 -> B:"

  # CLUSTER REPLICATE names A1's own master, which has keys and an open slot, and then another.
  replica-changes-shard:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: >-
      A: SET {b}1 x; flush; A: CLUSTER SETSLOT 3300 MIGRATING B; flush; A1: CLUSTER REPLICATE A;
      A1: CLUSTER REPLICATE B; settle; gossip A1 A; gossip A1 B

  # A1 misses a write while it is down, syncs again, and acknowledges the next for WAIT.
  replica-restarts:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: "crash A1; A: SET {b}1 x; restart A1; flush; A: DEL {b}2; A: WAIT 1 0; flush"

  # A restarts with keys in a slot that has no owner, and then in one that it assigns to B.
  restart-with-foreign-keys:
    cluster: |
      <two-masters>
    events: >-
      A: CLUSTER DELSLOTS 3300; crash A; restart A; A: CLUSTER DELSLOTS 3300;
      A: CLUSTER SETSLOT 3300 NODE B; flush; crash A; restart A

  # A key expires on A, which then deletes it and replicates the deletion.
  key-expires:
    cluster: |
      <two-masters>
        A1: {replica-of: A}
    events: "A: SET {b}1 x EX 9000; flush; step A: expire {b}1; step A: delete-expired {b}1; flush"

  # CLUSTER INFO counts one slot less once A has deleted it.
  info-with-unassigned-slot:
    cluster: <three-masters>
    events: "A: CLUSTER DELSLOTS 7365; A: CLUSTER INFO"

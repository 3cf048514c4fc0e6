# The runs of `slotlab compare` that two binaries execute in virtual time. They cover what the model
# lacks. A run has no expected outcome, because the old binary supplies it.
#
# A run is a list of events, separated by ";":
#
#   A: GET k            sends a command. @B is the ID of B, and %B.ip and %B.port are its address
#   A/2: GET k          uses a second connection
#   A/&1: BLPOP k 0     does not wait; "reply &1" compares what that connection has received so far
#   sleep 500           in ms
#   wait 3 A is ok      waits up to 3 s for a condition of a transcript
#   look A B            compares these nodes and their nodes.conf, or all if none is named
#   kill A, terminate A, power-loss A, restart A, pause A, resume A
#   partition A B C, heal A B C, reset A B C    between A and each of the others
#   delay A B 200       sets the latency from A to B, in ms
#   move A, move A B    gives A, which is down, a new IP address or the initial address of B
#   edit A old new      replaces text in the nodes.conf of A
#   ping B A ver 2      sends A a PING of B, with these fields changed, and compares the reply
#   wipe A              deletes all files of A
#
# <name> stands for a macro. A run with `cases` is executed once for each, in place of <case>.
#
# The node timeout is 1 s. A value counts only if it is the same with every seed, so a step that
# tests the length of a timer keeps a margin of several ticks. Keys with the tag {b} are in slot
# 3300, which A owns; B owns {c}, and C owns foo.

macros:
  settings: "node-timeout-ms: 1000, options: {protected-mode: 'no'"
  nodes: |
    cluster:
      A: {epoch: 1, slots: [0-5460], keys: {3300: ["{b}1"]}}
      B: {epoch: 2, slots: [5461-10922]}
      C: {epoch: 3, slots: [10923-16383]}
      A1: {replica-of: A}
  four: "servers: {<settings>}}\n<nodes>"
  six: "<four>  A2: {replica-of: A}\n  B1: {replica-of: B}\n"
  databases: "servers: {<settings>, cluster-databases: 3}}\n<nodes>  B1: {replica-of: B}\n"
  newcomer: |
    servers: {<settings>}}
    cluster:
      A: {epoch: 1, slots: [0-8000]}
      B: {epoch: 2, slots: [8001-16383]}
      N: {epoch: 0, joined: false}
  last-slot: |
    servers: {<settings>}}
    cluster:
      A: {epoch: 1, slots: [3300]}
      B: {epoch: 2, slots: [0-3299]}
      C: {epoch: 3, slots: [3301-16383]}
      A1: {replica-of: A}

  open: "B: CLUSTER SETSLOT 3300 IMPORTING @A; A: CLUSTER SETSLOT 3300 MIGRATING @B"
  migrate: 'A: MIGRATE %B.ip %B.port "" 0 1000'
  slow-migrate: "A/&1: MIGRATE %B.ip %B.port {b}1 0 300; sleep 450; reply &1"
  assign: "B: CLUSTER SETSLOT 3300 NODE @B; A: CLUSTER SETSLOT 3300 NODE @B"
  # Redis's and Valkey's command. A server rejects the one that it does not know.
  import: "B: CLUSTER MIGRATION IMPORT 3300 3301"
  export: "A: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3301 NODE @B"
  move: "<import>; <export>; sleep 2500"
  move-back: >-
    A: CLUSTER MIGRATION IMPORT 3300 3301; B: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3301 NODE @A;
    sleep 2500
  meet: "A: CLUSTER MEET %N.ip %N.port"
  drop: DEBUG DROP-CLUSTER-PACKET-FILTER
  stay: CONFIG SET cluster-allow-replica-migration no

  info: EVAL "return redis.call('info'):match(ARGV[1] .. ':[%w_]+')" 0
  last-logged: EVAL "return redis.call('slowlog', 'get', 1)[1][4]" 0
  restore: >-
    EVAL "return redis.pcall('restore', KEYS[2], ARGV[1], redis.call('dump', KEYS[1]),
    unpack(ARGV, 2))" 2 {b}1 {b}2
  slot-stats: "A: CLUSTER SLOT-STATS SLOTSRANGE 3300 3300"

  # Servers encode and migrate large collections differently from small ones.
  small: "{b}list {b}set {b}hash {b}zset {b}stream"
  large: "{b}LIST {b}SET {b}HASH {b}ZSET {b}STREAM"
  add-elements: >-
    EVAL "for i = 1, ARGV[1] do redis.call('rpush', KEYS[1], i) redis.call('sadd', KEYS[2], 'm' .. i)
    redis.call('hset', KEYS[3], i, 'v') redis.call('zadd', KEYS[4], i, 'm' .. i)
    redis.call('xadd', KEYS[5], i .. '-1', 'f', 'v') end" 5
  fill: >-
    A: EXPIRE {b}1 9000; A: <add-elements> <small> 2; A: <add-elements> <large> 600;
    A: HEXPIRE {b}HASH 9000 FIELDS 1 1; A: XGROUP CREATE {b}STREAM g 0;
    A: XREADGROUP GROUP g c COUNT 1 STREAMS {b}STREAM >
  digests: DEBUG DIGEST-VALUE <small> <large>
  read-collections: "B: <digests>; B: HPERSIST {b}HASH FIELDS 1 1; B: XPENDING {b}STREAM g"

default-cluster: <four>

runs:
  # Timers.
  failure-detection: >-
    kill A; sleep 700; look B; wait 2 A1 sees A fail; sleep 300; look A1; wait 2 A1 is master;
    sleep 300; look; restart A; wait 4 A in sync; wait 40 converged; look
  minority: >-
    partition C A B A1; sleep 400; C: SET foo x; wait 2 C is down; C: GET foo; wait 2 B sees C fail;
    heal C A B A1; sleep 500; C: GET foo; B: GET {c}1; wait 2 C is ok; wait 3 B sees C ok
  manual-failover: >-
    A/&1: BLPOP {b}list 0; A1: CLUSTER FAILOVER; wait 1 A is replica of A1; sleep 300; reply &1;
    A: GET {b}1; look B
  manual-failover-times-out: >-
    partition A1 B C; A1: CLUSTER FAILOVER; sleep 100; A/&1: SET {b}1 x; A: GET {b}1; sleep 4300;
    reply &1; sleep 1300; reply &1
  manual-failover-repeated: >-
    partition A1 B C; A1: CLUSTER FAILOVER; sleep 3500; partition A1 A; A1: CLUSTER FAILOVER;
    heal A1 B C; sleep 1500; look A1
  stale-replica: >-
    A1: CONFIG SET cluster-replica-validity-factor 1; partition A A1; sleep 3000; kill A; sleep 3200;
    look A1; A1: CLUSTER FAILOVER FORCE; wait 2 A1 is master
  failover-disabled: >-
    A1: CONFIG SET cluster-replica-no-failover yes; sleep 1200; look B; kill A; sleep 3200; look A1;
    A1: CONFIG SET cluster-replica-no-failover no; wait 4 A1 is master; sleep 1200; look A1 B
  election-times-out: >-
    kill A; wait 3 A1 sees A fail; partition A1 B C; sleep 3500; look A1; sleep 3200; look A1
  setslot-times-out: >-
    pause A1; A/&1: CLUSTER SETSLOT 3300 MIGRATING @B;
    A/&2: CLUSTER SETSLOT 7 MIGRATING @B TIMEOUT 500; sleep 900; reply &1; reply &2; sleep 1500;
    reply &1; A: GET {b}2
  setslot-with-replica:
    events: >-
      <case>; A/&1: CLUSTER SETSLOT 3300 MIGRATING @B; sleep 300; reply &1; sleep 2000; reply &1;
      look A A1
    cases:
      down: kill A1; sleep 50
      syncing: "A: CONFIG SET repl-diskless-sync-delay 1; kill A1; restart A1; sleep 200"
      promoted: "delay A A1 100; delay A1 A 100; A1: CLUSTER FAILOVER TAKEOVER"
  best-replica-wins:
    cluster: "<four>  A2: {replica-of: A}\n"
    events: "partition A A1; A: SET {b}1 x; kill A; wait 4 A2 is master; wait 3 A1 in sync; look A1"
  failovers:
    cluster: <six>
    events: "A: SET {b}1 x; <case>; sleep 150; look A1 C; sleep 2500; look A A1 A2"
    cases:
      two-shards: "delay A1 C 20; A1: CLUSTER FAILOVER FORCE; B1: CLUSTER FAILOVER FORCE"
      two-replicas: "delay A1 A 20; A1: CLUSTER FAILOVER; A2: CLUSTER FAILOVER"
      in-a-row: "A1: CLUSTER FAILOVER; sleep 400; A: CLUSTER FAILOVER; sleep 400; A1: CLUSTER FAILOVER"
      new-master-fails: "A2: CLUSTER FAILOVER; sleep 400; kill A; kill A2; sleep 1000"
      after-new-shard: "B: CONFIG SET repl-diskless-sync-delay 9; A1: CLUSTER REPLICATE @B; kill B"
      paused-clients: "A1: CLIENT PAUSE 100 WRITE; A1: CLUSTER FAILOVER"
  while-paused:
    events: "A: CLIENT PAUSE 900 WRITE; <case>; sleep 700; look A A1; sleep 600; look A A1"
    cases:
      slot-is-opened: "A/&1: CLUSTER SETSLOT 3300 MIGRATING @B"
      failover: "A/&1: SET {b}1 x; A1: CLUSTER FAILOVER; sleep 300; reply &1"
      takeover: "A/&1: SET {b}1 x; A1: CLUSTER FAILOVER TAKEOVER; sleep 300; reply &1"
  two-masters-fail:
    cluster: |
      servers: {<settings>}}
      cluster:
        A: {epoch: 1, slots: [0-5460]}
        B: {epoch: 2, slots: [5461-10922]}
        C: {epoch: 3, slots: [10923-16381]}
        D: {epoch: 4, slots: [16382]}
        E: {epoch: 5, slots: [16383]}
        A1: {replica-of: A}
        B1: {replica-of: B}
    events: >-
      A1: CONFIG SET cluster-replica-no-failover yes; B1: CONFIG SET cluster-replica-no-failover yes;
      kill A; kill B; sleep 2500; B1: CONFIG SET cluster-replica-no-failover no; sleep 1100; look B1;
      A1: CONFIG SET cluster-replica-no-failover no; sleep 2000; look C
  # The packet types are 0 PING, 1 PONG, 2 MEET, 3 FAIL, 5 AUTH_REQUEST, 6 AUTH_ACK and 8 MFSTART.
  lost-packet:
    events: >-
      <case>; sleep 500; look A1; A: <drop> -1; A1: <drop> -1; B: <drop> -1; A1: CLUSTER FAILOVER FORCE;
      sleep 500; look A1
    cases:
      fail: "A1: <drop> 3; kill A; sleep 3000"
      request: "A: <drop> 5; B: <drop> 5; A1: CLUSTER FAILOVER"
      vote: "A1: <drop> 6; A1: CLUSTER FAILOVER"
      mfstart: "A: <drop> 8; A1: CLUSTER FAILOVER"
      pong: "A1: <drop> 1; sleep 1500"

  # Handshakes and links. With a delay of 200 ms, the first packet is in flight after 350 ms.
  unanswered-handshake: >-
    A: CLUSTER MEET 127.0.0.1 1; A: CLUSTER MEET 127.0.0.1 1; sleep 600; look A; sleep 800; look A
  handshake:
    cluster: <newcomer>
    events: <case>; sleep 500; look A N; sleep 3000; look
    cases:
      plain: "N: CONFIG SET cluster-announce-hostname n.test; <meet>; wait 1 A sees N ok; look A"
      mutual: "<meet>; N: CLUSTER MEET %A.ip %A.port; N: CLUSTER MEET %B.ip %B.port"
      known-nodes: "A: CLUSTER MEET %B.ip %B.port; A: CLUSTER MEET %A.ip %A.port"
      with-slots: "N: CLUSTER ADDSLOTS 3300; N: CLUSTER SET-CONFIG-EPOCH 9; <meet>"
      meet-reset: delay A N 200; <meet>; sleep 350; reset A N; delay A N 0
      reply-reset: delay N A 200; <meet>; sleep 350; reset A N; delay N A 0
      meet-dropped: "N: <drop> 2; <meet>; sleep 300; N: <drop> -1"
      reply-dropped: "A: <drop> 1; <meet>; sleep 1400; A: <drop> -1"
      second-reply-dropped: "N: <drop> 1; <meet>; sleep 1400; N: <drop> -1"
      slow-receiver: delay N A 600; <meet>; sleep 2000; delay N A 0
      stalled-receiver: "N: DEBUG PAUSE-CRON 1; <meet>; sleep 2500; N: DEBUG PAUSE-CRON 0"
      unreachable-sender: "A: CONFIG SET cluster-announce-bus-port 6; <meet>; sleep 1500"
      receiver-restarts: pause N; <meet>; sleep 200; kill N; restart N
      sender-restarts: pause N; <meet>; sleep 200; kill A; restart A; resume N
      unread-meet-reset: pause N; <meet>; sleep 200; reset A N; resume N
      receiver-is-late: pause N; <meet>; sleep 1400; resume N
      third-node-is-away: partition B N; <meet>; sleep 2500; look B N; heal B N
  link:
    events: <case>; sleep 300; look A B; sleep 1500; look A B
    cases:
      reset: reset A B C A1
      slow: delay A B 700; sleep 1200
      one-way: delay A B 9000; delay A C 9000; sleep 2000
      killed: "A: DEBUG CLUSTERLINK KILL ALL @B; look A; A: DEBUG CLUSTERLINK KILL ALL ALL"
      buffer-limit: >-
        A: CONFIG SET cluster-link-sendbuf-limit 100000; pause B;
        A: EVAL "redis.call('publish', 'c', string.rep('x', 5000000))" 0; sleep 200; resume B
  # Packets of other versions, and damaged ones. Of an ID, the first byte is set; 97 is "a".
  packet:
    events: <case>; look A; sleep 300; look A
    cases:
      plain: "ping B A; ping A A1; A: CONFIG SET cluster-announce-hostname a.test; ping A1 A"
      other-version: ping B A ver 2
      no-capabilities: kill A; partition A B; restart A; ping B A mflags 0 flags 1
      unknown-type: ping B A type 99
      wrong-length: ping B A totlen 9; ping B A type 3; ping B A type 7
      other-port: ping B A port 9
      unknown-sender: ping B A sender 97; ping B A sender 97 type 1; ping B A sender 97 type 2
      unknown-master: ping A1 A slaveof 97
      unknown-nodes: ping B A gossip.nodename 97
      all-failing: ping B A gossip.flags 5; ping A1 A gossip.flags 5

  # Membership.
  forget:
    events: <case>; sleep 100; look B; sleep 2000; look
    cases:
      replica: "B: CLUSTER FORGET @A1"
      master: "<open>; B: CLUSTER FORGET @A"
      failed-node: "kill A1; sleep 2000; B: CLUSTER FORGET @A1; restart A1"
      and-meet: "B: CLUSTER FORGET @C; B: CLUSTER MEET %C.ip %C.port"
      and-restart: "partition B A A1; B: CLUSTER FORGET @C; kill B; restart B; heal B A A1"
      ban-expires: "partition B A A1; B: CONFIG SET cluster-blacklist-ttl 1; B: CLUSTER FORGET @C;
        sleep 2100; heal B A A1"
  reset:
    events: <case>; sleep 2200; look
    cases:
      replica: "A1: CLUSTER RESET SOFT"
      master: "A: FLUSHALL; A: CLUSTER RESET SOFT"
      hard: "A: FLUSHALL; A: CLUSTER RESET HARD; sleep 1500"
      and-rejoin: >-
        A1: CLUSTER RESET HARD; A1: CLUSTER MEET %B.ip %B.port; sleep 1500; A1: CLUSTER REPLICATE @B
  replicate:
    events: <case>; sleep 50; look B; sleep 1500; look
    cases:
      same-master: "A1: CLUSTER REPLICATE @A"
      other-shard: "A1/2: SSUBSCRIBE {b}c; A1: CLUSTER REPLICATE @C; A1: PUBSUB SHARDNUMSUB {b}c"
      no-one: "A1: CLUSTER REPLICATE NO ONE"
      chain: "A: FLUSHALL; A: CLUSTER FLUSHSLOTS; A: CLUSTER REPLICATE @C"
  last-slot:
    cluster: <last-slot>
    events: <open>; <case>; sleep 100; look A A1; sleep 1500; look A A1 C
    cases:
      master-stays: "A: <stay>; delay B A 200; delay B A1 200; <assign>"
      replica-stays: "A1: <stay>; delay B A 200; delay B A1 200; <assign>"
      by-gossip: "A: <stay>; B: CLUSTER SETSLOT 3300 NODE @B"
      replica-is-down: kill A1; <assign>; restart A1
      empty-master-fails: "A: <stay>; A1: <stay>; <assign>; kill A; sleep 2000"

  # Addresses.
  announced-names: >-
    C: CONFIG SET cluster-announce-hostname c.test;
    B: CONFIG SET cluster-preferred-endpoint-type hostname; sleep 1200; B: GET foo; look B;
    C: CONFIG SET cluster-announce-human-nodename c; sleep 700; kill B; restart B; look B;
    B: CONFIG SET cluster-preferred-endpoint-type unknown-endpoint; look B;
    C: CONFIG SET cluster-announce-hostname ""; look C; sleep 2200; B: GET foo; look B
  announced-addresses: >-
    C: CONFIG SET cluster-announce-port 9; sleep 1200; B: GET foo;
    C: CONFIG SET cluster-announce-client-ipv4 10.9.8.7; C: CONFIG SET cluster-announce-client-port 8;
    sleep 1200; B: GET foo; C: GET {b}1; A: CONFIG SET cluster-announce-ip 10.9.8.6; sleep 200; look A;
    C: CONFIG SET cluster-announce-client-ipv6 ::7; C: CONFIG SET cluster-announce-tls-port 7;
    C: CONFIG SET cluster-announce-bus-port 6; look C; sleep 1200; look B A1; kill B; restart B; look B
  announced-ip-changes: >-
    A: CONFIG SET cluster-announce-ip 10.9.8.6; A: CONFIG SET cluster-announce-ip 10.9.8.5; look A;
    sleep 700; look A1; A: CONFIG SET cluster-announce-ip ""; look A; sleep 2000; look A A1
  new-address:
    events: "A1: CONFIG SET cluster-replica-no-failover yes; <case>; sleep 2500; look"
    cases:
      master: kill A; move A; restart A
      replica: kill A1; move A1; restart A1
      master-by-gossip: kill A; move A; partition A A1; restart A; sleep 3000; look A1; heal A A1
      other-by-gossip: kill B; move B; partition B A; restart B; sleep 3000; look A; heal B A
      swapped: kill A; kill B; move A B; move B A; restart A; restart B; sleep 1500
      taken-by-replica: kill A; kill A1; move A1 A; restart A1

  # Shutdown and restart. A paused server reads all waiting commands before it saves nodes.conf.
  shutdown: >-
    B: CLUSTER SETSLOT 3300 IMPORTING @A; B: SET {c}1 x; B: SHUTDOWN; sleep 100; restart B;
    sleep 1500; B: GET {c}1; sleep 1000; B: GET {c}1; look B
  failover-on-shutdown: "A/&1: SHUTDOWN FAILOVER; sleep 600; look A1 B"
  stop:
    events: "B: CLUSTER DELSLOTS 6000; <case>; sleep 300; look B; restart B; sleep 300; look B"
    cases:
      signal: terminate B
      power-loss: power-loss B
      unsaved-change: >-
        B/&1: PING; pause B; B/&1: CLUSTER SETSLOT 7 IMPORTING @A; B/&1: SHUTDOWN NOSAVE; resume B
  stop-master:
    events: "pause A1; A: SET {b}1 x; <case>; sleep 300; look A; resume A1; sleep 500; look A A1"
    cases:
      signal: terminate A
      aborted: "A/&1: SHUTDOWN; A: SHUTDOWN ABORT; reply &1"
      safe: "A/&1: SHUTDOWN SAFE; reply &1"
  restart:
    events: <open>; <case>; look A A1; sleep 2500; look
    cases:
      shard: kill A; kill A1; restart A1; restart A
      all: kill A; kill B; kill C; kill A1; restart A1; restart C; restart B; restart A
      replaced-master: "kill A; A1: CLUSTER FAILOVER FORCE; sleep 500; restart A"
      promoted-replica: "A1: CLUSTER FAILOVER; sleep 400; power-loss A1; restart A1"
      replica-from-snapshot: "A1/&1: SHUTDOWN SAVE; sleep 200; A: SET {b}1 x; restart A1"
  first-start: >-
    kill A1; wipe A1; restart A1; sleep 300; look A1; A1: CLUSTER MEET %B.ip %B.port; sleep 1500;
    A1: CLUSTER REPLICATE @A; sleep 1000; look A1 B
  edited-config:
    events: kill A; <case>; restart A; sleep 700; look A B
    cases:
      no-shard-ids: edit A ,shard-id=1111111111111111111111111111111111111111 ""
      no-epochs: edit A "vars currentEpoch" "vars unknown"
      no-bus-port: edit A @17002 ""
      failure-flags: edit A " master " " master,fail,nofailover "; edit A " slave " " slave,fail? "
      split-shard: >-
        edit A "shard-id=1111111111111111111111111111111111111111 slave"
        "shard-id=9999999999999999999999999999999999999999 slave"
      no-role: edit A myself,master myself
      no-master: edit A myself,master myself,slave
      keys-without-slot: edit A 0-5460 0-99
      keys-of-other-node: edit A 0-5460 0-99; edit A 5461-10922 100-10922

  # Migration.
  expired-key-in-open-slot: >-
    A: DEBUG SET-ACTIVE-EXPIRE 0; A: SET {b}1 x PX 100; <open>; sleep 200; A: GET {b}1; A: GET {b}1;
    <migrate> KEYS {b}1; look A B
  data-types: >-
    <fill>; <open>; <migrate> KEYS {b}1 <small> <large>; <assign>; <read-collections>; sleep 100; look
  migrate-retries: >-
    A: SET {b}2 x; <open>; pause B; <slow-migrate>; resume B; sleep 100; <migrate> KEYS {b}2; kill B;
    restart B; <migrate> KEYS {b}1
  migrate-connections: >-
    <open>; partition A B; <slow-migrate>; heal A B; sleep 300; <migrate> COPY REPLACE KEYS {b}1;
    sleep 8000; A: <info> migrate_cached_sockets; sleep 5000; A: <info> migrate_cached_sockets;
    B: <info> connected_clients
  migrate-connection-fails: >-
    <open>; <migrate> COPY REPLACE KEYS {b}1; B: <info> connected_clients; pause B; <slow-migrate>;
    resume B; sleep 300; A: <info> migrate_cached_sockets; B: <info> connected_clients
  migrate-passwords: >-
    <open>; A: CONFIG SET slowlog-log-slower-than 0; <migrate> COPY REPLACE AUTH secret KEYS {b}1;
    A: <last-logged>; B: ACL SETUSER u on >secret ~* +@all;
    <migrate> COPY REPLACE AUTH2 u secret KEYS {b}1; A: <last-logged>; look A B
  migrate-to-full-node: "<open>; B: CONFIG SET maxmemory 1; <migrate> KEYS {b}1; look A B"
  open-slots-in-snapshots: >-
    <open>; A: DEBUG RELOAD; look A; A: SAVE; A: CLUSTER SETSLOT 3300 STABLE; A: DEBUG RELOAD NOSAVE;
    look A; B: BGREWRITEAOF; sleep 300; B: CLUSTER SETSLOT 3300 STABLE; kill B; restart B; sleep 2500;
    look B
  atomic-migration: "<fill>; <move>; <read-collections>; look; <move-back>; A1: <digests>; look"
  flush-during-atomic-migration: >-
    <import>; pause B; <export>; sleep 100; A: FLUSHALL; resume B; sleep 2500; A: GET {b}1;
    B: GET {b}1; look
  atomic-migration-with:
    events: >-
      <case>; <move>; B: FCALL f 1 {b}1; A: INFO keyspace; B: DBSIZE; B: DEL {b}1; <move-back>; look A B
    cases:
      active-trim: "A/2: CLIENT TRACKING on; A: DEBUG ASM-TRIM-METHOD active 0"
      function: "A: FUNCTION LOAD \"#!lua name=l\nredis.register_function('f', function() return 1 end)\""
      array: >-
        A: EVAL "for i = 1, 600 do redis.pcall('arset', KEYS[1], i, i) end" 1 {b}A
      password: "B: ACL SETUSER u on >secret ~* +@all; A: CONFIG SET masteruser u masterauth secret"
  # The case runs while the source sends its snapshot, and buffers new writes. {f} is in slot 3168.
  during-snapshot:
    events: >-
      A: CONFIG SET rdb-key-save-delay 900000; B: CLUSTER MIGRATION IMPORT 3168 3168 3300 3301;
      A: CLUSTER MIGRATESLOTS SLOTSRANGE 3168 3168 3300 3301 NODE @B; sleep 480; A: SET {f}1 x;
      A: SET {b}2 x EX 9000; <case>; sleep 2500; A: DBSIZE; B: DBSIZE; B: GET {b}1; look A B
    cases:
      writes: >-
        A: APPEND {b}1 y; A: MULTI; A: DEL {b}2; A: INCR {b}3; A: EXEC; A: SET {j}1 x;
        A: SET {b}4 x PX 20; A: EVAL "redis.call('set', KEYS[1], 1)" 1 {b}5
      target-is-full: "B: CONFIG SET maxmemory 1"
      source-evicts: "A: CONFIG SET maxmemory-policy volatile-lru; A: CONFIG SET maxmemory 1"
      buffer-limit: >-
        A: CONFIG SET client-output-buffer-limit "replica 1 1 0"; A: SETRANGE {b}3 2000000 x
      source-is-flushed: "A: FLUSHALL"
      link-is-reset: reset A B
  # With this delay, the case runs before Redis's snapshot, and near the end of Valkey's migration.
  during-atomic-migration:
    events: >-
      A: SET {b}2 x EX 9000; delay B A 150; <import>; <export>; sleep 480; <case>; delay B A 0;
      sleep 1500; A: DBSIZE; B: DBSIZE; B: GET {b}1; look A B A1
    cases:
      writes: >-
        A: APPEND {b}1 y; A: MULTI; A: DEL {b}2; A: INCR {b}3; A: EXEC; A: SET {f}1 x;
        A: SET {b}4 x PX 20; B: KEYS *; B: SCAN 0; B: RANDOMKEY; B: CLUSTER COUNTKEYSINSLOT 3300
      target-is-full: "B: CONFIG SET maxmemory 1; A: SET {b}3 x"
      target-evicts: "B: CONFIG SET maxmemory-policy allkeys-lru; B: CONFIG SET maxmemory 1"
      source-evicts: "A: CONFIG SET maxmemory-policy volatile-lru; A: CONFIG SET maxmemory 1"
      buffer-limit: >-
        A: CONFIG SET client-output-buffer-limit "replica 1 1 0"; A: SETRANGE {b}3 2000000 x
      target-is-flushed: "B: FLUSHALL"
      slot-commands: "<open>; <import>; <export>; A: CLUSTER DELSLOTS 3301"
      link-is-reset: reset A B
      source-fails-over: "A1: CLUSTER FAILOVER"
      target-restarts: kill B; restart B; sleep 1000
      source-is-forgotten: "B: CLUSTER FORGET @A"
  databases:
    needs-valkey-9: true
    cluster: <databases>
    events: >-
      A: SELECT 1; B: SELECT 1; A: SET {b}2 x; <move>; B: GET {b}2; A: DBSIZE; <move-back>; <open>;
      A: SELECT 0; <migrate> KEYS {b}1; A: CLUSTER SETSLOT 3300 NODE @B; A: SELECT 1;
      A: CLUSTER GETKEYSINSLOT 3300 9; A: MIGRATE %B.ip %B.port {b}2 1 1000; <assign>; B: GET {b}2; look
  new-database:
    needs-valkey-9: true
    cluster: <databases>
    events: >-
      A: SELECT 2; A: SET {b}2 x; A: DEBUG SLOTMIGRATION PREVENT-PAUSE 1; <export>; sleep 500;
      B: SELECT 2; B: DBSIZE; B: SCAN 0; B: RANDOMKEY; A: SET {b}3 x; A: MOVE {b}2 1;
      A: DEBUG SLOTMIGRATION PREVENT-PAUSE 0; sleep 500; B: INFO keyspace; B1: INFO keyspace
  other-database:
    needs-valkey-9: true
    cluster: <databases>
    events: >-
      A/2: SELECT 2; A/2: SET {b}2 x; delay B A 150; <export>; sleep 480; <case>; delay B A 0;
      sleep 1500; A: INFO keyspace; A1: INFO keyspace; B: INFO keyspace; B1: INFO keyspace; look A B
    cases:
      writes: "A/2: SET {b}3 x; A: SET {b}4 x; A: MOVE {b}1 1; A/2: COPY {b}2 {b}5 DB 1; A: SWAPDB 0 1"
      flushed: "A/2: FLUSHDB"
      cancelled: "A: CLUSTER CANCELSLOTMIGRATIONS"
      replica-syncs: kill B1; restart B1
      slot-is-lost: "C: CLUSTER SETSLOT 3300 NODE @C; C: CLUSTER BUMPEPOCH"

  # Commands.
  scripts-in-open-slot: >-
    <open>; A: EVAL "return redis.call('get', KEYS[1])" 1 {b}1; A: EVAL "return 1" 1 {b}2;
    A: EVAL "return redis.pcall('get', '{b}2')" 1 {b}1; B: ASKING;
    B: EVAL "return redis.call('set', KEYS[1], 1)" 1 {b}2; A: EVAL "return redis.pcall('get', 'foo')" 0
  keys-by-pattern: >-
    A: SET b x; A: SET {}c x; A: SET x{b} x; A: RPUSH {b}l 1; A: KEYS {b}1*; A: KEYS *{b}; A: KEYS {}*;
    A: KEYS {}c; A: KEYS [{]b}1; A: KEYS {?}1; A: KEYS b; A: SCAN 0 MATCH {b}1* COUNT 9;
    A: SORT {b}l BY {b}* GET {b}*; A: SORT {b}l BY {c}*; A: SORT {b}l GET *; A: SORT {b}l GET "#"
  key-positions: >-
    A: XREAD COUNT 1 STREAMS foo 0; A: XREADGROUP GROUP g c STREAMS {b}1 foo 0 0;
    A: ZUNIONSTORE {b}2 1 foo; A: ZINTER 1 foo; A: SINTERCARD 1 foo; A: LMPOP 1 foo LEFT;
    A: SORT {b}2 STORE foo; A: GEORADIUS {b}2 0 0 1 m STORE foo; A: COPY {b}1 foo;
    A: BLMPOP 1 1 foo LEFT; A: FCALL f 1 foo; A: OBJECT ENCODING foo; A: WATCH foo
  command-table: >-
    A: EVAL "local t = redis.call('command', 'list', 'filterby', 'pattern', 'cluster*') table.sort(t)
    return t" 0; A: COMMAND INFO migrate restore-asking asking cluster|setslot cluster|failover
  slot-flush: >-
    A: SET {f}1 x; A: SFLUSH 3300 3300 SYNC; A: CLUSTER FLUSHSLOT 3300 SYNC; sleep 100; look A A1;
    A: SFLUSH 0 16383; A1: CLUSTER FLUSHSLOT 3168; sleep 100; A: DBSIZE; A1: DBSIZE
  transactions:
    events: >-
      <open>; A: MULTI; A: <case>; A: EXEC; B: ASKING; B: MULTI; B: <case>; B: EXEC; A1: MULTI;
      A1: <case>; A1: EXEC; A1: READONLY; A1: MULTI; A1: <case>; A1: EXEC
    cases: {read: "MGET {b}1 {b}2", write: "SET {b}1 x", publish: "SPUBLISH {b}c x", no-key: DBSIZE}
  slot-statistics: >-
    A: CONFIG SET cluster-slot-stats-enabled yes; <slot-stats>; A: GET {b}1; A: SPUBLISH {b}c x;
    <slot-stats>; A: CLUSTER DELSLOTS 3300; A: CLUSTER ADDSLOTS 3300; <slot-stats>;
    A: CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 1; A1: CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 1
  restore: >-
    A: <restore> 9000000; look A A1; A: <restore> 0; A: <restore> 0 REPLACE IDLETIME 500;
    A: OBJECT IDLETIME {b}2; look A; A: <restore> 1 REPLACE ABSTTL; look A A1
  clients-of-lost-slot: >-
    A: DEL {b}1; A/&1: BLPOP {b}list 0; A/2: SSUBSCRIBE {b}c; A1/2: SSUBSCRIBE {b}c; <open>;
    A: SPUBLISH {b}c x; B: SPUBLISH {b}c x; sleep 300; reply &1; <assign>; sleep 300; reply &1;
    A: PUBSUB SHARDNUMSUB {b}c; A1: PUBSUB SHARDNUMSUB {b}c
  published-messages: "A: PUBLISH c x; A: SPUBLISH {b}c y; sleep 300; look A B A1"
  replica-reads: >-
    A1: READONLY; A1: GET {b}1; A1: SET {b}1 x; A1: GET foo; A1: MULTI; A1: GET {b}1; A1: EXEC;
    A1: READWRITE; A1: GET {b}1; A1: CLUSTER MYID; A1: REPLICAOF NO ONE; A: FAILOVER
  cluster-down: >-
    A/&1: BLPOP {b}list 0; A: CLUSTER DELSLOTS 7; sleep 200; reply &1; A: GET {b}1; A: SPUBLISH {b}c x;
    A: CONFIG SET cluster-allow-reads-when-down yes; A: GET {b}1; A: SET {b}1 x;
    A: CONFIG SET cluster-require-full-coverage no; sleep 200; A: SET {b}1 x
  blocked-readers:
    events: >-
      A1/&1: READONLY; A1/&1: XREAD BLOCK 0 STREAMS {b}s 0; A/&2: XREAD BLOCK 0 STREAMS {b}s 0;
      A/3: WATCH {b}1; A/3: MULTI; sleep 200; reply &1; <case>; sleep 1200; reply &1; reply &2;
      A/3: EXEC; A: <info> rdb_changes_since_last_save; A: <info> total_error_replies
    cases:
      failover: "A1: CLUSTER FAILOVER"
      lost-slot: "C: CLUSTER SETSLOT 3300 NODE @C"
      unassigned-slot: "A: CONFIG SET cluster-require-full-coverage no; A: CLUSTER DELSLOTS 3300"
  resp3: >-
    A: CLUSTER SLOTS; A: EVAL "redis.setresp(3) return cjson.encode(redis.call('cluster', 'slots'))" 0;
    A: CLUSTER SLOTS
  slot-traffic: >-
    A: CONFIG SET cluster-slot-stats-enabled yes; A/2: SSUBSCRIBE {b}c; A: SPUBLISH {b}c x; A: MULTI;
    A: SET {b}2 x; A: EXEC; A/&1: BLPOP {f}1 0; A: EVAL "redis.call('rpush', KEYS[1], 1)" 1 {f}1;
    A: CLUSTER SLOT-STATS ORDERBY NETWORK-BYTES-IN LIMIT 2;
    A: CLUSTER SLOT-STATS ORDERBY NETWORK-BYTES-OUT LIMIT 2 ASC; A: CONFIG RESETSTAT; <slot-stats>
  bad-arguments: >-
    A: CLUSTER MEET 127.0.0.1 70000; A: CLUSTER MEET 127.0.0.1 1 x; A: CLUSTER MEET 127.0.0.1 1 -1;
    A: CLUSTER MEET host 1; A: CLUSTER MEET ::1 1; A: CLUSTER RESET x; A1: CLUSTER FAILOVER x;
    A: CLUSTER SETSLOT 7 NODE @A TIMEOUT x; A: CLUSTER SETSLOT 7 STABLE TIMEOUT -1;
    A: CLUSTER SETSLOT 7 STABLE TIMEOUT; A: CLUSTER SETSLOT 7 STABLE x; A: CLUSTER REPLICAS x;
    A: CLUSTER SLOT-STATS SLOTSRANGE 2 1; A: CLUSTER SLOT-STATS ORDERBY x;
    A: CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 0; A: RESTORE {b}2 0 0123456789abcdef;
    A: CONFIG SET cluster-announce-hostname a,b; A: CONFIG SET cluster-announce-human-nodename a,b;
    A: MULTI; A: CLUSTER SETSLOT 7 STABLE; A: DISCARD; look A

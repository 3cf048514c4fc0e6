// Tests the delay bounds and guard of every timer. The node timeout is 15 s by default.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include <functional>
#include <set>

#include "models/node/failover/cluster_state.h"
#include "models/node/heartbeat_timers.h"
#include "models/node/replication.h"
#include "tests/models/node/timer_lines.h"

namespace slotlab::node {
namespace timers_test {

Lines failover_timer_lines(const Harness& harness) {
  return format_timers(failover_steps(), harness);
}

void change(Harness& harness, const std::function<void(NodeSettings&)>& edit) {
  auto changed = std::make_shared<NodeSettings>(*harness.settings);
  edit(*changed);
  harness.settings = changed;
}

// B is FAIL, C is PFAIL, C has requested a manual failover, and B1 has not replied to a MEET.
void enable_many_timers(Harness& a) {
  a.record(B).fail = true;
  a.record(C).pfail = true;
  a.record(B1).handshake = true;
  a.state.memory.peers[C].fail_reports = {B};
  a.state.memory.peers[B].voted_recently = true;
  a.state.memory.peers[A1].no_inbound_link = true;
  a.state.memory.peers[C].no_inbound_link = true;  // no MEET to a suspect
  a.state.memory.blacklist = {D};
  a.state.memory.manual = {.running = true, .replica = C};
  a.state.memory.state_ok = false;
}

TEST(TimerBounds, MasterDoesNotSuspectReplicaOfManualFailover) {
  Harness a(A);
  const sim::StepCode suspicion = make_step(StepKind::suspect, A1, kUnreachable);
  EXPECT_NE(a.find_step(suspicion), nullptr);
  a.state.memory.manual = {.running = true, .replica = A1};
  EXPECT_EQ(a.find_step(suspicion), nullptr);
}

TEST(TimerBounds, MasterWithTimedGuards) {
  Harness a(A, failover_options(), true);
  enable_many_timers(a);
  EXPECT_EQ(
      failover_timer_lines(a),
      (Lines{"suspects A1: 15000 to 19100 ms, A1 silent",  // It pings one of 4 peers a second.
             "suspects A1: 15000 to 19100 ms, A1 dead",
             "suspects A1, although it is reachable: 15000 to 150000 ms, A1 reachable, "
             "unfair, budgeted",
             "expires the failure report from B about C: 30000 to 30100 ms",
             "reaches the FAIL undo time for B: 30000 to 30100 ms",
             "ends its vote cooldown for replicas of B: 30000 to 30100 ms",
             "times out during a manual failover: 5000 to 5100 ms",
             "expires the blacklist entry for D: 60000 to 60100 ms",
             "times out in the handshake with B1: 15000 to 15100 ms",
             "sends MEET to A1: 15000 to 15100 ms, A1 reachable"}));
}

TEST(TimerBounds, BlacklistUsesConfiguredTtl) {
  Harness a(A);
  a.state.memory.blacklist = {D};
  change(a, [](NodeSettings& settings) {
    settings.failure_detection = false;
    settings.blacklist_ttl = sim::seconds(7);
  });
  EXPECT_EQ(failover_timer_lines(a), (Lines{"expires the blacklist entry for D: 7000 to 7100 ms"}));
  change(a, [](NodeSettings& settings) { settings.blacklist_ttl.reset(); });
  EXPECT_TRUE(failover_timer_lines(a).empty());
}

// Without timed guards, reachability guards exclude the behaviour that timing would exclude.
TEST(TimerBounds, MasterWithoutTimedGuards) {
  Harness a(A);
  enable_many_timers(a);
  EXPECT_EQ(failover_timer_lines(a),
            (Lines{"suspects A1: 15000 to 19100 ms, A1 unreachable",
                   "suspects A1, although it is reachable: 15000 to 150000 ms, A1 reachable, "
                   "unfair, budgeted",
                   "expires the failure report from B about C: 30000 to 30100 ms, B unreachable",
                   "reaches the FAIL undo time for B: 30000 to 30100 ms, B reachable",
                   "ends its vote cooldown for replicas of B: 30000 to 30100 ms",
                   "times out during a manual failover: 5000 to 5100 ms, C unreachable",
                   "expires the blacklist entry for D: 60000 to 60100 ms",
                   "times out in the handshake with B1: 15000 to 15100 ms, B1 unreachable",
                   "sends MEET to A1: 15000 to 15100 ms, A1 reachable"}));
  change(a, [](NodeSettings& settings) { settings.has_writers = false; });  // A1 sends no abort
  a.state.memory.peers.clear();
  a.state.memory.blacklist.clear();
  a.record(B1).handshake = false;
  a.record(B1).no_addr = true;
  a.record(A1).fail = true;  // the age of a replica's FAIL flag is never checked
  EXPECT_EQ(failover_timer_lines(a),
            (Lines{"reaches the FAIL undo time for B: 30000 to 30100 ms, B reachable",
                   "times out during a manual failover: 5000 to 5100 ms"}));
}

TEST(TimerBounds, HaveMinimumForShortNodeTimeouts) {
  Harness a1(A1, failover_options(), true);
  change(a1, [](NodeSettings& settings) { settings.node_timeout = sim::milliseconds(300); });
  for (const NodeId node : {B, C, B1}) a1.config().nodes.erase(node);
  a1.config().nodes[D].handshake = true;
  a1.record(A).fail = true;
  a1.state.memory.peers[A].fail_undo_elapsed = true;
  a1.state.memory.election = {.scheduled = true, .due = true, .sent = true};
  EXPECT_EQ(failover_timer_lines(a1),
            (Lines{"times out waiting for votes: 2000 to 2100 ms",
                   "times out in the handshake with D: 1000 to 1100 ms"}));
  a1.state.memory.election.scheduled = false;
  EXPECT_EQ(failover_timer_lines(a1),
            (Lines{"reaches the end of its election retry delay: 2000 to 2100 ms",
                   "times out in the handshake with D: 1000 to 1100 ms"}));
}

TEST(TimerBounds, ElectionDelayDependsOnRankAndDialect) {
  const auto delay_range = [](const std::string& dialect, std::uint8_t rank,
                              std::uint64_t timeout_ms) {
    Harness a1(A1, failover_options(dialect), true);
    change(a1, [&](NodeSettings& s) { s.node_timeout = sim::milliseconds(timeout_ms); });
    // a sole replica has no delay in Valkey 9
    a1.config().nodes[D] = {.replica = true, .master = A};
    a1.state.memory.election = {.scheduled = true, .rank = rank};
    const sim::EnabledStep* due = a1.find_step(kElectionDue);
    return due == nullptr
               ? "none"
               : fmt::format("{} to {}", due->delay_min.us / 1000, due->delay_max.us / 1000);
  };
  EXPECT_EQ(delay_range("redis-7.0", 0, 15000), "500 to 1099");
  EXPECT_EQ(delay_range("redis-7.0", 2, 15000), "2500 to 3099");
  EXPECT_EQ(delay_range("redis-7.0", 2, 6000), "2500 to 3099");
  EXPECT_EQ(delay_range("valkey-9", 2, 30000),
            "1500 to 2099");  // Valkey 9 counts ranks in half steps
  EXPECT_EQ(delay_range("valkey-9", 2, 6000), "600 to 899");
}

TEST(TimerBounds, BestReplicaHasNoDelayInValkey9) {
  Harness a1(A1, failover_options("valkey-9"), true);
  a1.state.memory.election = {.scheduled = true};
  ASSERT_NE(a1.find_step(kElectionDue), nullptr);
  EXPECT_EQ(a1.find_step(kElectionDue)->delay_min, sim::milliseconds(500));
  a1.state.memory.has_flagged_master = true;
  EXPECT_EQ(a1.find_step(kElectionDue)->delay_min, sim::milliseconds(0));
  EXPECT_EQ(a1.find_step(kElectionDue)->delay_max, sim::milliseconds(100));
  // B has also failed and has a replica, but its shard id is greater than A's.
  a1.record(B).fail = true;
  EXPECT_EQ(a1.find_step(kElectionDue)->delay_min, sim::milliseconds(0));
  Harness b1(B1, failover_options("valkey-9"), true);
  b1.state.memory.election = {.scheduled = true};
  b1.state.memory.has_flagged_master = true;
  b1.record(A).fail = true;
  EXPECT_EQ(b1.find_step(kElectionDue)->delay_min, sim::milliseconds(500));
}

TEST(TimerBounds, MasterRejoinDelay) {
  const auto timers = [](RejoinDelay rejoin_mode, std::uint64_t timeout_ms) {
    Harness a(A, failover_options(), true);
    change(a, [&](NodeSettings& s) { s.node_timeout = sim::milliseconds(timeout_ms); });
    for (const NodeId node : {B, C, A1, B1}) a.config().nodes.erase(node);
    a.config().owner.assign(a.config().owner.size(), A);
    a.state.memory.size = 1;
    a.state.memory.state_ok = false;
    a.state.memory.rejoin_delay = rejoin_mode;
    return failover_timer_lines(a);
  };
  EXPECT_EQ(timers(RejoinDelay::none, 15000), Lines{"evaluates the cluster state: 0 to 100 ms"});
  EXPECT_EQ(timers(RejoinDelay::after_start, 15000),
            Lines{"reaches the end of its rejoin delay: 2000 to 2100 ms"});
  EXPECT_EQ(timers(RejoinDelay::after_minority, 15000),
            Lines{"reaches the end of its rejoin delay: 5000 to 5100 ms"});
  EXPECT_EQ(timers(RejoinDelay::after_minority, 3000),
            Lines{"reaches the end of its rejoin delay: 3000 to 3100 ms"});
  EXPECT_EQ(timers(RejoinDelay::after_minority, 100),  // CLUSTER_MIN_REJOIN_DELAY
            Lines{"reaches the end of its rejoin delay: 500 to 600 ms"});
}

TEST(FailoverTimer, RunsOnlyIfItHasWork) {
  const auto is_enabled = [](const Harness& harness) {
    return harness.find_step(kScheduleElection) != nullptr;
  };
  Harness a1(A1, failover_options(), true);
  EXPECT_FALSE(is_enabled(a1));
  a1.state.memory.manual = {.running = true, .offset_known = true, .master_offset = 3};
  EXPECT_FALSE(is_enabled(a1));  // the replica lags
  a1.state.memory.offset = 3;
  EXPECT_TRUE(is_enabled(a1));
  EXPECT_EQ(a1.find_step(kScheduleElection)->delay_max, sim::milliseconds(100));
  a1.state.memory.manual.offset_known = false;
  EXPECT_FALSE(is_enabled(a1));
  a1.state.memory.manual = {.running = true, .offset_known = true, .master_offset = 3};
  a1.state.memory.replicating_from = kNoNode;
  EXPECT_TRUE(is_enabled(a1));  // the offset survives the link
  a1.state.memory.history = {};
  EXPECT_FALSE(is_enabled(a1));  // the replica has not synchronized
  a1.state.memory.manual = {};
  a1.record(A).fail = true;
  EXPECT_TRUE(is_enabled(a1));
  Election& election = a1.state.memory.election;
  election = {.due = true};  // the last attempt is too recent
  EXPECT_FALSE(is_enabled(a1));
  election = {.scheduled = true};  // another timer makes it due
  EXPECT_FALSE(is_enabled(a1));
  election = {.scheduled = true, .due = true};
  EXPECT_TRUE(is_enabled(a1));
  election = {.scheduled = true, .due = true, .sent = true, .votes = 1};
  EXPECT_FALSE(is_enabled(a1));
  election.votes = 2;
  EXPECT_TRUE(is_enabled(a1));
  Harness a(A, failover_options(), true);
  a.state.memory.manual = {.running = true, .offset_known = true};
  EXPECT_FALSE(is_enabled(a));
}

TEST(TimerBounds, HeartbeatIntervals) {
  TestOptions options;
  options.replicas = true;
  Harness a(A, options);
  a.record(C).no_addr = true;
  a.config().nodes.erase(B1);
  EXPECT_EQ(format_timers(heartbeat_steps(), a),
            (Lines{"heartbeat to B: 500 to 1500 ms, B has capacity",
                   "heartbeat to A1: 500 to 1500 ms, "
                   "A1 has capacity"}));
  change(a, [](NodeSettings& settings) { settings.streams = 2; });
  EXPECT_EQ(format_timers(heartbeat_steps(), a).size(), 4u);
  change(a, [](NodeSettings& settings) { settings.heartbeats = Heartbeats::ping_pong; });
  a.state.memory.peers[B].no_link = true;
  EXPECT_EQ(format_timers(heartbeat_steps(), a),
            (Lines{"PING to B: 0 to 100 ms, B has capacity",
                   "PING to A1: 2700 to 3300 ms, A1 has capacity"}));
  change(a, [](NodeSettings& settings) { settings.node_timeout = sim::seconds(2); });
  EXPECT_EQ(format_timers(heartbeat_steps(), a).back(),
            "PING to A1: 900 to 1100 ms, A1 has capacity");
}

TEST(TimerBounds, ReplicationDelays) {
  Harness a1(A1);
  EXPECT_EQ(format_timers(replication_steps(), a1), Lines{});
  a1.state.memory.replicating_from = kNoNode;
  EXPECT_EQ(format_timers(replication_steps(), a1),
            Lines{"requests a partial resync from A: 100 to 1100 ms, A reachable"});
  a1.state.memory.history = {};
  EXPECT_EQ(format_timers(replication_steps(), a1),
            Lines{"requests a full sync from A: 100 to 1100 ms, A reachable"});
  a1.state.memory.replicating_from = A;
  a1.state.memory.loading = true;
  EXPECT_EQ(format_timers(replication_steps(), a1),
            Lines{"acknowledges the snapshot from A: 100 to 1100 ms"});
  for (const std::string dialect : {"redis-7.0", "valkey-8.0"}) {
    Harness a(A, failover_options(dialect));
    a.state.memory.attached = {A1};
    const Lines expected = {"times out waiting for replica A1: 0 to 60000 ms, A1 partitioned",
                            "detects that replica A1 crashed: 0 to 1 ms, A1 dead"};
    EXPECT_EQ(format_timers(replication_steps(), a), dialect == "valkey-8.0" ? expected : Lines{});
  }
}

// The timed driver recomputes the enabled steps only if the cache key changes or is empty.
using Changes = std::vector<std::function<void(Harness&)>>;

std::vector<std::uint64_t> cache_key_after(const std::function<void(Harness&)>& change) {
  Harness a(A, failover_options(), true);
  change(a);
  std::vector<std::uint64_t> out;
  append_enabled_cache_key(a.state, *a.settings, out);
  return out;
}

TEST(EnabledCacheKey, ChangesWithEveryTimerInput) {
  const Changes changes = {
      [](Harness&) {},
      [](Harness& a) { a.record(C).pfail = true; },
      [](Harness& a) { a.record(C).fail = true; },
      [](Harness& a) { a.record(C).handshake = true; },
      [](Harness& a) { a.record(C).no_addr = true; },
      [](Harness& a) { a.record(C).no_failover = true; },
      [](Harness& a) { a.record(C).replica = true; },
      [](Harness& a) { a.record(B1).master = C; },
      [](Harness& a) { a.config().nodes.erase(B1); },
      [](Harness& a) {
        a.config().nodes[D] = a.record(B1);
        a.config().nodes.erase(B1);
      },
      [](Harness& a) { a.config().me = A1; },
      [](Harness& a) { a.config().owner[kAnchorB] = C; },  // B's only slot
      [](Harness& a) { a.config().owner[kSlot7] = kNoNode; },
      [](Harness& a) { a.state.memory.state_ok = false; },
      [](Harness& a) { a.state.memory.size = 9; },
      [](Harness& a) { a.state.memory.history.id.creator = C; },
      [](Harness& a) { a.state.memory.rejoin_delay = RejoinDelay::after_start; },
      [](Harness& a) { a.state.memory.replicating_from = C; },
      [](Harness& a) { a.state.memory.attached.clear(); },
      [](Harness& a) { a.state.memory.peers[C].fail_undo_elapsed = true; },
      [](Harness& a) { a.state.memory.peers[C].voted_recently = true; },
      [](Harness& a) { a.state.memory.peers[C].migrate_target = true; },
      [](Harness& a) { a.state.memory.peers[C].no_link = true; },
      [](Harness& a) { a.state.memory.peers[C].awaits_reply = true; },
      [](Harness& a) { a.state.memory.peers[C].no_inbound_link = true; },
      [](Harness& a) { a.state.memory.peers[C].fail_reports = {B}; },
      [](Harness& a) { a.state.memory.pending.resize(1); }};
  std::set<std::vector<std::uint64_t>> distinct_keys;
  for (const auto& change : changes) distinct_keys.insert(cache_key_after(change));
  EXPECT_EQ(distinct_keys.size(), changes.size());
}

TEST(EnabledCacheKey, IsEmptyForUncacheableStates) {
  const Changes changes = {[](Harness& a) { a.state.memory.election.scheduled = true; },
                           [](Harness& a) { a.state.memory.election.due = true; },
                           [](Harness& a) { a.state.memory.manual.running = true; },
                           [](Harness& a) { a.state.memory.migration.emplace(); },
                           [](Harness& a) { a.state.memory.loading = true; },
                           [](Harness& a) { a.state.memory.blacklist = {D}; },
                           [](Harness& a) { a.state.expires["k"] = {.ttl_ms = 5}; },
                           [](Harness& a) { a.state.jobs.list.emplace_back(); },
                           [](Harness& a) { a.state.jobs.pending_trims.add(kSlot7); }};
  for (const auto& change : changes) EXPECT_TRUE(cache_key_after(change).empty());
  EXPECT_TRUE(
      cache_key_after([](Harness& a) { a = Harness(A, failover_options()); }).empty());  // untimed
}

// Replica ranks are computed from these offsets.
TEST(Heartbeats, RecordsPeerOffsetWithTimedGuards) {
  Harness a1(A1, failover_options(), true);
  protocol::Packet packet = a1.heartbeat_from(B1);
  packet.header.offset = 7;
  a1.receive(packet);
  EXPECT_EQ(a1.peer(B1).offset, 7u);
}

}  // namespace timers_test
}  // namespace slotlab::node

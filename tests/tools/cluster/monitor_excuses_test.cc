// The excuses that only the monitor has, because they concern scripts or the replies of binaries.
// tests/properties/excuses_test.cc has those that it shares with the search.
#include <gtest/gtest.h>

#include "models/properties/violation_kinds.h"
#include "models/scenario/load.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::cluster {
namespace monitor_excuses_test {

using Edit = void (*)(Evidence&, History&);

scenario::Scenario make_healthy_cluster() {
  return scenario::load_text(R"(
title: A healthy cluster
cluster:
  A: {slots: [0-8191], keys: {3300: [b]}}
  A1: {replica-of: A}
  B: {slots: [8192-16383]}
check: {always: [no-open-slots, no-lost-writes]}
)",
                             "healthy.yaml");
}

// Whether a healthy cluster passes, or has only documented damage, after its evidence is edited.
bool is_excused(const std::string& property, const std::vector<Edit>& edits) {
  const scenario::Scenario scenario = make_healthy_cluster();
  SimulatedCluster nodes(scenario, {});
  Monitor monitor(nodes, scenario, properties::kServerFuzz, scenario.checks);
  Evidence end = monitor.observe_end();
  end.task.slots = protocol::kEverySlot;
  for (const char* node : {"A", "A1"}) end.servers[node].digest = protocol::Reply::bulk("equal");
  for (const Edit edit : edits) edit(end, monitor.history());
  FinalJudgement result = judge_end_state(end);
  append_range(result.defects, map_to_vector(result.damage, &Damage::violation));
  return !contains(result.unchecked, property, &Unchecked::check) &&
         std::ranges::none_of(result.defects, [&](const Violation& each) {
           return each.property == property && each.severity == sim::Severity::permanent;
         });
}

// Returns a line of the view of A. Its own is 0, and that of B is 2.
protocol::NodeLine& get_line(Evidence& end, std::size_t node) {
  return end.members.nodes[0].view->nodes[node];
}
void flag_b(Evidence& end, History&) { get_line(end, 2).fail = true; }
void cut_off_b(Evidence& end, History&) { end.partitioned_nodes = {"B"}; }
void pause_b(Evidence& end, History&) { end.members.nodes[2].status = sim::Status::paused; }
void take_a_down(Evidence& end, History&) { end.members.nodes[0].view->state_ok = false; }
void change_nothing(Evidence&, History&) {}

TEST(MonitorExcuses, ApplyOnlyWithTheirFact) {
  const struct {
    const char* property;
    Edit damage, excuse, nearest;
  } rows[] = {
      {"no-open-slots",
       [](Evidence& end, History&) { get_line(end, 0).migrating = {{7, get_line(end, 2).id}}; },
       [](Evidence& end, History&) { end.task.procedure.interrupted_slots = {{7, 7}}; },
       [](Evidence& end, History&) { end.task.procedure.interrupted_slots = {{8, 8}}; }},
      {"workload-values",
       [](Evidence& end, History&) {
         end.task.workloads.emplace_back().anomalies = {{.property = "workload-values",
                                                         .kind = Violation::Kind::lost_element,
                                                         .key = "b",
                                                         .values = {"v0"}}};
       },
       [](Evidence&, History& history) {
         history.observe_all();
         history.record_deletion("A");
       },
       [](Evidence&, History& history) {
         history.observe_all();
         history.record_deletion("A1");
       }},
      {"replicas-agree", [](Evidence& end, History&) { end.members.nodes[1].in_sync = false; },
       [](Evidence& end, History&) { end.partitioned_nodes = {"A1"}; }, cut_off_b},
      {"failures-detected", flag_b, cut_off_b, change_nothing},
      {"failures-detected", flag_b, pause_b, change_nothing},
      {"failures-detected", flag_b,
       [](Evidence& end, History&) { end.task.delays_messages = true; }, change_nothing},
      {"state-ok", take_a_down, cut_off_b, change_nothing},
      {"state-ok", take_a_down, pause_b,
       [](Evidence& end, History&) { end.members.nodes[1].status = sim::Status::paused; }},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(testing::Message() << "row " << &row - rows);
    EXPECT_TRUE(is_excused(row.property, {row.damage, row.excuse}));
    EXPECT_FALSE(is_excused(row.property, {row.damage, row.nearest}));
  }
}

TEST(MonitorExcuses, OnlyAKeyThatAnUnknownWriteNamesIsNotRead) {
  const scenario::Scenario scenario = make_healthy_cluster();
  for (const std::string written : {"b", "c"}) {
    SimulatedCluster nodes(scenario, {});
    Monitor monitor(nodes, scenario, properties::kServerFuzz, scenario.checks);
    nodes.send("A", {"DEL", "b"});
    monitor.history().values.stop_checking(written, "RENAME");
    EventLoop loop(nodes);
    RoutingClient reader(loop);
    EXPECT_EQ(monitor.read_keys(monitor.observe_end(), reader).failed_reads.empty(),
              written == "b");
  }
}

TEST(MonitorExcuses, CrashDoesNotExcuseASavedKey) {
  scenario::Scenario scenario = make_healthy_cluster();
  scenario.servers.persistence = scenario::Persistence::none;
  for (const bool is_saved : {false, true}) {
    SimulatedCluster nodes(scenario, {});
    History history(nodes, scenario, properties::kServerFuzz, {});
    if (is_saved) history.record_reply({"A", {"SAVE"}, protocol::Reply::ok()});
    nodes.inject({.kind = sim::FaultKind::crash, .actor = "A"});
    const KnownKey key = history.values.keys.find("b").value();
    EXPECT_EQ(history.recorder().rate_loss(key, kKeyExists, {}).excuse.empty(), is_saved);
  }
}

}  // namespace monitor_excuses_test
}  // namespace slotlab::cluster

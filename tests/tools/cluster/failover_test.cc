// Tests failover in a whole cluster in virtual time, in each dialect. Each seed produces different
// latencies.
#include <gmock/gmock.h>
#include <slotlab.h>

#include <algorithm>
#include <map>

#include "models/protocol/dialect.h"
#include "models/protocol/nodes_text.h"
#include "sim/base/text.h"

namespace slotlab {
namespace failover_test {

using testing::HasSubstr;

const std::string kNodes = R"(
servers: {node-timeout-ms: 1000}
cluster:
  A: {epoch: 1, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 3, slots: [10923-16383]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  D: {joined: false, epoch: 0}
)";
const std::string kSlotsOfA = "0-5460";

// A node's line in CLUSTER NODES.
struct Line {
  std::string master, epoch, slots;
  bool replica, pfail, fail, handshake;
};

std::map<std::string, Line> read_view(TestCluster& cluster, const std::string& observer) {
  const std::string text = cluster.run(observer + "> CLUSTER NODES");
  std::map<std::string, Line> view;
  for (const std::string_view line : split(text, '\n')) {
    const protocol::NodeColumns columns = protocol::split_node_line(line);
    if (columns.id.empty()) continue;
    view[std::string(columns.id)] = {.master = std::string(columns.master_id),
                                     .epoch = std::string(columns.epoch),
                                     .slots = std::string(columns.slots),
                                     .replica = columns.has_flag("slave"),
                                     .pfail = columns.has_flag("fail?"),
                                     .fail = columns.has_flag("fail"),
                                     .handshake = columns.has_flag("handshake")};
  }
  return view;
}

void expect_info(TestCluster& cluster, const std::string& observer, const std::string& line) {
  EXPECT_THAT(cluster.run(observer + "> CLUSTER INFO"), HasSubstr(line + "\r\n")) << observer;
}

class FailoverInEachDialect : public testing::TestWithParam<std::tuple<std::string, int>> {
 protected:
  const std::string dialect = std::get<0>(GetParam());
  const std::uint64_t seed = static_cast<std::uint64_t>(std::get<1>(GetParam()));
  TestCluster cluster{{.seed = seed, .dialect = dialect, .scenario = kNodes}};
};
INSTANTIATE_TEST_SUITE_P(Dialects, FailoverInEachDialect,
                         testing::Combine(testing::ValuesIn(protocol::dialect_names()),
                                          testing::Values(1, 2, 3)),
                         [](const auto& each) {
                           std::string name = std::get<0>(each.param);
                           std::ranges::replace_if(
                               name, [](char c) { return c == '-' || c == '.'; }, '_');
                           return name + "_seed_" + std::to_string(std::get<1>(each.param));
                         });

TEST_P(FailoverInEachDialect, PromotesReplicaOfCrashedMaster) {
  cluster.run("crash A forever; advance 29s");
  for (const char* observer : {"B", "C", "A1"}) {
    const auto view = read_view(cluster, observer);
    EXPECT_EQ(view.at("A1").slots, kSlotsOfA) << observer;
    EXPECT_EQ(view.at("A1").epoch, "4") << observer;
    EXPECT_TRUE(view.at("A").fail) << observer;
    expect_info(cluster, observer, "cluster_state:ok");
    expect_info(cluster, observer, "cluster_current_epoch:4");
  }
}

TEST_P(FailoverInEachDialect, RestartedMasterBecomesReplicaOfSuccessor) {
  cluster.run("crash A; advance 10s; restart A; advance 49s");
  cluster.run("await A is replica of A1 within 0s; await A in sync within 0s");
  for (const char* observer : {"A", "B", "C", "A1"}) {
    EXPECT_FALSE(read_view(cluster, observer).at("A").fail) << observer;
    expect_info(cluster, observer, "cluster_state:ok");
  }
}

TEST_P(FailoverInEachDialect, DoesNotPromoteWithoutMajority) {
  cluster.run("crash A forever; crash C forever; advance 59s");
  EXPECT_TRUE(read_view(cluster, "A1").at("A1").replica);
  expect_info(cluster, "B", "cluster_state:fail");
  EXPECT_TRUE(read_view(cluster, "B").at("A").pfail);
  EXPECT_FALSE(read_view(cluster, "B").at("A").fail);
}

TEST_P(FailoverInEachDialect, ManualFailoverSwapsRolesAndUsesOneEpoch) {
  EXPECT_EQ(cluster.run("A1> CLUSTER FAILOVER"), "OK");
  cluster.run("advance 28s");
  for (const char* observer : {"A", "B", "C", "A1"}) {
    const auto view = read_view(cluster, observer);
    EXPECT_EQ(view.at("A").master, "A1") << observer;
    EXPECT_EQ(view.at("A1").epoch, "4") << observer;
    EXPECT_EQ(view.at("A1").slots, kSlotsOfA) << observer;
  }
  // Nothing remains of the manual failover: no node pauses writes, and another one can follow.
  const std::string write = "/&w> SET " + TestCluster::key(7) + " value; advance 10ms; reply &w";
  for (const std::string node : {"A", "B", "C"})
    EXPECT_EQ(cluster.expect_error("try " + node + write), "MOVED 7 A1");
  EXPECT_EQ(cluster.run("A1" + write), "OK");
  cluster.run("A> CLUSTER FAILOVER; await A1 is replica of A within 2s");
}

TEST_P(FailoverInEachDialect, OneMeetIntroducesNodeToWholeCluster) {
  cluster.run("A> CLUSTER MEET D; advance 28s");
  for (const char* observer : {"A", "B", "C", "A1", "B1", "D"}) {
    const auto view = read_view(cluster, observer);
    ASSERT_EQ(view.size(), 6u) << observer;
    EXPECT_FALSE(view.at("D").handshake) << observer;
    EXPECT_EQ(view.at("A").slots, kSlotsOfA) << observer;
    EXPECT_EQ(view.at("A1").master, "A") << observer;
    expect_info(cluster, observer, "cluster_current_epoch:3");
  }
}

TEST_P(FailoverInEachDialect, ResetReplicaBecomesEmptyMaster) {
  cluster.run("A1> CLUSTER RESET; advance 28s");
  // In Valkey 9 the node rejoins, because the peers that still know it repeat the handshake.
  EXPECT_EQ(read_view(cluster, "A1").size(), dialect == "valkey-9" ? 5u : 1u);
  EXPECT_FALSE(read_view(cluster, "A1").at("A1").replica);
  for (const char* observer : {"A", "B", "C", "B1"}) {
    const Line line = read_view(cluster, observer).at("A1");
    EXPECT_FALSE(line.replica) << observer;
    // Redis keeps the master's config epoch that the replica advertised in its headers.
    EXPECT_EQ(line.epoch, dialect.starts_with("valkey") ? "0" : "1") << observer;
  }
}

TEST_P(FailoverInEachDialect, HealthyClusterHasNoSuspicions) {
  cluster.run("advance 60s");
  for (const char* observer : {"A", "B", "C", "A1"}) {
    expect_info(cluster, observer, "cluster_current_epoch:3");
    for (const auto& [subject, line] : read_view(cluster, observer))
      EXPECT_FALSE(line.pfail || line.fail) << observer << " suspects " << subject;
  }
}

}  // namespace failover_test
}  // namespace slotlab

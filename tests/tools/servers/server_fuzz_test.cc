// Tests the parts of `fuzz --server` that need no server binary.
#include <gtest/gtest.h>

#include "models/scenario/load.h"
#include "models/scenario/script.h"
#include "models/scenario/write.h"
#include "tools/cluster/monitor/server_checks.h"
#include "tools/servers/campaign/reduction.h"
#include "tools/servers/campaign/script_generator.h"

namespace slotlab::run {
namespace server_fuzz_test {

using cluster::check_failure_flags;
using cluster::check_shards_reply;
using cluster::check_slots_reply;
using protocol::Reply;

const cluster::ServerBinaries kBinaries = {
    {"", {.cli_path = "cli", .product = "redis", .major = 8, .minor = 8, .dialect = "redis-8"}}};

// A saved failure must repeat, so the file has to describe the same servers and steps.
TEST(ServerFuzz, GeneratedScenariosSurviveSaving) {
  for (std::uint64_t seed = 0; seed < 1000; seed += 13) {
    const scenario::Scenario generated = fuzz::generate_script(seed, kBinaries);
    const std::string text = scenario::to_yaml(generated);
    EXPECT_TRUE(scenario::load_text(text, "saved") == generated) << text;
  }
}

TEST(ServerFuzz, ReductionKeepsNeededStepsAndTheirTimes) {
  scenario::Script script;
  for (int i = 0; i < 20; ++i) {
    script.steps.push_back({scenario::CliAction{{std::to_string(i)}}, sim::milliseconds(1)});
  }
  scenario::Scenario original;
  original.script = std::make_shared<const scenario::Script>(script);
  const auto fails = [&](const SeededScenario& candidate) {
    return std::ranges::count_if(candidate.scenario.script->steps, [&](const scenario::Step& step) {
             const std::string& name = std::get<scenario::CliAction>(step.action).args.front();
             return name == "3" || name == "16";
           }) == 2;
  };
  SeededScenario best{original, 1};
  reduce_scenario(best, /*keeps_script=*/false, fails);
  const std::vector<scenario::Step>& steps = best.scenario.script->steps;
  ASSERT_EQ(steps.size(), 2u);
  EXPECT_EQ(steps[0].after, sim::milliseconds(4));
  EXPECT_EQ(steps[1].after, sim::milliseconds(13));
}

properties::NodeSnapshot make_master_with_replica(const std::string& replica_flags) {
  const std::string a(40, 'a'), b(40, 'b');
  const std::string text = a + " 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-9\n" + b +
                           " 127.0.0.1:3@4 " + replica_flags + " " + a + " 0 0 1 connected\n";
  return {"A", sim::Status::up, properties::LocalView{protocol::parse_nodes_text(text, "").nodes}};
}

Reply make_slots_reply(std::int64_t last) {
  const auto make_node = [](char digit) {
    return Reply::array({Reply::bulk(""), Reply::integer(1), Reply::bulk(std::string(40, digit))});
  };
  return Reply::array(
      {Reply::array({Reply::integer(0), Reply::integer(last), make_node('a'), make_node('b')})});
}

TEST(ServerFuzz, TopologyRepliesMustMatchTheNodeTable) {
  EXPECT_FALSE(check_slots_reply(make_master_with_replica("slave"), make_slots_reply(9)));
  EXPECT_TRUE(check_slots_reply(make_master_with_replica("slave"), make_slots_reply(8)));
  EXPECT_TRUE(check_slots_reply(make_master_with_replica("slave,fail"), make_slots_reply(9)));
  EXPECT_TRUE(check_shards_reply(make_master_with_replica("slave"), Reply::array({})));
}

TEST(ServerFuzz, FailureFlagsMustMatchTheProcesses) {
  const auto check = [](const std::string& flags, sim::Status status) {
    properties::NodeSnapshot replica = make_master_with_replica("slave");
    replica.status = status;
    std::swap(replica.view->nodes[0].myself, replica.view->nodes[1].myself);
    return check_failure_flags({{make_master_with_replica(flags), replica}});
  };
  EXPECT_FALSE(check("slave", sim::Status::up));
  EXPECT_FALSE(check("slave,fail", sim::Status::permanently_down));
  EXPECT_TRUE(check("slave,fail?", sim::Status::permanently_down));
  EXPECT_TRUE(check("slave,fail", sim::Status::up));
  EXPECT_TRUE(check("slave,noaddr", sim::Status::up));
  EXPECT_FALSE(check("slave,noaddr", sim::Status::permanently_down));
}

}  // namespace server_fuzz_test
}  // namespace slotlab::run

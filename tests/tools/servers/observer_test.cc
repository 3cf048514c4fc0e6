// The commands with which a server is inspected.
#include "tools/servers/replay/observer.h"

#include <gtest/gtest.h>

#include "models/protocol/key_slot.h"

namespace slotlab::replay {
namespace observer_test {

TEST(Inspection, ReadsAnAbsentKeyInTheSlotOfEachKey) {
  for (const std::string key : {"a", "{b}1", "a{b", "a{}b", "a}b", ""}) {
    std::vector<Args> sent;
    const auto query = [&](const std::vector<Args>& commands) {
      sent = commands;
      return std::vector<Reply>{};
    };
    inspect_server({.query = query, .name_of = {}, .keys = {key}});
    const Args* exists = find_first_if(sent, [](const Args& each) { return each[0] == "EXISTS"; });
    ASSERT_NE(exists, nullptr);
    EXPECT_NE(exists->back(), key);
    EXPECT_EQ(protocol::key_slot(exists->back()), protocol::key_slot(key)) << key;
  }
}

TEST(Inspection, ComparesTheCounterOfANewTypeOfPacket) {
  const auto query = [](const std::vector<Args>& commands) {
    return map_to_vector(commands, [](const Args& each) {
      if (each != Args{"CLUSTER", "INFO"}) return Reply::bulk("");
      return Reply::bulk(
          "cluster_stats_messages_ping_sent:7\r\ncluster_stats_messages_refusal_sent:2\r\n"
          "cluster_stats_messages_sent:9\r\ncluster_stats_bytes_sent:20304\r\n");
    });
  };
  std::vector<std::string> counters;
  for (const auto& [field, value] : inspect_server({.query = query, .name_of = {}})) {
    if (field.kind == FieldKind::cluster_info) counters.push_back(field.name + " " + value);
  }
  EXPECT_EQ(counters, Args{"CLUSTER INFO: cluster_stats_messages_refusal_sent 2"});
}

}  // namespace observer_test
}  // namespace slotlab::replay

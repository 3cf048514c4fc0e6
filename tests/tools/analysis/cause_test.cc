// Tests the changes and causes that are derived from hand-written views and commands.
#include "tools/analysis/cause/cause.h"

#include <gtest/gtest.h>

#include "models/properties/names.h"

namespace slotlab::cause {
namespace cause_test {

// Two masters without keys, A and B, whose IDs are their names. Only the view of B is known.
class ScriptedHistory : public History {
 public:
  ScriptedHistory() {
    nodes_ = {{.name = "A"}, {.name = "B"}};
    names_by_id_["A"] = "A";
  }

  // B now lists slot 7 under `owner`, which may be empty.
  void show(const std::string& owner, const std::vector<protocol::OpenSlot>& importing = {}) {
    properties::LocalView view;
    for (const Node& node : nodes_) {
      protocol::NodeLine& line = view.nodes.emplace_back();
      line.id = node.name;
      line.master = true;
      line.myself = node.name == "B";
      if (line.myself) line.importing = importing;
      if (node.name == owner) line.slots = {{7, 7}};
    }
    const SharedView before = set_view(nodes_[1], std::make_shared<properties::LocalView>(view));
    if (before) record_differences(nodes_[1], before, {});
  }

 private:
  bool is_complete() const override { return false; }
  const std::vector<std::string>& keys() const override { return keys_; }
  bool is_running(const Node&) const override { return true; }
  sim::Instant now() const override { return {}; }
  std::optional<std::set<std::string>> read_keys(const Node&,
                                                 const std::vector<std::string>&) override {
    return std::nullopt;
  }

  std::vector<std::string> keys_;
};

TEST(CauseHistory, SetslotWithTimeoutAssignsSlot) {
  ScriptedHistory history;
  history.show("A", {{7, "A"}});
  history.record_request("B", {"CLUSTER", "SETSLOT", "7", "NODE", "B", "TIMEOUT", "100"});
  history.show("A");
  EXPECT_EQ(map_to_vector(history.changes(), &Change::kind),
            (std::vector{Kind::request, Kind::gain, Kind::release}));
}

TEST(CauseHistory, BlamesNoCommandForAnotherSlot) {
  ScriptedHistory history;
  history.show("B");
  history.record_request("B", {"CLUSTER", "DELSLOTSRANGE", "5", "9"});
  history.record_request("B", {"CLUSTER", "SETSLOT", "20", "STABLE"});
  history.record_request("B", {"CLUSTER", "DELSLOTS", "1", "30"});
  history.show("");
  const OptionalMatch match =
      explain(history, {.property = properties::kSlotHasOwner, .slots = protocol::SlotRange{7, 7}});
  ASSERT_TRUE(match);
  EXPECT_EQ(resolve_mentions(match->text),
            "DELSLOTSRANGE makes B drop slot 7, and no other node takes it.");
}

}  // namespace cause_test
}  // namespace slotlab::cause

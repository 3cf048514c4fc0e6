// Checks that properties read only the state that they declare. State merging relies on this.
#include <map>

#include "sim/random/random.h"
#include "tests/models/properties/fixture.h"

namespace slotlab::properties {
namespace {

// A mutation that leaves the observed state unchanged must not change the result.
TEST_F(Properties, DependOnlyOnObservedState) {
  sim::Random random = sim::Random(7).stream("states");
  const auto random_node = [&] { return NodeId{static_cast<std::uint8_t>(random.below(3))}; };
  const auto change = [&](NodeState& state) {
    node::DurableState& durable = random.bernoulli(1, 2) ? state.config : state.written;
    const std::size_t slot = random.below(4);
    switch (random.below(9)) {
      case 0:
        durable.owner[slot] = random_node();
        break;
      case 1:
        durable.owner[slot] = kNoNode;
        break;
      case 2:
        durable.nodes[random_node()].config_epoch = random.below(4);
        break;
      case 3: {
        node::NodeRecord& record = durable.nodes[random_node()];
        record.replica = !record.replica;
        break;
      }
      case 4:
        durable.migrating_to[slot] = random_node();
        break;
      case 5:
        durable.importing_from[slot] = random_node();
        break;
      case 6:
        durable.current_epoch = random.below(9);
        break;
      case 7:
        durable.nodes[random_node()].fail = random.bernoulli(1, 2);
        break;
      default:
        state.memory.state_ok = !state.memory.state_ok;
    }
  };
  std::map<std::string, int> unchanged, changed;
  for (int iteration = 0; iteration < 4000; ++iteration) {
    NodeState& state = states[random.below(3)];
    for (Status& status : env_.status) status = static_cast<Status>(random.below(4));
    env_.link_status[random.below(16)] =
        random.bernoulli(1, 2) ? sim::LinkStatus::partitioned : sim::LinkStatus::open;
    make_nodes();
    struct Observation {
      bool holds = false;
      std::string encoding;
    };
    std::vector<Observation> before;
    const auto observe = [&](const sim::Property& property) {
      sim::Encoder out;
      for (std::uint8_t a = 0; a < 3; ++a) property.observe(ActorId{a}, actor(ActorId{a}), out);
      return Observation{property.holds(*this), out.str()};
    };
    std::vector<sim::Property> properties;
    for (const PropertyInfo& entry : registry()) {
      if (entry.observed == ObservedState::all_state) continue;
      properties.push_back(make_invariant(entry.name));
      before.push_back(observe(properties.back()));
    }
    change(state);
    make_nodes();
    for (std::size_t p = 0; p < properties.size(); ++p) {
      const Observation after = observe(properties[p]);
      if (after.encoding != before[p].encoding) {
        ++changed[properties[p].name];
        continue;
      }
      ++unchanged[properties[p].name];
      ASSERT_EQ(after.holds, before[p].holds) << properties[p].name << ", iteration " << iteration;
    }
    // Partitions must not affect a property unless it declares that it observes them.
    for (const sim::Property& property : properties) {
      if (property.observes_partitions) continue;
      const bool holds = property.holds(*this);
      std::swap(env_.link_status[1], env_.link_status[6]);
      EXPECT_EQ(property.holds(*this), holds) << property.name;
      std::swap(env_.link_status[1], env_.link_status[6]);
    }
  }
  EXPECT_GT(unchanged["slot-has-owner"], 500);
  EXPECT_GT(changed["slot-has-owner"], 500);
  EXPECT_GT(unchanged["partitioned"], 3900);
}

}  // namespace
}  // namespace slotlab::properties

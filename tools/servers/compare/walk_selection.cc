// Selects the random walks of a comparison. Of the walks with the seeds 1 to 20, it takes the two
// that exercise the most behaviour of a node that the other runs do not.
#include <algorithm>
#include <numeric>
#include <tuple>
#include <typeinfo>
#include <utility>

#include "models/protocol/packet.h"
#include "sim/base/text.h"
#include "tools/servers/compare/suite.h"
#include "tools/servers/replay/model_executor.h"

namespace slotlab::compare {
namespace {

constexpr std::size_t kCandidateWalks = 20;
constexpr std::size_t kSelectedWalks = 2;

// Returns one character per member of State: 'x' if the member has changed, and '.' if not.
template <class State>
std::string mark_changes(const State& before, const State& after) {
  const auto left = before.members(), right = after.members();  // tuples of references
  return [&]<std::size_t... Index>(std::index_sequence<Index...>) {
    return std::string{(std::get<Index>(left) == std::get<Index>(right) ? '.' : 'x')...};
  }(std::make_index_sequence<std::tuple_size_v<decltype(left)>>());
}

std::string classify_message(const sim::MessagePtr& message) {
  if (message == nullptr) return {};
  if (const auto* packet = replay::message_as<protocol::Packet>(message)) {
    return std::string(protocol::packet_name(packet->header.type));
  }
  if (const auto* command = replay::message_as<protocol::Command>(message)) {
    return classify_command(command->args);
  }
  const sim::Message& object = *message;
  return typeid(object).name();
}

// What tells calls of a node's handlers apart: the kind of call, its step or message, whether the
// node is a replica, the members of the state that change, and the kinds of output.
using CallSignature = std::tuple<replay::Activation::Kind, node::StepKind, std::string, bool,
                                 std::string, std::set<std::string>>;

std::set<CallSignature> list_transitions(const ReplayedRun& run) {
  replay::ModelExecutor model(run.system());
  std::set<CallSignature> transitions;
  for (const sim::Action action : run.actions()) {
    for (const replay::Activation& each : model.take(action)) {
      const node::NodeState &before = each.before, &after = each.after;
      std::set<std::string> outputs;
      for (const sim::Output& sent : each.outputs) outputs.insert(classify_message(sent.message));
      const std::string changes = mark_changes(before.config, after.config) +
                                  mark_changes(before.memory, after.memory) +
                                  mark_changes(before, after);
      transitions.emplace(each.kind, node::step_kind(each.step), classify_message(each.message),
                          replay::find_own_record(before).replica, changes, outputs);
    }
  }
  return transitions;
}

}  // namespace

std::vector<std::uint64_t> select_walks(const SuiteOptions& options,
                                        const std::vector<TestCasePtr>& others) {
  if (options.only.starts_with("walk/")) {
    const auto seed = read_number<std::uint64_t>(options.only.substr(options.only.find('/') + 1));
    return seed ? std::vector{*seed} : std::vector<std::uint64_t>();
  }
  if (!options.selects("walk")) return {};
  std::vector<std::uint64_t> seeds(options.walks.value_or(kCandidateWalks));
  std::iota(seeds.begin(), seeds.end(), options.seed);
  if (options.walks) return seeds;
  // A greedy set cover: each selected walk has the most transitions that no earlier run has.
  std::map<std::uint64_t, std::set<CallSignature>> uncovered;  // by seed
  for (const std::uint64_t seed : seeds) {
    uncovered[seed] = list_transitions(ReplayedRun(seed, options.dialect));
  }
  const auto cover = [&](const std::set<CallSignature>& transitions) {
    for (auto& entry : uncovered) {
      std::erase_if(entry.second, [&](const auto& each) { return transitions.contains(each); });
    }
  };
  for (const TestCasePtr& run : others) {
    cover(list_transitions(dynamic_cast<const ReplayedRun&>(*run)));
  }
  std::vector<std::uint64_t> selected;
  while (selected.size() < kSelectedWalks) {
    const auto best = uncovered.extract(std::ranges::max_element(
        uncovered, {}, [](const auto& entry) { return entry.second.size(); }));
    selected.push_back(best.key());
    cover(best.mapped());
  }
  return selected;
}

}  // namespace slotlab::compare

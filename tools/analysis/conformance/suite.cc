#include "tools/analysis/conformance/suite.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "models/protocol/server_text.h"
#include "models/scenario/build.h"
#include "sim/base/text.h"

namespace slotlab::conformance {
namespace {

constexpr std::size_t kCandidateWalks = 80;
constexpr std::size_t kSelectedWalks = 12;

void describe_view(const scenario::ViewSpec& view, std::vector<std::string>& parts) {
  const auto add_slots = [&](const auto& entries, const char* relation) {
    for (const scenario::ViewSpec::SlotEntry& entry : entries) {
      parts.push_back(fmt::format("has {} {} {}", protocol::format_slot_range(entry.slots.value),
                                  relation, entry.node.empty() ? "no node" : entry.node));
    }
  };
  const auto add_nodes = [&](const std::vector<std::string>& nodes, const char* text) {
    if (!nodes.empty()) parts.push_back(fmt::format("{} {}", text, fmt::join(nodes, " ")));
  };
  add_slots(view.owners, "assigned to");
  add_slots(view.migrating, "migrating to");
  add_slots(view.importing, "importing from");
  if (view.current_epoch) parts.push_back(fmt::format("current epoch {}", *view.current_epoch));
  for (const auto& [node, epoch] : view.epochs) {
    parts.push_back(fmt::format("has config epoch {} for {}", epoch, node));
  }
  for (const auto& [node, master] : view.replicas) {
    parts.push_back(
        fmt::format("takes {} for a replica of {}", node, master.empty() ? "no node" : master));
  }
  add_nodes(view.masters, "lists as master");
  add_nodes(view.suspects, "suspects");
  add_nodes(view.failed, "has flagged FAIL");
  add_nodes(view.unknown, "does not know");
}

}  // namespace

bool SuiteOptions::selects(const std::string& name) const {
  return only.empty() || name == only || name.starts_with(only + "/");
}

std::vector<TestRunPtr> make_probe_runs(const SuiteOptions& options, const std::string& suffix) {
  std::vector<TestRunPtr> runs;
  for (const Probe& probe : list_probes()) {
    const std::string name = fmt::format("probe/{}{}", rule_name(probe.rule), suffix);
    if (!options.selects(name)) continue;
    runs.push_back(std::make_shared<ReplayedRun>(
        name, options.dialect, load_script_cluster(probe.scenario), split_script(probe.events)));
  }
  return runs;
}

std::vector<TestRunPtr> make_directed_runs(const SuiteOptions& options) {
  constexpr std::uint8_t kMaxRepeats = 8;
  std::vector<TestRunPtr> runs;
  for (const SuiteEntry& entry : list_directed_runs()) {
    const std::string name = "directed/" + entry.name;
    if (!options.selects(name)) continue;
    scenario::Scenario cluster = load_script_cluster(entry.cluster);
    scenario::FaultSpec& crash = cluster.faults.emplace_back();
    crash.any = true;
    crash.max_count = kMaxRepeats;
    cluster.servers.max_elections = kMaxRepeats;
    cluster.servers.max_false_suspicions = kMaxRepeats;
    cluster.servers.max_migrate_timeouts = kMaxRepeats;
    runs.push_back(std::make_shared<ReplayedRun>(name, options.dialect, std::move(cluster),
                                                 split_script(entry.events)));
  }
  return runs;
}

std::vector<TestRunPtr> make_timed_runs(const SuiteOptions& options) {
  std::vector<TestRunPtr> runs;
  const auto add = [&](const std::string& group, Transcript transcript) {
    const std::string name = group + "/" + transcript.name;
    if (!options.selects(name)) return;
    const auto similar = std::find_if(runs.rbegin(), runs.rend(), [&](const TestRunPtr& run) {
      return run->scenario() == transcript.cluster;
    });
    runs.insert(similar == runs.rend() ? runs.end() : similar.base(),
                make_timed_run(name, options.dialect, std::move(transcript)));
  };
  for (const SuiteEntry& entry : list_timed_runs()) {
    if (options.has_only_binaries) add("timed", make_timed_transcript(entry));
  }
  if (!options.only.empty() && !options.only.starts_with("transcript")) return runs;
  for (const char* text : list_builtin_transcripts()) {
    add("transcript", parse_transcript(text, "built-in transcript"));
  }
  return runs;
}

std::vector<std::uint64_t> select_walks(const SuiteOptions& options,
                                        const std::vector<TestRunPtr>& others) {
  if (options.only.starts_with("walk/")) {
    const auto seed = read_number<std::uint64_t>(options.only.substr(5));
    return seed ? std::vector{*seed} : std::vector<std::uint64_t>();
  }
  if (!options.selects("walk")) return {};
  std::vector<std::uint64_t> seeds(options.walks.value_or(kCandidateWalks));
  std::iota(seeds.begin(), seeds.end(), options.seed);
  if (options.walks) return seeds;
  std::map<std::uint64_t, std::set<std::string>> uncovered;
  for (const std::uint64_t seed : std::exchange(seeds, {})) {
    uncovered[seed] = ReplayedRun(seed, options.dialect).list_transitions();
  }
  const auto cover = [&](const std::set<std::string>& transitions) {
    for (auto& entry : uncovered) {
      std::erase_if(entry.second, [&](const auto& each) { return transitions.contains(each); });
    }
  };
  for (const TestRunPtr& run : others) {
    cover(dynamic_cast<const ReplayedRun&>(*run).list_transitions());
  }
  while (seeds.size() < kSelectedWalks) {
    const auto best = uncovered.extract(std::ranges::max_element(
        uncovered, {}, [](const auto& entry) { return entry.second.size(); }));
    seeds.push_back(best.key());
    cover(best.mapped());
  }
  return seeds;
}

std::vector<std::string> describe_cluster(const scenario::Scenario& scenario) {
  std::vector<std::string> lines;
  const auto anchors = scenario::anchor_slots(scenario);
  for (const scenario::NodeSpec& node : scenario.nodes) {
    std::vector<std::string> slots, keys;
    for (const auto& range : node.slots) slots.push_back(protocol::format_slot_range(range.value));
    for (const auto& [owner, slot] : anchors) {
      if (owner == node.name.value) slots.push_back(std::to_string(slot));
    }
    for (const scenario::KeysInSlot& slot : node.keys) {
      for (const auto& key : slot.names) keys.push_back(key.value);
    }
    std::vector<std::string> parts = {
        node.replica_of ? "replica of " + node.replica_of->value
                        : "master of " + (slots.empty() ? "no slots" : join_with_spaces(slots))};
    if (node.epoch) parts.push_back(fmt::format("config epoch {}", node.epoch->value));
    if (!keys.empty()) parts.push_back("keys " + join_with_spaces(keys));
    if (node.no_failover) parts.emplace_back("cluster-replica-no-failover");
    for (const scenario::ViewSpec& view : scenario.views) {
      if (view.node.value == node.name.value) describe_view(view, parts);
    }
    lines.push_back(fmt::format("{}: {}", node.name.value, fmt::join(parts, ", ")));
  }
  if (!scenario.servers.allow_replica_migration) {
    lines.emplace_back("cluster-allow-replica-migration no");
  }
  return lines;
}

}  // namespace slotlab::conformance

#include "tools/analysis/conformance/walks.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <tuple>

#include "sim/base/text.h"
#include "sim/drive/run.h"
#include "sim/explain/shrink.h"
#include "sim/os/pinned_workers.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/conformance/walk_generator.h"

namespace slotlab::conformance {
namespace {

using replay::ReplayResult;
using replay::ReplayStatus;

// Equal for the walks of one Mismatch.
struct Signature {
  ReplayStatus status;
  std::string event_kind, subject;
  auto operator<=>(const Signature&) const = default;
};

Signature make_signature(const Walk& walk, const ReplayResult& replay) {
  const std::string& text =
      replay.status == ReplayStatus::diverged ? replay.difference.field : replay.reason;
  std::vector<std::string> words;  // without nodes, slots and keys
  for (const std::string_view word : split_whitespace(text)) {
    const bool is_node = walk.target.scenario->node(std::string(word)) != nullptr;
    if (!is_node && word.find_first_of("0123456789") == word.npos) words.emplace_back(word);
  }
  const char* outside = replay.event == 0 ? "start" : "end";
  const bool is_inside = replay.event > 0 && replay.event <= replay.run_length;
  return {replay.status, is_inside ? classify_event(replay.label.id) : outside,
          join_with_spaces(words)};
}

class WalkTester {
 public:
  WalkTester(const cluster::ServerBinary& binary, const WalkOptions& options,
             const AnalysisContext& context)
      : binary_(binary), options_(options), context_(context) {}

  WalkReport run() {
    run_tasks(options_.count, "walk", [&](std::size_t i) { test(options_.first_seed + i); });
    for (auto& [signature, mismatch] : mismatches_) {
      std::ranges::sort(mismatch.seeds);
      report_.mismatches.push_back(std::move(mismatch));
    }
    std::ranges::stable_sort(report_.mismatches, std::greater(),
                             [](const Mismatch& each) { return each.seeds.size(); });
    report_.interrupted = report_.agreed + report_.diverged + report_.inconclusive < options_.count;
    run_tasks(report_.mismatches.size(), "shrinking mismatch",
              [&](std::size_t i) { shrink(report_.mismatches[i]); });
    return std::move(report_);
  }

 private:
  bool is_interrupted() const { return options_.interrupt != nullptr && *options_.interrupt; }

  void run_tasks(std::size_t count, const char* noun,
                 const std::function<void(std::size_t)>& task) {
    std::atomic<std::size_t> next = 0;
    os::run_pinned_workers(options_.jobs, [&](unsigned) {
      for (std::size_t i = next++; i < count; i = next++) {
        task(i);
        const std::lock_guard guard(mutex_);
        context_.on_progress(fmt::format("{} {} of {}", noun, i + 1, count));
      }
    });
  }

  ReplayResult replay(const Walk& walk, std::span<const sim::Action> actions) const {
    return replay::replay_on_servers(*walk.target.scenario, *walk.target.system, actions, binary_,
                                     {.interrupt = options_.interrupt});
  }

  void test(std::uint64_t seed) {
    if (is_interrupted()) return;
    const Walk walk = generate_walk(seed, options_.dialect, options_.events);
    const ReplayResult result = replay(walk, walk.actions);
    if (is_interrupted()) return;
    const std::lock_guard guard(mutex_);
    report_.states += result.states;
    report_.replies += result.replies;
    report_.packets += result.packets;
    report_.uncompared_replies.insert(result.uncompared_replies.begin(),
                                      result.uncompared_replies.end());
    const bool agrees = result.status == ReplayStatus::confirmed;
    for (std::size_t i = 0; i < walk.kinds.size() && (agrees || i + 1 < result.event); ++i) {
      ++report_.event_kinds[walk.kinds[i]];
    }
    if (agrees) {
      ++report_.agreed;
      return;
    }
    ++(result.status == ReplayStatus::diverged ? report_.diverged : report_.inconclusive);
    const Signature signature = make_signature(walk, result);
    Mismatch& mismatch = mismatches_[signature];
    if (mismatch.seeds.empty() ||
        std::tie(result.event, seed) < std::tie(mismatch.replay.event, mismatch.seed)) {
      mismatch = {signature.event_kind, signature.subject, mismatch.seeds, seed, {}, result};
    }
    mismatch.seeds.push_back(seed);
  }

  // Removes events while the replay fails with the same signature, and sets the trace.
  void shrink(Mismatch& mismatch) const {
    const Walk walk = generate_walk(mismatch.seed, options_.dialect,
                                    std::min(mismatch.replay.event, options_.events));
    const Signature signature = make_signature(walk, mismatch.replay);
    mismatch.replay.run_length = walk.actions.size();
    std::set<std::vector<sim::Action>> replayed;
    const auto fails_alike = [&](const sim::Run& run) {
      // Most candidates lose the failing event, which is cheaper to see than a replay.
      const bool has_event =
          signature.event_kind == "end" || std::ranges::count(run.actions, walk.actions.back()) > 0;
      if (!has_event || replayed.size() == options_.shrink_replays || is_interrupted() ||
          !replayed.insert(run.actions).second) {
        return false;
      }
      ReplayResult result = replay(walk, run.actions);
      if (make_signature(walk, result) != signature) return false;
      mismatch.replay = std::move(result);
      return true;
    };
    // Every run violates this invariant, so only the replay decides.
    const sim::SystemSpace space(
        walk.target.system,
        {{.name = "false", .holds = [](const sim::SystemView&) { return false; }, .then = {}}},
        {.drop_inert = false});
    const sim::Run shrunk =
        sim::shrink(space, {.actions = walk.actions},
                    {.system = walk.target.system.get(), .accept = fails_alike});
    sim::World world(walk.target.system);
    mismatch.trace = make_empty_trace(walk.target, "random");
    mismatch.trace.seed = mismatch.seed;
    for (const sim::RunStep& step : sim::execute_actions(world, shrunk.actions)) {
      mismatch.trace.events.push_back(sim::make_trace_event(step.event.label));
    }
  }

  const cluster::ServerBinary& binary_;
  const WalkOptions& options_;
  const AnalysisContext& context_;
  std::mutex mutex_;  // guards the progress callback and the members below
  WalkReport report_;
  std::map<Signature, Mismatch> mismatches_;
};

}  // namespace

Status WalkReport::status() const {
  if (diverged > 0) return Status::failed;
  return interrupted || inconclusive > 0 ? Status::inconclusive : Status::passed;
}

WalkReport replay_walks(const cluster::ServerBinary& binary, const WalkOptions& options,
                        const AnalysisContext& context) {
  return WalkTester(binary, options, context).run();
}

}  // namespace slotlab::conformance

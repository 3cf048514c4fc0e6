#include "tools/analysis/replay/confirmation.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/os/pinned_workers.h"
#include "sim/shrink.h"
#include "tools/analysis/check/trace_replay.h"

namespace slotlab::replay {
namespace {

Confirmation confirm_run(const CheckTarget& target, const sim::Run& run,
                         const cluster::ServerBinary& binary, const ReplayOptions& options) {
  if (options.stop_at && *options.stop_at > run.actions.size()) {
    throw InputError(fmt::format("cannot stop at event {}: the run has {}", *options.stop_at,
                                 format_count(run.actions.size(), "event")));
  }
  Confirmation result{.property = {}, .has_cycle = run.cycle_start < run.actions.size()};
  // A pinned worker keeps the replay and its servers on one core, which is faster.
  os::run_pinned_workers(1, [&](unsigned) {
    result.replay =
        replay_on_servers(*target.scenario, *target.system, run.actions, binary, options);
  });
  return result;
}

// Returns the property that the trace declares, or else the first one that it violates.
std::optional<std::size_t> find_trace_property(const sim::Space& space, const sim::Run& run,
                                               const sim::Trace& trace, const std::string& path) {
  if (!trace.property.empty()) return find_property_index(space, trace.property, path);
  for (std::size_t i = 0; i < space.property_count(); ++i) {
    if (sim::extract_counterexample(space, run, i)) return i;
  }
  return std::nullopt;
}

}  // namespace

void require_replayable(const CheckTarget& target) {
  if (!target.scenario) {
    throw InputError(fmt::format("{}: a textbook model cannot run on a server", target.name));
  }
  const auto reject_unless_default = [&](const Sourced<std::string>& binary) {
    if (binary.value.empty() || binary.value == "default") return;
    throw InputError(target.name, binary.at,
                     "the model does not know the version of this binary; give the node a "
                     "'dialect' and 'upgrade', or use 'slotlab fuzz --server'");
  };
  for (const scenario::NodeSpec& node : target.scenario->nodes) {
    if (node.dialect.value.empty()) reject_unless_default(node.binary);
  }
  for (const auto& fault : target.scenario->faults) reject_unless_default(fault.restart_binary);
}

std::vector<Confirmation> confirm_counterexamples(const CheckTarget& target,
                                                  const CheckResult& result,
                                                  const cluster::ServerBinary& binary,
                                                  const ReplayOptions& options) {
  require_replayable(target);
  const std::optional<std::size_t> reported = find_reported_property(result);  // its run is shown
  if (options.stop_at && !reported) {
    throw InputError(
        fmt::format("cannot stop at event {}: there is no counterexample", *options.stop_at));
  }
  std::vector<Confirmation> confirmations;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    const sim::PropertyResult& property = result.search.properties[i];
    const bool is_violated = property.verdict == sim::Verdict::violated;
    if (!property.run || (!is_violated && i != reported)) continue;
    ReplayOptions run_options = options;
    if (i != reported) run_options.stop_at.reset();
    confirmations.push_back(
        confirm_run(find_run_target(target, result, i), *property.run, binary, run_options));
    confirmations.back().property = property.name;
    confirmations.back().is_counterexample = is_violated;
  }
  return confirmations;
}

TraceConfirmation confirm_trace(const CheckTarget& target, const sim::Trace& trace,
                                const std::string& path, const cluster::ServerBinary& binary,
                                const ReplayOptions& options) {
  require_replayable(target);
  const std::unique_ptr<sim::Space> space = target.full_space();  // without reductions
  const sim::Run run = resolve_trace_actions(*space, trace, path);
  const std::optional<std::size_t> property = find_trace_property(*space, run, trace, path);
  const bool is_counterexample =  // the run of a `sometimes` property is a witness
      property && target.properties[*property].modality != sim::Modality::sometimes;
  // Called only for its check: it throws if the run does not violate the property.
  if (is_counterexample) find_violated_property(*space, run, trace, path);
  TraceConfirmation result{confirm_run(target, run, binary, options)};
  if (!is_counterexample) return result;
  result.confirmation.property = space->property_name(*property);
  result.confirmation.is_counterexample = true;
  result.as_expected =
      target.has_expectations && target.expected[*property] == sim::Verdict::violated;
  return result;
}

}  // namespace slotlab::replay

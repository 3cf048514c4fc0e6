#include "tools/analysis/check/stages.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/node.h"
#include "models/scenario/default_checks.h"
#include "sim/base/input_error.h"
#include "tools/analysis/check/classifier.h"

namespace slotlab {
namespace {

// The default state limit of the exhaustive search in a staged check with has_deep_failover().
constexpr std::uint64_t kLastStageStatesWithFailover = 2'000'000;
// Transitions per state of an explicit state limit: for the levels, and for levels plus walks.
constexpr std::uint64_t kLevelWorkPerState = 2, kTotalWorkPerState = 10;

// Encodes a node's view of the slot owners, the roles and the masters' config epochs. The guided
// walks look for new ways in which two such views disagree.
std::string encode_node_view(const sim::Actor& actor) {
  const auto& config = static_cast<const node::Node&>(actor).state().config;
  sim::Encoder out;
  sim::encode(out, config.owner);
  for (const auto& [id, record] : config.nodes) {
    sim::encode(out, record.replica);
    if (!record.replica) sim::encode(out, record.config_epoch);
  }
  return out.str();
}

}  // namespace

sim::BoundedOptions make_bounded_options(const sim::ExploreOptions& options,
                                         const AnalysisContext& context) {
  return {.max_states = options.max_states,
          .max_depth = options.max_depth,
          .shrinks_counterexamples = false,  // check_target() shrinks the worst one
          .threads = options.threads,
          .budget = options.budget,
          .communicator = options.communicator,
          .progress = context.on_progress};
}

std::optional<sim::Severity> choose_stop_severity(const CheckTarget& target) {
  if (!target.scenario || !scenario::has_default_checks(*target.scenario)) return std::nullopt;
  return sim::Severity::permanent;
}

bool has_deep_failover(const CheckTarget& target) {
  constexpr std::size_t kMinNodes = 5;
  return scenario::has_failure_detection(*target.scenario) &&
         target.scenario->nodes.size() >= kMinNodes;
}

sim::BoundedModel make_bounded_model(const CheckTarget& target) {
  const auto make_classifier = [&target]() -> sim::RunClassifier {
    return [classifier = std::make_shared<Classifier>(target)](const sim::Property& property,
                                                               const sim::Run& run) {
      return classifier->classify(property, run).value_or(Classification{}).severity;
    };
  };
  return {target.system, target.properties, target.roles->nodes, encode_node_view, make_classifier};
}

void limit_by_states(std::uint64_t max_states, sim::BoundedOptions& options) {
  options.max_states = std::min(max_states, UINT64_MAX / kTotalWorkPerState);
  options.max_level_work = kLevelWorkPerState * options.max_states;
  options.max_total_work = kTotalWorkPerState * options.max_states;
}

bool uses_stages(const CheckTarget& target, const SearchOptions& options) {
  return options.allow_bounded && target.scenario && target.search == SearchKind::exact &&
         !find_requested_delays(target, options);
}

std::uint64_t choose_default_max_states(const CheckTarget& target, const SearchOptions& options) {
  if (uses_stages(target, options) && has_deep_failover(target))
    return kLastStageStatesWithFailover;
  const sim::Budget& budget = options.budget;
  const bool has_limit = options.max_states || options.max_depth || budget.max_memory_bytes != 0 ||
                         budget.max_seconds > 0;
  return has_limit || target.system == nullptr ? UINT64_MAX : kDefaultMaxStates;
}

std::optional<std::uint32_t> find_requested_delays(const CheckTarget& target,
                                                   const SearchOptions& options) {
  if (!options.allow_bounded) return std::nullopt;
  if (!target.scenario) {
    if (!options.max_delays) return std::nullopt;
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  return options.max_delays ? options.max_delays : target.scenario->max_delays;
}

}  // namespace slotlab

#include "tests/properties/property_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <set>

#include "sim/base/assert.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/search/engines.h"

namespace slotlab::generators {
namespace {

// The target checks the property, and has two goals that tell what has occurred in a run.
CheckTarget make_case_target(const ClusterProperty& property, const ClusterCase& cluster) {
  const std::string checks = fmt::format(
      "check: {{{0}: [{1}], sometimes: [promoted, epoch-collision]}}\n"
      "expect: {{{1}: holds, promoted: reached, epoch-collision: reached}}\n",
      property.modality, property.name);
  return parse_target("generated", format_scenario(cluster) + checks, {}, {});
}

std::size_t find_property_index(const sim::BoundedModel& model, const std::string& name) {
  const auto at = std::ranges::find(model.properties, name, &sim::Property::name);
  SIM_ASSERT(at != model.properties.end());
  return static_cast<std::size_t>(at - model.properties.begin());
}

// Writes a scenario on which `slotlab check` fails if it finds the violation, and returns its path.
std::string save_failed_case(const ClusterProperty& property, const ClusterCase& cluster) {
  const std::string path = fmt::format("build/{}-failure.yaml", property.name);
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path) << format_scenario(cluster)
                      << (property.permits_delays(cluster) ? "" : "max-delays: 0\n")
                      << fmt::format("check: {{{0}: [{1}]}}\nexpect: {{{1}: holds}}\n",
                                     property.modality, property.name);
  return path;
}

}  // namespace

CaseResult search_case(const ClusterProperty& property, const ClusterCase& cluster, bool explains) {
  const CheckTarget target = make_case_target(property, cluster);
  sim::BoundedModel model = make_bounded_model(target);
  model.make_classifier = nullptr;
  model.history.reset();
  CaseResult result;
  // The goals are only observed, because the search would spend its time on their witnesses.
  const auto observe = [&](const std::string& goal, bool& is_reached) {
    sim::Predicate& predicate = model.properties[find_property_index(model, goal)].holds;
    predicate = [&is_reached, holds = predicate](const sim::SystemView& view) {
      is_reached = is_reached || holds(view);
      return false;
    };
  };
  observe("promoted", result.has_failover);
  observe("epoch-collision", result.has_equal_epochs);
  const sim::BoundedResult found =
      sim::search_bounded(model, {.max_delays = 0,
                                  .max_total_work = UINT64_MAX,
                                  .max_walks = property.permits_delays(cluster) ? 100u : 0u,
                                  .settles_every_walk = true,
                                  .stop_at = sim::Severity::transient,
                                  .shrinks_counterexamples = explains});
  const sim::PropertyResult& checked =
      found.search.properties.at(find_property_index(model, property.name));
  result.verdict = checked.verdict;
  result.has_delay = found.summary.walks > 0;
  if (explains && checked.run) {
    result.counterexample = format_timeline(make_timeline(target.system, *checked.run));
  }
  return result;
}

testing::AssertionResult CaseSummary::has_share(int count, double share) const {
  if (cdf(boost::math::binomial(cases, share), count) >= 1e-7) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "only " << count << " of " << cases << " cases";
}

CaseSummary check_property(const ClusterProperty& property, const rc::Gen<ClusterCase>& cases,
                           CaseEngine engine) {
  CaseSummary summary;
  std::optional<ClusterCase> smallest;
  std::set<std::size_t> dialects;
  int five_masters = 0, two_replicas = 0;
  const bool holds = rc::check([&] {
    const ClusterCase cluster = *cases;
    const CaseResult result = engine(property, cluster, /*explains=*/false);
    if (result.verdict != sim::Verdict::bounded) {
      smallest = cluster;
      RC_FAIL(property.name +
              (result.verdict == sim::Verdict::violated ? " is violated" : " is inconclusive"));
    }
    ++summary.cases;
    summary.failovers += result.has_failover;
    summary.delays += result.has_delay;
    summary.equal_epochs += result.has_equal_epochs;
    summary.moved_slots += result.has_moved_slot;
    for (const std::size_t step : result.steps_before_faults) ++summary.faults_after_step.at(step);
    dialects.insert(cluster.dialect);
    five_masters += cluster.masters == 5;
    two_replicas += std::ranges::any_of(cluster.replicas, [&](std::size_t master) {
      return std::ranges::count(cluster.replicas, master) > 1;
    });
  });
  if (smallest) {
    const std::string path = save_failed_case(property, *smallest);
    summary.holds = testing::AssertionFailure()
                    << "\n"
                    << engine(property, *smallest, /*explains=*/true).counterexample
                    << "To search this case: slotlab check " << path << "\n";
  } else if (!holds) {
    summary.holds = testing::AssertionFailure() << "RapidCheck has stopped; see its message above";
  }
  summary.statistics = fmt::format(
      "{} cases of {} server versions.\n"
      "{} had a failover, {} a delay, and {} two masters with equal config epochs.\n"
      "{} had five masters, and {} a master with several replicas.\n",
      summary.cases, dialects.size(), summary.failovers, summary.delays, summary.equal_epochs,
      five_masters, two_replicas);
  if (summary.moved_slots > 0) {
    summary.statistics +=
        fmt::format("{} moved a slot. Faults after steps 0 to 6: {}.\n", summary.moved_slots,
                    fmt::join(summary.faults_after_step, ", "));
  }
  return summary;
}

std::optional<ClusterCase> refute_property(
    const ClusterProperty& property, const rc::Gen<ClusterCase>& cases, CaseEngine engine,
    const std::function<bool(const ClusterCase&)>& is_candidate) {
  std::optional<ClusterCase> smallest;
  std::map<std::string, sim::Verdict> verdicts;  // shrinking repeats many cases
  const auto claim = [&] {
    const ClusterCase cluster = *cases;
    if (!is_candidate(cluster)) return true;
    const std::string text = rc::toString(cluster);
    if (!verdicts.contains(text)) {
      verdicts[text] = engine(property, cluster, /*explains=*/false).verdict;
    }
    if (verdicts[text] == sim::Verdict::violated) smallest = cluster;
    return verdicts[text] != sim::Verdict::violated;
  };
  rc::detail::TestParams parameters = rc::detail::configuration().testParams;
  // The rarest refutation needs a few hundred cases. False alarm, at one in 3,000: below 1e-7.
  parameters.maxSuccess = 50'000;
  rc::detail::checkTestable(claim, rc::detail::TestMetadata{}, parameters);
  if (smallest) std::cout << "Refuted by:\n" << *smallest;
  return smallest;
}

}  // namespace slotlab::generators

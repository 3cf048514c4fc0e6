// Scenarios are searched in parallel batches, and their results are merged in seed order.
#include "models/analysis/fuzz/scenario_fuzzer.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/base/quantities.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kSituationsAtOnce = 16;  // Scenarios searched between two budget checks.
constexpr std::size_t kHarmsMax = 4;
constexpr std::uint64_t kRunsOfKnown = 128;

struct Looked {
  std::vector<Harm> harms;  // The smallest counterexample for each distinct signature.
  std::uint64_t runs = 0, events = 0, faults = 0;
  Situation situation;
  bool complete = false;  // Incomplete results are discarded.
};

void add_harm(Harm harm, std::vector<Harm>& harms) {
  const auto same = std::ranges::find(harms, harm.reasons, &Harm::reasons);
  if (same == harms.end()) {
    harms.push_back(std::move(harm));
  } else if (harm.cost < same->cost) {
    *same = std::move(harm);
  }
}

// Continues after a violation, because later seeds may reveal other causes.
void look_into(const Subject& subject, std::uint64_t runs, const SurveyOptions& options,
               Looked& looked) {
  ProgressLine silent(false);
  SeedOptions seeds{.first_seed = 1, .seeds = runs, .steps = options.steps, .property = {}};
  for (std::size_t found = 0; seeds.seeds > 0 && found < kHarmsMax; ++found) {
    const Hunt hunt = cli::hunt(subject, seeds, options.budget, silent);
    looked.runs += hunt.seeds;
    looked.events += hunt.events;
    for (const Hunt::FaultCount& count : hunt.faults) looked.faults += count.fired;
    seeds.first_seed += hunt.seeds;
    seeds.seeds -= hunt.seeds;
    if (!hunt.found) return;
    add_harm(harm_of(subject, *hunt.found, options.budget), looked.harms);
  }
}

Looked look_into(const Situation& situation, const SurveyOptions& options) {
  Looked looked;
  looked.situation = situation;
  const Subject subject = scenario_subject("generated", scenario_text(situation, options.dialect),
                                           std::nullopt, SearchKind::exact);
  look_into(subject, options.runs, options, looked);
  return looked;
}

// Adds a fault only if the fault-free runs pass, since their violations would hide those that need
// the fault. The stream names are part of the seed: changing them changes every scenario.
Looked look_at_drawn(std::uint64_t seed, const protocol::Dialect& dialect,
                     const SurveyOptions& options) {
  const sim::Random random(seed);
  Situation situation = draw_situation(random.stream("situation"), dialect);
  Looked looked = look_into(situation, options);
  if (!looked.harms.empty()) return looked;
  situation.fault = draw_fault(random.stream("fault"));
  Looked with_fault = look_into(situation, options);
  with_fault.runs += looked.runs;
  with_fault.events += looked.events;
  return with_fault;
}

// Returns the YAML of `file` with the checks of a generated scenario, so that the same failure has
// the same signature in both.
std::string with_our_checks(const std::string& file, const std::string& dialect) {
  scenario::Scenario scenario = scenario::load_text(scenario::read_file(file), file);
  const scenario::Scenario ours =
      scenario::load_text(scenario_text({.procedures = {{.from = "A", .to = "B"}},
                                         .client = !scenario.clients.sessions.empty(),
                                         .fault = {}},
                                        dialect),
                          "generated");
  scenario.checks = ours.checks;
  scenario.expects = ours.expects;
  scenario.dialects = ours.dialects;
  return scenario::to_yaml(scenario);
}

using Reasons = std::set<std::string>;
// Maps a signature to the file that reproduces it.
using KnownCauses = std::map<Reasons, std::string>;

KnownCauses causes_of_known(const SurveyOptions& options, ProgressLine& line) {
  KnownCauses known;
  for (const std::string& file : options.known) {
    line.show_text("analyzing " + file);
    const Subject subject = scenario_subject(file, with_our_checks(file, options.dialect),
                                             std::nullopt, SearchKind::exact);
    Looked looked;
    look_into(subject, kRunsOfKnown, options, looked);
    for (const Harm& harm : looked.harms) known.emplace(harm.reasons, file);
  }
  return known;
}

// Removes the actors that take no part in the counterexample, if the failure still reproduces.
void leave_out_bystanders(const SurveyOptions& options, SurveyedCause& cause) {
  std::set<std::string> acting;
  for (const TimelineEvent& event : cause.harm.timeline.events) acting.insert(event.sentence.from);
  // This property covers the clients' keys, even those lost before a client accesses them.
  if (cause.harm.property == "no-lost-writes") acting.insert("clients");
  Situation few = with_only(cause.situation, acting);
  if (cause.harm.cost.faults == 0) few.fault.clear();
  if (few == cause.situation) return;
  Looked looked = look_into(few, options);
  const auto same = std::ranges::find(looked.harms, cause.harm.reasons, &Harm::reasons);
  if (same == looked.harms.end()) return;
  cause.situation = std::move(few);
  cause.harm = std::move(*same);
}

class Collector {
 public:
  void add(Looked looked, std::uint64_t seed, Survey& survey) {
    ++survey.situations;
    survey.runs += looked.runs;
    survey.events += looked.events;
    survey.faults += looked.faults;
    if (!looked.harms.empty()) ++survey.harmful;
    for (Harm& harm : looked.harms) {
      SurveyedCause& cause = causes_[harm.reasons];
      const bool first = cause.led.empty();
      cause.led.emplace(seed, kinds_told(looked.situation));
      if (!first && !(harm.cost < cause.harm.cost)) continue;
      cause.harm = std::move(harm);
      cause.situation = looked.situation;
      cause.seed = seed;
    }
  }
  std::size_t size() const { return causes_.size(); }

  // Returns the distinct causes. A cause is merged into another if it has a superset of the other's
  // reasons and at least as many faults.
  std::vector<SurveyedCause> causes(const KnownCauses& known) {
    std::vector<SurveyedCause> all, kept;
    for (auto& [reasons, cause] : causes_) all.push_back(std::move(cause));
    std::ranges::stable_sort(all, {}, [](const auto& each) { return each.harm.reasons.size(); });
    for (SurveyedCause& cause : all) {
      const auto covers = [&](const Reasons& few) {
        return std::ranges::includes(cause.harm.reasons, few);
      };
      const auto same = std::ranges::find_if(kept, [&](const SurveyedCause& other) {
        return covers(other.harm.reasons) && other.harm.cost.faults <= cause.harm.cost.faults;
      });
      if (same != kept.end()) {
        same->led.merge(cause.led);
        continue;
      }
      for (const auto& [reasons, file] : known) {
        if (cause.known.empty() && covers(reasons)) cause.known = file;
      }
      kept.push_back(std::move(cause));
    }
    return kept;
  }

 private:
  std::map<Reasons, SurveyedCause> causes_;
};

}  // namespace

Survey survey(const SurveyOptions& options, ProgressLine& line) {
  const auto dialect = protocol::dialect_named(options.dialect);
  const KnownCauses known = causes_of_known(options, line);
  Collector collector;
  sim::WorkerPool pool(options.threads);
  Survey survey;
  while (survey.stopped_by.empty()) {
    const std::uint64_t first = options.seed + survey.situations;
    std::vector<Looked> block(std::min(kSituationsAtOnce, options.situations - survey.situations));
    pool.run(block.size(), [&](std::size_t i) {
      if (options.budget.spent() == nullptr) block[i] = look_at_drawn(first + i, *dialect, options);
      block[i].complete = options.budget.spent() == nullptr;
    });
    for (std::size_t i = 0; i < block.size() && block[i].complete; ++i) {
      collector.add(std::move(block[i]), first + i, survey);
    }
    if (const char* const spent = options.budget.spent()) {
      survey.stopped_by = spent;
      break;
    }
    if (survey.situations == options.situations) survey.stopped_by = "scenarios";
    line.show_text(fmt::format("{}, {}", counted(survey.situations, "scenario"),
                               counted(collector.size(), "cause")));
  }
  survey.causes = collector.causes(known);
  pool.run(survey.causes.size(), [&](std::size_t i) {
    if (survey.causes[i].known.empty()) leave_out_bystanders(options, survey.causes[i]);
  });
  std::ranges::stable_sort(survey.causes, [](const SurveyedCause& a, const SurveyedCause& b) {
    const bool fault_a = a.harm.cost.faults > 0, fault_b = b.harm.cost.faults > 0;
    return fault_a != fault_b ? fault_b : a.led.size() > b.led.size();
  });
  return survey;
}

}  // namespace slotlab::cli

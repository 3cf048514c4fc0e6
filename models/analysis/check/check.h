// What a search found, judged: one verdict over all properties, whether it is what was expected,
// and the exit status that follows. The human report and the JSON object are both made from this.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "models/analysis/check/timeline.h"
#include "models/analysis/check/target.h"
#include "cli/commands/options.h"
#include "sim/explorer.h"

namespace slotlab::cli {

// Of a cluster, unless the command line sets any limit.
inline constexpr std::uint64_t kCheckedStatesMax = 10'000'000;

struct Judgement {
  sim::ExploreResult result;  // its bounds include those of the command line
  sim::Verdict verdict = sim::Verdict::inconclusive;
  // None if the subject expects nothing (textbook models, a dialect that the scenario does not
  // name).
  std::optional<bool> as_expected;
  ExitStatus status = ExitStatus::inconclusive;
  std::vector<bool> surprising;                    // by property: it came out, but not as expected
  std::vector<std::optional<Timeline>> timelines;  // by property: the run of its result, told
  // The subject's assumptions, followed by the restrictions that arose during the search.
  std::vector<scenario::Assumption> assumptions;
  std::size_t initial_states = 1;
  std::optional<std::size_t> asked;  // the property whose run the user wants to see
};

// The property, of those violated, whose run is shown first: one that was expected to hold if there
// is any, then the one with the shortest run, then the first in order.
// None if none is violated with a run. If the user asked for a property, that one, violated or
// reached; none if it has no run.
std::optional<std::size_t> first_violated(const Judgement& judgement);

// What the program's rules are known by: a digest of the engine's and the models' sources.
extern const char* const kRulesDigest;

// Changes "holds" to inconclusive if no run reaches one of the scenario's faults, or completes one
// of its steps. The latter is accepted if a property reports it (procedure-done, command-refused).
// REQUIRES: `result` is from a search of subject.space.
void require_coverage(const Subject& subject, sim::ExploreResult& result);

// Searches and judges. `progress` may be empty.
Judgement judge(Subject& subject, const SearchOptions& options,
                std::function<void(const sim::Progress&)> progress);

// "holds", "violated", "inconclusive".
const char* verdict_word(sim::Verdict verdict);
// "always", "eventually always", "leads to", "sometimes".
const char* modality_word(sim::Modality modality);
// The verdict as a reader of the report expects it: "holds", "VIOLATED", "reached", "NOT REACHED",
// "inconclusive".
const char* verdict_shown(sim::Modality modality, sim::Verdict verdict);
// `text` in the colour of the verdict: green, red, or yellow for "inconclusive".
std::string coloured(sim::Verdict verdict, std::string_view text);

}  // namespace slotlab::cli

// Which run `slotlab show` shows: of a scenario one that violates something, else one in which a
// situation is reached; with a seed, one in virtual time; or a saved one. Whatever it is, it
// becomes a trace, so that all ways to show it begin alike.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/web/page_data.h"
#include "models/analysis/check/target.h"
#include "cli/commands/options.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

struct ChosenRun {
  sim::Trace trace;
  std::string origin;  // "a run in virtual time, seed 32"
  std::optional<PageExplanation> explanation;
  std::string about;  // the property that is violated or reached; empty: none was looked for
  std::optional<sim::Verdict> verdict = {};  // none: no search, and no liveness violation
};

// With the fewest faults that violate `property`, or anything; if all runs cannot be searched, or
// nothing is violated, another one, as its origin says.
ChosenRun telling_run(const Subject& subject, const std::optional<std::string>& property,
                      SearchOptions search);
// At most `steps` events in virtual time, with faults drawn from the seed as well.
ChosenRun timed_run(const Subject& subject, std::uint64_t seed, std::uint64_t steps);
// Why the saved run violates `property`, or what it names or breaks; none: it breaks nothing, or
// there was too much to search.
std::optional<PageExplanation> explanation_of(const Subject& subject, const sim::Trace& trace,
                                              const std::string& path,
                                              const std::optional<std::string>& property,
                                              const SearchOptions& search);

}  // namespace slotlab::cli

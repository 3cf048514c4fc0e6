// The part of `check` that tests a binary. It replays the model's counterexamples, and runs the
// scenario with random timing. The answer is the worst result. See docs/reference/results.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/campaign/campaign.h"
#include "tools/analysis/search/search.h"

namespace slotlab::run {

enum class ReplayVerdict : std::uint8_t {
  confirmed,     // the binary takes the same events, and permanent damage lasts
  recovered,     // it takes the same events, but then repairs the damage
  diverged,      // it leaves the run
  inconclusive,  // see Confirmation::replay
};

// What a binary does with one run of the model.
struct Confirmation {
  ReplayVerdict verdict = ReplayVerdict::inconclusive;
  std::optional<std::size_t> index = {};  // of the property; unset for a trace that violates none
  std::string property = {};
  std::optional<properties::Violation> outcome = {};  // in the model; unset for a witness
  replay::ReplayResult replay = {};
  std::optional<sim::Duration> free_time = {};  // for which the servers then ran by themselves
  bool is_failure = false;  // confirmed, severe enough, and not shared by the old binary
  bool is_old = false;
};

struct ServerCheckOptions {
  CampaignOptions campaign;  // without a scenario
  // The user has selected runs, so they are made even if a replay has already shown a failure.
  bool wants_runs = false;
  replay::ReplayOptions replay = {};
  SearchOptions search = {};  // for the model of the old binary
};

struct ServerCheckResult {
  std::vector<Confirmation> replays = {};
  std::optional<CampaignResult> runs = {};
  bool is_model_undecided = false;   // for another reason than input that only binaries honour
  bool has_unexpected_goal = false;  // in the model

  // Returns the first of the most severe replays that are failures, or null.
  const Confirmation* find_failure() const;
  // Whether `replay` leaves it open if the binary has the damage.
  bool leaves_doubt(const Confirmation& replay) const;
  Status status() const;
};

// Returns why the model cannot run the scenario, as in "it has a script", or "".
std::string describe_obstacle_to_model(const scenario::Scenario& scenario);

// ERRORS: the following throw InputError as fuzz_servers() and replay_on_servers() do.

// `model` is the result of search_target() for `target`.
ServerCheckResult check_on_servers(const CheckTarget& target, const SearchResult& model,
                                   const ServerCheckOptions& options,
                                   const AnalysisContext& context);
// Makes only the random runs.
ServerCheckResult check_on_servers(const scenario::Scenario& scenario,
                                   const ServerCheckOptions& options,
                                   const AnalysisContext& context);
// Only replays a trace of the model. `path` is used in error messages.
// REQUIRES: `target` is from load_trace_target().
ServerCheckResult check_on_servers(const CheckTarget& target, const sim::Trace& trace,
                                   const std::string& path, const ServerCheckOptions& options);

}  // namespace slotlab::run

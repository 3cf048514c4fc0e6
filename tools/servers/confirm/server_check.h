// The part of `check` that tests a binary. It replays the model's counterexamples, and runs the
// scenario with random timing. The answer is the worst result. See docs/reference/results.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/question/check.h"
#include "tools/servers/campaign/campaign.h"
#include "tools/servers/replay/probes.h"

namespace slotlab {

enum class ReplayVerdict : std::uint8_t {
  confirmed,     // the binary takes the same events, and permanent damage lasts
  recovered,     // it takes the same events, but then repairs the damage
  diverged,      // it leaves the run
  inconclusive,  // see Confirmation::replay
};

// What a binary does with one run of the model.
struct Confirmation {
  ReplayVerdict verdict = ReplayVerdict::inconclusive;
  std::string property = {};                          // empty for a trace that violates none
  std::optional<properties::Violation> outcome = {};  // in the model; unset for a witness
  replay::ReplayResult replay = {};
  std::optional<sim::Duration> free_time = {};  // for which the servers then ran by themselves
  bool is_failure = false;                      // confirmed, and severe enough
  const Example* example = nullptr;             // in the answer of the model; null for a trace
};

struct ServerEvidence {
  std::vector<Confirmation> replays = {};
  std::optional<run::CampaignResult> runs = {};
  bool is_model_undecided = false;   // for another reason than input that only binaries honour
  bool has_unexpected_goal = false;  // in the model
  cluster::ServerBinaries binaries = {};
  std::optional<replay::MeasuredDialect> dialect = {};
  std::string obstacle = {};  // why the model cannot run the scenario, as in "it has a script"
  // What the answer is about: a replay, or else the random runs, or else the model's goals.
  std::optional<std::size_t> shown_replay = {};
  bool shows_runs = false;

  // Returns the first of the most severe replays that are failures, or null.
  const Confirmation* find_failure() const;
  // Whether `replay` leaves it open if the binary has the damage.
  bool leaves_doubt(const Confirmation& replay) const;
  bool has_doubt() const;  // of any replay, of the model or of the random runs
};

inline constexpr std::uint64_t kDefaultRandomRuns = 50;

timed::Backend make_server_backend(const cluster::ServerBinaries& binaries);  // for timed runs

// Returns "redis 8.8.0", or with named binaries "redis 8.8.0 and redis 7.2.11".
std::string describe_binaries(const cluster::ServerBinaries& binaries);

// `binaries` supplies only the binaries and a breakpoint. That is in the run of a question with
// one run, and otherwise in the first replay.
std::unique_ptr<Servers> make_servers(run::CampaignOptions binaries);

}  // namespace slotlab

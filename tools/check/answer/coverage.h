// How far the jobs of a check have looked, and what they have left open.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/answer/claim.h"
#include "tools/check/answer/ending.h"
#include "tools/check/search/engines.h"

namespace slotlab {

// A run in which an operator gets no further, because of an error or a condition that stays false.
struct ProcedureStop {
  std::string step, reply;  // The label of the step, and the error; either can be empty.
  std::string wait = {};    // See describe_wait().
  std::vector<protocol::Reason> causes = {};  // what the polled node has done to that effect
  std::optional<properties::Violation> open_slot = {};  // The slot that it leaves open, if any.
  bool needs_fault = false, needs_delay = false;
  bool is_endless = false;       // The operator waits forever, in a run without faults.
  bool awaits_fault = false;     // It waits in every run without one, and is meant to.
  bool is_in_every_run = false;  // No run was found in which the procedure finishes.
};

inline constexpr const char* kEndedAtFailure = "another property fails";
inline constexpr const char* kViolatedOnModel = "violated on the model";

// In `search.properties`, a property with a counterexample is inconclusive: that run is in an
// ending. The gaps are clauses, or "".
struct Coverage : SearchFindings {
  AnswerScope scope = {};
  std::vector<scenario::Assumption> assumptions = {};
  bool is_whole = false;            // The search has all nodes, slots and keys.
  bool has_default_checks = false;  // They ask one question, which any failure answers.
  bool has_unproved_ends = false;   // Only a bounded search has judged how its runs end.
  std::optional<std::uint32_t> max_delays = {};    // The bound that the user has requested.
  bool varies_epochs = false, varies_ids = false;  // Whether all their orders were searched.

  // What the search has reached.
  std::vector<Example> witnesses = {};
  std::optional<std::size_t> asked_witness = {};  // It answers the question.
  std::optional<ProcedureStop> stop = {};
  std::string client_error = {};  // How a command of the scenario's clients can fail, as a clause.

  std::string unconfirmed_property = {};  // There was no time to replay its permanent violation.
  std::string unsearched = {};            // why the search may have missed a worse failure
  std::string timed_gap = {};             // why the timed runs are no basis for an all-clear
  bool lacks_requested_runs = false;      // A limit has ended them; see `timed_gap`.
  std::string outcome_gap = {};           // why a worse outcome may be missing, in any job

  // Binaries take the place of the search. They confirm its runs, or have runs of their own.
  std::string server = {};        // "redis 8.8.0"
  bool is_server_sample = false;  // The answer rests on their runs with random timing.
  bool has_server_doubt = false;  // A replay or those runs have no result.

  // Whether a limit or an interrupt has ended the search. The two other causes are normal ends.
  bool has_stopped_early() const {
    const std::optional<sim::StopCause> cause = search.stopped_by;
    return cause && cause != sim::StopCause::delays && cause != sim::StopCause::decided;
  }
  // Whether some property was checked only with a limited number of delays, nodes, slots or keys.
  bool has_bounded_verdict() const {
    return has_unproved_ends ||
           contains(search.properties, sim::Verdict::bounded, &sim::PropertyResult::verdict);
  }
  bool is_exhaustive() const { return is_whole && search.complete && !has_bounded_verdict(); }
};

// Appends each of `more` whose text is not yet in `list`.
inline void merge_assumptions(const std::vector<scenario::Assumption>& more,
                              std::vector<scenario::Assumption>& list) {
  for (const scenario::Assumption& each : more) {
    if (!contains(list, each.text, &scenario::Assumption::text)) list.push_back(each);
  }
}

}  // namespace slotlab

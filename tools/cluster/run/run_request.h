// The input and the result of one run in virtual time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "models/scenario/build.h"
#include "models/scenario/script.h"
#include "sim/base/ranges.h"
#include "sim/trace/trace.h"
#include "tools/cluster/judge/judge.h"

namespace slotlab::cluster {
struct DebugTarget;
}

namespace slotlab::run {

struct RunViolation : properties::Violation {
  // These are as in a Finding.
  std::vector<std::string> causes = {};  // the chain of reasons, or else the last changes
  std::string mechanism = {};
  std::optional<int> entry = {};
  std::vector<std::string> other_checks = {};  // other checks violated with the same severity
  std::uint64_t key_count = 0;  // how many keys have such a violation, or 0 if that is not counted

  bool is_server_failure() const {
    return property == properties::kNoServerCrash || property == properties::kNoServerHang;
  }
  // The loss of k1 is like the loss of k2, but crashes at two different assertions are not alike.
  bool is_like(const properties::Violation& other) const {
    return property == other.property && severity == other.severity &&
           has_same_defect(*this, other);
  }
  auto members() {
    return std::tuple_cat(Violation::members(),
                          std::tie(causes, mechanism, entry, other_checks, key_count));
  }
};

// Consecutive seeds form a group, whose runs branch from one snapshot of the started servers. The
// group of a seed is seed / kSeedsPerGroup.
inline constexpr std::uint64_t kSeedsPerGroup = 32;
// Seeds of a group with equal `seed % kProfilesPerGroup` have the same range of latencies and the
// same start time. Shrinking uses them to retry a race in similar conditions.
inline constexpr std::uint64_t kProfilesPerGroup = 8;

// Pauses a run once it has recorded an event, so that a debugger can attach to the servers.
struct Breakpoint {
  std::size_t event = 1;  // 1-based
  // Receives the event's label. The servers wait until it returns.
  std::function<void(const std::string&, const std::vector<cluster::DebugTarget>&)> on_stop = {};
};

inline constexpr const char* kFaultCaller = "fault";  // of a fault that is a command, in a trace

// One injection of a fault of the scenario.
struct PlannedFault {
  scenario::FaultSpec rule;
  sim::Window window = {};    // the phases of the operator in `rule.window`, or else of the first
  sim::Duration offset = {};  // from the opening of the window
};

// Replaces the random timing, which looks for rare failures, with that of Scenario::timing.
struct OrdinaryTiming {
  bool is_model = false;                             // and not server binaries
  std::vector<PlannedFault> faults = {};             // instead of those that the seed would select
  std::map<std::string, sim::Duration> starts = {};  // by actor; the others start at once
  std::uint32_t traffic = 0;                         // commands per second; see traffic.h
  std::uint64_t max_events = 15'000'000;  // of Cluster::count_events(); the run then has no verdict
  bool has_plot = false;                  // REQUIRES: RunRequest::records
};

struct RunRequest {
  std::uint64_t seed = 1;
  std::optional<sim::Severity> fail_on = {};  // see select_fail_on()
  bool records = false;                       // fill RunOutcome::events and logs
  std::optional<sim::Duration> horizon = {};  // abandon the run after this time
  // Speeds up shrinking: wait only briefly for a recovery, so a slow one seems permanent.
  bool is_provisional = false;
  std::optional<Breakpoint> breakpoint = {};  // REQUIRES: `records`
  bool takes_optional_steps = true;           // false: operators and clients idle where they may
  std::optional<OrdinaryTiming> ordinary = {};
  sim::Draws* draws = nullptr;  // optional; records or replays what the run draws from the seed
  bool has_program = false;  // A foreign program is the operator, and has connections of its own.

  bool reports_all_violations() const { return ordinary || has_program; }  // not only the worst
};

// Returns the mildest violation of `check` that is a failure on a binary. Unless the user gives
// `fail_on`, that is a permanent one. But a property that the scenario names is judged as written,
// except that a violation which it expects is a failure only if it does lasting damage.
sim::Severity select_fail_on(const scenario::Scenario& scenario, const std::string& check,
                             std::optional<sim::Severity> fail_on);

// A coverage goal: something that at least one run must achieve for a search to pass.
struct Goal {
  enum Kind : std::uint8_t {
    script_completed,
    any_step_completed,
    step_completed,
    step_well_formed,  // it may fail, but not with a syntax error
    migration_completed,
    operator_finished,
    slot_moved,    // by an operator's step that an `if` may skip
    nodes_joined,  // by an operator's MEET
    fault_injected,
    goal_evaluated,  // a `sometimes` property
    state_reached,   // one in which it holds
  };
  Kind kind = script_completed;
  std::string subject = {};  // the name of the step, kind of migration, operator, fault or check

  auto operator<=>(const Goal&) const = default;
  auto members() { return std::tie(kind, subject); }  // for serialization
};

// The two kinds of migration, in Goal::subject and RunOutcome::operations.
inline constexpr const char *kManualMigration = "migration", *kAtomicMigration = "atomic-migration";
inline std::string name_step(std::size_t index) { return "step " + std::to_string(index + 1); }

// What a run has done that a search assumes not to happen. See scenario::assumptions().
// Of several runs that contradict a proof, a report shows the one with the least value.
enum class Departure : std::uint8_t { none, more_data, stall, timeout };

struct RunOutcome {
  std::vector<RunViolation> violations;     // no two are alike
  std::set<std::string> unchecked;          // the checks without a result, each with the reason
  std::set<std::string> open_checks;        // the names of those that the judge has reported
  std::vector<std::string> unchecked_keys;  // see Values::describe_unchecked_keys()
  std::set<Goal> achieved;
  std::vector<std::string> operations;    // the kind of each one that has started
  Departure departure = Departure::none;  // the first
  std::uint64_t fault_count = 0;          // see ScenarioFaults::count()
  std::optional<cluster::Judgement> end;  // unset if the run has not become stable
  sim::Duration duration;                 // virtual time
  // When each operator has reached each phase, since the start of the run. The last element is the
  // end of its last completed step.
  std::map<std::string, std::vector<sim::Duration>> step_times;
  std::map<std::string, sim::Duration> last_steps;  // by operator: when it has last made progress
  std::vector<sim::TraceEvent> events;
  std::map<std::string, std::string> logs;  // by node
  std::set<std::string> errors;  // where the script or an operator has failed, with the reply
  std::vector<std::string> ignored_errors;  // by step, one that did not stop the script, or ""
  bool has_failed_step = false;  // of the script, although it may not fail and no fault has hit it

  // A script that stops is unfinished, which the judge cannot know. REQUIRES: `end`.
  properties::OutcomeKind get_end_kind() const {
    using enum properties::OutcomeKind;
    return std::max(end->outcome.kind(), errors.empty() ? done : unfinished);
  }
  bool is_unstable = false;  // the cluster has not become quiescent
  bool is_complete = false;  // the final state was checked, and every check has a verdict

  auto members() {  // what a sample needs, for serialization
    return std::tie(violations, unchecked, unchecked_keys, achieved, operations, duration, errors,
                    ignored_errors, has_failed_step, is_complete);
  }
};

}  // namespace slotlab::run

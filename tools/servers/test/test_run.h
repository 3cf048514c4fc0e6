// The faults, commands and outcome of one run of a program under test. Commands are numbered from
// 1. Each members() lists the fields that are serialized when MPI ranks exchange their results.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/resp.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/property/severity.h"
#include "tools/check/context.h"
#include "tools/cluster/run/run_request.h"
#include "tools/servers/serve/actions.h"

namespace slotlab::test {

// A fault that is injected when the cluster receives the program's nth command.
struct TestFault {
  std::string text;                           // for reports: "reply dropped"
  std::vector<serve::FaultTrigger> triggers;  // at least one, all at the same command
  std::string name = {};                      // see name_fault()
  std::uint32_t index = 0;  // among the faults that are generated for that command
  std::uint64_t command() const { return triggers.front().command; }
};

struct ToolCommand {
  std::string node;
  protocol::Args args;           // a node name replaces each ID, and each pair of host and port
  std::string error = {};        // the error reply, if any, on one line and with node names
  bool executed = false;         // the node produced a reply
  bool is_mutating = false;      // it is not known to be read-only
  bool is_truncated = false;     // `args` is incomplete
  bool is_unmodelled = false;    // a model node has rejected it, but a server would execute it
  bool has_empty_reply = false;  // the reply is 0, or a list without elements

  std::string text() const { return protocol::format_quoted(args); }
  std::string describe() const { return node + ": " + text(); }
  bool is_same_request(const ToolCommand& other) const {
    return node == other.node && args == other.args;
  }
  bool is(std::string_view name) const { return equals_ignore_case(args.front(), name); }
  bool is_migrate() const { return is("MIGRATE"); }
  // Whether it asks which keys of the slot args[2] a node has, or how many.
  bool is_key_query() const {
    return args.size() > 2 && is("CLUSTER") &&
           (equals_ignore_case(args[1], "GETKEYSINSLOT") ||
            equals_ignore_case(args[1], "COUNTKEYSINSLOT"));
  }
  auto members() {
    return std::tie(node, args, error, executed, is_mutating, is_truncated, is_unmodelled,
                    has_empty_reply);
  }
};

// The commands between which a property was violated.
struct ViolationPeriod {
  // When it began. `none` is for requirements that no single command violates, such as the goal.
  enum class Origin : std::uint8_t { none, initial_state, command, after_exit };

  Origin origin = Origin::none;
  std::uint64_t since = 0;  // the last mutating command (by number) before the violation
  std::uint64_t until = 0;  // the last one before it ended; 0 if it outlasted the program
  std::string property = {};

  bool follows_mutation() const { return since > 0; }
  bool has_ended() const { return until > 0; }  // while the program ran
  auto members() { return std::tie(origin, since, until, property); }
};

struct PlannedRun {
  std::uint64_t seed = 1;
  std::vector<TestFault> faults = {};
  bool shorten = false;   // stop the program kShortenedTail commands after the last fault
  std::size_t group = 0;  // of its last fault; less than FaultPlan::group_count
};
inline constexpr std::uint64_t kShortenedTail = 100;

struct TestRun {
  PlannedRun plan;
  std::uint64_t number = 0;  // in its FaultPlan
  // It has at most one violation of each property, the most severe first. Each reason in
  // `unchecked` makes it incomplete.
  run::RunOutcome outcome = {};
  std::vector<std::string> causes = {};  // see causes.h

  std::vector<ToolCommand> commands = {};  // discarded once a generated run has been analysed
  // Faults are injected only at this many leading commands: those before the program is started a
  // second time (--rerun), or before it has reached its goal (--controller).
  std::size_t faultable_count = 0;
  std::vector<ViolationPeriod> resolved = {};   // of the violations that have ended
  std::vector<std::string> final_masters = {};  // each node's master at the end, or ""
  std::vector<std::string> inapplicable =
      {};                        // generated faults that were impossible in their state
  std::string termination = {};  // how the program ended: "status 0"
  std::string output = {};       // of the program; truncated and escaped
  // Set if it has exited with status 0 without reaching the goal: what it had left undone, or "".
  std::optional<std::string> false_success = {};
  bool follows_documented_steps = false, timed_out = false;
  bool has_finished = false;  // Its last invocation has exited with status 0, or reached its goal.
  bool search_skipped = false;      // GossipSearch did not cover the whole cluster
  std::uint64_t real_wait_us = 0;   // how long the cluster followed the wall clock
  std::uint64_t stopped_at = 0;     // the command at which a shortened run ended, or 0
  std::uint64_t client_writes = 0;  // the number of acknowledged writes

  // Set by accept_failures().
  std::map<std::string, std::string> names = {};  // by property, of the failures
  std::vector<run::RunViolation> accepted = {};   // taken from `outcome`

  std::span<const ToolCommand> faultable_commands() const {
    return std::span(commands).first(std::min(faultable_count, commands.size()));
  }
  bool used_real_time() const { return real_wait_us > 0; }  // It may then not be reproducible.
  std::optional<sim::Severity> severity() const {           // the worst, if there is a violation
    return outcome.violations.empty() ? std::nullopt
                                      : std::optional(outcome.violations.front().severity);
  }
  AnalysisStatus compute_status(sim::Severity fail_on) const {
    if (severity() >= fail_on) return AnalysisStatus::failed;
    return outcome.is_complete ? AnalysisStatus::passed : AnalysisStatus::inconclusive;
  }
  // Whether the documented steps share the violation. They report no result, so never a wrong one.
  bool is_of_protocol(const properties::Violation& violation) const {
    return follows_documented_steps && violation.property != properties::kGoal &&
           violation.property != properties::kProgramSucceeds;
  }
  // Omits `plan` and the names, which every MPI rank computes itself.
  auto members() {
    return std::tie(number, outcome, has_finished, causes, commands, faultable_count, resolved,
                    final_masters, inapplicable, termination, output, false_success,
                    follows_documented_steps, timed_out, search_skipped, real_wait_us, stopped_at,
                    client_writes);
  }
};

}  // namespace slotlab::test

// The faults, commands and outcome of one run of a program under test. Commands are numbered from
// 1. Each members() lists the fields that are serialized when MPI ranks exchange their results.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "models/properties/violation.h"
#include "models/protocol/resp.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/property/severity.h"
#include "tools/analysis/context.h"
#include "tools/cluster/serve/actions.h"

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

// A violation with its position in the run.
struct TestViolation : properties::Violation {
  // When it began. `none` is for requirements that no single command violates, such as the goal.
  enum class Origin : std::uint8_t { none, initial_state, command, after_exit };

  Origin origin = Origin::none;
  std::uint64_t since = 0;        // the last mutating command (by number) before the violation
  std::uint64_t until = 0;        // the last one before it ended; 0 if it outlasted the program
  bool follows_success = false;   // the program exited with status 0 despite the violation
  std::string skipped_work = {};  // what the program had left undone at that exit, if anything
  std::uint64_t key_count = 0;    // the keys with this violation, of which `key` is one, if known
  std::string former_owner = {};  // the master that had the lost key until it lost the slot
  bool is_of_protocol = false;    // the program had only followed the documented steps
  std::string name = {};          // for --accept; empty if it does not fail, or cannot be accepted

  bool follows_mutation() const { return since > 0; }
  bool has_ended() const { return until > 0; }  // while the program ran
  auto members() {
    return std::tuple_cat(Violation::members(),
                          std::tie(origin, since, until, follows_success, skipped_work, key_count,
                                   former_owner, is_of_protocol));
  }
};

struct TestOutcome {
  std::vector<TestViolation> violations;    // at most one per property
  std::vector<TestViolation> accepted;      // those that accept_failures() has taken from them
  std::vector<std::string> causes;          // see causes.h
  std::string termination;                  // how the program ended: "status 0"
  std::vector<std::string> inconclusive;    // reasons why the run was not fully checked
  std::vector<std::string> inapplicable;    // generated faults that were impossible in their state
  std::vector<std::string> unchecked_keys;  // see Values::describe_unchecked_keys()
  bool timed_out = false;
  bool search_skipped = false;      // GossipSearch did not cover the whole cluster
  std::uint64_t real_wait_us = 0;   // how long the cluster followed the wall clock
  std::uint64_t stopped_at = 0;     // the command at which a shortened run ended, or 0
  std::uint64_t client_writes = 0;  // the number of acknowledged writes
  std::string output;               // of the program; truncated and escaped

  // A run that used real time may not be reproducible.
  bool used_real_time() const { return real_wait_us > 0; }
  // Keeps the first of the most severe violations of each property.
  void add(TestViolation violation) {
    TestViolation* known = find_by(violations, &TestViolation::property, violation.property);
    if (known == nullptr) {
      violations.push_back(std::move(violation));
    } else if (known->severity < violation.severity) {
      *known = std::move(violation);
    }
  }
  void add_inconclusive(std::string reason) { append_if_absent(inconclusive, std::move(reason)); }
  // Returns the worst severity, or nullopt if there is no violation.
  std::optional<sim::Severity> severity() const {
    if (violations.empty()) return std::nullopt;
    return std::ranges::max_element(violations, {}, &TestViolation::severity)->severity;
  }
  Status compute_status(sim::Severity fail_on) const {
    if (severity() >= fail_on) return Status::failed;
    return !timed_out && inconclusive.empty() ? Status::passed : Status::inconclusive;
  }
  auto members() {
    return std::tie(violations, causes, termination, inconclusive, inapplicable, unchecked_keys,
                    timed_out, search_skipped, real_wait_us, stopped_at, client_writes, output);
  }
};

struct RunRequest {
  std::uint64_t seed = 1;
  std::vector<TestFault> faults = {};
  bool shorten = false;  // stop the program kShortenedTail commands after the last fault
};
inline constexpr std::uint64_t kShortenedTail = 100;

struct TestRun {
  RunRequest request;
  std::vector<ToolCommand> commands = {};  // discarded once a generated run has been analysed
  // Faults are injected only at this many leading commands: those before the program is started a
  // second time (--rerun), or before it has reached its goal (--controller).
  std::size_t faultable_count = 0;
  std::vector<TestViolation> resolved = {};     // violations that ended while the program ran
  std::vector<std::string> final_masters = {};  // each node's master at the end, or ""
  TestOutcome outcome = {};

  std::span<const ToolCommand> faultable_commands() const {
    return std::span(commands).first(std::min(faultable_count, commands.size()));
  }
  // Omits `request`, which every MPI rank computes itself.
  auto members() { return std::tie(commands, faultable_count, resolved, final_masters, outcome); }
};

}  // namespace slotlab::test

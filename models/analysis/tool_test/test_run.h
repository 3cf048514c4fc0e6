// The faults, commands and outcome of one run of a program under test.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "models/analysis/context.h"
#include "models/backend/serve/actions.h"
#include "models/protocol/resp.h"
#include "sim/base/text.h"

namespace slotlab::tool_test {

// A fault that is injected when the cluster receives the program's nth command.
struct TestFault {
  std::string text;                           // for reports: "reply dropped"
  std::vector<serve::FaultTrigger> triggers;  // at least one, all at the same command
  std::uint64_t command() const { return triggers.front().command; }
  bool operator==(const TestFault&) const = default;
};

struct ToolCommand {
  std::string node;
  protocol::Args args;  // a node name replaces each id, and each pair of host and port
  std::string reply;    // one line, also with names; empty if the command was not executed
  std::string text() const { return protocol::format_quoted(args); }
  bool is_same_request(const ToolCommand& other) const {
    return node == other.node && args == other.args;
  }
  bool is_migrate() const { return equals_ignore_case(args.front(), "MIGRATE"); }
  auto members() { return std::tie(node, args, reply); }
};

// An interval during which a property is violated.
struct Violation {
  std::string property;     // "slot-has-owner"
  std::string text = {};    // "slot 7 has no owner"
  std::uint64_t since = 0;  // number of the command that introduced it; 0 if none did
  std::uint64_t until = 0;  // number of the command that resolved it; 0 if none did
  bool initial = false;     // it existed before the first command
  auto members() { return std::tie(property, text, since, until, initial); }
};

// The result of one run.
struct TestOutcome {
  std::vector<Violation> lost;            // invariants violated at any time
  std::vector<Violation> open;            // properties violated in the final state
  std::vector<std::string> causes;        // see causes.h
  std::string termination;                // how the program ended: "status 0"
  bool exited = true;                     // false: the program timed out
  std::vector<std::string> failed;        // requirements that the fault-free run did not meet
  std::vector<std::string> inconclusive;  // reasons why the run was not fully checked
  std::vector<std::string> inapplicable;  // generated faults that were impossible in their state
  bool search_skipped = false;            // a node was down or paused at the program's exit
  std::string output;                     // of the fault-free run only; truncated and escaped
  // With `rerun`, a slot that is left open is a violation.
  Status compute_status(bool rerun) const {
    if (!failed.empty() || !lost.empty() || (rerun && !open.empty())) return Status::failed;
    return exited && inconclusive.empty() ? Status::passed : Status::inconclusive;
  }
  auto members() {
    return std::tie(lost, open, causes, termination, exited, failed, inconclusive, inapplicable,
                    search_skipped, output);
  }
};

struct TestRun {
  std::vector<TestFault> faults;
  std::vector<ToolCommand> commands = {};  // empty if the command log overflowed
  std::size_t first_command_count = 0;     // number of commands in the first invocation
  std::vector<Violation> resolved = {};    // violations resolved while the program ran
  TestOutcome outcome = {};
  // The logged commands of the program's first invocation.
  std::span<const ToolCommand> first_commands() const {
    return std::span(commands).first(std::min(first_command_count, commands.size()));
  }
  // Omits `faults`, which every MPI rank computes itself.
  auto members() { return std::tie(commands, first_command_count, resolved, outcome); }
};

}  // namespace slotlab::tool_test

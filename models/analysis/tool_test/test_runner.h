// Runs a real resharding program against a simulated cluster and injects faults at its commands.
// Every run starts from the scenario's initial state, and virtual time advances only with commands,
// so a deterministic program gives reproducible results.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "models/backend/serve/socket_frontend.h"
#include "sim/os/temporary_directory.h"
#include "models/properties/registry.h"
#include "models/scenario/assumptions.h"
#include "models/scenario/import.h"
#include "sim/explorer.h"

namespace slotlab::cli {

// A fault that is injected when the cluster receives the program's nth command.
struct TrialFault {
  std::uint64_t command = 0;  // 1-based
  std::string text;  // for reports: "reply dropped"
  std::vector<std::string> lines;  // control commands: "at 5 crash B"
  auto members() { return std::tie(command, text, lines); }
  bool operator==(const TrialFault&) const = default;
};

struct TrialOptions {
  std::string file;  // path of the scenario
  std::optional<std::string> dialect;
  std::vector<std::string> program;  // argv; may contain {A}, {A.id}, {seeds} and {directory}
  unsigned faults = 1;  // per run, 0..2
  std::vector<TrialFault> requested;  // if not empty, the only run with faults
  bool silence = false;  // also inject replies that never arrive
  bool again = false;  // restart the program after it exits, as a controller would
  double limit_seconds = 10;  // wall-clock time per invocation of the program
  std::optional<std::string> goal;  // required after the fault-free run; see properties/goal.h
  std::uint64_t states_max = 50'000;  // for each search from the state at the program's exit
};

struct TrialCommand {
  std::string node, text;  // with names instead of ids and addresses
  std::string reply;  // one line, also with names; empty if the command was not executed
  auto members() { return std::tie(node, text, reply); }
};

// An interval during which a property is violated.
struct Wrong {
  std::string property;  // "slot-has-owner"
  std::string text = {};    // "slot 7 has no owner"
  std::uint64_t since = 0;  // number of the command that introduced it; 0 if none did
  std::uint64_t until = 0;  // number of the command that resolved it; 0 if none did
  bool at_first = false;  // it existed before the first command
  auto members() { return std::tie(property, text, since, until, at_first); }
};

// The result of one run.
struct Outcome {
  std::vector<Wrong> lost;  // invariants violated at any time
  std::vector<Wrong> open;  // properties violated in the final state
  std::vector<std::string> because;  // see causes.h
  std::string end;                        // how the program ended: "status 0"
  bool ended = true;                      // false: the program timed out
  std::vector<std::string> failed;        // requirements that the fault-free run did not meet
  std::vector<std::string> inconclusive;  // reasons why the run was not fully checked
  std::vector<std::string> inapplicable;  // generated faults that were impossible in their state
  bool search_skipped = false;            // a node was down or paused at the program's exit
  std::string output;                     // of the fault-free run only; truncated and escaped
  auto members() {
    return std::tie(lost, open, because, end, ended, failed, inconclusive, inapplicable,
                    search_skipped, output);
  }
};

struct Trial {
  std::vector<TrialFault> faults;
  std::vector<TrialCommand> commands = {};  // empty if the command log overflowed
  std::size_t first_start = 0;  // number of commands before --rerun
  std::vector<Wrong> mended = {};  // violations resolved while the program ran
  Outcome outcome = {};
  // The logged commands of the program's first invocation.
  std::span<const TrialCommand> first_commands() const {
    return std::span(commands).first(std::min(first_start, commands.size()));
  }
  auto members() { return std::tie(faults, commands, first_start, mended, outcome); }
};

// Results that the runners of all threads share.
struct Learned {
  std::optional<std::set<protocol::Slot>> slots;  // used by the program; set by the first run
  std::mutex mutex;
  std::map<std::string, sim::PropertyResult> searched;  // by the nodes' local views
};

// Owns a simulated cluster and executes one run at a time.
class Trials {
 public:
  // ERRORS: throws InputError.
  Trials(TrialOptions options, std::shared_ptr<Learned> learned);

  // REQUIRES: the first run with a SharedCache has no faults; it determines the slots to model.
  Trial run(const std::vector<TrialFault>& faults);
  // Returns the faults that can be injected at command `number` (1-based).
  std::vector<TrialFault> faults_at(std::uint64_t number, const TrialCommand& command) const;
  std::vector<scenario::Assumption> assumptions() const;
  // Names in braces that are passed to the program unchanged, such as the hash tag "{b}".
  const std::set<std::string>& unexpanded() const { return unexpanded_; }

 private:
  // Evaluates the properties after every event.
  class Judge {
   public:
    void begin(bool wanted);
    void look(const live::Cluster& cluster, std::uint64_t command);
    void program_runs(bool on) { running_ = on; }
    void lose(const std::string& property, const std::string& text);
    void judge(const live::Cluster& cluster, Trial& trial) const;

   private:
    struct Watched {
      sim::Property property;
      bool always = true;
      std::optional<Wrong> wrong;  // set while the property is violated
    };
    properties::CastPtr cast_;
    std::vector<Watched> watched_;
    std::map<std::string, Wrong> lost_;
    std::vector<Wrong> mended_;
    bool wanted_ = true, running_ = false;
  };

  Trial run_once(const std::vector<TrialFault>& faults);
  void tell(const std::string& line);
  void schedule(const std::vector<TrialFault>& faults);
  void check_placeholders();
  sim::Predicate parse_goal() const;
  serve::ProgramEnd start_program(Outcome& outcome);
  void settle(Outcome& outcome);
  void check_end_state(const std::string& initial_topology, Outcome& outcome) const;
  void search_on(Outcome& outcome);
  sim::PropertyResult search_from(const std::vector<scenario::NodesDump>& dumps) const;
  bool log_overflowed() const;
  bool learn_slots();
  std::vector<TrialCommand> commands() const;
  std::string named(std::string text) const;

  TrialOptions options_;
  std::shared_ptr<Learned> learned_;
  Judge judge_;
  std::optional<serve::Front> front_;
  std::vector<std::string> words_;  // the program's argv, with placeholders expanded
  std::set<std::string> unexpanded_;
  std::optional<live::TemporaryFolder> folder_;  // only if the arguments use {directory}
  std::optional<std::set<protocol::Slot>> slots_;  // modelled individually in this run
};

}  // namespace slotlab::cli

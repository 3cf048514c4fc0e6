// A real program that moves slots, run against virtual nodes with chosen faults at its commands.
// Every run begins at the scenario's start, and virtual time passes with commands only, so that a
// program that does the same gives the same.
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

// Something that happens when the nth command comes.
struct TrialFault {
  std::uint64_t command = 0;       // from 1
  std::string text;                // "its answer is lost"
  std::vector<std::string> lines;  // for the controls: "5 lose"
  auto members() { return std::tie(command, text, lines); }
  bool operator==(const TrialFault&) const = default;
};

struct TrialOptions {
  std::string file;  // the scenario's
  std::optional<std::string> dialect;
  std::vector<std::string> program;   // with {A}, {A.id}, {seeds} and {folder}
  unsigned faults = 1;                // 0..2 in one run
  std::vector<TrialFault> requested;  // if not empty, the only run with faults
  bool silence = false;               // among them answers that never come
  bool again = false;               // start the program once more afterwards, as a controller would
  double limit_seconds = 10;        // of real time, for one start of the program
  std::optional<std::string> goal;  // required after the fault-free run; see properties/goal.h
  std::uint64_t states_max = 50'000;  // for each search from the state at the program's exit
};

struct TrialCommand {
  std::string node, text;  // with names instead of ids and addresses
  std::string reply;       // one line, likewise; empty: the node has not executed it
  auto members() { return std::tie(node, text, reply); }
};

// Something that is not as it should be, for as long as that lasts.
struct Wrong {
  std::string property;     // "owned"
  std::string text = {};    // "slot 7 has no owner"
  std::uint64_t since = 0;  // the command with which it began; 0: it came without the program
  std::uint64_t until = 0;  // and with which it ended; 0: it did not
  bool at_first = false;    // it was so before the first command
  auto members() { return std::tie(property, text, since, until, at_first); }
};

// What came of one run.
struct Outcome {
  std::vector<Wrong> lost;                // what must never be, and was
  std::vector<Wrong> open;                // what is not as it should be in the end
  std::vector<std::string> because;       // sentences, see causes.h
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
  std::size_t first_start = 0;              // number of commands before --again
  std::vector<Wrong> mended = {};           // while it ran
  Outcome outcome = {};
  // The logged commands of the program's first start.
  std::span<const TrialCommand> first_commands() const {
    return std::span(commands).first(std::min(first_start, commands.size()));
  }
  auto members() { return std::tie(faults, commands, first_start, mended, outcome); }
};

// What one run tells the others, on whichever thread they are.
struct Learned {
  std::optional<std::set<protocol::Slot>> slots;  // that the program names; none: not known yet
  std::mutex mutex;
  std::map<std::string, sim::PropertyResult> searched;  // by the nodes' local views
};

// The cluster for one run at a time.
class Trials {
 public:
  // ERRORS: throws InputError.
  Trials(TrialOptions options, std::shared_ptr<Learned> learned);

  // The first run of all is the one without faults: it says which slots matter.
  Trial run(const std::vector<TrialFault>& faults);
  // What can go wrong at the nth command.
  std::vector<TrialFault> faults_at(std::uint64_t number, const TrialCommand& command) const;
  std::vector<scenario::Assumption> assumptions() const;
  // Names in braces that are passed to the program unchanged, such as the hash tag "{b}".
  const std::set<std::string>& unexpanded() const { return unexpanded_; }

 private:
  // What must hold, looked at after every event.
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
      std::optional<Wrong> wrong;  // at present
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
  std::vector<std::string> words_;  // of the program
  std::set<std::string> unexpanded_;
  std::optional<live::TemporaryFolder> folder_;    // if it asks for one
  std::optional<std::set<protocol::Slot>> slots_;  // that are told apart in this run
};

}  // namespace slotlab::cli

// Compares the behaviour of two sides, and the damage that they do if both are binaries. A side is
// a server binary, a dialect of the model, or recordings of real servers. The result does not
// depend on the number of threads or MPI ranks. A rule is a known behaviour that only some releases
// have, and a dialect is a set of rules. The probe of a rule is a short run that tells whether a
// binary has it. See docs/reference/cli.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/check/context.h"
#include "tools/servers/campaign/comparison.h"
#include "tools/servers/compare/mismatch.h"
#include "tools/servers/compare/suite_tables.h"
#include "tools/servers/replay/probes.h"

namespace slotlab::compare {

// A side without a binary or recordings is the model.
struct Side {
  std::optional<cluster::ServerBinary> binary = {};
  std::vector<Transcript> recordings = {};  // if any, they are run instead of the built-in runs
  std::string dialect = {};  // of a model side; if empty, it is taken from the other side
  std::optional<replay::MeasuredDialect> measured = {};  // a binary's probed rules; set on demand

  bool is_recorded() const { return !recordings.empty(); }
  bool is_model() const { return !binary && !is_recorded(); }
};

struct CompareOptions {
  Side old_side, new_side;
  OwnRuns own_runs = {};                  // executed in addition to the built-in runs
  std::set<std::string> accepted = {};    // names of changes, damage and incomplete runs
  std::string only = {};                  // selects a run ("walk/17") or a group of runs ("walk")
  std::optional<std::size_t> walks = {};  // the number of random walks; by default, two
  std::uint64_t seed = 1;                 // of the first walk, and of latencies and timers
  bool stops_early = false;               // stop soon after the first change that is not accepted
  unsigned threads = 1;                   // ignored under MPI
  const std::atomic<bool>* interrupt = nullptr;
  // If set, the example run of the first change is executed again on the new binary, and this
  // function is called before the event that differs, so that a debugger can attach.
  std::function<void(std::size_t event, const std::string& label,
                     const std::vector<replay::DebugTarget>&)>
      on_stop = {};
};

// A value that differs between the sides, and the run in which it does.
struct Occurrence {
  TestCasePtr run = {};
  Mismatch mismatch = {};
};

// What a report shows about the run of an example.
struct ExampleDetails {
  std::map<std::size_t, std::string> events = {};  // by number, without commands that only read
  std::vector<replay::Intervention> interventions = {};  // commands that the replay has added
  std::vector<std::string> old_log = {}, new_log = {};   // lines that only this side has logged
  std::string trace = {};                                // a trace file for `check`, or ""
};

// One difference in behaviour between the sides. It usually causes mismatches in many runs.
struct Change {
  std::string kind;  // the name of `rule`, or else such as "cluster-setslot/nodes-conf"
  // What the user accepts: "KIND@CHECKSUM". The checksum covers all mismatches, so that no other
  // change of this kind is accepted with it. It is omitted if `rule` describes the change fully.
  std::string name = {};
  bool is_accepted = false;
  bool differs_from_accepted = false;  // its kind is accepted, but with another checksum

  std::optional<protocol::Rule> rule = {};  // that explains the change
  bool new_has_rule = false;  // true: the new side has gained `rule`; false: it has lost it
  bool is_undecided = false;  // the new binary matches the model neither with nor without `rule`

  std::size_t runs = 0;  // that show the change; 0 if only the measured rules of the sides do
  Occurrence example = {};
  ExampleDetails details = {};
  std::vector<Occurrence> variants = {};  // other mismatches that the change causes directly
  std::vector<Occurrence> effects = {};   // mismatches that follow from earlier ones in their runs

  bool has_example() const { return runs > 0; }
};

struct Comparison {
  AnalysisStatus status = AnalysisStatus::inconclusive;
  Side old_side, new_side;
  std::vector<Change> changes = {};                  // crashes first, accepted ones last
  std::optional<run::DamageComparison> damage = {};  // only between two binaries
  std::map<std::string, std::size_t> runs = {};      // the number of executed runs, by group
  std::size_t events = 0;
  std::size_t replies_and_views = 0;  // how many were compared in the runs in virtual time
  // By the name of a run: why it could not be compared to its end. Unless the run is accepted, the
  // comparison cannot pass.
  std::map<std::string, EarlyEnd> incomplete_runs = {};
  std::map<std::string, EarlyEnd> shared_crashes = {};  // by run: how both sides have crashed
  // By own run: its first step that has failed on both sides, which may be a mistake of its author.
  std::map<std::string, EarlyEnd> own_errors = {};
  std::size_t unstable_runs = 0;  // runs whose mismatch depends on the servers' random numbers
  bool is_interrupted = false;
  bool stopped_early = false;
  bool has_saved_coverage = false;  // the new side is a coverage build; see compare_sides()

  std::size_t count_runs() const;
  // Returns the rules in which the two dialects differ. Between two binaries, it omits those that
  // a probe could not observe on one of them.
  std::set<protocol::Rule> list_changed_rules() const;
  // Returns the rule under which a report lists `rule`. Where one binary has gained or lost both a
  // rule and another one that only refines it, that is one change.
  protocol::Rule find_reported_rule(protocol::Rule rule) const;
  int count_binaries() const { return (old_side.binary ? 1 : 0) + (new_side.binary ? 1 : 0); }
  bool has_two_binaries() const { return count_binaries() == 2; }
  bool has_recordings() const { return old_side.is_recorded() || new_side.is_recorded(); }
  Pairing pairing() const {
    if (has_recordings()) return Pairing::with_recording;
    return has_two_binaries() ? Pairing::two_binaries : Pairing::with_model;
  }
};

// If the new side is a coverage build, the counters of all runs are added to its .gcda files.
// REQUIRES: at most one side is recorded. A model side names a valid dialect. It may name none
// if the other side is not a model, and then takes that side's dialect.
// With own runs, both sides are binaries.
// ERRORS: throws InputError if a binary cannot be simulated or started, a recorded server has no
// dialect, `options.only` selects no run, or the counters cannot be written.
Comparison compare_sides(const CompareOptions& options, const AnalysisContext& context = {});

}  // namespace slotlab::compare

// Compares the behaviour of two sides. A side is a server binary, a dialect of the model, or
// recordings of real servers. The result does not depend on the number of threads or MPI ranks.
// See docs/reference/compare.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/compare/mismatch.h"
#include "tools/analysis/context.h"
#include "tools/analysis/replay/probes.h"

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
  std::set<std::string> accepted = {};  // names of intended changes and of incomplete runs
  std::string only = {};                // `only`, `walks` and `seed`: see SuiteOptions
  std::optional<std::size_t> walks = {};
  std::uint64_t seed = 1;
  bool stops_early = false;  // stop soon after the first change that is not accepted
  unsigned threads = 1;      // ignored under MPI
  const std::atomic<bool>* interrupt = nullptr;
  // If set, the example run of the first change is executed again on the new binary, and this
  // function is called before the event that differs, so that a debugger can attach.
  std::function<void(std::size_t event, const std::string& label,
                     const std::vector<replay::DebugTarget>&)>
      on_stop = {};
};

// One difference in behaviour between the sides, with its effects. See change_finder.h.
struct Change {
  std::string kind;  // the Mismatch::name() of its first mismatch, or the name of the rule
  // "KIND@CHECKSUM", where the checksum covers all its mismatches. A rule has no checksum if a side
  // is the model, because the rule then defines the change.
  std::string name = {};
  std::optional<protocol::Rule> rule = {};
  bool new_has_rule = false;  // true: the new side has gained `rule`; false: it has lost it
  bool is_undecided = false;  // the new binary matches the model neither with nor without `rule`
  bool is_accepted = false;
  bool has_other_checksum = false;  // a change of this kind is accepted, but with other mismatches
  std::size_t runs = 0;             // that show the change; 0 if only the probe of `rule` shows it
  // The other ways in which it first shows, each with the name of a run.
  std::vector<std::pair<std::string, Mismatch>> variants = {};
  // One of each kind of mismatch that follows those. Accepting the change accepts them too.
  std::vector<std::pair<std::string, Mismatch>> effects = {};
  // The remaining members describe the example: the shortest of these runs, shrunk.
  std::string run = {};
  Mismatch mismatch = {};
  std::vector<std::string> cluster = {};           // see describe_cluster()
  std::map<std::size_t, std::string> events = {};  // by number, without commands that only read
  std::vector<replay::Intervention> interventions = {};  // those that can affect the mismatch
  std::vector<std::string> old_log = {}, new_log = {};
  std::string trace = {};  // see TestRun::format_trace()
};

struct Comparison {
  Status status = Status::inconclusive;
  Side old_side, new_side;
  std::vector<Change> changes = {};              // crashes first, accepted ones last
  std::map<std::string, std::size_t> runs = {};  // the number of executed runs, by group
  std::size_t events = 0;
  std::size_t replies_and_views = 0;  // how many were compared in the runs in virtual time
  // By the name of a run: why it could not be compared to its end. Unless the run is accepted, the
  // comparison cannot pass.
  std::map<std::string, std::string> lost = {};
  std::map<std::string, std::string> shared_crashes = {};  // by run: how both sides have crashed
  std::size_t unstable_runs = 0;  // runs whose mismatch depends on the servers' random numbers
  bool is_interrupted = false;
  bool stopped_early = false;

  std::size_t count_runs() const;
  int count_binaries() const { return (old_side.binary ? 1 : 0) + (new_side.binary ? 1 : 0); }
  bool has_recordings() const { return old_side.is_recorded() || new_side.is_recorded(); }
  Pairing pairing() const {
    if (has_recordings()) return Pairing::with_recording;
    return count_binaries() == 2 ? Pairing::two_binaries : Pairing::with_model;
  }
  bool has_failed() const;  // whether any change is not accepted
};

// REQUIRES: at most one side is recorded. A model side names a valid dialect. It may name none
// if the other side is not a model, and then takes that side's dialect.
// ERRORS: throws InputError if a binary cannot be simulated, a recorded server has no dialect, or
// `options.only` selects no run.
Comparison compare_sides(const CompareOptions& options, const AnalysisContext& context = {});

}  // namespace slotlab::compare

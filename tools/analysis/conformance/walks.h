// Differential testing of the model against a server binary: random walks of the model are replayed
// on the binary and compared after every event. See docs/internals/conformance.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/context.h"
#include "tools/analysis/replay/replay.h"

namespace slotlab::conformance {

struct WalkOptions {
  std::string dialect;           // of the model
  std::uint64_t first_seed = 1;  // the walks have consecutive seeds
  std::size_t count = 100;
  std::size_t events = 80;  // per walk
  // The replays that shrinking may spend on each mismatch. 0 only truncates the walk.
  std::size_t shrink_replays = 100;
  unsigned jobs = 1;  // does not affect the result
  const std::atomic<bool>* interrupt = nullptr;
};

// Walks that diverged, or were inconclusive, at the same kind of event and in the same kind of
// value. They often have one cause, but need not.
struct Mismatch {
  std::string event_kind;            // see classify_event(); "start" or "end" outside the walk
  std::string subject;               // such as "config epoch of"; if inconclusive, the reason
  std::vector<std::uint64_t> seeds;  // ascending
  // The walk that fails earliest, shrunk.
  std::uint64_t seed = 0;
  sim::Trace trace = {};
  replay::ReplayResult replay = {};
};

struct WalkReport {
  std::size_t agreed = 0, diverged = 0, inconclusive = 0;  // walks
  bool interrupted = false;                                // some walks were not completed
  std::uint64_t states = 0, replies = 0, packets = 0;      // comparisons that agreed
  std::map<std::string, std::uint64_t> event_kinds;        // events that agreed, by kind
  std::set<std::string> uncompared_replies;                // see replay::ReplayResult
  std::vector<Mismatch> mismatches;                        // most frequent first

  Status status() const;  // a divergence takes precedence over an inconclusive walk
};

// The progress callback may be called on any thread, but not concurrently.
// REQUIRES: `options.dialect` names a dialect.
// ERRORS: throws InputError if the binary cannot be simulated.
WalkReport replay_walks(const cluster::ServerBinary& binary, const WalkOptions& options,
                        const AnalysisContext& context = {});

}  // namespace slotlab::conformance

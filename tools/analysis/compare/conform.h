// Conformance testing: compares simulated nodes with transcripts or a server binary. Each
// transcript runs in the dialect of its server, unless overridden, and every reply and view is
// compared.
//
// A transcript that uses a command the model lacks is reported as not run, never skipped silently.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "tools/analysis/compare/runner.h"
#include "tools/analysis/compare/transcript.h"
#include "tools/analysis/context.h"
#include "tools/cluster/process/server_binary.h"

namespace slotlab::compare {

struct ConformOptions {
  std::vector<std::string> paths;               // files, or directories to search recursively
  std::optional<std::string> dialect;           // overrides the dialect of the transcript's server
  std::optional<cluster::ServerBinary> server;  // its replies replace the recorded ones
  std::uint64_t seed = 1;  // for latencies and timers; the outcome must not depend on it
  unsigned jobs = 1;       // transcripts run in parallel
  const std::atomic<bool>* interrupt = nullptr;  // stops the run between steps; may be null
};

enum class Verdict : std::uint8_t {
  passed,
  differs,
  not_run,  // it uses commands that the model lacks, or a wait timed out on both sides
};

struct Outcome {
  std::string file, name, server, dialect;
  Verdict verdict = Verdict::passed;
  std::size_t steps = 0;
  std::size_t compared = 0;                    // number of replies and views compared
  std::vector<Difference> differences;         // empty if the transcript passed
  std::vector<std::string> unknown_commands;   // commands that the model lacks, sorted
  std::optional<std::string> wait_error = {};  // set if a wait timed out on the binary
};

struct ConformReport {
  std::vector<Outcome> outcomes;  // in path order
  bool interrupted = false;       // the remaining transcripts were not run
  std::size_t count(Verdict verdict) const;
  Status status() const;  // a difference takes precedence over an incomplete run
};

// Runs one transcript and compares the results.
// ERRORS: throws InputError for an unknown dialect, an invalid transcript, or servers that fail to
// start.
Outcome check_transcript(const Transcript& transcript, const ConformOptions& options);
// Runs all transcripts. Calls the optional `on_outcome` in report order, as soon as an outcome and
// all earlier ones are available.
ConformReport conform(const ConformOptions& options,
                      const std::function<void(const Outcome&)>& on_outcome = {});

// Expands each directory in `paths` to the *.json files below it, sorted by path.
// ERRORS: throws InputError for a missing path or a directory without transcripts.
std::vector<std::string> find_transcript_files(const std::vector<std::string>& paths);

}  // namespace slotlab::compare

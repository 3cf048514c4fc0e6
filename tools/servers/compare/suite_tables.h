// The fixed runs of `slotlab compare`, besides the probes (replay/probe_table.h). A run has no
// expected outcome, because the two sides of the comparison are checked against each other.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "tools/servers/compare/transcript.h"

namespace slotlab::compare {

struct SuiteEntry {
  std::string name;
  std::string cluster;  // YAML, without title, operators and checks
  std::string events;
  bool needs_valkey_9 = false;               // only for a timed run
  Position cluster_at = {}, events_at = {};  // in its file
};

// Runs of the model through migrations, claims, elections and failure detection. They come from
// scenarios/suite/directed.runs. Any node may crash, and may suspect any other.
std::vector<SuiteEntry> list_directed_runs();
const char* read_directed_runs();  // the text of that file

// Runs in virtual time, for what the model lacks. They come from scenarios/suite/timed.runs, which
// explains its notation. Those with options that `dialect` lacks are omitted.
std::vector<Transcript> list_timed_runs(const protocol::Dialect& dialect);
const char* read_timed_runs();  // the text of that file

// The runs of a file that the user has written. It is like timed.runs, whose macros and default
// cluster it inherits; or a scenario with a script; or one through which random walks are taken.
struct OwnRuns {
  std::vector<Transcript> timed = {};
  std::optional<scenario::Scenario> scenario = {};

  bool empty() const { return timed.empty() && !scenario; }
};
// ERRORS: throws InputError, with its location, if a part of the file is invalid or cannot be run.
OwnRuns load_own_runs(const std::string& path);

// The JSON text of recorded transcripts; see embed_transcripts.cmake.
std::span<const char* const> list_builtin_transcripts();
// The text of scenarios/suite/generated.json, which `./dev mutants --generate` writes. Its runs
// extend the directed ones to the remaining branches of the node (docs/internals/conformance.md).
const char* read_generated_runs();

}  // namespace slotlab::compare

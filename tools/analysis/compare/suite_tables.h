// The fixed runs of `slotlab compare`, besides the probes (replay/probe_table.h). A run has no
// expected outcome, because the two sides of the comparison are checked against each other.
#pragma once

#include <span>
#include <string>
#include <vector>

namespace slotlab::compare {

struct SuiteEntry {
  std::string name;
  std::string cluster;          // YAML, without title, operators and checks
  std::string events;           // in one of the two notations below
  bool needs_valkey_9 = false;  // other servers do not start with the cluster's options
};

// Runs of the model through migrations, claims, elections and failure detection. The notation is
// that of replay/event_script.h. Any node may crash, and may suspect any other.
std::vector<SuiteEntry> list_directed_runs();

// Runs in virtual time, for the length of timers and for commands that the model lacks:
//
//   A: GET k          sends a command, with the placeholders of name_map.h
//   A/&1: BLPOP k 0   sends a command on a separate connection named 1, and does not wait
//   reply &1          compares what that connection has received so far
//   wait 3 A is ok    waits up to 3 s for a wait condition of transcript.h
//   look A B          compares these nodes, or all if none is named
//   settle            waits for convergence, and compares all nodes
//   sleep 500         in ms
//   kill A, restart A, pause A, resume A, partition A B C, heal A B C
std::vector<SuiteEntry> list_timed_runs();

// The JSON text of recorded transcripts; see embed_transcripts.cmake.
std::span<const char* const> list_builtin_transcripts();
// The text of tests/data/suite/generated.json, which `./dev mutants --generate` writes. Its runs
// extend the directed ones to the remaining branches of the node (docs/internals/conformance.md).
const char* read_generated_runs();

}  // namespace slotlab::compare

// A transcript holds the commands sent to real servers, their replies and the nodes' local views.
// docs/internals/conformance.md outlines the JSON format.
//
// The parser is strict: an unknown field, wait condition or setting is an error with a source
// location, because ignoring part of a transcript would invalidate the comparison.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/scenario.h"
#include "models/scenario/step.h"
#include "tools/servers/compare/json.h"

namespace slotlab::compare {

// Selects the part of a reply that is compared.
enum class RecordMode : std::uint8_t {
  all,
  sorted,  // an array, regardless of its order
  length,  // only the length of an array
  type,    // only the RESP type
  jobs,    // Valkey's CLUSTER GETSLOTMIGRATIONS, without times and sizes
  tasks,   // Redis's CLUSTER MIGRATION STATUS, without integers other than 0 and -1
};

// A step, with what a transcript has recorded about it.
struct RecordedStep {
  scenario::Step step;
  // The reply, the views by node name, or the stored keys. Null for other steps, for a reply that
  // is read later, and for one that is not expected yet.
  Json result = nullptr;
  RecordMode record = RecordMode::all;
  std::string task = {};  // placeholder for the task ID in the reply, such as "#T1"
  std::size_t line = 0;   // 0 if it is not a step of a file

  template <class Action>
  const Action* get_if() const {
    return std::get_if<Action>(&step.action);
  }
};

struct Transcript {
  std::string file;
  std::string name;
  std::vector<std::string> servers;             // the recorded releases, such as "redis 7.0.15"
  std::vector<scenario::ServerOption> options;  // the settings as written, for server binaries
  scenario::Scenario cluster;                   // initial nodes, settings, and any script
  std::vector<protocol::Slot> watched_slots;    // the slots whose keys are read for a view
  std::vector<std::string> inspected_keys;      // read with each view if both sides are binaries
  bool has_jobs_in_views = false;               // views include Valkey's atomic slot migrations
  std::vector<RecordedStep> steps;
  Json final_views;  // by node name
};

// `file` is used in error messages. ERRORS: throws InputError, "FILE:LINE:COLUMN: ...".
Transcript parse_transcript(std::string_view text, const std::string& file);
// ERRORS: throws InputError if the file is unreadable or invalid.
Transcript load_transcript(const std::string& path);
// Expands each directory in `paths` to the *.json files below it, sorted by path.
// ERRORS: throws InputError for a missing path or a directory without transcripts.
std::vector<std::string> find_transcript_files(const std::vector<std::string>& paths);

// Returns the dialect name of a server, with its patch release: "redis 7.2.11" is "redis-7.2.11".
// The result may be unknown to protocol::find_dialect().
std::string make_dialect_name(std::string_view server);

}  // namespace slotlab::compare

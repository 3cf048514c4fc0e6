// A transcript: what real servers answered, command by command, and what each node saw. As plain
// structs, read from the JSON files that the recorder writes (docs/conformance.md has the format).
// The parser is strict: a field, a wait or a setting that it does not know is an error with its
// place, since a transcript that is half understood proves nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "models/analysis/conformance/json.h"
#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "models/scenario/scenario.h"

namespace slotlab::conform {

// How much of a reply counts.
enum class Record : std::uint8_t {
  all,
  sorted,
  length,
  type,
  jobs,    // of CLUSTER GETSLOTMIGRATIONS: without times and sizes
  status,  // of CLUSTER MIGRATION STATUS: of a number only whether it is 0 or -1
};

struct CommandStep {
  std::string at;
  std::vector<std::string> words;  // with @B, %B and the like
  std::string connection = "main";
  Record record = Record::all;
  std::string later;  // the reply is not awaited; a LaterStep of this name asks for it
  std::string task;   // what the id in the reply is called from here on: "#T1"
  Json reply;         // null: `later`
};

// Looks at the reply that was not awaited.
struct LaterStep {
  std::string name;
  Json reply;  // null: it has not come
};

// What a wait waits for.
struct Condition {
  enum class Kind : std::uint8_t {
    converged,
    is_master,      // node
    is_replica_of,  // node, other
    sees_fail,      // node, other
    sees_ok,        // node, other
    sees_slot_at,   // node, slot, other
    is_ok,          // node
    is_down,        // node
    in_sync,        // node
    job_is,         // node, slot, other: the state
    task_is,        // node, task, other: the state
    task_retried,   // node, task
  };
  Kind kind = Kind::converged;
  std::string node, other, task = {};
  protocol::Slot slot = 0;
};

struct WaitStep {
  Condition condition;
  std::string text;  // as written
  std::uint32_t timeout_s = 40;
};

struct LookStep {
  std::vector<std::string> nodes;
  Json saw;  // by node
};

struct FaultStep {
  enum class Kind : std::uint8_t { kill, restart, pause, resume };
  Kind kind = Kind::kill;
  std::string node;
  std::string given = {};  // pause: as soon as this one has given the slots of a migration away
};

// The node does not go on with a migration before this point, until it is released.
struct HoldStep {
  std::string node;
  std::string before;  // "handoff", "snapshot" or "trimming"; empty: go on
};

// Which keys the node has in memory, whoever owns their slots.
struct StoredStep {
  std::string node;
  std::vector<std::string> keys;
  Json found;
};

struct SleepStep {
  std::uint32_t ms = 0;
};

struct Step {
  std::variant<CommandStep, WaitStep, LookStep, FaultStep, LaterStep, HoldStep, StoredStep,
               SleepStep>
      what;
  std::size_t line = 0;
  Json script;  // the step as written, without its reply or views
};

struct Transcript {
  std::string file;
  std::string name;
  std::string server;                         // "redis 7.0.15"
  std::map<std::string, std::string> config;  // server settings as written, for real servers
  scenario::Scenario cluster;                 // the nodes as they start, and the settings
  std::vector<protocol::Slot> watch;
  bool jobs = false;  // the views list the migrations that the servers drive
  std::vector<Step> steps;
  Json final_views;  // by node
  Json json;         // all of it as written
};

// `file` is the name to print. ERRORS: throws InputError, "FILE:LINE:COLUMN: ...".
Transcript parse_transcript(std::string_view text, const std::string& file);
// ERRORS: as well if the file cannot be read.
Transcript load_transcript(const std::string& path);

// Returns the dialect name of a server, with its patch release: "redis 7.2.11" is "redis-7.2.11".
// The result may be unknown to protocol::dialect_named().
std::string dialect_of_server(std::string_view server);

}  // namespace slotlab::conform

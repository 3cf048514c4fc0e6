// A transcript holds the commands sent to real servers, their replies and the nodes' local views.
// docs/internals/conformance.md outlines the JSON format.
//
// The parser is strict: an unknown field, wait condition or setting is an error with a source
// location, because ignoring part of a transcript would invalidate the comparison.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/scenario.h"
#include "sim/system/fault.h"
#include "tools/analysis/compare/json.h"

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

struct CommandStep {
  std::string node;
  std::vector<std::string> args;  // may contain @B (the ID of node B) and %B (its address)
  std::string connection = "main";
  RecordMode record = RecordMode::all;
  std::string deferred_name;  // if set, the DeferredReplyStep of this name reads the reply
  std::string task;           // placeholder for the task ID in the reply, such as "#T1"
  Json reply;                 // null if the reply is deferred
};

// Checks the reply to an earlier command that was sent without waiting.
struct DeferredReplyStep {
  std::string name;
  Json reply;  // null if no reply is expected yet
};

// The condition of a WaitStep. Each kind lists the fields that it uses.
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
    job_is,         // node, slot, other (the state of an atomic migration in Valkey)
    task_is,        // node, task, other (the state of an atomic migration in Redis)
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

struct ViewStep {
  std::vector<std::string> nodes;
  Json views;  // by node name
};

// Injects a fault as soon as the source of an atomic slot migration has sent STREAM-EOF.
struct HandoffStep {
  std::string source;
  sim::Fault fault;
};

// Suspends a node's atomic slot migration before the given phase, or releases it.
struct HoldStep {
  std::string node;
  std::string before;  // "handoff", "snapshot" or "trimming"; empty to release
};

// Checks which of `keys` the node stores, regardless of slot ownership.
struct StoredKeysStep {
  std::string node;
  std::vector<std::string> keys;
  Json found;
};

struct SleepStep {
  std::uint32_t ms = 0;
};

// Acts on the host of a server binary. Only a script has such steps.
struct HostStep {
  enum class Kind : std::uint8_t {
    terminate,  // sends SIGTERM
    move,       // to the initial address of `former_holder`, or to a new one if that is empty
    edit,       // replaces `old_text` with `new_text` in nodes.conf
    wipe,       // deletes all files
  };
  Kind kind;
  std::string node, former_holder = {}, old_text = {}, new_text = {};
};

// Sends `node` a PING that has the header and gossip of `sender`, except for `fields`, as a server
// of another version or with a bug would. Only a script has such steps.
struct PacketStep {
  std::string sender, node;
  std::map<std::string, std::uint32_t> fields = {};  // see replay::set_packet_field()
};

struct Step {
  using Action =
      std::variant<CommandStep, WaitStep, ViewStep, sim::Fault, HandoffStep, DeferredReplyStep,
                   HoldStep, StoredKeysStep, SleepStep, HostStep, PacketStep>;
  Action action;
  std::size_t line = 0;  // 0 if it is not a step of a file
};

struct Transcript {
  std::string file;
  std::string name;
  std::vector<std::string> servers;             // the recorded releases, such as "redis 7.0.15"
  std::vector<scenario::ServerOption> options;  // the settings as written, for server binaries
  scenario::Scenario cluster;                   // initial nodes and parsed settings
  std::vector<protocol::Slot> watched_slots;    // the slots whose keys are read for a view
  std::vector<std::string> inspected_keys;      // read with each view if both sides are binaries
  bool has_jobs_in_views = false;               // views include Valkey's atomic slot migrations
  std::vector<Step> steps;
  Json final_views;  // by node name
};

// Parses the text of a wait, such as "A sees B fail". Returns nullopt if it is malformed.
std::optional<Condition> parse_condition(const std::string& text);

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

// Returns the fault for a keyword, without its nodes. Transcripts use "kill" for a crash.
// REQUIRES: `keyword` is "kill", or valid for scenario::parse_fault_keyword().
sim::Fault parse_recorded_fault(const std::string& keyword);

}  // namespace slotlab::compare

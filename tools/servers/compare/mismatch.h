// Finds and names the values in which the old and the new side of a comparison differ in one run.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "tools/servers/compare/test_case.h"

namespace slotlab::compare {

// One value that differs between the sides after an event. Its texts may come from a server, and
// are untrusted.
struct Mismatch {
  std::size_t event = 0;  // its number, 1-based; 0 denotes the initial state
  std::string event_kind = {}, node = {};
  replay::Field field = {};
  std::string old_value = {}, new_value = {};
  bool ends_old_run = false, ends_new_run = false;  // that side cannot continue

  bool is_in_initial_state() const { return event == 0; }
  bool ends_run() const { return ends_old_run || ends_new_run; }
  bool is_crash() const { return field.kind == FieldKind::crash; }
  bool is_new_crash() const { return is_crash() && !ends_old_run; }
  // Whether these are replies to a data command, of which at least one is a redirection.
  bool is_routing() const;
  // Whether stored keys differ, or the replies to a read that both sides have served.
  bool is_about_keys() const;
  // Returns a word for what differs: "epoch", "open-slot", "nodes-conf", "routing" and so on.
  std::string subject() const;
  std::string describe_new_node() const;  // "has another epoch"
  // Whether the difference can change what running nodes do next. It cannot if the value only
  // presents the state of a node, as CLUSTER SHARDS or nodes.conf does.
  bool affects_state() const;
  // Returns the commands that read the value, or "" if it is an output or is in a file.
  std::string query() const;
  // Returns "EVENT-KIND/SUBJECT", such as "cluster-setslot/nodes-conf". For routing, and for the
  // CLUSTER queries that the comparison itself sends, it is only the subject: "cluster-shards".
  std::string name() const;
  // Returns what differs and how, without nodes, slots, keys and numbers, so that it can be
  // recognized in other runs: "state of slot: importing from > none".
  std::string symptom() const;
  auto members() {  // serialized for MPI
    return std::tie(event, event_kind, node, field, old_value, new_value, ends_old_run,
                    ends_new_run);
  }
};

// Why a run has not been compared to its end. A report has one entry for each reason.
struct EarlyEnd {
  std::string place = {};   // "event 6, A", or "" if the reason says it
  std::string reason = {};  // "process: hangs"

  std::string text() const { return place.empty() ? reason : place + ": " + reason; }
  auto members() { return std::tie(place, reason); }  // serialized for MPI
};

struct RunComparison {
  std::vector<Mismatch> mismatches = {};        // by event, and then by the kind of field
  std::optional<EarlyEnd> why_incomplete = {};  // if neither side could finish the run
  std::optional<EarlyEnd> shared_crash = {};    // if both sides have crashed at the same event
  std::optional<EarlyEnd> shared_error = {};    // if their Record::first_error is the same
  std::optional<EarlyEnd> shared_timeout = {};  // likewise for Record::first_timeout
  std::size_t events = 0;                       // the number of events that were compared
  std::size_t replies_and_views = 0;            // how many of these were compared, for the report
  auto members() {                              // serialized for MPI
    return std::tie(mismatches, why_incomplete, shared_crash, shared_error, shared_timeout, events,
                    replies_and_views);
  }
};

// A field gives a mismatch whenever it changes on a side, and the two values then differ.
RunComparison compare_records(const Record& old_record, const Record& new_record);

// Returns the last few lines that the node has logged between the first event and the mismatch in
// `record`, but not in `other`, without their timestamps.
std::vector<std::string> list_own_log_lines(const Mismatch& mismatch, const Record& record,
                                            const Record& other);

}  // namespace slotlab::compare

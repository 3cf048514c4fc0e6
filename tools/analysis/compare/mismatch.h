// Finds and names the values in which the old and the new side of a comparison differ in one run.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "tools/analysis/compare/test_run.h"

namespace slotlab::compare {

// One value that differs between the sides after an event. Its texts may come from a server, and
// are untrusted.
struct Mismatch {
  std::size_t event = 0;  // its number, 1-based; 0 denotes the initial state
  std::string event_kind = {}, node = {}, field = {};
  std::string old_value = {}, new_value = {};
  bool ends_run = false;  // nothing later can be compared

  // Returns the kind of field: "epoch", "open-slot", "nodes-conf", "routing", "crash" and so on.
  std::string subject() const;
  // Returns "EVENT-KIND/SUBJECT", such as "cluster-setslot/nodes-conf". For routing, and for the
  // CLUSTER queries that the comparison itself sends, it is only the subject: "cluster-shards".
  std::string name() const;
  auto members() {
    return std::tie(event, event_kind, node, field, old_value, new_value, ends_run);
  }
};

struct RunComparison {
  std::vector<Mismatch> mismatches = {};  // the earliest one per field, in event order
  std::string lost = {};                  // why both sides ended early in the same way, or ""
  std::size_t events = 0;                 // the number of events that were compared
  std::size_t replies_and_views = 0;      // the smaller count of the two Records
  auto members() { return std::tie(mismatches, lost, events, replies_and_views); }
};

RunComparison compare_records(const Record& old_record, const Record& new_record);
// Returns the events of the record that has more of them.
const std::vector<RecordedEvent>& select_longer_events(const Record& old_record,
                                                       const Record& new_record);

// Returns the server functions that handle this kind of event and field, with the names that they
// have in the version of `binary`. The first is the most likely cause.
std::vector<std::string> list_server_functions(const Mismatch& mismatch,
                                               const cluster::ServerBinary& binary);

// Returns up to four lines that the node has logged during the event in `record`, but not in
// `other`, without their timestamps.
std::vector<std::string> list_own_log_lines(const Mismatch& mismatch, const Record& record,
                                            const Record& other);

}  // namespace slotlab::compare

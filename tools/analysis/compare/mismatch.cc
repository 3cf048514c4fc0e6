#include "tools/analysis/compare/mismatch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "sim/base/text.h"

namespace slotlab::compare {
namespace {

using replay::Observation;

// Maps the start of a field's name to its subject. The mismatches of one event are sorted in this
// order, because a difference in an earlier row usually causes those in later rows.
constexpr std::pair<std::string_view, std::string_view> kSubjects[] = {
    {"process", "crash"},
    {"child process", "crash"},
    {"role", "role"},
    {"master of", "role"},
    {"slots", "slots"},
    {"config epoch", "epoch"},
    {"current epoch", "epoch"},
    {"state of slot", "open-slot"},
    {"failure flag", "failure-flag"},
    {"failure reports", "failure-reports"},
    {"cluster state", "cluster-state"},
    {"atomic migration", "atomic-migration"},
    {"key", "keys"},
    {"reply", "reply"},
    {"packet", "packet"},
    {"INFO replication", "replication"},
    {"nodes.conf:", "nodes-conf"},
    {"nodes.conf after", "fsync"},
    {"read ", "routing"},
    {"CLUSTER INFO", "cluster-info"},
    {"CLUSTER SLOTS", "cluster-slots"},
    {"CLUSTER SHARDS", "cluster-shards"}};

// Returns the size of kSubjects if no row matches.
std::size_t find_subject_row(const std::string& field) {
  const auto matches = [&](const auto& row) { return field.starts_with(row.first); };
  return static_cast<std::size_t>(std::ranges::find_if(kSubjects, matches) - std::begin(kSubjects));
}

// Whether the field is an output, which has a value only in the event that produces it.
bool is_output_field(const std::string& field) {
  return field.starts_with("reply") || field.starts_with("packet") || field.starts_with("message");
}

bool is_crash_field(const std::string& field) { return field.ends_with("process"); }

bool is_redirection(const std::string& reply) {
  return std::ranges::any_of(
      std::array{"MOVED ", "ASK ", "TRYAGAIN ", "CLUSTERDOWN ", "CROSSSLOT "},
      [&](const char* code) { return reply.find(code) != std::string::npos; });
}

// Compares the observations of the events before `limit`. An observation is a change of a field, so
// this tracks the current value on each side, and reports each field once.
void compare_observations(const Record& old_record, const Record& new_record, std::size_t limit,
                          std::vector<Mismatch>& mismatches) {
  struct Values {
    std::string old_value = "none", new_value = "none";
    bool is_reported = false;
  };
  std::map<std::string, std::map<std::string, Values>> values;  // by node, then by field
  std::map<std::size_t, std::vector<std::pair<const Observation*, bool>>> changes_by_event;
  for (const bool is_new : {false, true}) {
    for (const Observation& each : (is_new ? new_record : old_record).observations) {
      if (each.event < limit) changes_by_event[each.event].emplace_back(&each, is_new);
    }
  }
  for (const auto& [event, changes] : changes_by_event) {
    for (const auto& [change, is_new] : changes) {
      Values& current = values[change->node][change->field];
      (is_new ? current.new_value : current.old_value) = change->value;
    }
    std::vector<Mismatch> found;
    for (const auto& [change, is_new] : changes) {
      Values& current = values[change->node][change->field];
      if (current.old_value != current.new_value && !current.is_reported) {
        current.is_reported = true;
        found.push_back({.event = event,
                         .node = change->node,
                         .field = change->field,
                         .old_value = current.old_value,
                         .new_value = current.new_value});
      }
      if (is_output_field(change->field)) current.old_value = current.new_value = "none";
    }
    std::ranges::stable_sort(found, {}, [](auto& each) { return find_subject_row(each.field); });
    mismatches.insert(mismatches.end(), found.begin(), found.end());
  }
}

// Whether two records end alike. The text of a crash or an error is ignored, because it may contain
// a line number or a path.
bool is_same_end(const Observation& a, const Observation& b) {
  const bool ignores_value = is_crash_field(a.field) || a.field == kImpossibleField;
  return a.event == b.event && a.node == b.node && a.field == b.field &&
         (ignores_value || a.value == b.value);
}

// Returns the mismatch for two records that end differently. Its node and field come from the new
// record's end, unless only the old record ends at `event` or the old server has crashed.
// REQUIRES: at least one record has an end at `event`, and none has an earlier one.
Mismatch describe_ends(const Record& old_record, const Record& new_record, std::size_t event) {
  const auto ends = [&](const Record& record) { return record.end && record.end->event == event; };
  const bool has_old_crashed = ends(old_record) && is_crash_field(old_record.end->field);
  const bool shows_new = ends(new_record) && !has_old_crashed;
  const Record& shown = shows_new ? new_record : old_record;
  const Record& other = shows_new ? old_record : new_record;
  const Observation& stop = *shown.end;
  std::string other_value = shown.expected;  // a side that continues has the expected value
  if (ends(other)) {
    const Observation& end = *other.end;
    const bool is_same_field = end.node == stop.node && end.field == stop.field;
    other_value =
        is_same_field ? end.value : fmt::format("({} {}: {})", end.node, end.field, end.value);
  }
  return {.event = event,
          .node = stop.node,
          .field = stop.field,
          .old_value = shows_new ? other_value : stop.value,
          .new_value = shows_new ? stop.value : other_value,
          .ends_run = true};
}

struct FunctionRow {
  std::string_view event_kind, subject;  // empty: any
  std::string_view functions;            // as Redis 7.4 names them
};

// SOURCE: the SOURCE comments of the handlers in models/node.
constexpr FunctionRow kFunctions[] = {
    {"", "routing", "getNodeByQuery"},
    {"", "cluster-shards", "clusterCommandShards updateShardId"},
    {"", "cluster-slots", "clusterCommandSlots"},
    {"", "cluster-info", "genClusterInfoString"},
    {"", "cluster-state", "clusterUpdateState"},
    {"heartbeat", "slots", "clusterUpdateSlotsConfigWith"},
    {"heartbeat", "open-slot", "clusterUpdateSlotsConfigWith"},
    {"heartbeat", "keys", "clusterUpdateSlotsConfigWith delKeysInSlot"},
    {"heartbeat", "epoch", "clusterProcessPacket clusterHandleConfigEpochCollision"},
    {"heartbeat", "failure-flag", "markNodeAsFailingIfNeeded clearNodeFailureIfNeeded"},
    {"heartbeat", "failure-reports", "clusterProcessGossipSection"},
    {"heartbeat", "", "clusterProcessPacket clusterUpdateSlotsConfigWith"},
    {"update", "", "clusterProcessPacket clusterUpdateSlotsConfigWith"},
    {"fail", "", "clusterProcessPacket"},
    {"meet", "", "clusterProcessPacket"},
    {"mfstart", "", "clusterProcessPacket"},
    {"auth-request", "", "clusterSendFailoverAuthIfNeeded"},
    {"auth-ack", "", "clusterHandleSlaveFailover clusterFailoverReplaceYourMaster"},
    {"election", "", "clusterHandleSlaveFailover"},
    {"manual-failover-timeout", "", "manualFailoverCheckTimeout resetManualFailover"},
    {"suspect", "", "clusterCron"},
    {"idle", "", "clusterCron clusterHandleSlaveFailover clusterHandleSlaveMigration"},
    {"report-timeout", "", "clusterNodeCleanupFailureReports"},
    {"handshake-timeout", "", "clusterNodeCronHandleReconnect"},
    {"migrate-replica", "", "clusterHandleSlaveMigration"},
    {"restart", "", "clusterLoadConfig verifyClusterConfigWithData"},
    {"start", "", "clusterLoadConfig"},
    {"migrate", "", "migrateCommand"},
    {"restore", "", "migrateCommand restoreCommand"},
    {"sync", "open-slot", "clusterEncodeOpenSlotsAuxField clusterDecodeOpenSlotsAuxField"},
    {"sync", "", "syncCommand syncWithMaster"},
    {"blocked-command", "", "clusterRedirectBlockedClientIfNeeded"},
    {"replicate", "open-slot", "clusterCommandSetSlot"},
    {"cluster-setslot", "epoch", "clusterCommandSetSlot clusterBumpConfigEpochWithoutConsensus"},
    {"cluster-setslot", "", "clusterCommandSetSlot"},
    {"cluster-bumpepoch", "", "clusterBumpConfigEpochWithoutConsensus"},
    {"cluster-failover", "", "clusterCommandSpecial clusterFailoverReplaceYourMaster"},
    {"cluster-replicate", "", "clusterSetMaster"},
    {"cluster-forget", "", "clusterCommandSpecial clusterDelNode"},
    {"cluster-reset", "", "clusterReset"},
    {"cluster-meet", "", "clusterStartHandshake"},
    {"", "replication", "clusterSetMaster replicationSetMaster"},
    {"", "nodes-conf", "clusterDoBeforeSleep"},
    {"", "fsync", "clusterDoBeforeSleep"}};

std::vector<std::string> list_log_messages(const Mismatch& mismatch, const Record& record) {
  std::vector<std::string> messages;
  for (const Observation& log : record.logs) {
    if (log.event != mismatch.event || log.node != mismatch.node) continue;
    for (const std::string_view line : split(log.value, '\n')) {
      // In "1:M 14 Nov 2023 22:13:22.000 * text", the log level is * (notice) or # (warning).
      const std::size_t level = std::min(line.find(" * "), line.find(" # "));
      if (level != line.npos) messages.emplace_back(line.substr(level + 3));
    }
  }
  return messages;
}

}  // namespace

std::string Mismatch::subject() const {
  const bool has_redirection = is_redirection(old_value) || is_redirection(new_value);
  if (field.starts_with("read ") && !has_redirection) return "keys";
  if (field.starts_with("reply") && event_kind == "command" && has_redirection) return "routing";
  const std::size_t row = find_subject_row(field);
  if (row < std::size(kSubjects)) return std::string(kSubjects[row].second);
  return to_lower(field.substr(0, field.find(' ')));
}

std::string Mismatch::name() const {
  const std::string what = subject();
  const bool is_requested = what == "routing" || field.starts_with("CLUSTER ");
  return is_requested ? what : event_kind + "/" + what;
}

const std::vector<RecordedEvent>& select_longer_events(const Record& old_record,
                                                       const Record& new_record) {
  return (old_record.events.size() > new_record.events.size() ? old_record : new_record).events;
}

RunComparison compare_records(const Record& old_record, const Record& new_record) {
  const auto find_end = [](const Record& record) {
    return record.end ? record.end->event : SIZE_MAX;
  };
  const std::size_t limit = std::min(find_end(old_record), find_end(new_record));
  const std::vector<RecordedEvent>& events = select_longer_events(old_record, new_record);
  RunComparison result{
      .events = std::min(events.size(), limit),
      .replies_and_views = std::min(old_record.replies_and_views, new_record.replies_and_views)};
  compare_observations(old_record, new_record, limit, result.mismatches);
  if (old_record.end && new_record.end && is_same_end(*old_record.end, *new_record.end)) {
    const Observation& end = *old_record.end;
    result.lost =
        fmt::format("event {}: {}{}{}: {} instead of {}", end.event, end.node,
                    end.node.empty() ? "" : ", ", end.field, end.value, old_record.expected);
  } else if (limit != SIZE_MAX) {
    result.mismatches.push_back(describe_ends(old_record, new_record, limit));
  }
  for (Mismatch& each : result.mismatches) {
    each.event_kind = each.event == 0 ? "start" : events.at(each.event - 1).kind;  // 1-based
  }
  return result;
}

std::vector<std::string> list_server_functions(const Mismatch& mismatch,
                                               const cluster::ServerBinary& binary) {
  const std::string subject = mismatch.subject();
  const bool is_valkey = binary.product == "valkey" && binary.is_at_least(8, 0);
  // If name() omits the event kind, the event is irrelevant, so only the subject's row applies.
  const bool takes_first_match = !mismatch.name().ends_with("/" + subject);
  std::string text;
  for (const FunctionRow& row : kFunctions) {
    if (!row.event_kind.empty() && row.event_kind != mismatch.event_kind) continue;
    if (row.subject.empty() || row.subject == subject) text += fmt::format("{} ", row.functions);
    if (!text.empty() && takes_first_match) break;
  }
  if (text.empty() && mismatch.event_kind.starts_with("cluster-")) text = "clusterCommandSpecial";
  if (is_valkey) {
    replace_all(text, "Slave", "Replica");
    replace_all(text, "Master", "Primary");
  } else {
    replace_all(text, "clusterCommandSetSlot", "clusterCommandSpecial");
    if (!binary.is_at_least(7, 4)) replace_all(text, "clusterCommandSpecial", "clusterCommand");
  }
  std::vector<std::string> functions;
  for (const std::string_view name : split_whitespace(text)) {
    if (std::ranges::count(functions, name) == 0) functions.emplace_back(name);
  }
  return functions;
}

std::vector<std::string> list_own_log_lines(const Mismatch& mismatch, const Record& record,
                                            const Record& other) {
  constexpr std::size_t kMaxLines = 4;
  const std::vector<std::string> known = list_log_messages(mismatch, other);
  std::vector<std::string> lines = list_log_messages(mismatch, record);
  std::erase_if(lines, [&](const auto& line) { return std::ranges::count(known, line) > 0; });
  if (lines.size() > kMaxLines) lines.resize(kMaxLines);
  return lines;
}

}  // namespace slotlab::compare

// The parts of a Timeline that read a server's log and its keys.
#include <algorithm>

#include "models/protocol/key_slot.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/timeline.h"

namespace slotlab::fuzz::server {

bool Timeline::read_log(Node& node) {
  const std::string_view log = cluster_.simulation().output(node.host);
  // A query can append to the log, so the lines are copied first.
  const std::size_t start = std::min(node.log_offset, log.size());  // a long log is truncated
  const std::size_t end = log.rfind('\n') + 1;
  node.log_offset = std::max(start, end);
  if (end <= start) return false;
  const std::string lines(log.substr(start, end - start));
  for (const std::string_view line : split(lines, '\n')) {
    const std::size_t level = std::min(line.find(" * "), line.find(" # "));
    if (level != std::string_view::npos) read_log_line(node, line.substr(level + 3));
  }
  return true;
}

// SOURCE: the messages of Redis 6.2.6 to 8.8.0, and of Valkey 9.0.3 and 9.1.0.
void Timeline::read_log_line(Node& node, std::string_view line) {
  using enum Change::Reason;
  const auto has = [&](std::string_view text) { return line.find(text) != line.npos; };
  const auto quote = [&](Change::Kind kind) {
    add(node, {.kind = kind, .text = "logs: " + std::string(line)});
  };
  if (has("Ready to accept connections")) {
    node.sync = Change::Sync::restarted;
    node.failover = election;
    node.has_candidacy = false;
    update_address(node);
    add(node, {.kind = Change::Kind::start});
    observe_keys(node, kEverySlot, restart);
  } else if (has("sync: Finished with success") || has("Successful partial resync")) {
    node.sync = Change::Sync::done;
    add(node, {.text = has("partial") ? "continues to replicate" : "completes a full sync"});
    observe_keys(node, kEverySlot);
  } else if (has("failover") && has(" request accepted")) {
    node.failover = has("Forced") ? forced : manual;
  } else if (has("Manual failover timed out")) {
    node.failover = election;
  } else if (has("Starting a failover election")) {
    node.has_candidacy = true;
    quote(Change::Kind::remark);
  } else if (has("Failover election won")) {
    node.promotion = node.has_candidacy ? node.failover : old_votes;
  } else if (has("Taking over the ")) {
    node.promotion = takeover;
  } else if (has("configEpoch collision")) {
    node.has_collision = true;
  } else if (has("is ready to takeover slots") || has("completed successfully. This node")) {
    node.has_atomic_import = true;
  } else if (has("New slot import job created")) {
    add(node, {.text = "starts an atomic import"});
  } else if (has("Write pause timeout") || has("Write loss risk")) {
    quote(Change::Kind::pause_timeout);
  } else if (has("payload version or checksum are wrong")) {
    quote(Change::Kind::rejected_payload);
  } else if (has("Failover auth granted") || has("as failing (quorum") || has("Sending MEET") ||
             has("Ignore stale message") || has("Address updated for node") ||
             has("User requested shutdown") || has("Clear my importing source")) {
    quote(Change::Kind::remark);
  }
}

void Timeline::observe_keys(Node& node, const SlotRanges& slots, Change::Reason reason) {
  std::vector<std::string> keys, deleted;
  for (const std::string& key : keys_) {
    if (contains_slot(slots, protocol::key_slot(key))) keys.push_back(key);
  }
  const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node.name, keys);
  if (!stored) return;
  for (const std::string& key : keys) {
    if (stored->contains(key)) {
      node.keys.insert(key);
    } else if (node.keys.erase(key) > 0) {
      deleted.push_back(key);
    }
  }
  if (deleted.empty()) return;
  std::string text = "no longer stores " + deleted.front();
  if (deleted.size() > 1) text += " and " + format_count(deleted.size() - 1, "other key");
  const protocol::Slot slot = protocol::key_slot(deleted.front());
  add(node, {Change::Kind::deletion, {}, {}, {{slot, slot}}, reason, text, deleted});
}

// Keys that a MIGRATE has moved are not lost when the source gives up the slot.
void Timeline::record_moved_keys(Node& source, const protocol::Args& migrate) {
  Node* const target = find_node(cluster_.find_name(migrate[1] + ":" + migrate[2]));
  for (const std::string& key : migrate) {
    if (target == nullptr || !source.keys.contains(key)) continue;
    const auto stored = cluster_.read_stored_keys(source.name, {key});
    if (!stored || stored->contains(key)) continue;
    source.keys.erase(key);
    target->keys.insert(key);
  }
}

void Timeline::compare_keys(Node& holder, Node* other, const SlotRanges& slots) {
  const std::size_t index = changes_.size() - 1;
  std::set<std::string> keys = holder.keys;
  observe_keys(holder, slots);
  // A replaced master has not deleted anything yet, so what it lacks was not left behind.
  if (changes_[index].kind == Change::Kind::promotion) keys.clear();
  if (other != nullptr) observe_keys(*other, slots);
  keys.insert(holder.keys.begin(), holder.keys.end());
  for (const std::string& key : keys) {
    if (!contains_slot(slots, protocol::key_slot(key))) continue;
    if (other == nullptr || !other->keys.contains(key)) changes_[index].keys.push_back(key);
  }
}

}  // namespace slotlab::fuzz::server

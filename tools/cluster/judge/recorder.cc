// A loss is excused only by a risk that is recorded when it arises, and that has not passed since.
// The functions below are in this order:
//   1. Observations and events add risks. A master that loses its memory risks what it has not
//      saved. One that is replaced risks what its successor lacks, and what it accepts afterwards.
//   2. dismiss_survivors() removes a risk once the value is seen to be safe.
//   3. The ratings pass what remains to properties::classify().
// A risk too many excuses a real loss. tests/properties/excuses_test.cc tests the excuses.
#include "tools/cluster/judge/recorder.h"

#include "sim/base/ranges.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

void Keyspace::set(KnownKey key, const KeyContents* contents) {
  if (find(key) == contents) return;
  if (key.index >= contents_.size()) contents_.resize(key.index + 1);
  contents_[key.index] = contents;
}

bool Keyspace::holds(KnownKey key, const KeyContent& content) const {
  const KeyContents* const contents = find(key);
  return contents ? contents->contains(content) : content == kKeyAbsent;
}

void RecordedNode::set_key(KnownKey key, const KeyContents* contents) {
  if (const KeyContents* const old = keys.find(key); old != contents)
    removed.set(key, is_master && !contents ? old : nullptr);
  keys.set(key, contents);
  unreadable.erase(key);
  if (contents) never_held.erase(key);
}

bool RecordedNode::owns_or_imports(KnownKey key) const {
  return owns(key) || (is_master && contains_slot(importing, key.slot));
}

const KeyContents& RecordedNode::list_losable_contents(KnownKey key) const {
  static const KeyContents kNothing, kAbsence = {kKeyAbsent}, kExistence = {KeyContent(kKeyExists)};
  const KeyContents* const contents = keys.find(key);
  if (owns_or_imports(key)) return contents ? *contents : kAbsence;
  return contents ? kExistence : kNothing;
}

SlotRanges list_added_slots(const protocol::Args& command) {
  const bool has_ranges = is_call_of(command, "CLUSTER ADDSLOTSRANGE");
  if (!has_ranges && !is_call_of(command, "CLUSTER ADDSLOTS")) return {};
  SlotRanges slots;
  const std::size_t width = has_ranges ? 2 : 1;
  for (std::size_t i = 2; i + width <= command.size(); i += width) {
    const auto first = protocol::parse_slot(command[i]);
    const auto last = protocol::parse_slot(command[i + width - 1]);
    if (first && last && *first <= *last) slots.push_back({*first, *last});
  }
  return slots;
}

Recorder::Recorder(const KeyTable& keys, std::vector<RecordedNode> nodes)
    : keys_(&keys), nodes_(std::move(nodes)) {
  for (NodeIndex i = 0; i < nodes_.size(); ++i) nodes_[i].shard = i;
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i].master) record_new_master(i, *nodes_[i].master);
  }
}

void Recorder::record_new_master(NodeIndex replica, NodeIndex master) {
  nodes_[replica].master = master;
  if (nodes_[replica].shard == nodes_[master].shard) return;
  nodes_[replica].shard = nodes_[master].shard;
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {  // Its own replicas move with it.
    if (!nodes_[i].is_master && nodes_[i].master == replica) record_new_master(i, replica);
  }
}

void Recorder::record_view(NodeIndex index, const NodeView& view) {
  RecordedNode& node = nodes_[index];
  const SlotRanges earlier = std::exchange(node.slots, view.slots[index]);
  if (std::exchange(node.is_master, view.is_master) != view.is_master) node.was_reset = true;
  node.importing = view.importing;
  if (!view.is_master) node.election.reset();
  if (view.master && view.master != node.master) node.never_held.clear();
  if (view.master) record_new_master(index, *view.master);
  if (view.is_alone) std::tie(node.master, node.shard) = std::pair(std::nullopt, index);
  const bool has_other_slots = earlier != node.slots;
  // A replaced master is stale until it has given up all the slots that its successor claims too.
  // If there has never been one, its first observation ends that.
  if (node.is_stale() && (has_other_slots || node.replacement->contested.empty())) {
    Replacement& own = *node.replacement;
    own.contested = intersect_ranges(own.contested, node.slots);
    own.is_stale = !own.contested.empty();
  }
  if (has_other_slots) detect_undone_failover(index, earlier, view);
}

// If a successor loses a slot to the master that has never given it up, that master has undone the
// failover. `successor` has owned the slots `earlier`, and now has `view`.
void Recorder::detect_undone_failover(NodeIndex successor, const SlotRanges& earlier,
                                      const NodeView& view) {
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {
    RecordedNode& master = nodes_[i];
    if (!master.is_stale() || master.replacement->successor != successor) continue;
    const SlotRanges taken_over = intersect_ranges(master.replacement->contested, earlier);
    if (intersect_ranges(taken_over, view.slots[i]).empty()) continue;
    master.replacement.reset();
    append_if_absent(past_violations_, {.property = properties::kNoUndoneFailover,
                                        .nodes = {master.name, nodes_[successor].name}});
  }
}

// The writes and migrated keys that a stale master has accepted since it was last read are at risk.
void Recorder::observe(Observer& observer, NodeIndex index, const KnownKeys& keys) {
  RecordedNode& node = nodes_[index];
  const std::optional<NodeView> view = observer.read_view(index);
  if (!view) return;
  std::vector<const KeyContents*> before;
  if (node.is_stale())
    before = map_to_vector(keys, [&](KnownKey key) { return node.keys.find(key); });
  record_view(index, *view);
  if (!observer.read_keys(index, keys, node)) return;
  for (std::size_t i = 0; i < before.size(); ++i) {
    const KeyContents* const contents = node.keys.find(keys[i]);
    if (contents == before[i]) continue;
    if (!contents && node.owns_or_imports(keys[i])) record_write(index, keys[i], kKeyAbsent);
    for (const KeyContent& content : contents ? *contents : KeyContents()) {
      if (!before[i] || !before[i]->contains(content)) record_write(index, keys[i], content);
    }
  }
  // A key that it is handing over is about to be deleted here.
  if (!view->sends_keys && has_risks())
    dismiss_survivors(index, keys, observer.is_partitioned(index));
}

// Masters come first, because a replica's value is recognized by the digest of its master's.
void Recorder::observe_all(Observer& observer, const KnownKeys& keys) {
  const std::vector<bool> was_master = map_to_vector(nodes_, &RecordedNode::is_master);
  for (const bool masters : {true, false}) {
    for (NodeIndex i = 0; i < nodes_.size(); ++i) {
      if (was_master[i] == masters) observe(observer, i, keys);
    }
  }
}

void Recorder::observe_keys(Observer& observer, NodeIndex node, const KnownKeys& keys) {
  observer.read_keys(node, keys, nodes_[node]);
}

void Recorder::record_fault(NodeIndex index, bool is_crash) {
  RecordedNode& node = nodes_[index];
  had_fault_ = true;
  node.was_reset |= is_crash;
  if (node.is_stale()) node.replacement->has_failed = true;
}

void Recorder::record_copies(NodeIndex index) {
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {
    if (!nodes_[i].is_master && nodes_[i].master == index) nodes_[index].copies[i] = nodes_[i].keys;
  }
}

void Recorder::record_memory_loss(NodeIndex index, const Keyspace& saved) {
  for (RecordedNode& master : nodes_) {
    if (master.copies.contains(index)) master.copies[index] = saved;
  }
  const RecordedNode& node = nodes_[index];
  if (!node.is_master || node.is_stale()) return;  // If it is stale, its failover has the risks.
  for (const KnownKey key : keys_->all()) {
    for (const KeyContent& content : node.list_losable_contents(key)) {
      if (!saved.holds(key, content)) add_risk(key, content, {.holder = index});
    }
  }
}

void Recorder::record_last_save(NodeIndex node) {
  dismiss_survivors(node, keys_->all(), /*is_partitioned=*/false);
}

void Recorder::record_repair(const Observer& observer, const SlotRanges& slots) {
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {
    SlotRanges& added = nodes_[i].added_slots;
    if (observer.status(i) >= sim::Status::down) append_range(added, subtract_ranges(slots, added));
  }
}

void Recorder::record_restart(Observer& observer, NodeIndex node) {
  nodes_[node].is_shut_down = false;
  nodes_[node].copies.clear();
  if (nodes_[node].is_stale()) observe_keys(observer, node, keys_->all());  // no new writes
  observe(observer, node, keys_->all());
}

std::vector<std::pair<NodeIndex, NodeIndex>> Recorder::record_promotion(Observer& observer,
                                                                        NodeIndex index,
                                                                        bool was_forced) {
  RecordedNode& node = nodes_[index];
  const Keyspace replicated = node.keys;
  node.replacement.reset();  // It may itself have been replaced earlier.
  observe_all(observer, keys_->all());
  const std::optional<NodeView> view = observer.read_view(index);
  if (!view || !view->is_master || !node.master) return {};
  const NodeIndex master = *std::exchange(node.master, std::nullopt);
  const bool has_failed =
      view->failed.contains(master) || observer.status(master) != sim::Status::up;
  std::vector<std::pair<NodeIndex, NodeIndex>> failovers = {{master, index}};
  replace_master(master, {index, has_failed, was_forced && !has_failed}, replicated);
  // A partition excuses only the later writes. Without a failure, the successor has caught up.
  nodes_[master].replacement->has_failed |= observer.is_partitioned(master);
  if (has_failed) {
    node.election = {master, view->epoch};
    append_range(failovers, resolve_rival_elections(index, replicated));
  }
  if (has_risks()) dismiss_survivors(index, keys_->all(), observer.is_partitioned(index));
  return failovers;
}

// Two replicas of a failed master can each win an election. The later election then replaces the
// winner of the earlier one too, whichever has ended first. Returns each loser with its successor.
// SOURCE: the Redis Cluster specification, "last failover wins".
std::vector<std::pair<NodeIndex, NodeIndex>> Recorder::resolve_rival_elections(
    NodeIndex index, const Keyspace& replicated) {
  const WonElection own = nodes_[index].election.value();
  std::vector<std::pair<NodeIndex, NodeIndex>> failovers;
  for (NodeIndex rival = 0; rival < nodes_.size(); ++rival) {
    const std::optional<WonElection>& other = nodes_[rival].election;
    if (!other || other->master != own.master || other->epoch == own.epoch) continue;
    const auto [loser, winner] = failovers.emplace_back(
        other->epoch < own.epoch ? std::pair(rival, index) : std::pair(index, rival));
    replace_master(loser, {.successor = winner, .has_failed = true},
                   winner == index ? replicated : nodes_[winner].keys);
  }
  return failovers;
}

// `replicated` has the keys of the successor before its promotion.
void Recorder::replace_master(NodeIndex master, Replacement replacement,
                              const Keyspace& replicated) {
  RecordedNode& holder = nodes_[master];
  const RecordedNode& successor = nodes_[replacement.successor];
  replacement.contested = intersect_ranges(holder.slots, successor.slots);
  holder.replacement = std::move(replacement);
  const Risk risk = describe_failover(master);
  if (!risk.has_failed && !risk.was_forced) return;  // The successor has first caught up.
  for (const KnownKey key : keys_->all()) {
    if (successor.unreadable.contains(key)) continue;
    add_unreplicated_risks(key, risk, replicated);
    add_migrated_write_risks(key, risk);
  }
}

// What the master has and its successor lacks is at risk.
void Recorder::add_unreplicated_risks(KnownKey key, const Risk& failover,
                                      const Keyspace& replicated) {
  const RecordedNode& successor = nodes_[*failover.successor];
  // At its promotion, a replica may itself delete the keys of a slot that its shard has lost. If it
  // had received them, neither the failover nor the crash before it excuses their loss.
  const bool is_dropped = !successor.owns_or_imports(key) && !successor.keys.find(key);
  for (const KeyContent& content : nodes_[failover.holder].list_losable_contents(key)) {
    if (is_dropped && content != kKeyAbsent && replicated.holds(key, content)) {
      if (!list_risks(key).empty()) risks_[key.index].erase(content);
    } else if (!successor.keys.holds(key, content)) {
      add_risk(key, content, failover);
    }
  }
}

// A accepts SET k new, and migrates k to B. Its successor A1 has received neither, so it serves the
// old value, or has never had the key. The new value is then at risk, although B has it.
void Recorder::add_migrated_write_risks(KnownKey key, const Risk& failover) {
  const RecordedNode& successor = nodes_[*failover.successor];
  const KeyContents* const moved = nodes_[failover.holder].removed.find(key);
  const bool is_behind = successor.keys.find(key) || successor.never_held.contains(key);
  if (!moved || !is_behind) return;
  for (const KeyContent& content : *moved) {
    const auto holds = [&](const RecordedNode& node) { return node.keys.holds(key, content); };
    if (!holds(successor) && !list_risks(key).contains(content) &&
        std::ranges::any_of(nodes_, holds))
      add_risk(key, content, failover);
  }
}

Recorder::Risk Recorder::describe_failover(NodeIndex master) const {
  const Replacement& failover = nodes_[master].replacement.value();
  return {master, failover.successor, failover.has_failed, failover.was_forced};
}

void Recorder::record_write(NodeIndex index, KnownKey key, const KeyContent& content) {
  const RecordedNode& node = nodes_[index];
  const bool serves_key_again = !node.is_stale() && node.owns_or_imports(key);
  if (!node.replacement || serves_key_again) return;
  add_risk(key, content, describe_failover(index));
  if (content != kKeyAbsent && !nodes_[node.replacement->successor].keys.find(key))
    add_risk(key, kKeyExists, describe_failover(index));  // The whole key can be lost.
}

void Recorder::record_wrong_reply(Observer& observer, const properties::WrongReply& reply) {
  if (contains(past_violations_, reply.violation.key, &Violation::key)) return;
  const KnownKey key = keys_->find(reply.violation.key).value();
  observe_all(observer, {key});
  std::set<NodeIndex> down;  // The judge revokes an excuse that needs one which has returned.
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {
    if (observer.status(i) >= sim::Status::down) down.insert(i);
  }
  Violation& violation = past_violations_.emplace_back(reply.violation);
  if (reply.node)
    violation.set_rating(rate_wrong_read(key, reply.valid, reply.is_nil, reply.node, down));
}

const Recorder::KeyRisks& Recorder::list_risks(KnownKey key) const {
  static const KeyRisks kNone;
  return key.index < risks_.size() ? risks_[key.index] : kNone;
}

void Recorder::add_risk(KnownKey key, const KeyContent& content, const Risk& risk) {
  if (key.index >= risks_.size()) risks_.resize(key.index + 1);
  risks_[key.index].insert_or_assign(content, risk);
}

// An owner can be expected to keep what it has. A partitioned one cannot if a rival also serves the
// key, since the rival may win the slot when the partition heals.
void Recorder::dismiss_survivors(NodeIndex index, const KnownKeys& keys, bool is_partitioned) {
  const RecordedNode& node = nodes_[index];
  if (!node.is_master || node.is_stale()) return;  // Its keys may yet be discarded.
  for (const KnownKey key : keys) {
    if (list_risks(key).empty() || node.unreadable.contains(key)) continue;
    const auto is_rival = [&](const RecordedNode& other) {
      return &other != &node && !other.is_stale() && other.owns_or_imports(key);
    };
    const bool is_safe =
        node.owns(key) && !(is_partitioned && std::ranges::any_of(nodes_, is_rival));
    KeyRisks& risks = risks_[key.index];
    for (auto next = risks.begin(); next != risks.end();) {
      const auto& [content, risk] = *next;
      // B crashes while it imports a key. If the restarted B or its successor has the key, it has
      // survived, although they do not own the slot. That they lack a key proves nothing.
      const std::optional<Replacement>& failover = nodes_[risk.holder].replacement;
      const bool has_outlived_crash =
          !risk.successor && content != kKeyAbsent &&
          (index == risk.holder || (failover && failover->successor == index));
      const bool has_survived = node.keys.holds(key, content) && (is_safe || has_outlived_crash);
      next = has_survived ? risks.erase(next) : std::next(next);
    }
  }
}

KnownKeys Recorder::list_keys_at_risk(NodeIndex index, const KnownKeys& keys) const {
  const RecordedNode& node = nodes_[index];
  return filter_to_vector(keys, [&](KnownKey key) {
    const auto is_held = [&](const auto& risk) { return node.keys.holds(key, risk.first); };
    return std::ranges::any_of(list_risks(key), is_held) && node.owns(key);
  });
}

LossFacts Recorder::describe_risk(KnownKey key, const Risk& risk) const {
  return {.key = keys_->name(key),
          .holder = nodes_[risk.holder].name,
          .successor = risk.successor ? nodes_[*risk.successor].name : "",
          .holder_was_master = true,
          .holder_failed = risk.has_failed,
          .failover_was_forced = risk.was_forced,
          .was_unreplicated = risk.successor.has_value(),
          .was_volatile = !risk.successor};
}

Rating Recorder::rate_loss(KnownKey key, const KeyContent& content,
                           const std::set<NodeIndex>& gone) const {
  if (const Risk* const risk = find_or_null(list_risks(key), content)) {
    if (Rating rating = classify(describe_risk(key, *risk)); !rating.excuse.empty()) return rating;
  }
  // The only other excuse is that the content is on a crashed master that never returns.
  bool has_other_copy = false;
  for (NodeIndex i = 0; i < nodes_.size(); ++i)
    has_other_copy |= !gone.contains(i) && nodes_[i].keys.holds(key, content);
  for (const NodeIndex index : gone) {
    const RecordedNode& node = nodes_[index];
    if (node.is_shut_down || !node.is_master || node.is_stale() ||
        !node.list_losable_contents(key).contains(content))
      continue;
    for (const auto& [replica, copy] : node.copies)
      has_other_copy |= !gone.contains(replica) && copy.holds(key, content);
    return classify(LossFacts{.key = keys_->name(key),
                              .holder = node.name,
                              .holder_was_master = true,
                              .holder_is_gone = true,
                              .is_only_copy = !has_other_copy});
  }
  return {};
}

bool Recorder::is_destroyed(KnownKey key, const KeyContents& valid) const {
  bool has_copy = false;
  for (const RecordedNode& node : nodes_) {
    if (node.is_master && node.unreadable.contains(key)) return false;
    for (const KeyContent& content : valid) {
      // Most nodes lack the key. Only one that serves its slot can be said to hold its deletion.
      const bool can_hold = content != kKeyAbsent || node.owns_or_imports(key);
      if ((can_hold && node.keys.holds(key, content)) || list_risks(key).contains(content))
        return false;
    }
    has_copy = has_copy || node.keys.find(key);
  }
  return has_copy;
}

Rating Recorder::rate_wrong_read(KnownKey key, const KeyContents& valid, bool is_nil,
                                 std::optional<NodeIndex> index,
                                 const std::set<NodeIndex>& gone) const {
  if (!is_destroyed(key, valid)) {
    for (const KeyContent& content : valid) {
      // A nil reply is excused only if the key itself was at risk, and not just its latest value.
      Rating rating = rate_loss(key, is_nil ? KeyContent(kKeyExists) : content, gone);
      if (!rating.excuse.empty()) return rating;
    }
  }
  return index ? rate_stale_read(key, valid, is_nil, *index) : Rating();
}

// If another node has a valid value, the read was only stale. That can be excused if `reader`,
// which has replied, is a replaced master or a replica of that node.
Rating Recorder::rate_stale_read(KnownKey key, const KeyContents& valid, bool is_nil,
                                 NodeIndex reader) const {
  const RecordedNode& node = nodes_[reader];
  for (NodeIndex i = 0; i < nodes_.size(); ++i) {
    const auto is_held = [&](const KeyContent& each) { return nodes_[i].keys.holds(key, each); };
    const bool is_its_replica = node.master == i;
    const bool has_valid_value = nodes_[i].owns(key) && std::ranges::any_of(valid, is_held);
    // A replica that still has a key which its master has moved away is behind as well.
    const bool has_moved_key = is_its_replica && !is_nil && !nodes_[i].keys.find(key);
    if (i == reader || !(has_valid_value || has_moved_key)) continue;
    // It may have learned of its replacement since its reply.
    const bool was_replaced =
        node.is_stale() || (node.replacement && !is_its_replica && !node.owns_or_imports(key));
    LossFacts facts = was_replaced ? describe_risk(key, describe_failover(reader))
                                   : LossFacts{.key = keys_->name(key), .holder = node.name};
    facts.was_unreplicated = false;
    facts.is_stale_read = true;
    facts.replica_is_behind = is_its_replica;
    if (Rating rating = classify(facts); !rating.excuse.empty()) return rating;
  }
  return {};
}

void Recorder::encode(sim::Encoder& out) const {
  const auto encode_contents = [&](const KeyContents* contents) {
    contents ? sim::encode(out, *contents) : sim::encode(out, KeyContents());
  };
  const auto encode_slots = [&](const SlotRanges& slots) {
    sim::encode(out, slots.size());
    for (const auto [first, last] : slots) sim::encode(out, std::pair(first, last));
  };
  for (const RecordedNode& node : nodes_) {
    encode_slots(node.slots);
    encode_slots(node.importing);
    sim::encode(out, std::tie(node.is_master, node.master, node.shard, node.election));
    sim::encode(out, std::tie(node.was_reset, node.is_shut_down));
    encode_slots(node.added_slots);
    sim::encode(out, map_to_vector(node.copies, [](const auto& copy) { return copy.first; }));
    sim::encode(out, node.replacement.has_value());
    if (const std::optional<Replacement>& own = node.replacement) {
      sim::encode(out, std::tie(own->successor, own->has_failed, own->was_forced, own->is_stale));
      encode_slots(own->contested);
    }
    for (const KnownKey key : keys_->all()) {
      encode_contents(node.keys.find(key));
      encode_contents(node.removed.find(key));
      sim::encode(out, node.never_held.contains(key));
      for (const auto& [replica, copy] : node.copies) encode_contents(copy.find(key));
    }
  }
  for (const KnownKey key : keys_->all()) sim::encode(out, list_risks(key));
  std::set<std::tuple<std::string, sim::Severity, std::string>> violations;
  for (const Violation& each : past_violations_)
    violations.emplace(each.key, each.severity, each.excuse.holder);
  sim::encode(out, std::tie(violations, had_fault_));
}

}  // namespace slotlab::cluster

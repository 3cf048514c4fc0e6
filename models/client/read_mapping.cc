// Assigns operations to clusters and maintains the precedence between clusters.
#include "models/client/read_mapping.h"

#include <algorithm>
#include <utility>

namespace slotlab::client {

ReadMapping::ReadMapping(const std::set<RegisterValue>& values) {
  for (const RegisterValue& each : values) clusters_.push_back({.value = each, .first_reply = 0});
}

void ReadMapping::begin(OpId id, const Op& op) {
  if (op.kind == OpKind::read) reads_[id] = now_;
  if (op.kind == OpKind::remove) removes_[id] = now_;
  if (op.kind != OpKind::write) return;
  const OpCluster created{.value = op.value, .writer = id, .writer_began = now_};
  clusters_.insert(std::ranges::upper_bound(clusters_, created), created);
}

bool ReadMapping::complete(OpId id, const Op& op, const RegisterValue& observed,
                           std::size_t max_mappings, std::set<ReadMapping>& out) const {
  const bool removed = op.kind == OpKind::remove && observed;
  if (effective_.contains(id)) {
    // A remove whose effect was observed must report that the key existed.
    if (op.kind == OpKind::write || removed) out.insert(retire(*this, id));
    return true;
  }
  const std::vector<Join> candidates = find_joins(id, op, observed);
  const auto is_free = [&](const Join& each) { return is_unconstrained(each); };
  if (std::ranges::any_of(candidates, is_free)) {
    out.insert(retire(*this, id));  // This mapping subsumes the other candidates.
    return true;
  }
  if (candidates.size() <= max_mappings) {
    for (const Join& each : candidates) {
      ReadMapping next = *this;
      next.join(each);
      out.insert(retire(std::move(next), id));
    }
    return true;
  }
  ReadMapping next = *this;
  if (removed) {  // The deleted value is unknown, but the key is now absent.
    next.clusters_.push_back({.value = std::nullopt});
    next.update_precedence(next.clusters_.back(), removes_.at(id));
  }
  out.insert(retire(std::move(next), id));
  return false;
}

// Returns every cluster assignment that could explain the reply.
std::vector<ReadMapping::Join> ReadMapping::find_joins(OpId id, const Op& op,
                                                       const RegisterValue& observed) const {
  std::vector<Join> out;
  for (std::size_t i = 0; i < clusters_.size(); ++i) {
    const OpCluster& each = clusters_[i];
    if (op.kind == OpKind::write) {
      if (each.writer == id) out.push_back({.cluster = i, .begin = each.writer_began});
      continue;
    }
    const LogicalTime begin = op.kind == OpKind::read ? reads_.at(id) : removes_.at(id);
    if (begin > each.last_begin) continue;
    const bool removable = each.value && each.removed == kNever;
    if (op.kind == OpKind::remove && observed) {  // The key existed, with any value.
      if (removable) out.push_back({.cluster = i, .begin = begin, .removes = true});
    } else if (observed) {
      if (each.value == observed && begin <= each.removed) {
        out.push_back({.cluster = i, .begin = begin});
      }
    } else if (!removable) {
      out.push_back({.cluster = i, .begin = begin});
    } else {  // Another pending operation must have deleted the value.
      for (const auto& [remover, began] : removes_) {
        if (remover == id || began > each.last_begin) continue;
        out.push_back({i, std::max(begin, began), true, remover});
      }
    }
  }
  return out;
}

// True if the join would leave every cluster unchanged.
bool ReadMapping::is_unconstrained(const Join& candidate) const {
  const OpCluster& cluster = clusters_[candidate.cluster];
  if (cluster.writer != kNoOpId || candidate.removes) return false;
  return std::ranges::none_of(clusters_, [&](const OpCluster& other) {
    return &other != &cluster && other.first_reply < candidate.begin &&
           other.last_begin > cluster.first_reply;
  });
}

void ReadMapping::join(const Join& candidate) {
  OpCluster& cluster = clusters_[candidate.cluster];
  LogicalTime begin = candidate.begin;
  if (cluster.writer != kNoOpId) {
    begin = std::max(begin, std::exchange(cluster.writer_began, LogicalTime{0}));
    effective_.insert(std::exchange(cluster.writer, kNoOpId));
  }
  if (candidate.removes) cluster.removed = now_;
  if (candidate.remover != kNoOpId) {
    effective_.insert(candidate.remover);
    removes_.erase(candidate.remover);
  }
  update_precedence(cluster, begin);
}

// Updates the precedence when an operation of `cluster` that began at `begin` completes now.
void ReadMapping::update_precedence(OpCluster& cluster, LogicalTime begin) {
  cluster.first_reply = std::min(cluster.first_reply, now_);
  for (OpCluster& other : clusters_) {
    if (&other == &cluster || other.first_reply >= begin) continue;
    other.last_begin = std::min(other.last_begin, cluster.first_reply);
  }
}

void ReadMapping::reject(OpId id, std::set<ReadMapping>& out) const {
  if (!effective_.contains(id)) out.insert(retire(*this, id));
}

void ReadMapping::add_possible_values(std::set<RegisterValue>& out) const {
  if (!removes_.empty()) out.insert(std::nullopt);
  for (const OpCluster& each : clusters_) {
    if (each.last_begin == kNever) out.insert(each.removed == kNever ? each.value : std::nullopt);
  }
}

// Removes an operation that is no longer pending. The constraints that it imposed remain.
ReadMapping ReadMapping::retire(ReadMapping mapping, OpId id) {
  mapping.effective_.erase(id);
  mapping.reads_.erase(id);
  mapping.removes_.erase(id);
  std::erase_if(mapping.clusters_, [&](const OpCluster& each) { return each.writer == id; });
  mapping.prune_unobservable();
  mapping.renumber();
  return mapping;
}

// Drops the clusters and values that can no longer be observed. Their constraints on other clusters
// were already applied by join().
void ReadMapping::prune_unobservable() {
  LogicalTime first_read = kNever;
  for (const auto& [id, began] : reads_) first_read = std::min(first_read, began);
  LogicalTime first = first_read;
  for (const auto& [id, began] : removes_) first = std::min(first, began);
  std::erase_if(clusters_, [&](const OpCluster& each) { return each.last_begin < first; });
  for (OpCluster& each : clusters_) {
    if (each.removed >= first_read) continue;
    each.value.reset();
    each.removed = kNever;
  }
}

// Canonicalizes logical times to the smallest numbers that preserve the order between replies and
// invocations, so that equivalent histories compare equal.
void ReadMapping::renumber() {
  const auto for_each_begin = [&](const auto& visit) {
    for (auto* pending : {&reads_, &removes_}) {
      for (auto& [id, began] : *pending) visit(began);
    }
    for (OpCluster& each : clusters_) {
      if (each.writer != kNoOpId) visit(each.writer_began);
    }
  };
  const auto for_each_reply = [&](const auto& visit) {
    for (OpCluster& each : clusters_) {
      for (LogicalTime* reply : {&each.first_reply, &each.last_begin, &each.removed}) {
        if (*reply != kNever) visit(*reply);
      }
    }
  };
  const auto count_below = [](const std::set<LogicalTime>& times, int limit) {
    return static_cast<LogicalTime>(
        std::ranges::count_if(times, [&](LogicalTime each) { return each < limit; }));
  };
  std::set<LogicalTime> begins;
  std::set<LogicalTime> replies;
  for_each_begin([&](LogicalTime& begin) { begins.insert(begin); });
  // Merge the times of adjacent replies, then those of adjacent invocations.
  for_each_reply([&](LogicalTime& reply) {
    reply = count_below(begins, reply + 1);
    replies.insert(reply);
  });
  for_each_begin(
      [&](LogicalTime& begin) { begin = count_below(replies, count_below(begins, begin) + 1); });
  for_each_reply([&](LogicalTime& reply) { reply = count_below(replies, reply); });
  now_ = static_cast<LogicalTime>(replies.size());
  std::ranges::sort(clusters_);
}

}  // namespace slotlab::client

// Assigns operations to clusters and maintains the precedence between clusters.
#include "models/client/read_mapping.h"

#include <algorithm>
#include <utility>

namespace slotlab::client {

ReadMapping::ReadMapping(const std::set<Held>& held) {
  for (const Held& each : held) clusters_.push_back({.value = each, .first_answer = 0});
}

void ReadMapping::begin(OpId id, const Op& op) {
  if (op.kind == OpKind::read) reads_[id] = now_;
  if (op.kind == OpKind::remove) removes_[id] = now_;
  if (op.kind != OpKind::write) return;
  const Cluster own{.value = op.value, .writer = id, .writer_began = now_};
  clusters_.insert(std::upper_bound(clusters_.begin(), clusters_.end(), own), own);
}

void ReadMapping::answered(OpId id, const Op& op, const Held& seen, std::size_t most,
                           std::set<ReadMapping>& out) const {
  const bool removed = op.kind == OpKind::remove && seen;
  if (effective_.contains(id)) {
    // A remove whose effect was observed must report that the key existed.
    if (op.kind == OpKind::write || removed) out.insert(closed(*this, id));
    return;
  }
  const std::vector<Join> all = joins(id, op, seen);
  const auto is_free = [&](const Join& each) { return demands_nothing(each); };
  if (std::any_of(all.begin(), all.end(), is_free)) {
    out.insert(closed(*this, id));  // This mapping subsumes the other candidates.
    return;
  }
  if (all.size() <= most) {
    for (const Join& each : all) {
      ReadMapping next = *this;
      next.join(each);
      out.insert(closed(std::move(next), id));
    }
    return;
  }
  ReadMapping next = *this;
  if (removed) {  // The deleted value is unknown, but the key is now absent.
    next.clusters_.push_back({.value = std::nullopt});
    next.come_after(next.clusters_.back(), removes_.at(id));
  }
  out.insert(closed(std::move(next), id));
}

// Returns every cluster assignment that could explain the reply.
std::vector<ReadMapping::Join> ReadMapping::joins(OpId id, const Op& op, const Held& seen) const {
  std::vector<Join> out;
  for (std::size_t i = 0; i < clusters_.size(); ++i) {
    const Cluster& each = clusters_[i];
    if (op.kind == OpKind::write) {
      if (each.writer == id) out.push_back({.cluster = i, .begin = each.writer_began});
      continue;
    }
    const Moment begin = op.kind == OpKind::read ? reads_.at(id) : removes_.at(id);
    if (begin > each.last_begin) continue;
    const bool removable = each.value && each.removed == kNever;
    if (op.kind == OpKind::remove && seen) {  // The key existed, with any value.
      if (removable) out.push_back({.cluster = i, .begin = begin, .removes = true});
    } else if (seen) {
      if (each.value == seen && begin <= each.removed) {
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
bool ReadMapping::demands_nothing(const Join& how) const {
  const Cluster& cluster = clusters_[how.cluster];
  if (cluster.writer != kNobody || how.removes) return false;
  return std::none_of(clusters_.begin(), clusters_.end(), [&](const Cluster& other) {
    return &other != &cluster && other.first_answer < how.begin &&
           other.last_begin > cluster.first_answer;
  });
}

void ReadMapping::join(const Join& how) {
  Cluster& cluster = clusters_[how.cluster];
  Moment begin = how.begin;
  if (cluster.writer != kNobody) {
    begin = std::max(begin, cluster.writer_began);
    effective_.insert(cluster.writer);
    cluster.writer = kNobody;
    cluster.writer_began = 0;
  }
  if (how.removes) cluster.removed = now_;
  if (how.remover != kNobody) {
    effective_.insert(how.remover);
    removes_.erase(how.remover);
  }
  come_after(cluster, begin);
}

// Updates the precedence when an operation of `cluster` that began at `begin` completes now.
void ReadMapping::come_after(Cluster& cluster, Moment begin) {
  cluster.first_answer = std::min(cluster.first_answer, now_);
  for (Cluster& other : clusters_) {
    if (&other == &cluster || other.first_answer >= begin) continue;
    other.last_begin = std::min(other.last_begin, cluster.first_answer);
  }
}

void ReadMapping::refused(OpId id, std::set<ReadMapping>& out) const {
  if (!effective_.contains(id)) out.insert(closed(*this, id));
}

void ReadMapping::add_acceptable(std::set<Held>& out) const {
  if (!removes_.empty()) out.insert(std::nullopt);
  for (const Cluster& each : clusters_) {
    if (each.last_begin == kNever) out.insert(each.removed == kNever ? each.value : std::nullopt);
  }
}

// Removes an operation that is no longer pending. The constraints that it imposed remain.
ReadMapping ReadMapping::closed(ReadMapping mapping, OpId id) {
  mapping.effective_.erase(id);
  mapping.reads_.erase(id);
  mapping.removes_.erase(id);
  std::erase_if(mapping.clusters_, [&](const Cluster& each) { return each.writer == id; });
  mapping.forget_unreadable();
  mapping.renumber();
  return mapping;
}

// Drops the clusters and values that can no longer be observed. Their constraints on other clusters
// were already applied by join().
void ReadMapping::forget_unreadable() {
  Moment first_read = kNever;
  for (const auto& [id, began] : reads_) first_read = std::min(first_read, began);
  Moment first = first_read;
  for (const auto& [id, began] : removes_) first = std::min(first, began);
  std::erase_if(clusters_, [&](const Cluster& each) { return each.last_begin < first; });
  for (Cluster& each : clusters_) {
    if (each.removed >= first_read) continue;
    each.value.reset();
    each.removed = kNever;
  }
}

// Canonicalizes logical times to the smallest numbers that preserve the order between replies and
// invocations, so that equivalent histories compare equal.
void ReadMapping::renumber() {
  const auto each_begin = [&](const auto& visit) {
    for (auto* open : {&reads_, &removes_}) {
      for (auto& [id, began] : *open) visit(began);
    }
    for (Cluster& each : clusters_) {
      if (each.writer != kNobody) visit(each.writer_began);
    }
  };
  const auto each_answer = [&](const auto& visit) {
    for (Cluster& each : clusters_) {
      for (Moment* answer : {&each.first_answer, &each.last_begin, &each.removed}) {
        if (*answer != kNever) visit(*answer);
      }
    }
  };
  const auto number_before = [](const std::set<Moment>& all, int than) {
    return static_cast<Moment>(
        std::count_if(all.begin(), all.end(), [&](Moment each) { return each < than; }));
  };
  std::set<Moment> begins;
  std::set<Moment> answers;
  each_begin([&](Moment& begin) { begins.insert(begin); });
  // Merge the times of adjacent replies, then those of adjacent invocations.
  each_answer([&](Moment& answer) {
    answer = number_before(begins, answer + 1);
    answers.insert(answer);
  });
  each_begin(
      [&](Moment& begin) { begin = number_before(answers, number_before(begins, begin) + 1); });
  each_answer([&](Moment& answer) { answer = number_before(answers, answer); });
  now_ = static_cast<Moment>(answers.size());
  std::sort(clusters_.begin(), clusters_.end());
}

}  // namespace slotlab::client

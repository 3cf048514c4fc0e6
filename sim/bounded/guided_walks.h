// Coverage-guided random walks over the choices of a PriorityScheduler, with no limit on delays. A
// state that shows a new pair of server features (BoundedModel::encode_feature) joins the corpus,
// and most walks start at, or on the way to, a corpus entry whose pair is rare.
//
// Walks run in batches, and see the corpus of the previous batch. The n-th walk depends only on the
// seed and on n, not on the limits or on the number of threads.
#pragma once

#include <memory>
#include <vector>

#include "sim/bounded/result_collector.h"
#include "sim/bounded/task_runner.h"

namespace slotlab::sim {

class GuidedWalks {
 public:
  // All arguments must outlive the object.
  GuidedWalks(const BoundedModel& model, const BoundedOptions& options, TaskRunner& runner,
              ResultCollector& collector)
      : model_(model), options_(options), runner_(runner), collector_(collector) {}

  // Walks until a limit is reached or the collector is finished. This changes the order in which
  // the workers' schedulers break ties, so no level may follow.
  // ERRORS: propagates BudgetExceeded.
  void search();

  std::uint64_t count() const { return count_; }  // completed walks
  std::uint64_t count_unsettled() const { return unsettled_; }

 private:
  struct WalkStart {
    RunPrefix prefix;
    std::vector<LinkId> stalled_links;  // those of the walk that has found it
  };
  struct CorpusEntry {
    std::shared_ptr<const WalkStart> start;  // the shortest one seen with this pair of features
    std::size_t length = 0;                  // of its path, which saves a walk two cache misses
    std::uint64_t hits = 0;
  };
  struct WalkResult;
  class Walk;

  void merge(WalkResult& result);

  const BoundedModel& model_;
  const BoundedOptions& options_;
  TaskRunner& runner_;
  ResultCollector& collector_;
  std::vector<CorpusEntry> corpus_;
  IdMap corpus_ids_;  // pair of features -> index into corpus_
  std::uint64_t count_ = 0, unsettled_ = 0;
};

}  // namespace slotlab::sim

// Coverage-guided random walks over the choices of a DelayScheduler, with no limit on delays. A
// state that shows a new pair of server features (BoundedModel::encode_feature) joins the corpus,
// and most walks start from a corpus entry whose pair is rare.
#pragma once

#include <deque>
#include <vector>

#include "sim/bounded/property_monitor.h"

namespace slotlab::sim {

class GuidedWalks {
 public:
  // The references must outlive the object. Walks change the scheduler's tie-breaking order.
  GuidedWalks(const BoundedModel& model, std::uint64_t seed, DelayScheduler& scheduler,
              PropertyMonitor& monitor, WorkMeter& meter);

  // Runs one walk. ERRORS: propagates BudgetExceeded.
  void walk();

 private:
  struct CorpusEntry {
    ScheduledState state;
    std::vector<Action> path;  // the shortest one seen with this pair of features
    std::uint64_t hits = 0;
  };
  std::size_t choose_start();
  Id intern_feature(std::size_t server);
  void update_corpus();
  void take(const Choice& choice);
  void run_to_quiescence();

  const BoundedModel& model_;
  DelayScheduler& scheduler_;
  PropertyMonitor& monitor_;
  WorkMeter& meter_;
  Random random_;
  std::deque<CorpusEntry> corpus_;
  IdMap corpus_ids_;  // pair of features -> index into corpus_
  BytesMap feature_ids_;
  std::vector<std::vector<Id>> features_;  // by server and local state; kUnknown if not computed

  // The current walk.
  ScheduledState state_;
  std::vector<Action> path_;
  std::vector<Id> last_features_;  // by server
  std::vector<Choice> choices_;
};

}  // namespace slotlab::sim

// Uses integer arithmetic only, so that a seed gives the same walks on every platform.
#include "sim/bounded/guided_walks.h"

#include <bit>
#include <utility>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/bounded/priority_scheduler.h"

namespace slotlab::sim {
namespace {

// Walk lengths, in events per actor: from the initial state, from a state on the way to a corpus
// entry, from the entry itself, and in all.
constexpr std::size_t kFreshWalkEvents = 20, kRewoundWalkEvents = 12, kResumedWalkEvents = 6;
constexpr std::size_t kMaxWalkEvents = 100;
// One in so many walks starts in the initial state, and one in so many takes unscheduled actions.
// The first walks do both more often, since a short search gains little from its corpus.
constexpr std::uint64_t kEarlyWalks = 128, kEarlyWalkPeriod = 2, kLateWalkPeriod = 16;
// One in so many resumed walks continues to quiescence, and more of those with a new pair.
constexpr std::uint64_t kSettledWalkPeriod = 32, kSettledDiscoveryPeriod = 3;
// One in so many walks starts by holding back heartbeats.
constexpr std::uint64_t kHeldHeartbeatsPeriod = 3;
constexpr std::uint64_t kMaxTournamentSize = 24;
// A batch is a fraction of the walks so far, because the corpus changes fastest at the start.
constexpr std::uint64_t kWalkBatchDivisor = 16, kMaxWalkBatch = 256;
constexpr std::size_t kMaxCorpusEntries = 500'000;

}  // namespace

struct GuidedWalks::WalkResult {
  // A state with pairs of features that the corpus lacks, or has only with a longer path.
  struct Discovery {
    RunPrefix prefix;
    std::vector<Fingerprint> pairs;
    auto members() { return std::tie(prefix, pairs); }
  };
  TaskReport report;
  std::vector<Discovery> discoveries;
  std::vector<Id> hits;  // indices of the other corpus entries that the walk has passed
  std::vector<LinkId> stalled_links;
  auto members() { return std::tie(report, discoveries, hits, stalled_links); }
};

class GuidedWalks::Walk {
 public:
  Walk(const GuidedWalks& walks, std::uint64_t number, TaskWorker& worker, WalkResult& result)
      : walks_(walks),
        model_(walks.model_),
        options_(walks.options_),
        worker_(worker),
        result_(result),
        random_(mix_keys(options_.seed, number)),
        features_(model_.servers.size() + 1) {
    const std::uint64_t period = number < kEarlyWalks ? kEarlyWalkPeriod : kLateWalkPeriod;
    is_fresh_ = random_.below(period) == 0 || walks.corpus_.empty();
    is_rewound_ = !is_fresh_ && random_.bernoulli(1, 2);
    if (random_.below(period) == 0) unscheduled_sixteenths_ = random_.between(1, 14);
  }

  void run() {
    PropertyMonitor& monitor = worker_.monitor;
    worker_.meter.add(1);
    worker_.scheduler.set_free_interruptions(false);
    worker_.scheduler.set_max_suspension(std::nullopt);
    worker_.scheduler.shuffle(random_);
    const std::uint32_t undecided = monitor.undecided();
    const WalkStart start = is_fresh_ ? WalkStart{} : choose_corpus_entry();
    state_ = worker_.replay(start.prefix);
    path_ = start.prefix.path;
    monitor.observe(state_, path_);
    if (random_.below(kHeldHeartbeatsPeriod) == 0) hold_heartbeats(sample(model_.servers));
    result_.stalled_links = choose_stalled_links(start.stalled_links);
    take_random_events();
    const std::uint64_t period = has_new_pair_ ? kSettledDiscoveryPeriod : kSettledWalkPeriod;
    // A new safety violation often comes with a liveness violation.
    if (options_.settles_every_walk || is_fresh_ || monitor.undecided() != undecided ||
        random_.below(period) == 0) {
      const ScheduledState end = state_;
      const std::vector<Action> path = path_;
      settle();
      // This comes second because its lassos are long, and slow to shrink.
      if (unscheduled_sixteenths_ > 0) monitor.check_liveness(end, path, random_.bits());
    }
    monitor.count_faults(state_);
  }

 private:
  WalkStart choose_corpus_entry() {
    const CorpusEntry* rarest = &sample(walks_.corpus_);
    for (std::uint64_t n = random_.below(kMaxTournamentSize); n > 0; --n) {
      const CorpusEntry& entry = sample(walks_.corpus_);
      if (entry.hits < rarest->hits) rarest = &entry;
    }
    if (!is_rewound_) return *rarest->start;
    // The features do not show all that earlier choices have ruled out, so these are made again.
    std::vector<Action> path = rarest->start->prefix.path;
    path.resize(static_cast<std::size_t>(random_.below(path.size() + 1)));
    return {{std::move(path)}, rarest->start->stalled_links};
  }

  // A rare state often exists only because some messages are late, and new priorities would soon
  // deliver them. So a walk may keep most of the `inherited` links stalled, or stall new ones.
  std::vector<LinkId> choose_stalled_links(const std::vector<LinkId>& inherited) {
    std::vector<LinkId> links;
    if (!inherited.empty() && random_.bernoulli(1, 2)) {
      for (const LinkId link : inherited) {
        if (random_.bernoulli(7, 8)) links.push_back(link);
      }
    } else if (random_.bernoulli(1, 2)) {
      for (LinkId link = 0; link < model_.system->link_count(); ++link) {
        if (worker_.scheduler.stepper().has_message(state_, link) && random_.bernoulli(1, 2))
          links.push_back(link);
      }
    }
    return links;
  }

  template <class Range>
  const typename Range::value_type& sample(const Range& range) {
    return range[static_cast<std::size_t>(random_.below(range.size()))];
  }

  // Returns the length of the path at which the random events end.
  std::size_t choose_end() {
    const std::size_t actors = model_.system->actor_count();
    const std::size_t limit = options_.max_walk_events.value_or(kMaxWalkEvents * actors);
    std::size_t events = (is_rewound_ ? kRewoundWalkEvents : kResumedWalkEvents) * actors;
    if (is_fresh_) events = options_.settles_every_walk ? limit : kFreshWalkEvents * actors;
    // A livelock may be reachable only before the run has finished its work.
    if (unscheduled_sixteenths_ > 0 && random_.bernoulli(1, 4)) {
      events >>= random_.below(static_cast<std::uint64_t>(std::bit_width(events)));
    }
    return std::min({path_.size() + events, limit, std::size_t{options_.max_depth}});
  }

  void take_random_events() {
    PriorityScheduler priorities(model_, worker_, random_, result_.stalled_links);
    const std::uint32_t undecided = worker_.monitor.undecided();
    const std::size_t end = choose_end();
    while (path_.size() < end && worker_.monitor.undecided() == undecided) {
      record_features();
      if (random_.bernoulli(unscheduled_sixteenths_, 16)) {
        take_unscheduled_action();
        continue;
      }
      const std::optional<Choice> choice = priorities.choose(state_, /*allows_routine=*/is_fresh_);
      if (!choice) break;
      // The run may also go on without this event.
      const bool is_optional = choice->kind == Choice::Kind::external && !choice->is_fair;
      if (is_fresh_ && is_optional) check_new_outcome();
      take(*choice);
      if (choice->kind == Choice::Kind::heartbeat && path_.size() < end)
        take({.action = Action::make(ActionKind::deliver, choice->link)});
    }
  }

  // Sends `receiver` a heartbeat on about half of its links, and suspends them. These may be stale
  // when they arrive.
  void hold_heartbeats(ActorId receiver) {
    Stepper& stepper = worker_.scheduler.stepper();
    const std::size_t end =
        std::min(options_.max_walk_events.value_or(SIZE_MAX), std::size_t{options_.max_depth});
    for (const ActorId server : model_.servers) {
      for (const EnabledAction& step : stepper.list_steps(state_, server)) {
        const LinkId link = step.required_link;
        if (link == kNoLink || stepper.tables().receivers[link] != receiver) continue;
        if (path_.size() >= end || random_.bernoulli(1, 2)) continue;
        if (!stepper.has_capacity(state_, step) || !stepper.is_heartbeat(state_, server, step))
          continue;
        take({.action = make_step_action(server, step.code),
              .suspension = Suspension(Suspension::Kind::link, link)});
      }
    }
  }

  void check_new_outcome() {
    const Fingerprint key = state_.compute_key();
    if (std::exchange(checked_key_, key) != key) worker_.monitor.check_outcome(state_, path_);
  }

  // Delivers any message or fires any timer, including the heartbeats that the scheduler skips.
  // With these actions, every run of the system is a possible walk.
  void take_unscheduled_action() {
    Stepper& stepper = worker_.scheduler.stepper();
    choices_.clear();
    stepper.visit_actions(state_, [&](Action action, bool is_fair) {
      const bool is_taken = action.kind() == ActionKind::deliver
                                ? !state_.is_suspended({Suspension::Kind::link, action.a()}) ||
                                      random_.bernoulli(1, 8)
                                : action.kind() == ActionKind::step && is_fair &&
                                      contains(model_.servers, action.actor());
      if (is_taken) choices_.push_back({.action = action});
    });
    if (!choices_.empty()) take(sample(choices_));
  }

  void take(const Choice& choice) {
    // Listing the choices and evaluating the properties cost more than the transition.
    worker_.meter.add(model_.servers.size() / 3);
    worker_.scheduler.take(state_, choice, path_);
    if (choice.action) worker_.monitor.observe(state_, path_);
  }

  // Follows the default schedule until the run is quiescent or repeats a state.
  void settle() {
    state_.suspended.clear();
    IdMap seen;
    const std::size_t end = path_.size() + kMaxWalkEvents * model_.system->actor_count();
    for (;;) {
      if (path_.size() >= options_.max_depth) return;
      worker_.scheduler.list_choices(state_, 0, choices_);
      const Choice* fair = find_first_if(choices_, &Choice::is_fair);
      if (!fair) break;
      if (path_.size() >= end || !seen.try_emplace(state_.compute_key()).second) {
        worker_.monitor.check_liveness(state_, path_, 0);
        break;
      }
      take(*fair);
    }
    check_new_outcome();
    if (!model_.make_judge) return;
    const bool is_final = !contains(choices_, true, &Choice::is_fair);
    worker_.monitor.judge_end(is_final ? worker_.replay_with_history({path_}) : state_, path_,
                              is_final);
  }

  // Each server has a feature. One more is the progress of the run, so that a rare state of a
  // server is carried on through the later steps of a procedure, and into a fault.
  Fingerprint compute_feature(std::size_t index) {
    if (index < model_.servers.size())
      return worker_.routine.hash_feature(state_, model_.servers[index]);
    const Stepper& stepper = worker_.scheduler.stepper();
    const Environment& environment = stepper.environment(state_).environment;
    constexpr Fingerprint kRadix = 257;
    Fingerprint progress = 0;
    for (const auto used : environment.faults_used) progress = progress * kRadix + used;
    for (std::size_t i = 0; i < model_.system->actor_count(); ++i) {
      progress = progress * kRadix + stepper.phase(state_, static_cast<ActorId>(i));
    }
    return splitmix64(progress);
  }

  void record_features() {
    std::vector<Fingerprint> pairs;
    for (std::size_t a = 0; a < features_.size(); ++a) {
      const Fingerprint changed = compute_feature(a);
      if (std::exchange(features_[a], changed) == changed) continue;
      for (std::size_t b = 0; b < features_.size(); ++b) {
        const Fingerprint pair = changed + compute_feature(b);
        const Id* known = find_or_null(walks_.corpus_ids_, pair);
        if (!known) has_new_pair_ = true;
        if (!known || path_.size() < walks_.corpus_[*known].length) {
          pairs.push_back(pair);
        } else {
          result_.hits.push_back(*known);
        }
      }
    }
    if (pairs.empty()) return;
    RunPrefix prefix{path_, state_.suspended, state_.is_gossiping, state_.unmet};
    result_.discoveries.push_back({std::move(prefix), std::move(pairs)});
  }

  const GuidedWalks& walks_;
  const BoundedModel& model_;
  const BoundedOptions& options_;
  TaskWorker& worker_;
  WalkResult& result_;
  Random random_;
  bool is_fresh_ = false;      // starts in the initial state
  bool is_rewound_ = false;    // starts on the way to a corpus entry
  bool has_new_pair_ = false;  // it has seen a pair of features that the corpus lacks
  std::uint64_t unscheduled_sixteenths_ = 0;  // the probability of an unscheduled action
  ScheduledState state_;
  std::vector<Action> path_;
  std::vector<Fingerprint> features_;  // at the last call of record_features()
  Fingerprint checked_key_ = 0;        // the state at the last call of check_new_outcome()
  std::vector<Choice> choices_;
};

void GuidedWalks::search() {
  const auto walk = [&](TaskWorker& worker, std::size_t i, WalkResult& result) {
    Walk(*this, count_ + i, worker, result).run();
  };
  while (!collector_.is_finished() && collector_.work() < options_.max_total_work &&
         count_ < options_.max_walks) {
    const auto batch = static_cast<std::size_t>(
        std::min({1 + count_ / kWalkBatchDivisor, kMaxWalkBatch, options_.max_walks - count_}));
    for (WalkResult& result : runner_.run<WalkResult>(batch, collector_.known(), walk)) {
      if (!collector_.is_finished()) merge(result);
    }
    runner_.trim_caches();
    collector_.report_progress(format_count(count_, "guided walk"));
  }
}

void GuidedWalks::merge(WalkResult& result) {
  collector_.merge(result.report, SearchStage::walk);
  ++count_;
  if (result.report.is_unsettled) ++unsettled_;
  for (const Id entry : result.hits) ++corpus_[entry].hits;
  for (WalkResult::Discovery& discovery : result.discoveries) {
    const auto start = std::make_shared<const WalkStart>(
        WalkStart{std::move(discovery.prefix), result.stalled_links});
    const std::size_t length = start->prefix.path.size();
    for (const Fingerprint pair : discovery.pairs) {
      if (corpus_.size() == kMaxCorpusEntries && !corpus_ids_.contains(pair)) continue;
      const auto [id, is_new] = corpus_ids_.try_emplace(pair, static_cast<Id>(corpus_.size()));
      if (is_new) corpus_.push_back({start, length});
      CorpusEntry& entry = corpus_[id->second];
      ++entry.hits;
      if (length < entry.length) entry = {start, length, entry.hits};
    }
  }
}

}  // namespace slotlab::sim

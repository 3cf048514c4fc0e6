// Uses integer arithmetic only, so that a seed gives the same walks on every platform.
#include "sim/bounded/guided_walks.h"

#include <algorithm>
#include <utility>

namespace slotlab::sim {
namespace {

// Walk lengths, in events per actor.
constexpr std::size_t kFreshWalkEvents = 100, kResumedWalkEvents = 10;
// One in so many walks starts in the initial state, or ends with a liveness check.
constexpr std::uint64_t kFreshWalkPeriod = 8, kLivenessWalkPeriod = 32;
constexpr std::uint64_t kMaxTournamentSize = 16;

// The relative probabilities of the choices in one walk.
// SOURCE: varying them between walks follows Groce et al., "Swarm testing", ISSTA 2012.
class WalkWeights {
 public:
  explicit WalkWeights(Random& random)
      : command_(sample(random, 4, 12)),
        fault_(sample(random, 0, 7)),
        recovery_(sample(random, 0, 6)),
        suspend_(sample(random, 6, 11)),
        resume_(sample(random, 0, 6)) {}

  // REQUIRES: `choices` is not empty.
  const Choice& choose(const std::vector<Choice>& choices, Random& random) const {
    std::uint64_t total = 0;
    for (const Choice& choice : choices) total += weigh(choice);
    std::uint64_t offset = random.below(total);
    auto chosen = choices.begin();
    while (offset >= weigh(*chosen)) offset -= weigh(*chosen++);
    return *chosen;
  }

 private:
  static constexpr std::uint64_t kDefaultWeight = 1024;

  static std::uint64_t sample(Random& random, std::uint64_t min_log2, std::uint64_t max_log2) {
    return std::uint64_t{1} << random.between(min_log2, max_log2);
  }

  std::uint64_t weigh(const Choice& choice) const {
    if (choice.kind == Choice::Kind::resume) return resume_;
    if (choice.kind == Choice::Kind::suspend) {
      // Suspending single links subsumes suspending a whole actor, and varies the views more.
      const Suspension::Kind kind = choice.suspension->kind();
      return kind == Suspension::Kind::link || kind == Suspension::Kind::timer ? suspend_ : 0;
    }
    if (choice.kind != Choice::Kind::external) return kDefaultWeight;
    if (choice.stale_heartbeat) return command_ * suspend_ / kDefaultWeight;
    if (choice.action->kind() == ActionKind::step) return command_;
    return choice.action->kind() == ActionKind::recovery ? recovery_ : fault_;
  }

  std::uint64_t command_, fault_, recovery_, suspend_, resume_;
};

}  // namespace

GuidedWalks::GuidedWalks(const BoundedModel& model, std::uint64_t seed, DelayScheduler& scheduler,
                         PropertyMonitor& monitor, WorkMeter& meter)
    : model_(model),
      scheduler_(scheduler),
      monitor_(monitor),
      meter_(meter),
      random_(seed),
      features_(model.servers.size()) {}

void GuidedWalks::walk() {
  meter_.add(1);
  scheduler_.shuffle(random_);
  const WalkWeights weights(random_);
  const std::uint32_t undecided = monitor_.undecided();
  const std::size_t events = choose_start();
  const std::size_t end = path_.size() + events;
  last_features_.assign(model_.servers.size(), kUnknown);
  while (path_.size() < end && monitor_.undecided() == undecided) {
    update_corpus();
    scheduler_.list_choices(state_, kMaxDelays, choices_);
    if (choices_.empty()) break;
    take(weights.choose(choices_, random_));
  }
  // A new safety violation often comes with a liveness violation.
  if (monitor_.undecided() != undecided || random_.below(kLivenessWalkPeriod) == 0) {
    run_to_quiescence();
    if ((state_.unmet & monitor_.undecided()) != 0) monitor_.check_liveness(state_, path_);
  }
}

// Sets state_ and path_, and returns the number of events to add.
std::size_t GuidedWalks::choose_start() {
  if (corpus_.empty() || random_.below(kFreshWalkPeriod) == 0) {
    state_ = scheduler_.initial();
    path_.clear();
    monitor_.observe(state_, path_);
    return kFreshWalkEvents * model_.system->actor_count();
  }
  const CorpusEntry* rarest = nullptr;
  for (std::uint64_t n = random_.between(1, kMaxTournamentSize); n > 0; --n) {
    const CorpusEntry& entry = corpus_[static_cast<std::size_t>(random_.below(corpus_.size()))];
    if (rarest == nullptr || entry.hits < rarest->hits) rarest = &entry;
  }
  state_ = rarest->state;
  path_ = rarest->path;
  state_.suspended.clear();
  for (const Suspension suspension : rarest->state.suspended) {
    if (random_.bernoulli(3, 4)) state_.suspended.push_back(suspension);
  }
  return kResumedWalkEvents * model_.system->actor_count();
}

void GuidedWalks::take(const Choice& choice) {
  meter_.add(1);  // suspensions take time too, but are not transitions
  scheduler_.take(state_, choice, path_);
  if (choice.action) monitor_.observe(state_, path_);
}

void GuidedWalks::run_to_quiescence() {
  state_.suspended.clear();
  for (std::size_t n = kFreshWalkEvents * model_.system->actor_count(); n > 0; --n) {
    scheduler_.list_choices(state_, 0, choices_);
    const auto fair = std::ranges::find_if(choices_, &Choice::is_fair);
    if (fair == choices_.end()) return;
    take(*fair);
  }
}

// `server` is an index into BoundedModel::servers.
Id GuidedWalks::intern_feature(std::size_t server) {
  const Stepper& stepper = scheduler_.stepper();
  const ActorId actor = model_.servers[server];
  const Id local = stepper.local_id(state_, actor);
  std::vector<Id>& known = features_[server];
  if (known.size() <= local) known.resize(local + 1, kUnknown);
  if (known[local] == kUnknown) {
    std::string bytes = model_.encode_feature(*stepper.local_state(state_, actor).actor);
    bytes.push_back(static_cast<char>(actor));
    const auto next_id = static_cast<Id>(feature_ids_.size());
    known[local] = feature_ids_.try_emplace(std::move(bytes), next_id).first->second;
  }
  return known[local];
}

void GuidedWalks::update_corpus() {
  for (std::size_t a = 0; a < last_features_.size(); ++a) {
    const Id changed = intern_feature(a);
    if (std::exchange(last_features_[a], changed) == changed) continue;
    for (std::size_t b = 0; b < last_features_.size(); ++b) {
      const Id other = intern_feature(b);
      const auto [id, is_new] =
          corpus_ids_.try_emplace(pair_key(std::min(changed, other), std::max(changed, other)),
                                  static_cast<Id>(corpus_.size()));
      if (is_new) corpus_.emplace_back();
      CorpusEntry& entry = corpus_[id->second];
      ++entry.hits;
      if (!is_new && entry.path.size() <= path_.size()) continue;
      entry.state = state_;
      entry.path = path_;
    }
  }
}

}  // namespace slotlab::sim

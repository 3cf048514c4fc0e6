// A rank is the binary logarithm of a weight. It is a base plus random parts, each up to a spread.
#include "sim/bounded/priority_scheduler.h"

#include <numeric>
#include <utility>

#include "sim/base/ranges.h"

namespace slotlab::sim {
namespace {

constexpr std::uint64_t kLinkBase = 9, kSenderSpread = 6, kReceiverSpread = 10, kLinkSpread = 6;
constexpr std::uint64_t kDeliveryBonus = 10;  // for a message in flight, unless it is suspended
constexpr std::uint64_t kTimerBase = 12, kTimerSpread = 20, kCommandBase = 16, kCommandSpread = 16;
constexpr std::uint64_t kFaultBase = 10, kRecoveryBase = 0, kFaultSpread = 28;
// A longer timer is a timeout. If these were often early, few exchanges would ever finish.
constexpr Duration kMaxShortTimer = seconds(2);
constexpr std::uint64_t kLateTimeoutBase = 2, kEarlyTimeoutBase = 16;
// The priorities change at one in so many events. One in so many sets favours failure detection.
constexpr std::uint64_t kPriorityChangePeriod = 30, kDetectionPeriod = 4;
// A late message keeps its receiver uninformed only if no heartbeat overtakes it on a parallel
// link. So only one in so many walks treats such links as independent.
constexpr std::uint64_t kEveryStreamPeriod = 4;

}  // namespace

PriorityScheduler::PriorityScheduler(const BoundedModel& model, TaskWorker& worker, Random& random,
                                     const std::vector<LinkId>& stalled_links)
    : model_(model),
      worker_(worker),
      random_(random),
      seed_(random.bits()),
      uses_every_stream_(seed_ % kEveryStreamPeriod == 0),
      is_stalled_(model.system->link_count()),
      link_ranks_(is_stalled_.size()) {
  for (const LinkId link : stalled_links) is_stalled_[link] = has_stalled_links_ = true;
}

// Returns a number from 0 to `max` that stays the same until the priorities change.
std::uint64_t PriorityScheduler::draw(Subject subject, std::uint64_t id, std::uint64_t max) const {
  return mix_keys(seed_ + static_cast<std::uint64_t>(subject), id) % (max + 1);
}

std::uint64_t PriorityScheduler::rank_link(LinkId link) {
  if (link_ranks_[link] != 0) return link_ranks_[link];
  const LinkSpec& ends = model_.system->spec().links[link];
  return link_ranks_[link] = static_cast<std::uint8_t>(
             kLinkBase + draw(Subject::sender, index(ends.from), kSenderSpread) +
             draw(Subject::receiver, index(ends.to), kReceiverSpread) +
             draw(Subject::link, link, kLinkSpread));
}

// Failure detection takes timeouts and routine gossip, which otherwise only lengthen a walk.
// Stalled links matter most if the cluster fails over before their messages arrive.
bool PriorityScheduler::favours_detection() const {
  return has_stalled_links_ || draw(Subject::detection, 0, kDetectionPeriod - 1) == 0;
}

std::uint64_t PriorityScheduler::rank_external(Action action) const {
  if (action.kind() == ActionKind::step)
    return kCommandBase + draw(Subject::actor, action.a(), kCommandSpread);
  const std::uint64_t base = is_fault(action.kind()) ? kFaultBase : kRecoveryBase;
  return base + draw(Subject::fault, action.bits, kFaultSpread);
}

// Lists every timer that needs a link as a heartbeat, since finding out may run a handler.
[[gnu::flatten]] void PriorityScheduler::list_candidates(const ScheduledState& state) {
  Stepper& stepper = worker_.scheduler.stepper();
  external_.clear();
  worker_.scheduler.add_external_events(state, /*delays=*/0, external_);
  std::erase_if(external_, [](const Choice& each) { return each.kind == Choice::Kind::resume; });
  candidates_.clear();
  weights_.clear();
  for (const Choice& event : external_)
    weights_.push_back(std::uint64_t{1} << rank_external(*event.action));
  const auto add = [&](Action action, ScheduledTimer* send, std::uint64_t rank) {
    candidates_.emplace_back(action, send);
    weights_.push_back(std::uint64_t{1} << rank);
  };
  stepper.visit_deliveries(state, [&](Action delivery) {
    const LinkId link = delivery.a();
    const bool is_late = state.is_suspended({Suspension::Kind::link, link});
    const std::uint64_t rank = rank_link(link) + (is_late ? 0 : kDeliveryBonus);
    add(delivery, nullptr, is_stalled_[link] ? 0 : rank);
  });
  const std::uint64_t timeout_base = favours_detection() ? kEarlyTimeoutBase : kLateTimeoutBase;
  for (const ActorId server : model_.servers) {
    for (ScheduledTimer& timer : stepper.find_step_list(state, server).timers) {
      const Action action = make_step_action(server, timer.code);
      if (timer.link == kNoLink) {
        const std::uint64_t base = timer.wait_us > kMaxShortTimer.us ? timeout_base : kTimerBase;
        add(action, nullptr, base + draw(Subject::timer, action.bits, kTimerSpread));
      } else if (!stepper.has_message(state, timer.link) && !is_stalled_[timer.link]) {
        add(action, &timer, rank_link(timer.link));
      }
    }
  }
}

// Whether a heartbeat on `link` would overtake the parallel link, or could as well take that.
bool PriorityScheduler::needs_other_stream(const ScheduledState& state, LinkId link) {
  Stepper& stepper = worker_.scheduler.stepper();
  const std::vector<LinkSpec>& links = model_.system->spec().links;
  const LinkId other = find_parallel_link(links, link);
  if (other == kNoLink) return false;
  return is_stalled_[other] || stepper.has_message(state, other) ||
         (other < link && contains(stepper.find_step_list(state, links[link].from).timers, other,
                                   &ScheduledTimer::link));
}

// Returns the candidate with its true kind, or nullopt if it is not worth sending.
std::optional<Choice> PriorityScheduler::check_send(const ScheduledState& state, Action send,
                                                    ScheduledTimer& timer, bool allows_routine) {
  Stepper& stepper = worker_.scheduler.stepper();
  Id heartbeat = timer.heartbeat;
  if (heartbeat == kUnknown) {
    const EnabledAction& step = stepper.find_step(state, send.actor(), timer.code);
    if (!stepper.has_capacity(state, step)) return std::nullopt;
    heartbeat = stepper.find_heartbeat(state, send.actor(), step, timer);
    if (heartbeat == kUnknown) return Choice{.action = send};
  }
  if (stepper.is_known_no_op(state, timer, heartbeat)) return std::nullopt;
  if (!stepper.can_receive(state, timer.link)) return std::nullopt;
  if (!uses_every_stream_ && needs_other_stream(state, timer.link)) return std::nullopt;
  const CompactTransition delivery = stepper.compute_delivery(state, timer.link, heartbeat);
  const bool has_change = delivery.state != stepper.local_id(state, timer.receiver);
  const bool is_routine = worker_.routine.is_routine(state, timer.receiver, delivery);
  if (is_routine && !(allows_routine && has_change)) return std::nullopt;
  return Choice{.kind = Choice::Kind::heartbeat,
                .link = static_cast<std::uint16_t>(timer.link),
                .action = send};
}

[[gnu::flatten]] std::optional<Choice> PriorityScheduler::choose(const ScheduledState& state,
                                                                 bool allows_routine) {
  worker_.meter.add(model_.servers.size());  // for the heartbeats that are only examined
  if (random_.below(kPriorityChangePeriod) == 0) {
    seed_ = random_.bits();
    link_ranks_.assign(link_ranks_.size(), 0);
  }
  if (favours_detection()) allows_routine = true;
  list_candidates(state);
  std::uint64_t total = std::accumulate(weights_.begin(), weights_.end(), std::uint64_t{0});
  while (total > 0) {
    std::size_t i = 0;
    for (std::uint64_t offset = random_.below(total); offset >= weights_[i]; ++i)
      offset -= weights_[i];
    if (i < external_.size()) return external_[i];
    const auto [action, timer] = candidates_[i - external_.size()];
    if (timer == nullptr) return Choice{.action = action};
    if (const auto send = check_send(state, action, *timer, allows_routine)) return send;
    total -= std::exchange(weights_[i], 0);
  }
  return std::nullopt;
}

}  // namespace slotlab::sim

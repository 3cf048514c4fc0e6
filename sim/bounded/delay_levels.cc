#include "sim/bounded/delay_levels.h"

#include <algorithm>

namespace slotlab::sim {
namespace {

// Limits the stack if a counter in the model grows forever.
constexpr std::uint32_t kMaxLevelRunEvents = 20'000;
// Free interruptions make a level up to 7 times larger, which is too much for the first two.
constexpr std::uint32_t kFirstLevelWithFreeInterruptions = 2;

}  // namespace

DelayLevels::DelayLevels(const BoundedOptions& options, DelayScheduler& scheduler,
                         PropertyMonitor& monitor, WorkMeter& meter)
    : options_(options), scheduler_(scheduler), monitor_(monitor), meter_(meter), frames_(1) {
  const System& system = scheduler.stepper().tables().system;
  coverage_.injected.resize(system.spec().faults.size());
  coverage_.max_phase.resize(system.actor_count());
}

std::optional<StopCause> DelayLevels::search(std::uint32_t max_delays) {
  if (max_delays == kFirstLevelWithFreeInterruptions) {
    scheduler_.make_interruptions_free();
    for (auto& [key, visit] : visited_) visit.min_delays = 0;
  }
  path_.clear();
  frames_[0].state = scheduler_.initial();
  frames_[0].delays_left = max_delays;
  enter();
  while (height_ > 0) {
    Frame& frame = frames_[height_ - 1];
    if (frame.next_choice == frame.choices.size()) {
      --height_;
      continue;
    }
    if (monitor_.undecided() == 0) return StopCause::decided;
    if (states() >= options_.max_states || meter_.total() >= options_.max_level_work) {
      return StopCause::states;
    }
    // Deviations come before the default action, which finds shorter runs first.
    const Choice& choice = frame.choices[frame.choices.size() - ++frame.next_choice];
    Frame& child = frames_[height_];
    child.state = frame.state;
    child.delays_left = frame.delays_left - choice.delays;
    path_.resize(frame.path_length);
    scheduler_.take(child.state, choice, path_);
    ++transitions_;
    enter();
  }
  if (is_truncated_) return StopCause::depth;
  return std::nullopt;
}

// Pushes frames_[height_], unless its state was already expanded with as many delays left.
void DelayLevels::enter() {
  if (path_.size() > std::min(options_.max_depth, kMaxLevelRunEvents)) {
    is_truncated_ = true;
    return;
  }
  Frame& frame = frames_[height_];
  monitor_.observe(frame.state, path_);
  frame.key = frame.state.compute_key();
  if (visited_.size() == visited_.max_load()) {  // the table is about to double
    meter_.poll(std::uint64_t{2} * visited_.bucket_count() * (sizeof(Fingerprint) + sizeof(Visit)));
  }
  const auto [entry, is_new] = visited_.try_emplace(frame.key);
  Visit& visit = entry->second;
  if (frame.delays_left < visit.min_delays) {
    if (visit.frame < height_ && frames_[visit.frame].key == frame.key) check_cycle(visit.frame);
    return;
  }
  visit = {frame.delays_left + 1, height_};
  if (is_new) record_coverage(frame.state);
  depth_ = std::max(depth_, static_cast<std::uint32_t>(path_.size()));
  frame.path_length = path_.size();
  frame.next_choice = 0;
  scheduler_.list_choices(frame.state, frame.delays_left, frame.choices);
  if ((frame.state.unmet & monitor_.undecided()) != 0 &&
      std::ranges::none_of(frame.choices, &Choice::is_fair)) {
    monitor_.check_liveness(frame.state, path_);
  }
  if (++height_ == frames_.size()) frames_.emplace_back();
}

// The cycle itself may be unfair, so it only marks a place from which to look for a fair one.
void DelayLevels::check_cycle(std::size_t first_frame) {
  const Frame& last = frames_[height_];
  if (last.delays_left != frames_[first_frame].delays_left) return;  // it cannot repeat forever
  std::uint32_t unmet = 0;
  for (std::size_t i = first_frame; i < height_; ++i) unmet |= frames_[i].state.unmet;
  if ((unmet & monitor_.undecided()) != 0) monitor_.check_liveness(last.state, path_);
}

void DelayLevels::record_coverage(const ScheduledState& state) {
  const Stepper& stepper = scheduler_.stepper();
  const Environment& environment = stepper.environment(state).environment;
  for (std::size_t rule = 0; rule < coverage_.injected.size(); ++rule) {
    if (environment.faults_used[rule] > 0) coverage_.injected[rule] = true;
  }
  for (std::size_t i = 0; i < coverage_.max_phase.size(); ++i) {
    const std::uint32_t phase = stepper.local_state(state, static_cast<ActorId>(i)).phase;
    coverage_.max_phase[i] = std::max(coverage_.max_phase[i], phase);
  }
}

}  // namespace slotlab::sim

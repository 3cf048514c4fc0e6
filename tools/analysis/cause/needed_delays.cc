// Determines which delays a counterexample needs. At first, a replay delays all links and timers.
// The set of delays is then reduced until any further reduction changes the outcome.
#include <bit>

#include "sim/base/ranges.h"
#include "tools/analysis/cause/prompt_replay.h"

namespace slotlab {
namespace {

class DelayReducer {
 public:
  DelayReducer(Continuation& continuation, const std::vector<sim::Action>& actions,
               const std::function<bool(const sim::Run&)>& has_same_outcome)
      : continuation_(continuation), actions_(actions), has_same_outcome_(has_same_outcome) {}

  std::vector<Delay> reduce() {
    if (try_delays({})) return {};
    delay_everything();
    if (!try_single_actor(&Delay::from)) try_single_actor(&Delay::to);
    // Removing one delay can make another unnecessary.
    for (std::size_t before = 0; before != delays_.size();) {
      before = delays_.size();
      for (std::size_t count = (before + 1) / 2; count > 0; count /= 2) remove_chunks(count);
    }
    for (std::size_t i = 0; i < delays_.size(); ++i) shorten(i);
    remove_chunks(1);  // Shortening one can have the same effect.
    return delays_;
  }

 private:
  void delay_everything() {
    for (const sim::LinkSpec& link : continuation_.space().system().spec().links) {
      if (!delays_.empty() && covers_link(delays_.back(), link)) continue;  // no duplicates
      delays_.push_back({classify_link(link), link.from, link.to, 0, actions_.size()});
    }
    for (std::size_t i = 0; i < continuation_.space().system().actor_count(); ++i) {
      const auto actor = static_cast<sim::ActorId>(i);
      delays_.push_back({Delay::Kind::timers, actor, actor, 0, actions_.size()});
    }
    std::ranges::stable_sort(delays_, {}, &Delay::to);  // A chunk then has few receivers.
  }

  // Tries to keep only the delays whose `side` (sender or receiver) is one actor. That is the
  // simplest explanation, and remove_chunks() can miss it.
  bool try_single_actor(sim::ActorId Delay::* side) {
    for (std::size_t i = 0; i < continuation_.space().system().actor_count(); ++i) {
      const auto is_of_actor = [&](const Delay& delay) { return sim::index(delay.*side) == i; };
      if (try_delays(filter_to_vector(delays_, is_of_actor))) return true;
    }
    return false;
  }

  // Removes each block of `count` consecutive delays that the outcome does not need.
  void remove_chunks(std::size_t count) {
    for (std::size_t first = 0; first + count <= delays_.size();) {
      std::vector<Delay> fewer = delays_;
      const auto begin = fewer.begin() + static_cast<std::ptrdiff_t>(first);
      fewer.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
      if (!try_delays(fewer)) first += count;
    }
  }

  // Moves both ends of a delay inwards by binary search.
  void shorten(std::size_t index) {
    const std::size_t longest_step = std::bit_floor(actions_.size());
    for (std::size_t step = longest_step; step > 0; step /= 2) {
      std::vector<Delay> shorter = delays_;
      shorter[index].end -= std::min(step, shorter[index].end);
      if (shorter[index].first < shorter[index].end) try_delays(shorter);
    }
    for (std::size_t step = longest_step; step > 0; step /= 2) {
      std::vector<Delay> shorter = delays_;
      shorter[index].first += step;
      if (shorter[index].first < shorter[index].end) try_delays(shorter);
    }
  }

  // Keeps `delays` if they suffice for the outcome.
  bool try_delays(const std::vector<Delay>& delays) {
    PromptReplay replay(continuation_);
    for (std::size_t i = 0; i < actions_.size(); ++i) {
      replay.run_pending(delays, /*position=*/i + 1, actions_[i]);  // all that is not delayed
      replay.try_take(actions_[i]);  // skips an event that is no longer possible
    }
    if (!has_same_outcome_(replay.result())) return false;
    delays_ = delays;
    return true;
  }

  Continuation& continuation_;  // executes the runs
  const std::vector<sim::Action>& actions_;
  const std::function<bool(const sim::Run&)>& has_same_outcome_;
  std::vector<Delay> delays_;
};

}  // namespace

std::vector<Delay> find_needed_delays(
    Continuation& continuation, const std::vector<sim::Action>& actions,
    const std::function<bool(const sim::Run&)>& has_same_outcome) {
  return DelayReducer(continuation, actions, has_same_outcome).reduce();
}

}  // namespace slotlab

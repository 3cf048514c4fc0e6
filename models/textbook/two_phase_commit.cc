// States, messages and actions are named as in the paper's specification.
#include "models/textbook/two_phase_commit.h"

#include <fmt/format.h>

#include <bit>
#include <string>
#include <vector>

#include "sim/base/input_error.h"
#include "sim/search/model_space.h"

namespace slotlab::textbook {

namespace {

using sim::Action;

constexpr unsigned kMaxManagers = 12;

enum class Manager : std::uint32_t { init, committed, aborted };

// Sets of resource managers are bit masks. A manager that is in none of prepared, committed and
// aborted is working.
struct TwoPhaseState {
  std::uint32_t prepared = 0;
  std::uint32_t committed = 0;
  std::uint32_t aborted = 0;
  Manager tm = Manager::init;
  std::uint32_t tm_prepared = 0;    // Prepared messages that the transaction manager has received
  std::uint32_t prepared_sent = 0;  // Prepared messages ever sent
  std::uint32_t decision_sent = 0;  // kCommit, kAbort
  bool operator==(const TwoPhaseState&) const = default;
};

constexpr std::uint32_t kCommit = 1;
constexpr std::uint32_t kAbort = 2;

enum class Step : std::uint32_t {
  tm_commit,
  tm_abort,
  tm_receive_prepared,
  rm_prepare,
  rm_choose_to_abort,
  rm_receive_commit,
  rm_receive_abort,
};

constexpr Action action(Step step, unsigned rm = 0) {
  return Action{static_cast<std::uint32_t>(step) << 8 | rm};
}

// Calls visit(rm, bit) for each member of `set`, lowest first.
template <class Visit>
void for_each_manager(unsigned set, Visit&& visit) {
  for (; set != 0; set &= set - 1) {
    visit(static_cast<unsigned>(std::countr_zero(set)), set & -set);
  }
}

class TwoPhaseCommit {
 public:
  using State = TwoPhaseState;

  explicit TwoPhaseCommit(unsigned managers) : all_managers_((1u << managers) - 1) {}

  std::vector<State> initial_states() const { return {State{}}; }

  template <class Emit>
  void successors(const State& now, Emit&& emit) const {
    if (now.tm == Manager::init) emit_tm_steps(now, emit);
    const std::uint32_t working = all_managers_ & ~(now.prepared | now.committed | now.aborted);
    for_each_manager(working, [&](unsigned rm, std::uint32_t bit) {
      State next = now;
      next.prepared |= bit;
      next.prepared_sent |= bit;
      emit(action(Step::rm_prepare, rm), next);
    });
    for_each_manager(working, [&](unsigned rm, std::uint32_t bit) {
      State next = now;
      next.aborted |= bit;
      emit(action(Step::rm_choose_to_abort, rm), next);
    });
    if ((now.decision_sent & kCommit) != 0) {
      emit_decision_steps<&State::committed, &State::aborted>(now, working, Step::rm_receive_commit,
                                                              emit);
    }
    if ((now.decision_sent & kAbort) != 0) {
      emit_decision_steps<&State::aborted, &State::committed>(now, working, Step::rm_receive_abort,
                                                              emit);
    }
  }

  std::string describe(const State&, Action taken) const {
    const std::uint64_t rm = (taken.bits & 0xff) + 1;
    // Indexed by Step.
    constexpr const char* kTexts[] = {
        "the transaction manager commits",
        "the transaction manager aborts",
        "the transaction manager learns that resource manager {} is prepared",
        "resource manager {} prepares",
        "resource manager {} chooses to abort",
        "resource manager {} receives Commit",
        "resource manager {} receives Abort"};
    return fmt::format(fmt::runtime(kTexts[taken.bits >> 8]), rm);
  }

  std::vector<sim::StateProperty<State>> properties() const {
    const auto explain_conflict = [](const State& s) {
      return fmt::format("one resource manager has committed and another aborted: {:b}, {:b}",
                         s.committed, s.aborted);
    };
    const auto is_consistent = [](const State& s) { return s.committed == 0 || s.aborted == 0; };
    const auto all_commit = [all = all_managers_](const State& s) { return s.committed == all; };
    return {sim::always<State>("consistent", is_consistent, explain_conflict),
            sim::sometimes<State>("all-commit", all_commit)};
  }

 private:
  template <class Emit>
  void emit_tm_steps(const State& now, Emit&& emit) const {
    if (now.tm_prepared == all_managers_) {
      State next = now;
      next.tm = Manager::committed;
      next.decision_sent |= kCommit;
      emit(action(Step::tm_commit), next);
    }
    State abort = now;
    abort.tm = Manager::aborted;
    abort.decision_sent |= kAbort;
    emit(action(Step::tm_abort), abort);
    for_each_manager(now.prepared_sent & ~now.tm_prepared, [&](unsigned rm, std::uint32_t bit) {
      State next = now;
      next.tm_prepared |= bit;
      emit(action(Step::tm_receive_prepared, rm), next);
    });
    // Messages are never removed, so they can be received again. That is a self-loop.
    for_each_manager(now.prepared_sent & now.tm_prepared, [&](unsigned rm, std::uint32_t) {
      emit(action(Step::tm_receive_prepared, rm), now);
    });
  }

  // A resource manager applies the decision regardless of its current state. The invariant checks
  // that this never leads to conflicting outcomes.
  template <auto kDecided, auto kOther, class Emit>
  void emit_decision_steps(const State& now, std::uint32_t working, Step step, Emit&& emit) const {
    for_each_manager(now.prepared, [&](unsigned rm, std::uint32_t bit) {
      State next = now;
      next.prepared &= ~bit;
      next.*kDecided |= bit;
      emit(action(step, rm), next);
    });
    for_each_manager(working, [&](unsigned rm, std::uint32_t bit) {
      State next = now;
      next.*kDecided |= bit;
      emit(action(step, rm), next);
    });
    for_each_manager(now.*kOther, [&](unsigned rm, std::uint32_t bit) {
      State next = now;
      next.*kOther &= ~bit;
      next.*kDecided |= bit;
      emit(action(step, rm), next);
    });
    for_each_manager(now.*kDecided,
                     [&](unsigned rm, std::uint32_t) { emit(action(step, rm), now); });
  }

  std::uint32_t all_managers_;
};

}  // namespace

std::unique_ptr<sim::Space> make_two_phase_commit_space(unsigned resource_managers) {
  if (resource_managers < 1 || resource_managers > kMaxManagers) {
    throw InputError(fmt::format("two-phase-commit: {} resource managers, expected 1 to {}",
                                 resource_managers, kMaxManagers));
  }
  return std::make_unique<sim::ModelSpace<TwoPhaseCommit>>(TwoPhaseCommit(resource_managers));
}

}  // namespace slotlab::textbook

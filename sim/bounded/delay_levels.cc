#include "sim/bounded/delay_levels.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "sim/base/quantities.h"
#include "sim/os/memory.h"

namespace slotlab::sim {
namespace {

// Ends a run if a counter in the model grows forever.
constexpr std::uint32_t kMaxLevelRunEvents = 10'000;
// Free interruptions make a level up to 7 times larger, which is too much for the first two.
constexpr std::uint32_t kFirstLevelWithFreeInterruptions = 2;
constexpr std::uint64_t kWorkPerLevelTask = 4096;
// The tasks of a batch may visit the same states. Small searches avoid that by using fewer stacks.
constexpr std::uint64_t kMaxStacks = 16, kStatesPerStack = 100'000;
// The number of fair schedules that are tried from a cycle without suspensions.
constexpr std::uint64_t kSchedulesPerCycle = 8;
constexpr std::uint64_t kMaxForkEvents = 8'000'000;  // 64 MB
constexpr std::size_t kStartsPerStack = 256;  // MPI ranks exchange their stacks after each batch.

// Whether the choice ends a fault or a suspension.
bool is_recovery(const Choice& choice) {
  return choice.kind == Choice::Kind::resume ||
         (choice.action && choice.action->kind() == ActionKind::recovery);
}

}  // namespace

// A visited state with choices that have not been taken yet.
struct DelayLevels::Branch {
  RunPrefix prefix;
  Fingerprint key = 0;
  std::uint32_t delays_left = 0;
  std::vector<Choice> choices;
  bool is_new = false;                // created in the current batch
  const TaskWorker* owner = nullptr;  // the worker whose Ids `state` consists of, or null
  ScheduledState state = {};
  bool needs_replay = true;  // no work has been counted for restoring it in the current task
  auto members() { return std::tie(prefix, key, delays_left, choices, is_new); }
};

struct DelayLevels::TaskResult {
  struct Visit {
    Fingerprint key = 0;
    std::uint32_t delays_left = 0;
  };
  TaskReport report;
  Stack stack;
  std::vector<Visit> visits;
  Forks forks;
  std::uint64_t transitions = 0;
  std::uint32_t depth = 0;
  bool is_truncated = false;
  auto members() {
    return std::tie(report, stack, visits, forks, transitions, depth, is_truncated);
  }
};

// Advances one stack.
class DelayLevels::Task {
 public:
  Task(const DelayLevels& levels, TaskWorker& worker, TaskResult& result)
      : levels_(levels), worker_(worker), result_(result), stack_(result.stack) {}

  void run() {
    worker_.monitor.rely_on_judge();
    before_.resize(worker_.scheduler.stepper().tables().first_link);
    visit_ids_.reserve(kWorkPerLevelTask / 4 * 3);
    result_.visits.reserve(kWorkPerLevelTask);
    result_.forks.work.resize(levels_.model_.tracked_inputs + 1u);
    const std::uint64_t max_work = worker_.meter.total() + kWorkPerLevelTask;
    while (!stack_.empty() && worker_.meter.total() < max_work &&
           worker_.monitor.has_open_question() &&
           levels_.states() + visit_ids_.size() <= levels_.options_.max_states) {
      watch_.emplace();
      take_pending_choice();
      const std::ptrdiff_t height = std::ssize(stack_);
      follow_default_schedule();
      fork_on_new_inputs();
      worker_.monitor.count_faults(state_);
      if (path_.size() > kMaxLevelRunEvents) stack_.erase(stack_.begin() + height, stack_.end());
      // Early deviations come first, which finds shorter runs first.
      std::reverse(stack_.begin() + height, stack_.end());
    }
    for (Branch& branch : stack_) branch.needs_replay = true;
  }

 private:
  void take(const Choice& choice) {
    worker_.scheduler.take(state_, choice, path_);
    if (!std::equal(before_.begin(), before_.end(), state_.components.begin())) {
      levels_.visited_.prefetch(state_.compute_key());  // The history rarely changes.
      state_.history = worker_.history.advance(state_.history, before_, state_.components);
      std::copy_n(state_.components.begin(), before_.size(), before_.begin());
    }
    delays_left_ -= choice.delays;
    ++result_.transitions;
  }

  // Call it after anything that can read an input, before the run goes on or ends.
  void fork_on_new_inputs(std::optional<std::uint32_t> unmet = {}) {
    const OpenInputs read = watch_->inputs() & levels_.model_.tracked_inputs;
    if ((read | state_.inputs) != state_.inputs) [[unlikely]] {
      Fork& fork = result_.forks.list.emplace_back();
      save_prefix(fork.prefix);
      fork.prefix.unmet = unmet.value_or(state_.unmet);
      fork.delays_left = delays_left_;
      fork.new_inputs = static_cast<OpenInputs>(read & ~state_.inputs);
      state_.inputs |= read;
    }
    const std::uint64_t work = worker_.meter.total();
    result_.forks.work[state_.inputs] += work - std::exchange(counted_work_, work);
  }

  void save_prefix(RunPrefix& prefix) const {
    prefix.path = path_;
    prefix.suspended = state_.suspended;
    prefix.is_gossiping = state_.is_gossiping;
    prefix.unmet = state_.unmet;
    prefix.inputs = state_.inputs;
  }

  void take_pending_choice() {
    Branch& branch = stack_.back();
    if (branch.owner != &worker_) {
      branch.state = worker_.replay_with_history(branch.prefix);
      branch.owner = &worker_;
    } else if (branch.needs_replay) {
      worker_.meter.add(branch.prefix.path.size());  // work must not depend on the worker
    }
    branch.needs_replay = false;
    state_ = branch.state;
    std::copy_n(state_.components.begin(), before_.size(), before_.begin());
    path_ = branch.prefix.path;
    delays_left_ = branch.delays_left;
    take(branch.choices.back());
    branch.choices.pop_back();
    if (!branch.choices.empty()) return;
    spare_.push_back(std::move(branch));
    stack_.pop_back();
  }

  // Pushes all choices of the current state except `taken`. Reuses the memory of a finished branch.
  void push_branch(std::vector<Choice>::iterator taken) {
    if (spare_.empty()) spare_.emplace_back();
    Branch& branch = stack_.emplace_back(std::move(spare_.back()));
    spare_.pop_back();
    save_prefix(branch.prefix);
    branch.key = result_.visits.back().key;
    branch.delays_left = delays_left_;
    branch.choices.assign(choices_.begin(), taken);
    if (taken != choices_.end()) {
      branch.choices.insert(branch.choices.end(), taken + 1, choices_.end());
    }
    branch.is_new = true;
    branch.owner = &worker_;
    branch.state = state_;
    branch.needs_replay = false;
  }

  void list_choices() {
    worker_.scheduler.list_choices(state_, delays_left_, choices_);
    if (levels_.options_.max_faults == UINT32_MAX) return;
    const auto& used = worker_.scheduler.stepper().environment(state_).environment.faults_used;
    if (std::accumulate(used.begin(), used.end(), 0u) < levels_.options_.max_faults) return;
    std::erase_if(choices_, [](const Choice& choice) {
      return choice.action && is_fault(choice.action->kind());
    });
  }

  // Takes the first fair choice of each state and pushes the others. A task never stops in between,
  // so each cycle of such choices is found by the first run that enters it.
  void follow_default_schedule() {
    const std::size_t first_visit = result_.visits.size();
    visits_before_recovery_ = 0;
    while (visit(first_visit)) {
      list_choices();
      if (std::ranges::any_of(choices_, is_recovery))
        visits_before_recovery_ = result_.visits.size();
      const auto fair = std::ranges::find_if(choices_, &Choice::is_fair);
      if (fair == choices_.end()) {
        fork_on_new_inputs();
        if (!choices_.empty()) push_branch(fair);
        worker_.monitor.check_outcome(state_, path_);
        worker_.monitor.judge_end(state_, path_, /*is_final=*/true);
        return;
      }
      const bool can_deviate = choices_.size() > 1 && may_deviate_from(*fair);
      fork_on_new_inputs();
      if (can_deviate) push_branch(fair);
      take(*fair);
      if (fair->kind == Choice::Kind::heartbeat) deliver_if_forced(fair->link);
    }
  }

  bool may_deviate_from(const Choice& next) {
    const bool is_default =
        next.kind == Choice::Kind::standard || next.kind == Choice::Kind::heartbeat;
    return !levels_.options_.is_sparse || !is_default ||
           worker_.routine.changes_feature(state_, *next.action);
  }

  // Delivers the heartbeat that was just sent on `link` if there is no other choice. Such a state
  // is not worth a visit: no property can change in it, and few runs meet there.
  void deliver_if_forced(LinkId link) {
    const Choice delivery{.action = Action::make(ActionKind::deliver, link)};
    const bool can_deviate = delays_left_ > 0 || worker_.scheduler.has_free_interruptions();
    if (!can_deviate) take(delivery);
  }

  // Returns whether the current state must be expanded, and if so records a visit. The visits from
  // `first_visit` on belong to the current run.
  bool visit(std::size_t first_visit) {
    if (path_.size() > std::min(levels_.options_.max_depth, kMaxLevelRunEvents)) {
      result_.is_truncated = true;
      return false;
    }
    Fingerprint key = state_.compute_key();
    levels_.visited_.prefetch(key);
    const std::uint32_t unmet = state_.unmet;
    const OpenInputs inputs = state_.inputs;
    worker_.monitor.observe(state_, path_);
    fork_on_new_inputs(unmet);  // The properties may have other values with other inputs.
    if (state_.unmet != unmet || state_.inputs != inputs) key = state_.compute_key();
    const auto earlier = visit_ids_.find(key);
    if (earlier != visit_ids_.end() &&
        result_.visits[earlier->second].delays_left >= delays_left_) {
      if (earlier->second >= first_visit) check_cycle(key, earlier->second);
      return false;
    }
    if (levels_.is_visited(key, delays_left_)) return false;
    visit_ids_[key] = static_cast<Id>(result_.visits.size());
    result_.visits.push_back({key, delays_left_});
    result_.depth = std::max(result_.depth, static_cast<std::uint32_t>(path_.size()));
    return true;
  }

  // The cycle itself may be unfair, so it only marks a state from which to look for a fair one.
  // If a recovery can leave the cycle, the run ends only after that.
  void check_cycle(Fingerprint key, std::size_t first_visit) {
    worker_.monitor.check_outcome(state_, path_);
    if (visits_before_recovery_ <= first_visit) {
      std::vector<Choice> external;
      worker_.scheduler.add_external_events(state_, 0, external);
      worker_.monitor.judge_end(state_, path_, std::ranges::none_of(external, is_recovery));
    }
    if (!state_.suspended.empty()) return;
    for (std::uint64_t i = 0; i < kSchedulesPerCycle; ++i) {
      worker_.monitor.check_liveness(state_, path_, i == 0 ? 0 : mix_keys(key, i));
    }
  }

  const DelayLevels& levels_;
  TaskWorker& worker_;
  TaskResult& result_;
  Stack& stack_;
  IdMap visit_ids_;  // key of a state -> index of its last visit in result_.visits
  std::vector<Branch> spare_;
  std::uint64_t counted_work_ = worker_.meter.total();  // in result_.forks

  // The current run.
  std::optional<InputWatch> watch_;
  ScheduledState state_;
  std::vector<Action> path_;
  std::uint32_t delays_left_ = 0;
  std::vector<Choice> choices_;
  std::size_t visits_before_recovery_ = 0;  // up to the last that has had such a choice
  std::vector<Id> before_;  // the components before the next event, without the links
};

std::optional<StopCause> DelayLevels::search(std::uint32_t max_delays) {
  if (max_delays == kFirstLevelWithFreeInterruptions) visited_.reset_values();
  const std::vector<Fork> root = {{.prefix = {}, .delays_left = max_delays}};
  std::span<const Fork> starts = options_.starts ? *options_.starts : root;
  std::vector<Stack> stacks;
  const auto advance = [&](TaskWorker& worker, std::size_t i, TaskResult& result) {
    check_memory();
    worker.scheduler.set_free_interruptions(max_delays >= kFirstLevelWithFreeInterruptions);
    worker.scheduler.set_max_suspension(options_.max_suspension);
    result.stack = std::move(stacks[i]);
    Task(*this, worker, result).run();
  };
  while (!stacks.empty() || !starts.empty()) {
    if (stacks.empty()) {
      stacks.push_back(make_stack(starts.first(std::min(starts.size(), kStartsPerStack))));
      starts = starts.subspan(stacks[0].size());
    }
    if (collector_.is_finished()) return StopCause::decided;
    if (collector_.work() >= options_.max_level_work) return StopCause::states;
    split_stacks(stacks);
    auto results = runner_.run<TaskResult>(stacks.size(), collector_.known(), advance);
    stacks.clear();
    for (TaskResult& result : results) {
      merge(result);
      if (!result.stack.empty()) stacks.push_back(std::move(result.stack));
    }
    if (states() > options_.max_states && !collector_.is_finished()) return StopCause::states;
    collector_.report_progress(
        fmt::format("{}: {}", format_count(max_delays, "delay"), format_count(states(), "state")));
  }
  if (is_truncated_) return StopCause::depth;
  return std::nullopt;
}

// The first start is on top.
DelayLevels::Stack DelayLevels::make_stack(std::span<const Fork> starts) {
  Stack stack;
  for (auto each = starts.rbegin(); each != starts.rend(); ++each)
    stack.push_back(
        {.prefix = each->prefix, .delays_left = each->delays_left, .choices = {Choice()}});
  return stack;
}

bool DelayLevels::is_visited(Fingerprint key, std::uint32_t delays_left) const {
  return delays_left < visited_.get(key);
}

// Stops the search before the visited set grows beyond the memory budget.
void DelayLevels::check_memory() const {
  const std::uint64_t limit = options_.budget.max_memory_bytes;
  const std::uint64_t growth = visited_.growth_bytes(kMaxStacks * kWorkPerLevelTask);
  if (limit == 0 || growth == 0) return;
  if (os::resident_bytes() + growth > limit) throw BudgetExceeded{StopCause::memory};
}

// Neighbouring branches lead to similar states, so they stay together.
void DelayLevels::split_stacks(std::vector<Stack>& stacks) const {
  while (stacks.size() < std::min(kMaxStacks, 1 + states() / kStatesPerStack)) {
    Stack& largest = *std::ranges::max_element(stacks, {}, std::ranges::size);
    if (largest.size() < 2) return;
    const auto middle = largest.begin() + std::ssize(largest) / 2;
    Stack lower(std::make_move_iterator(largest.begin()), std::make_move_iterator(middle));
    largest.erase(largest.begin(), middle);
    stacks.push_back(std::move(lower));
  }
}

void DelayLevels::merge(TaskResult& result) {
  // If several tasks of the batch have visited a state, only the first continues from it.
  std::erase_if(result.stack, [&](const Branch& branch) {
    return branch.is_new && is_visited(branch.key, branch.delays_left);
  });
  for (Branch& branch : result.stack) branch.is_new = false;
  constexpr std::size_t kPrefetchDistance = 16;
  static_assert(kMaxDelays < UINT8_MAX);
  const std::vector<TaskResult::Visit>& visits = result.visits;
  for (std::size_t i = 0; i < visits.size(); ++i) {
    if (i + kPrefetchDistance < visits.size()) visited_.prefetch(visits[i + kPrefetchDistance].key);
    visited_.raise(visits[i].key, static_cast<std::uint8_t>(visits[i].delays_left + 1));
  }
  transitions_ += result.transitions;
  depth_ = std::max(depth_, result.depth);
  is_truncated_ = is_truncated_ || result.is_truncated;
  coverage_.add(result.report.coverage);
  add_forks(result.forks);
  collector_.merge(result.report, SearchStage::level);
}

void DelayLevels::add_forks(Forks& forks) {
  for (const Fork& fork : forks.list) fork_events_ += fork.prefix.path.size();
  if (fork_events_ > kMaxForkEvents) forks_.reset();
  if (!forks_) return;
  std::ranges::move(forks.list, std::back_inserter(forks_->list));
  forks_->work.resize(std::max(forks_->work.size(), forks.work.size()));
  for (std::size_t i = 0; i < forks.work.size(); ++i) forks_->work[i] += forks.work[i];
}

}  // namespace slotlab::sim

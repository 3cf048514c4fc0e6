#include "sim/bounded/task_runner.h"

#include <algorithm>

namespace slotlab::sim {
namespace {

// Every thread fills its own cache, so more would mostly cost memory.
constexpr unsigned kMaxTaskThreads = 16;
// Per thread; it corresponds to a few hundred MB.
constexpr std::uint64_t kMaxCachedTransitions = 1'000'000;

}  // namespace

TaskWorker::TaskWorker(const BoundedModel& model)
    : space(model.system, model.properties),
      scheduler(space, model.servers, meter),
      history(model, scheduler.stepper().tables(), scheduler.initial().components),
      monitor(model, space, scheduler.stepper(), history, meter),
      routine(model, scheduler.stepper()) {}

ScheduledState TaskWorker::replay(const RunPrefix& prefix) {
  ScheduledState state = scheduler.initial();
  for (std::uint8_t i = 0; i < space.system().actor_count(); ++i)  // No transition leads to these.
    InputWatch::note_read(scheduler.stepper().local_state(state, ActorId{i}).open_inputs);
  for (const Action action : prefix.path) scheduler.stepper().take(state, action);
  state.suspended = prefix.suspended;
  state.is_gossiping = prefix.is_gossiping;
  state.unmet = prefix.unmet;
  state.inputs = prefix.inputs;
  return state;
}

ScheduledState TaskWorker::replay_with_history(const RunPrefix& prefix) {
  ScheduledState state =
      replay({{}, prefix.suspended, prefix.is_gossiping, prefix.unmet, prefix.inputs});
  std::vector<Id> before;  // without the links
  for (const Action action : prefix.path) {
    const Id* const components = state.components.data();
    before.assign(components, components + scheduler.stepper().tables().first_link);
    scheduler.stepper().take(state, action);
    state.history = history.advance(state.history, before, state.components);
  }
  return state;
}

void ReachedLimits::add(const ReachedLimits& other) {
  for (std::size_t i = 0; i < bounds.size(); ++i) bounds[i] |= other.bounds[i];
  for (std::size_t p = 0; p < approximations.size(); ++p) {
    approximations[p] = std::max(approximations[p], other.approximations[p]);
  }
  omission = std::max(omission, other.omission);
}

TaskRunner::TaskRunner(const BoundedModel& model, const BoundedOptions& options)
    : model_(model),
      options_(options),
      pool_(options.communicator == nullptr ? std::min(options.threads, kMaxTaskThreads) : 1),
      workers_(pool_.threads()) {
  limits_.bounds.resize(model.system->bounds().size());
  limits_.approximations.resize(model.properties.size());
}

// The assignment is static, so that a task finds the transitions of its predecessor in the cache.
void TaskRunner::distribute(std::size_t count,
                            const std::function<void(TaskWorker&, std::size_t)>& task) {
  const Communicator* const ranks = options_.communicator;
  const std::size_t stride = ranks == nullptr ? workers_.size() : ranks->size();
  const auto run_share = [&](std::size_t thread) {
    std::unique_ptr<TaskWorker>& worker = workers_[thread];
    for (std::size_t i = ranks == nullptr ? thread : ranks->rank(); i < count; i += stride) {
      if (!worker) worker = std::make_unique<TaskWorker>(model_);
      task(*worker, i);
    }
  };
  if (count == 1) {
    run_share(0);
  } else {
    pool_.run(workers_.size(), run_share);
  }
}

TaskReport TaskRunner::run_task(TaskWorker& worker, const KnownRuns& known,
                                const std::function<void()>& task) const {
  worker.monitor.begin_task(known);
  const std::optional<StopCause> stopped_by = run_within(options_.budget, task);
  TaskReport report = worker.monitor.end_task();
  report.stopped_by = stopped_by;
  return report;
}

void TaskRunner::release(std::unique_ptr<TaskWorker>& worker) {
  ReachedLimits limits;
  for (const Bound& bound : worker->space.bounds()) limits.bounds.push_back(bound.hit);
  for (std::size_t p = 0; p < model_.properties.size(); ++p) {
    limits.approximations.push_back(worker->space.describe_approximation(p));
  }
  limits.omission = worker->space.describe_omission();
  limits_.add(limits);
  worker.reset();
}

void TaskRunner::trim_caches() {
  for (std::unique_ptr<TaskWorker>& worker : workers_) {
    if (worker && worker->scheduler.stepper().tables().computed > kMaxCachedTransitions) {
      release(worker);
    }
  }
}

ReachedLimits TaskRunner::finish() {
  for (std::unique_ptr<TaskWorker>& worker : workers_) {
    if (worker) release(worker);
  }
  if (options_.communicator == nullptr) return limits_;
  std::vector<ReachedLimits> by_rank(options_.communicator->size(), limits_);
  share_results(options_.communicator, by_rank);
  for (const ReachedLimits& limits : by_rank) limits_.add(limits);
  return limits_;
}

}  // namespace slotlab::sim

// Tasks of a batch that can fail or reach a limit.
#pragma once

#include <optional>
#include <string>

#include "sim/base/input_error.h"
#include "sim/parallel/batch.h"

namespace slotlab::sim {

// Errors are values, so that all ranks stop together.
template <class Value>
struct TaskResult {
  Value value = {};
  std::optional<StopCause> stopped_by = {};
  std::string error = {};                                        // of an InputError
  auto members() { return std::tie(value, stopped_by, error); }  // sent between ranks
};

// Calls task(value). A task that stops early keeps its value so far.
template <class Value>
TaskResult<Value> run_task(const Budget& budget, const auto& task) {
  TaskResult<Value> result;
  try {
    result.stopped_by = run_within(budget, [&] { task(result.value); });
  } catch (const InputError& error) {
    result.error = error.what();
  }
  return result;
}

// Calls task(i, value) for each i below `count`.
template <class Value>
std::vector<TaskResult<Value>> run_tasks(const Workers& workers, std::size_t count,
                                         const Budget& budget, const auto& task) {
  return run_batch(workers, count, [&](std::size_t i) {
    return run_task<Value>(budget, [&](Value& value) { task(i, value); });
  });
}

}  // namespace slotlab::sim

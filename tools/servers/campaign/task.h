// Runs tasks on binaries on workers, which are threads or MPI ranks.
#pragma once

#include <optional>
#include <string>

#include "sim/base/input_error.h"
#include "sim/parallel/batch.h"

namespace slotlab::run {

// Errors are values, so that all ranks stop together.
template <class Value>
struct TaskResult {
  Value value = {};
  std::optional<sim::StopCause> stopped_by = {};
  std::string error = {};
  auto members() { return std::tie(value, stopped_by, error); }  // sent between ranks
};

// Calls task(i, value) for each i below `count`. A task that stops early keeps its value so far.
template <class Value>
std::vector<TaskResult<Value>> run_tasks(const sim::Workers& workers, std::size_t count,
                                         const sim::Budget& budget, const auto& task) {
  return sim::run_batch(workers, count, [&](std::size_t i) {
    TaskResult<Value> result;
    try {
      result.stopped_by = sim::run_within(budget, [&] { task(i, result.value); });
    } catch (const InputError& error) {
      result.error = error.what();
    }
    return result;
  });
}

}  // namespace slotlab::run

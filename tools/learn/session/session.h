// A session is a model cluster and the lines that the user has typed, such as "crash B". The
// scenario and the lines determine the state, so undoing, branching and sharing all replay lines.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/cluster/steps/event_executor.h"

namespace slotlab::learn {

struct Setup {
  std::string name;          // the file name in errors and traces
  std::string text;          // the scenario; `check` and `expect` are optional
  std::string dialect = {};  // if empty, the first that the scenario lists
  // Allows crashes, pauses and partitions that the scenario does not list.
  bool allows_all_faults = true;
  std::string defaults = {};  // of a trace or link; see scenario::load_text()
  bool operator==(const Setup&) const = default;
};

class Session {
 public:
  // ERRORS: throws InputError for an invalid scenario or dialect.
  explicit Session(Setup setup);

  // See scenario::StepScope for the arguments.
  // ERRORS: see scenario::parse_step(). Also rejects a slot that the scenario does not have.
  scenario::Step parse(std::string_view text, const std::string& default_node = {},
                       std::vector<std::string> suggested = {}) const;
  // Each new kind of Redis command makes execute() rebuild the model and replay the session (see
  // steps::Extensions). This does so once for all commands in `lines`. It ignores invalid lines.
  void prepare(const std::vector<std::string>& lines);
  // ERRORS: throws InputError if the line is not possible now. The session is then unchanged, but
  // the observer may have received events.
  std::vector<steps::TypedReply> execute(const scenario::Step& line,
                                         const steps::EventExecutor::Observer& observer = {});
  // Keeps the first `count` lines. REQUIRES: count <= lines().size().
  void undo_to(std::size_t count);

  const Setup& setup() const { return setup_; }
  const scenario::Scenario& scenario() const { return *scenario_; }
  const std::vector<scenario::Step>& lines() const { return lines_; }
  const steps::EventExecutor& executor() const { return executor_; }
  steps::EventExecutor& executor() { return executor_; }

  // Returns the run as a trace. Its scenario has the typed commands as steps of further operators,
  // and allows the injected faults.
  // ERRORS: throws InputError if a scenario file cannot express the run.
  sim::Trace export_trace() const;

 private:
  steps::EventExecutor replay(
      const steps::Extensions& extensions) const;  // runs `lines_` on a new model

  Setup setup_;
  std::shared_ptr<const scenario::Scenario> scenario_;
  steps::Extensions extensions_;
  steps::EventExecutor executor_;
  std::vector<scenario::Step> lines_;
};

// Returns the lines that execute the events of a trace.
std::vector<std::string> list_trace_lines(const sim::Trace& trace);

}  // namespace slotlab::learn

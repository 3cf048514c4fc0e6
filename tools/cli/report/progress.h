// A progress line that is updated in place on a terminal. It is suppressed when standard error is
// redirected, which keeps captured output deterministic.
#pragma once

#include <string>

#include "tools/check/context.h"

namespace slotlab::cli {

class ProgressLine {
 public:
  // Shows nothing unless `enabled` is true. Only a notice needs no terminal.
  explicit ProgressLine(bool enabled = true);
  ~ProgressLine();  // Clears the line.
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  // Returns a context that shows progress here, after `prefix`, prints warnings, and distributes
  // work over the MPI ranks. This object must outlive it.
  AnalysisContext make_context(const std::string& prefix = {});
  void show_text(const std::string& text);
  void clear();

 private:
  bool enabled_, active_;
  bool shown_ = false;
};

}  // namespace slotlab::cli

#include "tools/cli/report/progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "sim/base/quantities.h"
#include "tools/cli/mpi_context.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

// For example "1,234,567 states, 2,000,000/s, depth 17, frontier 30,000, 1.2 GB, 0.6 s".
std::string format_search_progress(const sim::ExplorationProgress& progress) {
  const double rate =
      progress.seconds > 0 ? static_cast<double>(progress.states) / progress.seconds : 0;
  std::string text =
      fmt::format("{}, {}/s, depth {}, frontier {}, {}, {}", format_count(progress.states, "state"),
                  format_number(static_cast<std::uint64_t>(rate)), progress.depth,
                  format_number(progress.frontier), format_bytes(progress.memory_bytes),
                  format_seconds(progress.seconds));
  // The search restarts if a message that it dropped as having no effect turns out to have one.
  if (progress.round > 1) text += fmt::format(", round {}", progress.round);
  return text;
}

}  // namespace

ProgressLine::ProgressLine(bool enabled)
    : enabled_(enabled), active_(enabled && ::isatty(STDERR_FILENO) == 1) {}

ProgressLine::~ProgressLine() { clear(); }

void ProgressLine::clear() {
  if (std::exchange(shown_, false)) write_status_line("");
}

AnalysisContext ProgressLine::make_context(const std::string& prefix) {
  const auto update = [this, prefix](const std::string& text) { show_text(prefix + text); };
  const auto notify = [this, prefix](const std::string& text) {
    clear();
    if (enabled_) write_err(wrap_text("slotlab: ", prefix + text));
  };
  return {.on_search_progress =
              [update](const auto& progress) { update(format_search_progress(progress)); },
          .on_progress = update,
          .communicator = mpi_communicator(),
          .on_notice = notify};
}

void ProgressLine::show_text(const std::string& text) {
  if (!active_) return;
  shown_ = true;
  write_status_line(text);
}

}  // namespace slotlab::cli

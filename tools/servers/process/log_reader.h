// Follows the log of a simulated server, also after the simulation has discarded its older part.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "sim/base/text.h"
#include "sim/process/simulation.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// Returns the text of each notice (*) and warning (#), as in "1:M 14 Nov 2023 22:13:22.000 * text".
inline std::vector<std::string> parse_log_messages(std::string_view lines) {
  std::vector<std::string> messages;
  for (const std::string_view line : split(lines, '\n')) {
    const std::size_t level = std::min(line.find(" * "), line.find(" # "));
    if (level != line.npos) messages.emplace_back(line.substr(level + 3));
  }
  return messages;
}

// Returns what a message of `node` says about its starts, elections and role.
std::vector<NodeEvent> parse_log_events(const Cluster& cluster, const std::string& node,
                                        std::string_view text);

// A position in a log. It becomes invalid if the simulation restores an earlier state.
class LogReader {
 public:
  // `start` counts bytes as Simulation::output_bytes() does.
  LogReader(const sim::process::Simulation& simulation, sim::process::HostId host,
            std::size_t start = 0)
      : simulation_(&simulation), host_(host), position_(start) {}

  std::string_view unread() const { return simulation_->output_since(host_, position_); }
  std::string take_all() { return take(unread().size()); }
  // These two leave an incomplete line unread. A line includes its LF, and is "" if there is none.
  std::string take_line() { return take_through(unread().find('\n')); }
  std::vector<std::string> take_messages() {
    if (unread().empty()) return {};
    return parse_log_messages(take_through(unread().rfind('\n')));
  }

 private:
  std::string take_through(std::size_t last) {
    return last == std::string::npos ? "" : take(last + 1);
  }
  std::string take(std::size_t bytes) {
    const std::string_view text = unread();
    position_ = simulation_->output_bytes(host_) - text.size() + bytes;
    return std::string(text.substr(0, bytes));
  }

  const sim::process::Simulation* simulation_;
  sim::process::HostId host_;
  std::size_t position_;
};

}  // namespace slotlab::cluster

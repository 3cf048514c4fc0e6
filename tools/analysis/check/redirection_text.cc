#include "tools/analysis/check/redirection_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/base/text.h"

namespace slotlab {
namespace {

// Returns "" unless `reply` redirects the client or makes it try again.
std::string describe_redirection(const RunHistory& history, std::size_t position,
                                 const std::string& reply) {
  const std::string& name = history.event(position).label.to;
  if (reply.starts_with("-TRYAGAIN")) {
    return name +
           " has only some keys of the multi-key command and replies TRYAGAIN, so the client "
           "starts over";
  }
  const auto words = split_whitespace(reply);
  if (words.size() != 3) return {};
  const std::string other(words[2]);
  if (words[0] == "-ASK") {
    return fmt::format("{} lacks the key and sends the client to {} with ASK", name, other);
  }
  const auto node = history.find_node(name), peer = history.find_node(other);
  if (words[0] != "-MOVED" || !node || !peer) return {};
  const RunHistory::NodeState& state = history.state(position, *node);
  if (history.state(position, *peer).config.migrating_to[history.slot()] != state.config.me) {
    return fmt::format("{} sends the client to {} with MOVED for slot {}", name, other, words[1]);
  }
  return fmt::format(
      "{} sends it back with MOVED, because {}", name,
      state.is_open(history.slot()) ? "no ASKING precedes the command" : "it is not importing");
}

}  // namespace

std::vector<std::string> describe_redirections(const RunHistory& history) {
  std::vector<std::string> clauses;
  std::set<std::string> contacted;
  std::size_t count = 0;
  for (std::size_t position = 1; position <= history.size(); ++position) {
    const RunHistory::Event& event = history.event(position);
    if (history.is_client(position) && !event.label.to.empty()) contacted.insert(event.label.to);
    for (const TimelineEvent::Reply& reply : event.replies) {
      // After the violation, only the replies to the same command belong to it.
      if (position > history.run().first_violation && !reply.text.starts_with("-TRYAGAIN"))
        continue;
      const std::string clause = describe_redirection(history, position, reply.text);
      if (clause.empty()) continue;
      ++count;
      if (clauses.size() < 2 && std::ranges::count(clauses, clause) == 0) clauses.push_back(clause);
    }
  }
  if (clauses.size() == 1 && count > 1 && contacted.size() == 1) {
    clauses.push_back("the client only ever retries on " + *contacted.begin());
  }
  return clauses;
}

}  // namespace slotlab

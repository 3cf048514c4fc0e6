#include "models/scenario/step.h"

#include "models/scenario/fault_syntax.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {

std::vector<std::string> SendAction::words() const {
  return map_to_vector(command.args, &oper::CommandArg::text);
}

std::string FaultAction::key() const { return is_graceful ? "terminate" : fault_keyword(fault); }

std::vector<std::pair<std::string, std::string>> list_links(const std::vector<std::string>& nodes,
                                                            const std::string& from,
                                                            const std::string& to) {
  std::vector<std::pair<std::string, std::string>> links;
  for (const std::string& sender : from.empty() ? nodes : std::vector{from}) {
    for (const std::string& receiver : to.empty() ? nodes : std::vector{to}) {
      if (sender != receiver) links.emplace_back(sender, receiver);
    }
  }
  return links;
}

std::vector<sim::Fault> list_single_faults(const std::vector<std::string>& nodes,
                                           const sim::Fault& fault) {
  if (!fault_syntax(fault.kind).targets_pairs() || !fault.peer.empty()) return {fault};
  std::vector<sim::Fault> faults;
  for (const auto& [actor, peer] : list_links(nodes, fault.actor, ""))
    faults.emplace_back(fault).peer = peer;
  return faults;
}

}  // namespace slotlab::scenario

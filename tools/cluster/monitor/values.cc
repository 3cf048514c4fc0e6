#include "tools/cluster/monitor/values.h"

#include "models/client/program.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"

namespace slotlab::cluster {

Values::Values(const scenario::Scenario& scenario)
    : scenario_keys(scenario::list_client_keys(scenario)) {
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto& key : node.key_names()) {
      registers.try_emplace(key, client::kInitialValue);
      scenario_keys.insert(key);
    }
  }
}

void Values::record_request(const scenario::KeyWrite& write) {
  if (write.kind == scenario::KeyWrite::plain) return;
  if (write.kind == scenario::KeyWrite::any_key && !writer_of_any_key_)
    writer_of_any_key_ = write.command;
  for (const auto& [key, value] : write.keys) {
    if (write.kind == scenario::KeyWrite::restore && scenario_keys.contains(key)) {
      ttl_suspects.insert(key);
    } else {
      stop_checking(key, write.command);
    }
  }
}

void Values::record_reply(const protocol::Reply& reply) {
  if (reply.is_error() && (reply.text.starts_with("NOAUTH") || reply.text.starts_with("NOPERM")))
    has_denied_access_ = true;
}

void Values::stop_checking(const std::string& key, const std::string& command) {
  unchecked_keys_.try_emplace(key, command);
}

bool Values::is_unchecked(const std::string& key) const {
  return writer_of_any_key_ || unchecked_keys_.contains(key);
}

std::vector<std::string> Values::describe_unchecked_keys() const {
  if (writer_of_any_key_) return {"every key after " + printable(*writer_of_any_key_)};
  std::vector<std::string> phrases;
  for (const auto& [key, command] : unchecked_keys_)
    phrases.push_back(quote_input(key) + " after " + command);
  return phrases;
}

std::vector<protocol::Slot> Values::list_slots() const {
  std::set<protocol::Slot> slots;
  for (const auto& entry : registers) slots.insert(protocol::key_slot(entry.first));
  return {slots.begin(), slots.end()};
}

bool Values::accepts(const std::string& key, const protocol::Reply& reply) const {
  const bool is_nil = reply.type == protocol::Reply::Type::nil;
  const client::RegisterValue value = is_nil ? std::nullopt : client::RegisterValue(reply.text);
  return is_unchecked(key) || registers.at(key).possible_values().contains(value);
}

}  // namespace slotlab::cluster

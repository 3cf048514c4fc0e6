#include "tools/cluster/call_table.h"

namespace slotlab::cluster {

CallId CallTable::add(const ConnectionKey& connection) {
  ConnectionIndex& index = connections_[connection];
  for (const CallId call : index.returned) calls_.erase(call);
  index.returned.clear();
  index.pending.insert(next_);
  calls_.emplace(next_, Call{connection});
  return next_++;
}

void CallTable::complete_oldest(const ConnectionKey& connection, protocol::Reply reply) {
  std::set<CallId>& pending = connections_[connection].pending;
  if (pending.empty()) return;
  calls_.at(*pending.begin()).result = {.complete = true, .reply = std::move(reply)};
  pending.erase(pending.begin());
  ++completed_;
}

void CallTable::complete_all(const ConnectionKey& connection,
                             const std::optional<protocol::Reply>& reply) {
  std::set<CallId>& pending = connections_[connection].pending;
  for (const CallId call : pending) calls_.at(call).result = {.complete = true, .reply = reply};
  completed_ += pending.size();
  pending.clear();
}

void CallTable::fail_node(const std::string& node) {
  for (const auto& [connection, index] : connections_) {
    if (connection.first == node) complete_all(connection, std::nullopt);
  }
}

CallResult CallTable::poll(CallId call) {
  Call& entry = calls_.at(call);
  if (entry.result.complete) connections_.at(entry.connection).returned.insert(call);
  return entry.result;
}

}  // namespace slotlab::cluster

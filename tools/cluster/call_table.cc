#include "tools/cluster/call_table.h"

namespace slotlab::cluster {

std::size_t CallTable::find_or_add(const ConnectionKey& connection) {
  const auto& [node, number] = connection;
  for (auto at = by_number_.lower_bound(number); at != by_number_.end() && at->first == number;
       ++at) {
    if (connections_[at->second].node == node) return at->second;
  }
  connections_.push_back({node});
  return by_number_.emplace(number, connections_.size() - 1)->second;
}

CallId CallTable::add(const ConnectionKey& connection) {
  const std::size_t position = find_or_add(connection);
  ConnectionIndex& index = connections_[position];
  for (const CallId call : index.returned) calls_.erase(call);
  index.returned.clear();
  index.pending.push(next_);
  calls_[next_].connection = position;
  return next_++;
}

void CallTable::complete_oldest(ConnectionIndex& connection, std::optional<protocol::Reply> reply) {
  CallResult& result = calls_.at(connection.pending.pop()).result;
  result.complete = true;
  result.reply = std::move(reply);
  ++completed_;
}

void CallTable::complete_oldest(const ConnectionKey& connection, protocol::Reply reply) {
  ConnectionIndex& index = connections_[find_or_add(connection)];
  if (!index.pending.empty()) complete_oldest(index, std::move(reply));
}

void CallTable::complete_all(const ConnectionKey& connection,
                             const std::optional<protocol::Reply>& reply) {
  ConnectionIndex& index = connections_[find_or_add(connection)];
  while (!index.pending.empty()) complete_oldest(index, reply);
}

void CallTable::fail_node(const std::string& node) {
  for (ConnectionIndex& index : connections_) {
    while (index.node == node && !index.pending.empty()) complete_oldest(index, std::nullopt);
  }
}

CallResult CallTable::poll(CallId call) {
  Call& entry = calls_.at(call);
  if (entry.result.complete && !std::exchange(entry.is_returned, true))
    connections_[entry.connection].returned.push_back(call);
  return entry.result;
}

}  // namespace slotlab::cluster

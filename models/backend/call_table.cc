#include "models/backend/call_table.h"

namespace slotlab::backend {

CallId CallTable::add(const ConnectionKey& connection) {
  std::erase_if(calls_, [&](const auto& entry) {
    return entry.second.returned && entry.second.connection == connection;
  });
  calls_.emplace(next_, Call{connection});
  return next_++;
}

void CallTable::complete_oldest(const ConnectionKey& connection, protocol::Reply reply) {
  for (auto& [id, call] : calls_) {
    if (call.result.complete || call.connection != connection) continue;
    call.result = {true, std::move(reply)};
    return;
  }
}

void CallTable::complete_all(const ConnectionKey& connection,
                             const std::optional<protocol::Reply>& reply) {
  for (auto& [id, call] : calls_) {
    if (!call.result.complete && call.connection == connection) call.result = {true, reply};
  }
}

void CallTable::fail_node(const std::string& node) {
  for (auto& [id, call] : calls_) {
    if (call.connection.first == node) call.result.complete = true;
  }
}

CallResult CallTable::poll(CallId call) {
  Call& entry = calls_.at(call);
  entry.returned = entry.result.complete;
  return entry.result;
}

}  // namespace slotlab::backend

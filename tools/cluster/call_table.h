// Stores the result of each Cluster::send_async() for Cluster::poll(). A caller may poll a result
// repeatedly, so it is freed only when poll() has returned it and its connection is used again.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

using ConnectionKey = std::pair<std::string, std::uint32_t>;  // node and connection number

class CallTable {
 public:
  CallId add(const ConnectionKey& connection);
  // These complete pending calls, if any. A call fails if it gets nullopt, as in fail_node().
  void complete_oldest(const ConnectionKey& connection, protocol::Reply reply);
  void complete_all(const ConnectionKey& connection, const std::optional<protocol::Reply>& reply);
  void fail_node(const std::string& node);

  // REQUIRES: the result has not been freed.
  CallResult poll(CallId call);
  std::uint64_t count_completed() const { return completed_; }

 private:
  struct Call {
    ConnectionKey connection;
    CallResult result = {};
  };
  // The calls of one connection, so that completing or freeing them needs no scan of `calls_`.
  struct ConnectionIndex {
    std::set<CallId> pending;
    std::set<CallId> returned;  // poll() has returned their complete results
  };
  std::map<CallId, Call> calls_;
  std::map<ConnectionKey, ConnectionIndex> connections_;
  CallId next_ = 1;
  std::uint64_t completed_ = 0;
};

}  // namespace slotlab::cluster

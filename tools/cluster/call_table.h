// Stores the result of each Cluster::send_async() for Cluster::poll(). A caller may poll a result
// repeatedly, so it is freed only when poll() has returned it and its connection is used again.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/fifo.h"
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
    std::size_t connection = 0;  // in `connections_`
    CallResult result = {};
    bool is_returned = false;
  };
  // The calls of one connection, so that completing or freeing them needs no scan of `calls_`.
  struct ConnectionIndex {
    std::string node;
    sim::Fifo<CallId> pending = {};
    std::vector<CallId> returned = {};  // poll() has returned their complete results
  };
  std::size_t find_or_add(const ConnectionKey& connection);
  void complete_oldest(ConnectionIndex& connection, std::optional<protocol::Reply> reply);

  boost::unordered_flat_map<CallId, Call> calls_;
  std::vector<ConnectionIndex> connections_;
  boost::container::flat_multimap<std::uint32_t, std::size_t> by_number_;
  CallId next_ = 1;
  std::uint64_t completed_ = 0;
};

}  // namespace slotlab::cluster

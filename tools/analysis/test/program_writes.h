// Follows the writes of a program under test, so that the final reads cover the keys that it has
// created with a plain SET or MSET. The program may move the scenario's keys but must not change
// them, so a plain write leaves their expected values as they are.
#pragma once

#include <map>
#include <string>

#include "tools/cluster/monitor/monitor.h"
#include "tools/cluster/serve/cluster_server.h"

namespace slotlab::test {

class ProgramWrites {
 public:
  // Records the expected values in `monitor`. Both arguments must outlive this object.
  ProgramWrites(const serve::ClusterServer& server, cluster::Monitor& monitor)
      : server_(server), monitor_(monitor) {}

  // Call just before a node executes the server's latest command. `args` is not truncated.
  void record_command(const protocol::Args& args);
  void record_reply(const serve::LogEntry& entry);
  // Call before the final reads. A write without a reply may or may not have taken effect.
  void record_missing_replies();

 private:
  struct Request {
    protocol::Args args;
    scenario::KeyWrite write;
  };

  void check_before_write(const std::string& key);
  void record_plain_write(const scenario::KeyWrite& write, const std::string& node);

  const serve::ClusterServer& server_;
  cluster::Monitor& monitor_;
  std::map<serve::ConnectionId, scenario::ConnectionState> connections_;
  std::map<std::uint64_t, Request> unanswered_;  // by number
};

}  // namespace slotlab::test

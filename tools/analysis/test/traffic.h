// Runs the commands of a scenario's clients between those of the program under test, and checks
// every value that they read.
//
// One command is in progress at a time, so a read must return the last acknowledged write, or a
// write whose reply was lost. Each written value is unique, and each write follows a read of its
// key, so that it cannot hide a loss.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/client/history.h"
#include "tools/analysis/test/invariant_monitor.h"
#include "tools/analysis/test/options.h"
#include "tools/cluster/monitor/history.h"

namespace slotlab::test {

struct WrongRead {
  TestViolation violation;  // rated when the reply arrived
  bool is_missing = false;  // the reply was nil
};

class Traffic {
 public:
  // `position` is read whenever a reply arrives, and must outlive this object.
  Traffic(const ToolTestOptions& options, cluster::Cluster& cluster, cluster::History& history,
          const RunPosition& position);

  // Sends each client command once, or only those for `slot`. If a node blocks a command, returns
  // without its reply; a later call continues from there.
  void run_round(std::optional<protocol::Slot> slot);
  // From now on, a write also follows a read of the key's TTL, which the write would remove.
  void watch_ttls() { watches_ttls_ = true; }
  // Completes the pending command, and reads all keys and their TTLs. Returns one that no node
  // serves, if any. Such a key counts as missing if all `members` run and none of the masters lists
  // it. If there are writing clients and all `members` run, also rewrites one key of each slot.
  std::optional<std::string> read_all_keys(const ClusterSnapshot& members);

  const std::vector<protocol::Slot>& key_slots() const { return key_slots_; }  // ascending
  // Returns a key that must exist but that no master lists.
  std::optional<std::string> find_missing_key(const ClusterSnapshot& snapshot) const;
  std::vector<WrongRead> take_wrong_reads();
  std::uint64_t acknowledged_writes() const { return acknowledged_writes_; }

 private:
  struct KeyState {
    client::RegisterValue value;                  // the last acknowledged write
    std::set<client::RegisterValue> unconfirmed;  // writes without a reply
  };

  void add_command(const protocol::Args& args);
  void add_default_client();
  bool await_reply(sim::Duration limit);
  void send(protocol::Args args);
  void record_write(const cluster::Exchange& exchange);
  void check_expiry(const std::string& key, const std::optional<protocol::Reply>& ttl);
  void check_writable(const std::string& key, const std::string& value);
  void check_read(const std::string& key, const protocol::Reply& reply);

  cluster::History& history_;
  cluster::EventLoop loop_;
  cluster::RoutingClient client_;
  const RunPosition& position_;
  std::vector<protocol::Args> commands_;  // GET, PTTL, SET, MSET and DEL
  std::map<std::string, KeyState> keys_;
  std::vector<protocol::Slot> key_slots_;
  std::vector<WrongRead> wrong_reads_;
  std::size_t next_command_ = 0;
  bool is_pending_ = false, watches_ttls_ = false;
  std::uint64_t sent_values_ = 0, acknowledged_writes_ = 0;
};

}  // namespace slotlab::test

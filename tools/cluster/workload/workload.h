// A client workload that can be checked. Every write adds a unique element to a key, so a final
// read shows which writes survived: it must contain each acknowledged element once, and no element
// that was rejected or never sent. This is the method of Jepsen's set checker.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/client/history.h"
#include "models/scenario/script.h"
#include "sim/random/random.h"
#include "tools/cluster/workload/routing_client.h"

namespace slotlab::cluster {

// Adds a write to the `history` of a key; `value` is nullopt for DEL. A write without a reply may
// take effect at any later time. REQUIRES: the client sends one command at a time.
void record_write(client::Register& history, const client::RegisterValue& value,
                  const std::optional<protocol::Reply>& reply);

struct ValueCheck {
  std::vector<properties::Violation> anomalies;
  std::map<std::string, std::vector<std::string>> unreadable_keys;  // with acknowledged elements
};

// A parsed write of a Workload. parse_element_write() returns nullopt for any other command.
struct ElementWrite {
  std::string element;
  protocol::Args read_command;  // returns all elements of the key
};
std::optional<ElementWrite> parse_element_write(const protocol::Args& args);
// Returns the elements in the reply to ElementWrite::read_command.
std::multiset<std::string> extract_elements(const protocol::Reply& reply);

class Workload {
 public:
  // Keys are named "{TAG}TYPE" + `suffix`. `observer` receives each command with its reply.
  // REQUIRES: no other client writes these keys, and `loop` does not run after the destructor.
  Workload(EventLoop& loop, scenario::WorkloadAction spec, std::string suffix, sim::Random random,
           ExchangeHandler observer = {});

  // Sends about 40 commands, one at a time, spread over spec.duration. Then calls `on_done`.
  void start(std::function<void()> on_done);
  std::size_t acknowledged_writes() const { return acknowledged_writes_; }

  // Reads all keys and their expiry times through the cluster.
  // REQUIRES: the workload is done, and the loop is not running.
  ValueCheck check_values();

 private:
  struct Element {
    client::Register presence = client::Register();  // whether it must, may or cannot exist
    std::string node = {};                           // the last node that the write was sent to
  };
  struct KeyHistory {
    scenario::DataType type = scenario::DataType::string;
    std::map<std::string, Element> elements;
  };

  void send_next_command();
  void schedule_next_command();
  void write_element(const std::string& tag, scenario::DataType type);
  std::string make_key(const std::string& tag, scenario::DataType type) const;
  void check_key(const std::string& key, const KeyHistory& history, ValueCheck& result);

  EventLoop& loop_;
  scenario::WorkloadAction spec_;
  std::string suffix_;
  sim::Random random_;
  RoutingClient client_;
  std::function<void()> on_done_;
  sim::Instant end_;
  std::map<std::string, KeyHistory> keys_;
  std::size_t write_count_ = 0;
  std::size_t acknowledged_writes_ = 0;
};

}  // namespace slotlab::cluster

// Maps transcript placeholders to values that vary between runs. @B is the ID of node B, %B is its
// ip:port address, and %B.ip and %B.port are the parts of that address. After a hard reset, @B is
// the new ID and @B.old is the previous one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tools/servers/compare/json.h"

namespace slotlab::compare {

class NameMap {
 public:
  void add(const std::string& name, const std::string& id, std::uint16_t port);
  void change_id(const std::string& name, const std::string& new_id);  // after a hard reset

  // Registers `name`, such as "#T1", as the placeholder for the ID of a Redis migration task.
  void add_task(const std::string& name, const std::string& id) { tasks_.emplace_back(name, id); }
  // Returns the placeholder for the name of a Valkey migration job: "#1" for the first, and so on.
  std::string intern_job(const std::string& name);

  // Returns the ID of a task for its placeholder, and any other argument unchanged.
  std::string expand_task(const std::string& arg) const;
  // Replaces IDs and addresses with their placeholders.
  std::string normalize(std::string text) const;
  Json normalize(const Json& reply) const;  // applies to every string in the reply
  bool has_id(const std::string& id) const { return ids_.contains(id); }
  // Returns the name for a node ID: "A", "A.old", or "?abcdef" (an ID prefix) if it is unknown.
  std::string find_name(const std::string& id) const;
  // Returns the node's current ID. REQUIRES: the name was added.
  const std::string& find_id(const std::string& name) const { return nodes_.at(name).id; }

 private:
  struct Node {
    std::string id;
    std::uint16_t port = 0;
  };
  std::map<std::string, Node> nodes_;                       // by name
  std::vector<std::pair<std::string, std::string>> tasks_;  // (placeholder, task ID)
  std::vector<std::string> jobs_;
  std::map<std::string, std::string> ids_;  // the name for each ID, including former IDs
};

}  // namespace slotlab::compare

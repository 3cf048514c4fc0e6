// An online linearizability checker. Each key is a register with write, delete and read operations.
// A history is violated when no order of its operations explains a reply. An operation whose reply
// was lost stays pending forever and may take effect at any time, or never.
//
// The checker tracks every consistent mapping from replies to writes. If no value is written twice
// and nothing is deleted, the mapping is unique and the check takes polynomial time. The general
// problem is hard, so beyond kMaxMappings further replies are left unmapped. The checker may then
// miss a violation, but it never reports a false one; see Register::is_exact().
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "models/client/read_mapping.h"

namespace slotlab::client {

class Register {
 public:
  static constexpr std::size_t kMaxMappings = 64;

  explicit Register(const RegisterValue& value = {}) : Register(ReadMapping({value})) {}
  // Returns a register that may hold any of `values`, as one does after writes without a reply.
  static Register make_ambiguous(const std::set<RegisterValue>& values) {
    return Register(ReadMapping(values));
  }

  // Records an invocation. The operation is pending until it completes or is rejected.
  OpId begin(Op op);
  // Records a reply. For a read, `observed` is the value returned. For a remove, it holds any
  // string if the key existed. For a write, it is ignored. Returns false if the history is not
  // linearizable.
  bool complete(OpId id, const RegisterValue& observed);
  // Records that the operation was not executed. Returns false if the history is not linearizable,
  // for example because another operation has observed this one.
  bool reject(OpId id);
  // Records that the reply was lost. A write may still take effect at any time.
  void mark_lost(OpId id);

  // Returns the values that the key may hold now, taking pending operations into account.
  // After a violation, returns those that were possible at that time.
  std::set<RegisterValue> possible_values() const;
  // True if a read returned a value that the key could not hold.
  bool has_invalid_read() const { return invalid_read_; }
  // True if the history is not linearizable.
  bool is_violated() const { return mappings_.empty(); }
  // False once a reply was left unmapped, after which a violation may go undetected.
  bool is_exact() const { return exact_; }
  bool operator==(const Register&) const = default;
  auto members() const {
    return std::tie(mappings_, pending_, invalid_read_, exact_, values_at_violation_);
  }

 private:
  explicit Register(ReadMapping mapping) { mappings_.insert(std::move(mapping)); }
  bool retire(OpId id, std::set<ReadMapping> remaining);

  std::set<ReadMapping> mappings_;
  std::map<OpId, Op> pending_;
  bool invalid_read_ = false;
  bool exact_ = true;
  std::set<RegisterValue> values_at_violation_;
};

// Examples: "v1", "nothing", "v1 or v2".
std::string format_value(const RegisterValue& value);
std::string format_value(const std::set<RegisterValue>& value);

}  // namespace slotlab::client

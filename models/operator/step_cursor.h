// The commands within one step. A plain step is one command; a key migration, or a step that is
// repeated in each database, is a sequence that depends on the replies.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "models/operator/plan.h"
#include "models/protocol/command.h"

namespace slotlab::oper {

struct Request {
  enum class Purpose : std::uint8_t {
    command,         // Step::send
    list_databases,  // INFO keyspace
    prepare,         // SELECT, ASKING, WATCH or MULTI
    list_keys,       // CLUSTER GETKEYSINSLOT
    migrate,         // MIGRATE
    // The following apply to the losing copy of a duplicate key, in this order.
    read_ttl,     // PTTL
    read_value,   // DUMP; args[1] is the key
    delete_copy,  // DEL, then EXEC
  };
  Purpose purpose = Purpose::command;
  std::string node;
  std::vector<CommandArg> args;
};

// The default value is the start of a step. All functions require the same `step` until it ends.
struct StepCursor {
  enum class Result : std::uint8_t {
    more,      // the step has another command
    finished,  // the step is complete
    failed,    // the reply is an error or has the wrong type
  };

  std::vector<std::uint32_t> databases;  // Step::each_database: those left; the last is current
  bool selected = false;                 // the current database has been selected
  std::vector<std::string> keys;         // returned by GETKEYSINSLOT, to be migrated next
  bool one_by_one = false;               // `keys` contains a duplicate; the last key is current
  std::uint8_t resolving = 0;  // 1 + the commands completed for the current duplicate; 0: none

  // `migrate_options`, such as AUTH, are added to MIGRATE.
  Request next_request(const Step& step,
                       const std::vector<std::string>& migrate_options = {}) const;
  Request::Purpose next_purpose(const Step& step) const;
  // Consumes the reply to next_request().
  Result advance(const Step& step, const protocol::Reply& reply);
  std::uint32_t database() const { return databases.empty() ? 0 : databases.back(); }

  auto members() const { return std::tie(databases, selected, keys, one_by_one, resolving); }
  bool operator==(const StepCursor&) const = default;
};

}  // namespace slotlab::oper

// Commands that exist in a dialect's base release but not in the dialect's own version.
#pragma once

#include <algorithm>
#include <string_view>

#include "models/protocol/dialect.h"

namespace slotlab::protocol {

// `command` is in lower case; a subcommand is written "cluster|shards".
// SOURCE: the "since" fields in src/commands of Redis 7.0.15.
inline bool lacks_command(const Dialect& dialect, std::string_view command) {
  struct Missing {
    std::string_view dialect_prefix, command;
  };
  static constexpr Missing kMissing[] = {{"redis-6.", "cluster|addslotsrange"},
                                         {"redis-6.", "cluster|delslotsrange"},
                                         {"redis-6.", "cluster|links"},
                                         {"redis-6.", "cluster|shards"},
                                         {"redis-6.", "command|docs"},
                                         {"redis-6.", "sort_ro"},
                                         {"redis-6.", "spublish"},
                                         {"redis-6.", "ssubscribe"},
                                         {"redis-6.", "sunsubscribe"},
                                         {"redis-6.0", "copy"},
                                         {"redis-6.0", "getdel"},
                                         {"redis-6.0", "reset"}};
  return std::ranges::any_of(kMissing, [&](const Missing& each) {
    return each.command == command && dialect.name.starts_with(each.dialect_prefix);
  });
}

}  // namespace slotlab::protocol

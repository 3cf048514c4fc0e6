// The operations that change a served cluster, as values. They come from the control language
// (control_syntax.h) or from an analysis, and run immediately or when a trigger fires.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "sim/system/fault.h"
#include "sim/time/instant.h"
#include "tools/cluster/serve/node_backend.h"

namespace slotlab::serve {

class ClusterServer;

struct InjectFault {
  sim::Fault fault;
  PortState port_state = PortState::refusing;  // the state of the node's port after a crash
};

// A fault in the next `times` matching commands at a node, as in "next A GET delay 300ms times 3".
struct CommandFault {
  enum class Kind : std::uint8_t {
    reply,           // reply with `bytes`; the node does not receive the command
    delay,           // delay the reply by `delay`
    truncate_reply,  // close the connection after `byte_count` bytes of the reply
    drop_reply,      // close the connection instead of replying
    hang,            // never reply, and keep the connection open
    block,           // queue the command until Unblock
    reject,          // close the connection; the node does not receive the command
  };
  Kind kind = Kind::reply;
  std::string node = {};
  std::string command = {};  // case-insensitive command name, or "*"
  std::uint32_t times = 1;
  std::string bytes = {};
  sim::Duration delay = {};
  std::size_t byte_count = 0;
  std::uint64_t request_id = 0;  // for `block`: the control request that awaits the commands
  std::uint32_t applied = 0;     // the number of commands that it has affected so far
};

struct StepOperator {
  std::string name = {};  // empty: the first operator
  std::uint32_t count = 1;
  std::string until = {};  // if set, run through the step with this label instead
};

struct SetClock {
  bool manual = true;
};

struct SetPace {
  sim::Duration time;  // the time that elapses per command while the clock is manual
};

struct Advance {
  sim::Duration time;
};

// Advances time until the cluster is stable.
struct Settle {};

struct Unblock {};

using Action = std::variant<InjectFault, CommandFault, StepOperator, SetClock, SetPace, Advance,
                            Settle, Unblock>;

// Runs an action when the Nth client command arrives, as in "at 5 crash B". These actions name no
// node, because they apply to that command itself:
//   "at 5 abort"       InjectFault with FaultKind::abort: kills the program that sent it
//   "at 5 close"       CommandFault with Kind::reject; likewise "at 5 hang" and "at 5 drop-reply"
struct FaultTrigger {
  enum class Timing : std::uint8_t {
    before,  // before the command executes
    midway,  // during MIGRATE, as soon as a key exists on two nodes; requires the manual clock
    after,   // FaultKind::abort only: the command executes, but the program does not see the reply
  };
  std::uint64_t command = 0;  // 1-based, counted across all nodes
  Action action = {};
  Timing timing = Timing::before;
};

Json operator_to_json(const oper::Operator& oper);  // its progress, for control replies

// Runs an action and returns its control reply, or null if the reply is sent later.
// ERRORS: throws InputError if the action is not possible in the current state.
Json apply_action(ClusterServer& server, const Action& action);

}  // namespace slotlab::serve

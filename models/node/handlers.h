// The entries that a node module registers: a TimerHandler per step kind, a MessageHandler per
// message type and a CommandSpec per command. All dispatch uses the tables in modules.cc.
#pragma once

#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include <algorithm>
#include "models/node/context.h"
#include "models/node/event_identity.h"
#include "models/node/step_codes.h"

namespace slotlab::node {

using EnabledSteps = std::vector<sim::EnabledStep>;

// Returns a step without a guard that is due after exactly `delay_ms`.
inline sim::EnabledStep make_timer(sim::StepCode code, std::uint64_t delay_ms) {
  const sim::Duration delay = sim::milliseconds(delay_ms);
  return {.code = code, .delay_min = delay, .delay_max = delay};
}

struct TimerHandler {
  StepKind kind;
  // Appends the enabled steps of this kind in a fixed order, for example one per peer or key. A
  // timer that would have no effect is not enabled.
  void (*append_enabled)(const NodeState&, const NodeSettings&, EnabledSteps&);
  // Executes an enabled step. The caller runs before_sleep() afterwards.
  void (*fire)(Context&, sim::StepCode);
  // Returns the event label, such as "suspects B". See also identify_step().
  std::string (*text)(const NodeState&, const NodeSettings&, sim::StepCode);
  bool while_blocked = false;  // true: enabled only during MIGRATE; false: only outside it
};

// The origin of a message.
struct Sender {
  sim::ActorId actor = sim::kNoActor;
  std::uint8_t stream = 0;
};

struct MessageHandler {
  const std::type_info* type;
  void (*receive)(Context&, Sender, const sim::Message&);
  EventArgs (*identify)(const NodeSettings&, const sim::Message&);
  std::string (*text)(const NodeSettings&, const sim::Message&);
};

// Creates the handler for message type M. The formatter is found by argument-dependent lookup and
// receives the directory and slot classes if it accepts them.
template <class M, void (*kReceive)(Context&, Sender, const M&)>
MessageHandler make_message_handler() {
  return {.type = &typeid(M),
          .receive =
              [](Context& context, Sender from, const sim::Message& message) {
                kReceive(context, from, static_cast<const M&>(message));
              },
          .identify =
              [](const NodeSettings& settings, const sim::Message& message) {
                return identify(static_cast<const M&>(message), settings);
              },
          .text =
              [](const NodeSettings& settings, const sim::Message& base) {
                const M& message = static_cast<const M&>(base);
                if constexpr (requires { to_text(message, settings.directory, settings.slots); }) {
                  return to_text(message, settings.directory, settings.slots);
                } else if constexpr (requires { to_text(message, settings.directory); }) {
                  return to_text(message, settings.directory);
                } else {
                  return to_text(message);
                }
              }};
}

// A command or subcommand. Subcommands are named as in the server's table: "cluster|nodes".
// SOURCE: Redis 7.0.15, src/commands/*.json; 3.0.7, redisCommandTable in src/redis.c.
struct CommandSpec {
  // The meaning of the arguments from `first` to `last` with stride `step`. A negative `last`
  // counts from the end.
  enum class ArgKind : std::uint8_t {
    none,
    keys,
    slots,
    ranges,        // slot ranges, two arguments each
    nodes,         // node IDs
    address,       // host and port
    migrate,       // an address and keys, in MIGRATE syntax
    setslot,       // a slot and an optional node ID
    migration,     // slot ranges, and a node ID after each NODE keyword
    counted_keys,  // a count at `first`, then that many keys; another key at `last`, unless it is 0
    stream_keys,   // the first half of the arguments after the keyword STREAMS
  };
  std::string_view name = {};
  int arity = 0;  // argument count including the name; -N means at least N
  // Flag characters:
  //   w: write, r: readonly, a: asking, c: Pub/Sub, p: sharded Pub/Sub, m: not queued by MULTI,
  //   s: allowed for RESP2 subscribers, o: has subcommands, ?: recognized but not modelled,
  //   n: allowed before AUTH, d: denied over maxmemory.
  std::string_view flags = {};
  Reply (*run)(Context&, const Args&) = nullptr;
  ArgKind arg_kind = ArgKind::none;
  int first = 0, last = 0, step = 1;
  // Maximum argument count, or 0 for none. The server checks it in the subcommand, not the table.
  int max_args = 0;
  protocol::Release since = protocol::Release::redis_3_0;

  bool has(char flag) const { return std::ranges::count(flags, flag) > 0; }
};
using ArgKind = CommandSpec::ArgKind;

constexpr CommandSpec with_args(CommandSpec spec, ArgKind kind, int first, int last, int step = 1) {
  spec.arg_kind = kind;
  spec.first = first;
  spec.last = last;
  spec.step = step;
  return spec;
}
constexpr CommandSpec one_key(CommandSpec spec) { return with_args(spec, ArgKind::keys, 1, 1); }
constexpr CommandSpec many_keys(CommandSpec spec, int last = -1, int step = 1) {
  return with_args(spec, ArgKind::keys, 1, last, step);
}
constexpr CommandSpec since(protocol::Release release, CommandSpec spec) {
  spec.since = release;
  return spec;
}

}  // namespace slotlab::node

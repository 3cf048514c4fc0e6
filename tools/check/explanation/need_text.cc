#include "tools/check/explanation/need_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"

namespace slotlab {
namespace {

// Returns "gossip from B".
std::string name_late_messages(const Need& need) {
  constexpr std::array kNames = {"gossip from ", "replication from ", "migration traffic from ",
                                 "a command from ", "a timer of "};
  return kNames.at(static_cast<std::size_t>(need.subject)) + need.from;
}

std::string name_receivers(const Need& need) {
  constexpr std::size_t kMaxNames = 4;
  return need.to.size() > kMaxNames ? fmt::format("{} other nodes", need.to.size())
                                    : join_with_and(need.to);
}

// A server's timers have a random part, so a longer lateness makes the damage more likely.
std::string describe_lateness(const Need& need) {
  const std::string least = "at least " + format_time(need.least);
  return need.enough.us < need.least.us * 11 / 10
             ? least
             : fmt::format("{} (up to {}, depending on the timers)", least,
                           format_time(need.enough));
}

std::string describe_race(const Need& need) {
  if (!need.to.empty()) {
    return fmt::format("{} before {} reaches {}", need.until, name_late_messages(need),
                       name_receivers(need));
  }
  if (need.subject == Need::Subject::timer)
    return fmt::format("{} before a timer of {} fires", need.until, need.from);
  return need.until + (need.subject == Need::Subject::gossip ? " at just that instant"
                                                             : " before the next step");
}

}  // namespace

std::string format_time(sim::Duration time) {
  const bool is_long = time >= sim::microseconds(950'000);
  const double number = static_cast<double>(time.us) / (is_long ? 1e6 : 1e3);
  const int decimals = number >= 10 || time.us == 0 ? 0 : number >= 0.1 ? 1 : 2;
  return fmt::format("{:.{}f} {}", number, decimals, is_long ? "s" : "ms");
}

std::string describe_need(const Need& need) {
  switch (need.kind) {
    case Need::Kind::race:
      return "A race in which " + describe_race(need) + ".";
    case Need::Kind::lost_packets:
      return fmt::format("The last {} to {} is lost when {}, which takes a failure of the host.",
                         name_late_messages(need), name_receivers(need), need.until);
    case Need::Kind::slow_operator:
      return fmt::format("The operator waits {} before its next command, until {}.",
                         describe_lateness(need), need.until);
    case Need::Kind::late_message:
      return make_sentence(fmt::format("{} to {} is late by {}, until {}", name_late_messages(need),
                                       name_receivers(need), describe_lateness(need), need.until));
    case Need::Kind::stalled_node:
      return fmt::format("{} stalls for {}, until {}.", need.from, describe_lateness(need),
                         need.until);
    case Need::Kind::no_times:
      break;
  }
  return "No times were found at which servers would take these events: " +
         (need.from.empty()
              ? "their order would have to repeat forever."
              : fmt::format("a timer of {0} would be {1} late, although {0} is running.", need.from,
                            format_time(need.least)));
}

std::string summarize_needs(const std::vector<Need>& needs) {
  const Need first = needs.empty() ? Need() : needs.front();
  const std::string time = format_time(first.least);
  return std::array<std::string, 6>{"a race",
                                    "lost packets",
                                    "an operator that waits " + time,
                                    "a message " + time + " late",
                                    "a stall of " + time,
                                    "an order of events for which no times were found"}
      .at(static_cast<std::size_t>(first.kind));
}

const char* need_kind_name(Need::Kind kind) {
  constexpr std::array kNames = {"race",         "lost-packets", "slow-operator",
                                 "late-message", "stalled-node", "no-times"};
  return kNames.at(static_cast<std::size_t>(kind));
}

const char* need_subject_name(Need::Subject kind) {
  constexpr std::array kNames = {"gossip", "replication", "keys", "command", "timer"};
  return kNames.at(static_cast<std::size_t>(kind));
}

}  // namespace slotlab

// The control language of a served cluster: a step (models/scenario/step_syntax.h), "at N" before a
// step, or a command about the session. See docs/reference/cli.md.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "models/scenario/step_syntax.h"
#include "tools/cluster/cluster.h"
#include "tools/servers/serve/actions.h"

namespace slotlab::serve {

// A control command that cannot be scheduled.
struct SessionCommand {
  enum class Kind : std::uint8_t { log, state, reset, help };
  Kind kind = Kind::help;
  std::string node = {};  // for `log`: only this node's commands
};

using ControlRequest = std::variant<StepAction, FaultTrigger, SessionCommand>;

// The parsers accept the name or the address of any of `nodes`, and return names.
// ERRORS: they throw InputError, with text that may contain the unescaped input.

// Splits a line with redis-cli's quoting, or a JSON array, into arguments.
protocol::Args split_control_line(std::string_view line);
ControlRequest parse_control_request(const protocol::Args& args,
                                     const std::vector<cluster::Endpoint>& nodes);
// Parses the arguments of the `at` command, such as "5 crash B".
FaultTrigger parse_trigger(std::string_view text, const std::vector<cluster::Endpoint>& nodes);

using scenario::format_action;
std::string format_trigger(const FaultTrigger& trigger);  // the inverse of parse_trigger()
std::string format_control_help();                        // one line per command

}  // namespace slotlab::serve

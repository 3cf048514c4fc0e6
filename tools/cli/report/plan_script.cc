#include "tools/cli/report/plan_script.h"

#include <fmt/format.h>

#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "sim/base/text.h"
#include "tools/check/target/variation.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

class PlanWriter {
 public:
  PlanWriter(const scenario::Scenario& scenario, const std::string& dialect)
      : scenario_(scenario),
        program_(select_tool_version(dialect) == oper::ToolVersion::valkey_cli_8_0 ? "valkey-cli"
                                                                                   : "redis-cli") {}

  std::vector<std::string> write() {
    for (const scenario::NodeSpec& node : scenario_.nodes) {
      if (!node.real_address)
        setup_.push_back(fmt::format(
            R"(: "${{{0}_HOST:?set it to the IP address of {0}}}" "${{{0}_PORT:=6379}}")",
            node.name.value));
    }
    for (const scenario::OperatorSpec& op : scenario_.operators) {
      if (&op != &scenario_.operators.front() && !op.wait_for)
        lines_.emplace_back(
            "# In the rehearsal, the rest overlaps the above, so this can end otherwise.");
      add_operator(op);
    }
    append_range(setup_, lines_);
    return setup_;
  }

 private:
  void add_operator(const scenario::OperatorSpec& op) {
    const std::vector<std::string> leaving = list_planned_members(scenario_, op.steps).leaving;
    const std::vector<oper::SlotMove> moves = list_planned_moves(scenario_, op);
    if (op.tool) {
      add_tool(*op.tool);
    } else if (!leaving.empty()) {
      add_removal(leaving);
    } else if (!moves.empty()) {
      if (scenario_.dump.omitted_shards > 0)
        lines_.emplace_back(
            "# The masters that the rehearsal leaves out must know the new one too.");
      lines_.push_back(fmt::format(
          "echo 'Move the slots to {} yourself: {} cannot move given slots.' >&2; exit 1",
          scenario_.nodes[moves.front().to].name.value, program_));
    } else {
      for (const oper::PlanStep& step : op.steps) add_step(step);
    }
  }

  void add_tool(const scenario::ToolSpec& tool) {
    if (tool.version == oper::ToolVersion::redis_cli_8_10)
      lines_.emplace_back("# Only redis-cli 8.10 and later migrate atomically.");
    std::string line = call_tool(oper::kToolKindNames[static_cast<std::size_t>(tool.kind)],
                                 scenario_.master_names().front());
    if (tool.kind == oper::ToolKind::reshard) {
      line +=
          fmt::format(" --cluster-from {} --cluster-to {} --cluster-slots {} --cluster-yes",
                      format_id(tool.sources.front().value), format_id(tool.to.value), tool.count);
    }
    if (!tool.weights.empty()) line += " --cluster-weight";
    for (const auto& [node, weight] : tool.weights)
      line += fmt::format(" {}={}", format_id(node), weight);
    if (tool.use_empty_masters) line += " --cluster-use-empty-masters";
    if (tool.version == oper::ToolVersion::valkey_cli_9_1_atomic)
      line += " --cluster-use-atomic-slot-migration";
    lines_.push_back(line);
  }

  // A rebalance can fail with status 0, and del-node would then remove the replicas.
  void add_removal(const std::vector<std::string>& shard) {
    const std::vector<std::string> masters = scenario_.master_names();
    const std::string& entry =
        *find_first_if(masters, [&](auto& name) { return !contains(shard, name); });
    lines_.push_back(fmt::format("# This stops the script if {} still has a slot.", shard.front()));
    lines_.push_back(call(shard.front()) + " CLUSTER NODES | grep -q 'myself.* connected$'");
    for (const std::string& node : shard | std::views::drop(1))
      lines_.push_back(call_tool("del-node", entry) + " " + format_id(node));
    lines_.push_back(call_tool("del-node", entry) + " " + format_id(shard.front()));
  }

  void add_step(const oper::PlanStep& step) {
    using Kind = oper::CommandArg::Kind;
    std::string line = call(step.to.value);
    for (const oper::CommandArg& arg : step.send->args) {
      line += " " + (arg.kind == Kind::node_id        ? format_id(arg.text)
                     : arg.kind == Kind::node_address ? format_address(arg.text, " ")
                                                      : shell_quote(arg.text));
    }
    if (scenario::find_command_action(*step.send) == "MEET")
      line += " " + format_bus_port(step.send->args.back().text);
    if (!step.until) return lines_.push_back(line);
    const oper::Condition& until = *step.until;
    const std::string pattern =
        until.test == oper::Condition::Test::contains
            ? shell_quote(until.text)
            : fmt::format(R"("^{} [^ ]* [a-z,]*{}")", format_id(until.nodes.front()),
                          until.test == oper::Condition::Test::master ? "master" : "slave");
    lines_.push_back(fmt::format("until {} | grep -q {}; do sleep 1; done", line, pattern));
  }

  std::string format_address(const std::string& name, const char* separator) const {
    const std::optional<scenario::RealAddress>& address = scenario_.node(name)->real_address;
    if (!address) return fmt::format("${0}_HOST{1}${0}_PORT", name, separator);
    return fmt::format("{}{}{}", shell_quote(address->ip), separator, address->port);
  }

  std::string format_id(const std::string& name) {
    if (const auto& id = scenario_.node(name)->id) return id->value;
    append_if_absent(setup_, fmt::format("{}_ID=$({} CLUSTER MYID)", name, call(name)));
    return fmt::format("${}_ID", name);
  }

  // It need not be the port plus 10,000.
  std::string format_bus_port(const std::string& name) {
    append_if_absent(
        setup_,
        fmt::format(R"({}_BUS=$({} CLUSTER NODES | sed -n 's/.*@\([0-9]*\).*myself.*/\1/p'))", name,
                    call(name)));
    return fmt::format("${}_BUS", name);
  }

  std::string call(const std::string& node) const {
    return fmt::format("{} -e -h {}", program_, format_address(node, " -p "));
  }
  std::string call_tool(const char* tool, const std::string& entry) const {
    return fmt::format("{} --cluster {} {}", program_, tool, format_address(entry, ":"));
  }

  const scenario::Scenario& scenario_;
  const char* const program_;
  std::vector<std::string> setup_, lines_;
};

}  // namespace

std::vector<std::string> make_plan_script(const CheckTarget& target) {
  if (!target.scenario) return {};
  const scenario::Scenario& whole = target.whole();
  const bool is_rehearsal =
      whole.nodes.front().real_address && whole.file.starts_with("operations/");
  const bool has_tool = select_tool_version(target.dialect) != oper::ToolVersion::redis_trib_3_0;
  return is_rehearsal && has_tool ? PlanWriter(whole, target.dialect).write()
                                  : std::vector<std::string>();
}

}  // namespace slotlab::cli

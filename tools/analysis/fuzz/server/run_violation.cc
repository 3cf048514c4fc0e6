#include "tools/analysis/fuzz/server/run_violation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "sim/base/printable.h"
#include "sim/time/time_text.h"
#include "tools/analysis/cause/cause.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/fuzz/server/server_context.h"

namespace slotlab::fuzz::server {
namespace {

Cause find_server_cause(const cause::History& history, const properties::Violation& violation) {
  const cause::OptionalMatch explanation = cause::explain(history, violation);
  if (!explanation) return {};
  const cause::DocEntry& entry = explanation->mechanism.entry;
  Cause found{.text = resolve_mentions(explanation->text),  // plain node names
              .mechanism = explanation->mechanism.name};
  found.entry = entry.page;
  if (entry.finding) found.entry += fmt::format(", finding {}", *entry.finding);
  std::set<std::string> edited;  // the nodes whose nodes.conf the script has changed
  for (const cause::Change& change : history.changes()) {
    if (change.kind == cause::Change::Kind::edit) edited.insert(change.node);
  }
  if (!edited.empty()) {
    found.text += fmt::format(" The script has edited nodes.conf on {}.", fmt::join(edited, ", "));
  }
  return found;
}

// Sets the cause if a slot has no owner because the script has shut that node down.
void blame_shut_down_owner(ServerContext& context, RunViolation& violation) {
  if (violation.detected_by() != properties::kSlotHasOwner || !violation.slots) return;
  for (const Timeline::Node& node : context.timeline.nodes()) {
    const bool is_owner = cause::is_claimed(node.view, violation.slots->first);
    if (!is_owner || !context.monitor.history().is_shut_down(node.name)) continue;
    violation.cause = {"The script shuts down " + node.name + ", which still has slots.",
                       "An owner is shut down"};
    return;
  }
}

}  // namespace

void explain_violations(ServerContext& context) {
  context.update_timeline();
  Timeline& timeline = context.timeline;
  for (RunViolation& violation : context.outcome.violations) {
    if (!violation.key.empty()) timeline.record_other_databases(violation.key);  // a possible cause
    violation.cause = find_server_cause(timeline, violation);
    if (violation.cause.text.empty()) blame_shut_down_owner(context, violation);
    violation.cause.text = printable(context.binding.replace_ids_with_names(violation.cause.text));
    if (violation.kind != RunViolation::Kind::lost_element) continue;
    const std::string& element = violation.values[0];  // a workload's write, which no event shows
    if (const auto write = timeline.find_write(violation.key, element)) {
      context.trace({sim::EventKind::step, "workload"},
                    fmt::format("{} lacks write {}, which {} acknowledged at {}", violation.key,
                                element, write->node, sim::to_text(write->time)));
    }
  }
}

std::string format_cause(const Cause& cause) {
  if (cause.text.empty()) return "unknown";
  if (cause.mechanism.empty()) return "unknown. " + cause.text;  // only the last changes
  if (cause.entry.empty()) return cause.text;
  return fmt::format("{} (Known: {}.)", cause.text, cause.entry);
}

}  // namespace slotlab::fuzz::server

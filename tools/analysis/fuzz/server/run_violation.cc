#include "tools/analysis/fuzz/server/run_violation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "tools/analysis/cause/cause.h"
#include "tools/analysis/cause/mention.h"

namespace slotlab::fuzz::server {

Cause find_server_cause(const cause::History& history, const properties::Violation& violation) {
  const cause::OptionalMatch explanation = cause::explain(history, violation);
  if (!explanation) return {};
  Cause found{resolve_mentions(explanation->text),
              explanation->mechanism.name};  // plain node names
  const cause::DocEntry& entry = explanation->mechanism.entry;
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

std::string describe_failure(const RunViolation& violation, bool is_from_file) {
  // The defect is, for example, the text of a failed assertion. Most violations have none.
  std::vector<std::string> parts = {format_defect(violation), violation.cause.signature};
  if (is_from_file && !violation.other_checks.empty()) {
    parts.push_back(fmt::format("also violates {}", fmt::join(violation.other_checks, ", ")));
  }
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string format_cause(const Cause& cause) {
  if (cause.text.empty()) return "unknown";
  if (cause.signature.empty()) return "unknown. " + cause.text;  // only the last changes
  if (cause.entry.empty()) return cause.text;
  return fmt::format("{} (Known: {}.)", cause.text, cause.entry);
}

}  // namespace slotlab::fuzz::server

#include "tools/analysis/diagnose/evidence/evidence.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::repair {

std::string View::location() const {
  return source + ":" + std::to_string(table.nodes.front().line);
}

std::uint64_t Statistics::count_flushes() const {
  return count_calls("flushall") + count_calls("flushdb") + count_calls("sflush") +
         count_calls("cluster|flushslot");
}

std::string NodeFacts::describe_write_errors() const {
  if (cannot_persist) return "cannot write to its disk (MISCONF)";
  if (memory.refuses_writes()) return "is above maxmemory";
  if (good_replicas && *good_replicas < required_replicas.value_or(0)) {
    return fmt::format("has too few replicas for min-replicas-to-write ({} of {})", *good_replicas,
                       *required_replicas);
  }
  // If CONFIG is denied, the required number is unknown, but it is at least 1.
  return good_replicas == 0u ? "has too few replicas for min-replicas-to-write" : "";
}

bool NodeFacts::uses_other_databases() const {
  return databases && databases->upper_bound(0) != databases->end();
}

bool Evidence::supports_databases() const {
  return protocol::find_dialect(dialect)->descends_from(protocol::Release::valkey_9);
}

ServerRelease parse_release(const std::string& version) {
  const auto dash = version.find('-');
  const auto parts = split(std::string_view(version).substr(dash + 1), '.');
  const int minor = parts.size() > 1 ? read_digits<std::uint16_t>(parts[1]).value_or(0) : 0;
  return {version.substr(0, dash), read_digits<std::uint16_t>(parts[0]).value_or(0) * 100 + minor};
}

std::string find_nearest_dialect(const std::string& version) {
  if (protocol::find_dialect(version)) return version;
  const ServerRelease wanted = parse_release(version);
  std::map<int, std::string> by_release;
  for (const std::string& name : protocol::dialect_names()) {
    const ServerRelease release = parse_release(name);
    if (release.product == wanted.product) by_release.try_emplace(release.number, name);
  }
  if (by_release.empty()) return "";
  const auto first_newer = by_release.upper_bound(wanted.number);
  return first_newer == by_release.begin() ? first_newer->second : std::prev(first_newer)->second;
}

}  // namespace slotlab::repair

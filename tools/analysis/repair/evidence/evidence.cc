#include "tools/analysis/repair/evidence/evidence.h"

#include <algorithm>

#include "models/protocol/dialect.h"
#include "sim/base/text.h"

namespace slotlab::repair {

const protocol::NodeLine* View::self() const {
  const auto line = std::ranges::find_if(table.nodes, &protocol::NodeLine::myself);
  return line == table.nodes.end() ? nullptr : &*line;
}

bool View::reaches_majority() const {
  std::size_t owners = 0, flagged = 0;
  for (const protocol::NodeLine& line : table.nodes) {
    if (line.slots.empty() || line.replica) continue;
    ++owners;
    if (line.fail || line.pfail || line.no_addr) ++flagged;
  }
  return flagged == 0 || 2 * flagged < owners;
}

std::string View::location() const {
  return source + ":" + std::to_string(table.nodes.front().line);
}

std::uint64_t Statistics::count_calls(const std::string& command) const {
  const auto entry = calls.find(command);
  return entry == calls.end() ? 0 : entry->second;
}

std::uint64_t Statistics::count_flushes() const {
  return count_calls("flushall") + count_calls("flushdb") + count_calls("sflush") +
         count_calls("cluster|flushslot");
}

std::optional<std::uint64_t> NodeFacts::count_keys() const {
  if (!databases) return std::nullopt;
  std::uint64_t total = 0;
  for (const auto& [database, count] : *databases) total += static_cast<std::uint64_t>(count);
  return total;
}

std::string NodeFacts::describe_write_errors() const {
  if (cannot_persist) return "cannot write to its disk (MISCONF)";
  if (memory && memory->refuses_above > 0 &&
      memory->used - std::min(memory->used, memory->exempt) > memory->refuses_above)
    return "is above maxmemory";
  return refuses_writes;
}

bool NodeFacts::uses_other_databases() const {
  return databases && databases->size() > databases->count(0);
}

bool Evidence::supports_databases() const {
  return protocol::find_dialect(dialect)->descends_from(protocol::Release::valkey_9);
}

std::optional<std::string> find_node_id(const Evidence& evidence, const std::string& address) {
  std::set<std::string> reached, own, healthy, failed;
  const auto wanted = parse_address(address);
  if (!wanted) return std::nullopt;
  for (const View& view : evidence.views) {
    if (view.reached_at.text() == wanted->text() && view.self()) reached.insert(view.self()->id);
    for (const protocol::NodeLine& line : view.table.nodes) {
      if (line.handshake || line.port != wanted->port || line.ip != wanted->host) continue;
      (line.myself ? own : line.fail ? failed : healthy).insert(line.id);
    }
  }
  // Several nodes can be reached at the same address, such as 127.0.0.1 in their containers.
  for (const auto* ids : {&reached, &own, &healthy, &failed}) {
    if (ids->size() == 1) return *ids->begin();
  }
  return std::nullopt;
}

std::pair<std::string, int> parse_release(const std::string& version) {
  const auto dash = version.find('-');
  const auto parts = split(std::string_view(version).substr(dash + 1), '.');
  const int minor = parts.size() > 1 ? read_digits<std::uint16_t>(parts[1]).value_or(0) : 0;
  return {version.substr(0, dash), read_digits<std::uint16_t>(parts[0]).value_or(0) * 100 + minor};
}

std::string find_nearest_dialect(const std::string& version) {
  if (protocol::find_dialect(version)) return version;
  const auto [family, wanted] = parse_release(version);
  std::string best, oldest;
  for (const std::string& name : protocol::dialect_names()) {
    const auto [product, number] = parse_release(name);
    if (product != family) continue;
    if (oldest.empty() || number < parse_release(oldest).second) oldest = name;
    if (number <= wanted && (best.empty() || number > parse_release(best).second)) best = name;
  }
  return best.empty() ? oldest : best;
}

}  // namespace slotlab::repair

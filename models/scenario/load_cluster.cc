// Reads 'dialect', 'rules', 'cluster', 'network' and 'servers'.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/protocol/dialect.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/nodes_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/command_parser.h"
#include "models/scenario/load.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/server_options.h"
#include "models/scenario/short_forms.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

using protocol::Slot;
using protocol::SlotRange;

std::vector<std::string> rule_names() {
  std::vector<std::string> names;
  for (const protocol::Rule rule : protocol::list_rules())
    names.emplace_back(protocol::rule_name(rule));
  return names;
}

void read_slots(const Value& value, NodeSpec& node) {
  for (const Value& item : value.list("a slot")) {
    if (item.text("a slot") == "anchor") {
      if (node.anchor) item.fail("'anchor' is given twice");
      node.anchor = true;
    } else {
      node.slots.push_back({.value = read_range(item, item.text()), .at = item.at()});
    }
  }
}

void read_omitted_slots(const Value& value, NodeSpec& node) {
  for (const Value& item : value.list("a slot")) {
    const SlotRange range = node.omitted_slots.emplace_back(read_range(item, item.text("a slot")));
    const auto is_higher = [&](const auto& own) { return own.value.first > range.last; };
    if (std::ranges::none_of(node.slots, is_higher))
      item.fail("an omitted slot needs a higher one in 'slots'");
  }
}

void read_key_names(const Value& value, KeysInSlot& keys) {
  if (!value.is_list()) {
    // name_keys() fills in the names.
    keys.names.assign(value.number(0, kMaxKeys), {.value = "", .at = value.at()});
    return;
  }
  std::set<std::string> seen;
  for (const Value& item : value.list("a key")) {
    const std::string name = item.text("a key");
    const Slot slot = protocol::key_slot(name);
    if (slot != keys.slot.value) {
      item.fail(fmt::format("key {} hashes to slot {}, not to {}", quote_input(name), slot,
                            keys.slot.value));
    }
    if (!seen.insert(name).second) item.fail("key " + quote_input(name) + " is given twice");
    keys.names.push_back({.value = name, .at = item.at()});
  }
}

// A search has each key of a KeysInSlot, so a greater number is a range of one slot.
void read_keys(const Value& value, NodeSpec& node) {
  constexpr std::uint64_t kMaxSearchedKeys = 1000;
  const MapReader map = value.open_map();
  for (std::size_t i = 0; i < map.size(); ++i) {
    const Value item = map.item(i);
    const Key& key = map.key(i);
    const SlotRange range = read_range(item, key.text);
    if (!contains(key.text, '-') &&
        (item.is_list() || item.number(0, kMaxKeys) <= kMaxSearchedKeys)) {
      read_key_names(item, node.keys.emplace_back(KeysInSlot{{range.first, key.at}, {}}));
      continue;
    }
    const auto count = static_cast<std::uint32_t>(item.number(0, kMaxKeys));
    node.key_ranges.push_back({{range, key.at}, count});
    const auto owned = map_to_vector(node.slots, &Sourced<SlotRange>::value);
    if (protocol::subtract_ranges({range}, owned).empty()) continue;
    map.fail_at_key(i, fmt::format("{} does not own all of {}", node.name.value, key.text));
  }
}

// Generates the names k1{tag}, k2{tag}, ... for keys that are given as a count. Masters get
// distinct keys; a replica gets the first keys of its master.
void name_keys(std::vector<NodeSpec>& nodes) {
  std::map<Slot, std::size_t> named;
  std::map<std::pair<std::string, Slot>, std::size_t> offsets;  // numbering offset by master
  for (const bool replicas : {false, true}) {
    for (NodeSpec& node : nodes) {
      if (node.replica_of.has_value() != replicas) continue;
      const std::string& master = replicas ? node.replica_of->value : node.name.value;
      for (KeysInSlot& keys : node.keys) {
        if (keys.names.empty() || !keys.names.front().value.empty()) continue;
        const Slot slot = keys.slot.value;
        std::size_t number = offsets.try_emplace({master, slot}, named[slot]).first->second;
        const std::string tag = protocol::find_hash_tag({slot, slot});
        for (auto& name : keys.names) name.value = fmt::format("k{}{{{}}}", ++number, tag);
        named[slot] = std::max(named[slot], number);
      }
    }
  }
}

std::string read_id(const Value& value) {
  const std::string id = value.text("40 hexadecimal digits");
  if (id.size() != 40 || id.find_first_not_of("0123456789abcdef") != std::string::npos) {
    value.expected("40 hexadecimal digits in lower case");
  }
  return id;
}

// Only loopback addresses are accepted, because `serve` listens on them.
std::string read_ip(const Value& value) {
  const std::string expected = "a loopback address, such as 127.0.0.2";
  const std::string ip = value.text(expected);
  const auto parts = split(ip, '.');
  const auto is_byte = [](std::string_view part) {
    const auto number = read_number<std::uint16_t>(part);
    return number && *number < 255;
  };
  if (parts.size() != 4 || parts[0] != "127" || !std::ranges::all_of(parts, is_byte)) {
    value.expected(expected);
  }
  return ip;
}

// SOURCE: Redis 7.0.15, isValidAnnouncedHostname in src/config.c.
std::string read_hostname(const Value& value) {
  const std::string expected = "a host name: up to 255 letters, digits, '-' or '.'";
  const std::string name = value.text(expected);
  const std::size_t invalid =
      to_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.");
  if (name.size() > 255 || invalid != std::string::npos) value.expected(expected);
  return name;
}

std::string read_password(const Value& value) {
  const std::string expected = "a password: printable ASCII without spaces, quotes or backslashes";
  const std::string password = value.text(expected);
  const auto is_valid = [](char c) {
    return c > ' ' && c <= '~' && c != '"' && c != '\'' && c != '\\';
  };
  if (!std::ranges::all_of(password, is_valid)) value.expected(expected);
  return password;
}

Sourced<std::string> read_dialect(const Value& value) {
  const std::vector<std::string> known = protocol::dialect_names();
  value.suggest(known, true);
  const std::string name = value.text("the name of a dialect");
  if (!protocol::find_dialect(name)) {
    value.fail(fmt::format(
        "{}: unknown dialect {}; expected {}, optionally with a rule toggled, such "
        "as redis-7.0-bump-on-import{}",
        value.label(), quote_input(name), format_alternatives(known), did_you_mean(name, known)));
  }
  return {.value = name, .at = value.at()};
}

NodeSpec read_node(const Value& value, Sourced<std::string> name) {
  NodeSpec node;
  node.name = std::move(name);
  const MapReader map =
      value
          .map({"epoch", "slots", "replica-of", "keys", "id", "no-failover", "joined", "ip",
                "hostname", "dialect", "upgrade", "binary", "options", "omitted-slots"})
          .with_defaults("node");
  if (const auto id = map.find("id")) node.id = {.value = read_id(*id), .at = id->at()};
  if (const auto master = map.find("replica-of")) {
    node.replica_of = {.value = master->text("the name of a master"), .at = master->at()};
    if (const auto slots = map.find("slots")) slots->fail("a replica has no slots of its own");
  }
  if (const auto epoch = map.find("epoch")) {
    node.epoch = {.value = epoch->number(0, UINT32_MAX), .at = epoch->at()};
  }
  map.read_flag("no-failover", node.no_failover);
  map.read_flag("joined", node.joined);
  if (!node.joined && !node.epoch) node.epoch = {.value = 0, .at = value.at()};
  if (const auto ip = map.find("ip")) node.ip = read_ip(*ip);
  if (const auto hostname = map.find("hostname")) node.hostname = read_hostname(*hostname);
  if (const auto slots = map.find("slots")) read_slots(*slots, node);
  if (const auto slots = map.find("omitted-slots")) read_omitted_slots(*slots, node);
  if (const auto keys = map.find("keys")) read_keys(*keys, node);
  if (const auto binary = map.find("binary")) node.binary = read_binary_name(*binary);
  if (const auto dialect = map.find("dialect")) node.dialect = read_dialect(*dialect);
  if (const auto flag = map.find("upgrade", node.upgrade ? "true" : "false")) {
    node.upgrade = flag->flag();
    if (node.upgrade && node.dialect.value.empty() && node.binary.value.empty()) {
      flag->fail("'upgrade' needs the 'dialect' or 'binary' that the node runs before it");
    }
  }
  if (const auto options = map.find("options")) node.options = read_server_options(*options);
  return node;
}

// Every replica must follow a master, which also guarantees that there is at least one master.
void check_masters(const std::string& file, const std::vector<NodeSpec>& nodes) {
  const auto find_master = [&](const NodeSpec& node) {
    return node.replica_of ? find_by(nodes, &NodeSpec::name, *node.replica_of) : nullptr;
  };
  const auto names = map_to_vector(nodes, [](const NodeSpec& node) { return node.name.value; });
  for (const NodeSpec& node : nodes) {
    if (!node.replica_of) continue;
    const auto fail = [&](const std::string& message) {
      throw InputError(file, node.replica_of->at, message);
    };
    const std::string& master = node.replica_of->value;
    if (!contains(names, master)) fail(format_unknown("node", master, names));
    std::set<std::string> seen;
    for (const NodeSpec* current = &node; current != nullptr; current = find_master(*current)) {
      if (seen.insert(current->name.value).second) continue;
      fail(fmt::format("'replica-of' forms a cycle through {}", quote_input(current->name.value)));
    }
    if (find_master(node)->replica_of) {
      fail(fmt::format("{} is itself a replica; a replica must follow a master",
                       quote_input(master)));
    }
  }
}

void check_slots_and_ids(const std::string& file, const std::vector<NodeSpec>& nodes) {
  std::map<Slot, std::pair<SlotRange, const NodeSpec*>> taken;  // by last slot of a range
  std::map<std::string, std::string> ids;
  for (const NodeSpec& node : nodes) {
    if (node.id && !ids.emplace(node.id->value, node.name.value).second) {
      throw InputError(file, node.id->at,
                       "this id is already used by " + quote_input(ids[node.id->value]));
    }
    std::vector<Sourced<SlotRange>> ranges = node.slots;
    for (const SlotRange range : node.omitted_slots) ranges.push_back({range, node.name.at});
    for (const Sourced<SlotRange>& range : ranges) {
      const auto next = taken.lower_bound(range.value.first);
      if (next != taken.end() && next->second.first.first <= range.value.last) {
        const Slot slot = std::max(next->second.first.first, range.value.first);
        throw InputError(file, range.at,
                         fmt::format("slot {} is already assigned to {}", slot,
                                     quote_input(next->second.second->name.value)));
      }
      taken[range.value.last] = {range.value, &node};
    }
  }
}

// 'A' suppresses A's heartbeats to all nodes, and [A, B] those from A to B.
SuppressionSpec read_suppression(const Value& value, const std::vector<std::string>& nodes) {
  if (!value.is_list()) return {.from = read_reference(value, nodes, "node"), .to = {}};
  const std::vector<Value> pair = value.list("a node of the pair");
  if (pair.size() != 2) value.expected("a node, or a pair such as [A, B]");
  SuppressionSpec suppression{.from = read_reference(pair[0], nodes, "node"),
                              .to = read_reference(pair[1], nodes, "node")};
  if (suppression.from == *suppression.to) {
    pair[1].expected(fmt::format("a node other than {}", suppression.from.value));
  }
  return suppression;
}

}  // namespace

void check_nodes(const std::string& file, const std::vector<NodeSpec>& nodes) {
  check_masters(file, nodes);
  check_slots_and_ids(file, nodes);
}

SlotRange read_range(const Value& value, const std::string& token) {
  const std::size_t dash = token.find('-', 1);
  const Slot first = parse_slot(value, token.substr(0, dash));
  const Slot last = dash == std::string::npos ? first : parse_slot(value, token.substr(dash + 1));
  if (first > last) value.fail("the range " + quote_input(token) + " ends before it begins");
  return {first, last};
}

std::vector<SlotRange> read_slot_list(const Value& value) {
  std::string text = value.text("a slot, a range such as 0-99, or several with commas");
  replace_all(text, ", ", ",");
  std::vector<SlotRange> ranges;
  for (const std::string_view part : split(text, ','))
    ranges.push_back(read_range(value, std::string(part)));
  return protocol::merge_ranges(ranges);
}

Sourced<std::string> read_name(const MapReader& map, std::size_t i) {
  const Key& key = map.key(i);
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  bool valid = !key.text.empty() && key.text.size() <= 16 && is_letter(key.text[0]);
  valid = valid && std::ranges::all_of(key.text, is_name_character);
  if (!valid || key.text == "any" || key.text == "none") {
    map.fail_at_key(
        i, quote_input(key.text) +
               " is not a valid name; use a letter followed by up to 15 letters, digits, '-' or "
               "'_'; 'any' and 'none' are reserved");
  }
  return {.value = key.text, .at = key.at};
}

Sourced<std::string> read_reference(const Value& value, const std::vector<std::string>& names,
                                    const std::string& noun) {
  const std::string name = value.text("the name of a " + noun);
  if (!contains(names, name)) value.fail(value.label() + ": " + format_unknown(noun, name, names));
  return {.value = name, .at = value.at()};
}

std::vector<Sourced<std::string>> read_dialects(const MapReader& top) {
  const auto value = top.with_defaults("scenario").find("dialect", protocol::kDefaultDialect);
  if (!value) return {{.value = protocol::kDefaultDialect, .at = top.at()}};
  std::vector<Sourced<std::string>> dialects;
  for (const Value& item : value->list_or_one("'dialect'")) {
    Sourced<std::string> dialect = read_dialect(item);
    if (contains(dialects, dialect)) {
      item.fail("dialect " + quote_input(dialect.value) + " is given twice");
    }
    dialects.push_back(std::move(dialect));
  }
  if (dialects.empty()) value->expected("at least one dialect");
  return dialects;
}

std::vector<RuleSetting> read_rules(const MapReader& top) {
  std::vector<RuleSetting> rules;
  const MapReader map = top.open_map_or_empty("rules");
  for (std::size_t i = 0; i < map.size(); ++i) {
    const std::string& name = map.key(i).text;
    const auto rule = protocol::find_rule(name);
    if (!rule) {
      map.fail_at_key(i, fmt::format("unknown rule {} ('slotlab list' shows them){}",
                                     quote_input(name), did_you_mean(name, rule_names())));
    }
    rules.push_back({.rule = {.value = *rule, .at = map.key(i).at}, .enabled = map.item(i).flag()});
  }
  return rules;
}

std::vector<NodeSpec> read_cluster(const MapReader& top) {
  Value value = top.require("cluster");
  const std::optional<Tree> sized = expand_sized_cluster(value);
  if (sized) value = value.replace_with(*sized);
  const MapReader map = value.open_map();
  if (map.size() == 0)
    value.expected("at least one node, such as A: {epoch: 1, slots: [7, anchor]}");
  if (map.size() > kMaxNodes) value.fail(fmt::format("'cluster': more than {} nodes", kMaxNodes));
  std::vector<NodeSpec> nodes;
  for (std::size_t i = 0; i < map.size(); ++i) {
    nodes.push_back(read_node(map.item(i), read_name(map, i)));
  }
  check_nodes(value.file(), nodes);
  name_keys(nodes);
  return nodes;
}

NetworkSpec read_network(const MapReader& top, const Scenario& scenario) {
  NetworkSpec network;
  const MapReader map = top.find_or_empty("network")
                            .map({"heartbeats", "max-heartbeats-in-flight",
                                  "max-messages-in-flight", "suppress-heartbeats", "streams"})
                            .with_defaults("network");
  if (const auto kind = map.find("heartbeats", network.merged_heartbeats ? "merged" : "ping-pong"))
    network.merged_heartbeats = kind->choice({"merged", "ping-pong"}) == 0;
  map.read_number("streams", 1, 2, network.streams);
  map.read_number("max-heartbeats-in-flight", 1, 16, network.max_heartbeats_in_flight);
  if (const auto n = map.find("max-messages-in-flight", std::to_string(network.link_capacity()))) {
    network.max_messages_in_flight =
        static_cast<std::uint16_t>(n->number(network.max_heartbeats_in_flight, kMaxLinkCapacity));
  }
  if (const auto suppressed = map.find("suppress-heartbeats")) {
    if (!network.merged_heartbeats)
      suppressed->fail("'suppress-heartbeats' needs 'heartbeats: merged'");
    for (const Value& item : suppressed->list("a node or pair of nodes")) {
      network.suppressed_heartbeats.push_back(read_suppression(item, scenario.node_names()));
    }
  }
  return network;
}

ServerSpec read_servers(const MapReader& top, const Scenario& scenario) {
  ServerSpec servers;
  const MapReader map =
      top.find_or_empty("servers")
          .map({"require-full-coverage", "allow-replica-migration", "persist-keys",
                "allow-reads-when-down", "node-timeout-ms", "blacklist-ttl-ms", "failure-detection",
                "max-false-suspicions", "max-elections", "max-migrate-timeouts", "partial-resync",
                "replica-validity-factor", "password", "prefer-hostnames", "options"})
          .with_defaults("servers");
  map.read_flag("require-full-coverage", servers.require_full_coverage);
  map.read_flag("allow-replica-migration", servers.allow_replica_migration);
  map.read_flag("prefer-hostnames", servers.prefer_hostnames);
  if (const auto password = map.find("password")) servers.password = read_password(*password);
  const std::string persistence =
      kPersistKeysValues.at(static_cast<std::size_t>(servers.persistence));
  if (const auto value = map.find("persist-keys", persistence)) {
    value->suggest({"snapshot"}, /*allow_others=*/false);
    const std::string& text = value->tree().text;
    if (!contains(kPersistKeysValues, text)) value->expected("snapshot, true or false");
    servers.persistence = text == "snapshot" ? Persistence::snapshot
                          : value->flag()    ? Persistence::aof
                                             : Persistence::none;
  }
  map.read_flag("allow-reads-when-down", servers.reads_when_down);
  if (const auto item = map.find("failure-detection")) servers.failure_detection = item->flag();
  map.read_flag("partial-resync", servers.partial_resync);
  map.read_number("replica-validity-factor", 0, 1000, servers.replica_validity_factor);
  map.read_number("node-timeout-ms", 1, 86400000, servers.node_timeout_ms);
  if (const auto ttl =
          map.find("blacklist-ttl-ms", format_limit(servers.blacklist_ttl_ms.value_or(0)))) {
    servers.blacklist_ttl_ms = read_number_or(*ttl, 86400000, "unlimited");
  }
  if (const auto n =
          map.find("max-false-suspicions", std::to_string(servers.max_false_suspicions))) {
    servers.max_false_suspicions = static_cast<std::uint8_t>(n->number(0, 254));
    if (servers.max_false_suspicions > 0 &&
        !servers.failure_detection.value_or(has_failure_detection(scenario))) {
      n->fail("'max-false-suspicions' needs 'failure-detection: true'");
    }
  }
  map.read_number("max-elections", 0, 254, servers.max_elections);
  map.read_number("max-migrate-timeouts", 0, 254, servers.max_migrate_timeouts);
  if (const auto options = map.find("options")) servers.options = read_server_options(*options);
  return servers;
}

}  // namespace slotlab::scenario

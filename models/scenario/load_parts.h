// One reader per section of a scenario file. The `scenario` parameter holds the sections that have
// already been read. Private to models/scenario.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/scenario/reader.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Reads a name of at most 16 letters, digits, '-' and '_' that starts with a letter.
Sourced<std::string> read_name(const MapReader& map, std::size_t i);
Sourced<std::string> read_node_key(const MapReader& map, std::size_t i, const Scenario& scenario);
// Parses "7" or "0-5460".
protocol::SlotRange read_range(const Value& value, const std::string& token);
std::vector<protocol::SlotRange> read_slot_list(const Value& value);  // such as 7,10-19; merged
// Reads one of `names`. `noun` describes them in errors, such as "node".
Sourced<std::string> read_reference(const Value& value, const std::vector<std::string>& names,
                                    const std::string& noun);

// Reads an integer from 1 to `max`. Returns nullopt if the value is `token`, such as "unlimited".
std::optional<std::uint32_t> read_number_or(const Value& value, std::uint32_t max,
                                            const std::string& token);
// Reads an integer from 1 to `max`. Returns 0 for "unlimited".
std::uint8_t read_attempt_limit(const Value& value, std::uint8_t max);
std::string format_limit(std::uint32_t limit);  // its inverse

std::vector<Sourced<std::string>> read_dialects(const MapReader& top);
std::vector<RuleSetting> read_rules(const MapReader& top);
std::vector<NodeSpec> read_cluster(const MapReader& top);
std::vector<ViewSpec> read_views(const MapReader& top, const Scenario& scenario);
NetworkSpec read_network(const MapReader& top, const Scenario& scenario);
ServerSpec read_servers(const MapReader& top, const Scenario& scenario);
TimingSpec read_timing(const MapReader& top);
std::vector<OperatorSpec> read_operators(const MapReader& top, const Scenario& scenario);
ClientsSpec read_clients(const MapReader& top, const Scenario& scenario);
std::vector<FaultSpec> read_faults(const MapReader& top, const Scenario& scenario);
std::vector<std::string> read_skipped_checks(const MapReader& top);
std::shared_ptr<const Script> read_script(const MapReader& top, const Scenario& scenario);
std::vector<CheckSpec> read_checks(const MapReader& top, const Scenario& scenario);
// Returns nullopt if 'expect' is missing, or has the verdicts of properties.
std::optional<properties::OutcomeKind> read_expected_outcome(const MapReader& top);
std::vector<ExpectSpec> read_expects(const MapReader& top, const Scenario& scenario);

}  // namespace slotlab::scenario

#include "tools/cli/report/walk_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/cli/report/server_report.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using conformance::MeasuredDialect;
using conformance::Mismatch;
using conformance::RuleEvidence;
using conformance::RuleMeasurement;

std::string format_walk_label(const char* label) { return fmt::format("{:<12}", label); }

const char* rule_evidence_name(RuleEvidence evidence) {
  constexpr const char* kNames[] = {"measured", "no-probe", "no-effect", "undecided"};
  return kNames[static_cast<std::size_t>(evidence)];
}

// Returns "+rule" or "-rule" for each rule that satisfies `select`.
template <class Predicate>
std::vector<std::string> list_rule_switches(const MeasuredDialect& dialect, Predicate select) {
  std::vector<std::string> switches;
  for (const RuleMeasurement& each : dialect.rules) {
    if (!select(each)) continue;
    switches.push_back(fmt::format("{}{}", each.enabled ? '+' : '-', rule_name(each.rule)));
  }
  return switches;
}

std::string format_rule_evidence(const MeasuredDialect& dialect) {
  std::string text = format_measured_dialect(dialect);
  const auto append = [&](const char* label, RuleEvidence evidence) {
    const auto switches =
        list_rule_switches(dialect, [&](const auto& each) { return each.evidence == evidence; });
    if (!switches.empty()) text += wrap_list(label, switches);
  };
  append("  measured:            ", RuleEvidence::measured);
  append("  assumed, no probe:   ", RuleEvidence::no_probe);
  append("  assumed, no effect:  ", RuleEvidence::no_effect);
  for (const RuleMeasurement& each : dialect.rules) {
    if (each.evidence != RuleEvidence::undecided) continue;
    text += wrap_text("  assumed, UNDECIDED:  ",
                      fmt::format("{}: {}", rule_name(each.rule), printable(each.problem)));
  }
  return text;
}

// Returns the positions of the rules whose values differ between the binaries.
std::vector<std::size_t> find_differing_rules(const std::vector<ServerConformance>& servers) {
  std::vector<std::size_t> found;
  if (!servers.front().measured) return found;
  const std::vector<RuleMeasurement>& first = servers.front().measured->rules;
  for (std::size_t i = 0; i < first.size(); ++i) {
    const auto differs = [&](const ServerConformance& server) {
      return server.measured->rules[i].enabled != first[i].enabled;
    };
    if (std::ranges::any_of(servers, differs)) found.push_back(i);
  }
  return found;
}

std::string format_differing_rules(const std::vector<ServerConformance>& servers) {
  if (servers.size() == 1 || !servers.front().measured) return {};
  std::vector<TableRow> rows = {{"rule"}};
  for (const ServerConformance& server : servers) rows[0].push_back(server.binary.description());
  for (const std::size_t i : find_differing_rules(servers)) {
    rows.push_back({std::string(rule_name(servers.front().measured->rules[i].rule))});
    for (const ServerConformance& server : servers) {
      const RuleMeasurement& each = server.measured->rules[i];
      rows.back().push_back(
          fmt::format("{}{}", each.enabled ? "yes" : "no",
                      each.evidence == RuleEvidence::measured ? "" : " (assumed)"));
    }
  }
  if (rows.size() == 1) return "The binaries differ in no measured or assumed rule.\n\n";
  return fmt::format("The binaries differ in {}:\n{}\n", format_count(rows.size() - 1, "rule"),
                     format_table(rows, 2));
}

std::string format_repeat_command(const ServerConformance& server, const Mismatch& mismatch) {
  return fmt::format("slotlab conform --server {} --dialect {} --seed {} --walks 1 --events {}",
                     shell_quote(server.program), server.options.dialect, mismatch.seed,
                     server.options.events);
}

std::string format_mismatch(const ServerConformance& server, std::size_t position) {
  constexpr std::size_t kMaxSeeds = 8;
  const Mismatch& mismatch = server.walks.mismatches[position];
  const std::size_t listed = std::min(mismatch.seeds.size(), kMaxSeeds);
  std::string text =
      fmt::format("\n{} at '{}' (seed{} {}{})\n", format_count(mismatch.seeds.size(), "walk"),
                  mismatch.event_kind, listed == 1 ? "" : "s",
                  fmt::join(std::span(mismatch.seeds).first(listed), ", "),
                  listed < mismatch.seeds.size() ? ", ..." : "");
  std::size_t number = 0;
  for (const sim::TraceEvent& event : mismatch.trace.events) {
    text += fmt::format("{:>5}  {}\n", ++number, printable(event.text()));
  }
  text += format_replay(fmt::format("seed {}", mismatch.seed), mismatch.replay);
  text += fmt::format("    repeat: {}\n", format_repeat_command(server, mismatch));
  if (server.traces.empty()) return text;
  return text + fmt::format("    replay: slotlab check {} --server {}\n",
                            shell_quote(server.traces[position]), shell_quote(server.program));
}

std::string format_walk_coverage(const ServerConformance& server) {
  const conformance::WalkReport& walks = server.walks;
  std::uint64_t events = 0;
  std::vector<std::string> kinds;
  for (const auto& [kind, count] : walks.event_kinds) {
    events += count;
    kinds.push_back(fmt::format("{} ({})", kind, count));
  }
  std::string text = wrap_text(
      format_walk_label("Compared:"),
      fmt::format("{} of {}, {}, {} {} and {} agree. The walks have up to {} and start at seed {}.",
                  format_count(events, "event"), format_count(kinds.size(), "kind"),
                  format_count(walks.states, "node state"), format_number(walks.replies),
                  walks.replies == 1 ? "reply" : "replies", format_count(walks.packets, "packet"),
                  format_count(server.options.events, "event"), server.options.first_seed));
  if (!kinds.empty()) text += wrap_list(format_walk_label("Events:"), kinds);
  if (walks.uncompared_replies.empty()) return text;
  return text + wrap_text(format_walk_label("Skipped:"),
                          fmt::format("the contents of the replies to {}",
                                      fmt::join(walks.uncompared_replies, ", ")));
}

std::string format_one_server(const ServerConformance& server) {
  const conformance::WalkReport& walks = server.walks;
  std::string text = server.binary.description() + ": ";
  if (server.options.count == 0) {
    text += "no walks were requested\n";
  } else {
    text += fmt::format("{} of {} agreed, {} diverged, {} inconclusive{}\n",
                        format_number(walks.agreed), format_count(server.options.count, "walk"),
                        walks.diverged, walks.inconclusive,
                        walks.interrupted ? "; interrupted, the others were not run" : "");
    for (std::size_t i = 0; i < walks.mismatches.size(); ++i) text += format_mismatch(server, i);
    text += "\n" + format_walk_coverage(server);
  }
  if (server.measured) return text + format_rule_evidence(*server.measured);
  std::string dialect = server.options.dialect + ", as given; no rule was measured";
  const auto built_in = protocol::find_dialect(server.binary.dialect);
  if (built_in && built_in->rules != protocol::find_dialect(server.options.dialect)->rules) {
    dialect += fmt::format(
        ". Its rules are not those of {}, and a walk that agrees need not depend on the "
        "difference.",
        server.binary.description());
  }
  return text + wrap_text(format_walk_label("Dialect:"), dialect);
}

Json walks_to_json(const ServerConformance& server) {
  const conformance::WalkReport& walks = server.walks;
  Json mismatches = Json::array();
  for (std::size_t i = 0; i < walks.mismatches.size(); ++i) {
    const Mismatch& mismatch = walks.mismatches[i];
    Json events = Json::array();
    for (const sim::TraceEvent& event : mismatch.trace.events) events.push_back(event.text());
    mismatches.push_back({{"event_kind", mismatch.event_kind},
                          {"subject", mismatch.subject},
                          {"seeds", mismatch.seeds},
                          {"seed", mismatch.seed},
                          {"events", std::move(events)},
                          {"replay", replay_to_json(mismatch.replay)},
                          {"command", format_repeat_command(server, mismatch)},
                          {"trace", server.traces.empty() ? Json() : Json(server.traces[i])}});
  }
  return {{"first_seed", server.options.first_seed},
          {"count", server.options.count},
          {"max_events", server.options.events},
          {"agreed", walks.agreed},
          {"diverged", walks.diverged},
          {"inconclusive", walks.inconclusive},
          {"interrupted", walks.interrupted},
          {"compared",
           {{"states", walks.states}, {"replies", walks.replies}, {"packets", walks.packets}}},
          {"uncompared_replies", walks.uncompared_replies},
          {"event_kinds", walks.event_kinds},
          {"mismatches", std::move(mismatches)}};
}

}  // namespace

std::string format_server_conformance(const std::vector<ServerConformance>& servers) {
  std::vector<std::string> sections;
  for (const ServerConformance& server : servers) sections.push_back(format_one_server(server));
  return fmt::format("{}{}", format_differing_rules(servers), fmt::join(sections, "\n"));
}

Json server_conformance_to_json(const std::vector<ServerConformance>& servers) {
  Json json = {{"format", "slotlab-walks/1"}, {"differing_rules", Json::array()}};
  for (const std::size_t i : find_differing_rules(servers)) {
    json["differing_rules"].push_back(rule_name(servers.front().measured->rules[i].rule));
  }
  for (const ServerConformance& server : servers) {
    json["servers"].push_back(
        {{"path", server.binary.path},
         {"product", server.binary.product},
         {"version", server.binary.version()},
         {"dialect", server.options.dialect},
         {"rules", server.measured ? measured_rules_to_json(*server.measured) : Json()},
         {"walks", walks_to_json(server)}});
  }
  return json;
}

std::string format_measured_dialect(const MeasuredDialect& dialect) {
  const std::size_t measured = dialect.count(RuleEvidence::measured);
  const auto changed =
      list_rule_switches(dialect, [](const auto& each) { return each.enabled != each.in_table; });
  std::string text =
      fmt::format("{} rules were measured on the binary and {} are assumed from its version.",
                  measured, dialect.rules.size() - measured);
  if (!changed.empty()) {
    text += fmt::format(" It differs from that version: {}.", fmt::join(changed, ", "));
  }
  if (const std::size_t undecided = dialect.count(RuleEvidence::undecided)) {
    text += fmt::format(
        " {} undecided: interrupted, or the binary matched the model neither with nor without the "
        "rule.",
        undecided == 1 ? "1 probe is" : format_count(undecided, "probe") + " are");
  }
  return wrap_text(format_walk_label("Dialect:"), text);
}

Json measured_rules_to_json(const MeasuredDialect& dialect) {
  Json rules = Json::object();
  for (const RuleMeasurement& each : dialect.rules) {
    Json& entry = rules[std::string(rule_name(each.rule))];
    entry = {{"enabled", each.enabled},
             {"in_table", each.in_table},
             {"evidence", rule_evidence_name(each.evidence)}};
    if (!each.problem.empty()) entry["problem"] = each.problem;
  }
  return rules;
}

}  // namespace slotlab::cli

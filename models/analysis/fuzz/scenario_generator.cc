#include "models/analysis/fuzz/scenario_generator.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/analysis/crash_points/tools.h"

namespace slotlab::cli {
namespace {

using protocol::Release;

struct SurveyedSlot {
  int number;
  const char* tag;  // A hash tag that maps to this slot.
};
constexpr SurveyedSlot kSurveyedSlots[] = {{3300, "{b}"}, {7365, "{c}"}, {12182, "{foo}"}};

constexpr const char* kOperators[] = {"first", "second", "third"};
constexpr const char* kClients = "clients";  // The actor that runs all client sessions.
constexpr const char* kNewMaster = "N";

bool is_about_a_slot(Ordinary kind) {
  return kind != Ordinary::failover && kind != Ordinary::takeover;
}

template <class T>
const T& one_of(const std::vector<T>& choices, sim::Random& random) {
  return choices[random.below(choices.size())];
}

std::vector<Ordinary> known_to(const protocol::Dialect& dialect) {
  std::vector<Ordinary> kinds = {Ordinary::move, Ordinary::given_up, Ordinary::reshard,
                                 Ordinary::fix,  Ordinary::failover, Ordinary::takeover};
  if (dialect.descends_from(Release::valkey_9) || dialect.descends_from(Release::redis_8)) {
    // Make atomic migrations as likely as manual migrations, aborted migrations and reshards
    // together.
    kinds.insert(kinds.end(), {Ordinary::driven, Ordinary::driven, Ordinary::driven_cancelled});
  }
  return kinds;
}

// Generates the procedures of one scenario in order. A procedure that waits for its predecessor
// migrates a slot from its latest owner; a concurrent one migrates it from its initial owner.
class Drawer {
 public:
  Drawer(sim::Random& random, const protocol::Dialect& dialect)
      : random_(random), kinds_(known_to(dialect)) {}

  OrdinaryProcedure next() {
    OrdinaryProcedure one{.kind = one_of(kinds_, random_), .slot = used_, .from = {}, .to = {}};
    one.waits = used_any_ && random_.chance(1, 3);
    used_any_ = true;
    if (!is_about_a_slot(one.kind)) {
      one.from = one_of(kMasters, random_);
      one.to = one.from + "1";
      return one;
    }
    // Reuse slots often: real tools pick the lowest slots of the source, so they tend to collide.
    const bool again = used_ > 0 && one.kind != Ordinary::fix && random_.chance(1, 3);
    if (again) one.slot = random_.below(used_);
    if (!again) {
      at_first_.push_back(one_of(kMasters, random_));
      in_the_end_.push_back(at_first_.back());
      ++used_;
    }
    one.from = (one.waits ? in_the_end_ : at_first_)[one.slot];
    std::vector<std::string> others = kMasters;
    std::erase(others, one.from);
    if (one.from != kNewMaster) others.emplace_back(kNewMaster);
    one.to = one_of(others, random_);
    const bool moves = one.kind == Ordinary::move || one.kind == Ordinary::reshard;
    if (moves) in_the_end_[one.slot] = one.to;
    return one;
  }

 private:
  inline static const std::vector<std::string> kMasters = {"A", "B", "C"};
  sim::Random& random_;
  std::vector<Ordinary> kinds_;
  std::vector<std::string> at_first_, in_the_end_;  // Indexed like kTaggedSlots.
  std::size_t used_ = 0;
  bool used_any_ = false;
};

// --- YAML output

std::string step(const char* who, int number, const std::string& to, const std::string& command,
                 const char* more = "") {
  return fmt::format("      - {{step: {} {}, to: {}, send: {}{}}}\n", who, number, to, command,
                     more);
}

std::string steps_of(const OrdinaryProcedure& one, const char* who,
                     const protocol::Dialect& dialect) {
  const int slot = kSurveyedSlots[one.slot].number;
  const auto setslot = [&](int number, const std::string& to, const std::string& what) {
    return step(who, number, to, fmt::format("CLUSTER SETSLOT {} {}", slot, what));
  };
  const bool sent = dialect.descends_from(Release::valkey_9);
  const std::string marks =
      setslot(1, one.to, "IMPORTING " + one.from) + setslot(2, one.from, "MIGRATING " + one.to);
  const std::string driven =
      sent ? step(who, 1, one.from,
                  fmt::format("CLUSTER MIGRATESLOTS SLOTSRANGE {0} {0} NODE {1}", slot, one.to))
           : step(who, 1, one.to, fmt::format("CLUSTER MIGRATION IMPORT {0} {0}", slot));
  switch (one.kind) {
    case Ordinary::move:
      return marks +
             fmt::format("      - {{step: {} 3, migrate-keys: {}, from: {}, to: {}}}\n", who, slot,
                         one.from, one.to) +
             setslot(4, one.to, "NODE " + one.to) + setslot(5, one.from, "NODE " + one.to);
    case Ordinary::given_up:
      return marks + setslot(3, one.to, "STABLE") + setslot(4, one.from, "STABLE");
    case Ordinary::failover:
      return step(who, 1, one.to, "CLUSTER FAILOVER");
    case Ordinary::takeover:
      return step(who, 1, one.to, "CLUSTER FAILOVER TAKEOVER");
    case Ordinary::driven:
      return driven;
    case Ordinary::driven_cancelled:
      return driven +
             (sent ? step(who, 2, one.from, "CLUSTER CANCELSLOTMIGRATIONS", ", on-error: continue")
                   : step(who, 2, one.to, "CLUSTER MIGRATION CANCEL ALL"));
    case Ordinary::reshard:
    case Ordinary::fix:
      break;
  }
  return {};
}

std::string operator_text(const Situation& situation, std::size_t which,
                          const protocol::Dialect& dialect) {
  const OrdinaryProcedure& one = situation.procedures[which];
  const char* const who = kOperators[which];
  const std::string waits =
      one.waits ? fmt::format(", wait-for: {}", kOperators[which - 1]) : std::string();
  const int slot = kSurveyedSlots[one.slot].number;
  const std::string version = tool_version(dialect.name);
  if (one.kind == Ordinary::fix) {
    return fmt::format("  {}: {{tool: fix {}, slot: {}, fair: true{}}}\n", who, version, slot, waits);
  }
  if (one.kind == Ordinary::reshard) {
    return fmt::format("  {}: {{tool: reshard {}, slot: {}, from: {}, to: {}, fair: true{}}}\n", who,
                       version, slot, one.from, one.to, waits);
  }
  return fmt::format("  {}:\n    fair: true\n{}    steps:\n{}", who,
                     one.waits ? fmt::format("    wait-for: {}\n", kOperators[which - 1]) : "",
                     steps_of(one, who, dialect));
}

// A node's initial slots, keys and open slots, as YAML fragments.
struct Belongings {
  std::vector<std::string> slots, keys, migrating, importing;
};

std::map<std::string, Belongings> belongings(const Situation& situation) {
  std::map<std::string, Belongings> all;
  std::set<std::size_t> seen;
  for (const OrdinaryProcedure& one : situation.procedures) {
    if (!is_about_a_slot(one.kind) || !seen.insert(one.slot).second) continue;
    const auto [slot, tag] = kSurveyedSlots[one.slot];
    all[one.from].slots.push_back(std::to_string(slot));
    const bool half = one.kind == Ordinary::fix;
    all[one.from].keys.push_back(half ? fmt::format("{0}: [\"{1}1\", \"{1}2\"]", slot, tag)
                                      : fmt::format("{}: [\"{}1\"]", slot, tag));
    if (!half) continue;
    all[one.to].keys.push_back(fmt::format("{}: [\"{}3\"]", slot, tag));
    all[one.from].migrating.push_back(fmt::format("{}: {}", slot, one.to));
    all[one.to].importing.push_back(fmt::format("{}: {}", slot, one.from));
  }
  return all;
}

std::string cluster_text(const Situation& situation) {
  std::map<std::string, Belongings> all = belongings(situation);
  std::string nodes, views;
  const auto add = [&](const std::string& name, int epoch, const char* home) {
    Belongings& has = all[name];
    if (*home != '\0') has.slots.emplace_back(home);
    nodes += fmt::format("  {}: {{epoch: {}", name, epoch);
    if (!has.slots.empty()) nodes += fmt::format(", slots: [{}]", fmt::join(has.slots, ", "));
    if (!has.keys.empty()) nodes += fmt::format(", keys: {{{}}}", fmt::join(has.keys, ", "));
    nodes += "}\n";
    std::vector<std::string> marks;
    const auto mark = [&](const char* kind, const std::vector<std::string>& slots) {
      if (!slots.empty()) marks.push_back(fmt::format("{}: {{{}}}", kind, fmt::join(slots, ", ")));
    };
    mark("migrating", has.migrating);
    mark("importing", has.importing);
    if (!marks.empty()) views += fmt::format("  {}: {{{}}}\n", name, fmt::join(marks, ", "));
  };
  const char* const masters[] = {"A", "B", "C"};
  for (std::size_t i = 0; i < 3; ++i) add(masters[i], situation.epochs[i], "anchor");
  std::set<std::string> others;
  for (const OrdinaryProcedure& one : situation.procedures) {
    if (one.to == kNewMaster || !is_about_a_slot(one.kind)) others.insert(one.to);
  }
  for (const std::string& name : others) {
    if (name == kNewMaster) {
      add(name, 0, "");
    } else {
      nodes += fmt::format("  {}: {{replica-of: {}}}\n", name, name.substr(0, 1));
    }
  }
  return "cluster:\n" + nodes + (views.empty() ? "" : "views:\n" + views);
}

std::string client_text(const Situation& situation) {
  const auto first = std::ranges::find_if(
      situation.procedures, [](const OrdinaryProcedure& one) { return is_about_a_slot(one.kind); });
  if (!situation.client || first == situation.procedures.end()) return {};
  const auto [slot, tag] = kSurveyedSlots[first->slot];
  // In a partly migrated slot, use the key that is already on the destination.
  const int key = first->kind == Ordinary::fix ? 3 : 1;
  return fmt::format(
      "clients:\n  sessions:\n    client: {{program: [\"GET {0}{1}\", \"SET {0}{1} new\", "
      "\"GET {0}{1}\"], map: {{{2}: {3}}}}}\n",
      tag, key, slot, first->from);
}

std::string checks_text(const Situation& situation, const std::string& violated) {
  const std::vector<std::string> in_the_end = {"views-agree", "procedure-terminates"};
  if (!violated.empty()) {
    const bool late = std::ranges::find(in_the_end, violated) != in_the_end.end();
    return fmt::format("check:\n  {}: [{}]\nexpect: {{{}: violated}}\n",
                       late ? "eventually-always" : "always", violated, violated);
  }
  std::vector<std::string> always = {"no-key-loss", "slot-has-owner"};
  if (!client_text(situation).empty()) always.emplace_back("no-lost-writes");
  std::vector<std::string> all = always;
  all.insert(all.end(), in_the_end.begin(), in_the_end.end());
  return fmt::format("check:\n  always: [{}]\n  eventually-always: [{}]\nexpect: {{{}: holds}}\n",
                     fmt::join(always, ", "), fmt::join(in_the_end, ", "),
                     fmt::join(all, ": holds, "));
}

// --- Descriptions

const char* name_of(Ordinary kind) {
  switch (kind) {
    case Ordinary::move:
      return "migration";
    case Ordinary::given_up:
      return "aborted migration";
    case Ordinary::reshard:
      return "reshard";
    case Ordinary::fix:
      return "fix";
    case Ordinary::failover:
      return "failover";
    case Ordinary::takeover:
      return "takeover";
    case Ordinary::driven:
      return "atomic migration";
    case Ordinary::driven_cancelled:
      return "cancelled atomic migration";
  }
  return "";
}

}  // namespace

Situation draw_situation(sim::Random random, const protocol::Dialect& dialect) {
  Situation situation;
  for (std::size_t i = 2; i > 0; --i) {
    std::swap(situation.epochs[i], situation.epochs[random.below(i + 1)]);
  }
  Drawer drawer(random, dialect);
  const std::size_t count = random.chance(1, 4) ? 3 : 2;
  while (situation.procedures.size() < count) situation.procedures.push_back(drawer.next());
  situation.client = random.chance(1, 3);
  return situation;
}

std::string draw_fault(sim::Random random) {
  return one_of<std::string>(
      {"crash: any", "partition: any", "pause: any", "drop-reply: any", "abort: any"}, random);
}

Situation with_only(const Situation& situation, const std::set<std::string>& acting) {
  Situation few = situation;
  few.client = situation.client && acting.contains(kClients);
  few.procedures.clear();
  for (std::size_t i = 0; i < situation.procedures.size(); ++i) {
    if (acting.contains(kOperators[i])) few.procedures.push_back(situation.procedures[i]);
  }
  if (few.procedures.empty()) return situation;
  few.procedures.front().waits = false;
  return few;
}

std::string scenario_text(const Situation& situation, const std::string& dialect,
                          const std::string& violated) {
  const auto rules = protocol::dialect_named(dialect);
  std::string text =
      fmt::format("title: {}\ndescription: {}\ndialect: {}\n", told(situation),
                  "A randomly generated combination of cluster operations.", dialect);
  text += cluster_text(situation) + "operators:\n";
  for (std::size_t i = 0; i < situation.procedures.size(); ++i) {
    text += operator_text(situation, i, *rules);
  }
  text += client_text(situation);
  if (!situation.fault.empty()) {
    text += fmt::format("faults:\n  - {{{}, max: 1}}\n", situation.fault);
  }
  return text + checks_text(situation, violated);
}

std::string told(const Situation& situation) {
  std::string text;
  for (const OrdinaryProcedure& one : situation.procedures) {
    if (!text.empty()) text += one.waits ? ", then " : ", concurrently with ";
    text += name_of(one.kind);
    text += is_about_a_slot(one.kind)
                ? fmt::format(" of slot {} from {} to {}", kSurveyedSlots[one.slot].number,
                              one.from, one.to)
                : fmt::format(" from {} to {}", one.from, one.to);
  }
  return text;
}

std::string kinds_told(const Situation& situation) {
  std::string text;
  for (const OrdinaryProcedure& one : situation.procedures) {
    if (!text.empty()) text += one.waits ? ", then " : " + ";
    text += name_of(one.kind);
  }
  return text;
}

}  // namespace slotlab::cli

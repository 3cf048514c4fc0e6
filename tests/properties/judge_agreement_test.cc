// The search and the monitor observe a run differently. In generated runs of the model, the judge
// finds the same lasting damage with both, and gives it the same severity.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <map>

#include "models/scenario/step_syntax.h"
#include "tests/properties/judged_run.h"

namespace slotlab::judges {
namespace judge_agreement_test {

std::string pick(const std::vector<std::string>& choices) { return *rc::gen::elementOf(choices); }

// A fault or a failover. A pause always ends.
std::string generate_incident(const std::vector<std::string>& nodes) {
  const std::string node = pick(nodes), peer = pick(nodes);
  const std::string form = pick({
      "crash {0};",
      "crash {0}; advance 6s;",
      "crash {0}; crash {1};",
      "crash {0}; advance 6s; crash {1};",
      "crash {0}; restart {0}; advance 6s;",
      "crash {0}; advance 6s; restart {0}; advance 6s;",
      "pause {0}; advance 6s; resume {0}; advance 6s;",
      "partition {0} {1};",
      "partition {0} any; advance 6s; heal {0} any; advance 6s;",
      "{0}> CLUSTER FAILOVER; advance 6s;",
      "{0}> CLUSTER FAILOVER TAKEOVER; advance 6s;",
  });
  return fmt::format(fmt::runtime(form), node, peer);
}

// A generated step may be impossible, such as a second crash, or be refused.
std::string permit_failures(const std::string& events) {
  std::string text;
  for (const std::string& step : scenario::split_steps(events))
    text += (step == "start" ? "" : "try ") + step + "; ";
  return text;
}

// The migration of slot 3300, which may lack a step, have two in the wrong order, or meet a fault.
std::string generate_migration(const std::string& order, const std::string& fault) {
  const std::map<char, std::string> steps = {{'1', "to: B, send: CLUSTER SETSLOT 3300 IMPORTING A"},
                                             {'2', "to: A, send: CLUSTER SETSLOT 3300 MIGRATING B"},
                                             {'3', "migrate-keys: 3300, from: A, to: B"},
                                             {'4', "to: B, send: CLUSTER SETSLOT 3300 NODE B"},
                                             {'5', "to: A, send: CLUSTER SETSLOT 3300 NODE B"}};
  std::string text = "operator: {on-no-reply: stop, steps: [";
  for (const char step : order) text += fmt::format("{{step: {}, {}}}, ", step, steps.at(step));
  text += "]}\n";
  if (fault.empty()) return text;
  return text +
         fmt::format("faults: [{{{}, after-step: {}}}]\n", fault, *rc::gen::elementOf(order));
}

History generate_history() {
  History history{.events = "", .replicas = ""};
  std::vector<std::string> nodes = {"A", "B", "C"};
  for (const std::string replica : {"A1", "B1"}) {
    if (*rc::gen::inRange(0, 4) == 0) continue;
    history.replicas += replica + " ";
    nodes.push_back(replica);
  }
  history.persists_keys = *rc::gen::inRange(0, 4) < 3;
  history.seed = *rc::gen::arbitrary<std::uint16_t>();
  history.sections = "dialect: " + pick({"redis-7.0", "redis-8", "valkey-9"}) + "\n";
  if (*rc::gen::arbitrary<bool>())
    history.sections += "clients: {sessions: {app: {program: [SET b new, GET b]}}}\n";

  const std::string order = pick({"", "12345", "12354", "1235", "123", "1345", "1245"});
  const std::string fault = pick({"", "abort: operator", "restart: never, crash: " + pick(nodes)});
  std::string incidents = generate_incident(nodes);
  // A replica that is cut off from its master misses the write or the migrated key.
  if (const std::string node = pick(nodes); node.size() > 1) {
    const std::string master = node.substr(0, 1);
    incidents = pick({incidents, generate_incident({master, node})});
    history.events =
        fmt::format("partition {0} {1}; start; {2} heal {0} {1}", node, master, incidents);
  } else {
    history.events = "start;" + incidents + pick({"", generate_incident(nodes)});
  }
  history.events = permit_failures(history.events);
  if (!order.empty()) history.sections += generate_migration(order, fault);
  return history;
}

TEST(Judges, AgreeOnTheDamageOfSettledRuns) {
  std::map<std::string, int> counts;
  ASSERT_TRUE(rc::check([&] {
    const History history = *rc::gen::resize(100, rc::gen::exec(generate_history));
    const JudgedRun run = run_and_judge(history);
    RC_PRE(run.is_settled);
    RC_LOG() << run;
    RC_ASSERT(run.do_backends_agree);
    const std::string severity = severity_name(find_worst_severity(run.search));
    RC_TAG(severity, outcome_name(run.outcome.kind()));
    ++counts[severity];
  }));
  // Each is the result of over a fifth of the cases, so 100 miss one for under 1 seed in 10^9.
  for (const char* severity : sim::kSeverityNames) EXPECT_GT(counts[severity], 0) << severity;
}

}  // namespace judge_agreement_test
}  // namespace slotlab::judges

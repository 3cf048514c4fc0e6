#include "models/backend/serve/control.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <stdexcept>

#include "models/backend/serve/node_json.h"
#include "models/operator/operator.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::serve {
namespace {

constexpr sim::Duration kSettleMax = sim::seconds(120);
constexpr sim::Duration kStepMax = sim::seconds(70);

// A control command is malformed or not possible in the current state.
class Refusal : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Reads the arguments that follow the command name.
class Rest {
 public:
  explicit Rest(const Words& words) : words_(words) {}
  bool more() const { return at_ < words_.size(); }
  std::string next(std::string_view what) {
    if (!more()) throw Refusal(fmt::format("missing argument: expected {}", what));
    return words_[at_++];
  }
  bool take(std::string_view word) {
    if (!more() || !same_word(words_[at_], word)) return false;
    ++at_;
    return true;
  }
  Words all() {
    Words left(words_.begin() + static_cast<std::ptrdiff_t>(at_), words_.end());
    at_ = words_.size();
    return left;
  }
  std::uint32_t number(std::string_view what) {
    const std::string word = next(what);
    const auto number = read_number<std::uint32_t>(word);
    if (!number || *number == 0) throw Refusal(fmt::format("expected {}, found '{}'", what, word));
    return *number;
  }
  sim::Duration time() {
    const std::string word = next("a duration such as 300ms");
    const auto time = sim::parse_duration(word);
    if (!time) throw Refusal(fmt::format("expected a duration such as 300ms, found '{}'", word));
    return *time;
  }
  void end() const {
    if (more()) throw Refusal(fmt::format("unexpected argument '{}'", words_[at_]));
  }

 private:
  const Words& words_;
  std::size_t at_ = 1;
};

struct Request {
  Served& served;
  Wire& wire;
  Rest rest;
  std::uint64_t number = 0;
};

struct Verb {
  std::string_view name;
  std::string_view usage;  // argument syntax
  std::string_view does;
  Json (*run)(Request&);
};

const Verb& verb_of(const Words& words);  // ERRORS: throws ControlError
Json carry_out(Served& served, Wire& wire, std::uint64_t request, const Words& words);

Json done() { return {{"ok", true}}; }

// Parses a node name or address. Returns the node's index.
std::size_t node(Request& in) {
  const std::string word = in.rest.next("a node");
  const std::vector<std::string> names = in.served.scenario().node_names();
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto& identity = in.served.node(i).settings().directory[in.served.node(i).me()];
    if (word == names[i] || word == fmt::format("{}:{}", identity.ip, identity.port)) return i;
  }
  throw Refusal(fmt::format("expected one of {}, found '{}'", fmt::join(names, ", "), word));
}

std::size_t node_that_is(Request& in, std::initializer_list<sim::Status> allowed) {
  const std::size_t which = node(in);
  const sim::Status status = in.served.status(which);
  if (std::ranges::find(allowed, status) == allowed.end()) {
    throw Refusal(
        fmt::format("{} is {}", in.served.scenario().nodes[which].name.value, status_text(status)));
  }
  return which;
}

void require_left(const Request& in, sim::FaultKind kind) {
  if (in.served.is_spent(kind)) throw Refusal("fault budget exhausted; run 'reset' to restore it");
}

const oper::Operator& operator_at(const Served& served, sim::ActorId id) {
  return dynamic_cast<const oper::Operator&>(served.cluster().world().actor(id));
}

Json state_of(const oper::Operator& oper) {
  using Progress = oper::Progress;
  const oper::OperatorState& state = oper.state();
  Json out = {{"finished", state.finished}};
  const bool left = state.finished < oper.procedure().steps.size();
  out["next"] = left ? Json(oper.procedure().steps[state.finished].label) : Json();
  out["progress"] = state.progress == Progress::working   ? "running"
                    : state.progress == Progress::done    ? "done"
                    : state.progress == Progress::refused ? "refused"
                                                          : "aborted";
  if (oper.refused()) out["error"] = oper.error_text();
  return out;
}

// Runs the operator's next step to completion, which may take several commands.
void step_once(Served& served, sim::ActorId id) {
  const oper::Operator& oper = operator_at(served, id);
  const std::uint16_t before = oper.state().finished;
  const sim::Instant limit = served.now() + kStepMax;
  while (oper.working() && oper.state().finished == before) {
    if (!oper.state().waiting && !served.cluster().let_operate(id)) {
      throw Refusal(
          fmt::format("step {} is not enabled in the current state", oper.procedure().steps[before].label));
    }
    if (served.now() >= limit) throw Refusal("timed out waiting for the step's reply");
    if (oper.state().waiting) served.advance(sim::milliseconds(1));
  }
}

Json step(Request& in) {
  const std::vector<sim::ActorId>& operators = in.served.cluster().operators();
  if (operators.empty()) throw Refusal("the scenario has no operator");
  sim::ActorId id = operators.front();
  std::uint32_t count = 1;
  std::string label;
  while (in.rest.more()) {
    if (in.rest.take("until")) {
      label = in.rest.next("a step label");
    } else if (in.rest.take("of")) {
      const std::string name = in.rest.next("an operator");
      const auto at = std::ranges::find_if(operators, [&](sim::ActorId each) {
        return in.served.cluster().world().system().name(each) == name;
      });
      if (at == operators.end()) throw Refusal(fmt::format("unknown operator '{}'", name));
      id = *at;
    } else {
      count = in.rest.number("a number of steps, 'until' or 'of'");
    }
  }
  const oper::Operator& oper = operator_at(in.served, id);
  const auto is_finished = [&] {
    const auto& steps = oper.procedure().steps;
    return std::any_of(steps.begin(), steps.begin() + oper.state().finished,
                       [&](const oper::Step& each) { return each.label == label; });
  };
  while (oper.working() && (label.empty() ? count-- > 0 : !is_finished())) {
    step_once(in.served, id);
  }
  if (!label.empty() && !is_finished() && !oper.refused()) {
    throw Refusal(fmt::format("the operator ended without reaching step '{}'", label));
  }
  Json out = done();
  out.update(state_of(oper));
  return out;
}

Json hold(Request& in) {
  in.served.hold(true);
  return done();
}

Json release(Request& in) {
  in.served.hold(false);
  in.served.release();
  return done();
}

Json settle(Request& in) {
  const sim::Instant before = in.served.now();
  const bool settled = in.served.settle(kSettleMax);
  if (!settled) throw Refusal("the cluster is not stable after 120 s of virtual time");
  return {{"ok", true}, {"took_ms", (in.served.now() - before).us / 1000}};
}

Json advance(Request& in) {
  in.served.advance(in.rest.time());
  return done();
}

Json crash(Request& in) {
  const std::size_t which = node_that_is(in, {sim::Status::up, sim::Status::paused});
  const Door door = in.rest.take("silent")  ? Door::open
                    : in.rest.take("reset") ? Door::resets
                                            : Door::refuses;
  in.rest.take("refused");
  in.rest.end();
  require_left(in, sim::FaultKind::crash);
  in.served.crash(which, door);
  return done();
}

Json restart(Request& in) {
  in.served.restart(node_that_is(in, {sim::Status::down}));
  return done();
}

Json pause(Request& in) {
  const std::size_t which = node_that_is(in, {sim::Status::up});
  require_left(in, sim::FaultKind::pause);
  in.served.pause(which);
  return done();
}

Json resume(Request& in) {
  in.served.resume(node_that_is(in, {sim::Status::paused}));
  return done();
}

Json change_cut(Request& in, bool cuts) {
  const std::size_t a = node(in), b = node(in);
  if (a == b) throw Refusal("expected two different nodes");
  const auto& nodes = in.served.cluster().nodes();
  const bool is_cut = !in.served.cluster().world().system().connected(
      in.served.cluster().world().environment(), nodes[a], nodes[b]);
  if (is_cut == cuts) throw Refusal(is_cut ? "the nodes are already partitioned" : "the nodes are not partitioned");
  if (cuts) require_left(in, sim::FaultKind::cut);
  cuts ? in.served.cut(a, b) : in.served.heal(a, b);
  return done();
}
Json cut(Request& in) { return change_cut(in, true); }
Json heal(Request& in) { return change_cut(in, false); }
// Example: "next A GET reply '-MOVED 7 ...' times 3".
Json next(Request& in) {
  Plan plan;
  plan.node = node(in);
  plan.command = in.rest.next("a command or *");
  if (in.rest.take("reply")) {
    plan.bytes = in.rest.next("a RESP reply");
    if (!plan.bytes.ends_with("\r\n")) plan.bytes += "\r\n";
  } else if (in.rest.take("delay")) {
    plan.what = Plan::What::delay;
    plan.delay = in.rest.time();
  } else if (in.rest.take("silence")) {
    plan.what = Plan::What::silence;
  } else if (in.rest.take("close")) {
    plan.what = Plan::What::lose_reply;
    if (in.rest.take("after")) {
      plan.what = Plan::What::cut_reply;
      plan.count = in.rest.number("a number of bytes");
      in.rest.take("bytes");
    } else {
      in.rest.take("before");
      in.rest.take("reply");
    }
  } else {
    throw Refusal("expected reply, delay, silence or close");
  }
  if (in.rest.take("times")) plan.times = in.rest.number("a repeat count");
  in.rest.end();
  in.served.plan(std::move(plan));
  return done();
}

// Validates the leading NODE and TIME arguments of a control command that will run later. Other
// errors surface when it runs, in ClusterServer::unfired_faults().
void validate_deferred(const Request& outer, const Words& words) {
  const Verb& verb = verb_of(words);
  for (const std::string_view name : {"at", "reset", "log", "state", "help"}) {
    if (verb.name == name) throw Refusal(fmt::format("'{}' cannot be scheduled", name));
  }
  Request in{.served = outer.served, .wire = outer.wire, .rest = Rest(words)};
  for (const std::string_view parameter : split_words(verb.usage)) {
    if (parameter == "NODE") {
      node(in);
    } else if (parameter == "TIME") {
      in.rest.time();
    } else {
      return;
    }
  }
  in.rest.end();
}

// Example: "at 5 crash B" crashes B when the fifth command arrives. "kill" kills the program under
// test and discards the command; "kill after" still executes it.
Json at(Request& in) {
  Moment moment{.command = in.rest.number("a command number")};
  moment.midway = in.rest.take("midway");
  const Words words = in.rest.all();
  moment.text = fmt::format("at {} {}{}", moment.command, moment.midway ? "midway " : "",
                            live::quoted(words));
  if (moment.command <= in.served.command_count()) {
    throw Refusal(fmt::format("command {} has already been received", moment.command));
  }
  using What = Plan::What;
  static const std::map<Words, What> kFates = {{{"close"}, What::refuse},
                                               {{"lose"}, What::lose_reply},
                                               {{"silence"}, What::silence},
                                               {{"kill"}, What::refuse}};
  if (const auto fate = kFates.find(words); fate != kFates.end()) moment.fate = fate->second;
  if (words == Words{"kill"} || words == Words{"kill", "after"}) {
    moment.happens = [&wire = in.wire] {
      return wire.kill_program() ? "" : "no program is running";
    };
  } else if (!moment.fate) {
    validate_deferred(in, words);
    moment.happens = [&served = in.served, &wire = in.wire, words] {
      const Json reply = carry_out(served, wire, 0, words);
      return reply.contains("error") ? reply["error"].get<std::string>() : "";
    };
  }
  if (moment.midway && !moment.happens) {
    throw Refusal(fmt::format("'{}' cannot be combined with 'midway'", words[0]));
  }
  in.served.at(std::move(moment));
  return done();
}

Json pace(Request& in) {
  in.served.set_pace(in.rest.time());
  return done();
}

// Example: "wait for A GET 2". The reply is deferred until the commands have arrived.
Json wait(Request& in) {
  Plan plan{.what = Plan::What::keep, .node = 0, .command = {}, .request = in.number};
  in.rest.take("for");
  plan.node = node(in);
  plan.command = in.rest.next("a command or *");
  if (in.rest.more()) plan.times = in.rest.number("a command count");
  in.rest.end();
  in.served.plan(std::move(plan));
  return nullptr;
}

Json log(Request& in) {
  const bool of_one = in.rest.more();
  const std::size_t which = of_one ? node(in) : 0;
  Json entries = Json::array();
  for (const Logged& each : in.served.log()) {
    if (of_one && which != each.node) continue;
    entries.push_back({{"number", each.number},
                       {"ms", static_cast<double>(each.at.us) / 1000},
                       {"node", in.served.scenario().nodes[each.node].name.value},
                       {"connection", each.connection},
                       {"command", upper(each.words[0])},
                       {"words", each.words},
                       {"reply", each.reply.empty() ? Json() : Json(each.reply)},
                       {"injected", each.injected}});
  }
  return {{"ok", true}, {"log", std::move(entries)}};
}

Json state(Request& in) {
  Json nodes = Json::object(), operators = Json::object();
  for (std::size_t i = 0; i < in.served.node_count(); ++i) {
    nodes[in.served.scenario().nodes[i].name.value] = node_json(in.served, i);
  }
  for (const sim::ActorId id : in.served.cluster().operators()) {
    operators[in.served.cluster().world().system().name(id)] = state_of(operator_at(in.served, id));
  }
  return {{"ok", true},
          {"ms", static_cast<double>(in.served.now().us) / 1000},
          {"held", in.served.held()},
          {"nodes", std::move(nodes)},
          {"operators", std::move(operators)}};
}

Json reset(Request& in) {
  in.served.reset();
  return done();
}

Json help(Request&) { return {{"ok", true}, {"help", control_help()}}; }

constexpr Verb kVerbs[] = {
    {"step", "[N | until LABEL] [of OPERATOR]", "Run the operator's next steps", step},
    {"hold", "", "Stop the clock; client commands are still executed", hold},
    {"release", "", "Restart the clock and run the commands blocked by 'wait for'", release},
    {"settle", "", "Advance virtual time until the cluster is stable", settle},
    {"advance", "TIME", "Advance virtual time by TIME", advance},
    {"crash", "NODE [refused | reset | silent]", "Crash a node", crash},
    {"restart", "NODE", "Restart a crashed node from its persisted state", restart},
    {"pause", "NODE", "Pause a node without closing its connections", pause},
    {"resume", "NODE", "Resume a paused node", resume},
    {"cut", "NODE NODE", "Partition two nodes from each other", cut},
    {"heal", "NODE NODE", "Heal the partition between two nodes", heal},
    {"next", "NODE COMMAND (reply BYTES | delay TIME | silence | close [after N bytes]) [times N]",
     "Inject a fault into the next matching command", next},
    {"at", "N (close | lose | silence | kill [after] | [midway] CONTROL-COMMAND)",
     "Inject a fault when the Nth client command arrives", at},
    {"pace", "TIME", "Set the time that elapses per command while the clock is stopped", pace},
    {"wait", "for NODE COMMAND [N]", "Wait for N matching commands and block them", wait},
    {"log", "[NODE]", "List the received commands and their replies", log},
    {"state", "", "Show each node's local view and each operator's progress", state},
    {"reset", "", "Restore the initial state and disconnect all clients", reset},
    {"help", "", "List the control commands", help},
};

const Verb& verb_of(const Words& words) {
  const auto verb = std::ranges::find_if(
      kVerbs, [&](const Verb& each) { return !words.empty() && words[0] == each.name; });
  if (verb != std::end(kVerbs)) return *verb;
  throw Refusal(fmt::format("unknown command '{}'; try 'help'", words.empty() ? "" : words[0]));
}

Json carry_out(Served& served, Wire& wire, std::uint64_t request, const Words& words) {
  std::string place;
  try {
    const Verb& verb = verb_of(words);
    place = fmt::format("{}: ", verb.name);
    Request in{.served = served, .wire = wire, .rest = Rest(words), .number = request};
    Json answer = verb.run(in);
    in.rest.end();
    return answer;
  } catch (const Refusal& refusal) {
    return {{"error", place + refusal.what()}};
  }
}

Words words_in(std::string_view line) {
  if (line.starts_with('[')) {
    const Json json = Json::parse(line, nullptr, false);
    const bool right = json.is_array() && std::ranges::all_of(json, [](const Json& word) {
                         return word.is_string() || word.is_number_integer();
                       });
    if (!right) throw Refusal("expected a JSON array of strings or integers");
    Words words;
    for (const Json& word : json) {
      words.push_back(word.is_string() ? word.get<std::string>() : word.dump());
    }
    return words;
  }
  const auto words = live::split_quoted(line);
  if (!words) throw Refusal("unbalanced quotes");
  return *words;
}

}  // namespace

void Control::hear(std::uint64_t request, std::string_view line) {
  Words words;
  try {
    words = words_in(line);
  } catch (const Refusal& refusal) {
    return wire_.answer(request, {{"error", refusal.what()}});
  }
  if (!words.empty()) hear(request, words);
}

void Control::hear(std::uint64_t request, const Words& words) {
  served_.note("control: " + live::quoted(words));
  const Json answer = carry_out(served_, wire_, request, words);
  if (!answer.is_null()) wire_.answer(request, answer);
}

std::string control_help() {
  std::string text;
  for (const Verb& verb : kVerbs) {
    text += fmt::format("{}{}{}: {}\n", verb.name, verb.usage.empty() ? "" : " ", verb.usage,
                        verb.does);
  }
  return text;
}

}  // namespace slotlab::serve

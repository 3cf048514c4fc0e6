// A step is a Redis command for a node, or a word of kStepWords with its arguments.
#include "models/scenario/step_syntax.h"

#include <fmt/format.h>

#include "models/node/modules.h"
#include "models/protocol/resp.h"
#include "models/scenario/command_parser.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/reader.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::scenario {
namespace {

constexpr unsigned kEventByEvent = kInSession | kInDirectedRun;
constexpr unsigned kWithWaits = kInTimedRun | kInTest;
constexpr unsigned kInVirtualTime = kWithWaits | kInServe;
constexpr unsigned kEverywhere = kEventByEvent | kInVirtualTime;

std::string_view trim_step(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1);
}

void require_place(const StepScope& scope, unsigned places, std::string_view word) {
  if ((scope.place & places) != 0) return;
  std::vector<std::string> names;
  if ((places & kInSession) != 0) names.emplace_back("slotlab step");
  if ((places & kInServe) != 0) names.emplace_back("slotlab serve");
  if ((places & kInTimedRun) != 0) names.emplace_back("slotlab compare --run");
  if ((places & kInTest) != 0) names.emplace_back("TestCluster");
  throw InputError(
      fmt::format("{} is available only in {}", quote_input(word), format_alternatives(names)));
}

std::vector<std::string> list_scope_nodes(const StepScope& scope) {
  return map_to_vector(scope.nodes, &protocol::Identity::name);
}

// Reads the arguments of a word.
class WordReader {
 public:
  WordReader(const protocol::Args& words, const StepScope& step_scope, std::string usage)
      : scope(step_scope), words_(words), usage_(std::move(usage)) {}

  std::string name() const { return to_lower(words_.front()); }
  bool has_next() const { return position_ < words_.size(); }
  std::string next() {
    if (!has_next()) throw InputError(fmt::format("missing argument: expected '{}'", usage_));
    return words_[position_++];
  }
  // Skips the next argument if it is `option`, which only `places` have.
  bool consume(std::string_view option, unsigned places = kEverywhere) {
    if (!has_next() || !equals_ignore_case(words_[position_], option)) return false;
    require_place(scope, places, option);
    ++position_;
    return true;
  }
  std::string read_node() { return find_node_name(scope, next()); }
  std::string read_node_or_any() { return consume("any") ? "" : read_node(); }
  std::uint32_t read_count(std::string_view expected, std::uint32_t min = 1) {
    const std::string word = next();
    const auto value = read_number<std::uint32_t>(word);
    if (value && *value >= min) return *value;
    throw InputError(fmt::format("expected {}, found '{}'; the range is {} to {}", expected, word,
                                 min, UINT32_MAX));
  }
  sim::Duration read_duration() {
    const std::string word = next();
    const auto value = sim::parse_duration(word);
    // The limit keeps sums of durations, and the nanosecond clocks of binaries, from overflowing.
    if (value && *value <= sim::seconds(3600 * 1000)) return *value;
    throw InputError(fmt::format(
        "expected a duration such as 300ms, found '{}'; the range is 0s to 1000h", word));
  }
  void expect_end() const {
    if (!has_next()) return;
    throw InputError(
        fmt::format("unexpected argument '{}'; expected '{}'", words_[position_], usage_));
  }

  const StepScope& scope;

 private:
  const protocol::Args& words_;
  std::string usage_;
  std::size_t position_ = 1;
};

template <class WithoutArguments>
Step parse_word_alone(WordReader&) {
  return {WithoutArguments{}};
}

Step parse_advance(WordReader& words) { return {AdvanceAction{words.read_duration()}}; }
Step parse_pace(WordReader& words) { return {PaceAction{words.read_duration()}}; }
Step parse_flush(WordReader& words) { return {FlushAction{words.name() == "drain"}}; }

Step parse_reply(WordReader& words) {
  ReplyAction reply{words.next()};
  if (words.consume("within")) reply.within = words.read_duration();
  return {reply};
}

Step parse_clock(WordReader& words) {
  const bool manual = words.consume("manual");
  if (!manual && !words.consume("auto")) throw InputError("expected manual or auto");
  return {ClockAction{manual}};
}

Step parse_await(WordReader& words) {
  AwaitAction await{.text = words.next()};
  std::string last_word;
  while (words.has_next()) {
    if (words.consume("within")) {
      await.within = words.read_duration();
      break;
    }
    last_word = words.next();
    await.text += " " + last_word;
  }
  const std::optional<NodeCondition> condition = parse_node_condition(await.text);
  // A transcript says "is down" of the cluster state, but here it could mean the process.
  const bool is_ambiguous = last_word == "down";
  if (!condition || condition->kind >= NodeCondition::Kind::converged || is_ambiguous) {
    throw InputError(
        "expected a condition: 'A is master', 'A is replica of B', 'A is ok', 'A is not ok', "
        "'A in sync', 'A sees B fail', 'A sees B ok' or 'A sees 7 at B'; "
        "to wait until nothing changes, write 'settle'");
  }
  await.condition = *condition;
  for (std::string* node : {&await.condition.node, &await.condition.other}) {
    if (!node->empty()) *node = find_node_name(words.scope, *node);
  }
  return {await};
}

Step parse_operator_step(WordReader& words) {
  OperatorAction action;
  while (words.has_next()) {
    if (words.consume("until")) {
      action.until = words.next();
    } else if (words.consume("of")) {
      action.name = words.next();
    } else {
      action.count = words.read_count("a number of steps, 'until' or 'of'");
    }
  }
  return {action};
}

template <LinkAction::Kind kind>
Step parse_link(WordReader& words) {
  const auto read = kind >= LinkAction::Kind::hold ? &WordReader::read_node_or_any  //
                                                   : &WordReader::read_node;
  LinkAction link{.kind = kind, .from = (words.*read)(), .to = (words.*read)()};
  if (link.from == link.to && !link.from.empty())
    throw InputError(fmt::format("expected '{} FROM TO' with two different nodes", words.name()));
  if (kind == LinkAction::Kind::deliver && words.has_next()) link.connection = words.next();
  return {link};
}

// Reads "A". In a session, "A+B1" selects a fault of the scenario that affects both.
std::string read_fault_target(WordReader& words) {
  const std::string word = words.next();
  if (words.scope.place != kInSession) return find_node_name(words.scope, word);
  const auto find = [&](std::string_view node) {
    return find_node_name(words.scope, std::string(node));
  };
  return join(map_to_vector(split(word, '+'), find), "+");
}

Step parse_crash(WordReader& words) {
  FaultAction action{.fault = {.actor = read_fault_target(words)}};
  action.fault.is_permanent = words.consume("forever");
  action.fault.power_loss = words.consume("power-loss");
  if (words.consume("hang", kInServe)) {
    action.port_state = PortState::open;  // it accepts connections, but nothing replies
  } else if (words.consume("close", kInServe)) {
    action.port_state = PortState::resetting;
  } else {
    words.consume("refuse", kInServe | kInSession);  // the default
  }
  return {action};
}

Step parse_terminate(WordReader& words) {
  const FaultAction action{.fault = {.actor = words.read_node()}, .is_graceful = true};
  return {.action = action, .background = words.consume("background")};
}

Step parse_restart(WordReader& words) {
  FaultAction action{.fault = {.actor = words.read_node(), .recovery = true}};
  if (words.consume("address", kInTimedRun))
    action.address = words.consume(kNewAddress) ? kNewAddress : words.read_node();
  if (words.consume("delete", kInTimedRun)) {
    const auto files = find_index(kDeletedFilesNames, words.next());
    if (!files) throw InputError("expected 'delete all', 'delete nodes.conf' or 'delete data'");
    action.deleted_files = static_cast<DeletedFiles>(*files);
  }
  return {action};
}

// Parses any other fault or recovery. A script calls "disconnect" a reset.
Step parse_other_fault(WordReader& words) {
  const std::string name = words.name();
  sim::Fault fault = parse_fault_keyword(name == "disconnect" ? "reset" : name).value();
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  fault.actor = name == "pause" ? read_fault_target(words) : words.read_node();
  if (syntax.targets_pairs()) fault.peer = words.read_node_or_any();
  if (syntax.has_delay() && !fault.recovery) fault.delay = words.read_duration();
  fault.one_way = syntax.has_delay() && words.consume("one-way");
  return {FaultAction{fault}};
}

Step parse_edit(WordReader& words) {
  const EditAction edit{words.read_node(), words.next(), words.next()};
  if (edit.old_text.empty()) throw InputError("the text to replace is empty");
  return {edit};
}

Step parse_inspect(WordReader& words) {
  InspectAction inspect;
  while (words.has_next()) inspect.nodes.push_back(words.read_node());
  if (inspect.nodes.empty()) inspect.nodes = list_scope_nodes(words.scope);
  return {inspect};
}

Step parse_packet(WordReader& words) {
  PacketAction packet{words.read_node(), words.read_node()};
  while (words.has_next()) {
    const std::string field = words.next();
    packet.fields[field] = words.read_count("a number", /*min=*/0);
  }
  return {packet};
}

Step parse_intercept(WordReader& words) {
  CommandFault fault{.node = words.read_node(), .command = words.next()};
  if (words.consume("reply")) {
    fault.bytes = words.next();
    if (!fault.bytes.ends_with("\r\n")) fault.bytes += "\r\n";
  } else if (words.consume("delay")) {
    fault.kind = CommandFault::Kind::delay;
    fault.delay = words.read_duration();
  } else if (words.consume("hang")) {
    fault.kind = CommandFault::Kind::hang;
  } else if (words.consume("drop-reply")) {
    fault.kind = CommandFault::Kind::drop_reply;
  } else if (words.consume("truncate-reply")) {
    fault.kind = CommandFault::Kind::truncate_reply;
    fault.byte_count = words.read_count("a number of bytes");
  } else {
    throw InputError("expected reply, delay, hang, drop-reply or truncate-reply");
  }
  if (words.consume("times")) fault.times = words.read_count("a repeat count");
  return {fault};
}

Step parse_block(WordReader& words) {
  CommandFault fault{
      .kind = CommandFault::Kind::block, .node = words.read_node(), .command = words.next()};
  if (words.has_next()) fault.times = words.read_count("a command count");
  return {fault};
}

struct StepWord {
  StepHelp help;
  unsigned places;
  Step (*parse)(WordReader&);  // null for the words that parse_step() reads as text
};

// A word has several rows if its arguments differ between places.
// clang-format off
constexpr StepWord kStepWords[] = {
    {{"next", "", "Let time pass until a node changes"},
     kEventByEvent, parse_word_alone<NextAction>},
    {{"settle", "", "Let time pass until nothing changes any more"},
     kEverywhere, parse_word_alone<SettleAction>},
    {{"advance", "TIME", "Let this much time pass, such as 2s"}, kEverywhere, parse_advance},
    {{"await", "CONDITION [within TIME]", "Let time pass until the condition holds"},
     kWithWaits, parse_await},
    {{"drain", "", "Deliver all messages in flight"}, kEventByEvent | kWithWaits, parse_flush},
    {{"flush", "", "Deliver them, except for the packets of the cluster bus"},
     kEventByEvent, parse_flush},
    {{"deliver", "FROM TO", "Deliver the next message from one node to another"},
     kEventByEvent, parse_link<LinkAction::Kind::deliver>},
    {{"gossip", "FROM TO", "Deliver these bus packets, and then a new heartbeat"},
     kEventByEvent, parse_link<LinkAction::Kind::gossip>},
    {{"hold", "FROM TO", "Keep these messages in flight; a node may be 'any'"},
     kEventByEvent | kWithWaits, parse_link<LinkAction::Kind::hold>},
    {{"release", "FROM TO", "Stop holding them"},
     kEventByEvent | kWithWaits, parse_link<LinkAction::Kind::release>},
    {{"crash", "NODE [forever] [power-loss]", "Kill a node's process"},
     kEventByEvent | kWithWaits, parse_crash},
    {{"crash", "NODE [forever] [power-loss] [refuse | close | hang]", "Kill a node's process"},
     kInServe, parse_crash},
    {{"terminate", "NODE [background]", "Send it SIGTERM, and wait until it exits"},
     kInTimedRun, parse_terminate},
    {{"restart", "NODE", "Start it again from what it saved to disk"},
     kEverywhere & ~unsigned{kInTimedRun}, parse_restart},
    {{"restart", "NODE [address new | address NODE] [delete FILES]",
      "Start it again from what it saved to disk"}, kInTimedRun, parse_restart},
    {{"edit", "NODE OLD NEW", "Replace text in the nodes.conf of a node that is down"},
     kInTimedRun, parse_edit},
    {{"pause", "NODE", "Suspend a node's process"}, kEverywhere, parse_other_fault},
    {{"resume", "NODE", "Let it continue"}, kEverywhere, parse_other_fault},
    {{"partition", "NODE (NODE | any)", "Disconnect two nodes from each other"},
     kEverywhere, parse_other_fault},
    {{"heal", "NODE (NODE | any)", "Reconnect them"}, kEverywhere, parse_other_fault},
    {{"delay", "NODE (NODE | any) TIME [one-way]", "Add latency between two server binaries"},
     kInVirtualTime, parse_other_fault},
    {{"end-delay", "NODE (NODE | any) [one-way]", "Remove that latency"},
     kInVirtualTime, parse_other_fault},
    {{"disconnect", "NODE (NODE | any)", "Reset the connections between two server binaries"},
     kWithWaits, parse_other_fault},
    {{"step", "[N | until LABEL] [of NAME]", "Run the next steps of the scenario's operator"},
     kInSession | kInServe, parse_operator_step},
    {{"take", "KEYWORDS", "Execute the one enabled event that has these words"},
     kEventByEvent, nullptr},
    {{"reply", "&NAME [within TIME]", "Read the reply to an earlier 'NODE/&NAME> COMMAND'"},
     kWithWaits, parse_reply},
    {{"inspect", "[NODE]...", "Compare the state of these nodes, or of all"},
     kInTimedRun, parse_inspect},
    {{"forge-ping", "FROM TO [FIELD VALUE]...", "Send a PING with these fields changed"},
     kInTimedRun, parse_packet},
    {{"try", "STEP", "Go on even if the step is impossible"}, kEventByEvent | kWithWaits, nullptr},
    {{"clock", "(manual | auto)", "Stop the virtual clock, or let it follow real time"},
     kInServe, parse_clock},
    {{"pace", "TIME", "Set the time that elapses per command with the manual clock"},
     kInServe, parse_pace},
    {{"intercept",
      "NODE COMMAND (reply BYTES | delay TIME | hang | drop-reply | truncate-reply N) [times N]",
      "Inject a fault into the next matching command"}, kInServe, parse_intercept},
    {{"block", "NODE COMMAND [N]", "Wait for N matching commands and block them"},
     kInServe, parse_block},
    {{"unblock", "", "Execute the blocked commands"}, kInServe, parse_word_alone<UnblockAction>},
};
// clang-format on

// Returns null for an unknown word. ERRORS: throws InputError if the place lacks a known one.
const StepWord* find_step_word(const std::string& name, const StepScope& scope) {
  unsigned places = 0;
  for (const StepWord& word : kStepWords) {
    if (word.help.name != name) continue;
    if ((word.places & scope.place) != 0) return &word;
    places |= word.places;
  }
  if (places != 0) require_place(scope, places, name);
  return nullptr;
}

std::string suggest_word(const std::string& word, const StepScope& scope) {
  const std::string name = to_lower(word);
  std::vector<std::string> known;
  for (const StepHelp& help : list_step_words(scope.place)) known.emplace_back(help.name);
  if (scope.place == kInSession) {
    if (contains(node::command_specs(), "cluster|" + name, &node::CommandSpec::name))
      return fmt::format("; did you mean 'CLUSTER {}'?", to_upper(name));
    for (const std::string& command : list_redis_commands()) known.push_back(to_lower(command));
  }
  if (!scope.suggested.empty()) known = scope.suggested;
  if (const std::string hint = did_you_mean(name, known); !hint.empty()) return hint;
  if (scope.place == kInSession) return "; 'help' lists the commands";
  if (scope.place == kInServe) return "; 'help' in slotlab serve lists them";
  return "; write a command as in 'A> GET k', or one of " + format_alternatives(known);
}

// A session rejects what the model lacks. Elsewhere, the node's reply to it is the result.
void require_modelled_command(std::string_view text, const StepScope& scope) {
  const std::string word(split_whitespace(text).front());
  const std::string name = to_lower(word);
  const auto* const spec = find_by(node::command_specs(), &node::CommandSpec::name, name);
  if (!spec && contains(list_step_words(scope.place), name, &StepHelp::name))
    throw InputError(quote_input(word) + " is no Redis command; write it without a node before it");
  if (!spec) throw InputError("unknown command " + quote_input(word) + suggest_word(name, scope));
  if (spec->has('?')) {  // a command that the model only knows by name
    throw InputError(fmt::format("the model does not have {}; its only data type is the string",
                                 to_upper(name)));
  }
}

// Returns the command with its nodes as the scenario spells them. A key stays as it is.
std::string respell_nodes(const Tree& command, const StepScope& scope) {
  std::string typed = command.text;
  std::vector<std::string> spellings = list_scope_nodes(scope);
  for (const std::string& word : protocol::split_quoted(typed).value_or(protocol::Args())) {
    if (respell_node(scope, word) != word) spellings.push_back(word);
  }
  if (spellings.size() == scope.nodes.size()) return typed;
  const std::string file;
  std::size_t end = 0;  // of the previous argument; quotes have no escapes, so each is in the text
  for (const oper::CommandArg& arg :
       parse_command({command, {}, file, "the command"}, spellings, false).args) {
    const std::size_t start = typed.find(arg.text, end);
    if (arg.is_node()) typed.replace(start, arg.text.size(), respell_node(scope, arg.text));
    end = start + arg.text.size();
  }
  return typed;
}

// `target` is "A", "A/2" for a second connection, or "A/&1" for one whose reply is read later.
Step parse_command_step(const std::string& target, std::string_view text, const StepScope& scope) {
  const std::size_t slash = std::min(target.find('/'), target.size());
  SendAction send{.nodes = {find_node_name(scope, target.substr(0, slash))}};
  if (slash < target.size()) {
    require_place(scope, kInDirectedRun | kWithWaits, target + ">");
    send.connection = target.substr(slash + 1);
  }
  if (send.connection.starts_with('&')) {
    require_place(scope, kWithWaits, target + ">");
    send.reply_name = send.connection;
  }
  if (text.empty()) throw InputError(fmt::format("expected a command, as in '{}> PING'", target));
  if (scope.place == kInSession) require_modelled_command(text, scope);
  // Reuse the parser of scenario files. Its errors are rethrown without their file position.
  Tree tree{.kind = Tree::Kind::scalar, .at = {}, .text = std::string(text)};
  const std::string file;
  try {
    tree.text = respell_nodes(tree, scope);
    send.command = parse_command({tree, {}, file, "the command"}, list_scope_nodes(scope),
                                 /*allows_unknown=*/scope.place != kInSession);
  } catch (const InputError& error) {
    const bool sends_any = scope.place != kInSession;
    throw InputError(error.message() +
                     (sends_any ? "; an argument in single quotes is sent as it is" : ""));
  }
  return {.action = std::move(send),
          .text = fmt::format("{}> {}", respell_node(scope, target), tree.text)};
}

// Returns the words that say what happens to the command, such as {"delay", "300ms"}.
protocol::Args format_effect(const CommandFault& fault) {
  using Kind = CommandFault::Kind;
  if (fault.kind == Kind::reply) return {"reply", fault.bytes};
  if (fault.kind == Kind::delay) return {"delay", sim::to_text(fault.delay)};
  if (fault.kind == Kind::truncate_reply)
    return {"truncate-reply", std::to_string(fault.byte_count)};
  if (fault.kind == Kind::drop_reply) return {"drop-reply"};
  return {fault.kind == Kind::hang ? "hang" : "close"};
}

struct ActionFormatter {
  using Args = protocol::Args;

  Args operator()(const ClockAction& action) {
    return {"clock", action.manual ? "manual" : "auto"};
  }
  Args operator()(const PaceAction& action) { return {"pace", sim::to_text(action.time)}; }
  Args operator()(const AdvanceAction& action) { return {"advance", sim::to_text(action.time)}; }
  Args operator()(const SettleAction&) { return {"settle"}; }
  Args operator()(const UnblockAction&) { return {"unblock"}; }

  Args operator()(const OperatorAction& action) {
    Args args = {"step"};
    if (action.count != 1) args.push_back(std::to_string(action.count));
    if (!action.until.empty()) args.insert(args.end(), {"until", action.until});
    if (!action.name.empty()) args.insert(args.end(), {"of", action.name});
    return args;
  }

  Args operator()(const FaultAction& action) {
    const sim::Fault& fault = action.fault;
    const FaultSyntax& syntax = fault_syntax(fault.kind);
    Args args = {fault_keyword(fault)};
    if (!fault.actor.empty()) args.push_back(fault.actor);  // The abort of a program has none.
    if (syntax.targets_pairs()) args.push_back(fault.peer.empty() ? "any" : fault.peer);
    if (syntax.has_delay() && !fault.recovery) args.push_back(sim::to_text(fault.delay));
    if (fault.one_way) args.emplace_back("one-way");
    if (fault.is_permanent) args.emplace_back("forever");
    if (fault.power_loss) args.emplace_back("power-loss");
    if (action.port_state != PortState::refusing)
      args.emplace_back(action.port_state == PortState::open ? "hang" : "close");
    return args;
  }

  Args operator()(const CommandFault& fault) {
    if (fault.kind == CommandFault::Kind::block)
      return {"block", fault.node, fault.command, std::to_string(fault.times)};
    Args args = format_effect(fault);
    // A fault without a node applies to the command that triggers it, as in "at 5 close".
    if (!fault.node.empty()) args.insert(args.begin(), {"intercept", fault.node, fault.command});
    if (fault.times != 1) args.insert(args.end(), {"times", std::to_string(fault.times)});
    return args;
  }

  template <class Other>
  Args operator()(const Other&) {
    SIM_ASSERT(false, "a served cluster has no such action");
  }
};

}  // namespace

StepScope make_step_scope(StepPlace place, const std::vector<std::string>& nodes) {
  StepScope scope{place};
  for (const std::string& name : nodes) scope.nodes.push_back({.name = name});
  return scope;
}

std::string respell_node(const StepScope& scope, const std::string& word) {
  if (scope.place != kInSession || contains(scope.nodes, word, &protocol::Identity::name))
    return word;
  const auto* const node = find_first_if(scope.nodes, [&](const protocol::Identity& each) {
    return equals_ignore_case(each.name, word);
  });
  return node ? node->name : word;
}

std::string find_node_name(const StepScope& scope, const std::string& word) {
  const std::string name = respell_node(scope, word);
  for (const protocol::Identity& node : scope.nodes) {
    if (name == node.name || (node.port != 0 && word == node.address())) return node.name;
  }
  throw InputError(format_unknown("node", word, list_scope_nodes(scope)));
}

Step parse_step(const protocol::Args& words, const StepScope& scope) {
  if (words.empty()) throw InputError("expected a step, such as 'crash B'");
  const std::string name = to_lower(words.front());
  const StepWord* const word = find_step_word(name, scope);
  if (word == nullptr || word->parse == nullptr) {
    const char* const noun = scope.place == kInServe ? "control command" : "step";
    throw InputError(fmt::format("unknown {} {}{}", noun, quote_input(words.front()),
                                 suggest_word(name, scope)));
  }
  const std::string_view usage = word->help.arguments;
  WordReader reader(words, scope, fmt::format("{}{}{}", name, usage.empty() ? "" : " ", usage));
  Step step = word->parse(reader);
  reader.expect_end();
  protocol::Args canonical = words;
  if (!std::holds_alternative<OperatorAction>(step.action))  // Its words are labels.
    canonical = map_to_vector(words, std::bind_front(respell_node, std::cref(scope)));
  canonical.front() = name;
  step.text = protocol::format_quoted(canonical);
  return step;
}

Step parse_step(std::string_view text, const StepScope& scope) {
  text = trim_step(text);
  if (text.empty()) throw InputError("expected a command");
  const std::size_t end = std::min(text.find_first_of(" \t>"), text.size());
  const std::string first(text.substr(0, end));
  const std::string_view rest = trim_step(text.substr(end));
  if (rest.starts_with('>')) return parse_command_step(first, trim_step(rest.substr(1)), scope);
  const StepWord* const word = find_step_word(to_lower(first), scope);
  if (word != nullptr && word->help.name == "take") {
    if (rest.empty()) throw InputError("expected 'take KEYWORDS', as in 'take B crashes'");
    return {.action = TakeAction{std::string(rest)}, .text = fmt::format("take {}", rest)};
  }
  if (word != nullptr && word->help.name == "try") {
    if (rest.empty() || equals_ignore_case(split_whitespace(rest).front(), "try"))
      throw InputError("expected 'try STEP', as in 'try crash B'");
    Step step = parse_step(rest, scope);
    step.is_optional = true;
    step.text.insert(0, "try ");
    return step;
  }
  if (word == nullptr &&
      contains(scope.nodes, respell_node(scope, first), &protocol::Identity::name))
    return parse_command_step(first, rest, scope);
  if (word == nullptr && !scope.default_node.empty())
    return parse_command_step(scope.default_node, text, scope);
  const std::optional<protocol::Args> words = protocol::split_quoted(text);
  if (!words) throw InputError("unbalanced quotes");
  return parse_step(*words, scope);
}

std::vector<std::string> split_steps(std::string_view text) {
  std::vector<std::string> steps(1);
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool starts_word = i == 0 || contains(std::string_view(" \t>"), text[i - 1]);
    const bool opens_quote = starts_word && (text[i] == '"' || text[i] == '\'');
    if (const std::size_t close = opens_quote ? text.find(text[i], i + 1) : text.npos;
        close != text.npos) {
      steps.back() += text.substr(i, close + 1 - i);
      i = close;
    } else if (text[i] == ';' || text[i] == '\n') {
      steps.emplace_back();
    } else {
      steps.back() += text[i];
    }
  }
  for (std::string& step : steps) step = std::string(trim_step(step));
  std::erase(steps, "");
  return steps;
}

std::vector<Step> parse_steps(std::string_view text, const StepScope& scope) {
  return map_to_vector(split_steps(text), [&](const std::string& step) {
    try {
      return parse_step(step, scope);
    } catch (const InputError& error) {
      throw InputError(fmt::format("in {}: {}", quote_input(step), error.message()));
    }
  });
}

std::optional<NodeCondition> parse_node_condition(std::string_view text) {
  using Kind = NodeCondition::Kind;
  const auto parts = split_whitespace(text);
  const std::vector<std::string> tokens(parts.begin(), parts.end());
  const auto make_condition = [&](Kind kind, std::string other = {}, protocol::Slot slot = 0) {
    return NodeCondition{.kind = kind, .node = tokens[0], .other = std::move(other), .slot = slot};
  };
  // In a pattern, "_" stands for any word.
  const auto matches = [&](std::string_view pattern) {
    const auto fits = [](std::string_view want, std::string_view word) {
      return want == "_" || want == word;
    };
    return std::ranges::equal(split_whitespace(pattern), parts, fits);
  };
  if (matches("converged")) return NodeCondition{};
  if (matches("_ is master")) return make_condition(Kind::is_master);
  if (matches("_ is ok")) return make_condition(Kind::is_ok);
  if (matches("_ is down") || matches("_ is not ok")) return make_condition(Kind::is_down);
  if (matches("_ in sync")) return make_condition(Kind::in_sync);
  if (matches("_ is replica of _")) return make_condition(Kind::is_replica_of, tokens[4]);
  if (matches("_ sees _ fail")) return make_condition(Kind::sees_fail, tokens[2]);
  if (matches("_ sees _ ok")) return make_condition(Kind::sees_ok, tokens[2]);
  if (matches("_ at _ is _") || matches("_ at _ was retried")) {
    const Kind kind = tokens[3] == "is" ? Kind::task_is : Kind::task_retried;
    return NodeCondition{.kind = kind, .node = tokens[2], .other = tokens[4], .task = tokens[0]};
  }
  const bool is_job = matches("_ job _ is _");
  if (!is_job && !matches("_ sees _ at _")) return std::nullopt;
  const auto slot = protocol::parse_slot(tokens[2]);
  if (!slot) return std::nullopt;
  return make_condition(is_job ? Kind::job_is : Kind::sees_slot_at, tokens[4], *slot);
}

std::string format_action(const StepAction& action) {
  return protocol::format_quoted(std::visit(ActionFormatter{}, action));
}

std::vector<StepHelp> list_step_words(StepPlace place) {
  std::vector<StepHelp> words;
  for (const StepWord& word : kStepWords) {
    if ((word.places & place) != 0) words.push_back(word.help);
  }
  return words;
}

std::vector<std::string> list_redis_commands() {
  std::vector<std::string> names;
  for (const node::CommandSpec& spec : node::command_specs()) {
    if (spec.has('?')) continue;  // the model only knows its name
    names.push_back(to_upper(spec.name));
    replace_all(names.back(), "|", " ");  // the table has "cluster|nodes"
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

}  // namespace slotlab::scenario

// A recursive-descent parser that compiles a goal expression into a predicate.
#include "models/properties/goal.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>

#include "models/properties/view.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::properties {
namespace {

using protocol::NodeId;
using sim::ActorId;
using sim::Predicate;
using sim::SystemView;

constexpr std::size_t kMaxGoalBytes = 4096;
constexpr const char* kGoal = "--goal";  // source name in error messages

struct Token {
  std::string text;  // empty at the end of input
  Position position;
};

bool is_word_char(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '-' || c == '\'' || c == ':' || c == '{' || c == '}';
}

std::vector<Token> tokenize(std::string_view text) {
  std::vector<Token> tokens;
  std::size_t pos = 0;
  while (pos < text.size()) {
    if (text[pos] == ' ' || text[pos] == '\t') {
      ++pos;
      continue;
    }
    const std::size_t begin = pos;
    if (is_word_char(text[pos])) {
      while (pos < text.size() && is_word_char(text[pos])) ++pos;
    } else {
      ++pos;
      while (pos < text.size() && (text[pos] & 0xc0) == 0x80) ++pos;  // UTF-8 continuation bytes
      const bool is_two_char_operator =
          pos < text.size() && text[pos] == '=' &&
          (text[begin] == '!' || text[begin] == '<' || text[begin] == '>');
      if (is_two_char_operator) ++pos;
    }
    tokens.push_back(
        {std::string(text.substr(begin, pos - begin)), position_at_offset(text, begin)});
  }
  tokens.push_back({"", position_at_offset(text, text.size())});
  return tokens;
}

// A comparison with a constant, such as "= 3" or ">= 7".
struct Comparison {
  enum class Order : std::uint8_t { equal, unequal, less, at_most, greater, at_least };
  Order order = Order::equal;
  std::uint64_t value = 0;

  bool matches(std::uint64_t number) const {
    switch (order) {
      case Order::equal:
        return number == value;
      case Order::unequal:
        return number != value;
      case Order::less:
        return number < value;
      case Order::at_most:
        return number <= value;
      case Order::greater:
        return number > value;
      case Order::at_least:
        return number >= value;
    }
    return false;
  }
};

class Parser {
 public:
  Parser(std::string_view text, ActorRolesPtr roles, const std::vector<std::string>& names,
         AliasResolver resolver)
      : tokens_(tokenize(text)), roles_(std::move(roles)), names_(names), resolver_(resolver) {}

  Predicate parse() {
    Predicate goal = parse_or();
    if (!peek().text.empty()) fail("expected 'and', 'or' or end of input");
    return goal;
  }

 private:
  const Token& peek() const { return tokens_[index_]; }
  Token consume() { return tokens_[index_ + 1 < tokens_.size() ? index_++ : index_]; }
  bool accept(std::string_view text) {
    if (peek().text != text) return false;
    ++index_;
    return true;
  }
  [[noreturn]] void fail_at(const Token& token, const std::string& message) const {
    const bool control = token.text.size() == 1 && static_cast<unsigned char>(token.text[0]) < ' ';
    const std::string found = token.text.empty() ? "end of input"
                              : control          ? fmt::format("the control character {:#04x}",
                                                               static_cast<unsigned>(token.text[0]))
                                                 : "'" + token.text + "'";
    throw InputError(kGoal, token.position, fmt::format("{}, found {}", message, found));
  }
  [[noreturn]] void fail(const std::string& message) const { fail_at(peek(), message); }
  void expect(std::string_view text) {
    if (!accept(text)) fail(fmt::format("expected '{}'", text));
  }

  Predicate parse_or() {
    Predicate goal = parse_and();
    while (accept("or")) {
      goal = [a = std::move(goal), b = parse_and()](const SystemView& v) { return a(v) || b(v); };
    }
    return goal;
  }

  Predicate parse_and() {
    Predicate goal = parse_unary();
    while (accept("and") || accept(",")) {
      goal = [a = std::move(goal), b = parse_unary()](const SystemView& v) { return a(v) && b(v); };
    }
    return goal;
  }

  Predicate parse_unary() {
    if (accept("not")) {
      return [a = parse_unary()](const SystemView& v) { return !a(v); };
    }
    if (accept("(")) {
      Predicate goal = parse_or();
      expect(")");
      return goal;
    }
    const Token subject = consume();
    if (accept(".")) return parse_actor_test(subject);
    const PropertyInfo* entry = find_property(resolver_(subject.text));
    if (entry == nullptr) {
      fail_at(subject,
              "expected a condition such as 'A.owner(7) = B', or a property from "
              "slotlab list properties");
    }
    return [roles = roles_, holds = entry->holds](const SystemView& v) { return holds(*roles, v); };
  }

  Predicate parse_actor_test(const Token& subject) {
    const auto it = std::find(names_.begin(), names_.end(), subject.text);
    const ActorId actor{static_cast<std::uint8_t>(it - names_.begin())};
    if (std::ranges::count(roles_->nodes, actor) > 0) return parse_node_test(actor);
    if (std::ranges::count(roles_->operators, actor) > 0) return parse_operator_test(actor);
    fail_at(subject, "expected the name of a node or of an operator");
  }

  Predicate parse_node_test(ActorId actor) {
    const Token field = consume();
    if (field.text == "owner") return parse_slot_test(actor, &node::DurableState::owner);
    if (field.text == "migrating") return parse_slot_test(actor, &node::DurableState::migrating_to);
    if (field.text == "importing")
      return parse_slot_test(actor, &node::DurableState::importing_from);
    if (field.text == "epoch") return parse_epoch_test(actor);
    if (resolver_(field.text) == "current-epoch") {
      const Comparison expected = parse_comparison();
      return [=](const SystemView& v) {
        return expected.matches(node_state(v, actor).config.current_epoch);
      };
    }
    if (field.text == "role") {
      const std::optional<NodeId> peer = parse_optional_node();
      const bool replica = parse_keyword_value({"master", "replica"}) == 1;
      return make_record_test(actor, peer,
                              [=](const auto& record) { return record.replica == replica; });
    }
    if (field.text == "master") {
      const std::optional<NodeId> peer = parse_optional_node();
      expect("=");
      const NodeId master = parse_node_value();
      return make_record_test(actor, peer,
                              [=](const auto& record) { return record.master == master; });
    }
    if (field.text == "state") {
      const auto expected = static_cast<sim::Status>(
          parse_keyword_value({"up", "paused", "down", "permanently-down"}));
      return [=](const SystemView& v) { return status(v, actor) == expected; };
    }
    if (field.text == "cluster") {
      const std::size_t expected = parse_keyword_value({"ok", "fail"});
      return [=](const SystemView& v) {
        return node_state(v, actor).memory.state_ok == (expected == 0);
      };
    }
    if (field.text == "failed") {
      const NodeId other = parse_node_argument();
      return [=](const SystemView& v) {
        const auto& records = node_state(v, actor).config.nodes;
        const auto record = records.find(other);
        return record != records.end() && record->second.fail;
      };
    }
    if (field.text == "key") {
      expect("(");
      const std::string key = consume().text;
      expect(")");
      const std::optional<std::string> value =
          accept("=") ? std::optional(consume().text) : std::nullopt;
      return [=](const SystemView& v) {
        const auto& keys = node_state(v, actor).keys;
        return std::any_of(keys.begin(), keys.end(), [&](const node::Keys& slot) {
          const auto stored = slot.find(key);
          return stored != slot.end() && (!value || stored->second == *value);
        });
      };
    }
    fail_at(field,
            "expected owner, migrating, importing, epoch, current-epoch, role, master, state, "
            "cluster, failed or key");
  }

  Predicate parse_slot_test(ActorId actor, protocol::SlotMap node::DurableState::*field) {
    expect("(");
    const Token slot = consume();
    const std::uint64_t number = parse_number(slot);
    const auto known = number < protocol::kSlots
                           ? roles_->slots.find_class(static_cast<protocol::Slot>(number))
                           : std::nullopt;
    if (!known) fail_at(slot, "expected a slot used in the scenario");
    expect(")");
    const bool equal = !accept("!=");
    if (equal) expect("=");
    const NodeId expected = parse_node_value();
    return [=, slot_class = *known](const SystemView& v) {
      return ((node_state(v, actor).config.*field)[slot_class] == expected) == equal;
    };
  }

  Predicate parse_epoch_test(ActorId actor) {
    const std::optional<NodeId> peer = parse_optional_node();
    const Comparison expected = parse_comparison();
    return make_record_test(
        actor, peer, [=](const auto& record) { return expected.matches(record.config_epoch); });
  }

  // Applies `test` to the actor's record of `peer`, or of itself by default. The predicate is false
  // if the actor does not know that node.
  template <class Test>
  static Predicate make_record_test(ActorId actor, std::optional<NodeId> peer, Test test) {
    return [=](const SystemView& v) {
      const node::DurableState& config = node_state(v, actor).config;
      const auto record = config.nodes.find(peer.value_or(config.me));
      return record != config.nodes.end() && test(record->second);
    };
  }
  std::optional<NodeId> parse_optional_node() {
    return peek().text == "(" ? std::optional(parse_node_argument()) : std::nullopt;
  }

  Predicate parse_operator_test(ActorId actor) {
    const Token field = consume();
    if (field.text == "state") {
      const auto expected = static_cast<oper::Progress>(
          parse_keyword_value({"running", "done", "aborted", "refused"}));
      return
          [=](const SystemView& v) { return get_operator(v, actor).state().progress == expected; };
    }
    if (field.text == "finished") {
      const Comparison expected = parse_comparison();
      return [=](const SystemView& v) {
        return expected.matches(get_operator(v, actor).state().finished);
      };
    }
    fail_at(field, "expected an operator field: state or finished");
  }

  std::uint64_t parse_number(const Token& token) const {
    const auto value = read_number<std::uint64_t>(token.text);
    if (!value) fail_at(token, "expected a non-negative integer");
    return *value;
  }

  Comparison parse_comparison() {
    static constexpr std::string_view kOperators[] = {"=", "!=", "<", "<=", ">", ">="};
    for (std::size_t i = 0; i < std::size(kOperators); ++i) {
      if (!accept(kOperators[i])) continue;
      return {static_cast<Comparison::Order>(i), parse_number(consume())};
    }
    fail("expected =, !=, <, <=, > or >=");
  }

  std::size_t parse_keyword_value(const std::vector<std::string>& keywords) {
    expect("=");
    const Token word = consume();
    const auto it = std::find(keywords.begin(), keywords.end(), resolver_(word.text));
    if (it == keywords.end()) {
      std::string list;
      for (const std::string& each : keywords) list += (list.empty() ? "" : ", ") + each;
      fail_at(word, "expected one of " + list);
    }
    return static_cast<std::size_t>(it - keywords.begin());
  }

  NodeId parse_node_value() {
    const Token name = consume();
    const NodeId id = roles_->directory.by_name(name.text);
    if (id == protocol::kNoNode && resolver_(name.text) != "none") {
      fail_at(name, "expected a node or 'none'");
    }
    return id;
  }
  NodeId parse_node_argument() {
    expect("(");
    const Token name = peek();
    const NodeId id = parse_node_value();
    if (id == protocol::kNoNode) fail_at(name, "expected a node");
    expect(")");
    return id;
  }

  std::vector<Token> tokens_;
  std::size_t index_ = 0;
  ActorRolesPtr roles_;
  const std::vector<std::string>& names_;
  AliasResolver resolver_;
};

}  // namespace

Predicate parse_goal(std::string_view text, const ActorRolesPtr& roles,
                     const std::vector<std::string>& names, AliasResolver resolver) {
  // The length limit bounds the recursion depth of the parser and of the predicate.
  if (text.size() > kMaxGoalBytes) {
    throw InputError(kGoal, position_at_offset(text, kMaxGoalBytes),
                     fmt::format("longer than {} bytes", kMaxGoalBytes));
  }
  return Parser(text, roles, names, resolver).parse();
}

}  // namespace slotlab::properties

// A recursive-descent parser that compiles a goal expression into a predicate.
#include "models/properties/goal.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <optional>

#include "models/properties/snapshot.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::properties {
namespace {

using node::DurableState;
using protocol::NodeId;
using sim::ActorId;
using sim::Predicate;
using sim::SystemView;

constexpr std::size_t kMaxGoalBytes = 4096;
constexpr const char* kGoalSource = "--goal";  // source name in error messages

struct Token {
  std::string text;  // empty at the end of input
  Position position;
};

bool is_word_char(char c) {
  return is_name_character(c) || c == '\'' || c == ':' || c == '{' || c == '}';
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
      while (pos < text.size() && is_utf8_continuation(text[pos])) ++pos;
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
  std::function<bool(std::uint64_t, std::uint64_t)> relation;
  std::uint64_t value = 0;

  bool matches(std::uint64_t number) const { return relation(number, value); }
};

class Parser {
 public:
  Parser(std::string_view text, ActorRolesPtr roles, const std::vector<std::string>& names,
         const ClusterSnapshot* snapshot)
      : tokens_(tokenize(text)), roles_(std::move(roles)), names_(names), snapshot_(snapshot) {}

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
    throw InputError(kGoalSource, token.position, fmt::format("{}, found {}", message, found));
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
    if (accept("not")) return std::not_fn(parse_unary());
    if (accept("(")) {
      Predicate goal = parse_or();
      expect(")");
      return goal;
    }
    const Token subject = consume();
    if (accept(".")) return parse_actor_test(subject);
    if (subject.text == "owner")
      return make_cluster_test(parse_slot_condition(&DurableState::owner));
    if (subject.text == "slots") return parse_slot_count();
    if (subject.text == "joined") return parse_joined();
    if (subject.text == "left") return parse_left();
    const PropertyInfo* entry = find_property(subject.text);
    if (entry == nullptr || !entry->has_predicate()) {
      fail_at(subject,
              "expected a condition such as 'A.owner(7) = B', or a property from "
              "slotlab list properties");
    }
    if (snapshot_ != nullptr && !is_snapshot_property(*entry)) {
      fail_at(subject, "expected a property of the nodes' views, such as 'views-agree'");
    }
    return [roles = roles_, entry](const SystemView& v) { return entry->is_true(*roles, v); };
  }

  // The predicate is true if a node is live, and the view of every live node satisfies `test`.
  Predicate make_cluster_test(std::function<bool(const DurableState&)> test) const {
    return [roles = roles_, test](const SystemView& v) {
      bool has_live_node = false;
      for (const ActorId actor : roles->nodes) {
        if (!is_live(v, actor)) continue;
        if (!test(node_state(v, actor).config)) return false;
        has_live_node = true;
      }
      return has_live_node;
    };
  }

  Predicate parse_slot_count() {
    const NodeId owner = parse_node_argument();
    const Comparison expected = parse_comparison();
    return make_cluster_test([=, roles = roles_](const DurableState& config) {
      std::uint64_t count = 0;
      for (protocol::SlotClass slot = 0; slot < roles->slots.count(); ++slot) {
        if (config.owner[slot] == owner) count += roles->slots.size(slot);
      }
      return expected.matches(count);
    });
  }

  Predicate parse_joined() {
    const NodeId id = parse_node_argument();
    const bool is_member = contains(roles_->nodes, roles_->directory[id].actor);
    return make_cluster_test([=](const DurableState& config) {
      const auto* record = find_or_null(config.nodes, id);
      return is_member && config.nodes.size() > 1 && record != nullptr && !record->handshake;
    });
  }

  // A hard reset changes a node's ID. In a snapshot, any ID without a node may be its former one.
  Predicate parse_left() {
    const ActorId actor = roles_->directory[parse_node_argument()].actor;
    std::vector<NodeId> ids;
    for (const protocol::Identity& identity : roles_->directory.identities) {
      const bool has_no_node =
          snapshot_ != nullptr && !contains(snapshot_->nodes, identity.name, &NodeSnapshot::name);
      if (identity.actor == actor || has_no_node)
        ids.push_back(roles_->directory.by_id(identity.id));
    }
    return make_cluster_test([ids](const DurableState& config) {
      return std::ranges::none_of(
          ids, [&](NodeId id) { return id != config.me && config.nodes.contains(id); });
    });
  }

  Predicate parse_actor_test(const Token& subject) {
    const auto position = find_index(names_, subject.text);
    const ActorId actor = position ? static_cast<ActorId>(*position) : sim::kNoActor;
    if ((snapshot_ && position) || contains(roles_->nodes, actor)) return parse_node_test(actor);
    if (contains(roles_->operators, actor)) return parse_operator_test(actor);
    fail_at(subject, "expected the name of a node or of an operator");
  }

  Predicate parse_node_test(ActorId actor) {
    const Token field = consume();
    if (field.text == "owner") return parse_slot_test(actor, &DurableState::owner);
    if (field.text == "migrating") return parse_slot_test(actor, &DurableState::migrating_to);
    if (field.text == "importing") return parse_slot_test(actor, &DurableState::importing_from);
    if (field.text == "epoch") return parse_epoch_test(actor);
    if (field.text == "current-epoch") {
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
      const bool is_ok = parse_keyword_value({"ok", "fail"}) == 0;
      return [=](const SystemView& v) { return node_state(v, actor).memory.state_ok == is_ok; };
    }
    if (field.text == "failed") {
      const NodeId other = parse_node_argument();
      return make_record_test(actor, other, [](const auto& record) { return record.fail; });
    }
    if (field.text == "key") return parse_key_test(actor);
    fail_at(field,
            "expected owner, migrating, importing, epoch, current-epoch, role, master, state, "
            "cluster, failed or key");
  }

  Predicate parse_key_test(ActorId actor) {
    expect("(");
    const Token key = consume();
    expect(")");
    if (snapshot_ != nullptr) return make_listed_key_test(actor, key);
    const auto value = accept("=") ? std::optional(consume().text) : std::nullopt;
    return [=](const SystemView& v) {
      return std::ranges::any_of(node_state(v, actor).keys.by_slot(), [&](const node::Keys& slot) {
        const auto stored = slot.find(key.text);
        return stored != slot.end() && (!value || stored->second == *value);
      });
    };
  }

  // A snapshot has the names of the keys in some slots, and no values.
  Predicate make_listed_key_test(ActorId actor, const Token& key) const {
    const auto* node = find_by(snapshot_->nodes, &NodeSnapshot::name, names_[sim::index(actor)]);
    const auto* keys = find_or_null(node->keys, protocol::key_slot(key.text));
    if (!keys && node->status == sim::Status::up) fail_at(key, "expected a key of the scenario");
    const bool is_stored = keys && std::ranges::binary_search(*keys, key.text);
    return [is_stored](const SystemView&) { return is_stored; };
  }

  Predicate parse_slot_test(ActorId actor, protocol::SlotMap DurableState::* field) {
    return [actor, test = parse_slot_condition(field)](const SystemView& v) {
      return test(node_state(v, actor).config);
    };
  }

  // Parses "7" or "0-99".
  std::vector<protocol::SlotClass> parse_slot_classes() {
    const Token token = consume();
    const std::size_t dash = token.text.find('-', 1);
    const std::uint64_t first = parse_number({token.text.substr(0, dash), token.position});
    const std::uint64_t last = dash == std::string::npos
                                   ? first
                                   : parse_number({token.text.substr(dash + 1), token.position});
    if (last < first) fail_at(token, "expected an ascending range of slots");
    std::vector<protocol::SlotClass> classes;
    for (std::uint64_t slot = first; slot <= last;) {
      const auto known = slot < protocol::kSlots
                             ? roles_->slots.find_class(static_cast<protocol::Slot>(slot))
                             : std::nullopt;
      if (!known) fail_at(token, "expected a slot used in the scenario");
      classes.push_back(*known);
      slot = roles_->slots.range(*known).last + 1U;
    }
    return classes;
  }

  // Parses "(SLOTS) = NODE" or "(SLOTS) != NODE", which must be true of every slot.
  std::function<bool(const DurableState&)> parse_slot_condition(
      protocol::SlotMap DurableState::* field) {
    expect("(");
    const std::vector<protocol::SlotClass> slots = parse_slot_classes();
    expect(")");
    const bool equal = !accept("!=");
    if (equal) expect("=");
    const NodeId expected = parse_node_value();
    return [=](const DurableState& config) {
      return std::ranges::all_of(slots, [&](protocol::SlotClass slot) {
        return ((config.*field)[slot] == expected) == equal;
      });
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
      const DurableState& config = node_state(v, actor).config;
      const auto* record = find_or_null(config.nodes, peer.value_or(config.me));
      return record != nullptr && test(*record);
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
    if (accept("=")) return {std::equal_to(), parse_number(consume())};
    if (accept("!=")) return {std::not_equal_to(), parse_number(consume())};
    if (accept("<")) return {std::less(), parse_number(consume())};
    if (accept("<=")) return {std::less_equal(), parse_number(consume())};
    if (accept(">")) return {std::greater(), parse_number(consume())};
    if (accept(">=")) return {std::greater_equal(), parse_number(consume())};
    fail("expected =, !=, <, <=, > or >=");
  }

  std::size_t parse_keyword_value(const std::vector<std::string>& keywords) {
    expect("=");
    const Token word = consume();
    if (const auto index = find_index(keywords, word.text)) return *index;
    fail_at(word, fmt::format("expected one of {}", fmt::join(keywords, ", ")));
  }

  NodeId parse_node_value() {
    const Token name = consume();
    const NodeId id = roles_->directory.by_name(name.text);
    if (id == protocol::kNoNode && name.text != "none") {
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
  const ClusterSnapshot* snapshot_;  // may be null
};

}  // namespace

Predicate parse_goal(std::string_view text, const ActorRolesPtr& roles,
                     const std::vector<std::string>& names, const ClusterSnapshot* snapshot) {
  // The length limit bounds the recursion depth of the parser and of the predicate.
  if (text.size() > kMaxGoalBytes) {
    throw InputError(kGoalSource, position_at_offset(text, kMaxGoalBytes),
                     fmt::format("longer than {} bytes", kMaxGoalBytes));
  }
  return Parser(text, roles, names, snapshot).parse();
}

GoalOperands list_goal_operands(std::string_view text) {
  GoalOperands operands;
  const std::vector<Token> tokens = tokenize(text.substr(0, kMaxGoalBytes));
  for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
    if (tokens[i + 1].text != "(") continue;
    const std::string &function = tokens[i].text, &operand = tokens[i + 2].text;
    if (function == "slots") {
      operands.counts_slots = true;
    } else if (function == "key") {
      operands.keys.push_back(operand);
    } else if (const auto range = protocol::parse_slot_range(operand)) {
      operands.slots.push_back(*range);
    }
  }
  return operands;
}

}  // namespace slotlab::properties

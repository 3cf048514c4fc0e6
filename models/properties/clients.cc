// Compares the values that clients may expect with the values stored on the nodes.
#include "models/properties/clients.h"

#include <algorithm>

#include "models/client/client.h"
#include "models/properties/own_writes.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace slotlab::properties {

namespace {

using client::RegisterValue;
using node::DurableState;
using protocol::kNoNode;
using protocol::SlotClass;

const client::Clients* find_clients(const ActorRoles& roles, const sim::SystemView& view) {
  if (roles.clients == sim::kNoActor) return nullptr;
  const auto* clients = dynamic_cast<const client::Clients*>(&view.actor(roles.clients));
  SIM_ASSERT(clients != nullptr);
  return clients;
}

// A key and the values that are consistent with the client history.
struct KeyExpectation {
  SlotClass slot = 0;
  std::string key;
  std::set<RegisterValue> acceptable;
  bool bad_read = false;
  bool is_final = false;
};

RegisterValue find_stored_value(const sim::SystemView& view, sim::ActorId id,
                                const KeyExpectation& expectation) {
  return find_value(node_state(view, id).keys[expectation.slot], expectation.key);
}

// The history of the clients lacks an operator's write, and so cannot tell which reads are wrong.
void add_own_values(const ActorRoles& roles, const sim::SystemView& view, const OwnWrite& write,
                    KeyExpectation& key) {
  key.bad_read = false;
  if (write.replaces_value) key.acceptable.erase(client::kInitialValue);
  key.acceptable.insert(write.values.begin(), write.values.end());
  for (const sim::ActorId id : roles.nodes) {
    if (write.is_unknown) key.acceptable.insert(find_stored_value(view, id, key));
  }
}

std::vector<KeyExpectation> collect_expectations(const ActorRoles& roles,
                                                 const sim::SystemView& view,
                                                 bool is_final = false) {
  std::vector<KeyExpectation> out;
  const client::Clients* clients = find_clients(roles, view);
  const OwnWrites writes = list_executed_writes(roles, view);
  if (clients == nullptr) {
    for (const auto& [slot, key] : roles.initial_keys) {
      out.push_back({slot, key, {RegisterValue(client::kInitialValue)}, false, is_final});
    }
  } else {
    for (const auto& [key, reg] : clients->state().registers) {
      const auto slot = roles.slots.find_class(protocol::key_slot(key));
      if (!slot) continue;
      const bool ignores_reads = is_final || writes.contains(key);
      out.push_back({*slot, key,
                     ignores_reads ? list_final_values(*clients, key) : reg.possible_values(),
                     reg.has_invalid_read(), is_final});
    }
  }
  for (KeyExpectation& each : out) {
    if (const OwnWrite* write = find_or_null(writes, each.key))
      add_own_values(roles, view, *write, each);
  }
  return out;
}

// Returns true if some node stores an acceptable value. Considers only permanently down nodes if
// `permanently_down` is set, and only the other nodes otherwise.
bool is_stored_on_any(const ActorRoles& roles, const sim::SystemView& view,
                      const KeyExpectation& expectation, bool permanently_down) {
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId id) {
    if ((status(view, id) == sim::Status::permanently_down) != permanently_down) return false;
    const RegisterValue value = find_stored_value(view, id, expectation);
    return value.has_value() && expectation.acceptable.contains(value);
  });
}

// Returns the node that replies to a client which starts at `owner` and follows an ASK redirection,
// or kNoActor. REQUIRES: `owner` claims the slot.
sim::ActorId route_read(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId owner,
                        const DurableState& config, const KeyExpectation& expectation) {
  const protocol::NodeId to = config.migrating_to[expectation.slot];
  if (to == kNoNode || find_stored_value(view, owner, expectation)) return owner;
  const sim::ActorId target = roles.directory[to].actor;
  const DurableState* const other = effective_config(view, target);
  const bool accepts_asking = other && (claims(*other, expectation.slot) ||
                                        other->importing_from[expectation.slot] != kNoNode);
  return accepts_asking ? target : sim::kNoActor;
}

// Returns nullopt if a client can read an acceptable value. Otherwise returns a node that replies
// with another one, or kNoActor.
std::optional<sim::ActorId> find_failed_read(const ActorRoles& roles, const sim::SystemView& view,
                                             const KeyExpectation& expectation) {
  std::optional<sim::ActorId> replier;
  for (const sim::ActorId id : roles.nodes) {
    const DurableState* config = effective_config(view, id);
    if (config == nullptr || !is_master(*config) || !claims(*config, expectation.slot)) continue;
    replier = route_read(roles, view, id, *config, expectation);
    if (expectation.acceptable.contains(replier == sim::kNoActor
                                            ? std::nullopt
                                            : find_stored_value(view, *replier, expectation)))
      return std::nullopt;
  }
  if (replier) return replier;
  // A slot without an owner serves nothing, which slot-has-owner reports. For no-lost-writes it is
  // enough that the data still exists.
  const bool suffices =
      expectation.acceptable.contains(std::nullopt) ||
      (!expectation.is_final && is_stored_on_any(roles, view, expectation, false));
  return suffices ? std::nullopt : std::optional(sim::kNoActor);
}

// Returns true if only permanently down nodes store the acknowledged value. Replication lag or the
// absence of a replica explains such a loss.
bool is_lost_with_node(const ActorRoles& roles, const sim::SystemView& view,
                       const KeyExpectation& expectation) {
  return !is_stored_on_any(roles, view, expectation, false) &&
         is_stored_on_any(roles, view, expectation, true);
}

// Describes the copies of a key on the nodes that are live or can restart.
Violation make_unreadable_key_violation(const ActorRoles& roles, const sim::SystemView& view,
                                        const KeyExpectation& expectation) {
  using enum Violation::Kind;
  Violation current =
      at_slot(roles, expectation.slot, {.property = kNoLostWrites, .key = expectation.key});
  Violation outdated = current;
  for (const sim::ActorId id : roles.nodes) {
    const RegisterValue value = find_stored_value(view, id, expectation);
    if (!value || status(view, id) == sim::Status::permanently_down) continue;
    Violation& copies = expectation.acceptable.contains(value) ? current : outdated;
    copies.nodes.push_back(view.system().name(id));
    copies.values.push_back(*value);
  }
  const bool is_written = !expectation.acceptable.contains(RegisterValue(client::kInitialValue));
  current.kind = is_written ? unreachable_write : unreachable_key;
  if (!current.nodes.empty()) return current;
  outdated.kind = expectation.acceptable.contains(std::nullopt) ? lost_deletion : lost_write;
  if (outdated.nodes.empty()) outdated.kind = lost_key;
  return outdated;
}

std::optional<KeyExpectation> find_unreadable_key(const ActorRoles& roles,
                                                  const sim::SystemView& view) {
  for (KeyExpectation& expectation : collect_expectations(roles, view)) {
    const bool bad = expectation.bad_read || find_failed_read(roles, view, expectation);
    if (bad && !is_lost_with_node(roles, view, expectation)) return std::move(expectation);
  }
  return std::nullopt;
}

bool no_lost_writes(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_unreadable_key(roles, view);
}

bool has_violated_register(const ActorRoles& roles, const sim::SystemView& view) {
  const client::Clients* clients = find_clients(roles, view);
  const auto is_violated = [](const auto& each) { return each.second.is_violated(); };
  return clients != nullptr && std::ranges::any_of(clients->state().registers, is_violated);
}

// Reads no node, since those may be binaries.
std::optional<Violation> find_wrong_reply(const ActorRoles& roles, const sim::SystemView& view) {
  const std::vector<WrongReply> replies =
      list_wrong_replies(roles, view, list_own_writes(roles, view));
  if (replies.empty()) return std::nullopt;
  Violation violation = replies.front().violation;
  violation.found_by.clear();
  return violation;
}

std::optional<Violation> find_lost_write(const ActorRoles& roles, const sim::SystemView& view) {
  const auto lost = find_unreadable_key(roles, view);
  if (!lost) return std::nullopt;
  if (lost->bad_read) return find_wrong_reply(roles, view).value_or(Violation{.key = lost->key});
  return make_unreadable_key_violation(roles, view, *lost);
}

bool linearizable(const ActorRoles& roles, const sim::SystemView& view) {
  return !has_violated_register(roles, view) || !find_wrong_reply(roles, view);
}

// Returns "" unless `actor` holds a client history that is too ambiguous to check exactly.
std::string describe_approximate_history(const sim::Actor& actor) {
  const auto* clients = dynamic_cast<const client::Clients*>(&actor);
  const auto is_exact = [](const auto& each) { return each.second.is_exact(); };
  if (clients == nullptr || std::ranges::all_of(clients->state().registers, is_exact)) return {};
  return "a key's history is too ambiguous to check exactly; write distinct values or use fewer "
         "concurrent deletes";
}

std::optional<Violation> find_excess_redirections(const ActorRoles& roles,
                                                  const sim::SystemView& view) {
  const client::Clients* clients = find_clients(roles, view);
  if (clients == nullptr) return std::nullopt;
  const client::ClientsConfig& spec = clients->spec();
  for (std::size_t i = 0; i < spec.sessions.size(); ++i) {
    const client::SessionState& session = clients->state().sessions[i];
    if (session.peak_redirects > spec.max_redirects) {
      return Violation{.values = {spec.sessions[i].name, std::to_string(spec.max_redirects)}};
    }
    if (spec.max_moved < 255 && session.moved > spec.max_moved) {
      return Violation{.kind = Violation::Kind::too_many_moved,
                       .values = {spec.sessions[i].name, std::to_string(spec.max_moved)}};
    }
  }
  return std::nullopt;
}

std::optional<Violation> find_unfinished_client(const ActorRoles& roles,
                                                const sim::SystemView& view) {
  const client::Clients* clients = find_clients(roles, view);
  for (std::size_t i = 0; clients != nullptr && i < clients->spec().sessions.size(); ++i) {
    if (!clients->is_finished(i)) return Violation{.values = {clients->spec().sessions[i].name}};
  }
  return std::nullopt;
}

bool client_error(const ActorRoles& roles, const sim::SystemView& view) {
  const client::Clients* clients = find_clients(roles, view);
  return clients != nullptr &&
         std::ranges::any_of(clients->state().sessions, [](const client::SessionState& session) {
           return session.errors > 0;
         });
}

bool duplicate_key(const ActorRoles& roles, const sim::SystemView& view) {
  for (const KeyExpectation& expectation : collect_expectations(roles, view)) {
    const auto copies = std::ranges::count_if(roles.nodes, [&](sim::ActorId id) {
      const DurableState* config = effective_config(view, id);
      return config != nullptr && is_master(*config) &&
             find_stored_value(view, id, expectation).has_value();
    });
    if (copies > 1) return true;
  }
  return false;
}

}  // namespace

std::set<RegisterValue> list_final_values(const client::Clients& clients, const std::string& key) {
  const client::Register& history = clients.state().registers.at(key);
  std::set<RegisterValue> values = history.possible_values();
  if (!history.is_violated()) return values;
  for (const client::SessionConfig& session : clients.spec().sessions) {
    for (const client::ProgramItem& item : session.program) {
      for (const client::Args& command : item.commands) {
        const std::vector<std::string> keys = client::extract_keys(command);
        for (std::size_t i = 0; i < keys.size() && !client::is_read(command); ++i) {
          if (keys[i] != key) continue;
          values.insert(command[0] == "DEL" ? std::nullopt : RegisterValue(command[2 + 2 * i]));
        }
      }
    }
  }
  return values;
}

std::vector<KeyStatus> inspect_keys(const ActorRoles& roles, const sim::SystemView& view,
                                    bool is_final) {
  std::vector<KeyStatus> keys;
  for (const KeyExpectation& key : collect_expectations(roles, view, is_final)) {
    KeyStatus& status = keys.emplace_back(KeyStatus{key.slot, key.key, key.acceptable, {}});
    const std::optional<sim::ActorId> replier = find_failed_read(roles, view, key);
    if (!replier) continue;
    status.problem = make_unreadable_key_violation(roles, view, key);
    status.replier = *replier;
    status.is_nil = replier != sim::kNoActor && !find_stored_value(view, *replier, key);
  }
  return keys;
}

std::vector<WrongReply> list_wrong_replies(const ActorRoles& roles, const sim::SystemView& view,
                                           const OwnWrites& writes) {
  std::vector<WrongReply> replies;
  if (!has_violated_register(roles, view)) return replies;
  const client::Clients& clients = *find_clients(roles, view);
  const auto quote = [](const RegisterValue& value) { return value ? "'" + *value + "'" : "nil"; };
  for (const client::WrongReply& reply : clients.state().wrong_replies) {
    const client::Register& history = clients.state().registers.at(reply.key);
    auto valid = history.possible_values();
    if (valid.size() > 1)
      valid.erase(reply.observed);  // It has become valid only since, as by DEL.
    const bool should_be_gone = valid.size() == 1 && valid.contains(std::nullopt);
    Violation violation{
        .property = kLinearizable,
        .kind = should_be_gone ? Violation::Kind::revived_key : Violation::Kind::stale_reply,
        .key = reply.key,
        .values = {clients.spec().sessions[reply.session].name, reply.command,
                   quote(reply.observed), join(map_to_vector(valid, quote), " or ")}};
    if (history.has_invalid_read()) violation.report_as(kNoLostWrites);
    replies.push_back({violation, valid, !reply.observed, reply.node});
  }
  for (const auto& [key, history] : clients.state().registers) {
    if (history.is_violated() &&
        !contains(clients.state().wrong_replies, key, &client::WrongReply::key))
      replies.push_back({{.property = kLinearizable, .key = key}});
  }
  std::erase_if(replies, [&](const WrongReply& each) {
    const OwnWrite* const write = find_or_null(writes, each.violation.key);
    return write != nullptr && write->explains(each.is_nil);
  });
  return replies;
}

std::vector<PropertyInfo> list_client_properties() {
  return {
      {.name = kNoLostWrites,
       .description =
           "No acknowledged write is lost, no read returns an invalid value, and no deleted key "
           "reappears. Data stored only on permanently down nodes is exempt.",
       .backends = kEverywhere,
       .defaults = kToolTest,
       .input = Input::values,
       .scope = Scope::data,
       .projection = encode_slots_and_keys,
       .holds = no_lost_writes,
       .find = find_lost_write,
       .message = "a client that reads a key of the slot does not get its value",
       .describe_approximation = describe_approximate_history},
      {.name = kLinearizable,
       .description = "The client history of each key is linearizable.",
       .backends = kEverywhere,
       .input = Input::actors,
       .scope = Scope::data,
       .projection = encode_slots_and_keys,
       .holds = linearizable,
       .find = find_wrong_reply,
       .describe_approximation = describe_approximate_history},
      {.name = kBoundedRedirects,
       .description = "No client command exceeds the scenario's redirection limits.",
       .backends = kModel | kServerFuzz,
       .input = Input::actors,
       .scope = Scope::history,
       .projection = encode_slots_and_keys,
       .find = find_excess_redirections,
       .message = "client {0} is redirected too often (limit: {1})"},
      {.name = kClientsTerminate,
       .description = "Every client has finished its program.",
       .modality = sim::Modality::eventually_always,
       .backends = kModel | kServerFuzz,
       .input = Input::actors,
       .projection = encode_slots_and_keys,
       .find = find_unfinished_client,
       .message = "{0} has not finished its program"},
      {.name = kClientError,
       .description = "A client command has failed without a result.",
       .modality = sim::Modality::sometimes,
       .backends = kModel | kServerFuzz,
       .input = Input::actors,
       .projection = encode_slots_and_keys,
       .holds = client_error},
      {.name = "duplicate-key",
       .description = "Two masters that are live or can restart store the same key.",
       .modality = sim::Modality::sometimes,
       .projection = encode_slots_and_keys,
       .holds = duplicate_key},
  };
}

}  // namespace slotlab::properties

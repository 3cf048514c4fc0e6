#include "tools/analysis/repair/sessions.h"

#include <fmt/format.h>

#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/evidence/info_text.h"

namespace slotlab::repair {
namespace {

using protocol::Args;
using protocol::Reply;

// Names a command for an error message, without the arguments that can be keys or a password.
std::string name_command(const Args& args) {
  return args.front() == "CLUSTER" ? join_with_spaces(args) : args.front();
}

// Returns an upper bound on the calls of MIGRATE and SETSLOT that `args` adds to INFO commandstats.
// Valkey executes SETSLOT again after it has waited for the replicas. Observed on Valkey 9.1.0.
std::uint64_t count_calls(const Topology& topology, const Member& member, const Args& args) {
  if (args.front() == "MIGRATE") return 1;
  if (args.front() != "CLUSTER" || args[1] != "SETSLOT") return 0;
  const ServerRelease release = parse_release(member.facts.version);
  if (!release.is_at_least(7, 0)) return 0;  // subcommands are not counted separately
  return release.product == "valkey" && !topology.list_replicas(member).empty() ? 2 : 1;
}

bool is_queried_master(const Member& member) {
  return member.replied && !member.line.replica && member.facts.failure.empty();  // no query failed
}

const char* find_change(const protocol::NodeLine& before, const protocol::NodeLine& now) {
  if (now.id != before.id) return "node id";
  if (now.replica != before.replica) return "role";
  if (make_slot_set(now.slots) != make_slot_set(before.slots)) return "set of slots";
  if (now.migrating != before.migrating || now.importing != before.importing)
    return "set of open slots";
  return now.epoch != before.epoch ? "config epoch" : nullptr;  // null: nothing has changed
}

}  // namespace

RepairStop make_reply_stop(const std::string& node, const Args& args, const Reply& reply) {
  const std::string error = reply.is_error() ? reply.text : "unexpected reply";
  constexpr std::string_view kFromTarget = "ERR Target instance replied with error: ";
  constexpr std::string_view kTemporary[] = {"IOERR", "TRYAGAIN",   "CLUSTERDOWN", "LOADING",
                                             "BUSY",  "NOREPLICAS", "UNBLOCKED"};
  std::string_view code = error;
  if (code.starts_with(kFromTarget)) code.remove_prefix(kFromTarget.size());
  code = code.substr(0, code.find(' '));
  return {
      .outcome = code == "MOVED" || code == "ASK" ? RepairOutcome::drift : RepairOutcome::failed,
      .reason = fmt::format("{} on {} failed: {}", name_command(args), node, error),
      .retry = contains(kTemporary, code)};
}

void require_no_flush(const Member& member, const Statistics& now) {
  const Statistics& before = member.facts.statistics;  // INFO commandstats; empty if unknown
  if (before.calls.empty() || now.count_flushes() <= before.count_flushes()) return;
  throw RepairStop{RepairOutcome::keys_lost,
                   "a client has flushed " + member.name + " during the repair"};
}

std::vector<Reply> Sessions::call_all(const std::string& node, const std::vector<Args>& commands,
                                      sim::Duration grace) try {
  Peer& peer = peers_[node];
  const Member& member = topology_.at(node);
  // Only a reply during the diagnosis shows that the password may be sent to this address.
  if (!member.replied) throw RepairStop{.reason = node + " did not reply during the diagnosis"};
  if (!peer.session) peer.session = transport_.connect(member.address);
  for (const Args& args : commands) {
    if (peer.expected_calls) *peer.expected_calls += count_calls(topology_, member, args);
  }
  std::vector<Reply> replies = peer.session->call_all(commands, grace);
  for (Reply& reply : replies) {
    if (reply.is_error()) reply.text = format_server_error(reply.text);
  }
  return replies;
} catch (const cluster::ConnectionError& error) {
  throw RepairStop{
      .reason = fmt::format("no reply from {} to {}: {}", node, name_command(commands.front()),
                            format_server_error(error.what())),
      .retry = true};
}

void Sessions::reconnect_on_next_use() {
  for (auto& [name, peer] : peers_) peer.session.reset();
}

NodeFacts Sessions::read_info(const std::string& node, const std::vector<std::string>& sections) {
  std::vector<Args> commands;  // servers before 7.0 accept only one section
  for (const std::string& section : sections) commands.push_back({"INFO", section});
  NodeFacts facts;
  for (const Reply& reply : call_all(node, commands)) {
    const bool valid = reply.type == Reply::Type::bulk && read_info_text(reply.text, facts);
    if (!valid) throw make_reply_stop(node, {"INFO"}, reply);
  }
  return facts;
}

void Sessions::require_unchanged(const Member& member) try {
  const Reply reply = call(member.name, {"CLUSTER", "NODES"});
  if (reply.type != Reply::Type::bulk)
    throw make_reply_stop(member.name, {"CLUSTER", "NODES"}, reply);
  const protocol::NodesText table = protocol::parse_nodes_text(reply.text, member.name);
  const auto* self = find_first_if(table.nodes, &protocol::NodeLine::myself);
  const char* change = self == nullptr ? "node id" : find_change(member.line, *self);
  if (change == nullptr) return;
  throw RepairStop{RepairOutcome::drift, fmt::format("the {} of {} has changed since the diagnosis",
                                                     change, member.name)};
} catch (const InputError&) {
  throw RepairStop{.reason = "CLUSTER NODES on " + member.name + " failed: malformed reply"};
}

void Sessions::require_masters_unchanged() {
  for (const auto& [name, member] : topology_.members) {
    if (is_queried_master(member)) require_unchanged(member);
  }
}

std::optional<std::uint64_t> Sessions::count_restores(const std::string& node) {
  const Statistics stats = read_info(node, {"commandstats"}).statistics;
  if (stats.calls.empty()) return std::nullopt;
  return stats.count_calls("restore-asking");
}

void Sessions::require_no_other_tool() {
  for (const auto& [name, member] : topology_.members) {
    if (!is_queried_master(member)) continue;
    const Statistics stats = read_info(name, {"commandstats"}).statistics;
    require_no_flush(member, stats);
    const std::uint64_t calls = stats.count_calls("migrate") + stats.count_calls("cluster|setslot");
    std::optional<std::uint64_t>& expected = peers_[name].expected_calls;
    if (expected && calls > *expected) {
      throw RepairStop{RepairOutcome::drift,
                       "another tool is sending MIGRATE or CLUSTER SETSLOT to " + name};
    }
    expected = calls;
  }
}

}  // namespace slotlab::repair

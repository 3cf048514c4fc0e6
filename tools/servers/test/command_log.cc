#include "tools/servers/test/command_log.h"

#include <set>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/scenario/key_writes.h"
#include "sim/base/printable.h"

namespace slotlab::test {
namespace {

constexpr std::size_t kMaxRecordedArgs = 18;
constexpr std::size_t kMaxRecordedBytes = 256;  // per argument
constexpr std::size_t kMinAddressBytes = 11;    // "127.0.0.1:1"; shorter text has no address

using cluster::is_call_of;

// Returns false for commands that are known to change neither the topology nor a key.
bool may_mutate(const protocol::Args& args) {
  static const std::set<std::string> kReadOnlySubcommands = {"count-failure-reports",
                                                             "countkeysinslot",
                                                             "getkeysinslot",
                                                             "getslotmigrations",
                                                             "help",
                                                             "info",
                                                             "keyslot",
                                                             "links",
                                                             "myid",
                                                             "myshardid",
                                                             "nodes",
                                                             "replicas",
                                                             "shards",
                                                             "slaves",
                                                             "slot-stats",
                                                             "slots"};
  for (const char* name : {"CLIENT KILL", "CLIENT PAUSE", "CLIENT UNBLOCK", "CLIENT UNPAUSE"}) {
    if (is_call_of(args, name)) return true;  // it acts on other clients, or on replicas
  }
  if (is_call_of(args, "FUNCTION", 1))
    return !equals_ignore_case(args[1], "DUMP") && !equals_ignore_case(args[1], "LIST");
  if (is_call_of(args, "CLIENT") || is_call_of(args, "CONFIG")) return false;
  if (!is_call_of(args, "CLUSTER"))
    return scenario::classify_write(args).kind != scenario::PlannedWrite::read;
  if (is_call_of(args, "CLUSTER MIGRATION", 1)) return !equals_ignore_case(args[2], "STATUS");
  return args.size() > 1 && !kReadOnlySubcommands.contains(to_lower(args[1]));
}

}  // namespace

bool is_unmodelled_write(const ToolCommand& command) {
  return command.is_unmodelled && (command.is_mutating || command.is("CONFIG"));
}

std::optional<protocol::Slot> find_command_slot(const protocol::Args& args) {
  if (is_call_of(args, "CLUSTER SETSLOT", 1)) return protocol::parse_slot(args[2]);
  // MIGRATE host port key|"" database timeout ... [KEYS key...]
  if (!is_call_of(args, "MIGRATE", 5)) return std::nullopt;
  if (!args[3].empty()) return protocol::key_slot(args[3]);
  for (std::size_t i = 1; i + 1 < args.size(); ++i) {
    if (equals_ignore_case(args[i], "KEYS")) return protocol::key_slot(args[i + 1]);
  }
  return std::nullopt;
}

std::string CommandLog::substitute_names(std::string text) const {
  using Form = protocol::AddressForm;
  if (text.size() < kMinAddressBytes) return text;
  for (const auto form : {Form::with_bus, Form::client, Form::arguments}) {  // IP:PORT@BUS first
    text = protocol::replace_addresses(std::move(text), server_.endpoints(), form);
  }
  return protocol::replace_ids(std::move(text), server_.endpoints());
}

const cluster::Endpoint* CommandLog::find_node(const std::string& host,
                                               const std::string& port) const {
  const auto number = read_number<std::uint16_t>(port);
  return find_first_if(server_.endpoints(), [&](const cluster::Endpoint& node) {
    const bool is_hostname = !host.empty() && host == node.hostname;
    return node.port == number && (host == node.ip || host == "localhost" || is_hostname);
  });
}

const ToolCommand& CommandLog::append(std::size_t node, const protocol::Args& args) {
  ToolCommand command{.node = server_.name(node), .args = {}, .is_mutating = may_mutate(args)};
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (i >= kMaxRecordedArgs || args[i].size() > kMaxRecordedBytes) {
      command.args.emplace_back("...");
      command.is_truncated = true;
      break;
    }
    const auto* peer = i + 1 < args.size() ? find_node(args[i], args[i + 1]) : nullptr;
    command.args.push_back(peer ? peer->name : substitute_names(args[i]));
    if (peer) i += is_call_of(args, "CLUSTER MEET") ? 2U : 1U;  // skip the port and MEET's bus port
  }
  return commands_.emplace_back(std::move(command));
}

void CommandLog::record_reply(const serve::LogEntry& entry) {
  ToolCommand& command = commands_.at(entry.number - 1);
  command.executed = true;
  command.is_unmodelled = entry.is_unmodelled;
  command.has_empty_reply = entry.reply == protocol::to_text(protocol::Reply::array({})) ||
                            entry.reply == protocol::to_text(protocol::Reply::integer(0));
  if (entry.reply.starts_with('-'))
    command.error = printable(substitute_names(entry.reply.substr(1)));
}

}  // namespace slotlab::test

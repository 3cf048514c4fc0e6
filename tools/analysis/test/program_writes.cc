#include "tools/analysis/test/program_writes.h"

#include "models/protocol/key_slot.h"
#include "tools/analysis/test/topology.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::test {

using scenario::KeyWrite;

void ProgramWrites::record_command(const protocol::Args& args) {
  const serve::LogEntry& entry = server_.log().back();
  KeyWrite write = scenario::classify_write(args, connections_[entry.connection]);
  // The scenario's keys must keep their values, so it does not matter if a transaction executes.
  if (scenario::classify_write(args).kind == KeyWrite::plain) {
    std::erase_if(write.keys, [&](const auto& each) {
      return monitor_.history().values.is_scenario_key(each.first);
    });
  }
  monitor_.history().values.record_request(write);
  if (write.kind != KeyWrite::plain) write = {};
  for (const auto& [key, value] : write.keys) check_before_write(key);
  unanswered_[entry.number] = {args, std::move(write)};
}

// A write would hide that the key has been lost since the previous one.
void ProgramWrites::check_before_write(const std::string& key) {
  cluster::Values& values = monitor_.history().values;
  const auto has_key = [&](const auto& entry) { return entry.second.write.keys.contains(key); };
  if (!values.find_register(key) || std::ranges::any_of(unanswered_, has_key)) return;
  const auto members = monitor_.take_members({protocol::key_slot(key)});
  if (!values.find_register(key)->possible_values().contains(std::nullopt))
    values.before_writes.add(cluster::find_missing_key({monitor_.history(), members}, key));
}

void ProgramWrites::record_reply(const serve::LogEntry& entry) {
  if (entry.injected) return;  // The reply is not that of the node.
  const auto request = unanswered_.extract(entry.number);
  if (request.empty()) return;
  const auto& [args, write] = request.mapped();
  const bool is_error = entry.reply.starts_with('-');
  connections_[entry.connection].record_reply(args, is_error);
  if (write.keys.empty() || is_error) return;
  const std::string& node = server_.name(entry.node);
  monitor_.history().record_reply({node, args, protocol::Reply::ok()});  // A fault may undo it.
  record_plain_write(write, node);
}

void ProgramWrites::record_plain_write(const KeyWrite& write, const std::string& node) {
  cluster::Values& values = monitor_.history().values;
  // All keys of a command are in one slot.
  const auto members = monitor_.take_members({protocol::key_slot(write.keys.begin()->first)});
  for (const auto& [key, value] : write.keys) {
    if (!cluster::is_member(node, members)) {
      values.stop_checking(key, write.command + " outside the cluster");
    } else if (!value && count_copies_on_masters(key, members) > 0) {
      values.stop_checking(key, "DEL of one of its copies");
    } else {
      values.edit_register(key) = client::Register(value);
    }
  }
}

void ProgramWrites::record_missing_replies() {
  for (const auto& [number, request] : std::exchange(unanswered_, {})) {
    for (const auto& [key, value] : request.write.keys)
      cluster::record_write(monitor_.history().values.edit_register(key), value,
                            /*reply=*/std::nullopt);
  }
}

}  // namespace slotlab::test

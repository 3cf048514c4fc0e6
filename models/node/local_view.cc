// Converts a NodeState to facts. A node uses the same subject for itself as its peers use for it
// ("config epoch of A"), so that tables can compare the views.
#include "models/node/local_view.h"

#include <fmt/format.h>

#include "models/node/migration/jobs.h"
#include "models/node/ownership/slot_table.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::node {
namespace {

// Collects facts and formats node and slot names.
struct FactWriter {
  const NodeState& state;
  const NodeSettings& settings;
  std::vector<sim::Fact> facts = {};

  std::string name(NodeId id) const { return id == kNoNode ? "none" : settings.directory[id].name; }
  std::string slot(std::size_t c) const {
    return protocol::format_slots(settings.slots, make_set(static_cast<SlotClass>(c)));
  }
  sim::Fact& label(std::string subject, std::string value) {
    return facts.emplace_back(sim::make_labelled_fact(std::move(subject), std::move(value)));
  }
  sim::Fact& phrase(std::string subject, std::string value) {
    return facts.emplace_back(sim::make_phrase_fact(std::move(subject), std::move(value)));
  }
  void plain(std::string text) { facts.push_back(sim::make_flag_fact(std::move(text))); }
};

void write_myself(FactWriter& out) {
  const DurableState& config = out.state.config;
  const NodeRecord& mine = config.nodes.at(config.me);
  out.label("role", mine.replica ? "replica of " + out.name(mine.master) : "master").essential =
      true;
  const std::string epoch = std::to_string(mine.config_epoch);
  out.facts.push_back({.subject = "config epoch of " + out.name(config.me),
                       .value = epoch,
                       .text = "config epoch " + epoch,
                       .authoritative = true});
  out.phrase("current epoch", std::to_string(config.current_epoch));
  if (config.last_vote_epoch != 0) {
    out.phrase("voted in epoch", std::to_string(config.last_vote_epoch)).essential = true;
  }
  out.phrase("cluster state", out.state.memory.state_ok ? "ok" : "fail").essential = true;
}

void write_slots(FactWriter& out) {
  const DurableState& config = out.state.config;
  for (std::size_t i = 0; i < config.owner.size(); ++i) {
    const std::string slot = out.slot(i);
    out.label("owner of " + slot, out.name(config.owner[i])).essential = true;
    out.facts.back().significant = config.owner[i] == config.me;
    if (config.handover) {
      out.label("record version of " + slot,
                std::to_string(config.handover->slots[i].record.version));
    }
    if (out.state.memory.not_claiming.has(static_cast<SlotClass>(i))) {
      out.plain(fmt::format("knows that the owner of {} no longer claims it", slot));
    }
    if (config.migrating_to[i] != kNoNode) {
      out.phrase("migrating " + slot, "to " + out.name(config.migrating_to[i])).essential = true;
      out.facts.back().significant = true;
    }
    if (config.importing_from[i] != kNoNode) {
      out.phrase("importing " + slot, "from " + out.name(config.importing_from[i])).essential =
          true;
      out.facts.back().significant = true;
    }
  }
}

void write_peer(FactWriter& out, NodeId id, const NodeRecord& record) {
  const std::string& name = out.settings.directory[id].name;
  if (record.handshake) {
    out.phrase(name, "in handshake");
    return;
  }
  if (record.replica) {
    const std::string role = "replica of " + out.name(record.master);
    out.facts.push_back(
        {.subject = "role of " + name, .value = role, .text = "knows " + name + " as a " + role});
  }
  out.label("config epoch of " + name, std::to_string(record.config_epoch));
  if (record.fail || record.pfail)
    out.phrase(name, record.fail ? "fail" : "fail?").essential = true;
  if (record.no_addr) out.plain(name + " has no address");
  if (record.no_failover) out.plain(name + " has the nofailover flag");
}

void write_peers(FactWriter& out) {
  const NodeState& state = out.state;
  for (const auto& [id, record] : state.config.nodes) {
    if (id != state.config.me) write_peer(out, id, record);
    const PeerState* peer = find_or_null(state.memory.peers, id);
    if (peer == nullptr) continue;
    std::vector<std::string> reporters;
    for (const NodeId reporter : peer->fail_reports) reporters.push_back(out.name(reporter));
    if (!reporters.empty()) {
      out.phrase(out.name(id) + " reported failed by", join_with_spaces(reporters));
    }
    if (peer->fail_undo_elapsed) out.plain(out.name(id) + " is past the FAIL undo time");
    if (peer->voted_recently) out.plain("recently voted for a replica of " + out.name(id));
  }
  for (const NodeId id : state.memory.blacklist) out.plain(out.name(id) + " forgotten");
}

void write_failover(FactWriter& out) {
  const Election& election = out.state.memory.election;
  if (election.sent) {
    out.label("election", fmt::format("epoch {}, {} votes", election.epoch, election.votes));
  } else if (election.scheduled) {
    out.label("election", election.due ? "due" : "scheduled");
  }
  const ManualFailover& manual = out.state.memory.manual;
  if (!manual.running) return;
  out.label("manual failover", manual.replica != kNoNode ? "paused for " + out.name(manual.replica)
                               : manual.can_start        ? "may start"
                               : manual.offset_known     ? "catching up"
                                                         : "waiting for the master");
}

void write_jobs(FactWriter& out) {
  for (const Job& job : out.state.jobs.list) {
    if (is_finished(job.phase)) continue;
    const std::string direction = job.peer() == kNoNode ? ""
                                  : job.is_import       ? " from " + out.name(job.source)
                                                        : " to " + out.name(job.target);
    out.label(fmt::format("{} of {}{}", job.is_import ? "import" : "export",
                          protocol::format_slots(out.settings.slots, job.slots), direction),
              std::string(state_name(out.settings.migrations, job)))
        .essential = true;
  }
}

void write_data(FactWriter& out) {
  const NodeState& state = out.state;
  const NodeRecord& mine = state.config.nodes.at(state.config.me);
  if (mine.replica && mine.master != kNoNode) {
    const bool follows = state.memory.replicating_from == mine.master && !state.memory.snapshot;
    out.label("replication",
              (follows ? "streaming from " : "not yet synced from ") + out.name(mine.master));
  }
  for (std::size_t i = 0; i < state.keys.size(); ++i) {
    if (state.keys[i].empty()) continue;
    const auto names = map_to_vector(state.keys[i], &Keys::value_type::first);
    out.label("keys of " + out.slot(i), join_with_spaces(names)).essential = true;
  }
  if (state.memory.migration) {
    const Migration& migration = *state.memory.migration;
    out.label("blocked in MIGRATE to " + migration.address,
              format_count(migration.keys.size(), "key") + " awaiting a reply");
    out.facts.back().significant = true;
  }
  for (const auto& [key, expiry] : state.expires) {
    out.phrase("key " + key, expiry.expired ? "has expired" : "will expire");
  }
  if (!state.memory.waits.empty()) out.plain("waiting for replicas: WAIT");
  for (const PendingSetslot& pending : state.memory.pending) {
    out.plain("waiting for replicas: " + join_with_spaces(pending.args));
  }
}

}  // namespace

std::vector<sim::Fact> local_view(const NodeState& state, const NodeSettings& settings) {
  FactWriter out{state, settings};
  write_myself(out);
  if (settings.mixed_versions) out.label("version", settings.dialect.name);
  write_slots(out);
  write_peers(out);
  write_failover(out);
  write_jobs(out);
  write_data(out);
  return std::move(out.facts);
}

}  // namespace slotlab::node

#include "tools/servers/campaign/script_generator.h"

#include <fmt/format.h>

#include <set>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/script.h"
#include "models/scenario/server_options.h"
#include "tools/cluster/run/sampling.h"
#include "tools/servers/run/run.h"

namespace slotlab::fuzz {
namespace {

using run::has_atomic_migration, run::kSeedsPerGroup, run::sample, sim::sample_duration;

using scenario::StepAction;
using Shard = std::vector<std::string>;  // node names, the master first

// The hash tags of the slots that have keys and migrate: 3300, 3168, 7365 and 15495.
const std::vector<std::string> kHashTags = {"b", "f", "c", "a"};
constexpr const char* kEmptyMaster = "X";            // a member without slots
constexpr const char* kForeignMaster = "Y";          // forms a separate cluster
constexpr const char* kSilentAddress = "192.0.2.1";  // RFC 5737; exists only in the simulation

// Whether `--cluster reshard` can migrate atomically.
// SOURCE: valkey-io/valkey#2755 and redis/redis#15338.
bool has_atomic_reshard(const cluster::ServerBinary& binary) {
  if (binary.cli_path.empty()) return false;
  return binary.product == "valkey" ? binary.is_at_least(9, 1) : binary.is_at_least(8, 10);
}

scenario::NodeSpec make_master(std::size_t index, std::size_t count, protocol::Epoch epoch) {
  const protocol::SlotRange range{
      static_cast<protocol::Slot>(protocol::kSlots * index / count),
      static_cast<protocol::Slot>(protocol::kSlots * (index + 1) / count - 1)};
  scenario::NodeSpec node;
  node.name.value = std::string(1, static_cast<char>('A' + index));
  node.epoch = Sourced<protocol::Epoch>{epoch};
  node.slots.push_back({range});
  for (const std::string& tag : kHashTags) {
    const protocol::Slot slot = protocol::key_slot(tag);
    if (slot < range.first || slot > range.last) continue;
    node.keys.push_back({{slot}, {{"{" + tag + "}1"}, {"{" + tag + "}2"}}});
  }
  return node;
}

// sample() picks uniformly, so each list of choices repeats a value according to its weight.
std::vector<scenario::NodeSpec> generate_nodes(sim::Random& random) {
  const auto masters = sample<std::size_t>(random, {1, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4});
  const auto replica_counts =
      sample<std::vector<unsigned>>(random, {{0}, {1}, {1}, {1}, {0, 1, 1, 2}});
  std::vector<protocol::Epoch> epochs;
  for (std::size_t i = 1; i <= masters; ++i) epochs.push_back(i);
  std::vector<scenario::NodeSpec> nodes;
  for (std::size_t i = 0; i < masters; ++i) {
    const scenario::NodeSpec master = make_master(i, masters, sample(random, epochs));
    std::erase(epochs, master.epoch->value);
    nodes.push_back(master);
    // Later masters of a large cluster get no replicas, because each node makes a run slower.
    const unsigned replicas = nodes.size() > 5 ? 0 : sample(random, replica_counts);
    for (unsigned number = 1; number <= replicas; ++number) {
      nodes.emplace_back().name.value = master.name.value + std::to_string(number);
      nodes.back().replica_of = master.name;
    }
  }
  if (random.bernoulli(1, masters == 1 ? 2 : 4)) {
    nodes.emplace_back().name.value = kEmptyMaster;
    nodes.back().epoch = Sourced<protocol::Epoch>{0};
  }
  // A replica has its own config epoch after --cluster create, and epoch 0 after add-node.
  if (random.bernoulli(2, 3)) scenario::assign_replica_epochs(nodes);
  for (scenario::NodeSpec& node : nodes) {
    if (!node.epoch) node.epoch = Sourced<protocol::Epoch>{0};
  }
  if (masters > 1 && random.bernoulli(1, 8)) {
    nodes.emplace_back().name.value = kForeignMaster;
    nodes.back().joined = false;
    nodes.back().epoch = Sourced<protocol::Epoch>{20};  // above the members' initial epochs
  }
  return nodes;
}

// Tracks the owners and roles that the steps would produce if they all succeeded, in order to aim
// later steps at the nodes that are likely to be busy.
class ScriptGenerator {
 public:
  ScriptGenerator(const scenario::Scenario& scenario, const cluster::ServerBinary& binary,
                  sim::Random random)
      : scenario_(scenario), binary_(binary), random_(random) {
    for (const scenario::NodeSpec& node : scenario.nodes) {
      if (!node.joined) continue;
      if (!node.replica_of) shards_.emplace_back();
      shards_.back().push_back(node.name.value);
      for (const auto& keys : node.keys) owners_[keys.slot.value] = shards_.size() - 1;
    }
    const std::uint64_t tag_count = random_.between(1, 3);
    while (tags_.size() < tag_count) append_if_absent(tags_, sample(random_, kHashTags));
    source_ = owners_.at(protocol::key_slot(tags_.front()));
    destination_ = sample_other_shard(source_);
    moving_node_ = sample_node();
  }

  scenario::Script generate() {
    const std::vector<Maker> makers = sample_makers();
    const std::uint64_t long_waits_in_8 = random_.between(1, 4);
    scenario::Script script;
    if (scenario_.node(kForeignMaster) != nullptr) {  // let both clusters claim slot 0
      script.steps.push_back(
          {make_send({kForeignMaster}, {"CLUSTER", "ADDSLOTS", oper::slot_arg(0)})});
    }
    for (std::uint64_t left = random_.between(8, 40); left > 0; --left) {
      const sim::Duration wait = sample_wait(long_waits_in_8);
      const StepAction action = (this->*sample(random_, makers))();  // calls a random make_*()
      const bool is_optional = std::holds_alternative<scenario::SendAction>(action) ||
                               std::holds_alternative<scenario::MigrateAction>(action) ||
                               std::holds_alternative<scenario::CliAction>(action);
      script.steps.push_back({action, wait, /*background=*/true, is_optional});
    }
    add_permanent_crash(script, contains(makers, &ScriptGenerator::make_failover));
    return script;
  }

 private:
  using Maker = StepAction (ScriptGenerator::*)();

  // Sometimes crashes one node permanently, but only if the cluster should survive that: either a
  // majority remains for a failover, or the node is a replica and no FAILOVER changes its role.
  void add_permanent_crash(scenario::Script& script, bool has_failovers) {
    const Shard& shard = sample_shard();
    if (shard.size() == 1 || !random_.bernoulli(1, 8) || has_changed_members_) return;
    const bool has_quorum = shards_.size() - (scenario_.node(kEmptyMaster) ? 1 : 0) >= 3;
    if (!has_quorum && has_failovers) return;
    const sim::Fault crash{.actor = has_quorum ? sample(random_, shard) : shard.back()};
    script.steps.push_back(
        {scenario::FaultAction{crash}, sample_fault_duration(), /*background=*/true});
  }

  // Returns the enabled kinds of operation. A kind is repeated according to its weight.
  std::vector<Maker> sample_makers() {
    const bool has_replicas =
        std::ranges::any_of(shards_, [](const Shard& shard) { return shard.size() > 1; });
    // Without migrations, a script concentrates on role changes under faults.
    const bool can_migrate = shards_.size() > 1 && !(has_replicas && random_.bernoulli(1, 3));
    const bool is_atomic = can_migrate && has_atomic_migration(binary_) && random_.bernoulli(3, 4);
    const bool has_cli = !binary_.cli_path.empty();
    const auto runs_default_binary = [](const auto& node) { return node.binary.value.empty(); };
    const bool has_atomic_cli =
        has_atomic_reshard(binary_) && std::ranges::all_of(scenario_.nodes, runs_default_binary);
    // Without persistence, most restarts only show the documented loss of all keys.
    const bool persists = scenario_.servers.has_aof();
    std::vector<Maker> makers;
    // Enables a kind in `percent` of the scripts, with a weight from half to all of `max_weight`.
    const auto add = [&](Maker maker, bool is_possible, unsigned percent, unsigned max_weight) {
      if (!is_possible || !random_.bernoulli(percent, 100)) return;
      makers.insert(makers.end(), random_.between((max_weight + 1) / 2, max_weight), maker);
    };
    while (makers.empty()) {
      add(&ScriptGenerator::make_atomic_migration, is_atomic, 100, 6);
      add(&ScriptGenerator::make_atomic_reshard, is_atomic && has_atomic_cli, 30, 2);
      add(&ScriptGenerator::make_cancel, is_atomic, 50, 3);
      add(&ScriptGenerator::make_migration, can_migrate, is_atomic ? 15 : 90, 4);
      add(&ScriptGenerator::make_partial_migration, can_migrate, is_atomic ? 5 : 30, 2);
      add(&ScriptGenerator::make_fix, has_cli, 10, 1);
      add(&ScriptGenerator::make_failover, has_replicas, can_migrate ? 60 : 90, 4);
      add(&ScriptGenerator::make_restart, true, persists ? 40 : 10, 2);
      add(&ScriptGenerator::make_new_address, true, persists ? 20 : 5, 1);
      add(&ScriptGenerator::make_address_reuse, scenario_.node(kForeignMaster) != nullptr, 70, 2);
      add(&ScriptGenerator::make_new_identity, has_replicas, 6, 1);
      add(&ScriptGenerator::make_partition, true, can_migrate ? 40 : 70, 2);
      add(&ScriptGenerator::make_slowdown, true, can_migrate ? 25 : 50, 2);
      add(&ScriptGenerator::make_tcp_reset, true, 20, 2);
      add(&ScriptGenerator::make_membership_change, true, can_migrate ? 15 : 30, 2);
      add(&ScriptGenerator::make_command, true, 20, 2);
      add(&ScriptGenerator::make_workload, true, can_migrate ? 50 : 20, 2);
    }
    return makers;
  }

  // Waits as long as a retry (`long_waits_in_8` times in 8), a cron tick, or a few round trips.
  sim::Duration sample_wait(std::uint64_t long_waits_in_8) {
    if (random_.bernoulli(long_waits_in_8, 8))
      return sample_duration(random_, sim::milliseconds(100), sim::seconds(2));
    if (random_.bernoulli(1, 3))
      return sample_duration(random_, sim::milliseconds(3), sim::milliseconds(100));
    return sim::microseconds(50 * random_.between(1, 70));
  }
  sim::Duration sample_fault_duration() {
    const sim::Duration timeout = sim::milliseconds(scenario_.servers.node_timeout_ms);
    if (random_.bernoulli(3, 4)) return sample_duration(random_, sim::milliseconds(10), timeout);
    return sample_duration(random_, timeout, sim::seconds(12));
  }
  std::size_t sample_other_shard(std::size_t shard) {
    if (shards_.size() == 1) return shard;
    return (shard + random_.between(1, shards_.size() - 1)) % shards_.size();
  }
  // Prefers the source and the destination of the latest migration.
  Shard& sample_shard() {
    if (random_.bernoulli(1, 4)) return shards_[random_.below(shards_.size())];
    return shards_[random_.bernoulli(1, 2) ? source_ : destination_];
  }
  std::string sample_node() {
    const Shard& shard = sample_shard();
    return random_.bernoulli(1, 2) ? shard.front() : sample(random_, shard);
  }
  static StepAction make_send(std::vector<std::string> nodes, std::vector<oper::CommandArg> args) {
    return scenario::SendAction{std::move(nodes),
                                *oper::make_command_step("", std::move(args)).send};
  }

  scenario::MigrateAction sample_migration() {
    const protocol::Slot slot = protocol::key_slot(sample(random_, tags_));
    // Sometimes retry the previous destination, because that migration may have failed.
    const bool retries = owners_[slot] == destination_ && !random_.bernoulli(3, 4);
    if (!retries) {
      source_ = owners_[slot];
      owners_[slot] = destination_ = sample_other_shard(source_);
    }
    return {.slots = {slot, slot}, .to = shards_[destination_].front()};
  }
  StepAction make_migration() { return sample_migration(); }
  StepAction make_partial_migration() {
    scenario::MigrateAction migrate = sample_migration();
    migrate.last_step = static_cast<std::uint8_t>(random_.between(1, 5));  // of the 6 steps
    return migrate;
  }
  StepAction make_atomic_migration() {
    scenario::MigrateAction migrate = sample_migration();
    migrate.atomic = true;
    if (random_.bernoulli(1, 8)) ++migrate.slots.last;  // overlaps other migrations only in part
    return migrate;
  }
  // reshard moves the source's lowest slots, so the count must extend to the slot that has keys.
  StepAction make_atomic_reshard() {
    const scenario::MigrateAction migrate = sample_migration();
    const std::string& source = shards_[source_].front();
    const auto& slots = scenario_.node(source)->slots;
    const int count = slots.empty() ? 1 : migrate.slots.first + 1 - slots.front().value.first;
    scenario::CliAction cli{{"reshard", source, "--cluster-from", "<" + source + ".id>",
                             "--cluster-to", "<" + migrate.to + ".id>", "--cluster-slots",
                             std::to_string(std::max(count, 1))}};
    if (binary_.product == "valkey") cli.args.emplace_back("--cluster-use-atomic-slot-migration");
    return cli;
  }
  StepAction make_cancel() {
    if (binary_.product == "valkey") {
      return make_send(sample_shard(), {"CLUSTER", "CANCELSLOTMIGRATIONS"});
    }
    return make_send(sample_shard(), {"CLUSTER", "MIGRATION", "CANCEL", "ALL"});
  }
  // Avoids a node that was reset or has lost its disk, and so knows no other node. `fix` would make
  // it a second cluster by assigning all slots one by one, which takes as long as 200 runs.
  StepAction make_fix() {
    const std::string node = sample_node();
    if (reset_nodes_.contains(node)) return make_command();
    return scenario::CliAction{{"fix", node}};
  }

  // Sends FAILOVER to two nodes of a shard, since either may be the master by now and reject it.
  StepAction make_failover() {
    Shard* shard = &sample_shard();
    while (shard->size() == 1) shard = &sample_shard();
    std::vector<oper::CommandArg> args = {"CLUSTER", "FAILOVER"};
    if (random_.bernoulli(1, 3)) args.emplace_back(random_.bernoulli(1, 2) ? "FORCE" : "TAKEOVER");
    std::ranges::rotate(*shard, shard->begin() + 1);  // the first replica becomes the master
    return make_send({shard->back(), shard->front()}, args);
  }

  scenario::FaultAction sample_restart(const std::string& node) {
    const std::uint64_t way = random_.below(6);  // 0: power loss, 1 to 3: crash, 4 and 5: SIGTERM
    return {
        {.actor = node, .power_loss = way == 0}, sample_fault_duration(), /*is_graceful=*/way >= 4};
  }
  StepAction make_restart() { return sample_restart(sample_node()); }
  // Only one member changes its address: two that do so at once may never find each other again.
  StepAction make_new_address() {
    scenario::FaultAction restart = sample_restart(moving_node_);
    restart.address = scenario::kNewAddress;
    return restart;
  }
  StepAction make_address_reuse() {
    if (random_.bernoulli(1, 2)) return make_new_address();
    scenario::FaultAction restart = sample_restart(kForeignMaster);
    restart.address = moving_node_;  // the foreign master takes that node's first address
    return restart;
  }
  // Restarts a node without its files, once per script. A later membership change may re-add it.
  StepAction make_new_identity() {
    if (std::exchange(has_lost_disk_, true)) return make_tcp_reset();
    const Shard* shard = &sample_shard();
    while (shard->size() == 1) shard = &sample_shard();
    has_changed_members_ = true;
    removed_ = shard->back();
    reset_nodes_.insert(removed_);
    scenario::FaultAction restart = sample_restart(removed_);
    restart.deleted_files = scenario::DeletedFiles::all;
    return restart;
  }
  sim::Fault sample_network_fault(sim::FaultKind kind) {
    sim::Fault fault{.kind = kind, .actor = sample_node(), .peer = sample_node()};
    if (fault.peer == fault.actor) fault.peer.clear();  // stands for all peers
    fault.one_way = kind != sim::FaultKind::reset && random_.bernoulli(1, 4);
    return fault;
  }
  StepAction make_partition() {
    return scenario::FaultAction{sample_network_fault(sim::FaultKind::partition),
                                 sample_fault_duration()};
  }
  StepAction make_slowdown() {
    sim::Fault fault{.kind = sim::FaultKind::pause, .actor = sample_node()};
    if (random_.bernoulli(1, 2)) {
      fault = sample_network_fault(sim::FaultKind::delay);
      fault.delay = sample_duration(random_, sim::milliseconds(1), sim::milliseconds(500));
    }
    return scenario::FaultAction{fault, sample_fault_duration()};
  }
  StepAction make_tcp_reset() {
    return scenario::FaultAction{sample_network_fault(sim::FaultKind::reset)};
  }

  // If the chosen node owns slots, the server refuses REPLICATE and redis-cli refuses del-node.
  StepAction make_membership_change() {
    has_changed_members_ = true;
    const std::string node = sample_shard().back();
    const std::string peer = sample(random_, shards_).front();
    if (!removed_.empty() && random_.bernoulli(2, 3)) {
      return make_send({std::exchange(removed_, "")}, {"CLUSTER", "MEET", oper::address_arg(peer)});
    }
    if (random_.bernoulli(1, 3)) {
      return make_send({node}, {"CLUSTER", "MEET", kSilentAddress, "7000"});
    }
    if (binary_.cli_path.empty() || random_.bernoulli(1, 2)) {
      return make_send({node}, {"CLUSTER", "REPLICATE", oper::id_arg(peer)});
    }
    removed_ = node;
    reset_nodes_.insert(node);
    return scenario::CliAction{{"del-node", peer, "<" + node + ".id>"}};
  }

  StepAction make_command() {
    using Args = std::vector<oper::CommandArg>;
    if (random_.bernoulli(1, 2)) {
      return make_send(scenario_.node_names(),
                       {"CLUSTER", sample<const char*>(random_, {"SHARDS", "SLOTS", "LINKS"})});
    }
    const std::string node = sample_node();
    const std::vector<Args> commands = {Args{"CLUSTER", "BUMPEPOCH"}, Args{"BGSAVE"},
                                        Args{"BGREWRITEAOF"},
                                        Args{"CLIENT", "PAUSE", "300", "WRITE"}};
    return make_send({node}, sample(random_, commands));
  }

  StepAction make_workload() {
    scenario::WorkloadAction workload{
        .tags = tags_, .duration = sample_duration(random_, sim::milliseconds(5), sim::seconds(3))};
    while (workload.types.empty()) {
      for (std::size_t type = 0; type < scenario::kDataTypeNames.size(); ++type) {
        if (random_.bernoulli(1, 3))
          workload.types.push_back(static_cast<scenario::DataType>(type));
      }
    }
    return workload;
  }

  const scenario::Scenario& scenario_;
  const cluster::ServerBinary& binary_;
  sim::Random random_;
  std::vector<Shard> shards_;
  std::map<protocol::Slot, std::size_t> owners_;  // indices into shards_
  std::size_t source_ = 0, destination_ = 0;      // the shards of the latest migration
  std::vector<std::string> tags_;                 // the subset of kHashTags that this script uses
  std::string removed_;      // a node that has left the cluster and may be added again, or ""
  std::string moving_node_;  // the only member whose address changes
  std::set<std::string> reset_nodes_;  // the nodes that del-node has reset, or that lost their disk
  bool has_changed_members_ = false, has_lost_disk_ = false;
};

}  // namespace

scenario::Scenario generate_script(std::uint64_t seed, const cluster::ServerBinaries& binaries) {
  const cluster::ServerBinary& binary = binaries.at("");  // the default binary
  sim::Random random = sim::Random(seed / kSeedsPerGroup).stream("topology");
  scenario::Scenario scenario;
  scenario.title = fmt::format("Generated from seed {}", seed);
  scenario.dialects.push_back({binary.dialect});
  scenario.nodes = generate_nodes(random);
  // Short timeouts make runs cheap: most of the CPU time is spent on idle servers.
  scenario.servers.node_timeout_ms = sample<std::uint32_t>(random, {2000, 2000, 3000, 6000});
  scenario.servers.options.push_back({{scenario::kSyncDelayOption}, "0"});
  scenario.servers.persistence =
      random.bernoulli(1, 2) ? scenario::Persistence::aof : scenario::Persistence::none;
  scenario.servers.require_full_coverage = random.bernoulli(1, 2);
  scenario.servers.allow_replica_migration = random.bernoulli(3, 4);
  if (random.bernoulli(1, 3)) {
    // Few keys then take as long to transfer as a large data set does.
    const sim::Duration delay =
        sample_duration(random, sim::milliseconds(1), sim::milliseconds(100));
    scenario.servers.options.push_back({{"rdb-key-save-delay"}, std::to_string(delay.us)});
  }
  for (scenario::NodeSpec& node : scenario.nodes) {
    const auto choice = static_cast<std::ptrdiff_t>(random.below(binaries.size()));
    node.binary.value = std::next(binaries.begin(), choice)->first;
  }
  scenario::separate_unjoined_nodes(scenario);  // keeps kForeignMaster out of the members' views
  scenario.script = std::make_shared<const scenario::Script>(
      ScriptGenerator(scenario, binary, sim::Random(seed).stream("script")).generate());
  // These are the checks that the scenario gets when it is loaded from a file.
  scenario::add_default_script_checks(scenario);
  scenario::add_check(scenario, sim::Modality::always, properties::kNoLostWrites);
  return scenario;
}

}  // namespace slotlab::fuzz

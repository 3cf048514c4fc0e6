// Runs repair_cluster() on server binaries under the scheduler, with a writer and one fault at one
// of its commands, and then runs it again. SLOTLAB_SERVER selects the binary, SLOTLAB_STRIDE=N
// runs every Nth case, and SLOTLAB_CASE="pause of B at command 7" runs one and prints its logs.
// That value may also be a shell pattern, such as "* of [AB] at *".
//
// Replicas are in sync when the fault occurs. Asynchronous replication therefore excuses only the
// writes that the affected master acknowledges afterwards. Any other loss must be one of the
// remaining risks in docs/reference/diagnose.md.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fnmatch.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "models/properties/violation_text.h"
#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "models/scenario/load.h"
#include "sim/os/pinned_workers.h"
#include "tests/live/backend_transport.h"
#include "tools/analysis/repair/executor.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::repair {
namespace repair_faults_test {

using cluster::ProcessCluster;
using protocol::Args;
using protocol::Reply;
using sim::FaultKind;
using sim::milliseconds;
using sim::seconds;

constexpr const char* kScenario = R"(
title: Three shards
cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
)";
// Of the hash tag {bl}. A search for hidden keys finds it in its first transaction.
constexpr const char* kSlot = "98";
constexpr int kInitialKeys = 5;

std::string make_key(int number) { return fmt::format("{{bl}}{}", number); }

enum class Breakage { half_moved, stranded, released_early };

struct FaultCase {
  FaultKind kind = FaultKind::abort;
  std::string node = {};  // empty: the connection of the command
  bool lasting = false;   // long enough for a failover; otherwise a node restarts at once
  bool power_loss = false;
  std::string name = {};
};

std::vector<FaultCase> list_faults() {
  std::vector<FaultCase> faults = {{.kind = FaultKind::abort, .name = "abort"},
                                   {.kind = FaultKind::drop_reply, .name = "lost reply"},
                                   {.kind = FaultKind::reset, .name = "lost command"}};
  for (const std::string node : {"A", "B", "C", "A1", "B1", "C1"}) {
    faults.insert(faults.end(), {{FaultKind::crash, node, false, false, "restart of " + node},
                                 {FaultKind::crash, node, false, true, "power loss of " + node},
                                 {FaultKind::crash, node, true, false, "crash of " + node},
                                 {FaultKind::pause, node, true, false, "pause of " + node},
                                 {FaultKind::partition, node, true, false, "partition of " + node},
                                 {FaultKind::delay, node, true, false, "delay of " + node},
                                 {FaultKind::reset, node, false, false, "reset of " + node}});
  }
  return faults;
}

struct Write {
  std::string key, token, node;
  bool after_fault = false;
};

// Appends a unique token to a key with each write, and follows redirections.
class Writer {
 public:
  explicit Writer(ProcessCluster& cluster) : cluster_(&cluster) {}

  // Also creates two new keys.
  void write(bool after_fault) {
    const std::string key = make_key(count_ % (kInitialKeys + 2));
    const std::string token = fmt::format("<{}>", count_);
    std::string node = count_++ % 2 == 0 ? "A" : "C";
    bool asking = false;
    for (int hop = 0; hop < 4 && (!asking || call(node, {"ASKING"})); ++hop) {
      const std::optional<Reply> reply = call(node, {"APPEND", key, token});
      if (reply && !reply->is_error()) acknowledged.push_back({key, token, node, after_fault});
      asking = reply && reply->text.starts_with("ASK ");
      if (!reply || (!asking && !reply->text.starts_with("MOVED "))) return;
      for (const cluster::Endpoint& endpoint : cluster_->endpoints()) {
        if (reply->text.ends_with(endpoint.address())) node = endpoint.name;
      }
    }
  }

  std::vector<Write> acknowledged;

 private:
  std::optional<Reply> call(const std::string& node, const Args& args) {
    const cluster::CallId id = cluster_->send_async(node, args, 1);
    if (!cluster_->advance(milliseconds(20), [&] { return cluster_->poll(id).complete; }))
      cluster_->disconnect(node, 1);
    return cluster_->poll(id).reply;
  }

  ProcessCluster* cluster_;
  int count_ = 0;
};

// The repair without a fault. Other runs receive its replies up to their fault, and continue from
// its snapshot of the servers.
struct ReferenceRun {
  struct Call {
    Args first_command;
    std::vector<Reply> replies;
  };
  struct Checkpoint {
    std::shared_ptr<const ProcessCluster::SavedState> cluster;
    Writer writer;
  };
  std::vector<Call> calls;
  std::vector<Checkpoint> checkpoints;  // before each command of a plan
  VerificationCache cache;
};

// One repair with a fault, and the repair that follows it.
class FaultRun final : public Transport, public RepairObserver {
 public:
  FaultRun(ProcessCluster& cluster, const Writer& writer, ReferenceRun& reference,
           bool starts_stranded)
      : cluster_(cluster),
        writer_(writer),
        reference_(reference),
        starts_stranded_(starts_stranded),
        backend_(make_backend_transport(cluster, milliseconds(500))) {
    options_.probe.seeds = {{"127.0.0.1", 7003}, {"127.0.0.1", 7001}};
    options_.plan = {.migrate = {.batch = 4, .timeout_ms = 400}, .cache = &reference.cache};
    options_.max_wait = seconds(3);
    options_.max_retries = 1;
  }

  void record_reference() {
    EXPECT_EQ(repair_cluster(*this, options_, *this).outcome, RepairOutcome::verified);
    EXPECT_FALSE(classify_losses().starts_with("a known risk, lost"));
  }

  // Returns the worst loss.
  std::string run(const FaultCase& fault, std::size_t position) {
    fault_ = fault;
    position_ = position;
    try {
      repair_cluster(*this, options_, *this,
                     {.on_warning = [&](const std::string&) { executing_ = false; }});
    } catch (const Aborted&) {
    }
    executing_ = false;
    EXPECT_TRUE(injected_);
    if (fault.lasting) {
      while (cluster_.now() < injected_at_ + seconds(4)) wait(milliseconds(500));
      inject(/*recovery=*/true);
    }
    if (!fault.node.empty()) {
      for (int i = 0; i < 7; ++i) wait(milliseconds(500));
    }
    options_.max_wait = seconds(15);
    const RepairResult result = repair_cluster(*this, options_, *this);
    EXPECT_EQ(result.outcome, RepairOutcome::verified) << describe_result(result);
    for (const auto& failure : cluster_.failures())
      ADD_FAILURE() << failure.node << ": " << failure.summary;
    return classify_losses();
  }

  void print_logs() const {
    fmt::print("{}", journal_);
    for (const cluster::Endpoint& node : cluster_.endpoints())
      fmt::print("log of {}:\n{}", node.name, cluster_.log(node.name));
  }

  std::unique_ptr<Session> connect(const Address& address) override {
    return std::make_unique<FaultySession>(*this, address);
  }
  void wait(sim::Duration time) override {
    if (is_replaying()) return;
    write();
    cluster_.advance(time);
  }
  bool confirm(const Assessment&) override { return true; }
  void save(const KeyBackup& copy) override { saved_ += copy.payload; }
  void on_plan_start(const Assessment& assessment) override {
    executing_ = true;
    dialect_ = assessment.evidence.dialect;
  }
  void on_plan_end(std::size_t) override { executing_ = false; }
  void on_command(const oper::Request& request) override {
    std::string text = request.node;
    for (const oper::CommandArg& arg : request.args) text += " " + arg.text;
    record(text);
  }
  void on_reply(const std::string& reply) override { record(reply); }

 private:
  struct Aborted {};

  class FaultySession final : public Session {
   public:
    FaultySession(FaultRun& run, const Address& address)
        : run_(run),
          session_(run.backend_->connect(address)),
          node_(run.cluster_.endpoints().at(address.port - 7001u).name),
          predates_fault_(!run.injected_) {}

    std::vector<Reply> call_all(const std::vector<Args>& commands, sim::Duration grace) override {
      const bool hit = run_.before_command();
      if (run_.is_replaying()) return run_.replay(commands);
      const FaultCase& fault = run_.fault_;
      if (hit && fault.kind == FaultKind::abort) throw Aborted{};
      if (hit && fault.kind == FaultKind::drop_reply) session_->call_all(commands, grace);
      // Unlike a socket, a connection of the backend would be reopened.
      const bool crashed = run_.injected_ && predates_fault_ && fault.kind == FaultKind::crash &&
                           fault.node == node_;
      if (crashed || (hit && fault.node.empty())) throw cluster::ConnectionError("closed");
      std::vector<Reply> replies = session_->call_all(commands, grace);
      if (!run_.position_) run_.reference_.calls.push_back({commands.front(), replies});
      return replies;
    }

   private:
    FaultRun& run_;
    std::unique_ptr<Session> session_;
    std::string node_;
    bool predates_fault_;
  };

  static std::string describe_result(const RepairResult& result) {
    std::string text = result.reason;
    for (const Finding& finding : result.last.diagnosis.findings) text += "\n" + finding.problem;
    for (const Repair& each : result.last.plans.repairs) text += "\n" + each.no_plan_reason;
    for (const UnmetCondition& unmet : result.last.diagnosis.unhealthy) text += "\n" + unmet.fact;
    return text;
  }

  void write() { writer_.write(injected_); }
  void record(const std::string& text) {
    journal_ += fmt::format("{} ms: {}\n", injected_ ? cluster_.now().us / 1000 : 0, text);
  }

  bool is_replaying() const { return position_ && !injected_; }
  const std::vector<Reply>& replay(const std::vector<Args>& commands) {
    const ReferenceRun::Call& call = reference_.calls.at(replayed_++);
    EXPECT_EQ(commands.front(), call.first_command);
    return call.replies;
  }

  // Returns true if the fault was injected now.
  bool before_command() {
    if (!executing_) return false;
    if (!is_replaying()) write();
    if (!position_) reference_.checkpoints.push_back({cluster_.save(), writer_});
    if (!is_replaying() || commands_++ != position_) return false;
    const ReferenceRun::Checkpoint& checkpoint = reference_.checkpoints.at(*position_);
    cluster_.restore(*checkpoint.cluster);
    writer_ = checkpoint.writer;
    cluster_.advance(milliseconds(5));  // replication
    injected_ = true;
    injected_at_ = cluster_.now();
    if (!fault_.node.empty()) inject(/*recovery=*/false);
    if (fault_.kind == FaultKind::crash && !fault_.lasting) inject(/*recovery=*/true);
    return true;
  }

  // A network fault affects the links to all other nodes.
  void inject(bool recovery) {
    record(recovery ? "recovery" : fault_.name);
    sim::Fault fault{.kind = fault_.kind,
                     .actor = fault_.node,
                     .recovery = recovery,
                     .power_loss = fault_.power_loss && !recovery};
    if (fault.kind == FaultKind::crash || fault.kind == FaultKind::pause)
      return cluster_.inject(fault);
    if (fault.kind == FaultKind::delay) fault.delay = milliseconds(250);
    for (const cluster::Endpoint& peer : cluster_.endpoints()) {
      fault.peer = peer.name;
      if (peer.name != fault.actor) cluster_.inject(fault);
    }
  }

  // Checks the final state, and returns the concatenated values.
  std::string read_values() {
    const properties::ClusterSnapshot snapshot = cluster_.snapshot();
    for (const char* property : {"slot-has-owner", "views-agree"}) {
      const auto result = properties::evaluate_property(property, snapshot);
      EXPECT_EQ(result.verdict, sim::Verdict::holds)
          << format_violation(result.violation) << result.unknown;
    }
    Args mget = {"MGET"};
    for (int i = 0; i < kInitialKeys + 2; ++i) mget.push_back(make_key(i));
    for (const cluster::Endpoint& node : cluster_.endpoints()) {
      const std::optional<Reply> reply = cluster_.send(node.name, mget);
      if (reply && !reply->is_error()) return oper::flatten_reply(*reply);
    }
    ADD_FAILURE() << "no node serves the slot";
    return "";
  }

  // Returns the documented risk that explains the loss, or "".
  std::string find_documented_risk(bool saved) const {
    const bool stalled = fault_.kind == FaultKind::pause || fault_.kind == FaultKind::partition;
    const bool crashed = fault_.kind == FaultKind::crash;
    const bool source = fault_.node == "A", target = fault_.node == "B";
    const bool returned = cluster_.snapshot_node("B1").view->myself().replica;
    const bool valkey = dialect_.starts_with("valkey");
    const bool deletes_foreign_keys =
        !protocol::find_dialect(dialect_)->has(protocol::Rule::foreign_keys_mark_importing);
    const bool restarted = fault_.power_loss || (starts_stranded_ && crashed && !fault_.lasting);
    const std::pair<const char*, bool> risks[] = {
        {"can create second copies",
         saved && (starts_stranded_ || (source && (stalled || crashed)))},
        {"its epoch bump can undo the failover", !valkey && target && stalled && returned},
        {"deletes the keys of slots that a node neither owns nor imports",
         deletes_foreign_keys && target && restarted},
        {"A failover or restart deletes",
         valkey && target && starts_stranded_ && (stalled || crashed)}};
    for (const auto& [text, applies] : risks) {
      if (applies) return text;
    }
    return "";
  }

  std::string classify_losses() {
    const std::string values = read_values();
    std::string outcome = "no loss";
    for (const Write& write : writer_.acknowledged) {
      if (values.find(write.token) != values.npos) continue;
      if (write.after_fault && write.node == fault_.node && fault_.lasting &&
          fault_.kind != FaultKind::delay) {
        outcome = std::min<std::string>(outcome, "asynchronous replication");
        continue;
      }
      const bool saved = saved_.find(write.token) != saved_.npos;
      const std::string risk = find_documented_risk(saved);
      if (risk.empty()) {
        ADD_FAILURE() << "lost " << write.token << " of " << write.key << ", acknowledged by "
                      << write.node << (write.after_fault ? " after the fault" : "")
                      << (saved ? ", but saved" : "");
        return "UNDOCUMENTED LOSS";
      }
      outcome =
          std::min(outcome, (saved ? "a known risk, saved: " : "a known risk, lost: ") + risk);
    }
    return outcome;
  }

  ProcessCluster& cluster_;
  Writer writer_;
  ReferenceRun& reference_;
  bool starts_stranded_;
  std::unique_ptr<Transport> backend_;
  RepairOptions options_;
  FaultCase fault_;
  std::optional<std::size_t> position_;  // of the fault; unset in the reference run
  std::size_t commands_ = 0, replayed_ = 0;
  bool executing_ = false, injected_ = false;
  sim::Instant injected_at_;
  std::string saved_, dialect_, journal_;
};

// The slot moves from A to B. Unless all keys have moved, one is a duplicate.
void break_slot(ProcessCluster& cluster, Breakage breakage) {
  const auto send = [&](const char* node, const Args& args) {
    ASSERT_EQ(cluster.send(node, args), Reply::ok());
  };
  send("B", {"CLUSTER", "SETSLOT", kSlot, "IMPORTING", cluster.initial_id("A")});
  send("A", {"CLUSTER", "SETSLOT", kSlot, "MIGRATING", cluster.initial_id("B")});
  for (int i = 0; i < (breakage == Breakage::released_early ? kInitialKeys : 2); ++i) {
    send("A", {"MIGRATE", "127.0.0.1", "7002", make_key(i), "0", "1000"});
  }
  if (breakage == Breakage::released_early) {
    return send("A", {"CLUSTER", "SETSLOT", kSlot, "NODE", cluster.initial_id("B")});
  }
  send("A", {"MIGRATE", "127.0.0.1", "7002", make_key(2), "0", "1000", "COPY"});
  if (breakage != Breakage::stranded) return;
  for (const char* node : {"A", "B"}) send(node, {"CLUSTER", "SETSLOT", kSlot, "STABLE"});
}

// Runs every `stride`th pair of command and fault.
void sweep(Breakage breakage, int stride) {
  const char* const server = std::getenv("SLOTLAB_SERVER");
  ProcessCluster cluster(
      scenario::load_text(kScenario, "shards.yaml"),
      {.binaries = {{"", cluster::identify_server(server ? server : "redis-server")}},
       .config = {{"cluster-node-timeout", "1500"}, {"rdbcompression", "no"}}});
  Writer writer(cluster);
  for (int i = 0; i < kInitialKeys; ++i) writer.write(false);
  ASSERT_EQ(std::ssize(writer.acknowledged), kInitialKeys);
  break_slot(cluster, breakage);
  cluster.advance(seconds(2));
  ReferenceRun reference;
  const bool stranded = breakage == Breakage::stranded;
  FaultRun(cluster, writer, reference, stranded).record_reference();
  const std::size_t commands = reference.checkpoints.size();
  // Valkey assigns a released slot by itself.
  ASSERT_TRUE(commands > 0 ||
              (breakage == Breakage::released_early && cluster.binary("A").product == "valkey"));
  const char* const selected = std::getenv("SLOTLAB_CASE");
  std::map<std::string, int> outcomes;
  int number = 0;
  for (std::size_t position = 0; position < commands; ++position) {
    for (const FaultCase& fault : list_faults()) {
      const std::string name = fmt::format("{} at command {}", fault.name, position + 1);
      if (selected && fnmatch(selected, name.c_str(), FNM_EXTMATCH) != 0) continue;
      if (number++ % stride != 0) continue;
      SCOPED_TRACE(name);
      FaultRun run(cluster, writer, reference, stranded);
      const std::string outcome = run.run(fault, position);
      ++outcomes[outcome];
      if (outcome.starts_with("a known risk, lost")) fmt::print("{}: {}\n", name, outcome);
      if (selected && name == selected) run.print_logs();
    }
    fmt::print("up to command {} of {}, {} model checks: {}\n", position + 1, commands,
               reference.cache.entries.size(), outcomes);
    std::fflush(stdout);
  }
}

void run_sweep(Breakage breakage, int stride) {
  if (const char* const chosen = std::getenv("SLOTLAB_STRIDE")) stride = std::atoi(chosen);
  os::run_pinned_workers(1, [&](unsigned) { sweep(breakage, stride); });
}

TEST(SampledFaults, HalfMoved) { run_sweep(Breakage::half_moved, 137); }
TEST(AllFaults, HalfMoved) { run_sweep(Breakage::half_moved, 1); }
TEST(AllFaults, Stranded) { run_sweep(Breakage::stranded, 1); }
TEST(AllFaults, ReleasedEarly) { run_sweep(Breakage::released_early, 1); }

}  // namespace repair_faults_test
}  // namespace slotlab::repair

// The course of one timed run, for a plot over virtual time. All times count from its start.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "tools/check/timed/shard_census.h"
#include "tools/cluster/cause/history.h"
#include "tools/cluster/run/traffic.h"

namespace slotlab::timed {

struct RunPlot {
  struct Bin {  // It starts where the previous one ends.
    sim::Duration end;
    std::array<std::uint64_t, 3> commands = {};  // by run::CommandResult
  };
  struct Mark {
    sim::Duration time;
    std::string kind, text;  // "fault", "failover" or "lost-write"
  };
  // A slot moves in milliseconds, and a failover takes many seconds. If the start of the run would
  // be too short to see, the time up to here has finer bins, and needs a scale of its own.
  sim::Duration scale_break = {};
  std::vector<Bin> bins = {};
  std::vector<std::pair<sim::Duration, std::uint64_t>> moved_slots = {};  // each new number
  std::vector<Mark> marks = {};
};

// Returns the number of slots that a master of another shard than at the start claims. A master
// that is down counts until it is replaced.
std::uint64_t count_moved_slots(const run::RunContext& context, bool has_ended = true);

// Finds the reasons for what binaries do in a run. The nodes of the model state their own.
class ReasonObserver {
 public:
  virtual ~ReasonObserver() = default;
  virtual void update() = 0;  // after each event
  virtual void record_request(const std::string& node, const protocol::Args& args) = 0;
  virtual void record_reply(const cluster::Exchange& exchange) = 0;
  virtual void record_write(const std::string& node, const std::string& key,
                            const std::string& element) = 0;
  virtual void record_fault(const sim::Fault& fault) = 0;
  virtual cause::ReasonLog make_history(const properties::Violation& violation) = 0;
};

// Samples the moved slots if the request has a plot. That is costly on binaries, so there it
// samples only after a reply or a failover.
class PlotContext final : public run::RunContext {
 public:
  using RunContext::RunContext;
  void update_reasons() override;
  // These two are filled only if the request records the run.
  const std::vector<std::pair<sim::Duration, sim::Fault>>& injections() const {
    return injections_;
  }
  const std::vector<RunPlot::Mark>& failovers() const { return plot_.marks; }

  // `duration` is that of the procedure. REQUIRES: the run has ended, and has been recorded.
  RunPlot make_plot(const run::Traffic& traffic, sim::Duration duration,
                    const std::vector<std::string>& lost_writes) const;

  std::unique_ptr<ReasonObserver> observer;  // may be null
  std::optional<ShardCensus> census;

 private:
  void on_request(const std::string& node, const protocol::Args& args) override {
    if (observer) observer->record_request(node, args);
    if (census) census->record_request(node, args);
  }
  void on_reply(const cluster::Exchange& exchange) override {
    if (observer) observer->record_reply(exchange);
    sample_slots();
  }
  void on_write(const std::string& node, const std::string& key,
                const std::string& element) override {
    if (observer) observer->record_write(node, key, element);
  }
  void before_crash(const std::string& node) override {
    if (census) census->record_crash(node);
  }
  void on_injection(const sim::Fault& fault) override {
    if (observer) observer->record_fault(fault);
    if (!request.records) return;
    // On the model, an injection takes a moment. The trace has its start.
    const sim::Duration length = cluster.now() - *events().back().at;
    injections_.emplace_back(sim::Duration{elapsed().us - length.us}, fault);
  }
  void sample_slots();
  bool is_model() const { return request.ordinary->is_model; }

  RunPlot plot_;
  std::vector<std::pair<sim::Duration, sim::Fault>> injections_;
  sim::Duration next_sample_ = {};
};

}  // namespace slotlab::timed

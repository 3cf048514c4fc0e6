// The course of one timed run, for a plot over virtual time. All times count from its start.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "tools/cluster/run/traffic.h"

namespace slotlab::frequency {

struct RunPlot {
  struct Bin {  // It starts where the previous one ends.
    sim::Duration end;
    std::array<std::uint64_t, 3> commands = {};  // by run::CommandResult
  };
  struct Mark {
    sim::Duration time;
    std::string kind, text;  // "fault", "failover", "lost-write" or "cause"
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

// Samples the moved slots if the request has a plot. That is costly on binaries, so there it
// samples only after a reply or a failover.
class PlotContext final : public run::RunContext {
 public:
  using RunContext::RunContext;
  void update_reasons() override;

  // `duration` is that of the procedure. REQUIRES: the run has ended, and has been recorded.
  RunPlot make_plot(const run::Traffic& traffic, sim::Duration duration,
                    const std::vector<std::string>& lost_writes) const;

 private:
  void on_reply(const cluster::Exchange&) override { sample_slots(); }
  void sample_slots();
  bool is_model() const { return request.ordinary->is_model; }

  RunPlot plot_;
  sim::Duration next_sample_ = {};
};

}  // namespace slotlab::frequency

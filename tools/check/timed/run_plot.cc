#include "tools/check/timed/run_plot.h"

#include <algorithm>

#include "models/scenario/involvement.h"

namespace slotlab::timed {
namespace {

// Appends bins up to `end`, each wide enough for several commands at this interval.
void add_bins(sim::Duration end, std::uint64_t max_count, std::uint64_t interval_us,
              std::vector<RunPlot::Bin>& bins) {
  const std::uint64_t start = bins.empty() ? 0 : bins.back().end.us, length = end.us - start;
  const auto count = std::clamp<std::uint64_t>(length / (4 * interval_us), 1, max_count);
  for (std::uint64_t i = 1; i <= count; ++i) bins.push_back({{start + length * i / count}});
}

// Counts the commands of a sample in the bins in which they were due. The last was due at `time`.
// The loop goes back in time from there, and `due` counts all commands from its bin on.
void spread_sample(const run::CommandSample& sample, sim::Duration time, std::uint64_t interval_us,
                   std::vector<RunPlot::Bin>& bins) {
  auto bin = std::ranges::lower_bound(bins, time, {}, &RunPlot::Bin::end);
  for (std::uint64_t done = 0;; --bin) {
    const std::uint64_t due =
        bin == bins.begin()
            ? sample.commands
            : std::min(sample.commands, (time.us - bin[-1].end.us) / interval_us + 1);
    bin->commands.at(static_cast<std::size_t>(sample.result)) += due - std::exchange(done, due);
    if (done == sample.commands) return;
  }
}

// Where one simulated command counts for many, a bin would show the chance of a few commands.
// Joins such bins until each has enough of them, but not across a fault or a failover.
std::vector<RunPlot::Bin> join_sparse_bins(const RunPlot& plot,
                                           const std::vector<run::CommandSample>& samples,
                                           sim::Instant start) {
  constexpr std::ptrdiff_t kMinSamples = 30;
  const auto count_samples = [&](sim::Duration from, sim::Duration to) {
    return std::ranges::count_if(
        samples, [&](auto& each) { return from < each.time - start && each.time - start <= to; });
  };
  std::set<sim::Duration> ends = {sim::Duration{}, plot.scale_break, plot.bins.back().end};
  for (const RunPlot::Mark& mark : plot.marks) {
    if (mark.kind != "lost-write") ends.insert(mark.time);
  }
  for (const RunPlot::Bin& bin : plot.bins) {
    const auto next = ends.lower_bound(bin.end);
    if (*next != bin.end && count_samples(*std::prev(next), bin.end) >= kMinSamples &&
        count_samples(bin.end, *next) >= kMinSamples)
      ends.insert(bin.end);
  }
  if (ends.size() > 1) ends.erase(ends.begin());
  return map_to_vector(ends, [](sim::Duration end) { return RunPlot::Bin{end}; });
}

}  // namespace

std::uint64_t count_moved_slots(const run::RunContext& context, bool has_ended) {
  protocol::SlotRanges unmoved = protocol::kEverySlot;
  for (const scenario::NodeSpec& spec : context.scenario.nodes) {
    const std::string& name = spec.name.value;
    if (!context.is_up(name) &&
        contains(context.monitor.history().failovers(), name, &cluster::Failover::master))
      continue;
    const properties::NodeSnapshot node =
        has_ended ? context.cluster.snapshot_node(name) : context.cluster.peek_node(name);
    if (!node.view) continue;
    for (const scenario::NodeSpec& source : context.scenario.nodes) {
      if (source.slots.empty() || source.name.value == find_initial_shard(context.scenario, name))
        continue;
      const auto initial = map_to_vector(source.slots, &Sourced<protocol::SlotRange>::value);
      unmoved =
          subtract_ranges(std::move(unmoved), intersect_ranges(initial, node.view->myself().slots));
    }
  }
  return protocol::kSlots - count_slots(unmoved);
}

void PlotContext::update_reasons() {
  if (!request.records) return;
  if (observer) observer->update();
  const std::vector<cluster::Failover>& failovers = monitor.history().failovers();
  for (const cluster::Failover& each : std::span(failovers).subspan(plot_.marks.size())) {
    plot_.marks.push_back({elapsed(), "failover", each.successor + " replaces " + each.master});
    next_sample_ = {};
  }
  if (is_model() || next_sample_.us == 0) sample_slots();
}

void PlotContext::sample_slots() {
  if (elapsed() < next_sample_ || !request.ordinary->has_plot) return;
  // The interval is 1 % of the time so far, and 5 % on binaries, which are slow to ask. The model
  // is sampled at each call during its first 100 ms. A `next_sample_` of 0 means "at once".
  const bool is_early = is_model() && elapsed() < sim::milliseconds(100);
  next_sample_.us = is_early ? 0 : 1 + elapsed().us + elapsed().us / (is_model() ? 100 : 20);
  const std::uint64_t moved = count_moved_slots(*this, /*has_ended=*/false);
  if (plot_.moved_slots.empty() || plot_.moved_slots.back().second != moved)
    plot_.moved_slots.emplace_back(elapsed(), moved);
}

RunPlot PlotContext::make_plot(const run::Traffic& traffic, sim::Duration duration,
                               const std::vector<std::string>& lost_writes) const {
  const sim::Instant start{cluster.now().us - elapsed().us};
  RunPlot plot = plot_;
  std::optional<sim::Duration> first_fault;
  for (const sim::TraceEvent& event : events()) {
    using enum sim::EventKind;
    const bool is_injected_command =
        event.id.kind == command && event.id.actor == run::kFaultCaller;
    if (event.id.kind != control && event.id.kind != abort && !is_injected_command) continue;
    plot.marks.push_back({*event.at - start, "fault", event.label});
    if (!first_fault) first_fault = *event.at - start;
  }
  for (const std::string& key : lost_writes) {
    if (const sim::TraceEvent* write = traffic.find_write(key))
      plot.marks.push_back({*write->at - start, "lost-write", write->label});
  }
  const std::vector<run::CommandSample>& samples = traffic.report().samples;
  sim::Duration end = request.ordinary->traffic == 0 ? elapsed() : duration;
  for (const run::CommandSample& each : samples) end = std::max(end, each.time - start);
  for (const RunPlot::Mark& each : plot.marks) end = std::max(end, each.time);
  plot.moved_slots.emplace_back(end, count_moved_slots(*this));

  // An early fault would be squeezed against the axis, so the time up to it gets a scale of its
  // own. That includes the rest of the procedure if it ends soon afterwards, and a margin of a
  // quarter.
  constexpr std::uint64_t kBinsToFault = 40, kBinsToBreak = 12, kBinsToEnd = 60;
  const auto is_short = [&](sim::Duration time) { return time.us > 0 && time.us < end.us / 6; };
  const sim::Duration fault = first_fault.value_or(duration), work = std::max(fault, duration);
  const std::uint64_t interval_us = sim::seconds(1).us / std::max(1u, request.ordinary->traffic);
  add_bins(fault, kBinsToFault, interval_us, plot.bins);
  if (is_short(fault)) {
    plot.scale_break.us = (is_short(work) && work.us < 20 * fault.us ? work : fault).us * 5 / 4;
    add_bins(plot.scale_break, kBinsToBreak, interval_us, plot.bins);
  }
  add_bins(end, kBinsToEnd, interval_us, plot.bins);
  plot.bins = join_sparse_bins(plot, samples, start);
  for (const run::CommandSample& each : samples)
    spread_sample(each, each.time - start, interval_us, plot.bins);
  return plot;
}

}  // namespace slotlab::timed

#include "models/scenario/timing.h"

#include "models/scenario/load_parts.h"
#include "models/scenario/script.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/random/random.h"
#include "sim/time/time_text.h"

namespace slotlab::scenario {
namespace {

// Indexed by Delay.
// SOURCE: docs/reference/results.md, "Ordinary conditions", has the source of each value.
constexpr std::array<TimeRange, kDelayNames.size()> kDefaultDelays = {{
    {sim::microseconds(50), sim::microseconds(250)},     // latency
    {sim::microseconds(30), sim::microseconds(30)},      // command
    {sim::microseconds(10), sim::microseconds(10)},      // key
    {sim::microseconds(280), sim::microseconds(390)},    // config-write
    {sim::microseconds(330), sim::microseconds(520)},    // config-fsync
    {sim::microseconds(10), sim::microseconds(20)},      // socket-write
    {sim::microseconds(1300), sim::microseconds(1300)},  // reconnect
    {sim::microseconds(2), sim::microseconds(2)},        // snapshot-key
    {sim::milliseconds(100), sim::seconds(30)},          // restart
    {sim::seconds(1), sim::seconds(30)},                 // pause
    {sim::seconds(1), sim::seconds(30)},                 // partition
    {sim::milliseconds(1), sim::milliseconds(1)},        // after-last-step
}};

TimeRange read_time_range(const Value& value) {
  const char* const expected = "a time from 1us to 3600s, or a range such as 1ms-2ms";
  const std::string text = value.text(expected);
  const std::vector<std::string_view> ends = split(text, '-');
  const auto min = sim::parse_duration(ends.front()), max = sim::parse_duration(ends.back());
  if (ends.size() > 2 || !min || !max || min->us == 0 || *min > *max || *max > kMaxScriptDuration)
    value.expected(expected);
  return {*min, *max};
}

}  // namespace

std::string format_time_range(TimeRange range) {
  return sim::to_text(range.min) + (range.min == range.max ? "" : "-" + sim::to_text(range.max));
}

TimeRange TimingSpec::get(Delay delay) const {
  return find_or_default(stated, delay, kDefaultDelays.at(static_cast<std::size_t>(delay)));
}

KeyTimes TimingSpec::sample_key_times(std::string_view key, std::uint64_t seed,
                                      sim::Draws* draws) const {
  const bool is_small = !traffic_prefix.empty() && key.starts_with(traffic_prefix);
  const auto [min, max] = is_small ? TimingSpec().get(Delay::key) : get(Delay::key);
  const std::uint64_t us =
      min == max
          ? min.us
          : sim::Random(seed).stream(key).recorded_in(draws, "key times").between(min.us, max.us);
  // SOURCE: the CPU times of Redis 8.8.0 for a hash of 1.5 million fields.
  const std::uint64_t dump = us * 35 / 100, removal = us * 22 / 100;
  return {{dump}, {us - dump - removal}, {removal}};
}

TimingSpec read_timing(const MapReader& top) {
  TimingSpec timing;
  std::vector<std::string> keys = {"keys", "batch", "traffic"};
  keys.insert(keys.end(), kDelayNames.begin(), kDelayNames.end());
  const MapReader map = top.find_or_empty("timed-runs").map(keys).with_defaults("timed-runs");
  map.read_number("keys", 1, kMaxKeys, timing.keys);
  map.read_number("traffic", 0, kMaxTraffic, timing.traffic);
  map.read_number("batch", 1, 1000, timing.batch);
  if (const auto batch =
          timing.keys ? map.find("batch", std::to_string(oper::kDefaultBatch)) : std::nullopt)
    timing.batch = static_cast<std::uint16_t>(batch->number(1, 1000));
  if (const auto rate =
          top.find("check") ? std::nullopt : map.find("traffic", std::to_string(kDefaultTraffic)))
    timing.traffic = static_cast<std::uint32_t>(rate->number(0, kMaxTraffic));
  for (std::size_t i = 0; i < kDelayNames.size(); ++i) {
    if (const auto range = map.find(kDelayNames[i], format_time_range(kDefaultDelays[i])))
      timing.stated[static_cast<Delay>(i)] = read_time_range(*range);
  }
  return timing;
}

}  // namespace slotlab::scenario

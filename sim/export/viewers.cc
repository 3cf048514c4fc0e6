// Runs for ShiViz (vector clocks), Mermaid (sequence diagrams) and the Chrome tracing format that
// Perfetto opens.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/export/annotated_run.h"
#include "sim/export/escape.h"

namespace slotlab::sim {

namespace {

// ShiViz wants names without blanks.
std::string host(const std::string& name) {
  std::string out = name;
  std::replace(out.begin(), out.end(), ' ', '_');
  return out;
}

using Clock = std::vector<std::uint64_t>;  // by actor

class VectorClocks {
 public:
  explicit VectorClocks(const AnnotatedRun& run)
      : run_(run), clocks_(run.actors.size(), Clock(run.actors.size(), 0)) {}

  std::string log() {
    for (std::size_t i = 0; i < run_.events.size(); ++i) {
      const AnnotatedEvent& event = run_.events[i];
      if (event.call) {
        line(*event.from, "calls " + run_.actors[event.actor] + ": " + event.description);
        merge(event.actor, clocks_[*event.from]);
      } else if (event.sent_by) {
        merge(event.actor, after_[*event.sent_by]);
      }
      line(event.actor, event.label);
      after_.push_back(clocks_[event.actor]);
    }
    return std::move(text_);
  }

 private:
  void merge(std::size_t actor, const Clock& other) {
    for (std::size_t i = 0; i < other.size(); ++i) {
      clocks_[actor][i] = std::max(clocks_[actor][i], other[i]);
    }
  }
  void line(std::size_t actor, const std::string& what) {
    ++clocks_[actor][actor];
    std::vector<std::string> parts;
    for (std::size_t i = 0; i < run_.actors.size(); ++i) {
      if (clocks_[actor][i] > 0) {
        parts.push_back(fmt::format("{}: {}", quote_json(host(run_.actors[i])), clocks_[actor][i]));
      }
    }
    text_ += fmt::format("{} {{{}}}\n{}\n", host(run_.actors[actor]), fmt::join(parts, ", "), what);
  }

  const AnnotatedRun& run_;
  std::vector<Clock> clocks_;  // by actor
  std::vector<Clock> after_;   // by event: its actor's clock
  std::string text_;
};

}  // namespace

// With the parser expression (?<host>\S*) (?<clock>{.*})\n(?<event>.*), which is ShiViz's default.
std::string to_shiviz(const AnnotatedRun& run) { return VectorClocks(run).log(); }

std::string to_mermaid(const AnnotatedRun& run, const std::string& title) {
  std::string text = fmt::format("---\ntitle: {}\n---\nsequenceDiagram\n", quote_json(title));
  std::vector<std::uint8_t> used(run.actors.size(), 0);
  for (const AnnotatedEvent& event : run.events) {
    used[event.actor] = 1;
    if (event.from) used[*event.from] = 1;
  }
  for (std::size_t i = 0; i < run.actors.size(); ++i) {
    if (used[i] != 0) {
      text += fmt::format("  participant p{} as {}\n", i, escape_mermaid(run.actors[i]));
    }
  }
  for (std::size_t i = 0; i < run.events.size(); ++i) {
    const AnnotatedEvent& event = run.events[i];
    const std::string description = escape_mermaid(fmt::format("{}. {}", i + 1, event.description));
    if (event.from) {
      text += fmt::format("  p{}{}p{}: {}\n", *event.from, event.call ? "->>" : "-)", event.actor,
                          description);
    } else {
      text += fmt::format("  Note over p{}: {}\n", event.actor, description);
    }
    for (const Fact& fact : event.gained) {
      const auto at = std::find(run.actors.begin(), run.actors.end(), fact.actor);
      text += fmt::format("  Note right of p{}: {}\n", at - run.actors.begin(),
                          escape_mermaid(fact.text));
    }
  }
  return text;
}

std::string to_perfetto(const AnnotatedRun& run, const std::string& title) {
  std::vector<std::string> lines;
  lines.push_back(
      fmt::format(R"({{"name":"process_name","ph":"M","pid":1,"tid":0,"args":{{"name":{}}}}})",
                  quote_json(title)));
  for (std::size_t i = 0; i < run.actors.size(); ++i) {
    lines.push_back(
        fmt::format(R"({{"name":"thread_name","ph":"M","pid":1,"tid":{},"args":{{"name":{}}}}})",
                    i + 1, quote_json(run.actors[i])));
  }
  // Without a clock, one event a millisecond.
  const auto instant = [&](std::size_t i) {
    return run.events[i].at ? run.events[i].at->us : std::uint64_t{i + 1} * 1000;
  };
  for (std::size_t i = 0; i < run.events.size(); ++i) {
    const AnnotatedEvent& event = run.events[i];
    std::vector<std::string> beliefs;
    for (const Fact& fact : event.gained) beliefs.push_back(quote_json(format_fact(fact)));
    lines.push_back(fmt::format(R"({{"name":{},"ph":"X","ts":{},"dur":500,"pid":1,"tid":{},)"
                                R"("args":{{"event":{},"gained":[{}]}}}})",
                                quote_json(event.label), instant(i), event.actor + 1, i + 1,
                                fmt::join(beliefs, ",")));
    if (!event.sent_by) continue;
    const std::size_t sender = *event.sent_by;
    lines.push_back(fmt::format(
        R"({{"name":"message","cat":"message","ph":"s","id":{},"ts":{},"pid":1,"tid":{}}})", i + 1,
        instant(sender), run.events[sender].actor + 1));
    lines.push_back(fmt::format(
        R"({{"name":"message","cat":"message","ph":"f","bp":"e","id":{},"ts":{},"pid":1,)"
        R"("tid":{}}})",
        i + 1, instant(i), event.actor + 1));
  }
  return fmt::format("{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{}\n]}}\n",
                     fmt::join(lines, ",\n"));
}

}  // namespace slotlab::sim

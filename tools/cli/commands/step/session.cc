#include "tools/cli/commands/step/session.h"

#include "sim/drive/random.h"
#include "sim/drive/replay.h"
#include "sim/drive/timed.h"

namespace slotlab::cli {

StepSession::StepSession(const CheckTarget& target) : target_(target), world_(target.system) {}

void StepSession::discard_undone_events() {
  actions_.resize(position_);
  history_.events.resize(position_);
}

void StepSession::record(const sim::World::Event& event) {
  actions_.push_back(event.action);
  history_.events.push_back(make_timeline_event(*target_.system, event));
  ++position_;
}

sim::RecordOptions StepSession::make_record_options() {
  sim::RecordOptions options;
  options.record_local_views = true;
  options.keep_steps = false;
  options.observer = [this](const sim::World&, const sim::RunStep& step) { record(step.event); };
  return options;
}

void StepSession::take(sim::Action action) {
  discard_undone_events();
  record(world_.take(action, sim::TraceLevel::local_views));
}

void StepSession::go_to(std::size_t n) {
  if (n < position_) {
    world_ = sim::World(target_.system);
    position_ = 0;
  }
  for (; position_ < n; ++position_) world_.take(actions_[position_]);
}

std::size_t StepSession::play(Driver driver, std::uint64_t events, std::uint64_t seed) {
  discard_undone_events();
  const std::size_t before = position_;
  if (driver == Driver::timed) {
    sim::TimedOptions options;
    options.seed = seed;
    options.max_events = events;
    options.random_faults = true;
    options.record = make_record_options();
    sim::run_timed(world_, options);
  } else {
    sim::RandomOptions options;
    options.seed = seed;
    options.max_steps = events;
    options.record = make_record_options();
    sim::run_random(world_, options);
  }
  return position_ - before;
}

std::optional<sim::ReplayError> StepSession::replay(const std::vector<sim::TraceEvent>& events) {
  discard_undone_events();
  return sim::replay(world_, events, make_record_options()).error;
}

void StepSession::restart_at(const std::vector<sim::Action>& actions, std::size_t n) {
  world_ = sim::World(target_.system);
  actions_.clear();
  history_.events.clear();
  position_ = 0;
  for (const sim::Action action : actions)
    record(world_.take(action, sim::TraceLevel::local_views));
  go_to(n);
}

void StepSession::set_bookmark(const std::string& name) {
  bookmarks_[name] = {
      .actions = {actions_.begin(), actions_.begin() + static_cast<std::ptrdiff_t>(position_)},
      .position = position_};
}

bool StepSession::go_to_bookmark(const std::string& name) {
  const auto found = bookmarks_.find(name);
  if (found == bookmarks_.end()) return false;
  const Bookmark bookmark = found->second;
  restart_at(bookmark.actions, bookmark.position);
  return true;
}

std::vector<std::pair<std::string, std::size_t>> StepSession::bookmarks() const {
  std::vector<std::pair<std::string, std::size_t>> list;
  for (const auto& [name, bookmark] : bookmarks_) list.emplace_back(name, bookmark.position);
  return list;
}

std::vector<bool> StepSession::evaluate_properties() const {
  std::vector<bool> values;
  for (const sim::Property& property : target_.properties) {
    values.push_back(property.holds(world_));
  }
  return values;
}

}  // namespace slotlab::cli

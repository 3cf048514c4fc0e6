// The plans that a repair has confirmed or completed. Internal to tools/analysis/repair/execute.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tools/analysis/repair/plan/planner.h"
#include "tools/analysis/repair/plan/steps.h"

namespace slotlab::repair {

// Plans with the slots to which they apply.
class PlanSet {
 public:
  void add(const Repair& repair, const SlotSet& slots) { slots_[make_key(repair)] |= slots; }
  bool contains(const Repair& repair, const SlotSet& slots) const {
    const auto entry = slots_.find(make_key(repair));
    return entry != slots_.end() && (slots & ~entry->second).none();
  }
  bool empty() const { return slots_.empty(); }

 private:
  // The actions of a plan, independent of its slot and checks, and the data that it discards.
  using Key = std::tuple<std::vector<std::pair<std::string, std::string>>, std::string>;

  static Key make_key(const Repair& repair) {
    std::vector<std::pair<std::string, std::string>> actions;
    for (const oper::Step& step : substitute_slot(repair.chosen.plan, 0)) {
      if (is_check(step)) continue;
      actions.emplace_back(step.to.value,
                           step.move ? step.move->to.value : step.send->command_text.value);
    }
    return {std::move(actions), repair.discards};
  }

  std::map<Key, SlotSet> slots_;
};

}  // namespace slotlab::repair

# The operator model. Depends on protocol/ and must not depend on node/.
slotlab_library(slotlab_operator
  SOURCES
    binding.cc
    condition.cc
    fix.cc
    operator.cc
    plan.cc
    planner.cc
    slot_selection.cc
    step_cursor.cc
    tool.cc
  LINKS slotlab_protocol slotlab_sim fmt::fmt)

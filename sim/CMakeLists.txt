# The simulation and model-checking engine. It does not depend on Redis.
slotlab_library(slotlab_sim Boost::headers fmt::fmt Threads::Threads)
slotlab_unit(slotlab_sim engine HOT *.cc EXCLUDE os/*.cc process/*.cc)
if(SLOTLAB_WASM)
  slotlab_sources(slotlab_sim_engine os/memory.cc os/stopwatch.cc)
else()
  slotlab_sources(slotlab_sim_engine os/*.cc)
  add_subdirectory(process)
endif()

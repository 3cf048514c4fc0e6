# The simulation and model-checking engine. It does not depend on Redis.
slotlab_library(slotlab_sim OPTIMIZE -O2
  SOURCES *.cc EXCLUDE os/*.cc process/*.cc
  LINKS Boost::headers fmt::fmt Threads::Threads)
# The rest of os/ is in slotlab_process, which WebAssembly lacks.
slotlab_sources(slotlab_sim os/memory.cc os/stopwatch.cc)
if(NOT SLOTLAB_WASM)
  add_subdirectory(process)
endif()

# Benchmarks are run manually. docs/internals/performance.md has the commands and results.
add_executable(timed_bench EXCLUDE_FROM_ALL timed_bench.cc)
target_link_libraries(timed_bench PRIVATE slotlab_settings slotlab_scenario)
find_package(benchmark QUIET)
if(benchmark_FOUND)
  add_executable(micro_bench EXCLUDE_FROM_ALL micro_bench.cc)
  target_link_libraries(micro_bench PRIVATE slotlab_settings slotlab_textbook benchmark::benchmark)
endif()

# Needs clang, and flags that the preset `fuzz` gives: ./dev fuzz.
add_executable(readers_fuzz EXCLUDE_FROM_ALL
  readers_fuzz.cc
  ../../models/repair/jobs.cc
  ../../models/repair/pasted.cc
  ../../models/analysis/conformance/json.cc
  ../../models/analysis/conformance/transcript.cc
  ../../models/protocol/resp.cc
  ../../cli/report/itf.cc)
target_link_libraries(readers_fuzz PRIVATE
  slotlab_settings slotlab_scenario nlohmann_json::nlohmann_json CLI11::CLI11)
target_link_options(readers_fuzz PRIVATE -fsanitize=fuzzer)

# The share of the suite; `./dev fuzz` runs more.
slotlab_test(readers_test
  SOURCES readers_test.cc readers_fuzz.cc
  LINKS slotlab_cli
  LABELS sanitize)
set_tests_properties(readers_test PROPERTIES ENVIRONMENT TMPDIR=/dev/shm)  # checkpoints are synced
slotlab_test(program_fuzz_test
  SOURCES program_fuzz_test.cc
  LINKS slotlab_cli)
set_tests_properties(program_fuzz_test PROPERTIES ENVIRONMENT "RC_PARAMS=seed=1 max_success=40")

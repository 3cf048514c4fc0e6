# Requires clang and the flags of the `fuzz` preset. `./dev fuzz` builds and runs it.
add_executable(readers_fuzz EXCLUDE_FROM_ALL readers_fuzz.cc)
target_link_libraries(readers_fuzz PRIVATE slotlab_conformance slotlab_repair)
target_link_options(readers_fuzz PRIVATE -fsanitize=fuzzer)

# Short fuzzing runs for the regular test suite. `./dev fuzz` runs longer ones.
slotlab_test(readers_test
  SOURCES readers_test.cc readers_fuzz.cc
  LINKS slotlab_cli
  LABELS sanitize)
set_tests_properties(readers_test PROPERTIES ENVIRONMENT TMPDIR=/dev/shm)  # checkpoints are synced
slotlab_test(program_fuzz_test
  SOURCES program_fuzz_test.cc
  LINKS slotlab_cli)
set_tests_properties(program_fuzz_test PROPERTIES ENVIRONMENT "RC_PARAMS=seed=1 max_success=40")

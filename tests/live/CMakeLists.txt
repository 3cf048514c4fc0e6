# Tests against real servers, registered once for each binary in SLOTLAB_SERVERS.
set(SLOTLAB_SERVERS "" CACHE STRING
  "Absolute paths of redis-server or valkey-server binaries (default: the one on PATH)")
set(servers ${SLOTLAB_SERVERS})
if(NOT servers)
  find_program(REDIS_SERVER NAMES redis-server valkey-server)
  if(NOT REDIS_SERVER)
    message(WARNING "No live tests: install redis-server or set SLOTLAB_SERVERS")
    return()
  endif()
  set(servers ${REDIS_SERVER})
endif()

# Registers a pytest file, with any further options, for the current `server`. It runs in real time,
# and alone: servers that are starved of CPU time flag each other as failing.
function(live_test name file)
  slotlab_pytest(live_${name}_${release} FILE ${file} LABELS live realtime
    ARGS --server=${server} --tool=${tool} ${ARGN})
  set_tests_properties(live_${name}_${release} PROPERTIES RUN_SERIAL ON)
endfunction()

# Registers a suite of tools_test for the current `server`. It runs in virtual time.
function(simulated_test name suite)
  if(SLOTLAB_SIMULATES_PROCESSES)
    slotlab_gtest(${name}_${release} tools_test ${suite}.*
      LABELS live ${ARGN} ENVIRONMENT SLOTLAB_SERVER=${server})
  endif()
endfunction()

foreach(server IN LISTS servers)
  string(REGEX REPLACE "-server$" "-cli" tool ${server})
  execute_process(COMMAND ${server} --version OUTPUT_VARIABLE banner)
  string(TOLOWER "${banner}" banner)
  if(NOT EXISTS ${tool} OR NOT banner MATCHES "^(redis|valkey) server v=([0-9.]+)")
    message(FATAL_ERROR "SLOTLAB_SERVERS: ${server} must be a server with its cli beside it")
  endif()
  set(product ${CMAKE_MATCH_1})
  set(version ${CMAKE_MATCH_2})
  set(release ${product}-${version})
  # CI runs the slowest tests for one product. The label puts the other in a nightly shard.
  set(nightly_on_valkey "")
  if(product STREQUAL valkey)
    set(nightly_on_valkey realtime)
  endif()
  simulated_test(process_cluster Binaries)
  simulated_test(node_time Backends/NodeTime)
  simulated_test(process_soak Soak exhaustive)

  if(SLOTLAB_SIMULATES_PROCESSES AND release MATCHES "^(redis-8.8.0|valkey-9.1.0)$")
    slotlab_gtest(live_stories_${release} stories_test *
      LABELS live ENVIRONMENT SLOTLAB_SERVER=${server})
    slotlab_gtest(live_outcomes_${release} searches_test Outcomes.*
      LABELS live ENVIRONMENT SLOTLAB_SERVER=${server} SLOTLAB_CASES=40)
    live_test(serve ../tools/cli/serve_server_test.py)
    live_test(plan plan_test.py)
    slotlab_pytest(live_upgrade_${release} FILE upgrade_test.py ARGS --server=${server}
      LABELS live ${nightly_on_valkey})
  endif()
  live_test(reshard reshard_test.py)
  if(release MATCHES "^(redis-7.0.15|redis-8.8.0|valkey-9.1.0)$")
    live_test(resume resume_test.py)
    live_test(resume_advice resume_advice_test.py)
    if(SLOTLAB_SIMULATES_PROCESSES)
      set(states FILE resume_states_test.py ARGS --server=${server} --tool=${tool})
      slotlab_pytest(live_resume_states_${release} ${states} -k "not planted"
        LABELS live ${nightly_on_valkey})
      # The label puts it in a shard that runs every night, with a new seed.
      slotlab_pytest(live_resume_new_states_${release} ${states} -k generated --scenarios=100
        LABELS live realtime)
      slotlab_pytest(live_resume_all_states_${release} ${states} --exhaustive --scenarios=200
        LABELS live exhaustive)
    endif()
  endif()
  if(release MATCHES "^(redis-6.2.6|redis-8.8.0|valkey-9.1.0)$")
    live_test(tools cluster_tools_test.py -k "not all_faults")
    live_test(tool_faults cluster_tools_test.py -k all_faults)
    set_property(TEST live_tool_faults_${release} APPEND PROPERTY LABELS exhaustive)
    set_tests_properties(live_tool_faults_${release} PROPERTIES TIMEOUT 3600)
  endif()

  # Directed replay uses virtual time, so it tolerates load.
  set(replay FILE replay_test.py ARGS --server=${server} -k)
  slotlab_pytest(live_replay_${release} ${replay} "events or dialect" LABELS live)
  if(version VERSION_GREATER_EQUAL 8.4)
    slotlab_pytest(live_replay_atomic_${release} ${replay} atomic LABELS live)
  endif()
  if(release MATCHES "^(redis-7.0.15|redis-8.8.0|valkey-9.1.0)$")
    slotlab_pytest(live_replay_all_${release} ${replay} all_scenarios LABELS live exhaustive)
  endif()
  if(SLOTLAB_SIMULATES_PROCESSES)
    set(compare FILE compare_server_test.py ARGS --server=${server} -k)
    slotlab_pytest(live_compare_${release} ${compare} "table or sample" LABELS live)
    slotlab_pytest(live_walks_${release} ${compare} thousand LABELS live exhaustive)
  endif()
endforeach()

if(SLOTLAB_SIMULATES_PROCESSES)
  set(whole_comparisons
    "every_run_of_a_release or adds_a_scenario or accepts_no or shows_ or continues or lacks")
  slotlab_pytest(compare_server_test ARGS -k "command and not (${whole_comparisons})" LABELS live)
  slotlab_pytest(compare_whole_test FILE compare_server_test.py ARGS -k ${whole_comparisons}
    LABELS huge)
  slotlab_pytest(live_damage FILE damage_test.py LABELS live)
  slotlab_pytest(live_field FILE field_test.py LABELS live)
  slotlab_pytest(live_incidents FILE incidents_test.py LABELS live)
  slotlab_pytest(live_needs FILE needs_test.py LABELS live)
  slotlab_pytest(live_ownership FILE ownership_test.py LABELS live)
  slotlab_pytest(live_docs FILE ../tools/cli/docs_test.py ARGS -k on_server LABELS live)
  slotlab_pytest(live_backport FILE compare_server_test.py ARGS -k backport
    LABELS live exhaustive)
endif()

slotlab_pytest(live_runtimes FILE runtimes_test.py ARGS -k "not all_faults"
  LABELS live realtime)
slotlab_pytest(live_runtime_faults FILE runtimes_test.py ARGS -k all_faults
  LABELS live exhaustive)

# Installs the releases that it needs.
if(SLOTLAB_SIMULATES_PROCESSES)
  slotlab_pytest(live_regressions FILE regressions_test.py LABELS live exhaustive)
endif()

# docs/findings.md. These tests also install their releases.
set(findings FILE findings_test.py ARGS -k)
slotlab_pytest(findings_page_test ${findings} page_is_current)
slotlab_pytest(live_findings_standalone ${findings} standalone LABELS live exhaustive)
set_tests_properties(live_findings_standalone PROPERTIES RUN_SERIAL ON)
if(SLOTLAB_SIMULATES_PROCESSES)
  slotlab_pytest(live_findings ${findings}
    "affected and (8.8.0 and (deletes or old or two-resh or step-4 or first) or 9.1.0 and resync)"
    LABELS live)
  slotlab_pytest(live_findings_campaign ${findings} campaign LABELS live)
  slotlab_pytest(live_findings_all ${findings} "affected or workaround or same_finding" --exhaustive
    LABELS live exhaustive)
endif()

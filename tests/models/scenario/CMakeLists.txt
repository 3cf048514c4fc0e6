slotlab_test(scenario_load_test
  SOURCES aliases_test.cc bad_files_test.cc load_test.cc tree_test.cc
  LINKS slotlab_scenario
  LABELS sanitize)
slotlab_test(scenario_schema_test
  SOURCES schema_test.cc
  LINKS slotlab_scenario nlohmann_json::nlohmann_json)
slotlab_test(scenario_rules_test
  SOURCES replicas_table_test.cc rules_test.cc
  LINKS slotlab_scenario)
slotlab_test(scenario_build_test
  SOURCES build_test.cc import_test.cc
  LINKS slotlab_scenario
  LABELS sanitize)
slotlab_test(scenario_migrate_test
  SOURCES migrate_outcomes_test.cc
  LINKS slotlab_scenario)

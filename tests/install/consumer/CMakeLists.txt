# A project that uses Slotlab as an installed package.
cmake_minimum_required(VERSION 3.25)
project(consumer LANGUAGES CXX)

find_package(slotlab REQUIRED)
find_package(GTest REQUIRED)
find_package(rapidcheck REQUIRED)
add_executable(cluster_test story_test.cc property_test.cc resume_test.cc)
target_link_libraries(cluster_test PRIVATE slotlab::slotlab GTest::gmock_main rapidcheck)

add_executable(migration_test migration_test.cc)
target_link_libraries(migration_test PRIVATE slotlab::slotlab GTest::gtest_main)

# The model of docs/reference/api.md needs only the engine.
add_executable(lost_update lost_update.cc)
target_link_libraries(lost_update PRIVATE slotlab::sim)

add_executable(answer answer.cc)
target_link_libraries(answer PRIVATE slotlab::slotlab)

# A project without a build type that takes Slotlab by FetchContent.
cmake_minimum_required(VERSION 3.25)
project(parent LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(slotlab GIT_REPOSITORY ${SLOTLAB_URL} GIT_TAG ${SLOTLAB_COMMIT})
FetchContent_MakeAvailable(slotlab)

find_package(GTest REQUIRED)
add_executable(cluster_test ../consumer/story_test.cc assertions_test.cc)
target_link_libraries(cluster_test PRIVATE slotlab::slotlab GTest::gmock_main)

# Tests that belong to no module.
add_test(NAME lint COMMAND ${Python3_EXECUTABLE} -m tools.tidy --self-test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(lint PROPERTIES TIMEOUT 120 LABELS lint)

if(NOT DOHLE_SANITIZE)
  add_test(NAME object_files COMMAND ${Python3_EXECUTABLE} -m tools.tidy --objects ${CMAKE_BINARY_DIR} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(object_files PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)
endif()

# What most tiers run. The marker `builds` names the other targets that a tier needs.
add_custom_target(tier_programs)
add_dependencies(tier_programs dohle)

# The load generator of tests/bench, and the floor it is driven against.
file(GLOB load CONFIGURE_DEPENDS bench/load/*.cc)
add_executable(dohle_load ${load})
target_link_libraries(dohle_load PRIVATE dohle_protocol dohle_records fmt::fmt OpenSSL::SSL)
dohle_batch(dohle_load)
add_executable(dohle_floor bench/floor/main.cc)
target_link_libraries(dohle_floor PRIVATE dohle_base)
# Preloaded into a node by tests/bench/counts; nothing of it is instrumented, and its memcpy must not become a call of itself.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_library(dohle_counts MODULE bench/counts/counts.cc)
  target_compile_options(dohle_counts PRIVATE -fno-sanitize=all -fno-builtin -Wno-reserved-identifier)
  target_link_options(dohle_counts PRIVATE -fno-sanitize=all)
  target_link_libraries(dohle_counts PRIVATE ${CMAKE_DL_LIBS})
endif()
# The distance between zones and the network volumes of tests/bench/sustained.
add_executable(dohle_link bench/sustained/link.cc)
add_library(dohle_volume MODULE bench/sustained/volume.cc)
# What tests/bench/instructions counts.
add_executable(dohle_instructions bench/instructions/driver.cc)
target_link_libraries(dohle_instructions PRIVATE dohle_broker_testing)
# The simulated cluster of tests/bench/controller_scale.
file(GLOB controller_scale CONFIGURE_DEPENDS bench/controller_scale/*.cc)
add_executable(dohle_controller_scale EXCLUDE_FROM_ALL ${controller_scale})
target_include_directories(dohle_controller_scale PRIVATE ${PROJECT_SOURCE_DIR}/src/metadata)
target_link_libraries(dohle_controller_scale PRIVATE dohle_metadata)
dohle_batch(dohle_controller_scale)

# The clients of tests/crash, on Debian's librdkafka where it is installed.
find_library(RDKAFKA_LIBRARY rdkafka)
find_path(RDKAFKA_HEADERS librdkafka/rdkafka.h)
if(RDKAFKA_LIBRARY AND RDKAFKA_HEADERS)
  add_executable(crash_workload crash/workload.cc)
  add_dependencies(tier_programs crash_workload)
  target_link_libraries(crash_workload PRIVATE ${RDKAFKA_LIBRARY} Threads::Threads)
  # Of what it calls nothing is instrumented.
  target_compile_options(crash_workload PRIVATE -fno-sanitize=all)
  target_link_options(crash_workload PRIVATE -fno-sanitize=all)
endif()
# The loads of tests/bench/clients, as programs that use the library.
if(DOHLE_LIBRARY)
  add_dependencies(tier_programs dohle_library)
  add_executable(dohle_client_load bench/clients/own.cc)
  add_dependencies(dohle_client_load dohle_library)
  target_include_directories(dohle_client_load PRIVATE ${CMAKE_SOURCE_DIR}/include)
  target_link_libraries(dohle_client_load PRIVATE ${DOHLE_LIBRARY} PkgConfig::ISAL Threads::Threads)
  add_executable(dohle_streams_workloads bench/streams/workloads.cc)
  add_dependencies(dohle_streams_workloads dohle_streams_library)
  target_include_directories(dohle_streams_workloads PRIVATE ${CMAKE_SOURCE_DIR}/include ${CMAKE_SOURCE_DIR}/examples/streams)
  target_link_libraries(dohle_streams_workloads PRIVATE ${DOHLE_STREAMS_LIBRARY} ${DOHLE_LIBRARY} rocksdb PkgConfig::ISAL Threads::Threads)
  if(RDKAFKA_LIBRARY AND RDKAFKA_HEADERS)
    add_executable(librdkafka_load bench/clients/librdkafka.cc)
    target_link_libraries(librdkafka_load PRIVATE ${RDKAFKA_LIBRARY} Threads::Threads)
  endif()
endif()
# The simulator of tests/scenarios: a node, its clients and what disturbs them, in one thread.
file(GLOB simulator CONFIGURE_DEPENDS scenarios/simulator/*.cc)
add_executable(dohle_simulator ${simulator})
set_target_properties(dohle_simulator PROPERTIES OUTPUT_NAME dohle_sim RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
target_link_libraries(dohle_simulator PRIVATE dohle_sim dohle_broker dohle_client dohle_mirror dohle_backup dohle_rebalance dohle_objects_testing dohle_streams_testing dohle_tls_testing)
file(GLOB simulated_streams CONFIGURE_DEPENDS scenarios/simulator/streams_*.cc)
set_source_files_properties(${simulated_streams} PROPERTIES COMPILE_DEFINITIONS DOHLE_LIBRARY_SOURCE
                            COMPILE_OPTIONS -iquote${PROJECT_SOURCE_DIR}/src/streams)
dohle_batch(dohle_simulator)
# The lint allows it to read files, and no other source of the simulator.
set_source_files_properties(scenarios/simulator/main.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# The simulator with the bugs of scenarios/planted. cmake/Batches.cmake adds the objects that have them; the linker prefers those to the libraries.
if(NOT DOHLE_SANITIZE)
  add_executable(dohle_planted $<TARGET_OBJECTS:dohle_simulator>)
  set_target_properties(dohle_planted PROPERTIES OUTPUT_NAME dohle_sim_planted RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR} LINKER_LANGUAGE CXX)
  target_link_libraries(dohle_planted PRIVATE dohle_sim dohle_broker dohle_client dohle_mirror dohle_backup dohle_rebalance dohle_objects_testing dohle_streams_testing dohle_tls_testing)
  # With the bugs of one small module, which CI has the time to compile.
  add_executable(dohle_planted_writes $<TARGET_OBJECTS:dohle_simulator> $<TARGET_OBJECTS:dohle_replication_planted>)
  set_target_properties(dohle_planted_writes PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR} LINKER_LANGUAGE CXX)
  get_target_property(simulator_libraries dohle_simulator LINK_LIBRARIES)
  target_link_libraries(dohle_planted_writes PRIVATE ${simulator_libraries})
endif()
add_test(NAME checkers COMMAND ${Python3_EXECUTABLE} -m unittest tests.scenarios.checkers.self_test tests.scenarios.swarm.self_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(checkers PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)
add_test(NAME planted_bugs COMMAND ${Python3_EXECUTABLE} -m unittest tests.scenarios.planted.self_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(planted_bugs PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)
add_test(NAME bench_tables COMMAND ${Python3_EXECUTABLE} -m unittest tests.bench.harness.self_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(bench_tables PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)
add_test(NAME batches COMMAND ${Python3_EXECUTABLE} -m unittest discover -s tools/batches -p plan_test.py WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(batches PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)
add_test(NAME dev_tools COMMAND ${Python3_EXECUTABLE} -m unittest discover -s tools/dev -p *_test.py WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(dev_tools PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)

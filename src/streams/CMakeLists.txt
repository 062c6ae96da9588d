dohle_module(NAME streams DEPS base runtime records protocol client structs LIBS fmt::fmt absl::function_ref rocksdb)
# The module implements public headers, whose names lie beside those of the other modules: include/dohle/version.h.
target_include_directories(dohle_streams PUBLIC ${PROJECT_SOURCE_DIR}/include)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
set_source_files_properties(${sources} PROPERTIES COMPILE_DEFINITIONS DOHLE_LIBRARY_SOURCE)
# As in cmake/Library.cmake: thread-local variables must be used only by position-independent code, or dlopen may find no room for them.
set_source_files_properties(core/scratch_pool.cc PROPERTIES COMPILE_OPTIONS -fPIC SKIP_PRECOMPILE_HEADERS ON
                            SKIP_UNITY_BUILD_INCLUSION ON)
dohle_optimize_for_size(core/topology*.cc core/task_config.cc core/store_summary.cc dsl/build_*.cc group/*.cc)

if(DOHLE_TESTS)
  target_include_directories(dohle_streams_testing PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(streams_test PRIVATE dohle_client_testing)
  add_executable(streams_cases ${PROJECT_SOURCE_DIR}/tests/compat/streams_differential/main.cc)
  target_compile_definitions(streams_cases PRIVATE DOHLE_LIBRARY_SOURCE)
  target_link_libraries(streams_cases PRIVATE dohle_streams_testing)
  dohle_optimize_for_size(testing/case_*.cc)
endif()
dohle_optimize_for_size(runtime/streams_config.cc runtime/group_member.cc runtime/instance.cc runtime/state_directory.cc runtime/task_offsets.cc
                        runtime/membership.cc runtime/classic_member.cc runtime/topology_upgrade.cc runtime/task_metrics.cc
                        runtime/stream_thread_time.cc runtime/upstream_tasks.cc)

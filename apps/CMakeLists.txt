# Two programs from the same objects: dohle-node has the node and the tools of a first round trip, and dohle has everything.
file(GLOB_RECURSE tools CONFIGURE_DEPENDS tools/*.cc)
file(GLOB commands CONFIGURE_DEPENDS dohle/*.cc dohle/dev/*.cc dohle/everyday/*.cc dohle/resources/*.cc)
file(GLOB node_commands CONFIGURE_DEPENDS
     dohle/command.cc dohle/container_bitnami.cc dohle/container_settings.cc dohle/environment.cc dohle/server*.cc tools/cli/*.cc tools/console/*.cc tools/cluster/*api_versions*.cc
     dohle/dev/data_directory.cc dohle/dev/launcher.cc dohle/dev/node_settings.cc dohle/dev/options.cc dohle/dev/plan.cc dohle/everyday/profiles.cc
     tools/storage/storage.cc tools/topics/topic*.cc tools/topics/get_offsets.cc)
set(tool_tests ${tools})
set(tool_fuzzers ${tools})
list(FILTER tool_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER tool_fuzzers INCLUDE REGEX "_fuzz\\.cc$")
foreach(sources tools commands node_commands)
  list(FILTER ${sources} EXCLUDE REGEX "(_test|_fuzz|/node_main)\\.cc$")
endforeach()
list(REMOVE_ITEM tools ${node_commands})
list(REMOVE_ITEM commands ${node_commands})
dohle_optimize_for_size(tools/cli/tool.cc tools/cluster/*.cc tools/configs/*.cc tools/doctor/*.cc tools/groups/*.cc tools/reassignment/*.cc tools/security/*.cc
                        tools/storage/*.cc tools/topics/*.cc tools/cli/options.cc tools/cli/subcommands.cc tools/cli/config_providers.cc tools/cli/json_file.cc
                        tools/cli/name_matcher.cc tools/cli/partition_filter.cc tools/cli/registry_warning.cc tools/perf/verifiable_*.cc tools/perf/test_events.cc dohle/*.cc dohle/dev/*.cc
                        tools/cli/completion.cc tools/cli/invocation.cc tools/cli/profile*.cc tools/cli/time_options.cc dohle/everyday/*.cc dohle/resources/*.cc)

add_library(dohle_node_commands STATIC ${node_commands})
target_include_directories(dohle_node_commands PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/tools)
target_compile_definitions(dohle_node_commands PUBLIC DOHLE_VERSION="${PROJECT_VERSION}")
target_link_libraries(dohle_node_commands PUBLIC dohle_client dohle_broker)
dohle_batch(dohle_node_commands NO_EXCEPTIONS)
add_executable(dohle_node dohle/node_main.cc)
target_link_libraries(dohle_node PRIVATE dohle_node_commands)
# Where bin/ looks for the programs.
set_target_properties(dohle_node PROPERTIES OUTPUT_NAME dohle-node RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

if(DOHLE_BROKER_ONLY)
  install(PROGRAMS $<TARGET_FILE:dohle_node> DESTINATION bin RENAME dohle)
else()
  add_library(dohle_tools STATIC ${tools})
  target_link_libraries(dohle_tools PUBLIC dohle_node_commands dohle_rebalance)
  dohle_batch(dohle_tools NO_EXCEPTIONS)
  add_executable(dohle ${commands})
  target_link_libraries(dohle PRIVATE dohle_tools dohle_connect dohle_console dohle_registry dohle_backup dohle_apply dohle_init dohle_validation dohle_rest)
  dohle_link_cxx_runtime(dohle)
  # A bitmap replaces 0.7 MB of relocations. It needs glibc 2.36.
  target_link_options(dohle PRIVATE -Wl,-z,pack-relative-relocs)
  # The program prints the same completion scripts that the packages install.
  set(completion ${PROJECT_SOURCE_DIR}/packaging/completion)
  foreach(shell bash zsh fish)
    file(READ ${completion}/dohle.${shell} ${shell}_script)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${completion}/dohle.${shell})
  endforeach()
  configure_file(dohle/everyday/completion_scripts.h.in generated/completion_scripts.h @ONLY)
  target_include_directories(dohle PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
  install(FILES ${completion}/dohle.bash DESTINATION share/bash-completion/completions RENAME dohle)
  install(FILES ${completion}/dohle.zsh DESTINATION share/zsh/vendor-completions RENAME _dohle)
  install(FILES ${completion}/dohle.fish DESTINATION share/fish/vendor_completions.d)
  dohle_batch(dohle NO_EXCEPTIONS)
  set_target_properties(dohle PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  install(TARGETS dohle RUNTIME DESTINATION bin)
endif()

file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/bin/*)
install(PROGRAMS ${scripts} DESTINATION bin)
file(GLOB configs CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/config/*.properties)
install(FILES ${configs} DESTINATION etc/dohle)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/packaging/monitoring DESTINATION share/dohle)
install(FILES ${CMAKE_SOURCE_DIR}/README.md ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/dohle)
install(CODE "execute_process(COMMAND python3 \"${CMAKE_SOURCE_DIR}/packaging/copy_manual.py\"
                              \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share/doc/dohle\" COMMAND_ERROR_IS_FATAL ANY)")

if(DOHLE_TESTS)
  # Code under test keeps its flags, so it cannot share the tests' precompiled header.
  add_library(dohle_main_parts OBJECT dohle/mirror_progress.cc)
  target_link_libraries(dohle_main_parts PRIVATE dohle_tools dohle_connect)
  dohle_precompile(dohle_main_parts product)
  add_executable(tools_test ${tool_tests} dohle/container_settings_test.cc dohle/mirror_progress_test.cc)
  target_include_directories(tools_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/tools)
  target_link_libraries(tools_test PRIVATE dohle_main_parts dohle_tools dohle_connect GTest::gtest GTest::gmock GTest::gtest_main)
  dohle_batch(tools_test TESTS)
  dohle_add_to_unit_tests(tools_test)
  add_test(NAME tools COMMAND tools_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(tools PROPERTIES TIMEOUT ${DOHLE_UNIT_TIMEOUT_S} LABELS unit)
  dohle_fuzz_targets(tools dohle_tools ${tool_fuzzers} dohle/dev/dev_inputs_fuzz.cc dohle/container_settings_fuzz.cc)
endif()

file(GLOB settings CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/config/settings/*.txt)
add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/settings_table.cc
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tools/settings/generate.py
          ${CMAKE_CURRENT_SOURCE_DIR}/config/settings ${CMAKE_CURRENT_BINARY_DIR}/settings_table.cc
  DEPENDS ${settings} ${CMAKE_SOURCE_DIR}/tools/settings/generate.py VERBATIM)

dohle_module(NAME broker NO_EXCEPTIONS DEPS base runtime tls http objects protocol placement records security transport storage tiering raft metadata replication coordinator LIBS fmt::fmt PkgConfig::RE2 SOURCES ${CMAKE_CURRENT_BINARY_DIR}/settings_table.cc)
if(DOHLE_TESTS)
  target_link_libraries(dohle_broker_testing PUBLIC dohle_base_testing dohle_objects_testing dohle_sim)
  target_link_libraries(broker_test PRIVATE dohle_tiering_testing)
  target_include_directories(dohle_broker_testing PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  # Unit tests are never optimized themselves, so __OPTIMIZE__ does not tell.
  if(CMAKE_BUILD_TYPE STREQUAL "Release")
    set_source_files_properties(node/request_cost_test.cc PROPERTIES COMPILE_DEFINITIONS DOHLE_BROKER_IS_OPTIMIZED)
  endif()
endif()
dohle_optimize_for_size(audit/*.cc authentication/*.cc dispatch/controller_dispatcher.cc shard/auto_topic_creator.cc metrics/metric_table.cc
                        config/a*.cc config/describe.cc config/*_checks.cc config/*_settings.cc config/listeners.cc config/properties.cc config/quorum.cc
                        config/server_*.cc config/node_config.cc config/rules.cc handlers/88_streams_group_heartbeat.cc
                        remote/metadata_topic.cc remote/segment_removal.cc remote/store_mount.cc
                        handlers/*_alter_*.cc handlers/*_delete*.cc handlers/*_describe*.cc handlers/*_description_update.cc
                        handlers/*_list_[cgpt]*.cc handlers/*_token.cc handlers/*_telemetry*.cc
                        handlers/alter_configs.cc handlers/config_resources.cc handlers/controller_forwarding.cc
                        node/*_part.cc node/change_log.cc node/controller_calls.cc node/d*.cc node/known_directories.cc node/metrics_endpoint.cc node/node*.cc node/watchdog.cc
                        remote/shard_tiering.cc remote/shared_snapshots.cc remote/store_checks.cc remote/tier*.cc
                        scrape/*.cc telemetry/*.cc)

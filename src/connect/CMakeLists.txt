# Databases' libraries are opened when a connector first needs one: only their headers are needed here.
find_path(LIBPQ_HEADERS libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
find_path(LIBMARIADB_HEADERS mysql.h PATH_SUFFIXES mariadb REQUIRED)
find_path(SQLITE_HEADERS sqlite3.h REQUIRED)
find_path(ODBC_HEADERS sqlext.h REQUIRED)
# The Java sources are embedded as text, and compiled when a worker starts a JVM.
file(GLOB java_host CONFIGURE_DEPENDS java/host/*)
set(java_host_source ${CMAKE_CURRENT_BINARY_DIR}/java_host_files.cc)
add_custom_command(
  OUTPUT ${java_host_source}
  COMMAND ${CMAKE_COMMAND} -DHOST=${CMAKE_CURRENT_SOURCE_DIR}/java/host -DOUTPUT=${java_host_source} -P ${CMAKE_CURRENT_SOURCE_DIR}/java/embed_host.cmake
  DEPENDS java/embed_host.cmake ${java_host} VERBATIM)
dohle_module(NAME connect DEPS base runtime http objects records security client mirror formats serde registry LIBS fmt::fmt absl::time OpenSSL::Crypto ${CMAKE_DL_LIBS}
             SOURCES ${java_host_source})
target_include_directories(dohle_connect PRIVATE ${PROJECT_SOURCE_DIR}/include)
target_include_directories(dohle_connect SYSTEM PRIVATE ${LIBPQ_HEADERS} ${LIBMARIADB_HEADERS} ${ODBC_HEADERS})
# The client's public names lie in dohle::v1 here, beside the modules' own.
target_compile_definitions(dohle_connect PRIVATE DOHLE_LIBRARY_SOURCE)
if(TARGET connect_test)
  target_link_libraries(connect_test PRIVATE dohle_objects_testing)
  target_include_directories(connect_test PRIVATE ${PROJECT_SOURCE_DIR}/include)
  target_compile_definitions(connect_test PRIVATE DOHLE_LIBRARY_SOURCE)
  target_include_directories(connect_fuzzing INTERFACE ${PROJECT_SOURCE_DIR}/include)
  target_compile_definitions(connect_fuzzing INTERFACE DOHLE_LIBRARY_SOURCE)
endif()
target_link_libraries(dohle_connect PRIVATE ZLIB::ZLIB PkgConfig::ZSTD)  # compressed binlogs
dohle_optimize_for_size(api/*.cc config/*.cc plugins/plugins.cc plugins/validation.cc rest/*.cc
                        runtime/herder.cc runtime/logger_levels.cc runtime/task_clients.cc state/config_state.cc state/file_offsets.cc state/status_state.cc
                        worker/mirror_maker.cc worker/work*.cc
                        sql/url/*_options.cc sql/url/*url*.cc sql/url/oracle_descriptor.cc sql/drivers/libpq.cc sql/drivers/*_library.cc
                        connectors/*/*settings.cc connectors/datagen/annotations.cc connectors/datagen/quickstarts.cc connectors/debezium/capture_filter.cc
                        connectors/debezium/postgres/catalog.cc connectors/debezium/postgres/postgres_t*.cc connectors/debezium/postgres/publication.cc connectors/debezium/postgres/replica_identity.cc
                        connectors/debezium/postgres/settings.cc connectors/jdbc/table_choice.cc
                        connectors/mirror/mirror_checkpoint.cc connectors/mirror/mirror_heartbeat.cc connectors/mirror/replication_policy.cc
                        connectors/mirror/topic_sync.cc connectors/mirror/copy_evidence.cc connectors/mirror/duplicate_check.cc
                        connectors/mirror/group_offsets.cc connectors/mirror/mirror_promotion.cc
                        connectors/mirror/verifying/mi*.cc
                        connectors/mysql/ddl/*_parser.cc connectors/mysql/ddl/schema_catalog.cc connectors/mysql/ddl/table_edits.cc
                        connectors/mysql/ddl/foreign_keys.cc connectors/mysql/*history*.cc connectors/mysql/server_state.cc connectors/mysql/mysql_tables.cc
                        connectors/debezium/heartbeats.cc connectors/debezium/name_patterns.cc connectors/debezium/signal_topic.cc
                        connectors/debezium/table_layout.cc connectors/debezium/postgres/server_checks.cc connectors/debezium/postgres/table_shape.cc
                        connectors/elasticsearch/search_server.cc connectors/jdbc/source_query.cc connectors/jdbc/source_tables.cc
                        connectors/mirror/mirror_clients.cc connectors/mysql/captured_table.cc connectors/mysql/exact_labels.cc
                        connectors/mysql/replication_filter.cc connectors/mysql/resume_position.cc connectors/mysql/ddl/table_definition.cc
                        plugins/*_plugins.cc runtime/abandoned_threads.cc runtime/task_health.cc
                        connectors/jdbc/commit_gate.cc connectors/jdbc/database_clock.cc connectors/jdbc/newest_row.cc connectors/jdbc/recount.cc connectors/jdbc/*_writers.cc
                        connectors/*/*_identity.cc connectors/debezium/postgres/wal_identity.cc
                        connectors/debezium/chunk_source.cc connectors/debezium/incremental_snapshot.cc connectors/debezium/postgres/table_oids.cc
                        connectors/jdbc/database_session.cc connectors/mysql/server_session.cc connectors/mysql/binlog_changes_unlogged.cc connectors/mysql/binlog_changes_xa.cc
                        connectors/mysql/ddl/logged_statement.cc connectors/mirror/created_acls.cc connectors/s3/object_upload.cc
                        connectors/elasticsearch/search_connection.cc connectors/elasticsearch/version_conflicts.cc
                        java/java_metrics.cc java/jvm_suspects.cc runtime/jar_fallback.cc runtime/sink_positions.cc runtime/task_run.cc
                        state/offset_state.cc state/topic_log.cc
                        connectors/debezium/postgres/postgres_source.cc connectors/jdbc/jdbc_source.cc connectors/mirror/mirror_source.cc connectors/s3/s3_sink.cc
                        connectors/mysql/mysql_source.cc connectors/mysql/mysql_snapshot.cc connectors/mysql/binlog_changes_tables.cc connectors/mysql/ddl/sql_tokens.cc
                        connectors/mysql/binlog/binlog_position.cc connectors/mysql/binlog/gtid_set.cc connectors/datagen/datagen_source.cc connectors/program/program_connectors.cc
                        java/jvm.cc runtime/progress.cc schema_registry/schema_store.cc sql/dialects/o*_dialect.cc sql/dialects/sql_server_dialect.cc
                        runtime/sensor_table.cc runtime/worker_sensors.cc
                        schema_registry/*_schemas.cc java/java_host.cc java/launch.cc runtime/java_*.cc worker/java_support.cc)

dohle_module(NAME backup NO_EXCEPTIONS DEPS base runtime records protocol security objects client mirror LIBS fmt::fmt absl::time PkgConfig::ZSTD)
dohle_optimize_for_size(stored/baseline.cc stored/format.cc stored/incomplete_points.cc stored/losses.cc stored/maintenance.cc stored/retention.cc stored/succession.cc stored/topic_history.cc source/cluster_state.cc target/restore*.cc
                        cluster/log_ranges.cc source/backup.cc source/backup_run.cc source/stable_copier.cc source/window.cc stored/archive.cc stored/reclaim.cc stored/run_writer.cc)
if(TARGET backup_test)
  target_link_libraries(backup_test PRIVATE dohle_objects_testing dohle_client_testing)
endif()

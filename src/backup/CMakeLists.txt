dohle_module(NAME backup DEPS base runtime records protocol security objects client mirror LIBS fmt::fmt absl::time)
dohle_optimize_for_size(stored/format.cc stored/maintenance.cc source/cluster_state.cc target/restore*.cc)

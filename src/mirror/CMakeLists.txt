dohle_module(NAME mirror DEPS base runtime records protocol security client LIBS fmt::fmt)
dohle_optimize_for_size(copying/copier.cc foreign_records.cc log_bounds.cc topic_limits.cc comparison_checkpoint.cc describing/*.cc migrating/*.cc preserving/*.cc)

dohle_module(NAME metadata NO_EXCEPTIONS DEPS base runtime protocol placement security transport raft storage LIBS absl::btree OpenSSL::Crypto)
dohle_optimize_for_size(apis/*.cc channel/*.cc controller/authorization.cc controller/balancer_run.cc controller/balancing/*.cc controller/security/*.cc
                        controller/cluster/activation.cc controller/cluster/feature_control.cc controller/configs/*.cc controller/handle_configs.cc
                        controller/core/error_responses.cc controller/handle_quorum.cc controller/handle_security.cc
                        controller/partitions/delete_topics.cc controller/partitions/reassignment.cc controller/partitions/replica_log_client.cc
                        controller/partitions/replication_defaults.cc controller/handle_topics.cc controller/handle_demotion.cc demotion/*.cc features/*.cc image/scram*.cc lifecycle/*.cc security/*.cc storage_format/*.cc)

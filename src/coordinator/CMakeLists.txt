dohle_module(NAME coordinator NO_EXCEPTIONS DEPS base runtime records protocol LIBS PkgConfig::RE2)
dohle_optimize_for_size(group/*/describe.cc group/consumer/classic_members.cc group/consumer/conversion.cc group/consumer/embedded_protocol.cc
                        group/machine/group_admin.cc group/machine/state_operations.cc group/streams/*.cc)

find_library(YAML_LIBRARY NAMES libyaml.a yaml REQUIRED)
dohle_module(NAME apply NO_EXCEPTIONS DEPS base runtime http protocol placement security client rebalance mirror LIBS fmt::fmt ${YAML_LIBRARY})
dohle_optimize_for_size(*.cc files/*.cc planning/*.cc cluster/*.cc)

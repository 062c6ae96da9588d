dohle_module(NAME validation NO_EXCEPTIONS DEPS base runtime records security formats serde registry LIBS fmt::fmt)

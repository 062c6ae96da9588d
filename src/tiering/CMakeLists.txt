dohle_module(NAME tiering NO_EXCEPTIONS DEPS base runtime records protocol security storage LIBS fmt::fmt PkgConfig::ZSTD OpenSSL::Crypto)

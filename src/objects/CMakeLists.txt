dohle_module(NAME objects DEPS base runtime http LIBS fmt::fmt absl::time OpenSSL::Crypto)
dohle_optimize_for_size(aws/*.cc memory_store.cc s3/responses.cc)

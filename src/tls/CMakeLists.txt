dohle_module(NAME tls DEPS base runtime LIBS fmt::fmt OpenSSL::SSL OpenSSL::Crypto)
dohle_optimize_for_size(certificate.cc certificate_authority.cc certificate_review.cc crl.cc jks.cc key_store.cc pem.cc pkcs12.cc revocation.cc store_expiry.cc store_reloader.cc tls_context.cc)

// Where the verification of a peer's certificate follows Java's PKIX validator instead of OpenSSL's defaults.
#pragma once

#include <vector>

#include <openssl/x509_vfy.h>

#include "openssl_handles.h"

namespace dohle::tls {

// OpenSSL selects an issuer by name and key identifier, and does not try another if the signature is then wrong. This
// makes `store` select by signature among those of `anchors` that share a name. Call it before the store is used.
void distinguish_anchors_by_key(X509_STORE& store, const std::vector<OwnedCertificate>& anchors);

// False if a server is verifying a client certificate whose key usage lacks digitalSignature. OpenSSL also accepts
// keyAgreement. As in Java, a certificate that is itself in the trust store is exempt.
[[nodiscard]] bool may_sign_as_client(X509_STORE_CTX& verification);

}  // namespace dohle::tls

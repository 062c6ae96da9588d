// Registers the certificates and CRLs of a TlsContext with base/expiry.h.
#pragma once

#include <base/expiry.h>
#include <tls/tls_context.h>

namespace dohle::tls {

// For an owner that replaces its context while connections keep the old one. Null for a null `context`.
[[nodiscard]] ExpiryWatch watch_stores(const TlsContextRef& context);
// The same context, whose stores are registered for as long as a copy of the result exists.
[[nodiscard]] TlsContextRef with_watched_stores(const TlsContextRef& context);

}  // namespace dohle::tls

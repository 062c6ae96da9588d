// BrowserGuard: keeps web pages from driving a REST API that has no login. No I/O.
//
// A browser adds an Origin header to every request that a page uses to change something, and other clients send none.
// A page can avoid a foreign Origin by pointing its own DNS name at the server (DNS rebinding), but that name then
// appears in the Host header.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <http/message.h>

namespace dohle::http {

struct BrowserGuard {
  // Host names to accept besides those that no public DNS zone can have: IP addresses, names without a dot, and names
  // under .localhost, .localdomain, .local and .internal. "*" accepts all.
  std::vector<std::string> allowed_hosts;
  // Origins whose pages may call the API (CORS), such as "https://ui.example.org". "*" allows all.
  std::vector<std::string> allowed_origins;
  std::vector<std::string> allowed_methods = {"GET", "POST", "HEAD"};  // for those origins

  // Why the request is forbidden; nothing if it is allowed. The Host header of a request without an Origin is only
  // checked on a loopback listener: any other one is meant to be reached under names that the server does not know.
  [[nodiscard]] std::optional<std::string> check(const Request& request, bool is_loopback_listener) const;
  // The CORS headers for the response to an allowed request.
  [[nodiscard]] std::vector<Header> response_headers(const Request& request) const;
};

// Whether the request is a CORS preflight, to which the response is the CORS headers alone.
[[nodiscard]] bool is_preflight(const Request& request);

}  // namespace dohle::http

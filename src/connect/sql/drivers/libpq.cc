#include "sql/drivers/libpq.h"

#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include <base/collections.h>

#include "sql/url/postgres_options.h"

namespace dohle::connect {
namespace {

bool is_refusal(std::string_view why) {
  constexpr std::array<std::string_view, 6> kRefusals{"authentication failed",
                                                      "no password supplied",
                                                      "does not exist",
                                                      "no pg_hba.conf entry",
                                                      "must be superuser or replication role",
                                                      "permission denied"};
  return std::ranges::any_of(kRefusals, [&](std::string_view each) { return why.contains(each); });
}

// Before release 16, libpq cannot find them itself.
std::string system_certificates() {
  const char* const file = std::getenv(X509_get_default_cert_file_env());
  return file != nullptr && *file != '\0' ? file : X509_get_default_cert_file();
}

}  // namespace

const Libpq* libpq() {
  static const Libpq kLibrary;
  return kLibrary.is_complete() ? &kLibrary : nullptr;
}

Result<PGconn*> connect_libpq(const ConnectionSettings& settings) {
  const Libpq* pq = libpq();
  if (pq == nullptr) {
    return fail(Errc::kUnsupported, "PostgreSQL's library libpq.so.5 is not on this machine (Debian: libpq5)");
  }
  if (const auto at =
          std::ranges::find(settings, ConnectionSettings::value_type("target_session_attrs", kPreferPrimary));
      at != settings.end()) {
    ConnectionSettings attempt = settings;
    std::string& wanted = attempt[static_cast<std::size_t>(at - settings.begin())].second;
    wanted = "read-write";
    if (auto primary = connect_libpq(attempt)) return primary;
    wanted = "any";
    return connect_libpq(attempt);
  }
  const auto find = [&settings](std::string_view name) {
    return find_by(settings, &ConnectionSettings::value_type::first, name);
  };
  ConnectionSettings complete = settings;
  bool verifies_by_default = false;
  if (find("sslmode") == nullptr) {
    complete.emplace_back("sslmode", default_sslmode(find("host") == nullptr ? "" : find("host")->second));
    verifies_by_default = complete.back().second == "verify-full";
  }
  if (verifies_by_default && find("sslrootcert") == nullptr) complete.emplace_back("sslrootcert", system_certificates());
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : complete) {
    names.push_back(name.c_str());
    values.push_back(value.c_str());
  }
  names.push_back(nullptr);
  values.push_back(nullptr);
  PGconn* out = pq->connect(names.data(), values.data(), 0);
  if (pq->status(out) == CONNECTION_OK) return out;
  std::string why = one_line(pq->error(out));
  pq->finish(out);
  // libpq has found neither sslrootcert nor ~/.postgresql/root.crt.
  const bool lacks_authority = find("sslrootcert") == nullptr && why.contains("Either provide the file");
  if (lacks_authority && find("sslmode") != nullptr && find("sslmode")->second == "verify-full") {
    complete.emplace_back("sslrootcert", system_certificates());
    return connect_libpq(complete);
  }
  if (is_refusal(why)) return fail(Errc::kPermissionDenied, why);
  if (verifies_by_default) {
    why += " (By default, a remote server needs TLS and a trusted certificate. In connection.url, sslrootcert names its "
           "authority, sslmode=require skips the check, and sslmode=prefer also allows plain text. Change data capture "
           "has these settings with the prefix 'database.')";
  }
  return fail(Errc::kClosed, why);
}

std::string one_line(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '\n' || c == '\r' || c == '\t' ? ' ' : c;
  while (out.ends_with(' ')) out.pop_back();
  return out;
}

bool passes(std::string_view state) {
  return state.empty() || state.starts_with("08") || state.starts_with("53") || state.starts_with("57") ||
         state.starts_with("40");
}

}  // namespace dohle::connect

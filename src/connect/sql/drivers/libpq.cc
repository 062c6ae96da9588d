#include "sql/drivers/libpq.h"

#include <algorithm>
#include <array>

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
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : settings) {
    names.push_back(name.c_str());
    values.push_back(value.c_str());
  }
  std::string default_mode;
  if (find_by(settings, &ConnectionSettings::value_type::first, "sslmode") == nullptr) {
    const auto* host = find_by(settings, &ConnectionSettings::value_type::first, "host");
    default_mode = default_sslmode(host == nullptr ? "" : host->second);
    names.push_back("sslmode");
    values.push_back(default_mode.c_str());
  }
  names.push_back(nullptr);
  values.push_back(nullptr);
  PGconn* out = pq->connect(names.data(), values.data(), 0);
  if (pq->status(out) == CONNECTION_OK) return out;
  std::string why = one_line(pq->error(out));
  pq->finish(out);
  // libpq has no error codes for connecting.
  if (default_mode == "require" && why.contains("SSL")) {
    why += ". A remote server needs TLS by default; sslmode=prefer in connection.url, or database.sslmode=prefer for "
           "change data capture, allows an unencrypted connection";
  }
  return fail(is_refusal(why) ? Errc::kPermissionDenied : Errc::kClosed, why);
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

#include "dohle/resources/client_file.h"

#include <cstdio>
#include <utility>

#include <apply/logins.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <client/security_config.h>
#include <fmt/format.h>
#include <runtime/live/private_files.h>
#include <runtime/live/system.h>
#include <tls/tls_context.h>

#include "dohle/resources/plans.h"

namespace dohle::app {
namespace {

// The trusted certificates are copied as text: a store may also hold the caller's key, or share its password.
void add_tls_trust(const tls::TlsContext& context, const PropertyMap& own, PropertyMap& settings) {
  if (!context.trusted_certificates().empty()) {
    settings["ssl.truststore.type"] = "PEM";
    settings["ssl.truststore.certificates"] = context.to_pem().trusted;
  }
  if (!context.verifies_host_name()) settings["ssl.endpoint.identification.algorithm"] = "";
  for (const char* key : {"ssl.protocol", "ssl.enabled.protocols", "ssl.cipher.suites"}) {
    if (const std::string* value = find_or_null(own, key)) settings[key] = *value;
  }
}

}  // namespace

Task<Checked<ClientFile>> prepare_client_file(const VerbCall& call, std::string user) {
  client::Cluster& cluster = call.admin->cluster();
  ClientFile file{.path = call.options.text("output", user + ".properties")};
  if (file.path.empty() || (!call.options.has("output") && user.contains('/')))
    co_return complain("Name the file with --output.");
  if (cluster.shard().files().exists(file.path))
    co_return complain(fmt::format("{} exists. Move it, or name a new file with --output.", file.path));

  const apply::Caller caller = apply::identify_caller(call.settings, cluster.shard().files());
  const bool uses_scram = caller.credential && caller.credential->second.starts_with("SCRAM-");
  file.credential = {user, "SCRAM-SHA-512"};  // as the console and the REST proxy log in
  const auto random = runtime::make_system_random();
  file.password = fmt::format("{:016x}{:016x}{:016x}", random->next(), random->next(), random->next());
  const bool is_known_to_work = uses_scram && caller.credential->second == file.credential.second;
  if (!is_known_to_work && !call.options.has("sasl-server")) {
    // Only a login shows which mechanisms a listener has, and this one is meant to fail.
    log::set_level("client", log::Level::kOff);
    DOHLE_CO_ASSIGN(const auto check, co_await apply::check_password(cluster, file.credential, file.password));
    if (check.verdict == apply::PasswordCheck::Verdict::kUnknown && uses_scram) {
      file.credential.second = caller.credential->second;
    } else if (check.verdict == apply::PasswordCheck::Verdict::kUnknown) {
      co_return complain(fmt::format("The user could not log in with {}, because {}. Name another with --sasl-server.",
                                     file.credential.second, check.reason));
    }
  }
  const auto& security = cluster.config().security;
  const tls::TlsContextRef tls =
      security != nullptr && security->tls != nullptr ? security->tls->last_loaded()->context : nullptr;
  file.settings = apply::login_settings(file.credential, file.password);
  file.settings["bootstrap.servers"] =
      call.options.text("sasl-server", setting_text(call.settings, "bootstrap.servers"));
  file.settings["security.protocol"] = tls != nullptr ? "SASL_SSL" : "SASL_PLAINTEXT";
  if (tls != nullptr) add_tls_trust(*tls, call.settings, file.settings);
  co_return file;
}

Checked<> write_client_file(const ClientFile& file) {
  runtime::make_new_files_private();
  DOHLE_TRY(runtime::write_file_atomically(*runtime::make_system_files(), file.path, format_profile(file.settings)));
  print_plain_line(stderr,
                   fmt::format("Wrote the settings and the password of {} to {}", file.credential.first, file.path));
  return {};
}

}  // namespace dohle::app

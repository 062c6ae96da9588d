#include "dohle/everyday/connection.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <optional>
#include <utility>

#include <base/property_lists.h>
#include <console/terminal_text.h>
#include <fmt/core.h>
#include <runtime/live/live_shards.h>

#include "dohle/command.h"

namespace dohle::app {
namespace {

Checked<PropertyMap> settings_with_addresses(const ParsedOptions& options) {
  DOHLE_ASSIGN(PropertyMap settings, merged_properties(options, "command-config", "command-property"));
  if (const auto servers = options.text("bootstrap-server")) settings["bootstrap.servers"] = *servers;
  for (const ProfileService& service : kProfileServices) {
    if (const auto url = options.text(service.option)) settings[std::string(service.url_key)] = *url;
  }
  if (options.has("raw")) settings.erase(std::string(kRegistryService.url_key));
  if (const std::string* login = find_or_null(settings, kRegistryService.login_key))
    settings["schema.registry.basic.auth.user.info"] = *login;
  return settings;
}

std::unexpected<Complaint> missing_address(std::string_view option, std::string_view argument) {
  return complain(fmt::format("No address: pass --{} {}, or save it with `dohle profile add`.", option, argument));
}

Task<int> work_with_registry(Session session, const console::ServiceConfig& service, const RecordWork& work) {
  // A wrong address is reported sooner than an outage later on.
  constexpr std::int64_t kFirstContactMs = 5'000;
  client::Cluster& cluster = session.cluster;
  const auto reached =
      co_await cluster.retry(kFirstContactMs, [&cluster] { return cluster.refresh_metadata(Names()); });
  if (!reached) co_return exit_with(reached.error().message + "\n`dohle doctor` diagnoses the connection.");
  if (service.urls.empty()) co_return exit_code_after(co_await work(session, nullptr));
  const std::string urls = join(service.urls, ",", [](const http::Url& url) { return url.origin() + url.path; });
  auto registry = registry::RegistryClient::open(session.shards.at(0), urls, service.user_info, service.ssl);
  if (!registry) co_return exit_with(registry.error().message);
  co_return exit_code_after(co_await work(session, &*registry));
}

Task<int> work_with_api(runtime::Shard& shard, const console::ServiceConfig& service,
                        const std::function<Task<Checked<>>(RestApi&)>& work) {
  RestApi api(service, shard.files());
  co_return exit_code_after(co_await work(api));
}

}  // namespace

int exit_code_after(const Checked<>& outcome) {
  if (outcome) return 0;
  const Complaint& failure = outcome.error();
  return exit_with(console::printable_lines(failure.cause ? failure.cause->message : failure.message));
}

std::vector<Option> connection_options(const std::vector<std::string_view>& addresses) {
  std::vector<Option> options{{"bootstrap-server", Takes::kText, "HOST:PORT", "The brokers, instead of the profile's."},
                              {"registry", Takes::kText, "URL", "The Schema Registry, instead of the profile's."},
                              {"connect", Takes::kText, "URL", "The Connect workers, instead of the profile's."}};
  std::erase_if(options,
                [&addresses](const Option& option) { return std::ranges::count(addresses, option.name) == 0; });
  options.push_back({"command-config", Takes::kText, "FILE", "Client settings, instead of the profile's."});
  options.push_back({"command-property", Takes::kText, "KEY=VALUE", "One more setting. May be repeated.", true});
  return options;
}

Checked<PropertyMap> cluster_settings(const ParsedOptions& options) {
  DOHLE_ASSIGN(PropertyMap settings, settings_with_addresses(options));
  if (setting_text(settings, "bootstrap.servers").empty()) return missing_address("bootstrap-server", "HOST:PORT");
  return settings;
}

Checked<int> run_with_registry(const PropertyMap& settings, const RecordWork& work, StopSignal* stop) {
  DOHLE_ASSIGN(const auto service, console::read_service(settings, "schema.registry"));
  PropertyMap own = settings;
  own.try_emplace("client.id", "dohle-cli");
  return with_cluster(own, [&](Session session) { return work_with_registry(session, service, work); }, stop);
}

Task<Answer<Json>> RestApi::call(std::string method, std::string target, Json body) {
  const std::string text = body.is_null() ? "" : body.dump();
  http::ClientRequest request{.method = std::move(method),
                              .target = std::move(target),
                              .headers = {{"Accept", "application/json"}, {"Content-Type", "application/json"}},
                              .body = text,
                              .timeout = std::chrono::seconds(100)};  // Connect's own limit is 90
  DOHLE_CO_ASSIGN(const auto response, co_await client_.send(std::move(request)));
  const Result<Json> json = response.body.empty() ? Json() : parse_json(response.body);
  if (response.status / 100 == 2) {
    if (json) co_return *json;
    co_return client::failure(ErrorCode::kInvalidRequest,
                              "The response is not JSON; check the URL: " + json.error().message);
  }
  const std::string message = json.value_or(Json()).text_of("message", "The request failed");
  const std::map<int, ErrorCode> codes{{404, ErrorCode::kResourceNotFound}, {503, ErrorCode::kNetworkException}};
  co_return client::failure(find_or(codes, response.status, ErrorCode::kInvalidRequest),
                            fmt::format("{} (HTTP status {})", message, response.status));
}

Checked<console::ServiceConfig> service_config(const ProfileService& service, const ParsedOptions& options) {
  DOHLE_ASSIGN(const PropertyMap settings, settings_with_addresses(options));
  return console::read_service(settings, std::string(service.url_key.substr(0, service.url_key.rfind('.'))));
}

Checked<int> run_with_api(const ProfileService& service, const ParsedOptions& options,
                          const std::function<Task<Checked<>>(RestApi&)>& work) {
  DOHLE_ASSIGN(const auto config, service_config(service, options));
  if (config.urls.empty()) return missing_address(service.option, "URL");
  runtime::LiveShards shards({.shards = 1});
  return shards.run([&] { return work_with_api(shards.at(0), config, work); });
}

Checked<std::string> read_input_file(const std::string& path) {
  if (path != "-") return read_text_file(path);
  constexpr std::size_t kMaxInputBytes = std::size_t{16} << 20U;
  std::string text(kMaxInputBytes, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), stdin));
  if (std::ferror(stdin) != 0) return complain("Cannot read standard input.");
  if (text.size() == kMaxInputBytes) return complain("Standard input has 16 MiB or more.");
  return text;
}

}  // namespace dohle::app

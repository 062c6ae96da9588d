// How the everyday commands reach the brokers, the Schema Registry and Connect.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <base/json.h>
#include <console/rest_client.h>
#include <registry/registry_client.h>

#include "tools/cli/profile.h"
#include "tools/cli/tool.h"

namespace dohle::app {

// --command-config, and those of `addresses`: "bootstrap-server", "registry" and "connect".
[[nodiscard]] std::vector<Option> connection_options(const std::vector<std::string_view>& addresses);

// The settings of --command-config with the addresses of the options. Fails if they name no brokers.
[[nodiscard]] Checked<PropertyMap> cluster_settings(const ParsedOptions& options);

// Like run_admin(), but prints a failure as plain, printable text. The registry is null if `settings` name none.
using RecordWork = std::function<Task<Checked<>>(Session, registry::RegistryClient*)>;
[[nodiscard]] Checked<int> run_with_registry(const PropertyMap& settings, const RecordWork& work,
                                             StopSignal* stop = nullptr);

// The REST API of a registry or of Connect.
class RestApi {
 public:
  RestApi(const console::ServiceConfig& service, runtime::FileSystem& files) : client_(service, files) {}
  // Fails with the server's message unless the status is a success.
  // A null `body` is not sent, and an empty response is null. The status 404 is kResourceNotFound.
  [[nodiscard]] Task<Answer<Json>> call(std::string method, std::string target, Json body = {});

 private:
  console::RestClient client_;
};

// The address and login that the options and the profile give a service. It has no URL if they name none.
[[nodiscard]] Checked<console::ServiceConfig> service_config(const ProfileService& service,
                                                             const ParsedOptions& options);
// Prints a failure as plain, printable text, and returns the exit code.
[[nodiscard]] int exit_code_after(const Checked<>& outcome);

[[nodiscard]] Checked<int> run_with_api(const ProfileService& service, const ParsedOptions& options,
                                        const std::function<Task<Checked<>>(RestApi&)>& work);

// The bytes of a file, or of standard input for "-".
[[nodiscard]] Checked<std::string> read_input_file(const std::string& path);

}  // namespace dohle::app

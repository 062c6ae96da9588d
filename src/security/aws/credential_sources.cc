#include <security/aws/credential_sources.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/json.h>
#include <base/loopback.h>
#include <base/properties.h>
#include <base/trim.h>
#include <base/utc_time.h>
#include <fmt/format.h>
#include <security/aws/profiles.h>
#include <security/aws/signature.h>

#include "aws/sts_xml.h"

namespace dohle::security {
namespace {

constexpr std::size_t kMaxCredentialsBytes = std::size_t{64} << 10U;
constexpr runtime::Duration kLocalServiceTimeout = std::chrono::seconds(5);

std::unexpected<Error> no_credentials(std::string message) {
  return fail(Errc::kAuthenticationFailed, std::move(message));
}

bool has_keys(const AwsCredentials& credentials) {
  return !credentials.access_key_id.empty() && !credentials.secret_access_key.empty();
}

Result<AwsCredentials> with_expiration(AwsCredentials credentials, std::string_view expiration,
                                       std::string_view source) {
  credentials.expires_ms = parse_time_ms(expiration);
  if (has_keys(credentials) && (credentials.expires_ms || expiration.empty())) return credentials;
  return no_credentials(fmt::format("{} returned no valid credentials", source));
}

// The body of a successful response.
Result<std::string> body_from(std::string_view service, Result<http::ClientResponse> response) {
  if (!response) {
    const Errc code = response.error().code == Errc::kMalformed ? Errc::kClosed : response.error().code;
    return fail(code, fmt::format("{}: {}", service, response.error().message));
  }
  if (response->status == 200) return std::move(response->body);
  const std::string code = sts_text(response->body, "Code").substr(0, 100);
  std::string message = fmt::format("{} responded with status {}", service, response->status);
  if (!code.empty()) message += fmt::format(": {}: {}", code, sts_text(response->body, "Message").substr(0, 500));
  const bool is_busy = response->status >= 500 || response->status == 429 || code.starts_with("Throttling") ||
                       code == "IDPCommunicationError";
  return fail(is_busy ? Errc::kClosed : Errc::kAuthenticationFailed, std::move(message));
}

// The hosts to which AWS's SDKs send a container's token without TLS.
bool is_container_host(const std::string& host) {
  return is_loopback(host) || host == "169.254.170.2" || host == "169.254.170.23" || host == "fd00:ec2::23";
}

class CredentialSources {
 public:
  CredentialSources(const CredentialsOptions& options, const CredentialsContext& context)
      : options_(options), context_(context), settings_(context.environment, context.files, options.profile) {}

  Result<AwsCredentials> fetch() {
    DOHLE_ASSIGN(AwsCredentials credentials, from(options_.source));
    if (options_.role) return assume_role(*options_.role, credentials);
    return credentials;
  }

 private:
  Result<AwsCredentials> from(CredentialsSource source) {
    switch (source) {
      case CredentialsSource::kDefaultChain:
        return from_default_chain();
      case CredentialsSource::kEnvironment:
        return from_environment();
      case CredentialsSource::kWebIdentity:
        return from_web_identity({variable("AWS_ROLE_ARN"), variable("AWS_ROLE_SESSION_NAME")},
                                 variable("AWS_WEB_IDENTITY_TOKEN_FILE"));
      case CredentialsSource::kProfile:
        return from_profile(settings_.profile_name(), {});
      case CredentialsSource::kContainer:
        return from_container();
      case CredentialsSource::kInstance:
        return from_instance();
      case CredentialsSource::kContainerOrInstance:
        return is_in_container() ? from_container() : from_instance();
      case CredentialsSource::kPropertiesFile:
        return from_properties_file();
      case CredentialsSource::kStatic:
      case CredentialsSource::kAnonymous:
        break;
    }
    if (has_keys(options_.keys)) return options_.keys;
    return no_credentials("an access key and its secret must be set together");
  }

  [[nodiscard]] std::string variable(const char* name) const { return settings_.variable(name); }

  [[nodiscard]] bool is_in_container() const {
    return !variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").empty() ||
           !variable("AWS_CONTAINER_CREDENTIALS_FULL_URI").empty();
  }

  // A profile that only sets the region does not count. One that is selected by name has to exist.
  [[nodiscard]] bool is_profile_a_source() const {
    const Profile* profile = settings_.find_profile(settings_.profile_name());
    if (profile == nullptr) return settings_.profile_name() != "default";
    const auto keys = {"aws_access_key_id", "role_arn", "credential_process", "sso_session", "sso_start_url"};
    return std::ranges::any_of(keys, [&](const char* key) { return !profile->get(key).empty(); });
  }

  Result<AwsCredentials> from_default_chain() {
    if (auto found = from_environment()) return found;
    if (!variable("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) return from(CredentialsSource::kWebIdentity);
    if (is_profile_a_source()) return from(CredentialsSource::kProfile);
    if (is_in_container()) return from_container();
    auto found = from_instance();
    if (found || found.error().code == Errc::kCancelled) return found;
    return no_credentials(fmt::format(
        "no AWS credentials were found in the settings, the environment, a web identity, a profile{} or a container, "
        "and {}",
        settings_.file_errors(), found.error().message));
  }

  [[nodiscard]] Result<AwsCredentials> from_environment() const {
    AwsCredentials out{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")};
    if (!has_keys(out)) out = {variable("AWS_ACCESS_KEY"), variable("AWS_SECRET_KEY"), out.session_token};
    if (has_keys(out)) return out;
    return no_credentials("no AWS credentials were found in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }

  [[nodiscard]] Result<AwsCredentials> from_properties_file() const {
    DOHLE_ASSIGN(const std::string text, read_secret_file(context_, options_.file));
    const PropertyMap properties = parse_java_properties(text).value_or(PropertyMap());
    const auto value_of = [&properties](const std::string& name) {
      return std::string(trimmed(find_or(properties, "rsm.config.storage." + name, find_or(properties, name))));
    };
    AwsCredentials out{value_of("aws.access.key.id"), value_of("aws.secret.access.key"), value_of("aws.session.token")};
    if (has_keys(out)) return out;
    return no_credentials(fmt::format("{} must set aws.access.key.id and aws.secret.access.key", options_.file));
  }

  // `path` holds the profiles that have this one as their source.
  Result<AwsCredentials> from_profile(const std::string& name, std::vector<std::string> path) {
    const Profile* profile = settings_.find_profile(name);
    if (profile == nullptr) {
      return no_credentials(fmt::format("the AWS profile '{}' does not exist{}", name, settings_.file_errors()));
    }
    AwsCredentials keys{profile->get("aws_access_key_id"), profile->get("aws_secret_access_key"),
                        profile->get("aws_session_token")};
    const bool has_role = !profile->get("role_arn").empty();
    // As a source, a profile gives its keys and not its role, so it may be its own source.
    if (has_keys(keys) && (!has_role || !path.empty())) return keys;
    if (has_role) {
      constexpr std::size_t kMaxChainedProfiles = 16;
      if (path.size() == kMaxChainedProfiles || std::ranges::find(path, name) != path.end()) {
        return no_credentials(fmt::format("the source_profile of the AWS profile '{}' leads into a cycle", name));
      }
      path.push_back(name);
      return from_role_in(*profile, std::move(path));
    }
    if (const std::string command = profile->get("credential_process"); !command.empty()) {
      const std::string source = fmt::format("the credential_process of the AWS profile '{}'", name);
      const auto output = context_.run_command(command);
      if (!output) return no_credentials(fmt::format("{} failed: {}", source, output.error().message));
      return parse_json_credentials(*output, source);
    }
    return no_credentials(fmt::format(
        "the AWS profile '{}' has no keys, role_arn or credential_process; single sign-on is not supported", name));
  }

  Result<AwsCredentials> from_role_in(const Profile& profile, std::vector<std::string> path) {
    const AssumedRole role{.arn = profile.get("role_arn"),
                           .session_name = profile.get("role_session_name"),
                           .external_id = profile.get("external_id"),
                           .duration_seconds = parse_number<std::int64_t>(profile.get("duration_seconds")).value_or(0)};
    if (const std::string file = profile.get("web_identity_token_file"); !file.empty()) {
      return from_web_identity(role, file);
    }
    const std::string source = profile.get("credential_source");
    Result<AwsCredentials> credentials = no_credentials(
        fmt::format("the AWS profile '{}' needs a source_profile, a web_identity_token_file, or a credential_source of "
                    "Environment, EcsContainer or Ec2InstanceMetadata",
                    path.back()));
    if (const std::string parent = profile.get("source_profile"); !parent.empty()) {
      credentials = from_profile(parent, std::move(path));
    } else if (source == "Environment") {
      credentials = from_environment();
    } else if (source == "EcsContainer") {
      credentials = from_container();
    } else if (source == "Ec2InstanceMetadata") {
      credentials = from_instance();
    }
    return credentials ? assume_role(role, *credentials) : credentials;
  }

  Result<AwsCredentials> from_web_identity(const AssumedRole& role, const std::string& token_file) {
    if (role.arn.empty() || token_file.empty()) {
      return no_credentials("a web identity needs both AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE");
    }
    DOHLE_ASSIGN(const std::string token, read_secret_file(context_, token_file));
    return call_sts("Action=AssumeRoleWithWebIdentity&WebIdentityToken=" + http::encode_percent(token), role, nullptr);
  }

  Result<AwsCredentials> assume_role(const AssumedRole& role, const AwsCredentials& caller) {
    std::string form = "Action=AssumeRole";
    if (!role.external_id.empty()) form += "&ExternalId=" + http::encode_percent(role.external_id);
    return call_sts(std::move(form), role, &caller);
  }

  Result<AwsCredentials> call_sts(std::string form, const AssumedRole& role, const AwsCredentials* caller) {
    const std::int64_t now_ms = context_.clock.wall_ms();
    const std::string session = role.session_name.empty() ? fmt::format("dohle-{}", now_ms) : role.session_name;
    form += fmt::format("&Version=2011-06-15&RoleArn={}&RoleSessionName={}", http::encode_percent(role.arn),
                        http::encode_percent(session));
    if (role.duration_seconds > 0) form += fmt::format("&DurationSeconds={}", role.duration_seconds);
    std::string region = options_.sts_region.empty() ? settings_.region() : options_.sts_region;
    if (region.empty()) region = context_.default_region;
    http::ClientRequest request{.method = "POST",
                                .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                                .body = form,
                                .max_response_bytes = kMaxCredentialsBytes};
    DOHLE_ASSIGN(request.server, settings_.endpoint("sts", "", region));
    const auto send_at = [&](std::int64_t time_ms) {
      http::ClientRequest attempt = request;
      if (caller != nullptr) sign_request(attempt, *caller, {"sts", region, time_ms});
      return context_.send_to_sts(attempt);
    };
    auto response = send_at(now_ms);
    if (const auto skew_ms = response ? clock_skew_in(*response, now_ms) : std::nullopt)
      response = send_at(now_ms + *skew_ms);
    DOHLE_ASSIGN(const std::string body,
                 body_from(fmt::format("STS, asked for the role {},", role.arn), std::move(response)));
    return parse_sts_credentials(body);
  }

  Result<AwsCredentials> from_container() {
    constexpr std::string_view kService = "the container's credentials endpoint";
    if (!is_in_container()) return no_credentials("no AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI is set");
    const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const std::string text =
        relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") : "http://169.254.170.2" + relative;
    const auto url = http::parse_url(text);
    if (!url || (!url->is_https && !is_container_host(url->host))) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("{} must be an https URL, or be on loopback or an address of ECS or EKS", kService));
    }
    // The parsed path has lost a trailing slash.
    const auto path_start = text.find('/', text.find("://") + 3);
    http::ClientRequest request{.server = {.is_https = url->is_https, .host = url->host, .port = url->port},
                                .target = path_start == std::string::npos ? "/" : text.substr(path_start),
                                .timeout = kLocalServiceTimeout,
                                .max_response_bytes = kMaxCredentialsBytes};
    std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    if (const std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
      DOHLE_ASSIGN(token, read_secret_file(context_, file));
    }
    if (!token.empty()) request.headers.push_back({"authorization", token});
    DOHLE_ASSIGN(const std::string body, body_from(kService, context_.send_locally(request)));
    return parse_json_credentials(body, kService);
  }

  [[nodiscard]] Result<http::Url> instance_endpoint() const {
    std::string text = settings_.get("AWS_EC2_METADATA_SERVICE_ENDPOINT", "ec2_metadata_service_endpoint");
    const std::string mode =
        settings_.get("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ec2_metadata_service_endpoint_mode");
    if (text.empty()) text = mode.ends_with('6') ? "http://[fd00:ec2::254]" : "http://169.254.169.254";
    auto url = http::parse_url(text);
    if (!url) return fail(Errc::kInvalidConfig, "AWS_EC2_METADATA_SERVICE_ENDPOINT: " + url.error().message);
    return url;
  }

  Result<AwsCredentials> from_instance() {
    constexpr std::string_view kService = "the instance metadata service";
    const auto is_true = [](const std::string& text) { return ascii_lower(text) == "true"; };
    if (is_true(variable("AWS_EC2_METADATA_DISABLED"))) {
      return no_credentials(fmt::format("AWS_EC2_METADATA_DISABLED turns off {}", kService));
    }
    http::ClientRequest request{.method = "PUT",
                                .target = "/latest/api/token",
                                .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}},
                                .timeout = kLocalServiceTimeout,
                                .max_response_bytes = kMaxCredentialsBytes};
    DOHLE_ASSIGN(request.server, instance_endpoint());
    const auto token = body_from(kService, context_.send_locally(request));
    request.method = "GET";
    request.headers.clear();
    if (token) {
      request.headers.push_back({"x-aws-ec2-metadata-token", std::string(trimmed(*token))});
    } else {
      // Version 1 has no token. In a container, the hop limit may drop the response to version 2.
      const Errc code = token.error().code;
      const bool allows_v1 = !is_true(settings_.get("AWS_EC2_METADATA_V1_DISABLED", "ec2_metadata_v1_disabled"));
      if (!allows_v1 || (code != Errc::kAuthenticationFailed && code != Errc::kTimedOut)) return fail(token.error());
    }
    request.target = "/latest/meta-data/iam/security-credentials/";
    auto listing = context_.send_locally(request);
    if (listing && listing->status == 404) return no_credentials("the instance has no IAM role");
    DOHLE_ASSIGN(const std::string roles, body_from(kService, std::move(listing)));
    request.target += http::encode_percent(trimmed(std::string_view(roles).substr(0, roles.find('\n'))), "+=,@");
    DOHLE_ASSIGN(const std::string body, body_from(kService, context_.send_locally(request)));
    return parse_json_credentials(body, kService);
  }

  const CredentialsOptions& options_;
  const CredentialsContext& context_;
  SharedSettings settings_;
};

}  // namespace

Result<std::string> read_secret_file(const CredentialsContext& context, const std::string& path) {
  const auto text = runtime::read_file(context.files, path, kMaxCredentialsBytes);
  if (!text) return no_credentials("the credentials cannot be read: " + text.error().message);
  return std::string(trimmed(*text));
}

Result<AwsCredentials> parse_sts_credentials(std::string_view xml) {
  if (!xml.contains("</Credentials>")) return no_credentials("STS returned no valid credentials");
  const auto text = [xml](const char* name) { return sts_text(xml, name); };
  return with_expiration({text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken")}, text("Expiration"),
                         "STS");
}

Result<AwsCredentials> parse_json_credentials(std::string_view text, std::string_view source) {
  const Json json = parse_json(text).value_or(Json());
  return with_expiration({json.text_of("AccessKeyId"), json.text_of("SecretAccessKey"),
                          json.text_of("Token", json.text_of("SessionToken"))},
                         json.text_of("Expiration"), source);
}

Result<AwsCredentials> fetch_credentials(const CredentialsOptions& options, const CredentialsContext& context) {
  return CredentialSources(options, context).fetch();
}

}  // namespace dohle::security

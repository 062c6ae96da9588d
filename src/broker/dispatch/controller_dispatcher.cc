#include "dispatch/controller_dispatcher.h"

#include <atomic>
#include <expected>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include <broker/config/authorizer_settings.h>
#include <protocol/api_table.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/describe_configs_request.h>
#include <runtime/transit.h>

#include "dispatch/dispatcher.h"
#include "handlers/api_versions.h"
#include "handlers/config_resources.h"

namespace dohle::broker {
namespace {

using protocol::ApiVersionsRequest;

// What goes over to shard 0, and what comes back: the response, or why to close the connection.
struct Passed {
  ForeignSlice frame;
  std::string listener;
  std::string principal;
  std::string host;
  bool token_authenticated = false;
  metadata::ClosedFlag connection;
};
using Answered = std::expected<std::vector<runtime::TransitFragment>, std::string_view>;
constexpr std::string_view kDoesNotParse = "a malformed request";

bool is_served(std::int16_t api_key) {
  return api_key == ApiVersionsRequest::kApiKey || api_key == protocol::DescribeConfigsRequest::kApiKey ||
         metadata::ControllerApis::serves(api_key);
}

bool is_served(const protocol::RequestHeader& header) {
  const auto* api = protocol::find_api(header.api_key);
  return api != nullptr && is_served(header.api_key) && header.api_version >= api->min_version &&
         header.api_version <= api->max_version;
}

std::vector<AnnouncedApi> announced_apis() {
  std::vector<AnnouncedApi> out;
  for (const auto& api : protocol::api_table()) {
    if (is_served(api.key)) out.push_back({api.key, api.min_version, api.max_version});
  }
  return out;
}

// Returns nothing if the request is malformed.
template <typename Request>
std::optional<protocol::Writer> serve_locally(const protocol::RequestHeader& header, Reader& reader, auto handle) {
  const auto request = Request::decode(reader, header.api_version);
  if (!request) return std::nullopt;
  protocol::Writer writer = begin_answer(header);
  handle(*request).encode(writer, header.api_version);
  return writer;
}

runtime::Task<Answered> serve_at_home(ControllerDispatcher::Home& home, Passed passed) {
  const Slice frame = Slice::adopt(std::move(passed.frame));
  Reader reader(frame.bytes());
  auto header = protocol::RequestHeader::decode(reader);
  if (!header) co_return std::unexpected(kDoesNotParse);
  if (!home.apis.authorizer().is_ready() && !config::starts_early(home.config.from_file(), passed.listener)) {
    co_return std::unexpected("the ACLs are not loaded yet, and the listener is not in early.start.listeners");
  }
  std::optional<protocol::Writer> answer;
  if (header->api_key == ApiVersionsRequest::kApiKey) {
    answer = serve_locally<ApiVersionsRequest>(*header, reader, [&](const auto& request) {
      const ApiVersionsSource source{home.cluster_id, home.node_id, *home.metadata.image()};
      return describe_api_versions(request, header->api_version, source,
                                   limit_versions(announced_apis(), home.max_api_versions));
    });
  } else if (header->api_key == protocol::DescribeConfigsRequest::kApiKey) {
    answer = serve_locally<protocol::DescribeConfigsRequest>(*header, reader, [&](const auto& request) {
      const security::Access access(home.apis.authorizer(), passed.principal, passed.host, request.kName);
      return describe_configs(request, {home.metadata.image(), home.config, home.node_id}, access);
    });
  } else {
    answer = co_await home.apis.handle({.header = std::move(*header),
                                        .body = reader.rest(),
                                        .principal = std::move(passed.principal),
                                        .listener = std::move(passed.listener),
                                        .host = std::move(passed.host),
                                        .token_authenticated = passed.token_authenticated,
 .connection = std::move(passed.connection)});
  }
  if (!answer) co_return std::unexpected(kDoesNotParse);
  co_return runtime::share_fragments(answer->finish_frame());
}

}  // namespace

runtime::Task<void> ControllerDispatcher::handle(std::unique_ptr<transport::Request> request) {
  if (!is_served(request->header())) co_return co_await reject_unserved(std::move(request));
  auto& connection = request->connection();
  const auto is_closed = std::make_shared<std::atomic<bool>>(connection.closed().stopped());
  const auto watch = connection.closed().on_stop([is_closed] { *is_closed = true; });
  Passed passed{request->frame().share(), connection.listener(), connection.principal, connection.peer().host,
                connection.token_authenticated, is_closed};
  auto answered = co_await runtime::submit_to(
      home_.shard, [this, passed = std::move(passed)]() mutable { return serve_at_home(home_, std::move(passed)); });
  if (!answered) {
    request->close_connection(answered.error());
    co_return;
  }
  request->respond(runtime::take_fragments(std::move(*answered)));
}

}  // namespace dohle::broker

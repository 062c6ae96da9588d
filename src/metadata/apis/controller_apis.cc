#include <metadata/controller_apis.h>

#include <utility>

#include <fmt/format.h>

#include <base/reader.h>
#include <controller/core/controller_messages.h>
#include <controller/security/authorization_rules.h>
#include <metadata/error_responses.h>
#include <metadata/features.h>
#include <metadata/refusals.h>
#include <metadata/security_requests.h>
#include <protocol/error_code.h>
#include <protocol/messages/default_principal_data.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <protocol/messages/describe_user_scram_credentials_request.h>
#include <protocol/messages/envelope_request.h>
#include <raft/outbound.h>
#include <security/ip_address.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using protocol::Writer;

constexpr std::int8_t kControllerEndpoints = 2;  // DescribeCluster's endpoint type

template <typename Response>
Writer encode(const protocol::RequestHeader& header, const Response& response) {
  Writer writer;
  const protocol::ResponseHeader out{header.correlation_id, {}};
  out.encode(writer, header.api_key, header.api_version);
  response.encode(writer, header.api_version);
  return writer;
}

template <typename T>
Result<T> decode(const ControllerApis::Request& request) {
  Reader reader(request.body);
  return T::decode(reader, request.header.api_version);
}

// Sets the principal of a forwarded request. False if the Envelope has no readable one.
bool read_principal(const protocol::EnvelopeRequest& envelope, ControllerApis::Request& inner) {
  if (!envelope.request_principal) return false;
  Reader reader(envelope.request_principal->get());
  const auto version = reader.read<std::int16_t>();
  if (!reader.ok()) return false;
  const auto principal = protocol::DefaultPrincipalData::decode(reader, version);
  if (!principal) return false;
  inner.principal = fmt::format("{}:{}", principal->type.get(), principal->name.get());
  inner.token_authenticated = principal->token_authenticated;
  return true;
}

runtime::Task<std::optional<Writer>> no_response() { co_return std::nullopt; }

}  // namespace

// X(message): the APIs that do not go through Controller::handle. Each has a respond(), by default that of raft.
#define DOHLE_LISTENER_MESSAGES(X) \
  X(Fetch)                         \
  X(FetchSnapshot)                 \
  X(Vote)                          \
  X(BeginQuorumEpoch)              \
  X(EndQuorumEpoch)                \
  X(UpdateRaftVoter)               \
  X(Envelope)                      \
  X(DescribeAcls)                  \
  X(DescribeCluster)               \
  X(DescribeDelegationToken)       \
  X(DescribeUserScramCredentials)  \
  X(SaslHandshake)                 \
  X(SaslAuthenticate)

bool ControllerApis::serves(std::int16_t api_key) {
#define DOHLE_X(name) \
  if (api_key == protocol::name##Request::kApiKey) return true;
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
  DOHLE_LISTENER_MESSAGES(DOHLE_X)
#undef DOHLE_X
  return false;
}

template <typename T>
runtime::Task<typename T::Response> ControllerApis::respond(const Request& request, const T& decoded) {
  if constexpr (requires { refuse(decoded, request.principal); }) {
    co_return refuse(decoded, request.principal);
  } else if constexpr (std::is_base_of_v<Unrestricted, Rule<T>>) {
    // Kafka's controllers announce these APIs, and fail.
    co_return error_response(decoded, ApiError::without_message(ErrorCode::kUnknownServerError));
  } else {
    co_return co_await around_.raft.handle(decoded, {request.header.api_version, request.listener});
  }
}

template <>
runtime::Task<protocol::DescribeAclsResponse> ControllerApis::respond(const Request& /*request*/,
                                                                      const protocol::DescribeAclsRequest& decoded) {
  if (!authorizer().is_enabled()) co_return error_response(decoded, no_authorizer_error());
  co_return describe_acls(around_.loader.image()->security().acls, decoded);
}

template <>
runtime::Task<protocol::EnvelopeResponse> ControllerApis::respond(const Request& request,
                                                                  const protocol::EnvelopeRequest& decoded) {
  // The forwarding broker looks for another controller when the envelope itself says so.
  if (!around_.controller.is_active()) co_return error_response(decoded, ErrorCode::kNotController);
  Request inner;
  if (!read_principal(decoded, inner)) co_return error_response(decoded, ErrorCode::kPrincipalDeserializationFailure);
  const auto address = security::IpAddress::from_bytes(decoded.client_host_address.get());
  Reader reader(decoded.request_data.get());
  auto header = protocol::RequestHeader::decode(reader);
  if (!address || !header || !is_forwarded(header->api_key))
    co_return error_response(decoded, ErrorCode::kInvalidRequest);
  inner.header = std::move(*header);
  inner.body = reader.rest();
  inner.listener = request.listener;
  inner.forwarded = true;
  inner.host = address->to_string();
  auto answer = co_await handle(std::move(inner));
  if (!answer) co_return error_response(decoded, ErrorCode::kInvalidRequest);
  protocol::EnvelopeResponse response;
  response.response_data = Blob::copy_of(answer->bytes());
  co_return response;
}

template <>
runtime::Task<protocol::DescribeClusterResponse> ControllerApis::respond(
    const Request& request, const protocol::DescribeClusterRequest& decoded) {
  protocol::DescribeClusterResponse response;
  response.endpoint_type = decoded.endpoint_type;
  const std::int16_t level = around_.loader.image()->features().metadata_version();
  if (level > 0 && !MetadataVersion(level).has_controller_registration()) {
    response.error_code = number(ErrorCode::kUnsupportedVersion);
    response.error_message = "Clients can connect to controllers only from metadata.version 3.7-IV0 on.";
    co_return response;
  }
  if (request.header.api_version == 0 || decoded.endpoint_type != kControllerEndpoints) {
    response.error_code = number(ErrorCode::kMismatchedEndpointType);
    response.error_message = "The request was sent to an endpoint of the wrong type: this one is a controller.";
    co_return response;
  }
  response.cluster_id = cluster_id_;
  response.controller_id = around_.raft.leader_and_epoch().leader.value_or(-1);
  for (const auto& [id, controller] : around_.loader.image()->cluster().controllers) {
    for (const EndpointImage& endpoint : controller->endpoints) {
      if (endpoint.listener != request.listener) continue;
      auto& node = response.brokers.emplace_back();
      node.broker_id = id;
      node.host = endpoint.host;
      node.port = endpoint.port;
      node.rack.reset();
    }
  }
  if (decoded.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        security::Access(authorizer(), request.principal, request.host, protocol::DescribeClusterRequest::kName)
            .cluster_operations();
  }
  co_return response;
}

template <typename T>
runtime::Task<std::optional<Writer>> ControllerApis::serve(Request request) {
  const auto decoded = decode<T>(request);
  if (!decoded) co_return std::nullopt;
  if constexpr (!std::is_base_of_v<Unrestricted, Rule<T>>) {
    if (!security::Access(authorizer(), request.principal, request.host, T::kName)
             .allows_cluster(Rule<T>::kOperation)) {
      const ErrorCode error = denial(authorizer(), ErrorCode::kClusterAuthorizationFailed);
      co_return encode(request.header, error_response(*decoded, error));
    }
  }
  const auto response = co_await respond(request, *decoded);
  co_return encode(request.header, response);
}

template <typename T>
runtime::Task<std::optional<Writer>> ControllerApis::to_controller(Request request) {
  const auto decoded = decode<T>(request);
  if (!decoded) co_return std::nullopt;
  ControllerRequestContext context;
  context.api_version = request.header.api_version;
  context.principal = request.principal;
  if (request.header.client_id) context.client_id = request.header.client_id->str();
  context.client_host = request.host;
  context.forwarded = request.forwarded;
  context.token_authenticated = request.token_authenticated;
  context.connection = request.connection;
  const auto response = co_await around_.controller.handle(*decoded, std::move(context));
  Writer writer = encode(request.header, response);
  if (observer_) observer_(request, writer.bytes());
  co_return writer;
}

runtime::Task<std::optional<Writer>> ControllerApis::handle(Request request) {
  const std::int16_t key = request.header.api_key;
#define DOHLE_X(name) \
  if (key == protocol::name##Request::kApiKey) return to_controller<protocol::name##Request>(std::move(request));
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X
#define DOHLE_X(name) \
  if (key == protocol::name##Request::kApiKey) return serve<protocol::name##Request>(std::move(request));
  DOHLE_LISTENER_MESSAGES(DOHLE_X)
#undef DOHLE_X
#undef DOHLE_LISTENER_MESSAGES
  return no_response();
}

}  // namespace dohle::metadata

#include "api/dispatch.h"

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "core/content_coding.h"
#include "core/json_cursor.h"

namespace dohle::rest {

using runtime::Task;

namespace {

constexpr std::size_t kMaxParsedBodyBytes = 1U << 20U;
constexpr std::size_t kTreeBytesPerJsonByte = 50;
constexpr std::size_t kSmallBodyBytes = 4096;  // such as a commit, which is served even at the memory limit

// A route on a listener.
struct Binding {
  Proxy& proxy;
  const Route& route;
  const http::Url& listener;
  security::AuditLog* audit_log;
  Json query_shape;
  Json body_shape;
};

std::string name_for_format(const Route& route, Format format) {
  if (!route.has_formats()) return route.name;
  if (format == Format::kJsonSchema) return route.name + "json-schema";
  return std::string(route.name).append(format_name(format == Format::kString ? Format::kBinary : format));
}

std::vector<std::string> names_of(const Route& route) {
  if (!route.has_formats()) return {route.name};
  constexpr std::array kFormats{Format::kBinary, Format::kJson, Format::kAvro, Format::kJsonSchema, Format::kProtobuf};
  return to_vector(kFormats, [&route](Format format) { return name_for_format(route, format); });
}

std::unexpected<ApiError> route_is_disabled(const Route& route) {
  return reject(route.method == "GET" ? kNotFound : 405, "The proxy's settings disable this route");
}

std::string base_url_of(const ProxyConfig& config, const http::Url& listener, const http::Request& request) {
  const auto& advertised = config.advertised_listeners;
  if (!advertised.empty()) {
    const auto same_scheme = std::ranges::find(advertised, listener.is_https, &http::Url::is_https);
    const http::Url& url = same_scheme == advertised.end() ? advertised.front() : *same_scheme;
    return url.origin() + url.path;
  }
  http::Url url = listener;
  const std::string* host = request.find_header("Host");
  if (!config.host_name.empty()) {
    url.host = config.host_name;
  } else if (host != nullptr) {
    const std::string* scheme = request.find_header("X-Forwarded-Proto");
    const bool is_https = scheme == nullptr ? listener.is_https : *scheme == "https";
    url = http::parse_url((is_https ? "https://" : "http://") + *host).value_or(listener);
  }
  return url.origin();
}

Outcome<> admit_call(const Call& call) {
  const Route& route = call.route;
  Access& access = call.proxy.access;
  if (std::ranges::none_of(names_of(route), [&access](const std::string& name) { return access.is_served(name); })) {
    return route_is_disabled(route);
  }
  if (call.request.method == "HEAD" && route.has_formats()) return reject(405, "HEAD would discard records");
  const auto format = format_in_header(call.request.find_header(route.method == "GET" ? "Accept" : "Content-Type"));
  return access.admit_request(name_for_format(route, format.value_or(Format::kBinary)), call.proxy.now_ms());
}

Outcome<> read_path(Call& call) {
  for (const auto& [name, value] : call.request.parameters) {
    if (valid_utf8_size(value) != value.size()) return reject(kBadRequest, "The path is not valid UTF-8");
    if (name == "topic" || name == "topic_name") call.topic = value;
    if (name != "partition" && name != "broker") continue;
    std::int32_t& id = name == "broker" ? call.broker : call.partition;
    id = parse_number<std::int32_t>(value).value_or(-1);
    if (id < 0)
      return reject(name == "broker" ? kNotFound : kPartitionNotFound, fmt::format("There is no {} {}", name, value));
  }
  return {};
}

Outcome<> read_query(Call& call, const Json& shape) {
  call.query = Json::object();
  for (const Json::Member& member : shape.members()) {
    const std::string name(member_name(member));
    const auto text = call.request.find_query(name);
    if (!text || text->empty()) continue;
    const bool is_text = !member.value.as_string().starts_with("int") && member.value != Json("boolean");
    call.query.add(name, is_text ? Json(*text) : parse_json(ascii_lower(*text)).value_or(Json(*text)));
  }
  const auto checked = shape.is_null() ? Outcome<>() : check_shape(call.query, shape, "query");
  return checked ? checked : reject(kBadRequest, checked.error().message);
}

Outcome<> read_body(Call& call, const Json& shape) {
  const std::string_view text = skip_byte_order_mark(call.request.body);
  if (shape.is_null() || call.route.body_use == BodyUse::kUnparsed) return {};
  if (text.size() > kMaxParsedBodyBytes) return reject(kTooLarge, "The body of this request may have at most 1 MiB");
  if (text.size() > kSmallBodyBytes && !call.memory.try_resize(text.size() * kTreeBytesPerJsonByte)) {
    return memory_exhausted();
  }
  const auto body = parse_json(text.empty() ? "null" : text);
  if (!body) return reject(kBadRequest, "Invalid body: " + body.error().message);
  call.body = coerce_integers(*body, shape);
  const int code = call.route.is_v2() ? kInvalidBody : kBadRequest;
  if (!call.body.is_null()) return check_shape(call.body, shape, "body", code);
  if (call.route.body_use == BodyUse::kOptional) return {};
  return reject(kInvalidPayload, "The request needs a body");
}

// As in Confluent's proxy, a produce request may name any cluster.
Task<Outcome<>> check_cluster_id(const Call& call) {
  const std::string id = call.parameter("cluster");
  const client::ClusterMetadata& metadata = call.admin().cluster().metadata();
  if (id.empty() || id == metadata.cluster_id || call.route.body_use == BodyUse::kUnparsed) co_return Outcome<>();
  DOHLE_CO_TRY(co_await call.admin().refresh_metadata(std::vector<std::string>()));
  if (id == metadata.cluster_id) co_return Outcome<>();
  co_return reject(kNotFound, fmt::format("There is no cluster {}; this one is {}", id, metadata.cluster_id));
}

Handled run_call(const Binding& binding, Call& call) {
  if (call.proxy.is_stopping) co_return reject(kUnavailable, "The proxy is shutting down");
  if (!call.route.name.empty()) {
    DOHLE_CO_TRY(admit_call(call));
    DOHLE_CO_ASSIGN(call.identity, co_await call.proxy.identities.find(call.request));
    DOHLE_CO_TRY(read_path(call));
    DOHLE_CO_TRY(read_query(call, binding.query_shape));
    DOHLE_CO_TRY(read_body(call, binding.body_shape));
    DOHLE_CO_TRY(co_await check_cluster_id(call));
  } else if (call.route.path != "/health" && call.request.user.empty()) {
    // Unless the listener has a login of its own, a propagated one also protects the metrics.
    DOHLE_CO_TRY(co_await call.proxy.identities.find(call.request));
  }
  co_return co_await call.route.handler(call);
}

http::Response to_response(const ProxyConfig& config, const Payload& payload) {
  http::Response response{.status = payload.status, .content_type = payload.content_type};
  if (!payload.text.empty()) response.body.push_back(Slice::copy_of(as_bytes(payload.text)));
  if (payload.status == kTooManyRequests) response.headers.push_back({"Retry-After", "1"});
  if (payload.status != 401) return response;
  if (config.propagates_tokens) response.headers.push_back({"WWW-Authenticate", R"(Bearer realm="Kafka")"});
  if (config.propagates_passwords || !config.propagates_tokens)
    response.headers.push_back({"WWW-Authenticate", R"(Basic realm="Kafka", charset="UTF-8")"});
  return response;
}

http::MemoryBudget& response_budget(const Call& call) {
  if (!call.route.returns_records()) return call.proxy.memory.requests;
  return call.is_forwarded ? call.proxy.memory.forwarded : call.proxy.memory.polls;
}

Task<http::Response> dispatch(const Binding& binding, const http::Request& request, http::Stream& stream) {
  Proxy& proxy = binding.proxy;
  const auto pass = proxy.calls.enter();
  http::MemoryReservation memory(proxy.memory.requests);
  Call call{proxy, binding.route, request, stream, memory, base_url_of(proxy.config, binding.listener, request)};
  Outcome<Payload> outcome = co_await run_call(binding, call);
  Payload payload = outcome ? std::move(*outcome) : Payload(outcome.error().status(), outcome.error().to_json().dump());
  if (payload.status == 0) payload.status = binding.route.status;
  if (payload.content_type.empty()) payload.content_type = binding.route.is_v2() ? kV2MediaType : kJsonMediaType;
  if (!binding.route.name.empty()) ++proxy.counters.responses[payload.status];
  if (binding.audit_log != nullptr) audit_call(*binding.audit_log, call, payload);
  http::Response response = to_response(proxy.config, payload);
  if (proxy.config.compresses_responses) compress_response(request, response);
  stream.charge_response(response_budget(call), response.body.empty() ? 0 : response.body.front().size());
  co_return response;
}

client::ClientConfig with_short_timeouts(client::ClientConfig config) {
  config.request_timeout_ms = config.default_api_timeout_ms = config.socket_connection_setup_timeout_ms = 3000;
  return config;
}

}  // namespace

Proxy::Proxy(runtime::Shard& own_shard, ProxyConfig own_config)
    : shard(own_shard),
      config(std::move(own_config)),
      memory(config.memory_limit_bytes),
      access(config.access),
      schemas(shard, config),
      identities(shard, config),
      instances(config.max_instances),
      peers(shard, config),
      health_check(shard, with_short_timeouts(config.producer_client.connection)) {}

// Names come from Kafka, which does not validate all of them.
Payload::Payload(const Json& json) : text(replace_invalid_utf8(json.dump())) {}

Outcome<> Call::check_format(Format format) const {
  if (proxy.access.is_served(name_for_format(route, format))) return {};
  return route_is_disabled(route);
}

Task<Outcome<>> Call::wait_for_memory(http::MemoryReservation& reservation, std::size_t bytes) const {
  const std::int64_t deadline_ms = proxy.now_ms() + kMemoryWaitMs;
  const auto should_give_up = [&] { return proxy.is_stopping || proxy.now_ms() >= deadline_ms; };
  if (!co_await reservation.wait_to_resize(bytes, should_give_up)) co_return memory_exhausted();
  co_return Outcome<>();
}

const RouteTable& route_table() {
  static const RouteTable table = [] {
    RouteTable all;
    for (const auto part : {metadata_routes, produce_routes, consumer_routes, poll_routes, v3_cluster_routes,
                            v3_topic_routes, v3_config_routes, v3_acl_routes, v3_group_routes, monitoring_routes}) {
      std::ranges::move(part(), std::back_inserter(all));
    }
    return all;
  }();
  return table;
}

http::Routes make_routes(Proxy& proxy, const http::Url& url, security::AuditLog* audit_log) {
  http::Routes routes;
  routes.refuse = [&proxy](int status, std::string_view why) {
    ++proxy.counters.responses[status];
    const Json error = ApiError(status, std::string(why)).to_json();
    http::Response response{.status = status,
                            .content_type = std::string(kJsonMediaType),
                            .body = {Slice::copy_of(as_bytes(error.dump()))}};
    if (status == kTooManyRequests) response.headers.push_back({"Retry-After", "1"});
    return response;
  };
  for (const Route& route : route_table()) {
    Binding binding{proxy, route, url, audit_log, parse_shape(route.query), parse_shape(route.body)};
    routes.add_with_stream(std::string(route.method), route.path, std::bind_front(dispatch, std::move(binding)));
  }
  return routes;
}

bool is_produce_stream(const http::Request& request) {
  return request.method == "POST" && request.path.starts_with("/v3/") && request.path.ends_with("/records");
}

std::vector<std::string> unknown_route_names(const AccessConfig& config) {
  std::set<std::string> known{"api.v3.topic-configs.alter-multi"};  // only Confluent's proxy has it
  for (const Route& route : route_table()) {
    for (const std::string& name : names_of(route)) known.insert({name, route_family(name)});
  }
  std::vector<std::string> names = config.allowlist;
  names.insert(names.end(), config.blocklist.begin(), config.blocklist.end());
  for (const auto& [name, cost] : config.costs) names.push_back(name);
  std::erase_if(names, [&known](const std::string& name) { return known.contains(name); });
  return names;
}

}  // namespace dohle::rest

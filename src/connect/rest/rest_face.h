// RestFace: Kafka Connect's REST API over a Herder.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <http/server.h>
#include <runtime/io_thread.h>
#include <runtime/live/monitor.h>
#include <runtime/sync.h>
#include <security/grant_reloader.h>
#include <security/rest_audit.h>

#include "api/clients.h"
#include "rest/connector_locks.h"
#include "rest/reply.h"
#include "rest/validator.h"
#include "runtime/herder.h"

namespace dohle::connect {

using OffsetList = std::vector<std::pair<Value, Value>>;  // partitions with their offsets

class RestFace {
 public:
  // Outlives the server that has its routes.
  explicit RestFace(Herder& herder, security::RestAccess access = {});
  // The routes under /admin may have listeners of their own.
  enum class Part : std::uint8_t { kAll, kWithoutAdmin, kOnlyAdmin };
  [[nodiscard]] http::Routes routes(Part part = Part::kAll);
  [[nodiscard]] const security::RestAccess& access() const { return access_; }
  // On the shard. See security::replace_grants().
  [[nodiscard]] Result<> reload_grants(const PropertyMap& settings, std::span<const std::string_view> types) {
    const auto hold = grants_lock_.enter();
    return security::replace_grants(access_.grants, settings, types);
  }
  // On the server's shard, when the worker has started; false: it never will. Requests wait for that, all but /health.
  void set_started(bool has_started);
  // Ends the requests that wait for a connector's server, so that the worker can stop.
  void stop_validations() { validator_.stop(); }

 private:
  // Authorizes a request, and audits it.
  [[nodiscard]] runtime::Task<http::Response> guard(const http::Handler& handler, const http::Request& request);
  // An action may wait for brokers or databases, and so gets a thread of its own, unless it is quick.
  enum class Speed : bool { kSlow, kQuick };
  [[nodiscard]] runtime::Task<http::Response> answer(Speed speed, const Action& action, const http::Request& request);
  [[nodiscard]] runtime::Task<Reply> run_on_own_thread(const Action& action, const http::Request& request);
  [[nodiscard]] runtime::Task<http::Response> metrics(const http::Request& request);

  // connectors.cc
  Reply list(const http::Request& request);
  Reply create(const http::Request& request);
  Reply show(const http::Request& request);
  Reply remove(const http::Request& request);
  Reply show_config(const http::Request& request);
  Reply put_config(const http::Request& request);
  Reply patch_config(const http::Request& request);
  Reply show_status(const http::Request& request);
  Reply show_tasks(const http::Request& request);
  Reply show_task_status(const http::Request& request);
  Reply restart(const http::Request& request);
  Reply restart_task(const http::Request& request);
  Reply show_topics(const http::Request& request);
  Reply reset_topics(const http::Request& request);
  Reply set_target(const http::Request& request, TargetState target);
  // The task that the request names, or the response that it does not exist.
  [[nodiscard]] std::expected<std::int32_t, Reply> find_task(const http::Request& request) const;
  // Whether the connector, as it is when the new settings have been validated, may be replaced; null if there is none.
  using Precondition = std::function<bool(const ConnectorState* current)>;
  // Nothing if the precondition does not hold.
  std::optional<Reply> store_config(const std::string& name, PropertyMap config, std::optional<TargetState> target,
                                    const Precondition& precondition);
  // offsets.cc
  Reply show_offsets(const http::Request& request);
  Reply change_offsets(const http::Request& request);  // PATCH alters some, and DELETE removes all
  [[nodiscard]] Result<> wait_for_end(const std::string& name) const;
  Result<kafka::Admin> admin() const;
  // plugins.cc
  Reply root(const http::Request& request);
  [[nodiscard]] runtime::Task<http::Response> health(const http::Request& request);
  Reply list_plugins(const http::Request& request);
  Reply plugin_keys(const http::Request& request);
  Reply validate_config(const http::Request& request);
  Reply list_loggers(const http::Request& request);
  Reply show_logger(const http::Request& request);
  Reply set_logger(const http::Request& request);

  [[nodiscard]] bool allows(const Plugin& plugin) const;
  [[nodiscard]] static std::string disabled_plugin_text(const Plugin& plugin);
  [[nodiscard]] std::optional<ConnectorState> find(const std::string& name) const;
  // Replaces masks with the secrets of the connector that `config` names, if the caller may change that connector.
  [[nodiscard]] Result<> restore_for_validation(const http::Request& request, PropertyMap& config);
  [[nodiscard]] Result<ConfigErrors> check(const Plugin& plugin, const PropertyMap& config);

  Herder& herder_;
  security::RestAccess access_;
  runtime::Monitor grants_lock_;  // for changing access_.grants, and for reading them off the shard
  std::unique_ptr<runtime::IoThread> quick_;
  std::vector<std::unique_ptr<runtime::IoThread>> idle_threads_;  // for slow requests; used on the shard only
  Validator validator_;
  ConnectorLocks locks_;
  runtime::StopSource start_ended_;
  bool has_started_ = false;
};

// `request` has been routed. `response` is the body of its successful response, and otherwise null. A route that is
// not known here needs a role for everything.
[[nodiscard]] security::ResourceUses request_uses(const http::Request& request, const Json* response);
[[nodiscard]] bool is_changing_request(const http::Request& request);

[[nodiscard]] std::string name_of(const http::Request& request);
[[nodiscard]] Reply not_validated(const Error& why);
[[nodiscard]] Reply no_connector(const std::string& name);
// An object of texts; numbers and truths count as theirs.
[[nodiscard]] Result<PropertyMap> properties_of(const Value& json);
[[nodiscard]] Result<PropertyMap> properties_in(const http::Request& request);

struct ConnectorCreation {
  std::string name;
  PropertyMap config;
  std::optional<TargetState> target;
};
// The body of POST /connectors. An error's message is that of the response.
[[nodiscard]] Result<ConnectorCreation> read_creation(const std::string& body);
// The settings of a connector's class, as far as they decide what is secret.
[[nodiscard]] const ConfigKeys& keys_of(const PropertyMap& config);
// The body of PATCH /connectors/{connector}/offsets: partitions with their offsets, where null deletes one.
[[nodiscard]] Result<OffsetList> read_offsets(const std::string& body);
// kMalformed if the offsets of this connector class have a known form, and these do not: it would start from the
// beginning after a typing error.
[[nodiscard]] Result<> check_source_offsets(std::string_view class_name, const OffsetList& offsets);
struct SinkOffsetChanges {
  kafka::Offsets altered;
  std::vector<kafka::TopicPartition> deleted;
};
// The same for a sink's consumer group. kMalformed if a member is missing or out of range.
[[nodiscard]] Result<SinkOffsetChanges> read_sink_offsets(const OffsetList& offsets);

}  // namespace dohle::connect

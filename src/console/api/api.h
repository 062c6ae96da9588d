// The JSON API under /api/v1/clusters/{cluster}. Every route declares what it does to the cluster, and one place checks
// the login, the role, the read-only mode and the content type, and writes the audit log. web/openapi.yaml describes
// the routes. A change is previewed first, and a loss must name its preview in a second request (change_path.cc).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <base/json.h>
#include <http/server.h>
#include <security/audit_log.h>
#include <security/grants.h>

#include "api/previews.h"
#include "api/rights.h"
#include "api/sessions.h"
#include "monitor/monitor.h"

namespace dohle::console {

// With any value, it asks for the preview of a change instead of the change.
inline constexpr std::string_view kPreviewHeader = "X-Preview";
// The id of the preview that a change must still match.
inline constexpr std::string_view kConfirmHeader = "X-Confirm";

// One request.
struct Call {
  const http::Request& request;
  Monitor& monitor;
  Json body;
  const security::Rights& rights;
  std::string user;  // empty without a login
  // For the log: what a change does beyond what its path says. Never a secret or the contents of a record.
  std::string details;
  // For request_uses(): the "partitions" that were changed or read, where the request does not list them in full. If
  // it is null, the response to a change is used, and a read is not audited.
  Json result;
  bool has_changed = false;  // a part of the change has taken effect, even if the request then fails
  bool is_dry = false;       // a preview, or the repetition of a change that has been applied

  // False for a program that sends a change directly. It is stopped only by a loss, not by a likely typing error.
  [[nodiscard]] bool is_reviewed() const {
    return request.find_header(kPreviewHeader) != nullptr || request.find_header(kConfirmHeader) != nullptr;
  }
  [[nodiscard]] const std::string& parameter(const std::string& name) const { return request.parameters.at(name); }
  [[nodiscard]] client::Admin& admin() const { return monitor.admin(); }
  [[nodiscard]] int controller_timeout_ms() const { return scaled_timeout_ms(monitor.cluster().config(), 7'000); }
  // The part of Monitor::snapshot() that the user may see.
  [[nodiscard]] runtime::Task<client::Answer<std::shared_ptr<const Snapshot>>> snapshot() const;
  // Whether the user may change the topic even if it is one of service_topics.h.
  [[nodiscard]] bool administers(std::string_view topic) const {
    return rights.role_on(security::kTopicType, topic) == Role::kAdministrator;
  }
};

// A response body in JSON.
struct Body {
  Body(const Json& json) : text(json.dump()) {}  // NOLINT: implicit by design
  explicit Body(std::string json_text, int http_status = 200) : text(std::move(json_text)), status(http_status) {}
  std::string text;
  int status = 200;
};
using Reply = runtime::Task<client::Answer<Body>>;
using Handler = std::function<Reply(Call&)>;
using PreviewTask = runtime::Task<client::Answer<Preview>>;
// Says what the handler of the same route would change, or why it must not. Changes nothing, and shows no secret.
using Previewer = std::function<PreviewTask(Call&)>;

class Api {
 public:
  // Adds the routes for the list of clusters and for logging in. The arguments outlive the routes; `audit_log` may
  // be null.
  Api(http::Routes& routes, const ConsoleConfig& config, Sessions& sessions, security::AuditLog* audit_log = nullptr);
  // `path` follows the cluster's name. `shape` is the JSON text of what check_shape() allows in the body.
  void add(const std::string& method, const std::string& path, Effect effect, Handler handler,
           std::string_view shape = "{}");
  // For a change that replaces or destroys something. Other changes have an empty preview.
  void add(const std::string& method, const std::string& path, Previewer previewer, Handler handler,
           std::string_view shape = "{}");

 private:
  struct Route {
    Effect effect;
    Previewer previewer;
    Handler handler;
    Json shape;
  };

  void add_route(const std::string& method, const std::string& path, Route entry);
  [[nodiscard]] runtime::Task<http::Response> serve(const Route& route, const http::Request& request);
  [[nodiscard]] Reply change(const Route& route, Call& call, std::string resource);
  [[nodiscard]] runtime::Task<http::Response> list_clusters(const http::Request& request);
  [[nodiscard]] runtime::Task<http::Response> log_in(const http::Request& request);
  [[nodiscard]] runtime::Task<http::Response> log_out(const http::Request& request);
  [[nodiscard]] runtime::Task<http::Response> begin_oidc_login(const http::Request& request);
  [[nodiscard]] runtime::Task<http::Response> finish_oidc_login(const http::Request& request);
  [[nodiscard]] http::Response oidc_failure(const http::Request& request, std::string_view user, std::string_view code,
                                            std::string_view message) const;
  void record(const http::Request& request, Effect effect, std::string_view user, int status,
              const security::ResourceUses& uses, bool is_partial = false) const;
  void record_call(const Call& call, Effect effect, std::string_view user, const http::Response& response) const;
  void route(const std::string& method, const std::string& path, http::Handler handler);

  http::Routes* routes_;
  const ConsoleConfig* config_;
  Sessions* sessions_;
  security::AuditLog* audit_log_;
  PreviewNames previews_;
  std::map<std::string, std::weak_ptr<runtime::Mutex>> locks_;  // by resource
};

void add_cluster_routes(Api& api);
void add_config_routes(Api& api);
void add_flow_routes(Api& api);
void add_group_routes(Api& api);
void add_proxy_routes(Api& api);
void add_record_routes(Api& api);
void add_rights_routes(Api& api);
void add_security_routes(Api& api);
void add_topic_routes(Api& api);
// Plans are computed on `planner`, which outlives the routes.
void add_balancer_routes(Api& api, runtime::IoThread& planner);
void add_reassignment_routes(Api& api, runtime::IoThread& planner);

// For the planner of `dohle apply`. They do not check that what an edit removes exists.
[[nodiscard]] apply::PlanOptions plan_options(const Call& call);
[[nodiscard]] client::Answer<Preview> preview_of_plan(apply::Plan plan);
// Plans an edit of the cluster, and has the brokers validate it. `declared` has an edit, whose owners must exist.
[[nodiscard]] PreviewTask preview_edit(Call& call, apply::DeclaredState declared);
// Fails if the topic does not exist. The preview has the topic's id, so a re-created topic conflicts.
[[nodiscard]] PreviewTask preview_on_topic(Call& call, Previewer previewer);

// From fresh metadata, which the cluster then has for the topic.
[[nodiscard]] runtime::Task<client::Answer<std::int32_t>> count_partitions(Call& call, std::string topic);
// Connect and the Schema Registry do not know Kafka's ACLs. With a Kafka login, reading them requires DescribeConfigs
// on the cluster, and changing them Alter.
[[nodiscard]] runtime::Task<client::Answer<>> check_service_rights(Call& call, Effect effect);
// Fails unless the user may see the subject or, if `id` is positive, one of the subjects that have that schema.
[[nodiscard]] runtime::Task<client::Answer<>> check_schema_rights(Call& call, std::int64_t id, std::string subject);
// The response to a change of several partitions: {}, or the first failure, which also lists those that were changed.
[[nodiscard]] client::Answer<Body> partitions_response(Call& call, const client::PerPartition<void>& results);
// The 403 for a user below administrator who changes a topic of service_topics.h.
[[nodiscard]] Body service_topic_denial();
// {"error": code, "message": ...}
[[nodiscard]] Body error_body(int status, std::string_view code, std::string_view message);
[[nodiscard]] http::Response error_response(int status, std::string_view code, std::string_view message);
// A 403 if the request's Host or Origin is foreign.
[[nodiscard]] std::optional<http::Response> reject_foreign(const ConsoleConfig& config, const http::Request& request);

}  // namespace dohle::console

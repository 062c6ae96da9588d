// The path of every change: preview, confirm, apply.
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include <apply/logins.h>
#include <apply/reconcile.h>
#include <console/secrets.h>
#include <fmt/format.h>

#include "api/api.h"
#include "api/json_fields.h"

namespace dohle::console {
namespace {

Json preview_json(const Preview& preview, std::string name) {
  return object({{"id", std::move(name)}, {"changes", Json::array_of(preview.changes, apply::change_json)}});
}

Body rejection_with_preview(int status, std::string_view code, std::string_view message, Json preview) {
  Json body = parse_json(error_body(status, code, message).text).value();
  return Body(body.add("preview", std::move(preview)).dump(), status);
}

PreviewTask preview_of(const Previewer& previewer, Call& call) {
  if (previewer) co_return co_await previewer(call);
  co_return Preview{.has_old_state = false};
}

// Brokers learn of a change later than the controller responds, and the page reads the new state at once.
runtime::Task<void> await_read_back(const Previewer& previewer, Call& call) {
  constexpr int kMaxReads = 20;
  for (int reads = 0; reads < kMaxReads; ++reads) {
    const auto rest = co_await previewer(call);
    if (!rest || rest->changes.empty()) break;
    co_await runtime::sleep_for(std::chrono::milliseconds(100), &call.monitor.cluster().stop());
  }
}

}  // namespace

Reply Api::change(const Route& route, Call& call, std::string resource) {
  const http::Request& http = call.request;
  const ChangeRequest request{
      resource, Json::array({call.user, http.method, http.path, http.query, sorted(call.body).dump()}).dump()};
  const std::string* name = http.find_header(kConfirmHeader);
  if (http.find_header(kPreviewHeader) != nullptr) {
    const std::uint64_t sequence = previews_.next_sequence();
    DOHLE_CO_ASSIGN(const Preview preview, co_await preview_of(route.previewer, call));
    co_return preview_json(preview, previews_.name_of(sequence, request, preview));
  }
  // Such a request does not wait for others, so a connector can be paused while its new settings are being validated.
  if (!route.previewer && name == nullptr) co_return co_await route.handler(call);

  std::erase_if(locks_, [](const auto& entry) { return entry.second.expired(); });
  std::shared_ptr<runtime::Mutex> mutex = locks_[resource].lock();
  if (mutex == nullptr) locks_[resource] = mutex = std::make_shared<runtime::Mutex>();
  const auto hold = co_await mutex->lock();
  if (auto applied = name == nullptr ? std::nullopt : previews_.find_applied(*name, request)) {
    call.is_dry = true;
    co_return Body(std::move(applied->response), applied->status);
  }
  const std::uint64_t sequence = previews_.next_sequence();
  DOHLE_CO_ASSIGN(const Preview preview, co_await preview_of(route.previewer, call));
  const auto shown = [&] { return preview_json(preview, previews_.name_of(sequence, request, preview)); };
  if (name != nullptr && !previews_.is_current(*name, request, preview)) {
    co_return rejection_with_preview(
        409, "PREVIEW_OUTDATED", "Nothing was changed: the request or the cluster differs from the preview.", shown());
  }
  if (const std::string harm = preview.harm(); name == nullptr && !harm.empty()) {
    co_return rejection_with_preview(
        428, "CONFIRMATION_REQUIRED",
        fmt::format("Nothing was changed. {}. To confirm, repeat the request with preview.id in the header {}.", harm,
                    kConfirmHeader),
        shown());
  }
  DOHLE_CO_ASSIGN(Body response, co_await route.handler(call));
  if (name == nullptr || response.status >= 400) co_return response;
  if (preview.can_be_read_back) co_await await_read_back(route.previewer, call);
  previews_.remember(*name, request, preview, {response.status, response.text});
  co_return response;
}

apply::PlanOptions plan_options(const Call& call) {
  const ClusterConfig& cluster = call.monitor.config();
  apply::Caller caller = cluster.has_kafka_login
                             ? apply::Caller{"User:" + call.user}
                             : apply::identify_caller(cluster.client, call.monitor.cluster().shard().files());
  // A page cannot state its principal, so a guess must not block the changes of other principals' ACLs.
  caller.is_certain = true;
  return {.checks_edit = false, .caller = std::move(caller), .hide_secrets = with_hidden_secrets};
}

client::Answer<Preview> preview_of_plan(apply::Plan plan) {
  DOHLE_TRY(plan.outcome());
  return Preview{std::move(plan.changes)};
}

PreviewTask preview_edit(Call& call, apply::DeclaredState declared) {
  const apply::Platform platform{&call.admin()};
  apply::PlanOptions options = plan_options(call);
  options.checks_edit = !declared.edit->owners.empty();
  DOHLE_CO_ASSIGN(apply::Plan plan, co_await apply::prepare(platform, declared, options));
  DOHLE_CO_TRY(co_await apply::check(platform, declared, plan));
  co_return Preview{.changes = std::move(plan.changes), .can_be_read_back = declared.edit->owners.empty()};
}

}  // namespace dohle::console

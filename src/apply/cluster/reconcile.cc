#include <apply/reconcile.h>

#include <utility>

#include <apply/cluster_reader.h>
#include <apply/logins.h>

#include "cluster/change_requests.h"
#include "cluster/consequences.h"
#include "cluster/group_reader.h"
#include "cluster/services.h"

namespace dohle::apply {
namespace {

using client::Answer;
using runtime::Task;

struct Submission {
  const DeclaredState& declared;
  bool validate_only = false;
  std::function<void(const Change&)> on_success = {};
  Messages rejections = {};
  Answer<> first_rejection = {};
};

// Repeats `attempt` while it fails with a retriable error. Without brokers, there is no client that sets a time limit.
Task<Answer<>> with_retries(const Platform& platform, std::function<Task<Answer<>>()> attempt) {
  if (platform.admin == nullptr) co_return co_await attempt();
  client::Cluster& cluster = platform.admin->cluster();
  co_return co_await cluster.retry(cluster.config().default_api_timeout_ms, attempt);
}

Task<Answer<ObservedState>> observe_platform(const Platform& platform, const DeclaredState& declared,
                                             const Scope& scope) {
  ObservedState observed;
  if (platform.admin != nullptr) {
    DOHLE_CO_ASSIGN(observed, co_await observe(*platform.admin, declared, scope));
    DOHLE_CO_TRY(co_await observe_groups(*platform.admin, declared, observed));
  }
  DOHLE_CO_TRY(co_await observe_subjects(platform, declared, scope, observed));
  DOHLE_CO_TRY(co_await observe_connectors(platform, declared, scope, observed));
  co_return observed;
}

// Leaves in `batch` the changes that failed with a retriable error, such as an exceeded mutation quota. Fails if that
// is all of them.
Task<Answer<>> submit_once(const Platform& platform, ChangeBatch& batch, Submission& submission) {
  DOHLE_CO_ASSIGN(const ChangeResults results, co_await send_changes(platform, batch, submission.validate_only));
  const ChangeBatch sent = std::exchange(batch, {});
  for (std::size_t i = 0; i < sent.size(); ++i) {
    // Validating a whole plan at once can exceed a quota that the changes themselves will wait for.
    const bool is_throttled = !results[i] && results[i].error().code == protocol::ErrorCode::kThrottlingQuotaExceeded;
    if (results[i] || (is_throttled && submission.validate_only)) {
      if (submission.on_success) submission.on_success(*sent[i]);
    } else if (results[i].error().is_retriable()) {
      batch.push_back(sent[i]);
    } else {
      if (submission.rejections.empty()) submission.first_rejection = results[i];
      submission.rejections.push_back(describe_problem(submission.declared, *sent[i], results[i].error().message));
    }
  }
  co_return batch.size() < sent.size() ? Answer<>{} : results.front();
}

Task<Answer<>> submit(const Platform& platform, ChangeBatch batch, Submission& submission) {
  const auto attempt = [&] { return submit_once(platform, batch, submission); };
  while (!batch.empty()) DOHLE_CO_TRY(co_await with_retries(platform, attempt));
  co_return Answer<>{};
}

Task<Answer<Submission>> submit_for_validation(const Platform& platform, const DeclaredState& declared,
                                               const Plan& plan) {
  Submission validation{.declared = declared, .validate_only = true};
  for (ChangeBatch& batch : batch_changes(plan.changes))
    DOHLE_CO_TRY(co_await submit(platform, std::move(batch), validation));
  co_return validation;
}

// Brokers learn of a change after the controller has acknowledged it, so a difference is a retriable error.
Task<Answer<>> read_back(const Platform& platform, const DeclaredState& declared, const PlanOptions& options) {
  DOHLE_CO_ASSIGN(const ObservedState observed, co_await observe_platform(platform, declared, options.prune));
  const Plan rest = make_plan(declared, observed, options);
  if (!rest.errors.empty()) co_return client::failure(protocol::ErrorCode::kInvalidRequest, rest.errors.front());
  if (rest.changes.empty()) co_return Answer<>{};
  co_return client::failure(protocol::ErrorCode::kRequestTimedOut,
                            describe_problem(declared, rest.changes.front(), "the cluster still differs"));
}

}  // namespace

Task<Answer<Plan>> prepare(const Platform& platform, const DeclaredState& declared, const PlanOptions& options) {
  DOHLE_CO_ASSIGN(ObservedState observed, co_await observe_platform(platform, declared, options.prune));
  for (const Credential& credential : declared.credentials) {
    const Password& password = declared.passwords.at(credential.first);
    if (options.keeps_passwords || !password.value || password.is_generated ||
        !observed.credentials.contains(credential))
      continue;
    DOHLE_CO_ASSIGN(observed.passwords[credential],
                    co_await check_password(platform.admin->cluster(), credential, *password.value));
  }
  Plan plan = make_plan(declared, observed, options);
  if (platform.admin != nullptr) co_await measure(*platform.admin, observed, plan);
  co_return plan;
}

Task<void> measure(client::Admin& admin, const ObservedState& observed, Plan& plan) {
  for (Change& change : plan.changes) {
    if (!change.harm.empty()) co_await measure_consequence(admin, change, observed.may_hide_topics);
  }
}

Task<Answer<Messages>> validate(const Platform& platform, const DeclaredState& declared, const Plan& plan) {
  DOHLE_CO_ASSIGN(Submission validation, co_await submit_for_validation(platform, declared, plan));
  co_return std::move(validation.rejections);
}

Task<Answer<>> check(const Platform& platform, const DeclaredState& declared, const Plan& plan) {
  DOHLE_CO_TRY(plan.outcome());
  DOHLE_CO_ASSIGN(const Submission validation, co_await submit_for_validation(platform, declared, plan));
  co_return validation.first_rejection;
}

Task<Answer<>> execute(const Platform& platform, const DeclaredState& declared, PlanOptions options, const Plan& plan,
                       std::function<void(const Change&)> on_applied) {
  if (plan.changes.empty()) co_return Answer<>{};
  Submission submission{.declared = declared, .on_success = std::move(on_applied)};
  for (ChangeBatch& batch : batch_changes(plan.changes)) {
    DOHLE_CO_TRY(co_await submit(platform, std::move(batch), submission));
    if (!submission.rejections.empty()) {
      co_return client::failure(protocol::ErrorCode::kInvalidRequest, submission.rejections.front());
    }
  }
  // A coordinator, a registry and a worker have made a change when they acknowledge it.
  if (platform.admin == nullptr || (declared.edit && !declared.edit->names_of("group:").empty())) co_return Answer<>{};
  options.keeps_passwords = true;
  options.checks_edit = false;
  co_return co_await with_retries(platform, [&] { return read_back(platform, declared, options); });
}

}  // namespace dohle::apply

#include <metadata/controller_registration.h>

#include <chrono>

#include <base/backoff.h>
#include <base/check.h>
#include <base/log.h>
#include <metadata/features.h>
#include <protocol/error_code.h>
#include <protocol/messages/controller_registration_request.h>

#include "registration_parts.h"

namespace dohle::metadata {
namespace {

using std::chrono::milliseconds;
constexpr milliseconds kFirstRetry{5};
constexpr milliseconds kLongestRetry{1000};

protocol::ControllerRegistrationRequest registration_of(const ControllerRegistrationConfig& config) {
  protocol::ControllerRegistrationRequest request;
  request.controller_id = config.controller_id;
  request.incarnation_id = config.incarnation_id;
  add_listeners(request.listeners, config.endpoints);
  add_features(request);
  return request;
}

}  // namespace

bool ControllerRegistrar::is_registered() const {
  const auto& controllers = metadata_.image()->cluster().controllers;
  const auto at = controllers.find(config_.controller_id);
  return at != controllers.end() && at->second->incarnation_id == config_.incarnation_id;
}

void ControllerRegistrar::start() {
  metadata_.add_listener(this);
  runtime::spawn(run(gate_.enter()));
}

void ControllerRegistrar::on_metadata_update(const MetadataUpdate& update) {
  if (MetadataVersion(update.image->features().metadata_version()).has_controller_registration()) can_register_.set();
}

runtime::Task<void> ControllerRegistrar::run([[maybe_unused]] runtime::Gate::Pass pass) {
  DOHLE_CHECK(shard_.executor().is_current());
  const auto request = registration_of(config_);
  // The first election must not lengthen the backoff: Java's admin client hangs if it finds other controllers
  // registered before the active one.
  co_await can_register_.wait();
  metadata_.remove_listener(this);
  for (std::int64_t retries = 0; !stop_.stopped() && !is_registered(); ++retries) {
    auto sent = channel_.send(request, {});
    const auto response = co_await std::move(sent);
    if (response && response->error_code == 0 && is_registered()) co_return;
    log::debug("metadata", "Controller {} is not registered yet: {}.", config_.controller_id,
               response ? protocol::name(protocol::error_code_from(response->error_code)) : response.error().message);
    co_await runtime::sleep_for(exponential_backoff(kFirstRetry, kLongestRetry, retries), &stop_);
  }
}

runtime::Task<void> ControllerRegistrar::stop() {
  stop_.stop();
  can_register_.set();
  co_await gate_.wait_empty();
}

}  // namespace dohle::metadata

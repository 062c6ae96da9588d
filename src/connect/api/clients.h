// The clients that tasks and logs use. Their public names lie in dohle::v1; here they are called kafka.
#pragma once

#include <string_view>

#include <base/properties.h>
#include <base/result.h>
#include <dohle/admin.h>
#include <dohle/consumer.h>
#include <dohle/producer.h>

#include <connect/connector.h>

namespace dohle::connect {

namespace kafka = dohle::v1;

// The worker's settings for one kind of client, "producer", "consumer" or "admin": the brokers and how to reach them,
// and what stands behind that prefix; a connector's own .override settings over them.
[[nodiscard]] kafka::Settings client_settings(const PropertyMap& worker, std::string_view kind,
                                              const PropertyMap& connector = {});
// Whether a connector's .override settings make sense to them. Those that refer to something are left alone.
[[nodiscard]] ConfigErrors check_clients(const PropertyMap& worker, const PropertyMap& connector);
// Finds .override settings that would send the worker's SASL credentials to another address.
[[nodiscard]] ConfigErrors check_inherited_logins(const PropertyMap& worker, const PropertyMap& connector);
[[nodiscard]] Error error_of(const kafka::Error& error);
// The same of a record that was to be sent: kMalformed where the brokers will never take it.
[[nodiscard]] Error error_of_record(const kafka::Error& error);

// With the error of error_of().
template <typename T>
[[nodiscard]] Result<T> to_result(kafka::Result<T> done) {
  if (!done) return fail(error_of(done.error()));
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move(*done);
  }
}

// Invalid settings fail with kInvalidConfig.
template <typename Client>
[[nodiscard]] Result<Client> open_client(kafka::Settings settings) {
  // Keys are placed as Kafka Connect places them, also if a setting has librdkafka's name.
  if constexpr (std::is_same_v<Client, kafka::Producer>) settings.try_emplace("partitioner", "murmur2_random");
  auto client = Client::open(settings);
  if (!client) return fail(Errc::kInvalidConfig, client.error().message);
  return std::move(*client);
}

// Waits for the end of a call that may take as long as a broker is away; kCancelled when the task is to end first.
template <typename T>
[[nodiscard]] Result<T> wait_for(kafka::Future<T> call, runtime::Cancellation& interruption) {
  constexpr auto kStep = std::chrono::milliseconds(200);
  constexpr int kStepsToEnd = 25;  // what is under way when the task is to end has 5 s
  int steps = 0;
  for (;;) {
    kafka::Result<T> done = call.get(kStep);
    const bool has_ended = call.is_ready();
    if (has_ended && !done && done.error().code == kafka::ErrorCode::kRequestTimedOut) {
      // The call may have ended just after the step timed out.
      kafka::Result<T> late = call.get();
      if (late || late.error().code != kafka::ErrorCode::kRequestTimedOut) done = std::move(late);
    }
    if (done || has_ended) return to_result(std::move(done));
    if (interruption.is_cancelled() && ++steps > kStepsToEnd) return fail(Errc::kCancelled, "the task is stopping");
  }
}

}  // namespace dohle::connect

#include "runtime/source_transactions.h"

#include <chrono>

#include <fmt/format.h>

#include "api/clients.h"

namespace dohle::connect {

bool has_exactly_once_sources(const PropertyMap& worker) {
  return Config({}, worker).is("exactly.once.source.support", "enabled");
}

std::string transactional_id(const PropertyMap& worker, const TaskId& id) {
  return fmt::format("{}-{}-{}", Config({}, worker).text("group.id"), id.connector, id.task);
}

Result<> shut_out_tasks(const PropertyMap& worker, const std::string& connector, std::size_t tasks) {
  constexpr auto kLongest = std::chrono::seconds(30);
  for (std::size_t task = 0; task < tasks; ++task) {
    kafka::Settings settings = client_settings(worker, "producer");
    settings["transactional.id"] = transactional_id(worker, {connector, static_cast<std::int32_t>(task)});
    DOHLE_ASSIGN(auto producer, open_client<kafka::Producer>(settings));
    // Whoever comes last with an id is the only one who may use it.
    DOHLE_TRY(to_result(producer.init_transactions().get(kLongest)));
  }
  return {};
}

}  // namespace dohle::connect

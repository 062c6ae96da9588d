#include <dohle/transform.h>

#include <exception>
#include <utility>

#include <client/transformer.h>
#include <client/unused_settings.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "convert.h"
#include "loop_core.h"

namespace dohle::v1 {

namespace detail {

using runtime::Task;

namespace {

// What is left open by a program that died keeps others from the same records for so long.
constexpr const char* kTransactionTimeoutMs = "10000";
constexpr const char* kMaxPollRecords = "5000";

using Output = client::TransformWork::Output;

Output output_of(std::vector<OutgoingRecord> records) {
  Output out;
  out.reserve(records.size());
  for (OutgoingRecord& record : records) {
    out.push_back({std::move(record.topic), record.partition, record.timestamp_ms, std::move(record.key),
                   std::move(record.value), std::move(record.headers)});
  }
  return out;
}

// What the program makes of the records from `first` on. An exception is an answer too.
template <typename Work>
client::Answer<Output> attempt(const client::ConsumerRecord& first, const Work& work) {
  std::string thrown = "an exception not derived from std::exception";
  try {
    return output_of(work());
  } catch (const std::exception& exception) {
    thrown = exception.what();
  } catch (...) {
  }
  return client::failure(protocol::ErrorCode::kInvalidRecord,
                         fmt::format("Processing {}-{} from offset {} threw an exception: {}", first.topic,
                                     first.partition, first.offset, thrown));
}

client::TransformWork work_of(Transform transform) {
  client::TransformWork out;
  out.topics = std::move(transform.topics);
  if (transform.matches) out.matches = guarded_pattern(std::move(transform.matches));
  if (transform.each) {
    out.each = [each = std::move(transform.each)](const client::ConsumerRecord& record) {
      std::vector<Header> headers;
      headers.reserve(record.headers.size());
      return attempt(record, [&] { return each(to_public(record, headers)); });
    };
  }
  if (transform.all) {
    out.all = [all = std::move(transform.all)](const std::shared_ptr<const client::ConsumerRecords>& records) {
      return attempt((*records)[0], [&] { return all(to_public(records)); });
    };
  }
  return out;
}

}  // namespace

// The transformer on its shard.
class OwnTransformer final : public Tenant {
 public:
  OwnTransformer(runtime::Shard& shard, const client::ClientConfig& client, client::ConsumerConfig consumer,
                 client::ProducerConfig producer, bool id_is_own, client::TransformWork work)
      : Tenant(shard, client),
        transformer_(cluster_, std::move(consumer), std::move(producer), id_is_own, std::move(work)) {}

  [[nodiscard]] client::Transformer& transformer() { return transformer_; }

  Task<Result<>> run() {
    if (std::exchange(has_run_, true)) co_return Error{ErrorCode::kInvalidRequest, "A transformer runs once"};
    const auto ended = co_await transformer_.run();
    ended_.set();
    co_return result_of(ended);
  }

 private:
  Task<void> end(std::int64_t timeout_ms) override {
    transformer_.stop();
    if (has_run_) co_await finish_within(timeout_ms, ended_.wait());
  }

  client::Transformer transformer_;
  bool has_run_ = false;
  runtime::Event ended_;
};

class TransformerCore : public ClientCore<OwnTransformer> {
 public:
  using ClientCore::ClientCore;
};

}  // namespace detail

using detail::OwnTransformer;

Result<Transformer> Transformer::open(const Settings& settings, Transform transform, Loop* loop) {
  auto properties = detail::to_properties(settings);
  const bool id_is_own = !properties.contains("transactional.id");
  if (id_is_own) {
    const auto instance = properties.find("group.instance.id");
    const std::string name =
        instance != properties.end() ? instance->second : runtime::make_system_random()->uuid().to_string();
    properties["transactional.id"] = properties["group.id"] + "-" + name;
  }
  properties.try_emplace("transaction.timeout.ms", detail::kTransactionTimeoutMs);
  properties.try_emplace("max.poll.records", detail::kMaxPollRecords);
  properties.try_emplace("auto.offset.reset", "earliest");
  const auto client = client::checked_client_config(properties, client::ClientKind::kAny);
  if (!client) return detail::error_of(client.error());
  const auto consumer = client::ConsumerConfig::from(properties);
  if (!consumer) return detail::error_of(consumer.error());
  const auto producer = client::ProducerConfig::for_application(properties);
  if (!producer) return detail::error_of(producer.error());
  if (!consumer->group_id) return Error{ErrorCode::kInvalidGroupId, "group.id must be set"};
  if (!transform.each == !transform.all) {
    return Error{ErrorCode::kInvalidRequest, "A transformer needs either `each` or `all`"};
  }
  if (transform.topics.empty() && !transform.matches) {
    return Error{ErrorCode::kInvalidRequest, "A transformer needs topics to read"};
  }
  return Transformer(std::make_shared<detail::TransformerCore>(loop, *client, *consumer, *producer, id_is_own,
                                                               detail::work_of(std::move(transform))));
}

Transformer::Transformer(std::shared_ptr<detail::TransformerCore> core) : core_(std::move(core)) {}
Transformer::~Transformer() = default;
Transformer::Transformer(Transformer&&) noexcept = default;
Transformer& Transformer::operator=(Transformer&&) noexcept = default;

Future<> Transformer::run() {
  OwnTransformer& own = co_await core_->enter();
  co_return co_await own.run();
}
void Transformer::stop() {
  core_->loop().post([own = core_->own()] { own->transformer().stop(); });
}
std::vector<TopicPartition> Transformer::assignment() const {
  return core_->ask([](OwnTransformer& own) { return detail::to_public(own.transformer().assignment()); });
}
Metrics Transformer::metrics() const {
  const auto counts = core_->ask([](OwnTransformer& own) { return own.transformer().counts(); });
  return {{"process-total", static_cast<double>(counts.records)},
          {"commit-total", static_cast<double>(counts.transactions)},
          {"abort-total", static_cast<double>(counts.aborted)}};
}
Future<> Transformer::close(std::chrono::milliseconds timeout) { return core_->close(timeout); }

}  // namespace dohle::v1

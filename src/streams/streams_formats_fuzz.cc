// What a task reads that another program may have written: changelogs, repartition topics, commit metadata and JSON;
// and the messages of a classic group. The first byte chooses the store or topic; the second is the size of the key;
// key and value follow. The whole input is also read as a properties file with the settings of an instance.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/check.h>
#include <base/log.h>
#include <base/properties.h>
#include <base/streams_late_records.h>
#include <dohle/streams/builder.h>
#include <dohle/streams/json.h>

#include "group/classic_messages.h"
#include "runtime/streams_config.h"
#include "task/commit_metadata.h"
#include "task/task.h"

namespace dohle::v1::streams::detail {
namespace {

class DiscardingCollector final : public RecordCollector {
  Result<> send(const OutputRecord& /*record*/) override { return {}; }
  Result<std::int32_t> partition_count(std::string_view /*topic*/) override { return 1; }
};

std::shared_ptr<const TopologyPlan> plan_with_every_format() {
  using Text = std::string;
  StreamsBuilder builder;
  const auto stream = builder.stream<Text, Text>("stream");
  const auto table = builder.table<Text, Text>("table", {.name = "versions", .history_retention = Duration(50)});
  const auto joiner = [](Nullable<Text> left, Nullable<Text> right) { return left.value_or("") + right.value_or(""); };
  const auto groups = stream.group_by_key();
  groups.windowed_by(TimeWindows{Duration(10), Duration(5)}).count().suppress(Suppressed::until_window_closes());
  groups.windowed_by(SlidingWindows{Duration(10)})
      .emit_strategy(EmitStrategy::kOnWindowClose)
      .count()
      .to_stream()
      .repartition();
  groups.windowed_by(SessionWindows{Duration(10)})
      .emit_strategy(EmitStrategy::kOnWindowClose)
      .count()
      .to_stream()
      .repartition();
  stream.outer_join(builder.stream<Text, Text>("other"), joiner, JoinWindows{Duration(5), Duration(5)});
  stream.left_join(table, joiner, {.grace_period = Duration(5)});
  stream.to_table().left_join(table, [](const Text& value) { return value; }, joiner);
  table.group_by([](const Text& key, const Text& value) { return std::pair(value, key); }).count();
  builder.stream<Text, std::map<Text, std::vector<std::optional<float>>>>(
      "json", {.value_serde = json_serde<std::map<Text, std::vector<std::optional<float>>>>()});
  return *plan_topology(builder.build(), {{"application.id", "fuzz"}});
}

// Whatever can be decoded is decoded the same after it has been encoded.
template <typename Message>
void check_round_trip(std::optional<Message> (*decode)(dohle::Bytes), std::string_view bytes) {
  const std::optional<Message> message = decode(as_bytes(bytes));
  DOHLE_CHECK(!message || decode(encode(*message, TopologyPlan())) == message);
}

void check_settings(std::string_view text) {
  auto properties = parse_java_properties(text);
  if (!properties) return;
  // With TLS, the clients' settings would load key stores and download CRLs.
  std::erase_if(*properties, [](const auto& entry) { return entry.first.ends_with("security.protocol"); });
  const Settings settings(properties->begin(), properties->end());
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("stream").group_by_key().count();
  const auto plan = plan_topology(builder.build(), settings);
  DOHLE_CHECK(!plan || !(*plan)->subtopologies.empty());
  const auto config = StreamsConfig::parse(settings);
  DOHLE_CHECK(config || config.error().code == ErrorCode::kInvalidConfig);
  if (!config) return;
  DOHLE_CHECK(config->threads > 0 && config->replication_factor != 0 && !config->state_dir.empty());
  DOHLE_CHECK(!config->is_exactly_once ||
              config->consumer.own.isolation_level == client::IsolationLevel::kReadCommitted);
}

void run_with(std::size_t target, Bytes key, Bytes value) {
  static const std::shared_ptr<const TopologyPlan> plan = plan_with_every_format();
  std::vector<std::int32_t> ids;
  for (const Subtopology& subtopology : plan->subtopologies) ids.push_back(subtopology.id);
  MemoryBudget budget(1 << 20, 1000);
  const std::unique_ptr<StateBackend> backend = make_memory_backend(budget);
  DiscardingCollector collector;
  const TaskConfig config{.max_task_idle_ms = -1, .window_emit_interval_ms = 0, .join_emit_interval_ms = 0};
  const std::unique_ptr<Task> task = *Task::open(plan, {}, ids, config, {backend.get(), nullptr, &collector, &budget});

  const Header format = {"v", "\3"};
  const ConsumerRecord fuzzed{.timestamp_ms = 7, .key = key, .value = value, .headers = {&format, 1}};
  const ConsumerRecord ordinary[] = {{.offset = 1, .timestamp_ms = 8, .key = "k", .value = "k"},
                                     {.offset = 2, .timestamp_ms = kEndOfTimeMs, .key = "k", .value = "v"}};
  const std::size_t stores = task->stores().size();
  target %= stores + task->input_topics().size();
  if (target < stores && !task->restore(*task->stores()[target], {&fuzzed, 1})) return;
  if (!task->start(0, {{{"stream", 0}, {0, -1, value.str()}}})) return;
  for (std::size_t input = 0; input < task->input_topics().size(); ++input) {
    const std::string& topic = task->input_topics()[input];
    if (input + stores == target) task->add_records(input, {&fuzzed, 1}, nullptr);
    if (topic == "stream" || topic == "table" || topic == "other") task->add_records(input, ordinary, nullptr);
  }
  if (task->process(0, 100)) (void)task->flush();
}

}  // namespace
}  // namespace dohle::v1::streams::detail

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace detail = dohle::v1::streams::detail;
  dohle::log::set_level("streams", dohle::log::Level::kOff);
  detail::check_settings(dohle::as_text({data, size}));
  if (size < 2 || size - 2 < data[1]) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 2, size - 2);
  const std::string_view value = bytes.substr(data[1]);
  (void)dohle::StreamsLateRecords::parse(value);
  const detail::CommitMetadata metadata = detail::CommitMetadata::decode(value);
  const std::string encoded = metadata.encode();
  DOHLE_CHECK(encoded.size() <= detail::CommitMetadata::kMaxBytes);
  DOHLE_CHECK(value.size() > detail::CommitMetadata::kMaxBytes || detail::CommitMetadata::decode(encoded) == metadata);
  detail::check_round_trip(detail::decode_classic_subscription, value);
  detail::check_round_trip(detail::decode_classic_assignment, value);
  detail::run_with(data[0], bytes.substr(0, data[1]), value.empty() ? dohle::v1::Bytes() : value);
  return 0;
}

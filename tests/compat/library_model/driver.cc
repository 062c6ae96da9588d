// driver [loop]: makes the library's calls for a model in Python. It reads lines `CLIENT CALL ARGUMENT...`, and prints
// `ok VALUE...` or `CODE MESSAGE` for each. A call that begins with `~` drops its Future.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <iostream>
#include <iterator>
#include <map>
#include <mutex>
#include <optional>
#include <ranges>
#include <span>
#include <sstream>
#include <stdexcept>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <dohle/admin.h>
#include <dohle/consumer.h>
#include <dohle/group.h>
#include <dohle/log.h>
#include <dohle/producer.h>
#include <dohle/share_consumer.h>
#include <dohle/transform.h>

namespace {

using std::chrono::milliseconds;
using Partitions = std::vector<dohle::TopicPartition>;

// Callbacks also print lines, which begin with `*`.
void print(const std::string& line) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  std::cout << line << '\n' << std::flush;
}

std::string text_of(std::int64_t number) { return " " + std::to_string(number); }
std::string text_of(const dohle::TopicPartition& one) { return text_of(one.partition); }
std::string text_of(const dohle::PartitionInfo& one) { return text_of(one.partition); }
std::string text_of(const dohle::CommittedOffset& one) { return text_of(one.offset); }
std::string text_of(const dohle::OffsetAndTimestamp& one) { return text_of(one.offset); }
std::string text_of(const dohle::RecordMetadata& one) { return text_of(one.partition) + text_of(one.offset); }
std::string text_of(const dohle::ConsumerRecord& one) { return text_of(one.partition) + text_of(one.offset); }
std::string text_of(const std::string& word) { return " " + word; }
std::string text_of(const dohle::GroupListing& one) { return text_of(one.group_id); }
std::string text_of(const dohle::TopicDescription& one) { return text_of(std::ssize(one.partitions)); }
std::string text_of(const dohle::GroupDescription& group) {
  std::string text;  // the number of partitions of each member
  for (const auto& member : group.members) text += text_of(std::ssize(member.assignment));
  return text;
}
std::string text_of(const std::pair<const std::string, dohle::ConfigEntry>& one) {
  return text_of(one.first + "=" + one.second.value.value_or(""));
}
template <typename T>
std::string text_of(const std::pair<const dohle::TopicPartition, T>& one) {
  return text_of(one.second);
}
template <typename Range>
  requires requires(const Range& range) { range.begin(); }
std::string text_of(const Range& range) {
  std::string text;
  for (const auto& item : range) text += text_of(item);
  return text;
}
template <typename T>
std::string text_of(const dohle::Result<T>& result) {
  if (!result) return std::string(dohle::name(result.error().code)) + " " + result.error().message;
  if constexpr (!std::is_void_v<T>) return "ok" + text_of(*result);
  return "ok";
}

// Of a call about one partition.
template <typename T>
std::string text_of(const dohle::Result<dohle::Each<dohle::TopicPartition, T>>& result) {
  return result ? text_of(result->begin()->second) : text_of(dohle::Result<>(result.error()));
}

struct Call {
  std::string client;
  std::string name;
  bool drops = false;
  std::vector<std::string> arguments;

  [[nodiscard]] int number(std::size_t index) const { return std::stoi(arguments.at(index)); }
  // The arguments are a topic and its partitions, or a topic, a partition and an offset.
  [[nodiscard]] dohle::TopicPartition partition() const { return {arguments.at(0), number(1)}; }
  [[nodiscard]] dohle::Offsets offsets() const { return {{partition(), {.offset = number(2)}}}; }
  [[nodiscard]] Partitions partitions() const {
    Partitions all;
    for (std::size_t index = 1; index < arguments.size(); ++index) all.push_back({arguments[0], number(index)});
    return all;
  }
  [[nodiscard]] dohle::Settings settings() const {
    dohle::Settings all;
    for (const std::string& one : arguments) all[one.substr(0, one.find('='))] = one.substr(one.find('=') + 1);
    return all;
  }
  template <typename T>
  [[nodiscard]] std::string finish(dohle::Future<T> future) const {
    return drops ? "ok" : text_of(future.get());
  }
};

// TOPIC PARTITION KEY BYTES, where the key `null` and -1 bytes are null.
std::string send_record(dohle::Producer& producer, const Call& call) {
  const std::vector<unsigned char> value(call.number(3) < 0 ? 0 : call.number(3), 'v');
  dohle::ProducerRecord record{.topic = call.arguments[0], .key = call.arguments[2], .value = nullptr};
  if (call.arguments[2] == "null") record.key = nullptr;
  if (call.arguments[1] != "any") record.partition = call.number(1);
  if (call.number(3) >= 0) record.value = value;
  const auto report = [key = call.arguments[2]](const dohle::Result<dohle::RecordMetadata>& result) {
    print("* sent " + key + " " + text_of(result));
  };
  if (call.name == "check_size") return text_of(producer.check_size(record));
  if (call.name == "send_and_wait") return call.finish(producer.send(record));
  if (call.name == "send_without_callback") return text_of(producer.send(record, {}));
  if (call.name == "send") {
    producer.send(record).then(report);
  } else if (const auto taken = producer.send(record, report); !taken) {
    report(taken.error());
  }
  return "ok";
}

std::string run(dohle::Producer& producer, const Call& call) {
  const std::string& name = call.name;
  if (name == "flush") return call.finish(producer.flush());
  if (name == "room") return call.finish(producer.room());
  if (name == "partitions_for") return call.finish(producer.partitions_for(call.arguments.at(0)));
  if (name == "metric") return "ok" + text_of(static_cast<std::int64_t>(producer.metrics().at(call.arguments.at(0))));
  if (name == "init") return call.finish(producer.init_transactions());
  if (name == "begin") return text_of(producer.begin_transaction());
  if (name == "commit") return call.finish(producer.commit_transaction());
  if (name == "abort") return call.finish(producer.abort_transaction());
  if (name == "close") return call.finish(producer.close(milliseconds(call.number(0))));
  if (name != "offsets") return send_record(producer, call);
  const dohle::GroupMetadata group{call.arguments.at(0), call.number(3), call.number(3) < 0 ? "" : "stranger"};
  return call.finish(producer.send_offsets_to_transaction(call.offsets(), group));
}

dohle::RebalanceListener listener_of(const std::string& client) {
  const auto report = [&](const std::string& event) {
    return [prefix = "* " + event + " " + client](const Partitions& partitions) {
      print(prefix + text_of(partitions));
      return dohle::Offsets();
    };
  };
  return {report("assigned"), report("revoked"), report("revoked")};
}

// An exception leaves the scope of the records.
std::string poll_and_throw(dohle::Consumer& consumer, const Call& call) {
  const milliseconds timeout(call.number(0));
  try {
    const auto records = consumer.poll(timeout).get();
    if (call.arguments.back() == "ahead") (void)consumer.poll(timeout);
    throw std::runtime_error(text_of(records));
  } catch (const std::runtime_error& thrown) {
    return thrown.what();
  }
}

// Accesses the records up to `last` in the named way, and adds those before it to `finished`. Exceptions are caught
// while the records still exist.
void process_until(const dohle::Records& records, const std::string& way, std::size_t last, std::string& finished) try {
  static_assert(std::ranges::contiguous_range<dohle::Records>);
  std::size_t next = 0;
  const auto is_last = [&](const dohle::ConsumerRecord& record) {
    if (next != last) finished += text_of(record);
    if (next == last && way.ends_with("throw")) throw std::runtime_error("a record has failed");
    return next++ == last;
  };
  const auto has_value = [](const dohle::ConsumerRecord& record) { return !record.value.is_null(); };
  if (way == "span") std::ignore = std::ranges::any_of(std::span(records), is_last);
  if (way.starts_with("loop")) std::ignore = std::ranges::any_of(records, is_last);
  if (way == "filter") std::ignore = std::ranges::any_of(records | std::views::filter(has_value), is_last);
  if (way == "reverse") std::ignore = std::ranges::any_of(records | std::views::reverse, is_last);
  if (way == "counted") std::for_each_n(records.begin(), records.size(), is_last);
  if (way == "front") is_last(*records.begin());
  for (auto at = records.begin(); way == "postfix" && at < records.end();) is_last(*at++);
  while (way.starts_with("index") && next < records.size() && !is_last(records[next])) {
  }
} catch (const std::runtime_error& thrown) {
  print(std::string("* log ") + thrown.what());
}

// TIMEOUT WAY LAST. Returns all records, which it accesses first.
std::string poll_and_stop(dohle::Consumer& consumer, const Call& call) {
  const auto records = consumer.poll(milliseconds(call.number(0))).get();
  std::string text = text_of(records);
  std::string finished;
  if (records) process_until(*records, call.arguments.at(1), call.number(2), finished);
  return text;
}

// The polls that wait for the call `resume_work`, as in the queue of another thread.
std::vector<dohle::Records>& held_polls() {
  static std::vector<dohle::Records> polls;
  return polls;
}

// TIMEOUT WAY LAST. Returns the number of polled records, and those that it has finished. A loop over indexes does
// not stop at the last record of a poll, because the consumer cannot notice that.
std::string work(auto& consumer, const Call& call) {
  const auto records = consumer.poll(milliseconds(call.number(0))).get();
  if (!records) return text_of(records);
  const std::string& way = call.arguments.at(1);
  if (way == "hold") held_polls().push_back(*records);
  const std::size_t last = call.number(2);
  const std::size_t size = way == "count" ? records->size() : records->end() - records->begin();
  std::string finished = "ok" + text_of(static_cast<std::int64_t>(size));
  process_until(*records, way, last + 1 == size && way.starts_with("index") ? SIZE_MAX : last, finished);
  return finished;
}

// WAY. Destroys the held polls, and returns the records that it has finished.
std::string resume_work(const Call& call) {
  std::string finished = "ok";
  for (const auto& records : std::exchange(held_polls(), {})) {
    process_until(records, call.arguments.at(0), SIZE_MAX, finished);
  }
  return finished;
}

std::string close_in_handler(dohle::Consumer& consumer) {
  try {
    throw std::runtime_error("a record has failed");
  } catch (const std::runtime_error&) {
    return text_of(consumer.close().get());
  }
}

std::string run(dohle::Consumer& consumer, const Call& call) {
  const std::string& name = call.name;
  const std::function<bool(std::string_view)> matches = [call](auto topic) { return topic == call.arguments.at(0); };
  if (name == "subscribe") return text_of(consumer.subscribe(call.arguments, listener_of(call.client)));
  if (name == "subscribe_if") return text_of(consumer.subscribe(matches, listener_of(call.client)));
  if (name == "subscribe_pattern")
    return text_of(consumer.subscribe_pattern(call.arguments.at(0), listener_of(call.client)));
  if (name == "assign") return call.finish(consumer.assign(call.partitions()));
  if (name == "unsubscribe") return call.finish(consumer.unsubscribe());
  if (name == "assignment") return "ok" + text_of(consumer.assignment());
  if (name == "enforce_rebalance") return call.finish(consumer.enforce_rebalance("a test"));
  if (name == "poll") return call.finish(consumer.poll(milliseconds(call.number(0))));
  if (name == "poll_and_throw") return poll_and_throw(consumer, call);
  if (name == "poll_and_stop") return poll_and_stop(consumer, call);
  if (name == "work") return work(consumer, call);
  if (name == "close_in_handler") return close_in_handler(consumer);
  if (name == "subscribe_and_throw") {
    return text_of(
        consumer.subscribe(call.arguments, {.assigned = [](const auto&) { throw std::runtime_error("no offset"); }}));
  }
  if (name == "subscribe_and_commit") {
    return text_of(consumer.subscribe(call.arguments,
                                      {.revoked = [&](const auto&) { return consumer.commit(), dohle::Offsets(); }}));
  }
  if (name == "wakeup") return consumer.wakeup(), "ok";
  if (name == "seek") return call.finish(consumer.seek(call.partition(), call.number(2)));
  if (name == "seek_to_beginning") return call.finish(consumer.seek_to_beginning(call.partitions()));
  if (name == "seek_to_end") return call.finish(consumer.seek_to_end(call.partitions()));
  if (name == "rewind") return call.finish(consumer.rewind());
  if (name == "position") return call.finish(consumer.position(call.partition()));
  if (name == "pause") return call.finish(consumer.pause(call.partitions()));
  if (name == "resume") return call.finish(consumer.resume(call.partitions()));
  if (name == "paused") return "ok" + text_of(consumer.paused());
  if (name == "lag") return "ok" + text_of(consumer.lag(call.partition()).value_or(-1));
  if (name == "store_offsets") return text_of(consumer.store_offsets(call.offsets()));
  if (name == "commit")
    return call.finish(call.arguments.empty() ? consumer.commit() : consumer.commit(call.offsets()));
  if (name == "committed") return call.finish(consumer.committed(call.partitions()));
  if (name == "offsets_for_times") return call.finish(consumer.offsets_for_times({{call.partition(), 1}}));
  if (name == "beginning_offsets") return call.finish(consumer.beginning_offsets(call.partitions()));
  if (name == "end_offsets") return call.finish(consumer.end_offsets(call.partitions()));
  if (name == "partitions_for") return call.finish(consumer.partitions_for(call.arguments.at(0)));
  if (name == "generation") return "ok" + text_of(consumer.group_metadata().generation);
  if (name == "metric") return "ok" + text_of(static_cast<std::int64_t>(consumer.metrics().at(call.arguments.at(0))));
  if (name == "close") return call.finish(consumer.close(milliseconds(call.number(0))));
  throw std::invalid_argument("unknown call " + name);
}

std::string run(dohle::ShareConsumer& consumer, const Call& call) {
  const std::string& name = call.name;
  if (name == "subscribe") return text_of(consumer.subscribe(call.arguments));
  if (name == "subscription") return "ok" + text_of(std::ssize(consumer.subscription()));
  if (name == "unsubscribe") return call.finish(consumer.unsubscribe());
  if (name == "poll") return call.finish(consumer.poll(milliseconds(call.number(0))));
  if (name == "wakeup") return consumer.wakeup(), "ok";
  if (name == "work") return work(consumer, call);
  if (name == "commit_async") return consumer.commit_async(), "ok";
  if (name == "close") return call.finish(consumer.close(milliseconds(call.number(0))));
  if (name == "acknowledge") {  // TOPIC PARTITION OFFSET TYPE
    dohle::ConsumerRecord record;
    record.topic = call.arguments.at(0);
    record.partition = call.number(1);
    record.offset = call.number(2);
    return text_of(consumer.acknowledge(record, static_cast<dohle::AcknowledgeType>(call.number(3))));
  }
  if (name != "commit_sync") throw std::invalid_argument("unknown call " + name);
  const auto outcomes = consumer.commit_sync(milliseconds(call.number(0))).get();
  if (!outcomes) return text_of(dohle::Result<>(outcomes.error()));
  for (const auto& [partition, outcome] : *outcomes) {
    if (!outcome) return text_of(outcome);
  }
  return "ok";
}

// The first argument is a topic, which is also the name of its group.
std::string run(dohle::Admin& admin, const Call& call) {
  const std::string& name = call.name;
  if (name == "close") return call.finish(admin.close());
  if (name == "list_topics") return call.finish(admin.list_topics());
  if (name == "list_groups") return call.finish(admin.list_groups());
  const std::string& topic = call.arguments.at(0);
  if (name == "create_topic") return call.finish(admin.create_topic({.name = topic, .partitions = call.number(1)}));
  if (name == "delete_topic") return call.finish(admin.delete_topic(topic));
  if (name == "create_partitions") return call.finish(admin.create_partitions(topic, call.number(1)));
  if (name == "describe_topic") return call.finish(admin.describe_topic(topic));
  if (name == "describe_configs") return call.finish(admin.describe_configs({.name = topic}));
  if (name == "alter_configs") {  // TOPIC KEY [VALUE]
    const auto value = call.arguments.size() > 2 ? std::optional(call.arguments[2]) : std::nullopt;
    return call.finish(admin.alter_configs({.name = topic}, {{call.arguments.at(1), value}}));
  }
  if (name == "list_offsets") return call.finish(admin.list_offsets({{call.partition(), call.number(2)}}));
  if (name == "delete_records") return call.finish(admin.delete_records({{call.partition(), call.number(2)}}));
  if (name == "describe_group") return call.finish(admin.describe_group(topic));
  if (name == "delete_group") return call.finish(admin.delete_group(topic));
  if (name == "list_group_offsets") return call.finish(admin.list_group_offsets(topic));
  if (name == "alter_group_offsets") return call.finish(admin.alter_group_offsets(topic, call.offsets()));
  if (name == "delete_group_offsets") return call.finish(admin.delete_group_offsets(topic, call.partitions()));
  throw std::invalid_argument("unknown call " + name);
}

std::string run(dohle::GroupMember& member, const Call& call) {
  if (call.name == "rejoin") return member.rejoin("a test"), "ok";
  if (call.name == "close") return call.finish(member.close());
  throw std::invalid_argument("unknown call " + call.name);
}

// The leader deals out six jobs, each a digit. It throws in its first `failures` attempts.
dohle::GroupBehaviour job_sharing(const std::string& client, int failures) {
  dohle::GroupBehaviour behaviour{.protocol_type = "jobs"};
  behaviour.offers = [] { return std::vector<dohle::GroupOffer>{{"deal", ""}}; };
  behaviour.assign = [failures](const std::string& /*protocol*/, const std::vector<dohle::GroupPeer>& peers) mutable {
    if (failures-- > 0) throw std::runtime_error("the list of jobs is not available");
    std::map<std::string, std::string> jobs;
    for (int job = 0; job < 6; ++job) jobs[peers[job % peers.size()].member_id] += text_of(job);
    return jobs;
  };
  behaviour.assigned = [client](const auto& given) { print("* assigned " + client + given.assignment); };
  behaviour.rebalancing = behaviour.lost = [client] { print("* revoked " + client); };
  behaviour.refused = [](const dohle::Error& error) { print("* log " + error.message); };
  return behaviour;
}

std::string run(dohle::Transformer& transformer, const Call& call) {
  if (call.name == "run") {
    transformer.run().then(
        [id = call.arguments.at(0)](const auto& ended) { print("* sent " + id + " " + text_of(ended)); });
    return "ok";
  }
  if (call.name == "stop") return transformer.stop(), "ok";
  if (call.name == "assignment") return "ok" + text_of(transformer.assignment());
  if (call.name == "close") return call.finish(transformer.close(milliseconds(call.number(0))));
  throw std::invalid_argument("unknown call " + call.name);
}

// Writes each record twice to TOPIC-out. If its key is `fault`, the second copy throws or is too large.
dohle::Transform doubling(const std::string& topic, const std::string& fault) {
  return {.topics = {topic}, .each = [topic, fault](const dohle::ConsumerRecord& record) {
            std::vector<dohle::OutgoingRecord> out(2, {.topic = topic + "-out", .value = record.value.str()});
            if (record.key.text() != fault) return out;
            if (fault == "throw") throw std::runtime_error("a record has failed");
            out.back().value = std::string(fault == "huge" ? 2'000'000 : 7000, 'v');
            return out;
          }};
}

using Client = std::variant<dohle::Producer, dohle::Consumer, dohle::ShareConsumer, dohle::Admin, dohle::GroupMember,
                            dohle::Transformer>;

template <typename Kind>
std::string add(std::map<std::string, Client>& clients, const Call& call, dohle::Result<Kind> opened) {
  if (!opened) return text_of(dohle::Result<>(opened.error()));
  clients.emplace(call.client, std::move(*opened));
  return "ok";
}

// The arguments are settings. `fault` is the driver's own, and `group.id` is also a transformer's topic.
std::string open_client(std::map<std::string, Client>& clients, const Call& call, dohle::Loop* loop) {
  const std::string& kind = call.name;
  dohle::Settings settings = call.settings();
  const std::string fault = settings["fault"];
  settings.erase("fault");
  if (kind == "producer") return add(clients, call, dohle::Producer::open(settings, {.loop = loop}));
  if (kind == "consumer") return add(clients, call, dohle::Consumer::open(settings, {.loop = loop}));
  if (kind == "share_consumer") return add(clients, call, dohle::ShareConsumer::open(settings, {.loop = loop}));
  if (kind == "admin") return add(clients, call, dohle::Admin::open(settings, loop));
  if (kind == "member")
    return add(clients, call, dohle::GroupMember::open(settings, job_sharing(call.client, std::stoi(fault)), loop));
  if (kind != "transformer") throw std::invalid_argument("unknown client " + kind);
  return add(clients, call, dohle::Transformer::open(settings, doubling(settings.at("group.id"), fault), loop));
}

void serve(bool uses_loop) {
  dohle::Loop loop;
  std::map<std::string, Client> clients;
  const auto dispatch = [&](const Call& call) -> std::string {
    if (call.name == "idle") return call.finish(loop.sleep(milliseconds(10)));
    if (call.name == "resume_work") return resume_work(call);
    if (call.name == "destroy") return clients.erase(call.client), "ok";
    if (!clients.contains(call.client)) return open_client(clients, call, uses_loop ? &loop : nullptr);
    return std::visit([&](auto& client) { return run(client, call); }, clients.at(call.client));
  };
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words(line);
    Call call;
    words >> call.client >> call.name;
    call.drops = call.name.starts_with('~');
    if (call.drops) call.name.erase(0, 1);
    call.arguments.assign(std::istream_iterator<std::string>(words), {});
    print(dispatch(call));
  }
}

}  // namespace

int main(int argc, char** /*argv*/) try {
  std::cin.tie(nullptr);
  dohle::set_log(dohle::LogLevel::kWarn,
                 [](dohle::LogLevel /*level*/, auto text) { print("* log " + std::string(text)); });
  serve(argc > 1);
} catch (const std::exception& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}

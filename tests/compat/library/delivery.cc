// delivery HOST:PORT: checks stored offsets and the result of a producer's close() against a running node.
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <source_location>
#include <string>
#include <vector>

#include <dohle/consumer.h>
#include <dohle/log.h>
#include <dohle/producer.h>

namespace {

using namespace std::chrono_literals;

constexpr const char* kTopic = "stored-offsets";

void require(const auto& condition, std::source_location where = std::source_location::current()) {
  if (condition) return;
  std::cout << "FAILED delivery.cc:" << where.line() << '\n' << std::flush;
  std::_Exit(1);
}

// Leaves five records in the topic.
void close_reports_dropped_records(const std::string& servers) {
  auto complete = dohle::Producer::open({{"bootstrap.servers", servers}, {"max.block.ms", "9223372036854775807"}});
  require(complete);
  for (int i = 0; i < 5; ++i) require(complete->send({.topic = kTopic, .partition = 0, .value = "v"}, {}));
  require(complete->close().get());

  auto dropping = dohle::Producer::open({{"bootstrap.servers", servers}});
  require(dropping);
  for (int i = 0; i < 3; ++i) require(dropping->send({.topic = kTopic, .partition = 99, .value = "v"}, {}));
  const auto closed = dropping->close(100ms).get();
  require(!closed && closed.error().code == dohle::ErrorCode::kRequestTimedOut);
  require(closed.error().message.find("3 of its records") != std::string::npos);
  std::cout << "ok close() reports dropped records\n";
}

void close_reports_open_transaction(const std::string& servers) {
  for (const std::string ending : {"empty", "open", "commit", "abort"}) {
    auto producer = dohle::Producer::open({{"bootstrap.servers", servers}, {"transactional.id", "closing-" + ending}});
    require(producer && producer->init_transactions().get() && producer->begin_transaction());
    if (ending != "empty") require(producer->send({.topic = "closing", .value = "v"}).get());
    if (ending == "commit") require(producer->commit_transaction().get());
    if (ending == "abort") require(producer->abort_transaction().get());
    const auto closed = producer->close().get();
    require(static_cast<bool>(closed) == (ending != "open"));
    require(closed || closed.error().code == dohle::ErrorCode::kInvalidTxnState);
  }
  std::cout << "ok close() reports an open transaction\n";
}

void ignored_failure_is_logged(const std::string& servers) {
  std::string log;
  dohle::set_log(dohle::LogLevel::kWarn, [&](dohle::LogLevel /*level*/, auto message) { log += message; });
  auto producer = dohle::Producer::open({{"bootstrap.servers", servers}});
  require(producer && producer->send({.topic = "two words", .value = "v"}, {}));
  require(!producer->flush().get() && producer->close().get());
  dohle::set_log(dohle::LogLevel::kWarn);
  require(log.find("failed to deliver 1 of its records") != std::string::npos);
  std::cout << "ok a failure that the program ignores is logged\n";
}

// Each consumer reads to the end, but stores only its first record.
void commits_only_stored_offsets(const std::string& servers, const std::string& kind) {
  for (int expected = 0; expected < 3; ++expected) {
    const bool is_manual = expected == 1;
    auto consumer = dohle::Consumer::open({{"metadata.broker.list", servers},
                                           {"group.id", "stored-" + kind},
                                           {"group.protocol", kind == "consumer" ? kind : "classic"},
                                           {"auto.offset.reset", "smallest"},
                                           {"enable.auto.commit", is_manual ? "false" : "true"},
                                           {"enable.auto.offset.store", "false"},
                                           {"unused.settings", "error"}});
    require(consumer);
    if (kind == "assign") {
      consumer->assign({dohle::TopicPartition{kTopic, 0}});
    } else {
      require(consumer->subscribe(std::vector<std::string>{kTopic}));
    }
    const auto records = consumer->poll(60s).get();
    require(records && records->size() > 1 && (*records)[0].offset == expected);
    require(consumer->store_offset((*records)[0]));
    dohle::ConsumerRecord unassigned = (*records)[0];
    unassigned.partition = 99;
    require(!consumer->store_offset(unassigned));
    if (is_manual) require(consumer->commit().get());
    require(consumer->close().get());
  }
  std::cout << "ok commits only stored offsets: " << kind << '\n';
}

}  // namespace

int main(int argc, char** argv) {
  require(argc == 2);
  close_reports_dropped_records(argv[1]);
  close_reports_open_transaction(argv[1]);
  ignored_failure_is_logged(argv[1]);
  for (const char* kind : {"classic", "consumer", "assign"}) commits_only_stored_offsets(argv[1], kind);
}

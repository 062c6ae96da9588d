// TopicLog: a compacted topic that all workers follow from its beginning.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <runtime/io_thread.h>

#include "api/clients.h"
#include "state/state_log.h"

namespace dohle::connect {

class TopicLog final : public StateLog {
 public:
  // Makes the topic if it is missing, and returns when the listener knows what it holds. Refuses one that is not
  // compacted: it would forget.
  [[nodiscard]] static Result<std::unique_ptr<TopicLog>> open(const PropertyMap& worker, kafka::NewTopic topic,
                                                              std::unique_ptr<runtime::IoThread> thread,
                                                              Listener listener);
  ~TopicLog() override;
  Result<> write(std::vector<StateRecord> records) override;
  void write_soon(StateRecord record) override;
  Result<> catch_up(std::chrono::milliseconds at_most) override;

 private:
  using Offsets = std::map<kafka::TopicPartition, std::int64_t>;
  TopicLog(std::string topic, Listener listener, kafka::Producer producer, kafka::Consumer consumer, kafka::Admin admin)
      : topic_(std::move(topic)),
        listener_(std::move(listener)),
        producer_(std::move(producer)),
        consumer_(std::move(consumer)),
        admin_(std::move(admin)) {}
  [[nodiscard]] Result<> read_to_end(std::int32_t partitions);
  // Tells those in catch_up() how far it has come.
  void tell_waiting();
  [[nodiscard]] Result<> read_some(std::chrono::milliseconds at_most);
  void follow();
  [[nodiscard]] kafka::ProducerRecord to_send(const StateRecord& record) const;

  std::string topic_;
  Listener listener_;
  kafka::Producer producer_;
  kafka::Consumer consumer_;
  kafka::Admin admin_;
  std::vector<kafka::TopicPartition> partitions_;
  runtime::Monitor monitor_;
  std::map<std::int32_t, std::int64_t> seen_;  // by partition: the next offset
  std::vector<Offsets*> waiting_;              // each for these to be reached
  std::atomic<bool> closing_ = false;
  std::unique_ptr<runtime::IoThread> thread_;
};

}  // namespace dohle::connect

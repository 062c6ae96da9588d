// Dispatcher: finds the handler of each request on the broker's listeners. One per shard.
#pragma once

#include <memory>

#include <runtime/sync.h>
#include <runtime/task.h>
#include <transport/request.h>

namespace dohle::broker {

class BrokerShard;
class ServiceTable;

class Dispatcher final : public transport::RequestSink {
 public:
  Dispatcher(BrokerShard& here, ServiceTable& services) : here_(here), services_(services) {}
  [[nodiscard]] runtime::Task<void> handle(std::unique_ptr<transport::Request> request) override;
  // Until then requests wait: a port may be open while the logs are still being recovered.
  void open() {
    is_open_ = true;
    settled_.set();
  }
  // Without open() before: the start has failed, and those that wait are dropped with their connections.
  void close() { settled_.set(); }

 private:
  [[nodiscard]] runtime::Task<void> handle_once_open(std::unique_ptr<transport::Request> request);
  BrokerShard& here_;
  ServiceTable& services_;
  bool is_open_ = false;
  runtime::Event settled_;
};

}  // namespace dohle::broker

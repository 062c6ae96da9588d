// OfflineShards: runs the broker's storage code in a tool, in the calling thread and on a given file system.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <runtime/memory/memory_shards.h>

namespace dohle::app {

class OfflineShards final : public runtime::Shards, private runtime::Shard {
 public:
  explicit OfflineShards(runtime::FileSystem& files) : files_(files) {}

  // Runs `work`, which returns a Task, to its end. Whatever it opens, it must also destroy.
  template <typename F>
  auto run(F work) {
    return shards_.run(0, std::move(work));
  }

  // Their clock is simulated. Work that stores a time needs the real one.
  void set_wall_ms(std::int64_t wall_ms) { shards_.clock().set_wall_ms(wall_ms); }

  [[nodiscard]] std::size_t size() const override { return 1; }
  [[nodiscard]] Shard& at(std::size_t /*id*/) override { return *this; }
  [[nodiscard]] std::unique_ptr<runtime::IoThread> make_io_thread(std::string name) override {
    return shards_.make_io_thread(std::move(name));
  }

 private:
  [[nodiscard]] std::size_t id() const override { return 0; }
  runtime::Executor& executor() override { return shards_.at(0).executor(); }
  runtime::Clock& clock() override { return shards_.at(0).clock(); }
  runtime::Random& random() override { return shards_.at(0).random(); }
  runtime::Network& network() override { return shards_.at(0).network(); }
  BufferHome& buffers() override { return shards_.at(0).buffers(); }
  runtime::FileSystem& files() override { return files_; }

  runtime::FileSystem& files_;
  runtime::MemoryShards shards_{1};
};

}  // namespace dohle::app

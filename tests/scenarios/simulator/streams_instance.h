// An instance of a Streams application with one stream thread, and what can happen to it. Its heartbeats run on a
// second simulated machine, so that the stream thread can be blocked or cut off alone.
#pragma once

#include <memory>
#include <string>

#include <dohle/streams/topology.h>
#include <runtime/task.h>
#include <sim/machine.h>

namespace dohle::scenarios {

class StreamsInstance {
 public:
  StreamsInstance(runtime::MemoryWorld& world, const std::string& address, const v1::streams::Topology& topology,
                  v1::Settings settings);
  ~StreamsInstance();

  // From any shard. start() does nothing while the instance runs.
  void start();
  [[nodiscard]] runtime::Task<void> stop();
  void kill();
  // Of an instance that does not run.
  void lose_disk();

  // SIGSTOP for that long.
  void freeze(runtime::Duration duration);
  // As a function of the user that takes that long.
  void block_thread(runtime::Duration duration);
  void set_paused(bool is_paused);
  void set_disk_full(bool is_full);
  [[nodiscard]] const std::string& thread_address() const { return thread_machine_.address(); }
  [[nodiscard]] const std::string& heartbeat_address() const { return heartbeat_machine_.address(); }

 private:
  struct Disk;
  struct Process;
  class State;

  runtime::Task<void> run(std::shared_ptr<Process> process);

  const v1::streams::Topology topology_;
  const v1::Settings settings_;
  sim::Machine thread_machine_;
  sim::Machine heartbeat_machine_;
  std::shared_ptr<Disk> disk_;
  std::shared_ptr<Process> process_;
};

}  // namespace dohle::scenarios

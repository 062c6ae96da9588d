// Faults that report no error, and an operator who trusts the node's verdict.
//
// - hang: the I/O threads of the directory `path` complete nothing: only syncs (what=sync), or everything (what=all).
// - leak: a client opens more connections than the node has descriptors, and leaves them idle. A node that lets them
//   reach its limit cannot open files.
// - safe_stop: asks the node whether it is safe to stop, and if so stops it for `down` seconds (C23).
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "simulation.h"

namespace dohle::scenarios {
namespace {

runtime::Duration from_seconds(double seconds) { return runtime::Duration(static_cast<std::int64_t>(seconds * 1e9)); }

class HungDisk final : public Fault {
 public:
  using Fault::Fault;

 private:
  void strike() override {
    simulation().draw_node();
    sim::Machine& machine = simulation().node().machine();
    if (!machine.running()) return;
    const runtime::Duration duration = from_seconds(draw("for", "1..6"));
    const std::string path = arguments().text("path", "data");
    if (arguments().choose(simulation().random(), "what", "sync|all") == "all") {
      return machine.process().hang_io(path, duration);
    }
    for (const char* const thread : {"sync ", "flush ", "probe ", "checkpoint "})
      machine.process().hang_io(thread + path, duration);
  }
};

class ConnectionLeak final : public Fault {
 public:
  using Fault::Fault;

 private:
  struct Leak {
    Leak(runtime::MemoryWorld& world, std::string address) : machine(world, std::move(address)) {}
    sim::Machine machine;
    std::vector<std::unique_ptr<runtime::Connection>> connections;
    bool is_over = false;
  };

  void strike() override {
    simulation().draw_node();
    SimNode& node = simulation().node();
    if (leak_ != nullptr) return;
    leak_ = std::make_shared<Leak>(simulation().world(), fmt::format("10.9.0.{}", node.id()));
    runtime::MemoryShards& process = leak_->machine.start_process(1);
    const auto scope = process.enter(0);
    runtime::spawn(open_connections(leak_, &node));
    heal_after(draw("for", "1..6"));
  }

  static runtime::Task<void> open_connections(std::shared_ptr<Leak> leak, SimNode* node) {
    const runtime::Endpoint target{node->address(), node->port()};
    runtime::Network& network = leak->machine.process().at(0).network();
    for (std::size_t opened = 0; opened < SimNode::kDescriptorLimit + 100 && !leak->is_over; ++opened) {
      // The simulated network has no backlog: it would count connections that a stopped process has not accepted.
      while (node->is_paused() && !leak->is_over) co_await runtime::sleep_for(std::chrono::milliseconds(100));
      auto connection = co_await network.connect(target, std::chrono::seconds(1));
      if (connection) leak->connections.push_back(std::move(*connection));
      if (node->descriptors() >= SimNode::kDescriptorLimit) {
        node->machine().disk().inject({.operation = runtime::FileOperation::kOpen, .path_part = "", .times = 1});
      }
      co_await runtime::sleep_for(std::chrono::milliseconds(2));
    }
    while (!leak->is_over) co_await runtime::sleep_for(std::chrono::milliseconds(100));
    leak->connections.clear();
  }

  void heal() override {
    if (leak_ == nullptr) return;
    leak_->is_over = true;
    ended_.push_back(std::exchange(leak_, nullptr));
  }

  std::shared_ptr<Leak> leak_;
  std::vector<std::shared_ptr<Leak>> ended_;  // a machine must outlive its tasks
};

class SafeStop final : public Fault {
 public:
  using Fault::Fault;

 private:
  void strike() override {
    simulation().draw_node();
    simulation().node().restart_if_safe(from_seconds(draw("down", "1..15")), is_wanted_);
  }
  void heal() override { *is_wanted_ = false; }
  std::shared_ptr<bool> is_wanted_ = std::make_shared<bool>(true);
};

}  // namespace

std::unique_ptr<Fault> make_health_fault(Simulation& simulation, const Line& line) {
  if (line.name == "hang") return std::make_unique<HungDisk>(simulation, line);
  if (line.name == "leak") return std::make_unique<ConnectionLeak>(simulation, line);
  if (line.name == "safe_stop") return std::make_unique<SafeStop>(simulation, line);
  return nullptr;
}

}  // namespace dohle::scenarios

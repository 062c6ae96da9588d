// Faults of single links. Each ends by itself after `for` seconds.
//
// - link: between the node and node `peer`. direction=out|in|both, as the node sees it. With `by`, bytes arrive so many
//   seconds late, often after their request has timed out. With `rate`, it carries so many bytes a second. Otherwise it
//   is cut. reset=true also resets the connections that are open.
// - isolate: all links of the node are cut, to other nodes and to clients.
#include "simulation.h"

namespace dohle::scenarios {
namespace {

runtime::Duration link_time(double seconds) { return runtime::Duration(static_cast<std::int64_t>(seconds * 1e9)); }

class BadLink final : public Fault {
 public:
  using Fault::Fault;

 private:
  void strike() override {
    auto& random = simulation().random();
    simulation().draw_node();
    const std::string& here = simulation().node().address();
    const auto peer = static_cast<std::size_t>(arguments().draw_int(random, "peer", "1"));
    const std::string& there = simulation().nodes().at(peer - 1)->address();
    const std::string direction = arguments().choose(random, "direction", "out|in|both");
    const auto duration = link_time(draw("for", "0.5..8"));
    if (direction != "in") impair(here, there, duration);
    if (direction != "out") impair(there, here, duration);
    if (arguments().text("reset", "false") == "true") simulation().world().fabric().reset_link(here, there);
  }

  void impair(const std::string& from, const std::string& to, runtime::Duration duration) {
    auto& fabric = simulation().world().fabric();
    if (arguments().has("rate")) {
      return fabric.narrow_link(from, to, static_cast<std::int64_t>(draw("rate", "")), duration);
    }
    if (!arguments().has("by")) return fabric.cut_link(from, to, duration);
    fabric.delay_link(from, to, link_time(draw("by", "")), duration);
  }
};

class Isolation final : public Fault {
 public:
  using Fault::Fault;

 private:
  void strike() override {
    simulation().draw_node();
    const auto duration = link_time(draw("for", "0.5..8"));
    for (const auto& node : simulation().nodes()) cut_from(node->address(), duration);
    for (const auto& client : simulation().clients()) cut_from(client->machine().address(), duration);
  }

  void cut_from(const std::string& other, runtime::Duration duration) {
    const std::string& address = simulation().node().address();
    if (other == address) return;
    simulation().world().fabric().cut_link(address, other, duration);
    simulation().world().fabric().cut_link(other, address, duration);
  }
};

}  // namespace

std::unique_ptr<Fault> make_link_fault(Simulation& simulation, const Line& line) {
  if (line.name == "link") return std::make_unique<BadLink>(simulation, line);
  if (line.name == "isolate") return std::make_unique<Isolation>(simulation, line);
  return nullptr;
}

}  // namespace dohle::scenarios

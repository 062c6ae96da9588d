// Faults of the object store, for `for` seconds.
//
// - store: with kind=down every call fails, with kind=denied as with expired credentials, and with kind=hung every call
//   times out. With kind=flaky calls are slow, and some are throttled, fail, lose their response, hang, take effect
//   late, or silently lose or corrupt an object.
#include <chrono>
#include <memory>
#include <string>

#include "memory_store.h"
#include "simulation.h"

namespace dohle::scenarios {
namespace {

class StoreFault final : public Fault {
 public:
  using Fault::Fault;

 private:
  void strike() override {
    constexpr std::uint32_t kAll = 1000;
    const std::string kind = arguments().choose(simulation().random(), "kind", "flaky|flaky|down|denied|hung");
    objects::FaultRates rates{.throttle = 30,
                              .fail = 30,
                              .lose_response = 30,
                              .hang = 10,
                              .late_effect = 20,
                              .lose_object = 60,
                              .corrupt = 60,
                              .max_delay = std::chrono::milliseconds(60)};
    if (kind == "down") rates = {.fail = kAll};
    if (kind == "denied") rates = {.deny = kAll};
    if (kind == "hung") rates = {.hang = kAll};
    simulation().set_store_faults(objects::random_faults(rates, simulation().random()));
    heal_after(draw("for", "1..8"));
  }

  void heal() override { simulation().set_store_faults({}); }
};

}  // namespace

std::unique_ptr<Fault> make_store_fault(Simulation& simulation, const Line& line) {
  return line.name == "store" ? std::make_unique<StoreFault>(simulation, line) : nullptr;
}

}  // namespace dohle::scenarios

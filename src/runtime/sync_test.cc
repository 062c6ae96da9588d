#include <runtime/sync.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dohle::runtime {
namespace {

// Applies random operations to sources and registrations, also from inside callbacks, and predicts each call. Every
// object has its own allocation, so that ASan detects a use after its destruction.
class StopModel {
 public:
  explicit StopModel(std::uint32_t seed) : random_(seed) {}

  void step() {
    Source& source = sources_.at(random_() % sources_.size());
    Slot& slot = slots_.at(random_() % slots_.size());
    Slot& other = slots_.at(random_() % slots_.size());
    switch (random_() % 12) {
      case 0:
        stop(source);
        break;
      case 1:
        source = {};
        break;
      case 2:
        slot = {};
        break;
      case 3:
        slot.actual->reset();
        slot.id = kNone;
        break;
      case 4:
        *slot.actual = std::move(*other.actual);
        slot.id = std::exchange(other.id, kNone);
        break;
      case 5:
        slot.actual = std::make_unique<StopRegistration>(std::move(*other.actual));
        slot.id = std::exchange(other.id, kNone);
        break;
      default:
        add(source, slot);
    }
    for (const Source& each : sources_) {
      EXPECT_EQ(each.actual->stopped(), each.is_stopped);
      EXPECT_EQ(each.actual->has_callbacks(), std::ranges::any_of(each.ids, [this](int id) { return is_owned(id); }));
    }
    // Only the callbacks that are owned or running still hold their captures.
    const auto owned = std::ranges::count_if(slots_, [](const Slot& each) { return each.id != kNone; });
    EXPECT_EQ(capture_.use_count() - 1, owned + running_);
  }

 private:
  static constexpr int kNone = 0;
  struct Source {
    std::unique_ptr<StopSource> actual = std::make_unique<StopSource>();
    bool is_stopped = false;
    std::vector<int> ids;  // in order of registration, including cancelled ones
  };
  struct Slot {
    std::unique_ptr<StopRegistration> actual = std::make_unique<StopRegistration>();
    int id = kNone;
  };

  [[nodiscard]] bool is_owned(int id) const { return std::ranges::count(slots_, id, &Slot::id) > 0; }

  void add(Source& source, Slot& slot) {
    if (source.is_stopped) {
      int calls = 0;
      StopRegistration registration = source.actual->on_stop([this, &calls] {
        ++calls;
        step();
      });
      EXPECT_EQ(calls, 1);
      *slot.actual = std::move(registration);
      slot.id = kNone;
      return;
    }
    slot.id = ++last_id_;
    source.ids.push_back(slot.id);
    *slot.actual = source.actual->on_stop([this, id = slot.id, capture = capture_] {
      ASSERT_EQ(id, take_next_due());
      ++running_;
      for (auto steps = random_() % 4; steps > 0; --steps) step();
      --running_;
    });
  }

  void stop(Source& source) {
    source.is_stopped = true;
    due_.push_back(std::exchange(source.ids, {}));
    source.actual->stop();
    EXPECT_EQ(take_next_due(), kNone);
    due_.pop_back();
  }

  int take_next_due() {
    if (due_.empty()) return kNone;
    for (const int id : due_.back()) {
      for (Slot& slot : slots_) {
        if (slot.id == id) return std::exchange(slot.id, kNone);
      }
    }
    return kNone;
  }

  std::mt19937 random_;
  std::array<Source, 2> sources_;
  std::array<Slot, 6> slots_;
  std::vector<std::vector<int>> due_;  // for each stop() in progress
  std::shared_ptr<int> capture_ = std::make_shared<int>();
  int last_id_ = kNone;
  int running_ = 0;
};

TEST(StopSource, MatchesTheModel) {
  for (std::uint32_t seed = 0; seed < 200; ++seed) {
    StopModel model(seed);
    for (int step = 0; step < 300; ++step) {
      model.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(StopSource, CancelledCallbackDoesNotRunWhenItsCaptureStopsTheSource) {
  for (const bool resets : {false, true}) {
    StopSource source;
    {
      std::shared_ptr<StopSource> stopper(&source, [](StopSource* target) { target->stop(); });
      auto registration = source.on_stop([capture = std::move(stopper)] { ADD_FAILURE(); });
      if (resets) registration.reset();
    }
    EXPECT_TRUE(source.stopped());
  }
}

}  // namespace
}  // namespace dohle::runtime

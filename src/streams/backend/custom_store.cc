// A user's CustomStore as a ByteStore.
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "backend/byte_store.h"

namespace dohle::v1::streams::detail {
namespace {

class CustomStoreAdapter final : public ByteStore {
 public:
  explicit CustomStoreAdapter(const StoreDefinition& store) : name_(store.name) {
    guard([&] { store_ = store.custom_store(store.partition); });
    if (!store_) fail("its supplier returned null");
    // Rows from an earlier run may be ahead of the last commit.
    if (!first_keys({}, 1).empty()) fail("its supplier returned a store that is not empty");
  }

  bool get(std::string_view key, std::string& value) override {
    std::optional<std::string> found;
    guard([&] { found = store_->get(key); });
    if (found) value = std::move(*found);
    return found.has_value();
  }
  void put(std::string_view key, std::string_view value) override {
    guard([&] { store_->put(key, value); });
  }
  void remove(std::string_view key) override {
    guard([&] { store_->remove(key); });
  }
  void remove_range(KeyRange range) override {
    constexpr std::size_t kKeysPerScan = 1024;
    for (std::string from(range.from);;) {
      const std::vector<std::string> keys = first_keys({from, range.to}, kKeysPerScan);
      for (const std::string& key : keys) remove(key);
      if (keys.size() < kKeysPerScan) return;
      from = keys.back() + '\0';
    }
  }
  void scan(KeyRange range, bool backward, const Visitor& visit) override {
    if (range.is_empty()) return;
    guard([&] { store_->scan(range.from, range.to, backward, visit); });
  }

 private:
  [[noreturn]] void fail(std::string_view cause) const {
    throw TaskFailure{{ErrorCode::kKafkaStorageError, fmt::format("Custom store {} failed: {}", name_, cause), true}};
  }

  // No exception handler may skip a record whose write is half done.
  template <typename Call>
  void guard(const Call& call) const {
    try {
      call();
    } catch (const std::exception& failure) {
      fail(failure.what());
    } catch (...) {
      fail("it threw an exception that is not a std::exception");
    }
  }

  const std::string name_;
  std::unique_ptr<CustomStore> store_;
};

}  // namespace

std::unique_ptr<ByteStore> make_custom_store(const StoreDefinition& store) {
  return std::make_unique<CustomStoreAdapter>(store);
}

}  // namespace dohle::v1::streams::detail

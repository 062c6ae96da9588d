// Your own storage under a state store, in place of RocksDB or the built-in map: set `custom_store` in Materialized or
// StoreOptions.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// An ordered map of bytes that holds one partition of a store of any kind. The library adds serdes, cache, windows and
// the changelog. Keys are ordered as unsigned bytes, and keys and values may be empty. The keys of a plain key-value
// store are the serialized keys; treat all other bytes as opaque.
//
// The library owns the store. It may keep it after the task has closed, to reuse it if the task returns. Calls come
// from one thread at a time, not always the same, and their arguments are valid only during the call. An exception
// fails the task with kKafkaStorageError.
class CustomStore {
 public:
  // Returns false to stop. It copies what it needs of `key` and `value`, and does not call the store.
  using Visitor = std::function<bool(std::string_view key, std::string_view value)>;

  virtual ~CustomStore() = default;
  // Returns a copy of the value, or nothing if the key is absent. An empty value is not an absent one.
  [[nodiscard]] virtual std::optional<std::string> get(std::string_view key) = 0;
  // Inserts or replaces the value. The next get() or scan() must see it; it need not be durable.
  virtual void put(std::string_view key, std::string_view value) = 0;
  // Does nothing if the key is absent.
  virtual void remove(std::string_view key) = 0;
  // Visits the entries with `from` <= key < `to`, in descending order if `backward`. An empty `to` is no bound.
  virtual void scan(std::string_view from, std::string_view to, bool backward, const Visitor& visit) = 0;
};

// Returns a new, empty store for a partition, which is -1 for a global store. The library then fills it from the
// changelog, as it does an in-memory store; null, an exception or a store that is not empty fails the task with
// kKafkaStorageError. All stream threads call it concurrently.
using CustomStoreSupplier = std::function<std::unique_ptr<CustomStore>(std::int32_t partition)>;

}  // namespace dohle::DOHLE_V1::streams

// Records as a topology sees them: typed keys and values that may be null, and windows.
#pragma once

#include <chrono>
#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <new>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include <dohle/record.h>
#include <dohle/streams/narrowing.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// Lengths of time. Points in time are milliseconds since 1970 in an int64_t, and their names end in _ms.
using Duration = std::chrono::milliseconds;

// The latest point in time. Time arithmetic saturates here instead of overflowing.
inline constexpr std::int64_t kEndOfTimeMs = std::numeric_limits<std::int64_t>::max();

// A view of a key or value that may be null. It does not own the object, and is valid only during the call that
// received it.
template <typename T>
class Nullable {
 public:
  // Null.
  constexpr Nullable() = default;
  // Views `*object`; null for nullptr.
  constexpr explicit Nullable(const T* object) : object_(object) {}

  // Whether it is not null.
  [[nodiscard]] bool has_value() const { return object_ != nullptr; }
  // The same as has_value(). It does not test the object, even if T is bool.
  explicit operator bool() const { return has_value(); }
  // The object, which must not be null.
  [[nodiscard]] const T& operator*() const { return *object_; }
  // Member access to the object, which must not be null.
  [[nodiscard]] const T* operator->() const { return object_; }
  // The object, or nullptr.
  [[nodiscard]] const T* get() const { return object_; }
  // A copy of the object, or `default_value`.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): it is moved
  [[nodiscard]] T value_or(T default_value) const { return object_ ? *object_ : std::move(default_value); }
  // A copy that outlives the call.
  [[nodiscard]] std::optional<T> to_optional() const { return object_ ? std::optional<T>(*object_) : std::nullopt; }

 private:
  const T* object_ = nullptr;
};

// A parameter that accepts a T, anything that converts to T, a std::optional<T>, a Nullable<T> or std::nullopt. It
// refers to the caller's argument, so use it only as a parameter type, never for a variable or member. A floating-point
// number for an integer does not compile, and an integer outside the range of a signed T throws.
template <typename T>
class NullableArgument {
 public:
  NullableArgument(std::nullopt_t) {}
  NullableArgument(const T& object) : object_(&object) {}
  NullableArgument(const std::optional<T>& object) : object_(object ? &*object : nullptr) {}
  NullableArgument(Nullable<T> object) : object_(object.get()) {}
  template <std::convertible_to<T> U>
    requires(!std::same_as<std::remove_cvref_t<U>, T>)
  NullableArgument(U&& object) {
    static_assert(detail::kLoss<std::decay_t<U>, T> != detail::Loss::kFraction,
                  "a floating-point number would be truncated to an integer: change the type, or cast it");
    detail::check_range<T>(object);
    object_ = &converted_.emplace(std::forward<U>(object));
  }
  NullableArgument(const NullableArgument&) = delete;
  NullableArgument& operator=(const NullableArgument&) = delete;

  // The object, or nullptr.
  [[nodiscard]] const T* get() const { return object_; }

 private:
  std::optional<T> converted_;
  const T* object_ = nullptr;
};

// A record that a topology is processing. Key, value and headers are views, valid only during the call that received
// the record. `timestamp_ms` is its event time.
template <typename K, typename V>
struct Record {
  Nullable<K> key;
  Nullable<V> value;
  std::int64_t timestamp_ms = 0;
  std::span<const Header> headers = {};
};

// A span of time. Tumbling and hopping windows exclude their end; sliding and session windows include it.
struct Window {
  std::int64_t start_ms = 0;
  std::int64_t end_ms = 0;
  friend auto operator<=>(const Window&, const Window&) = default;
};

// The key of a windowed aggregation's result.
template <typename K>
struct Windowed {
  K key;
  Window window;
  friend auto operator<=>(const Windowed&, const Windowed&) = default;
};

namespace detail {

// A Record without its types. Between tables, `value` and `old_value` describe an update.
struct RawRecord {
  const void* key = nullptr;
  const void* value = nullptr;
  std::int64_t timestamp_ms = 0;
  std::span<const Header> headers = {};
  const void* old_value = nullptr;
  bool is_latest = true;  // false: a versioned table holds a newer version
};

template <typename K, typename V>
[[nodiscard]] Record<K, V> typed(const RawRecord& record) {
  return {Nullable<K>(static_cast<const K*>(record.key)), Nullable<V>(static_cast<const V*>(record.value)),
          record.timestamp_ms, record.headers};
}

// Holds an object of any type, or null. Small objects need no allocation.
class Box {
 public:
  Box() = default;
  Box(const Box&) = delete;
  Box& operator=(const Box&) = delete;
  ~Box() { reset(); }

  template <typename T, typename... Args>
  void emplace(Args&&... args) {
    reset();
    if constexpr (sizeof(T) > kInlineSize || alignof(T) > alignof(std::max_align_t)) {
      object_ = new T(std::forward<Args>(args)...);
      destroy_ = [](void* object) { delete static_cast<T*>(object); };
    } else {
      object_ = new (storage_) T(std::forward<Args>(args)...);
      if constexpr (!std::is_trivially_destructible_v<T>)
        destroy_ = [](void* object) { static_cast<T*>(object)->~T(); };
    }
  }
  void reset() {
    if (destroy_ != nullptr) std::exchange(destroy_, nullptr)(object_);
    object_ = nullptr;
  }
  [[nodiscard]] const void* get() const { return object_; }
  template <typename T>
  [[nodiscard]] T&& take() {
    return std::move(*static_cast<T*>(object_));
  }

 private:
  static constexpr std::size_t kInlineSize = 112;
  alignas(std::max_align_t) unsigned char storage_[kInlineSize];
  void* object_ = nullptr;
  void (*destroy_)(void*) = nullptr;
};

}  // namespace detail
}  // namespace dohle::DOHLE_V1::streams

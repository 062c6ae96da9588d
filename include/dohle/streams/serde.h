// Serdes: how keys and values become bytes in topics and stores.
//
// A type with a dohle::Serializer (dohle/serializer.h) needs no serde: strings, bytes, numbers, bool and Uuid have the
// formats of Java's serdes, and you can specialize Serializer for your own types. dohle/streams/json.h has JSON.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include <dohle/result.h>
#include <dohle/serializer.h>
#include <dohle/streams/record.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {
namespace detail {

// Fails the record being processed, by throwing an exception that the task catches.
[[noreturn]] void fail_record(const std::string& message);
// The same, unless the error shows that the record is not at fault: then it ends the task.
[[noreturn]] void fail_serde(const Error& error);

// A Serde without its type. Never sees null. Both calls throw std::exception on failure.
class Codec {
 public:
  virtual ~Codec() = default;
  virtual void append(std::string_view topic, const void* object, std::string& out) const = 0;
  virtual void read(std::string_view topic, std::string_view bytes, Box& out) const = 0;
  // The number of bytes at the end that hold a window.
  [[nodiscard]] virtual std::size_t window_size() const { return 0; }
};
using CodecPtr = std::shared_ptr<const Codec>;

[[nodiscard]] CodecPtr share(const Codec* codec);  // takes ownership
[[nodiscard]] Result<std::string> try_write(const Codec* codec, std::string_view topic, const void* object);
[[nodiscard]] Result<> try_read(const Codec* codec, std::string_view topic, Bytes bytes, Box& out);

// The type of a key or value, and its serde if it has one.
struct DataType {
  const std::type_info* id = nullptr;
  CodecPtr codec = {};
  bool is_explicit = false;  // the serde was given, so it overrides an inherited one
};

// Creates and takes apart a Windowed<K>.
struct WindowedAccess {
  const std::type_info* id;
  void (*make)(const void* key, Window window, Box& out);
  const void* (*key)(const void* windowed);
  Window (*window)(const void* windowed);
};
template <typename K>
inline constexpr WindowedAccess kWindowedAccess = {
    &typeid(Windowed<K>),
    [](const void* key, Window window, Box& out) {
      out.emplace<Windowed<K>>(Windowed<K>{*static_cast<const K*>(key), window});
    },
    [](const void* windowed) -> const void* { return &static_cast<const Windowed<K>*>(windowed)->key; },
    [](const void* windowed) { return static_cast<const Windowed<K>*>(windowed)->window; }};
// For sessions, `size_ms` is negative. Null if `key` is.
[[nodiscard]] CodecPtr windowed_codec(CodecPtr key, const WindowedAccess& access, std::int64_t size_ms);

template <typename T>
concept HasSerializer = requires(const T& object) { Serializer<T>::write(object); };

template <typename T>
class DefaultCodec final : public Codec {
 public:
  void append(std::string_view /*topic*/, const void* object, std::string& out) const override {
    const T& value = *static_cast<const T*>(object);
    if constexpr (kIsText) {
      out += value;
    } else if constexpr (kIsLong) {
      const std::uint64_t word = big_endian(std::bit_cast<std::uint64_t>(value));
      out.append(reinterpret_cast<const char*>(&word), sizeof(word));
    } else {
      out += Serializer<T>::write(value);
    }
  }
  void read(std::string_view /*topic*/, std::string_view bytes, Box& out) const override {
    if constexpr (kIsText) {
      out.emplace<T>(bytes);
    } else {
      if constexpr (kIsLong) {
        if (std::uint64_t word = 0; bytes.size() == sizeof(word)) {
          std::memcpy(&word, bytes.data(), sizeof(word));
          return out.emplace<T>(std::bit_cast<T>(big_endian(word)));
        }
      }
      Result<T> value = Serializer<T>::read(bytes);
      if (!value) fail_record(value.error().message);
      out.emplace<T>(std::move(*value));
    }
  }

 private:
  // The most common types skip Serializer's temporary strings.
  static constexpr bool kIsText = std::same_as<T, std::string> || std::same_as<T, std::string_view>;
  static constexpr bool kIsLong = std::is_arithmetic_v<T> && sizeof(T) == 8;
  static std::uint64_t big_endian(std::uint64_t word) {
    return std::endian::native == std::endian::little ? __builtin_bswap64(word) : word;
  }
};

template <typename T, typename Write, typename Read>
class CustomCodec final : public Codec {
 public:
  CustomCodec(Write write, Read read) : write_(std::move(write)), read_(std::move(read)) {}
  void append(std::string_view topic, const void* object, std::string& out) const override {
    const Result<std::string> bytes = write_(topic, *static_cast<const T*>(object));
    if (!bytes) fail_serde(bytes.error());
    out += *bytes;
  }
  void read(std::string_view topic, std::string_view bytes, Box& out) const override {
    Result<T> value = read_(topic, Bytes(bytes));
    if (!value) fail_serde(value.error());
    out.emplace<T>(std::move(*value));
  }

 private:
  Write write_;
  Read read_;
};

template <typename T>
[[nodiscard]] DataType data_type(const CodecPtr& given = {}) {
  if (given) return {&typeid(T), given, true};
  if constexpr (HasSerializer<T>) return {&typeid(T), share(new DefaultCodec<T>), false};
  return {&typeid(T), {}, false};
}

}  // namespace detail

// A serializer and deserializer for T. Copies share their functions, which all stream threads call concurrently. Null
// never reaches them. Their arguments are valid only during the call.
template <typename T>
class Serde {
 public:
  // Not set: an operator uses the serde that its input has for T, or else Serializer<T>.
  Serde() = default;
  // `write(std::string_view topic, const T&)` returns std::string or Result<std::string>;
  // `read(std::string_view topic, Bytes)` returns T or Result<T>. For a store, `topic` is its changelog.
  // An error or a std::exception fails the record, and the exception handlers decide. Two kinds never skip a record:
  // after kNetworkException the task is retried for `task.timeout.ms`, and an error with `is_fatal` stops it.
  template <typename Write, typename Read>
  Serde(Write write, Read read)
      : codec_(detail::share(new detail::CustomCodec<T, Write, Read>(std::move(write), std::move(read)))) {}
  // For the library.
  explicit Serde(detail::CodecPtr codec) : codec_(std::move(codec)) {}

  // Serializer<T>, to override an inherited serde.
  [[nodiscard]] static Serde standard()
    requires detail::HasSerializer<T>
  {
    return Serde(detail::data_type<T>().codec);
  }

  // The bytes of `object`. Fails with kInvalidConfig if the serde is not set and T has no Serializer. An error or a
  // std::exception from the function becomes kInvalidRecord; kNetworkException and fatal errors are returned as they
  // are.
  [[nodiscard]] Result<std::string> serialize(std::string_view topic, const T& object) const {
    return detail::try_write(type().codec.get(), topic, &object);
  }
  // The object that `bytes` hold, with the errors of serialize(). Null is kInvalidRecord. A std::string_view result
  // views `bytes`.
  [[nodiscard]] Result<T> deserialize(std::string_view topic, Bytes bytes) const {
    detail::Box box;
    if (const Result<> read = detail::try_read(type().codec.get(), topic, bytes, box); !read) return read.error();
    return box.take<T>();
  }

  // For the library.
  [[nodiscard]] detail::DataType type() const { return detail::data_type<T>(codec_); }

 private:
  detail::CodecPtr codec_;
};

// For keys of tumbling, hopping and sliding windows: the key, then the window's start as 8 bytes, big-endian. The end
// is not stored but read as the start plus `size`, so `size` must be the windows' size or time difference. If `key` is
// not set, it is Serializer<K>; it is not inherited.
template <typename K>
[[nodiscard]] Serde<Windowed<K>> time_windowed_serde(Duration size, const Serde<K>& key = {}) {
  return Serde<Windowed<K>>(detail::windowed_codec(key.type().codec, detail::kWindowedAccess<K>, size.count()));
}

// For keys of session windows: the key, then the window's end and start, each as 8 bytes, big-endian. `key` is as in
// time_windowed_serde().
template <typename K>
[[nodiscard]] Serde<Windowed<K>> session_windowed_serde(const Serde<K>& key = {}) {
  return Serde<Windowed<K>>(detail::windowed_codec(key.type().codec, detail::kWindowedAccess<K>, -1));
}

}  // namespace dohle::DOHLE_V1::streams

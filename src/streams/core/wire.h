// Temporary byte strings, and the big-endian fields of Java's formats.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/bytes.h>
#include <dohle/record.h>
#include <dohle/streams/serde.h>

namespace dohle::v1::streams::detail {

// An empty string from the thread's pool, which keeps its capacity for the next user.
class Scratch {
 public:
  Scratch();
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  ~Scratch();

  [[nodiscard]] std::string& operator*() const { return slot_->text; }
  [[nodiscard]] std::string* operator->() const { return &slot_->text; }

 private:
  struct Slot {
    std::string text;
    Slot* next = nullptr;
  };
  static constexpr std::size_t kMaxPooledBytes = std::size_t{256} << 10U;
  static Slot* allocate();

  static constinit thread_local Slot* free_;  // only scratch_pool.cc may use it
  Slot* slot_;
};

// The serialized form of an object, or null.
class Serialized {
 public:
  Serialized(const Codec& codec, std::string_view topic, const void* object) : is_null_(object == nullptr) {
    if (object != nullptr) codec.append(topic, object, *text_);
  }
  [[nodiscard]] Bytes bytes() const { return is_null_ ? Bytes() : Bytes(*text_); }
  [[nodiscard]] std::string_view text() const { return *text_; }

 private:
  Scratch text_;
  bool is_null_;
};

// Leaves `out` null for null bytes.
inline void deserialize(const Codec& codec, std::string_view topic, Bytes bytes, Box& out) {
  if (bytes.is_null()) return out.reset();
  codec.read(topic, bytes.text(), out);
}

// The object that bytes hold, or null. It may view the bytes.
class Deserialized {
 public:
  Deserialized(const Codec& codec, std::string_view topic, Bytes bytes) { deserialize(codec, topic, bytes, box_); }
  [[nodiscard]] const void* get() const { return box_.get(); }

 private:
  Box box_;
};

template <typename T>
void append_number(std::string& out, T value) {
  std::uint8_t bytes[sizeof(T)];
  store_be(bytes, value);
  out.append(reinterpret_cast<const char*>(bytes), sizeof(T));
}

// A 32-bit length, -1 for null, then the bytes.
void append_sized(std::string& out, Bytes bytes);
// A 32-bit count, then each name and value with its length.
void append_headers(std::string& out, std::span<const Header> headers);

// Reads fields from either end of untrusted bytes. Reading past them fails the record.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] std::string_view take(std::size_t size) {
    require(size);
    const std::string_view field = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return field;
  }
  template <typename T>
  [[nodiscard]] T number() {
    return load_be<T>(as_bytes(take(sizeof(T))).data());
  }
  template <typename T>
  [[nodiscard]] T last_number() {
    require(sizeof(T));
    rest_.remove_suffix(sizeof(T));
    return load_be<T>(as_bytes(rest_).data() + rest_.size());
  }
  [[nodiscard]] Bytes sized() { return of_size(number<std::int32_t>()); }
  [[nodiscard]] Bytes of_size(std::int32_t size) {
    return size == -1 ? Bytes() : Bytes(take(static_cast<std::uint32_t>(size)));
  }
  [[nodiscard]] std::vector<Header> headers();
  [[nodiscard]] std::string_view rest() const { return rest_; }

 private:
  void require(std::size_t size) const {
    if (size > rest_.size()) fail_record("The bytes end in the middle of a field");
  }

  std::string_view rest_;
};

}  // namespace dohle::v1::streams::detail

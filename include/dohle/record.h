// Records, as they are sent and as they arrive.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

template <typename T>
struct Serializer;  // dohle/serializer.h

// A view of a key, a value or a header's value; or null, which is not the same as empty. Whoever gives one keeps the
// bytes alive until the call returns.
class Bytes {
 public:
  constexpr Bytes() = default;
  constexpr Bytes(std::nullopt_t) {}
  // nullptr is null.
  Bytes(const char* text) : Bytes(text == nullptr ? Bytes() : Bytes(std::string_view(text))) {}
  constexpr Bytes(std::string_view text) : data_(text.data()), size_(text.size()), is_null_(false) {}
  Bytes(const std::string& text) : Bytes(std::string_view(text)) {}
  Bytes(std::span<const std::byte> bytes) : Bytes(bytes.data(), bytes.size()) {}
  Bytes(std::span<const unsigned char> bytes) : Bytes(bytes.data(), bytes.size()) {}
  Bytes(const std::vector<unsigned char>& bytes) : Bytes(bytes.data(), bytes.size()) {}
  // A size of 0 is empty whatever the pointer, because an empty vector has a null pointer and must not delete a key.
  // A null pointer with another size is null.
  Bytes(const void* data, std::size_t size)
      : data_(data == nullptr ? "" : static_cast<const char*>(data)),
        size_(data == nullptr ? 0 : size),
        is_null_(data == nullptr && size > 0) {}
  // As in librdkafka: null if `data` is a null pointer.
  [[nodiscard]] static Bytes nullable(const void* data, std::size_t size) {
    return data == nullptr ? Bytes() : Bytes(data, size);
  }

  [[nodiscard]] bool is_null() const { return is_null_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] const char* data() const { return data_; }
  [[nodiscard]] std::string_view text() const { return {data_, size_}; }
  [[nodiscard]] std::string str() const { return std::string(text()); }
  [[nodiscard]] std::span<const std::byte> bytes() const { return std::as_bytes(std::span(data_, size_)); }
  // What it stands for, by Serializer<T>.
  template <typename T>
  [[nodiscard]] Result<T> as() const {
    return Serializer<T>::read(*this);
  }
  friend bool operator==(const Bytes& a, const Bytes& b) { return a.is_null_ == b.is_null_ && a.text() == b.text(); }

 private:
  const char* data_ = "";
  std::size_t size_ = 0;
  bool is_null_ = true;
};

struct Header {
  std::string_view key;
  Bytes value;
};

struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

// A partition and who has it.
struct PartitionInfo {
  std::int32_t partition = 0;
  std::int32_t leader = -1;  // -1: none now
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync_replicas;
};

// What is to be sent. The producer has copied everything when send() returns.
struct ProducerRecord {
  std::string_view topic;
  std::optional<std::int32_t> partition = {};     // absent: by the key, or whichever is next
  std::optional<std::int64_t> timestamp_ms = {};  // since 1970; absent: now
  Bytes key = {};
  Bytes value = {};
  std::vector<Header> headers = {};
};

// Where a record went.
struct RecordMetadata {
  TopicPartition partition;
  std::int64_t offset = -1;  // -1: the broker did not say, with acks=0
  std::int64_t timestamp_ms = -1;
};

// A record that arrived. Its views live as long as the Records it came in.
struct ConsumerRecord {
  std::string_view topic = {};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  bool is_log_append_time = false;  // the timestamp is the broker's, not the producer's
  std::int32_t leader_epoch = -1;
  Bytes key = {};
  Bytes value = {};
  std::span<const Header> headers = {};
  std::int16_t delivery_count = 0;  // from a ShareConsumer: 1 for the first delivery. Otherwise 0

  // The last header of that name; null without one.
  [[nodiscard]] Bytes header(std::string_view name) const {
    for (std::size_t i = headers.size(); i > 0; --i) {
      if (headers[i - 1].key == name) return headers[i - 1].value;
    }
    return {};
  }
};

// A consumer's place in a partition: the offset of the next record it wants, not of the last it has had.
struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata = {};
};
using Offsets = std::map<TopicPartition, CommittedOffset>;

// Who commits offsets: a member of a group, as it was given its partitions.
struct GroupMetadata {
  std::string group_id = {};
  std::int32_t generation = -1;
  std::string member_id = {};
  std::optional<std::string> group_instance_id = {};
};

// A client's settings, by the names that Kafka gives them: {{"bootstrap.servers", "localhost:9092"}}.
using Settings = std::map<std::string, std::string>;

// What a client has counted since it began, by the names that Kafka gives its metrics: "record-send-total".
using Metrics = std::map<std::string, double>;

// Each part of a request has an outcome of its own.
template <typename Key, typename T = void>
using Each = std::map<Key, Result<T>>;

}  // namespace dohle::DOHLE_V1

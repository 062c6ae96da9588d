#include <dohle/streams/serde.h>

#include <stdexcept>
#include <utility>

#include "backend/byte_store.h"
#include "core/time_math.h"
#include "core/wire.h"

namespace dohle::v1::streams::detail {
namespace {

class WindowedCodec final : public Codec {
 public:
  WindowedCodec(CodecPtr key, const WindowedAccess& access, std::int64_t size_ms)
      : key_(std::move(key)), access_(access), size_ms_(size_ms) {}

  void append(std::string_view topic, const void* object, std::string& out) const override {
    key_->append(topic, access_.key(object), out);
    const Window window = access_.window(object);
    if (is_session()) append_number(out, window.end_ms);
    append_number(out, window.start_ms);
  }
  void read(std::string_view topic, std::string_view bytes, Box& out) const override {
    FieldReader fields(bytes);
    const auto start_ms = fields.last_number<std::int64_t>();
    const std::int64_t end_ms = is_session() ? fields.last_number<std::int64_t>() : add_ms(start_ms, size_ms_);
    const Deserialized key(*key_, topic, fields.rest());
    access_.make(key.get(), {start_ms, end_ms}, out);
  }
  [[nodiscard]] std::size_t window_size() const override { return is_session() ? 16 : 8; }

 private:
  [[nodiscard]] bool is_session() const { return size_ms_ < 0; }

  CodecPtr key_;
  WindowedAccess access_;
  std::int64_t size_ms_;
};

Error missing_serde() { return {ErrorCode::kInvalidConfig, "The type has no dohle::Serializer, and no serde is set"}; }

}  // namespace

void fail_out_of_range() { fail_record("An integer is outside the range of the type that it is converted to"); }

void fail_record(const std::string& message) { throw std::runtime_error(message); }

void fail_serde(const Error& error) {
  if (error.is_fatal || error.code == ErrorCode::kNetworkException) throw TaskFailure{error};
  fail_record(error.message);
}

CodecPtr share(const Codec* codec) { return CodecPtr(codec); }

CodecPtr windowed_codec(CodecPtr key, const WindowedAccess& access, std::int64_t size_ms) {
  return key ? share(new WindowedCodec(std::move(key), access, size_ms)) : nullptr;
}

Result<std::string> try_write(const Codec* codec, std::string_view topic, const void* object) {
  if (codec == nullptr) return missing_serde();
  try {
    std::string out;
    codec->append(topic, object, out);
    return out;
  } catch (const TaskFailure& failure) {
    return failure.error;
  } catch (const std::exception& failure) {
    return Error{ErrorCode::kInvalidRecord, failure.what()};
  }
}

Result<> try_read(const Codec* codec, std::string_view topic, Bytes bytes, Box& out) {
  if (codec == nullptr) return missing_serde();
  if (bytes.is_null()) return Error{ErrorCode::kInvalidRecord, "Expected bytes, got null"};
  try {
    codec->read(topic, bytes.text(), out);
    return {};
  } catch (const TaskFailure& failure) {
    return failure.error;
  } catch (const std::exception& failure) {
    return Error{ErrorCode::kInvalidRecord, failure.what()};
  }
}

}  // namespace dohle::v1::streams::detail

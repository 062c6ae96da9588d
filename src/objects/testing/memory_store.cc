#include "memory_store.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/crc32c.h>
#include <fmt/format.h>
#include <runtime/sync.h>

#include "store_rules.h"

namespace dohle::objects {
namespace {

using runtime::Task;

void flip_one_bit(std::string& bytes) {
  if (!bytes.empty()) bytes[crc32c(as_bytes(bytes)) % bytes.size()] ^= 1;
}

std::string memory_name(std::string_view key) { return fmt::format("memory://{}", key); }

// As in S3, the ETag depends only on the content and on whether it was uploaded in parts.
struct MemoryWrite {
  MemoryBucket* bucket;
  std::string key;
  std::string bytes;
  WriteCondition condition;
  std::int64_t now_ms;
  bool is_multipart;

  Result<WriteReceipt> operator()(Fault::Kind fault) {
    const auto old = bucket->objects.find(key);
    if (!holds(condition, old == bucket->objects.end() ? std::nullopt : std::optional(old->second.etag))) {
      return failed_condition(memory_name(key), condition);
    }
    WriteReceipt out{bytes.size(), crc32c(as_bytes(bytes))};
    out.etag = fmt::format("\"{:x}.{:08x}{}\"", out.size, out.crc32c, is_multipart ? "-1" : "");
    if (fault == Fault::Kind::kCorrupt) flip_one_bit(bytes);
    if (fault != Fault::Kind::kLoseObject) bucket->objects[key] = {std::move(bytes), out.etag, now_ms};
    return out;
  }
};

class MemoryStore final : public ObjectStore {
 public:
  MemoryStore(MemoryBucket& bucket, const runtime::Clock& clock, Timeouts timeouts)
      : bucket_(bucket), clock_(clock), timeouts_(timeouts) {}

  Task<Result<WriteReceipt>> put(std::string key, std::string_view bytes, WriteCondition condition,
                                 ObjectMetadata /*metadata*/) override {
    return write(Operation::kPut, std::move(key), bytes, std::move(condition));
  }

  Task<Result<std::unique_ptr<Upload>>> begin_upload(std::string key, ObjectMetadata metadata) override;

  Task<Result<std::string>> get(std::string key, ByteRange range) override {
    return call<std::string>(Operation::kGet, key, [this, key, range](Fault::Kind fault) -> Result<std::string> {
      DOHLE_TRY(check_range(range));
      const auto object = bucket_.objects.find(key);
      if (object == bucket_.objects.end()) return missing_object(memory_name(key));
      if (range.offset >= object->second.bytes.size()) return range_beyond_end(memory_name(key), range);
      std::string out = object->second.bytes.substr(range.offset, range.length);
      bucket_.bytes_read += out.size();
      if (fault == Fault::Kind::kCorrupt) flip_one_bit(out);
      return out;
    });
  }

  Task<Result<ObjectInfo>> head(std::string key) override {
    return call<ObjectInfo>(Operation::kHead, key, [this, key](Fault::Kind /*fault*/) -> Result<ObjectInfo> {
      const auto object = bucket_.objects.find(key);
      if (object == bucket_.objects.end()) return missing_object(memory_name(key));
      return info_of(*object);
    });
  }

  Task<Result<ListPage>> list(ListRequest request) override {
    return call<ListPage>(Operation::kList, request.prefix, [this, request](Fault::Kind /*fault*/) -> Result<ListPage> {
      const std::size_t max = std::max<std::size_t>(1, std::min(request.max_keys, bucket_.max_page_keys));
      auto at = request.page_token.empty() ? bucket_.objects.lower_bound(request.prefix)
                                           : bucket_.objects.upper_bound(request.page_token);
      ListPage out;
      for (; at != bucket_.objects.end() && at->first.starts_with(request.prefix); ++at) {
        if (out.objects.size() == max) {
          out.next_page_token = out.objects.back().key;
          break;
        }
        out.objects.push_back(info_of(*at));
      }
      return out;
    });
  }

  Task<Result<>> remove(std::string key) override {
    return call<void>(Operation::kRemove, key, [bucket = &bucket_, key](Fault::Kind /*fault*/) {
      bucket->objects.erase(key);
      return Result<>();
    });
  }

  void cancel() override { stop_.stop(); }
  [[nodiscard]] std::string location() const override { return "memory://"; }

  Task<Result<WriteReceipt>> write(Operation operation, std::string key, std::string_view bytes,
                                   WriteCondition condition) {
    MemoryWrite effect{
        &bucket_, key, std::string(bytes), std::move(condition), clock_.wall_ms(), operation == Operation::kComplete};
    return call<WriteReceipt>(operation, std::move(key), std::move(effect));
  }

  // The effect of a put, completion or removal may run after the store was destroyed.
  template <typename T>
  Task<Result<T>> call(Operation operation, std::string key, std::function<Result<T>(Fault::Kind)> effect) {
    using enum Fault::Kind;
    if (operation != Operation::kList) DOHLE_CO_TRY(check_key(key));
    if (stop_.stopped()) co_return cancelled_call();
    ++bucket_.calls[operation];
    const Fault fault = bucket_.faults ? bucket_.faults(operation, key) : Fault();
    const bool times_out = fault.kind == kHang || fault.kind == kLateEffect || fault.delay >= timeouts_.base;
    const bool is_change =
        operation == Operation::kPut || operation == Operation::kComplete || operation == Operation::kRemove;
    if (fault.kind == kLateEffect && is_change) {
      bucket_.schedule(timeouts_.base + fault.delay, [effect] { static_cast<void>(effect(kNone)); });
    }
    if (times_out || fault.delay > runtime::Duration::zero()) {
      co_await runtime::sleep_for(times_out ? timeouts_.base : fault.delay, &stop_);
    } else {
      co_await runtime::yield();
    }
    if (stop_.stopped()) co_return cancelled_call();
    if (times_out) co_return fail(Errc::kTimedOut, fmt::format("the request for {} timed out", memory_name(key)));
    if (fault.kind != kReject) {
      Result<T> result = effect(fault.kind);
      if (fault.kind != kLoseResponse) co_return result;
    }
    co_return fail(fault.error, fmt::format("the request for {} failed: {}", memory_name(key), to_string(fault.error)));
  }

 private:
  static ObjectInfo info_of(const std::pair<const std::string, MemoryBucket::Object>& entry) {
    return {entry.first, entry.second.bytes.size(), entry.second.etag, entry.second.modified_ms};
  }

  MemoryBucket& bucket_;
  const runtime::Clock& clock_;
  Timeouts timeouts_;
  runtime::StopSource stop_;
};

class MemoryUpload final : public Upload {
 public:
  MemoryUpload(MemoryStore& store, MemoryBucket& bucket, std::string key)
      : store_(store), bucket_(bucket), key_(std::move(key)), parts_(bucket.min_part_bytes) {
    ++bucket_.open_uploads;
  }

  Task<Result<>> append(std::string_view part) override {
    DOHLE_CO_TRY(check_open());
    DOHLE_CO_TRY(parts_.check_next());
    DOHLE_CO_TRY(co_await store_.call<void>(Operation::kAppend, key_, no_effect));
    bytes_ += part;
    parts_.add(part.size(), 0);
    co_return Result<>();
  }

  Task<Result<WriteReceipt>> complete(WriteCondition condition) override {
    DOHLE_CO_TRY(check_open());
    auto receipt = co_await store_.write(Operation::kComplete, key_, bytes_, std::move(condition));
    if (receipt) close();
    co_return receipt;
  }

  Task<void> abort() override {
    if (co_await store_.call<void>(Operation::kAbort, key_, no_effect)) close();
  }

 private:
  static Result<> no_effect(Fault::Kind /*fault*/) { return {}; }
  [[nodiscard]] Result<> check_open() const {
    if (is_open_) return {};
    return fail(Errc::kInvalidRequest, fmt::format("the upload of {} has ended", memory_name(key_)));
  }
  void close() {
    if (std::exchange(is_open_, false)) --bucket_.open_uploads;
  }

  MemoryStore& store_;
  MemoryBucket& bucket_;
  std::string key_;
  PartLedger parts_;
  std::string bytes_;
  bool is_open_ = true;
};

Task<Result<std::unique_ptr<Upload>>> MemoryStore::begin_upload(std::string key, ObjectMetadata /*metadata*/) {
  return call<std::unique_ptr<Upload>>(Operation::kBeginUpload, key, [this, key](Fault::Kind /*fault*/) {
    return Result<std::unique_ptr<Upload>>(std::make_unique<MemoryUpload>(*this, bucket_, key));
  });
}

}  // namespace

FaultPlan random_faults(FaultRates rates, runtime::Random& random) {
  return [rates, &random](Operation /*operation*/, std::string_view /*key*/) {
    using enum Fault::Kind;
    const std::array<std::pair<std::uint32_t, Fault>, 8> choices{{{rates.throttle, {kReject, Errc::kWouldBlock}},
                                                                  {rates.deny, {kReject, Errc::kAuthenticationFailed}},
                                                                  {rates.fail, {kReject}},
                                                                  {rates.lose_response, {kLoseResponse}},
                                                                  {rates.hang, {kHang}},
                                                                  {rates.late_effect, {kLateEffect}},
                                                                  {rates.lose_object, {kLoseObject}},
                                                                  {rates.corrupt, {kCorrupt}}}};
    std::uint64_t draw = random.below(1000);
    const runtime::Duration delay(random.below(static_cast<std::uint64_t>(rates.max_delay.count()) + 1));
    for (const auto& [rate, fault] : choices) {
      if (draw < rate) return Fault{fault.kind, fault.error, delay};
      draw -= rate;
    }
    return Fault{.delay = delay};
  };
}

std::unique_ptr<ObjectStore> make_memory_store(MemoryBucket& bucket, const runtime::Clock& clock, Timeouts timeouts) {
  return std::make_unique<MemoryStore>(bucket, clock, timeouts);
}

}  // namespace dohle::objects

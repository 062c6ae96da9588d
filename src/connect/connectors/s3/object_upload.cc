#include "connectors/s3/object_upload.h"

#include <utility>

#include <base/log.h>
#include <fmt/format.h>

namespace dohle::connect {

using objects::WriteCondition;
using objects::WriteReceipt;

ObjectUpload::ObjectUpload(UploadContext& context, std::string key, std::string topic_id)
    : context_(context),
      key_(std::move(key)),
      metadata_{{kTopicIdMetadata, std::move(topic_id)}},
      cutter_(context.store.calls(), key_,
              context.part_bytes + (context.uses_conditions ? context.random.below((context.part_bytes / 100) + 1) : 0),
              metadata_) {
  if (context.uses_conditions) condition_ = WriteCondition::if_absent();
}

ObjectUpload::~ObjectUpload() {
  if (!is_stored_) context_.store.run(cutter_.abort());
}

Result<> ObjectUpload::send_parts(ObjectBuilder& builder, bool is_last) {
  while (cutter_.has_part(builder.bytes(), is_last)) {
    DOHLE_ASSIGN(const std::size_t sent, context_.store.wait(cutter_.send_part(builder.bytes())));
    builder.discard(sent);
  }
  return {};
}

Result<WriteReceipt> ObjectUpload::write_as_one_part(std::string_view bytes) {
  BlockingStore& store = context_.store;
  DOHLE_ASSIGN(const auto upload, store.wait(store.calls().begin_upload(key_, metadata_)));
  const Result<> sent = store.wait(upload->append(bytes));
  auto receipt = sent ? store.wait(upload->complete(condition_)) : fail(sent.error());
  if (receipt) return receipt;
  store.run(upload->abort());
  // The server has ended the upload, but the bytes are still here.
  return receipt.error().code == Errc::kNotFound ? fail(Errc::kClosed, receipt.error().message) : std::move(receipt);
}

Result<WriteReceipt> ObjectUpload::write(ObjectBuilder& builder) {
  BlockingStore& store = context_.store;
  if (cutter_.fits_one_request(builder.bytes())) {
    // A replacement tries one part first, so that the ETag of a first write does not return.
    if (condition_.kind == WriteCondition::Kind::kIfMatch) {
      DOHLE_ASSIGN(WriteReceipt receipt, write_as_one_part(builder.bytes()));
      if (receipt.etag != condition_.etag) return receipt;
    }
    return store.wait(store.calls().put(key_, builder.bytes(), condition_, metadata_));
  }
  DOHLE_TRY(send_parts(builder, true));
  // A server may end an upload whose condition fails, and a restarted task would meet the same object again.
  if (condition_.kind == WriteCondition::Kind::kIfAbsent && store.wait(store.calls().head(key_))) {
    return fail(Errc::kAlreadyExists);
  }
  return store.wait(cutter_.complete(condition_));
}

Result<> ObjectUpload::prepare_replacement() {
  constexpr int kMaxConflicts = 3;
  if (++conflicts_ > kMaxConflicts) {
    conflicts_ = 0;
    return fail(Errc::kClosed, fmt::format("the object {} keeps changing, so it cannot be replaced", key_));
  }
  const auto existing = context_.store.wait(context_.store.calls().head(key_));
  if (existing) {
    condition_ = WriteCondition::if_match(existing->etag);
  } else if (existing.error().code == Errc::kNotFound) {
    condition_ = WriteCondition::if_absent();
  } else if (existing.error().code == Errc::kPermissionDenied) {
    log::warn("connect", "Replacing an object without a condition, which needs s3:GetObject: {}",
              existing.error().message);
    condition_ = {};
  } else {
    return fail(existing.error());
  }
  return {};
}

Result<bool> ObjectUpload::finish(ObjectBuilder& builder) {
  if (is_stored_) return true;
  builder.finish();
  if (!context_.uses_conditions) condition_ = {};
  auto receipt = write(builder);
  if (!receipt && receipt.error().code == Errc::kUnsupported && condition_.kind != WriteCondition::Kind::kNone) {
    const std::string reason = receipt.error().message;
    const WriteCondition condition = std::exchange(condition_, {});
    receipt = write(builder);
    if (!receipt) {
      condition_ = condition;
    } else if (std::exchange(context_.uses_conditions, false)) {
      log::warn("connect", "enable.conditional.writes has no effect with this server: {}", reason);
    }
  }
  is_stored_ = receipt.has_value();
  if (is_stored_) return true;
  if (receipt.error().code != Errc::kAlreadyExists) return fail(std::move(receipt).error());
  DOHLE_TRY(prepare_replacement());
  return false;
}

}  // namespace dohle::connect

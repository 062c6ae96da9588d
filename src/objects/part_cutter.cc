#include <objects/part_cutter.h>

namespace dohle::objects {

runtime::Task<Result<std::size_t>> PartCutter::send_part(std::string_view pending) {
  if (!upload_) {
    DOHLE_CO_ASSIGN(upload_, co_await store_.begin_upload(key_, metadata_));
  }
  const std::string_view part = pending.substr(0, part_bytes_);
  DOHLE_CO_TRY(co_await upload_->append(part));
  ++parts_;
  co_return part.size();
}

runtime::Task<void> PartCutter::abort() {
  if (upload_) co_await upload_->abort();
}

}  // namespace dohle::objects

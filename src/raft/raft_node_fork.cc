// Raft takes two logs with the same last offset and epoch for equal. A quorum that was restored from an earlier copy
// reuses epochs, so a broker would keep metadata that the quorum does not have. A node that never votes therefore
// compares its last batch with the leader's after each interruption, and stops if they differ.
#include <string>

#include <fmt/format.h>
#include <records/batch.h>

#include "raft_node.h"
#include "wire.h"

namespace dohle::raft {

Error RaftNodeImpl::fork_error(Offset at) const {
  return {Errc::kInvalidConfig,
          fmt::format("it differs from the quorum's at offset {}, so the controllers were restored from an earlier "
                      "copy. Move {} out of the log directory, and start this broker again",
                      at.value(), log_->directory())};
}

runtime::Task<Result<bool>> RaftNodeImpl::confirm_last_batch(NodeId leader) {
  const LeaderEpoch epoch = core_.epoch();
  const OffsetAndEpoch end = log_->end();
  if (config_.can_vote || confirmed_in_ == epoch || end.offset <= log_->start()) co_return true;
  const auto bytes = co_await log_->read_bytes(end.offset.prev(), end.offset, 1);
  const auto own = records::BatchView::parse(bytes ? bytes->bytes() : Bytes());
  if (!own || !own->crc_ok()) co_return true;  // damage is reported when the batch is delivered
  const auto address = address_of(leader);
  if (!address) co_return false;

  const FetchCall probe{.replica = {}, .epoch = epoch, .offset = own->base_offset(), .last_fetched_epoch = end.epoch};
  const auto response = co_await around_.outbound->call(*address, wire::to_request(probe, config_.cluster_id));
  const auto reply = response ? wire::to_reply(response->response, config_.listener) : std::nullopt;
  if (!reply || reply->head.error != ErrorCode::kNone || core_.epoch() != epoch) co_return false;
  // A leader that responds with a snapshot no longer has the batch, and there is nothing to compare.
  if (!reply->snapshot) {
    const auto& records = response->response.responses[0].partitions[0].records;
    const auto theirs = records::BatchView::parse(records && records->is_view() ? records->bytes() : Bytes());
    if (!theirs || !theirs->crc_ok()) co_return false;
    if (theirs->stored_crc() != own->stored_crc()) co_return fail(fork_error(own->base_offset()));
  }
  confirmed_in_ = epoch;
  co_return true;
}

}  // namespace dohle::raft

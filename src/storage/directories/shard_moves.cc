// Moving a log to another directory. Until the copy has all of it, the log lies where it was. Then its directory
// becomes
// `-delete`, with the digits that are in the copy's name, and after that the copy's `-future` one gets its name: a stop
// in between leaves these two, and no third.
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>

#include "directories/shard_logs.h"
#include "files/log_files.h"

namespace dohle::storage {

std::string ShardLogsImpl::name_for(const LogDirectory& directory, const TopicPartition& partition,
                                    DirectoryKind kind) {
  return runtime::join_path(directory.path(), retired_directory_name(partition, kind, shard_.random().uuid()));
}

runtime::Task<Result<Log*>> ShardLogsImpl::begin_move(TopicPartition partition, Uuid directory) {
  const auto at = std::ranges::find_if(directories_, [&](const auto& slot) {
    return slot->directory->id() == directory && !slot->directory->offline();
  });
  const Log* const log = find(partition);
  if (log == nullptr) co_return fail(Errc::kNotFound, fmt::format("no log of {}", partition_directory_name(partition)));
  if (at == directories_.end()) co_return fail(Errc::kStorage, "the log directory is not online");
  if (copies_.contains(partition)) co_return fail(Errc::kWouldBlock, "an earlier move has not ended yet");
  DirectorySlot& slot = **at;
  LogSetup setup{.path = name_for(*slot.directory, partition, DirectoryKind::kFuture),
                 .partition = partition,
                 .topic_id = log->topic_id(),
                 .config = log->config()};
  const auto name = parse_partition_directory(name_in(setup.path));
  if (!name || name->partition != partition) co_return fail(Errc::kInvalidRequest, "the topic's name is too long");
  const auto pass = gate_.enter();
  const Offset start = log->log_start();
  copies_.try_emplace(partition);  // taken
  auto opened = co_await open_log(*slot.directory, std::move(setup));
  if (!opened) {
    copies_.erase(partition);
    co_return fail(opened.error());
  }
  slot.logs.fetch_add(1);
  Managed& copy = copies_[partition];
  copy.log = std::move(*opened);
  copy.slot = &slot;
  // Also when that is 0: the directory's journal may tell of a log that lay here before, and hears now that it is gone.
  if (const auto begun = copy.log->truncate_fully_and_start_at(start); !begun) {
    co_await cancel_move(partition);
    co_return fail(begun.error());
  }
  co_return copy.log.get();
}

runtime::Task<void> ShardLogsImpl::cancel_move(TopicPartition partition) {
  const auto node = copies_.extract(partition);
  if (!node || node.mapped().log == nullptr) co_return;
  const auto pass = gate_.enter();
  Managed& copy = node.mapped();
  LogDirectory& directory = *copy.slot->directory;
  copy.slot->logs.fetch_sub(1);
  // Otherwise the next start would begin the move anew.
  std::string path = name_for(directory, partition, DirectoryKind::kDelete);
  const auto renamed = shard_.files().rename(copy.log->path(), path);
  if (!renamed) log::warn("storage", "{}: {}", copy.log->path(), renamed.error().message);
  co_await copy.log->quiesce();
  if (renamed) remove_later(directory, std::move(path), 0);
}

// Each name is durable before the next one changes.
runtime::Task<Result<>> ShardLogsImpl::exchange_names(const MovedNames& names, LogDirectory& from, LogDirectory& to) {
  auto& files = shard_.files();
  DOHLE_CO_TRY(files.rename(names.old, names.away));
  Result<> done = co_await from.disk().commit_log().commit_names(from.path());
  if (done) done = files.rename(names.copy, names.fresh);
  if (done) done = co_await to.disk().commit_log().commit_names(to.path());
  if (!done) restore_names(names, from);
  co_return done;
}

void ShardLogsImpl::restore_names(const MovedNames& names, LogDirectory& from) {
  auto& files = shard_.files();
  if (files.exists(names.fresh)) static_cast<void>(files.rename(names.fresh, names.copy));
  const auto back = files.rename(names.away, names.old);
  if (!back) from.disk().report_failure(back.error());
}

runtime::Task<Result<Log*>> ShardLogsImpl::finish_move(TopicPartition partition) {
  const auto pass = gate_.enter();
  Managed& current = logs_.at(partition);
  Managed& copy = copies_.at(partition);
  LogDirectory& from = *current.slot->directory;
  LogDirectory& to = *copy.slot->directory;
  DOHLE_CO_TRY(co_await copy.log->close());
  DOHLE_CO_TRY(co_await erase_checkpoints(&to, partition));
  if (const Offset start = current.log->log_start(); start > copy.log->first_segment_base()) {
    DOHLE_CO_TRY(co_await to.raise_log_start(partition, start));
  }
  LogSetup setup{.path = runtime::join_path(to.path(), partition_directory_name(partition)),
                 .partition = partition,
                 .topic_id = copy.log->topic_id(),
                 .config = current.log->config(),
                 .checkpoint = {.recovery_point = copy.log->log_end(),
                                .log_start = copy.log->log_start(),
                                .high_watermark = current.log->high_watermark()},
                 .checkpointed_in = &to};
  const MovedNames names{
      .old = current.log->path(),
      .away = runtime::join_path(from.path(), retired_as(name_in(copy.log->path()), DirectoryKind::kDelete)),
      .copy = copy.log->path(),
      .fresh = setup.path};
  DOHLE_CO_TRY(co_await exchange_names(names, from, to));
  auto opened = co_await open_log(to, std::move(setup));
  if (!opened) {
    restore_names(names, from);
    co_return fail(opened.error());
  }
  DOHLE_MARK("storage.moved_between_directories");
  remove_later(from, names.away, current.log->config().file_delete_delay_ms);
  current.slot->logs.fetch_sub(1);
  replaced_.insert_or_assign(partition, std::move(current.log));
  current = Managed{.log = std::move(*opened), .slot = copy.slot, .flushed_ms = shard_.clock().now().ms()};
  copies_.erase(partition);
  co_return current.log.get();
}

runtime::Task<void> ShardLogsImpl::drop_replaced(TopicPartition partition) {
  const auto node = replaced_.extract(partition);
  if (!node) co_return;
  const auto pass = gate_.enter();
  co_await node.mapped()->quiesce();
}

// At a stop. What is copied stays, so that the next start knows of the move.
runtime::Task<void> ShardLogsImpl::end_moves() {
  for (auto& [partition, copy] : copies_) {
    if (copy.log != nullptr) co_await copy.log->quiesce();
  }
  copies_.clear();
}

}  // namespace dohle::storage

#include <storage/disk.h>

#include <memory>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>

namespace dohle::storage {

Disk::Disk(const std::string& directory, runtime::Shards& shards, runtime::Shard& owner,
           std::function<void(const Error&)> on_failure)
    : directory_(directory),
      owner_(owner.executor()),
      on_failure_(std::make_shared<std::function<void(const Error&)>>(std::move(on_failure))),
      space_(directory, owner.files()),
      slow_writes_(directory),
      write_buffers_([this](const Error& error) { report_failure(error); }),
      background_(shards.make_io_thread("tidy " + directory)),
      writes_(shards.make_io_thread("write " + directory)),
      cold_reader_(owner.files(), shards.make_io_thread("read " + directory)),
      commit_log_(directory, shards, owner, *this) {}

std::vector<runtime::IoThread*> Disk::serving_threads() {
  std::vector threads = commit_log_.serving_threads();
  threads.push_back(writes_.get());
  threads.push_back(&cold_reader_.thread());
  return threads;
}

void Disk::run_in_background(runtime::Work work) { background_->post(std::move(work)); }

void Disk::write_buffers_soon() {
  if (write_buffers_.empty() || offline() || is_writing_buffers_.exchange(true)) return;
  background_->post([this] {
    const auto written = write_buffers_.write_all();
    if (!written && written.error().code != Errc::kNoSpace) report_failure(written.error());
    is_writing_buffers_.store(false);
  });
}

void Disk::report_failure(const Error& error) {
  if (offline_.exchange(true)) return;
  DOHLE_MARK("storage.directory_offline");
  log::error("storage", "log directory {} is offline: {}", directory_, error.message);
  // The last thing that a directory's thread does before it ends may be to fail.
  owner_.post([on_failure = std::weak_ptr(on_failure_), error] {
    if (const auto alive = on_failure.lock()) (*alive)(error);
  });
}

DirectoryCounts Disk::counts() const {
  return {.commits = commit_log_.completed_commits(),
          .syncs = commit_log_.completed_rounds(),
          .refused_appends = space_.rejected_appends(),
          .slow_writes = slow_writes_.count(),
          .reserve_bytes = space_.reserve_bytes()};
}

}  // namespace dohle::storage

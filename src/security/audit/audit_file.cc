#include "audit/audit_file.h"

#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include <runtime/future.h>
#include <runtime/live/private_files.h>

#include "audit/audit_format.h"

namespace dohle::security {
namespace {

std::string directory_of(const std::string& path) {
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return path.substr(0, slash == 0 ? 1 : slash);
}

Result<> create_durable_directory(runtime::FileSystem& files, const std::string& path) {
  const std::string parent = directory_of(path);
  if (parent == path || files.exists(path)) return {};
  DOHLE_TRY(create_durable_directory(files, parent));
  DOHLE_TRY(files.create_directories(path));
  return files.sync_directory(parent);
}

Result<> rotate_audit_file(runtime::FileSystem& files, const AuditFileSettings& settings) {
  const auto numbered = [&](int number) {
    return number == 0 ? settings.path : fmt::format("{}.{}", settings.path, number);
  };
  // Only the files before the first gap move, so that a rotation that is repeated after a failure deletes nothing more.
  int last = 1;
  while (last < settings.count && files.exists(numbered(last))) ++last;
  for (int to = last; to > 0; --to) DOHLE_TRY(files.rename(numbered(to - 1), numbered(to)));
  return {};
}

// The directory is not changed, because other programs may log there too.
void make_audit_files_private(const AuditFileSettings& settings) {
  for (const std::string& path : {settings.path, settings.path + ".changes"}) {
    runtime::deny_other_users(path);
    for (int number = 1; number <= settings.count; ++number) {
      runtime::deny_other_users(fmt::format("{}.{}", path, number));
    }
  }
}

// The file is opened for each append, so that another program may move or remove it at any time.
Result<> append_audit_lines(runtime::FileSystem& files, const AuditFileSettings& settings, std::string text) {
  const std::uint64_t used = files.file_size(settings.path).value_or(0);
  if (settings.max_bytes > 0 && used > 0 && std::cmp_greater(used + text.size(), settings.max_bytes)) {
    DOHLE_TRY(rotate_audit_file(files, settings));
  }
  DOHLE_ASSIGN(const runtime::FileRef file, files.open(settings.path, runtime::OpenMode::kCreate));
  DOHLE_ASSIGN(const std::uint64_t size, file->size());
  if (size == 0) DOHLE_TRY(files.sync_directory(directory_of(settings.path)));
  std::array<std::uint8_t, 1> last{'\n'};
  if (size > 0) DOHLE_TRY(file->read_at(size - 1, last));
  if (last[0] != '\n') text.insert(0, "\n");  // a crash has left part of a line
  auto written = file->write_at(size, as_bytes(text));
  if (written) written = file->sync();
  if (!written) static_cast<void>(file->truncate(size));
  return written;
}

class AuditFile final : public AuditOutput {
 public:
  AuditFile(runtime::Shards& shards, AuditFileSettings settings, std::unique_ptr<runtime::FileLock> lock)
      : shard_(shards.at(0)),
        settings_(std::move(settings)),
        lock_(std::move(lock)),
        thread_(shards.make_io_thread("audit-log")) {}

  // Changes are also copied to a file that is rotated on its own, so that other events cannot displace them.
  runtime::Task<Result<>> write(std::span<const std::string> events) override {
    if (!copies_ && settings_.max_bytes > 0) copies_ = selector_.select(events, shard_.clock().now().ms());
    if (copies_ && !copies_->empty()) {
      AuditFileSettings changes = settings_;
      changes.path += ".changes";
      DOHLE_CO_TRY(co_await append(std::move(changes), *copies_));
      copies_.emplace();
    }
    DOHLE_CO_TRY(co_await append(settings_, fmt::format("{}\n", fmt::join(events, "\n"))));
    copies_.reset();
    co_return Result<>();
  }

  void cancel() override {
    if (pending_ == nullptr) return;
    // Joining a thread that waits for a hung disk would keep the process from ending.
    [[maybe_unused]] const auto* abandoned = thread_.release();
    pending_->try_set(fail(Errc::kTimedOut, fmt::format("{}: the disk does not respond", settings_.path)));
  }

  runtime::Task<void> close() override {
    lock_.reset();
    co_return;
  }

 private:
  runtime::Task<Result<>> append(AuditFileSettings settings, std::string text) {
    if (thread_ == nullptr) co_return fail(Errc::kTimedOut, "the audit log has stopped");
    pending_ = std::make_shared<runtime::Promise<Result<>>>();
    auto result = pending_->future();
    // The work owns all that it uses, because cancel() does not wait for it.
    thread_->post([files = &shard_.files(), home = &shard_.executor(), settings = std::move(settings),
                   promise = pending_, text = std::move(text)]() mutable {
      auto written = append_audit_lines(*files, settings, std::move(text));
      if (!written) written.error().message = fmt::format("{}: {}", settings.path, written.error().message);
      home->post([promise = std::move(promise), written = std::move(written)] { promise->try_set(written); });
    });
    auto written = co_await result;
    pending_.reset();
    co_return written;
  }

  runtime::Shard& shard_;
  AuditFileSettings settings_;
  std::unique_ptr<runtime::FileLock> lock_;
  std::unique_ptr<runtime::IoThread> thread_;
  std::shared_ptr<runtime::Promise<Result<>>> pending_;
  ChangeSelector selector_;
  std::optional<std::string> copies_;  // what is left to copy of the events that are being written or retried
};

}  // namespace

Result<std::unique_ptr<AuditOutput>> open_audit_file(runtime::Shards& shards, AuditFileSettings settings) {
  runtime::FileSystem& files = shards.at(0).files();
  const auto cannot_open = [&settings](const Error& why) {
    return fail(Errc::kInvalidConfig,
                fmt::format("audit.log.file is {}: {}", settings.path,
                            why.code == Errc::kLocked ? "another server writes to it" : why.message));
  };
  if (const auto made = create_durable_directory(files, directory_of(settings.path)); !made)
    return cannot_open(made.error());
  auto lock = files.lock(settings.path + ".lock");
  if (!lock) return cannot_open(lock.error());
  const auto file = files.open(settings.path, runtime::OpenMode::kCreate);
  if (!file) return cannot_open(file.error());
  if ((*file)->descriptor() >= 0) make_audit_files_private(settings);  // not in a simulated file system
  return std::make_unique<AuditFile>(shards, std::move(settings), std::move(*lock));
}

}  // namespace dohle::security

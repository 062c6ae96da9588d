#include "object_directory.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/crc32c.h>
#include <fmt/format.h>
#include <runtime/live/direct_io.h>

#include "store_rules.h"

namespace dohle::objects {
namespace {

constexpr std::string_view kUploadsFolder = ".uploads/";

Result<> check_file_key(std::string_view key) {
  DOHLE_TRY(check_key(key));
  if (fmt::format("/{}/", key).contains("//") || fmt::format("{}/", key).starts_with(kUploadsFolder)) {
    return fail(Errc::kInvalidRequest, fmt::format("'{}' is not a valid key in a directory", key));
  }
  return {};
}

Result<ObjectInfo> describe_file(runtime::FileSystem& files, const std::string& path) {
  constexpr std::uint64_t kTaggedBytes = std::uint64_t{64} << 10U;
  ObjectInfo out;
  DOHLE_ASSIGN(const runtime::FileRef file, files.open(path, runtime::OpenMode::kRead));
  DOHLE_ASSIGN(out.size, file->size());
  DOHLE_ASSIGN(out.modified_ms, files.modified_ms(path));
  std::vector<std::uint8_t> start(std::min(out.size, kTaggedBytes));
  DOHLE_ASSIGN(const std::size_t got, file->read_at(0, start));
  const std::uint32_t crc = crc32c(Bytes(start).first(got));
  out.etag = fmt::format("{:x}.{:x}.{:08x}", out.size, out.modified_ms, crc);
  return out;
}

}  // namespace

std::string ObjectDirectory::path_of(std::string_view key) const {
  if (key.ends_with('/')) key.remove_suffix(1);
  return key.empty() ? root_ : runtime::join_path(root_, key);
}

std::string ObjectDirectory::upload_path(std::string_view upload) const {
  return path_of(fmt::format("{}{}", kUploadsFolder, upload));
}

Result<> ObjectDirectory::check_root() {
  if (files_.exists(root_)) return {};
  return fail(Errc::kInvalidConfig, fmt::format("the directory {} does not exist", root_));
}

std::unexpected<Error> ObjectDirectory::explain(const std::string& key, Error error) {
  if (auto root = check_root(); !root) return fail(std::move(root).error());
  const bool is_missing = error.code == Errc::kNotFound || files_.list(path_of(key)).has_value();
  return is_missing ? missing_object("file://" + path_of(key)) : fail(std::move(error));
}

Result<> ObjectDirectory::begin(const std::string& key, const std::string& upload) {
  DOHLE_TRY(check_file_key(key));
  DOHLE_TRY(check_root());
  DOHLE_TRY(files_.create_directories(path_of(kUploadsFolder)));
  DOHLE_TRY(files_.open(upload_path(upload), runtime::OpenMode::kTruncate));
  if (!std::exchange(has_removed_stale_uploads_, true)) remove_stale_uploads(upload);
  return {};
}

// Those of killed processes. Other processes may share the directory, so the age is by the file system's clock.
void ObjectDirectory::remove_stale_uploads(const std::string& newest) {
  constexpr std::int64_t kMaxIdleMs = std::int64_t{24} * 3600 * 1000;
  const auto now_ms = files_.modified_ms(upload_path(newest));
  const auto entries = files_.list(path_of(kUploadsFolder));
  if (!now_ms || !entries) return;
  for (const runtime::DirectoryEntry& entry : *entries) {
    if (*now_ms - files_.modified_ms(upload_path(entry.name)).value_or(*now_ms) > kMaxIdleMs) discard(entry.name);
  }
}

Result<> ObjectDirectory::write(const std::string& upload, std::uint64_t offset, Bytes bytes) {
  const auto file = files_.open(upload_path(upload), runtime::OpenMode::kReadWrite);
  if (!file) return fail(file.error().code == Errc::kNotFound ? Errc::kIo : file.error().code, file.error().message);
  DOHLE_TRY((*file)->truncate(offset));  // an earlier attempt may have written more
  DOHLE_TRY(runtime::write_directly(**file, offset, bytes));
  return (*file)->sync();
}

// Any of them may have been created for this object.
Result<> ObjectDirectory::sync_parents(std::string_view key) {
  while (!key.empty()) {
    const auto slash = key.rfind('/');
    key = key.substr(0, slash == std::string_view::npos ? 0 : slash);
    DOHLE_TRY(files_.sync_directory(path_of(key)));
  }
  return {};
}

Result<WriteReceipt> ObjectDirectory::publish(const std::string& upload, const std::string& key, WriteReceipt expected,
                                              const WriteCondition& condition) {
  DOHLE_TRY(check_root());
  const auto size = files_.file_size(upload_path(upload));
  if (!size) return fail(Errc::kIo, size.error().message);
  if (*size != expected.size) {
    return fail(Errc::kCorrupt, fmt::format("{} does not hold the bytes that were written", upload_path(upload)));
  }
  if (condition.kind != WriteCondition::Kind::kNone) {
    const auto current = head(key);
    if (!current && current.error().code != Errc::kNotFound) return fail(current.error());
    if (!holds(condition, current ? std::optional(current->etag) : std::nullopt)) {
      return failed_condition("file://" + path_of(key), condition);
    }
  }
  DOHLE_TRY(files_.create_directories(path_of(key.substr(0, key.rfind('/') + 1))));
  DOHLE_TRY(files_.rename(upload_path(upload), path_of(key)));
  DOHLE_TRY(sync_parents(key));
  DOHLE_ASSIGN(ObjectInfo info, head(key));
  expected.etag = std::move(info.etag);
  return expected;
}

void ObjectDirectory::discard(const std::string& upload) { static_cast<void>(files_.remove_file(upload_path(upload))); }

Result<std::string> ObjectDirectory::read(const std::string& key, ByteRange range) {
  DOHLE_TRY(check_file_key(key));
  DOHLE_TRY(check_range(range));
  const auto file = files_.open(path_of(key), runtime::OpenMode::kRead);
  if (!file) return explain(key, file.error());
  DOHLE_ASSIGN(const std::uint64_t size, (*file)->size());
  if (range.offset >= size) return range_beyond_end("file://" + path_of(key), range);
  const std::size_t length = std::min(range.length, size - range.offset);
  // The allocator aligns large strings to pages, so a range that starts at a block bypasses the page cache.
  std::string out;
  Result<std::size_t> got;
  out.resize_and_overwrite(length, [&](char* data, std::size_t /*capacity*/) {
    got = runtime::read_directly(**file, range.offset, {reinterpret_cast<std::uint8_t*>(data), length});
    return got.value_or(0);
  });
  if (!got) return explain(key, got.error());
  if (*got != length) return fail(Errc::kIo, fmt::format("{} was truncated while it was read", path_of(key)));
  return out;
}

Result<ObjectInfo> ObjectDirectory::head(const std::string& key) {
  DOHLE_TRY(check_file_key(key));
  auto info = describe_file(files_, path_of(key));
  if (!info) return explain(key, info.error());
  info->key = key;
  return info;
}

Result<> ObjectDirectory::list_folder(const std::string& folder, const ListRequest& request, std::size_t max,
                                      std::vector<ObjectInfo>& out) {
  auto entries = files_.list(path_of(folder), [](std::string_view /*name*/) { return false; });
  if (!entries) return entries.error().code == Errc::kNotFound ? check_root() : fail(entries.error());
  auto keys =
      to_vector(*entries, [&](const auto& entry) { return folder + entry.name + (entry.is_directory ? "/" : ""); });
  std::ranges::sort(keys);
  for (const std::string& key : keys) {
    if (out.size() == max) break;
    if (key.ends_with('/')) {
      const bool is_wanted = key.starts_with(request.prefix) || request.prefix.starts_with(key);
      const bool is_past = key < request.page_token && !request.page_token.starts_with(key);
      if (is_wanted && !is_past && key != kUploadsFolder) DOHLE_TRY(list_folder(key, request, max, out));
    } else if (key.starts_with(request.prefix) && key > request.page_token) {
      const auto size = files_.file_size(path_of(key));
      const auto modified_ms = size ? files_.modified_ms(path_of(key)) : fail(size.error());
      if (!modified_ms && modified_ms.error().code != Errc::kNotFound) return fail(modified_ms.error());
      if (modified_ms) out.push_back({.key = key, .size = *size, .modified_ms = *modified_ms});
    }
  }
  return {};
}

Result<ListPage> ObjectDirectory::list(const ListRequest& request) {
  const std::size_t max = std::clamp<std::size_t>(request.max_keys, 1, 1000);
  ListPage out;
  DOHLE_TRY(list_folder("", request, max + 1, out.objects));
  if (out.objects.size() > max) {
    out.objects.pop_back();
    out.next_page_token = out.objects.back().key;
  }
  return out;
}

Result<> ObjectDirectory::remove(const std::string& key) {
  DOHLE_TRY(check_file_key(key));
  const Result<> removed = files_.remove_file(path_of(key));
  if (removed) return files_.sync_directory(path_of(key.substr(0, key.rfind('/') + 1)));
  auto error = explain(key, removed.error());
  return error.error().code == Errc::kNotFound ? Result<>() : std::move(error);
}

}  // namespace dohle::objects

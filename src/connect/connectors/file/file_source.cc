#include <algorithm>
#include <chrono>
#include <span>
#include <string>
#include <utility>

#include <base/crc32c.h>
#include <base/log.h>
#include <fmt/format.h>
#include <runtime/live/standard_input.h>
#include <runtime/live/system.h>

#include "api/source_identity.h"
#include "connectors/file/file_connectors.h"
#include "data/json_members.h"

namespace dohle::connect {
namespace {

using enum KeyType;

const ConfigKeys& file_source_keys() {
  static const ConfigKeys kKeys{
      {.name = "file", .otherwise = "", .about = "The file to read; otherwise standard input."},
      {.name = "topic", .about = "The topic that gets its lines."},
      {.name = "batch.size", .type = kInt, .otherwise = "2000", .about = "Lines that are read at a time.", .min = 1},
  };
  return kKeys;
}

class FileSourceTask final : public SourceTask {
 public:
  explicit FileSourceTask(TaskContext context)
      : context_(std::move(context)),
        path_(context_.config.text("file")),
        partition_(object({{"filename", path_}})),
        schema_(schema_of(Type::kString)) {
    const Value offset = context_.stored_offset(partition_);
    if (const auto number = json_integer(offset, "position"); number > 0)
      position_ = static_cast<std::uint64_t>(*number);
    identity_ = offset.text_at(kSourceIdentity);
  }

  Result<std::vector<SourceRecord>> poll() override {
    std::vector<SourceRecord> out;
    is_at_end_ = false;
    take_lines(out);
    if (!out.empty()) return out;
    const std::size_t before = text_.size();
    if (before > kMaxLineBytes) {
      return fail(Errc::kIo, fmt::format("the line at position {} is longer than {} bytes", position_, kMaxLineBytes));
    }
    text_.resize(before + kReadBytes);
    const std::span<std::uint8_t> free(reinterpret_cast<std::uint8_t*>(text_.data()) + before, kReadBytes);
    const auto read = path_.empty() ? runtime::read_standard_input(free) : read_file(free, position_ + before);
    text_.resize(before + read.value_or(0));
    if (!read) return fail(read.error());
    is_at_end_ = *read == 0;
    trouble_ = is_at_end_ && !path_.empty() ? reopen() : "";
    if (*read == 0) static_cast<void>(context_.interruption.wait(std::chrono::seconds(1)));
    take_lines(out);
    return out;
  }

  SourceHealth health() const override {
    if (!trouble_.empty()) return {.trouble = trouble_};
    SourceHealth out{.backlog = is_at_end_ ? Backlog::kNone : Backlog::kUnknown};
    if (file_) out.lag_bytes = static_cast<std::int64_t>(file_size_ - std::min(file_size_, position_));
    if (!is_at_end_ && out.lag_bytes > 0) out.backlog = Backlog::kSome;
    return out;
  }

 private:
  static constexpr std::size_t kReadBytes = 256U << 10U;
  static constexpr std::size_t kMaxLineBytes = 64U << 20U;
  static constexpr std::size_t kTailBytes = 4096;

  static std::string identity_of(std::string_view tail) { return fmt::format("{:08x}", crc32c(as_bytes(tail))); }

  // Whether `file` has the bytes that were read last. An offset without an identity accepts any that are there.
  bool continues(const runtime::FileRef& file) {
    std::string tail(std::min<std::uint64_t>(position_, kTailBytes), '\0');
    const auto read = file->read_at(position_ - tail.size(), {reinterpret_cast<std::uint8_t*>(tail.data()), tail.size()});
    if (read.value_or(0) != tail.size() || (!identity_.empty() && identity_ != identity_of(tail))) return false;
    identity_ = identity_of(tail);
    tail_ = std::move(tail);
    return true;
  }

  // At the end of the open file, moves to the one that has its path now, or returns why it cannot.
  std::string reopen() {
    auto current = context_.files.open(path_, runtime::OpenMode::kRead);
    if (!current) return fmt::format("{} cannot be opened: {}", path_, current.error().message);
    if (!continues(*current) || (*current)->size().value_or(0) < position_ + text_.size()) {
      return source_changed(path_ + " was truncated or replaced").message;
    }
    file_ = std::move(*current);
    return {};
  }

  // Zero where there is nothing yet.
  Result<std::size_t> read_file(std::span<std::uint8_t> into, std::uint64_t at) {
    if (!file_) {
      auto file = context_.files.open(path_, runtime::OpenMode::kRead);
      if (!file && file.error().code != Errc::kNotFound) return fail(file.error());
      if (!file && !std::exchange(has_logged_wait_, true)) {
        log::warn("connect", "Waiting for the file {} to be created",
                  path_.starts_with('/') ? path_ : runtime::join_path(runtime::real_path(".").value_or("."), path_));
      }
      if (!file) return 0;
      file_ = std::move(*file);
    }
    auto read = file_->read_at(at, into);
    file_size_ = file_->size().value_or(0);
    return !read || continues(file_) ? read : 0;
  }
  // Lines end with \n, \r\n or \r, as for Java's readers.
  void take_lines(std::vector<SourceRecord>& out) {
    const auto most = static_cast<std::size_t>(context_.config.number("batch.size"));
    std::size_t begin = 0;
    while (out.size() < most) {
      const std::size_t end = text_.find_first_of("\r\n", std::max(begin, std::exchange(searched_, 0)));
      if (end == std::string::npos) searched_ = text_.size() - begin;
      if (end == std::string::npos || (text_[end] == '\r' && end + 1 == text_.size())) break;
      const std::size_t next = end + (text_.compare(end, 2, "\r\n") == 0 ? 2 : 1);
      position_ += next - begin;
      out.push_back({.partition = partition_,
                     .offset = path_.empty() ? Value() : object({{"position", position_}}),
                     .topic = context_.config.text("topic"),
                     .timestamp_ms = context_.clock.wall_ms(),
                     .value = {schema_, text_.substr(begin, end - begin)}});
      begin = next;
    }
    if (begin > 0 && !path_.empty()) {
      tail_ += std::string_view(text_).substr(0, begin).substr(begin - std::min(begin, kTailBytes));
      tail_.erase(0, tail_.size() - std::min(tail_.size(), kTailBytes));
      identity_ = identity_of(tail_);
      out.back().offset = object({{"position", position_}, {kSourceIdentity, identity_}});
    }
    text_.erase(0, begin);
  }

  TaskContext context_;
  std::string path_;
  Value partition_;
  SchemaRef schema_;
  runtime::FileRef file_;
  std::uint64_t position_ = 0;  // of the first byte of text_
  std::string tail_;            // the bytes before position_
  std::string identity_;        // their checksum
  std::string text_;            // read, and not given yet
  std::size_t searched_ = 0;  // so many bytes of text_ are known to have no line end
  std::uint64_t file_size_ = 0;
  bool has_logged_wait_ = false;
  bool is_at_end_ = false;
  std::string trouble_;
};

}  // namespace

Plugin file_source() {
  return {.class_name = "org.apache.kafka.connect.file.FileStreamSourceConnector",
          .is_source = true,
          .keys = file_source_keys,
          .check_offline = [](const Config& /*config*/) { return ConfigErrors(); },
          .tasks = [](const Config& /*config*/, std::size_t /*most*/) { return std::size_t{1}; },
          .make_source = [](TaskContext context) -> Result<std::unique_ptr<SourceTask>> {
            return std::make_unique<FileSourceTask>(std::move(context));
          },
          .needs_permission = true};
}

}  // namespace dohle::connect

#include <chrono>
#include <span>

#include <runtime/live/standard_input.h>

#include "connectors/file/file_connectors.h"

namespace dohle::connect {
namespace {

using enum KeyType;

const ConfigKeys& keys() {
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
    const Value* position = offset.find("position");
    const auto* number = position == nullptr ? nullptr : position->as<std::int64_t>();
    if (number != nullptr && *number > 0) position_ = static_cast<std::uint64_t>(*number);
  }

  Result<std::vector<SourceRecord>> poll() override {
    std::vector<SourceRecord> out;
    take_lines(out);
    if (!out.empty()) return out;
    const std::size_t before = text_.size();
    text_.resize(before + kReadBytes);
    const std::span<std::uint8_t> free(reinterpret_cast<std::uint8_t*>(text_.data()) + before, kReadBytes);
    const auto read = path_.empty() ? runtime::read_standard_input(free) : read_file(free, position_ + before);
    text_.resize(before + read.value_or(0));
    if (!read) return fail(read.error());
    if (*read == 0) static_cast<void>(context_.interruption.wait(std::chrono::seconds(1)));
    take_lines(out);
    return out;
  }

 private:
  static constexpr std::size_t kReadBytes = 256U << 10U;

  // Zero where there is nothing yet.
  Result<std::size_t> read_file(std::span<std::uint8_t> into, std::uint64_t at) {
    if (!file_) {
      auto file = context_.files.open(path_, runtime::OpenMode::kRead);
      if (!file && file.error().code != Errc::kNotFound) return fail(file.error());
      if (!file) return 0;
      file_ = std::move(*file);
    }
    return file_->read_at(at, into);
  }
  // Lines end with \n, \r\n or \r, as for Java's readers.
  void take_lines(std::vector<SourceRecord>& out) {
    const auto most = static_cast<std::size_t>(context_.config.number("batch.size"));
    std::size_t begin = 0;
    while (out.size() < most) {
      const std::size_t end = text_.find_first_of("\r\n", begin);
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
    text_.erase(0, begin);
  }

  TaskContext context_;
  std::string path_;
  Value partition_;
  SchemaRef schema_;
  runtime::FileRef file_;
  std::uint64_t position_ = 0;  // of the first byte of text_
  std::string text_;            // read, and not given yet
};

}  // namespace

Plugin file_source() {
  return {.class_name = "org.apache.kafka.connect.file.FileStreamSourceConnector",
          .is_source = true,
          .keys = keys,
          .check = [](const Config& /*config*/) { return ConfigErrors(); },
          .tasks = [](const Config& /*config*/, std::size_t /*most*/) { return std::size_t{1}; },
          .make_source = [](TaskContext context) -> Result<std::unique_ptr<SourceTask>> {
            return std::make_unique<FileSourceTask>(std::move(context));
          },
          .needs_permission = true};
}

}  // namespace dohle::connect

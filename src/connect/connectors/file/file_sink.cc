#include <cstdio>

#include "connectors/file/file_connectors.h"

namespace dohle::connect {
namespace {

const ConfigKeys& file_sink_keys() {
  static const ConfigKeys kKeys{
      {.name = "file", .otherwise = "", .about =
          "The file that gets a line for each record; otherwise standard output."},
  };
  return kKeys;
}

class FileSinkTask final : public SinkTask {
 public:
  // Null: standard output.
  explicit FileSinkTask(runtime::FileRef file) : file_(std::move(file)) {}

  Result<> put(const std::vector<SinkRecord>& records) override {
    std::string text;
    for (const SinkRecord& record : records) text += to_text(record.value) + "\n";
    if (file_) {
      DOHLE_ASSIGN(const std::uint64_t end, file_->size());
      return file_->write_at(end, as_bytes(text));
    }
    if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) {
      return fail(Errc::kIo, "cannot write to standard output");
    }
    return {};
  }

 private:
  runtime::FileRef file_;
};

}  // namespace

Plugin file_sink() {
  return {.class_name = "org.apache.kafka.connect.file.FileStreamSinkConnector",
          .keys = file_sink_keys,
          // Several would write over each other.
          .tasks = [](const Config& /*config*/, std::size_t /*most*/) { return std::size_t{1}; },
          .make_sink = [](TaskContext context) -> Result<std::unique_ptr<SinkTask>> {
            const std::string& path = context.config.text("file");
            if (path.empty()) return std::make_unique<FileSinkTask>(nullptr);
            DOHLE_ASSIGN(runtime::FileRef file, context.files.open(path, runtime::OpenMode::kCreate));
            return std::make_unique<FileSinkTask>(std::move(file));
          },
          .needs_permission = true};
}

}  // namespace dohle::connect

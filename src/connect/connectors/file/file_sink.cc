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
  FileSinkTask(runtime::FileRef file, bool syncs) : file_(std::move(file)), syncs_(syncs) {}

  Result<> put(const std::vector<SinkRecord>& records) override {
    std::string text;
    for (const SinkRecord& record : records) text += to_text(record.value) + "\n";
    if (file_) {
      DOHLE_ASSIGN(const std::uint64_t end, file_->size());
      DOHLE_TRY(file_->write_at(end, as_bytes(text)));
      return syncs_ ? file_->sync() : Result<>();  // the offsets are committed next
    }
    if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) {
      return fail(Errc::kIo, "cannot write to standard output");
    }
    return {};
  }

 private:
  runtime::FileRef file_;
  bool syncs_;
};

}  // namespace

Plugin file_sink() {
  return {.class_name = "org.apache.kafka.connect.file.FileStreamSinkConnector",
          .keys = file_sink_keys,
          // Several would write over each other.
          .tasks = [](const Config& /*config*/, std::size_t /*most*/) { return std::size_t{1}; },
          .make_sink = [](TaskContext context) -> Result<std::unique_ptr<SinkTask>> {
            const std::string& path = context.config.text("file");
            if (path.empty()) return std::make_unique<FileSinkTask>(nullptr, false);
            DOHLE_ASSIGN(runtime::FileRef file, context.files.open(path, runtime::OpenMode::kCreate));
            const bool syncs = !path.starts_with("/dev/");  // devices reject fdatasync
            const std::string directory = path.substr(0, path.rfind('/') + 1);
            if (syncs) DOHLE_TRY(context.files.sync_directory(directory.empty() ? "." : directory));
            return std::make_unique<FileSinkTask>(std::move(file), syncs);
          },
          .needs_permission = true};
}

}  // namespace dohle::connect

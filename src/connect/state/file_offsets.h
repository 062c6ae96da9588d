// FileOffsets: a standalone worker's offsets, in the file that Kafka's worker keeps: a HashMap<byte[], byte[]> as Java
// serializes it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <runtime/file_system.h>
#include <runtime/live/monitor.h>

#include "state/state_log.h"

namespace dohle::connect {

// Values may be absent.
using OffsetTexts = std::map<std::string, std::optional<std::string>>;
[[nodiscard]] Result<OffsetTexts> read_java_map(std::string_view bytes);
[[nodiscard]] std::string write_java_map(const OffsetTexts& texts);

class FileOffsets final : public StateLog {
 public:
  // Tells the listener what the file holds; one that is not there is made later.
  [[nodiscard]] static Result<std::unique_ptr<FileOffsets>> open(runtime::FileSystem& files, std::string path,
                                                                 Listener listener);
  Result<> write(std::vector<StateRecord> records) override;
  void write_soon(StateRecord record) override;

 private:
  FileOffsets(runtime::FileSystem& files, std::string path, Listener listener)
      : files_(files), path_(std::move(path)), listener_(std::move(listener)) {}
  runtime::FileSystem& files_;
  std::string path_;
  Listener listener_;
  runtime::Monitor monitor_;
  OffsetTexts texts_;
};

}  // namespace dohle::connect

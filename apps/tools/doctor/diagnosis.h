// What `dohle doctor` finds out about the log directories of one node, and the text that tells it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <metadata/image.h>
#include <runtime/file_system.h>
#include <storage/stored_logs.h>

namespace dohle::app {

struct Diagnosis {
  std::vector<storage::StoredDirectory> directories;
  std::optional<std::int32_t> node_id;  // of the first meta.properties
  metadata::ImageRef image;                             // null where no metadata log could be read
  std::map<std::string, std::set<std::string>> groups;  // by kind
  std::map<std::string, std::string> open_transactions;
  std::vector<std::string> damages;    // what is not sound
  std::vector<std::string> remarks;    // what to know; harmless
  std::vector<std::string> obstacles;  // why no node of ours would go on with it

  [[nodiscard]] bool is_sound() const { return damages.empty(); }
  [[nodiscard]] bool can_be_taken_over() const { return obstacles.empty(); }
};

// Reads every record, and makes a trial load. `paths`: log.dirs, and metadata.log.dir where that is another.
[[nodiscard]] Diagnosis diagnose(runtime::FileSystem& files, const std::vector<std::string>& paths,
                                 bool needs_metadata_log = true);
// The same under the directories' locks. kLocked while a node runs on one of them.
[[nodiscard]] Result<Diagnosis> diagnose_stopped_node(runtime::FileSystem& files, const std::set<std::string>& paths,
                                                      bool needs_metadata_log = true);
[[nodiscard]] std::string diagnosis_text(const Diagnosis& found);

}  // namespace dohle::app

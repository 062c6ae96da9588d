// ResumingSink: a buffering sink task that leaves a note for the next owner of a partition, in the metadata of the
// committed offset. The runtime calls it on the task's thread; no call blocks.
#pragma once

#include <string>
#include <string_view>

#include <connect/connector.h>

namespace dohle::connect {

class ResumingSink : public SinkTask {
 public:
  // Precedes the first put() of a partition after each assignment. `metadata` was committed last, and is untrusted.
  virtual void resume(const SinkPartition& partition, std::string_view metadata, const std::string& topic_id) = 0;
  // Makes the partition's buffered records due, because retention may soon delete them.
  virtual void make_due(const SinkPartition& partition) = 0;
  // For a partition with buffered records. It is committed with their first offset before the next flush_due().
  [[nodiscard]] virtual std::string commit_metadata(const SinkPartition& partition) const = 0;
};

}  // namespace dohle::connect

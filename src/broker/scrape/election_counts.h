// ElectionCounts: how often partitions of the cluster got another leader since this node began to listen. On shard 0.
#pragma once

#include <cstdint>

#include <metadata/publisher.h>

namespace dohle::broker {

class ElectionCounts final : public metadata::MetadataListener {
 public:
  // `metadata` outlives it. Elections before `start_ms`, which the replay of the metadata log repeats, do not count.
  ElectionCounts(metadata::ShardMetadata& metadata, std::int64_t start_ms);
  ~ElectionCounts() override;
  ElectionCounts(const ElectionCounts&) = delete;
  ElectionCounts& operator=(const ElectionCounts&) = delete;
  void on_metadata_update(const metadata::MetadataUpdate& update) override;

  struct Counts {
    std::uint64_t all = 0;
    std::uint64_t eligible = 0;  // of one that had left the in-sync set, and holds everything (KIP-966)
    std::uint64_t unclean = 0;   // of one that may lack records
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  metadata::ShardMetadata& metadata_;
  std::int64_t start_ms_;
  Counts counts_;
};

// Adds the elections between two images to `out`.
[[nodiscard]] ElectionCounts::Counts elections_in(const metadata::MetadataUpdate& update,
                                                  ElectionCounts::Counts out = {});

}  // namespace dohle::broker

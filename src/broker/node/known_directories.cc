#include "node/known_directories.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace dohle::broker {
namespace {

struct Missing {
  std::set<Uuid> known;        // all that this broker ever registered or assigned
  std::set<Uuid> directories;  // of those, the missing ones that matter
  // Of those, the ones that the broker has not run without yet, or that hold the only replica of a partition.
  std::set<Uuid> needed;
  std::size_t registered = 0;  // missing directories that were online when the broker last ran
  std::size_t partitions = 0;  // whose logs are nowhere
  std::string first;           // of those
};

// The registration holds the directories that were online; the partitions know of the others too.
Missing find_missing(const metadata::MetadataImage& image, std::int32_t broker, const FoundDirectories& found) {
  const auto is_here = [&found](const Uuid& id) {
    return id == found.metadata_id ||
           std::ranges::any_of(found.all, [&id](const FoundDirectory& each) { return each.id == id; });
  };
  Missing out;
  for (const auto& [name, topic] : image.topics().by_name()) {
    for (const auto& [number, partition] : topic->partitions) {
      const Uuid id = partition->directory(broker);
      out.known.insert(id);
      if (metadata::is_reserved_directory(id) || is_here(id) || found.has_log_of({name, number})) continue;
      out.directories.insert(id);
      if (partition->replicas.size() == 1) out.needed.insert(id);
      if (out.partitions++ == 0) out.first = fmt::format("{}-{}", name, number);
    }
  }
  const auto* registration = image.cluster().broker(broker);
  if (registration == nullptr) return out;
  const auto& registered = registration->directories;
  // A controller also registers a separate metadata directory. A new one replaces a directory without partitions.
  bool has_new_metadata_directory =
      std::ranges::count(registered, found.metadata_id) == 0 &&
      std::ranges::none_of(found.all, [&found](const FoundDirectory& each) { return each.id == found.metadata_id; });
  for (const Uuid& id : registered) {
    const bool has_partitions = !out.known.insert(id).second;
    if (metadata::is_reserved_directory(id) || is_here(id)) continue;
    if (!has_partitions && std::exchange(has_new_metadata_directory, false)) continue;
    out.directories.insert(id);
    out.needed.insert(id);
    ++out.registered;
  }
  return out;
}

std::string partitions_text(const Missing& missing) {
  if (missing.partitions < 2) return fmt::format("partition {}", missing.first);
  return fmt::format("partition {} and {} more", missing.first, missing.partitions - 1);
}

}  // namespace

Result<std::string> compare_directories(const metadata::MetadataImage& image, std::int32_t broker,
                                        const FoundDirectories& found) {
  const Missing missing = find_missing(image, broker, found);
  if (missing.directories.size() <= found.failed) return std::string();
  const std::string id = missing.directories.begin()->to_string();
  const auto fresh = std::ranges::find_if(found.all, [](const FoundDirectory& each) { return !each.id; });
  if (fresh != found.all.end()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("there is no meta.properties in {}, and this node's log directory with directory.id={} is "
                            "missing: mount its disk, or, to continue without its data, run kafka-storage.sh format "
                            "--ignore-formatted",
                            fresh->path, id));
  }
  if (missing.partitions == 0) return std::string();
  const auto replacements = static_cast<std::size_t>(std::ranges::count_if(
      found.all, [&missing](const FoundDirectory& each) { return !missing.known.contains(*each.id); }));
  // Partitions stay assigned to a replaced directory until their new logs are reported. So one new directory can stand
  // for several missing ones, and an earlier replacement no longer looks new.
  const std::size_t required = replacements > 0 ? missing.registered : missing.needed.size();
  // A broker whose log directories are all new has been rebuilt, possibly with fewer disks.
  const bool is_rebuilt = found.failed == 0 && replacements == found.all.size();
  if (is_rebuilt || replacements + found.failed >= required) {
    return fmt::format(
        "The log directory with directory.id={} was replaced by an empty one: its local data ({}) is lost.", id,
        partitions_text(missing));
  }
  return fail(
      Errc::kInvalidConfig,
      fmt::format("log.dirs does not name the directory with directory.id={}, which holds {}: name it again, or, to "
                  "continue without its data, name an empty directory in its place and run kafka-storage.sh format "
                  "--ignore-formatted",
                  id, partitions_text(missing)));
}

}  // namespace dohle::broker

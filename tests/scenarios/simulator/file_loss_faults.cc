// lose: files of one replica are removed or shortened, as by a file system check or an operator.
//
// - stop=kill|clean|none: how the node ends first, for `down` seconds. With `none` it keeps running.
// - path: a part of the path of the partition's directory.
// - what: `tail` shortens a segment, at or inside a batch; `segment` removes its log file, `segment_files` all its
//   files, `oldest` those of the first segment; `directory` removes the partition's directory; `other` removes or
//   shortens any other file in it, and `checkpoint` one of the log directory's own files.
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "simulation.h"
#include "stored_batches.h"

namespace dohle::scenarios {
namespace {

class FileLoss final : public Fault {
 public:
  using Fault::Fault;

 private:
  void strike() override {
    simulation().draw_node();
    SimNode& node = simulation().node();
    const auto down = runtime::Duration(std::chrono::duration<double>(draw("down", "1")));
    const std::string stop = arguments().choose(simulation().random(), "stop", "kill|clean");
    if (stop == "none") return destroy(node);
    stop == "kill" ? node.kill(down) : node.restart(down);
    is_pending_ = true;
    destroy_when_down(node);
  }

  void heal() override { is_pending_ = false; }

  void destroy_when_down(SimNode& node) {
    if (!is_pending_) return;
    if (!node.alive()) return destroy(node);
    simulation().world().at(std::chrono::milliseconds(20), [this, &node] { destroy_when_down(node); });
  }

  void destroy(SimNode& node) {
    auto& disk = node.machine().disk();
    auto& random = simulation().random();
    auto files = disk.files_below(".");
    std::erase_if(files, [&, path = arguments().text("path", "/t-")](const std::string& file) {
      // A dot in the directory's name marks one that is being moved or deleted.
      return !file.ends_with(".log") || !file.contains(path) || file.find('.', file.find(path)) < file.rfind('/');
    });
    if (files.empty()) return;
    std::string file = files[random.below(files.size())];
    const std::string directory = file.substr(0, file.rfind('/'));
    const std::string what = arguments().choose(random, "what", "tail|tail|segment|directory");
    if (what == "other") return destroy_other_file(node, directory);
    if (what == "checkpoint") return destroy_other_file(node, directory.substr(0, directory.rfind('/')));
    if (what == "oldest") {
      file = *std::ranges::find_if(files, [&](const auto& one) { return one.starts_with(directory + "/"); });
    }
    const auto batches = batches_of(disk.content(file).value_or(""));
    if (batches.empty()) return;
    const StoredBatch& first_lost = batches[what == "tail" ? random.below(batches.size()) : 0];
    const auto next =
        std::ranges::find_if(files, [&](const auto& one) { return one.starts_with(directory + "/") && one > file; });
    bool is_lost = false;
    if (what == "tail") {
      // The end of an active segment may be mapped, and its process then dies of SIGBUS: that is `stop=kill`.
      if (node.alive() && next == files.end()) return;
      is_lost = shorten(node, file, first_lost.at + (random.below(2) * random.below(kLeastBatch)));
    } else {
      is_lost = disk.remove_all(what == "directory" ? directory : file).has_value();
    }
    if (!is_lost) return;
    if (what == "segment_files" || what == "oldest") {
      for (const char* suffix : {".index", ".timeindex", ".txnindex", ".snapshot"}) {
        static_cast<void>(disk.remove_file(file.substr(0, file.rfind('.')) + suffix));
      }
    }
    if (!node.alive()) static_cast<void>(disk.sync_all("."));
    // Earlier damage to a length hides the batches after it, which reach up to the next segment.
    const bool was_damaged = !simulation().rotted_logs().insert(file).second;
    const std::int64_t last = was_damaged && next != files.end() ? std::stoll(next->substr(directory.size() + 1)) - 1
                                                                 : batches.back().last_offset;
    simulation().note("rot", damage_event(node, file, first_lost.first_offset, last));
  }

  // A node rejects a directory without its identity, and a partition.metadata that cannot be read: both need an
  // operator.
  void destroy_other_file(SimNode& node, const std::string& directory) {
    auto& disk = node.machine().disk();
    auto& random = simulation().random();
    auto files = disk.files_below(directory);
    std::erase_if(files, [&](const std::string& file) {
      return file.rfind('/') != directory.size() || file.ends_with(".log") || file.ends_with("meta.properties") ||
             file.ends_with(".lock");
    });
    if (files.empty()) return;
    const std::string& file = files[random.below(files.size())];
    const std::uint64_t size = disk.file_size(file).value_or(0);
    const bool is_removed = size == 0 || file.ends_with("partition.metadata") || random.below(2) == 0;
    if (is_removed ? !disk.remove_file(file) : !shorten(node, file, random.below(size))) return;
    if (!node.alive()) static_cast<void>(disk.sync_all("."));
    simulation().note("rot", sim::Json().field("file", file).field("of", node.address()));
  }

  static bool shorten(SimNode& node, const std::string& file, std::uint64_t size) {
    const auto opened = node.machine().disk().open(file, runtime::OpenMode::kReadWrite);
    return opened && (*opened)->truncate(size);
  }

  bool is_pending_ = false;
};

}  // namespace

std::unique_ptr<Fault> make_file_loss_fault(Simulation& simulation, const Line& line) {
  if (line.name == "lose") return std::make_unique<FileLoss>(simulation, line);
  return nullptr;
}

}  // namespace dohle::scenarios

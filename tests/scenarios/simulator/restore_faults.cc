// restore: a node's disk is replaced with an earlier copy of itself.
//
// - backup: the second at which the copy is taken. `copy=clean` stops the node for it, `copy=kill` kills it, and
//   `copy=live` takes a snapshot while it runs.
// - stop, down: how the node ends when the fault strikes, and for how long.
// - directories: those that are restored. Paths that contain `except` keep their present content.
#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulation.h"

namespace dohle::scenarios {
namespace {

class DiskRestore final : public Fault {
 public:
  DiskRestore(Simulation& owner, const Line& line) : Fault(owner, line) {
    simulation().world().at(seconds_of("backup", "1"), [this] { begin_backup(); });
  }

 private:
  static constexpr std::chrono::milliseconds kPollInterval{20};
  static constexpr std::chrono::milliseconds kBackupTime{100};

  runtime::Duration seconds_of(const std::string& key, std::string_view default_value) {
    return runtime::Duration(std::chrono::duration<double>(draw(key, default_value)));
  }

  SimNode& victim() { return *simulation().nodes().at(std::stoul(arguments().text("on", "1")) - 1); }

  void begin_backup() {
    const std::string how = arguments().choose(simulation().random(), "copy", "clean|kill");
    if (how == "live") return back_up();
    how == "clean" ? victim().restart(kBackupTime) : victim().kill(kBackupTime);
    when_down(&DiskRestore::back_up);
  }

  void strike() override {
    if (!backup_) return;
    const auto down = std::max<runtime::Duration>(seconds_of("down", "1"), kBackupTime);
    const bool is_clean = arguments().choose(simulation().random(), "stop", "kill|clean") == "clean";
    is_clean ? victim().restart(down) : victim().kill(down);
    when_down(&DiskRestore::restore);
  }

  void heal() override { is_healed_ = true; }

  void when_down(void (DiskRestore::*action)()) {
    if (is_healed_) return;
    if (!victim().alive()) return (this->*action)();
    simulation().world().at(kPollInterval, [this, action] { when_down(action); });
  }

  std::vector<std::string> covered_files() {
    std::vector<std::string> files;
    for (const std::string& directory : split(arguments().text("directories", "data"), ',')) {
      for (std::string& file : victim().machine().disk().files_below(directory)) {
        if (!arguments().has("except") || !file.contains(arguments().text("except", ""))) {
          files.push_back(std::move(file));
        }
      }
    }
    return files;
  }

  void back_up() {
    backup_.emplace();
    for (const std::string& file : covered_files()) {
      backup_->emplace(file, victim().machine().disk().content(file).value_or(""));
    }
  }

  void restore() {
    constexpr std::uint64_t kNewDiskBytes = 1ULL << 40U;
    auto& disk = victim().machine().disk();
    disk.clear_faults();
    disk.set_capacity(kNewDiskBytes);
    const auto roots = split(arguments().text("directories", "data"), ',');
    for (const std::string& file : covered_files()) {
      const std::string directory = file.substr(0, file.rfind('/'));
      static_cast<void>(disk.remove_all(std::ranges::count(roots, directory) > 0 ? file : directory));
    }
    for (const auto& [path, content] : *backup_) {
      static_cast<void>(disk.create_directories(path.substr(0, path.rfind('/'))));
      const auto file = disk.open(path, runtime::OpenMode::kTruncate);
      if (!file || !(*file)->write_at(0, as_bytes(content))) simulation().note("unformatted");
    }
    static_cast<void>(disk.sync_all("."));
    simulation().note("restored", sim::Json().field("of", victim().address()));
  }

  std::optional<std::map<std::string, std::string>> backup_;  // content by path
  bool is_healed_ = false;
};

}  // namespace

std::unique_ptr<Fault> make_restore_fault(Simulation& simulation, const Line& line) {
  if (line.name == "restore") return std::make_unique<DiskRestore>(simulation, line);
  return nullptr;
}

}  // namespace dohle::scenarios

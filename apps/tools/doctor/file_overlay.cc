#include "doctor/file_overlay.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

namespace dohle::app {
namespace {

using runtime::OpenMode;

struct OverlayNode;
using OverlayNodeRef = std::shared_ptr<OverlayNode>;

struct OverlayNode {
  std::string base_path;  // empty if it was created in the overlay
  bool is_directory = false;
  bool is_listed = false;
  std::map<std::string, OverlayNodeRef> children;
  std::uint64_t size = 0;
  std::uint64_t base_size = 0;                                              // how much of the base file still shows
  std::vector<std::pair<std::uint64_t, std::vector<std::uint8_t>>> writes;  // with their positions, oldest first
};

class OverlayFile final : public runtime::File {
 public:
  OverlayFile(OverlayNodeRef node, runtime::FileRef base) : node_(std::move(node)), base_(std::move(base)) {}

  Result<std::size_t> read_at(std::uint64_t offset, MutableBytes into) const override {
    if (offset >= node_->size) return 0;
    into = into.first(std::min<std::uint64_t>(into.size(), node_->size - offset));
    std::ranges::fill(into, 0);
    if (offset < node_->base_size) {
      DOHLE_TRY(base_->read_at(offset, into.first(std::min<std::uint64_t>(into.size(), node_->base_size - offset))));
    }
    for (const auto& [at, bytes] : node_->writes) {
      const std::uint64_t from = std::max(at, offset);
      const std::uint64_t to = std::min<std::uint64_t>(at + bytes.size(), offset + into.size());
      if (from < to) std::ranges::copy(Bytes(bytes).subspan(from - at, to - from), into.subspan(from - offset).begin());
    }
    return into.size();
  }
  Result<> write_at(std::uint64_t offset, std::span<const Bytes> pieces) override {
    for (const Bytes piece : pieces) {
      // Recovery rewrites whole segments unchanged, which would not fit into memory.
      std::vector<std::uint8_t> old(piece.size());
      DOHLE_TRY(read_at(offset, old));
      if (!std::ranges::equal(old, piece)) node_->writes.emplace_back(offset, std::vector(piece.begin(), piece.end()));
      offset += piece.size();
      node_->size = std::max(node_->size, offset);
    }
    return {};
  }
  Result<> truncate(std::uint64_t size) override {
    node_->size = size;
    node_->base_size = std::min(node_->base_size, size);
    for (auto& [at, bytes] : node_->writes)
      bytes.resize(std::min<std::uint64_t>(bytes.size(), size - std::min(at, size)));
    return {};
  }
  Result<std::uint64_t> append_at(std::uint64_t offset, Bytes piece, std::uint64_t /*blocks_end*/) override {
    DOHLE_TRY(File::write_at(offset, piece));
    return node_->size;
  }
  Result<std::size_t> read_at_nowait(std::uint64_t at, MutableBytes into) const override { return read_at(at, into); }
  Result<> warm(std::uint64_t /*offset*/, std::uint64_t /*length*/) const override { return {}; }
  Result<> allocate(std::uint64_t /*offset*/, std::uint64_t /*length*/) override { return {}; }
  Result<std::uint64_t> size() const override { return node_->size; }
  Result<> sync() override { return {}; }

 private:
  OverlayNodeRef node_;
  runtime::FileRef base_;  // null if nothing of it shows
};

class FileOverlay final : public runtime::FileSystem {
 public:
  FileOverlay(runtime::FileSystem& base, const std::vector<std::string>& roots) : base_(base) {
    for (const std::string& root : roots)
      roots_[runtime::join_path(root, "")] = std::make_shared<OverlayNode>(root, true);
  }

  Result<runtime::FileRef> open(const std::string& path, OpenMode mode) override {
    if (mode == OpenMode::kCreateNew && exists(path)) return fail(Errc::kAlreadyExists, path + " exists");
    const bool creates = mode != OpenMode::kRead && mode != OpenMode::kReadWrite;
    if (mode == OpenMode::kTruncate || (creates && !exists(path)))
      DOHLE_TRY(put(path, std::make_shared<OverlayNode>()));
    DOHLE_ASSIGN(OverlayNodeRef node, find(path));
    DOHLE_ASSIGN(auto file, node->base_size == 0 ? runtime::FileRef() : base_.open(node->base_path, OpenMode::kRead));
    return std::make_shared<OverlayFile>(std::move(node), std::move(file));
  }
  Result<std::vector<runtime::DirectoryEntry>> list(const std::string& path, NamesFiles sized) override {
    DOHLE_ASSIGN(const OverlayNodeRef node, find(path));
    std::vector<runtime::DirectoryEntry> entries;
    entries.reserve(node->children.size());
    for (const auto& [name, child] : node->children)
      entries.push_back({name, child->is_directory, sized(name) ? child->size : 0});
    return entries;
  }
  Result<> create_directories(const std::string& path) override {
    return exists(path) ? Result<>{} : put(path, std::make_shared<OverlayNode>("", true));
  }
  Result<> rename(const std::string& from, const std::string& to) override {
    DOHLE_ASSIGN(OverlayNodeRef node, find(from));
    DOHLE_TRY(put(from, nullptr));
    return put(to, std::move(node));
  }
  Result<> remove_file(const std::string& path) override {
    DOHLE_TRY(find(path));
    return put(path, nullptr);
  }
  Result<> remove_all(const std::string& path) override { return put(path, nullptr); }
  bool exists(const std::string& path) override { return find(path).has_value(); }
  Result<std::uint64_t> file_size(const std::string& path) override {
    DOHLE_ASSIGN(const OverlayNodeRef node, find(path));
    return node->size;
  }
  Result<std::int64_t> modified_ms(const std::string& path) override { return base_.modified_ms(path); }
  // Without it, the loader does not take a directory for unchanged since a clean stop.
  Result<std::int64_t> last_change(const std::string& /*directory*/) override { return fail(Errc::kUnsupported); }
  Result<runtime::SpaceInfo> space(const std::string& /*path*/) override { return runtime::SpaceInfo{kSpace, kSpace}; }
  Result<> sync_directory(const std::string& /*path*/) override { return {}; }
  Result<> sync_all(const std::string& /*path*/) override { return {}; }
  Result<std::unique_ptr<runtime::FileLock>> lock(const std::string& /*path*/) override { return nullptr; }
  bool is_reusable(const std::string& /*path*/) override { return false; }
  Result<> set_modified_ms(const std::string& /*path*/, std::int64_t /*wall_ms*/) override { return {}; }
  Result<std::uint64_t> device_of(const std::string& path) override { return base_.device_of(path); }

 private:
  static constexpr std::uint64_t kSpace = 1ULL << 40U;

  // A directory that it returns has its children.
  Result<OverlayNodeRef> find(const std::string& path) {
    OverlayNodeRef node;
    if (const auto root = roots_.find(runtime::join_path(path, "")); root != roots_.end()) {
      node = root->second;
    } else if (const auto slash = path.rfind('/'); slash != std::string::npos) {
      DOHLE_ASSIGN(const OverlayNodeRef parent, find(path.substr(0, slash)));
      if (const auto at = parent->children.find(path.substr(slash + 1)); at != parent->children.end())
        node = at->second;
    }
    if (!node) return fail(Errc::kNotFound, path + " does not exist");
    if (!node->is_directory || node->is_listed || node->base_path.empty()) return node;
    DOHLE_ASSIGN(const auto entries, base_.list(node->base_path));
    for (const runtime::DirectoryEntry& entry : entries) {
      auto child = std::make_shared<OverlayNode>(runtime::join_path(node->base_path, entry.name), entry.is_directory);
      child->size = child->base_size = entry.size;
      node->children[entry.name] = std::move(child);
    }
    node->is_listed = true;
    return node;
  }

  // Null removes the entry.
  Result<> put(const std::string& path, OverlayNodeRef node) {
    const auto slash = path.rfind('/');
    DOHLE_ASSIGN(const OverlayNodeRef parent, find(path.substr(0, slash)));
    parent->children.erase(path.substr(slash + 1));
    if (node) parent->children.emplace(path.substr(slash + 1), std::move(node));
    return {};
  }

  runtime::FileSystem& base_;
  std::map<std::string, OverlayNodeRef> roots_;  // by path, with a trailing slash
};

}  // namespace

std::unique_ptr<runtime::FileSystem> make_file_overlay(runtime::FileSystem& base,
                                                       const std::vector<std::string>& roots) {
  return std::make_unique<FileOverlay>(base, roots);
}

}  // namespace dohle::app

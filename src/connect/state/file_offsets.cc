#include "state/file_offsets.h"

#include <base/bytes.h>
#include <base/log.h>

namespace dohle::connect {
namespace {

using std::string_view_literals::operator""sv;

// Java's object stream: its mark and version, the class with its fields, and the table's load factor of 0.75. After
// them come threshold, capacity and size, then the entries.
constexpr std::string_view kHead =
    "\xAC\xED\x00\x05\x73\x72\x00\x11java.util.HashMap\x05\x07\xDA\xC1\xC3\x16\x60\xD1\x03\x00\x02"
    "F\x00\x0AloadFactorI\x00\x09thresholdxp\x3F\x40\x00\x00"sv;
constexpr std::string_view kBlock = "\x77\x08"sv;  // eight bytes follow
constexpr std::string_view kFirstArray = "\x75\x72\x00\x02[B\xAC\xF3\x17\xF8\x06\x08\x54\xE0\x02\x00\x00xp"sv;
constexpr std::string_view kNextArray = "\x75\x71\x00\x7E\x00\x02"sv;  // of the same class as the first
constexpr char kNull = 0x70;
constexpr char kEnd = 0x78;

class Input {
 public:
  explicit Input(std::string_view bytes) : left_(bytes) {}
  [[nodiscard]] bool take(std::string_view expected) {
    if (!left_.starts_with(expected)) return false;
    left_.remove_prefix(expected.size());
    return true;
  }
  [[nodiscard]] bool take(std::uint32_t& number) {
    if (left_.size() < sizeof(number)) return false;
    number = load_be<std::uint32_t>(as_bytes(left_).data());
    left_.remove_prefix(sizeof(number));
    return true;
  }
  [[nodiscard]] bool take(std::optional<std::string>& array) {
    if (take(std::string_view(&kNull, 1))) return true;
    std::uint32_t size = 0;
    if ((!take(kFirstArray) && !take(kNextArray)) || !take(size) || left_.size() < size) return false;
    array = left_.substr(0, size);
    left_.remove_prefix(size);
    return true;
  }

 private:
  std::string_view left_;
};

void append(std::string& to, std::uint32_t number) {
  for (unsigned shift = 32; shift > 0; shift -= 8) to += static_cast<char>(number >> (shift - 8));
}

}  // namespace

Result<OffsetTexts> read_java_map(std::string_view bytes) {
  Input input(bytes);
  const auto foreign = [] { return fail(Errc::kCorrupt, "it is not an offsets file, or is truncated"); };
  std::uint32_t threshold = 0;
  std::uint32_t capacity = 0;
  std::uint32_t size = 0;
  if (!input.take(kHead) || !input.take(threshold) || !input.take(kBlock) || !input.take(capacity) ||
      !input.take(size)) {
    return foreign();
  }
  OffsetTexts out;
  for (std::uint32_t i = 0; i < size; ++i) {
    std::optional<std::string> key;
    std::optional<std::string> value;
    if (!input.take(key) || !input.take(value)) return foreign();
    if (key) out[*key] = std::move(value);
  }
  if (!input.take(std::string_view(&kEnd, 1))) return foreign();
  return out;
}

std::string write_java_map(const OffsetTexts& texts) {
  std::uint32_t capacity = 16;
  while (capacity / 4 * 3 < texts.size()) capacity *= 2;
  std::string out(kHead);
  append(out, capacity / 4 * 3);
  out += kBlock;
  append(out, capacity);
  append(out, static_cast<std::uint32_t>(texts.size()));
  bool first = true;
  const auto array = [&](const std::string& bytes) {
    out += std::exchange(first, false) ? kFirstArray : kNextArray;
    append(out, static_cast<std::uint32_t>(bytes.size()));
    out += bytes;
  };
  for (const auto& [key, value] : texts) {
    array(key);
    if (value) {
      array(*value);
    } else {
      out += kNull;
    }
  }
  return out + kEnd;
}

Result<std::unique_ptr<FileOffsets>> FileOffsets::open(runtime::FileSystem& files, std::string path,
                                                       Listener listener) {
  std::unique_ptr<FileOffsets> out(new FileOffsets(files, std::move(path), std::move(listener)));
  if (!files.exists(out->path_)) return out;
  DOHLE_ASSIGN(const std::string bytes, runtime::read_file(files, out->path_));
  if (bytes.empty()) return out;
  auto texts = read_java_map(bytes);
  if (!texts) return fail(texts.error().code, out->path_ + ": " + texts.error().message);
  out->texts_ = std::move(*texts);
  for (const auto& [key, value] : out->texts_) out->listener_({key, value});
  return out;
}

Result<> FileOffsets::write(std::vector<StateRecord> records) {
  const auto hold = monitor_.enter();
  for (const StateRecord& record : records) {
    if (record.value) {
      texts_[record.key] = record.value;
    } else {
      texts_.erase(record.key);
    }
    listener_(record);
  }
  return runtime::write_file_atomically(files_, path_, write_java_map(texts_));
}

void FileOffsets::write_soon(StateRecord record) {
  if (const auto written = write({std::move(record)}); !written) {
    log::error("connect", "Offsets cannot be stored in {}: {}", path_, written.error().message);
  }
}

}  // namespace dohle::connect

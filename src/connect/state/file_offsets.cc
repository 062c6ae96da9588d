#include "state/file_offsets.h"

#include <base/bytes.h>
#include <base/log.h>
#include <base/reader.h>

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

// Skips `expected` if the input continues with it.
bool take_marker(Reader& in, std::string_view expected) {
  return as_text(in.rest()).starts_with(expected) && !in.read_bytes(expected.size()).empty();
}

std::optional<std::string> read_java_array(Reader& in) {
  if (take_marker(in, {&kNull, 1})) return std::nullopt;
  if (!take_marker(in, kFirstArray) && !take_marker(in, kNextArray)) in.set_failed();
  return std::string(as_text(in.read_bytes(in.read<std::uint32_t>())));
}

void append(std::string& to, std::uint32_t number) {
  for (unsigned shift = 32; shift > 0; shift -= 8) to += static_cast<char>(number >> (shift - 8));
}

}  // namespace

Result<OffsetTexts> read_java_map(std::string_view bytes) {
  Reader in(as_bytes(bytes));
  for (const std::string_view marker : {kHead, kBlock}) {
    if (!take_marker(in, marker)) in.set_failed();
    in.read<std::uint32_t>();  // the threshold, and then the capacity
  }
  OffsetTexts out;
  for (auto left = in.read<std::uint32_t>(); left > 0 && in.ok(); --left) {
    const auto key = read_java_array(in);
    auto value = read_java_array(in);
    if (key) out[*key] = std::move(value);
  }
  if (!take_marker(in, {&kEnd, 1})) return fail(Errc::kCorrupt, "it is not an offsets file, or is truncated");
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

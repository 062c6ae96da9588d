#include "connectors/mysql/ddl/charsets.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <base/text_encoding.h>

namespace dohle::connect::debezium::mysql {
namespace {

constexpr auto kIconvNames = std::to_array<std::pair<std::string_view, const char*>>({
    {"ucs2", "UCS-2BE"},      {"utf16", "UTF-16BE"},    {"utf16le", "UTF-16LE"},   {"utf32", "UTF-32BE"},
    {"latin2", "ISO-8859-2"}, {"latin5", "ISO-8859-9"}, {"latin7", "ISO-8859-13"}, {"greek", "ISO-8859-7"},
    {"hebrew", "ISO-8859-8"}, {"cp1250", "CP1250"},     {"cp1251", "CP1251"},      {"cp1256", "CP1256"},
    {"cp1257", "CP1257"},     {"cp850", "CP850"},       {"cp852", "CP852"},        {"cp866", "CP866"},
    {"koi8r", "KOI8-R"},      {"koi8u", "KOI8-U"},      {"tis620", "TIS-620"},     {"gb2312", "GB2312"},
    {"gbk", "GBK"},           {"gb18030", "GB18030"},   {"big5", "BIG5"},          {"euckr", "CP949"},
    {"ujis", "EUC-JP"},       {"eucjpms", "EUC-JP-MS"}, {"cp932", "CP932"},
});

// MySQL's latin1 is Windows-1252, with the five unassigned bytes mapped to the control characters.
std::string latin1_to_utf8(std::string_view bytes) {
  constexpr std::array<std::uint16_t, 32> kFrom0x80{0x20AC, 0x0081, 0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021,
                                                    0x02C6, 0x2030, 0x0160, 0x2039, 0x0152, 0x008D, 0x017D, 0x008F,
                                                    0x0090, 0x2018, 0x2019, 0x201C, 0x201D, 0x2022, 0x2013, 0x2014,
                                                    0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, 0x009D, 0x017E, 0x0178};
  std::string out;
  out.reserve(bytes.size());
  for (const char c : bytes) {
    const auto byte = static_cast<std::uint8_t>(c);
    append_utf8(out, byte >= 0x80 && byte < 0xA0 ? kFrom0x80[byte - 0x80U] : byte);
  }
  return out;
}

}  // namespace

Charset::Charset(std::string name) : name_(std::move(name)) {
  if (name_.starts_with("utf8") || name_ == "ascii" || name_ == "binary") kind_ = Kind::kUtf8;
  if (name_ == "latin1") kind_ = Kind::kLatin1;
  const auto known = std::ranges::find(kIconvNames, name_, &std::pair<std::string_view, const char*>::first);
  if (known == kIconvNames.end()) return;
  iconv_t converter = iconv_open("UTF-8", known->second);
  if (reinterpret_cast<std::intptr_t>(converter) != -1) converter_.reset(converter, iconv_close);
}

std::unexpected<Error> Charset::invalid() const {
  return fail(Errc::kMalformed, fmt::format("the value is not valid {} text", name_));
}

Result<std::string> Charset::to_utf8(std::string_view bytes) const {
  if (kind_ == Kind::kLatin1) return latin1_to_utf8(bytes);
  if (kind_ == Kind::kOther) return convert(bytes);
  if (!looks_like_utf8(bytes)) return invalid();
  return std::string(bytes);
}

Result<std::string> Charset::convert(std::string_view bytes) const {
  if (!converter_) return fail(Errc::kMalformed, fmt::format("character set {} is not supported", name_));
  if (bytes.empty()) return std::string();
  std::string out(bytes.size() * 3, '\0');
  char* from = const_cast<char*>(bytes.data());
  std::size_t from_size = bytes.size();
  char* to = out.data();
  std::size_t room = out.size();
  if (iconv(converter_.get(), &from, &from_size, &to, &room) != 0) return invalid();
  out.resize(out.size() - room);
  return out;
}

}  // namespace dohle::connect::debezium::mysql

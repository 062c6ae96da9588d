// Charset: converts text from a character set of MySQL to UTF-8.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::connect::debezium::mysql {

// Copies share their state, so they belong to one thread.
class Charset {
 public:
  explicit Charset(std::string name);

  // kMalformed for bytes that are not text in this character set, and when the character set is not supported.
  [[nodiscard]] Result<std::string> to_utf8(std::string_view bytes) const;

 private:
  [[nodiscard]] Result<std::string> convert(std::string_view bytes) const;
  [[nodiscard]] std::unexpected<Error> invalid() const;

  enum class Kind : std::uint8_t { kUtf8, kLatin1, kOther };
  std::string name_;
  Kind kind_ = Kind::kOther;
  std::shared_ptr<void> converter_;  // iconv's; null when it has none
};

inline constexpr std::string_view kReplacementCharacter = "\xEF\xBF\xBD";

}  // namespace dohle::connect::debezium::mysql

// RecordInput: splits the bytes that `dohle produce` reads into lines, JSON values or rows. Its memory depends only on
// the size of one of them. No I/O.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::console {

class CsvRow;

enum class InputFormat : std::uint8_t {
  kLines,
  kJsonLines,
  kJson,  // an array, or values one after the other
  kCsv,
};

struct InputOptions {
  InputFormat format = InputFormat::kLines;
  std::string encoding;  // a name that iconv knows; empty: UTF-8
  std::optional<char> delimiter;
  std::optional<std::int64_t> header_line;  // 0: the table has no header
};

struct InputItem {
  std::int64_t line = 0;  // where it begins
  std::string_view text;
  const CsvRow* row = nullptr;  // instead of the text; it has a cell for each column
};

class RecordInput {
 public:
  // Fails if the encoding is unknown.
  [[nodiscard]] static Result<std::unique_ptr<RecordInput>> open(const InputOptions& options);
  virtual ~RecordInput() = default;

  // Call it when next() has returned nothing. No bytes mean the end.
  virtual void add(std::string_view bytes) = 0;
  // Nothing if more input is needed. The item is valid until the next call. Errors begin with the line.
  [[nodiscard]] virtual Result<std::optional<InputItem>> next() = 0;

  struct Header {
    std::span<const std::string> names;  // empty for a column without content
    std::int64_t line = 0;
    bool has_title = false;  // rows above it were skipped
  };
  // Of a table, once a row has been returned.
  [[nodiscard]] virtual Header header() const { return {}; }
};

}  // namespace dohle::console

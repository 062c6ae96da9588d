// ChangeWriter: messages as pgoutput writes them, for tests.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/bytes.h>

#include "connectors/debezium/postgres/pgoutput.h"

namespace dohle::connect::debezium {

class ChangeWriter {
 public:
  explicit ChangeWriter(char kind) { out_.push_back(static_cast<std::uint8_t>(kind)); }
  template <typename T>
  ChangeWriter& number(T value) {
    append_be(out_, value);
    return *this;
  }
  ChangeWriter& bytes(std::string_view text) {
    out_.insert(out_.end(), text.begin(), text.end());
    return *this;
  }
  ChangeWriter& name(std::string_view text) { return bytes(text).number<std::uint8_t>(0); }
  ChangeWriter& row(const Row& cells) {
    number(static_cast<std::uint16_t>(cells.size()));
    for (const Cell& cell : cells) {
      bytes(cell.kind == Cell::Kind::kNull ? "n" : cell.kind == Cell::Kind::kUnchanged ? "u" : "t");
      if (cell.kind == Cell::Kind::kText) number(static_cast<std::uint32_t>(cell.text.size())).bytes(cell.text);
    }
    return *this;
  }
  [[nodiscard]] std::string text() const { return std::string(as_text(out_)); }

 private:
  std::vector<std::uint8_t> out_;
};

}  // namespace dohle::connect::debezium

#include <console/record_input.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/exact_number.h>
#include <base/json.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <iconv.h>

#include "tables/csv_reader.h"

namespace dohle::console {
namespace {

constexpr std::size_t kMaxItemBytes = std::size_t{128} << 20U;

std::unexpected<Error> line_error(std::int64_t line, std::string_view message) {
  return fail(Errc::kMalformed, fmt::format("Line {}: {}", line, message));
}

// A position in a text whose lines end with \n, \r or both.
struct TextPosition {
  std::int64_t line = 1;
  std::int64_t characters = 0;
  bool follows_return = false;

  void advance(std::string_view text) {
    if (text.empty()) return;
    std::int64_t breaks = text.front() == '\r' || (text.front() == '\n' && !follows_return) ? 1 : 0;
    for (std::size_t at = 1; at < text.size(); ++at)
      breaks += static_cast<int>(text[at] == '\r') |
                (static_cast<int>(text[at] == '\n') & static_cast<int>(text[at - 1] != '\r'));
    line += breaks;
    follows_return = text.back() == '\r';
    const std::size_t end = text.find_last_of("\r\n");
    characters = end == std::string_view::npos ? characters + count_utf8_characters(text)
                                               : count_utf8_characters(text.substr(end + 1));
  }
  [[nodiscard]] std::unexpected<Error> error(std::string_view message) const {
    return fail(Errc::kMalformed, fmt::format("Line {}, character {}: {}", line, characters + 1, message));
  }
};

// EUC-KR and Latin-1 turn the characters that only CP949 and Windows-1252 have into U+0080 to U+009F.
std::size_t find_c1_control(std::string_view utf8) {
  std::size_t at = utf8.find('\xC2');
  while (at != std::string_view::npos && static_cast<unsigned char>(utf8[at + 1]) >= 0xA0)
    at = utf8.find('\xC2', at + 1);
  return at;
}

using Converter = std::unique_ptr<void, decltype(&iconv_close)>;

// Decodes the bytes. Invalid ones are reported after the items before them.
class TextInput : public RecordInput {
 public:
  TextInput(InputOptions options, Converter converter)
      : options_(std::move(options)), converter_(std::move(converter)) {}

  void add(std::string_view bytes) final {
    constexpr std::size_t kMaxSequenceBytes = 3;
    if (error_) return;
    std::string text = std::exchange(undecoded_, {}).append(bytes);
    if (is_start_ && text.starts_with(kByteOrderMark) && is_code_page()) {
      error_ = line_error(1, "it has the byte order mark of UTF-8; leave out --encoding").error();
      return;
    }
    if (converter_ != nullptr) {
      text = convert(text);
    } else {
      undecoded_ = text.substr(valid_utf8_size(text));
      text.resize(text.size() - undecoded_.size());
    }
    if (!text.empty() && std::exchange(is_start_, false) && text.starts_with(kByteOrderMark)) {
      text.erase(0, kByteOrderMark.size());
      has_byte_order_mark_ = true;
    }
    // UTF-16 without a byte order mark can be valid UTF-8.
    const bool allows_zero = options_.format == InputFormat::kLines || has_byte_order_mark_;
    std::size_t invalid_at = allows_zero ? std::string::npos : text.find('\0');
    if (is_code_page()) invalid_at = std::min(invalid_at, find_c1_control(text));
    if (invalid_at != std::string::npos) text.resize(invalid_at);
    position_.advance(text);
    const bool is_invalid =
        undecoded_.size() > kMaxSequenceBytes || (!undecoded_.empty() && (bytes.empty() || undecoded_.contains('\n')));
    if (is_invalid || invalid_at != std::string::npos) {
      const std::string name = options_.encoding.empty() ? "UTF-8" : options_.encoding;
      error_ = position_
                   .error(fmt::format("this is not {} text; name its encoding with --encoding, such as cp949, "
                                      "windows-1252 or utf-16",
                                      name))
                   .error();
    }
    add_text(text, bytes.empty() && !error_);
  }

  Result<std::optional<InputItem>> next() final {
    auto item = next_item();
    if (item && !*item && error_) return std::unexpected(*error_);
    return item;
  }

 protected:
  [[nodiscard]] const InputOptions& options() const { return options_; }
  [[nodiscard]] bool has_byte_order_mark() const { return has_byte_order_mark_; }
  virtual void add_text(std::string_view text, bool is_last) = 0;
  [[nodiscard]] virtual Result<std::optional<InputItem>> next_item() = 0;

 private:
  [[nodiscard]] bool is_code_page() const {
    return converter_ != nullptr && !ascii_lower(options_.encoding).contains("utf");
  }

  std::string convert(std::string& bytes) {
    constexpr std::size_t kMaxGrowth = 12;  // TSCII has four characters in a byte
    std::string text((kMaxGrowth * bytes.size()) + 16, '\0');
    char* from = bytes.data();
    char* to = text.data();
    std::size_t from_left = bytes.size();
    std::size_t to_left = text.size();
    iconv(converter_.get(), bytes.empty() ? nullptr : &from, &from_left, &to, &to_left);
    undecoded_.assign(from, from_left);
    text.resize(text.size() - to_left);
    return text;
  }

  InputOptions options_;
  Converter converter_;  // null for UTF-8
  std::string undecoded_;
  TextPosition position_;
  bool is_start_ = true;
  bool has_byte_order_mark_ = false;
  std::optional<Error> error_;
};

Result<Json> parse_item(std::string_view text, TextPosition start) {
  auto json = read_json_tree(text, {}, RepeatedKeys::kKeepAll);
  if (json) return std::move(*json);
  start.advance(text.substr(0, json.error().offset));
  return start.error(json.error().cause == JsonError::Cause::kTooDeep ? "it is nested too deeply"
                                                                      : "it is not valid JSON");
}

class LineInput final : public TextInput {
 public:
  using TextInput::TextInput;

 private:
  void add_text(std::string_view text, bool is_last) override {
    searched_ -= start_;
    pending_.erase(0, std::exchange(start_, 0)).append(text);
    if (is_last) pending_ += '\n';
  }

  Result<std::optional<InputItem>> next_item() override {
    for (; searched_ < pending_.size(); ++searched_) {
      const char c = pending_[searched_];
      if (c != '\n' && c != '\r') continue;
      const std::string_view line = std::string_view(pending_).substr(start_, searched_ - start_);
      start_ = searched_ + 1;
      if (std::exchange(follows_return_, c == '\r') && c == '\n' && line.empty()) continue;
      ++line_;
      const bool is_json = options().format == InputFormat::kJsonLines;
      if ((is_json ? trimmed(line) : line).empty()) continue;
      if (is_json) DOHLE_TRY(parse_item(line, {line_}));
      ++searched_;
      return InputItem{line_, is_json ? trimmed(line) : line};
    }
    if (pending_.size() - start_ > kMaxItemBytes) return line_error(line_ + 1, "it is longer than 128 MiB");
    return std::nullopt;
  }

  std::string pending_;
  std::size_t start_ = 0;
  std::size_t searched_ = 0;
  std::int64_t line_ = 0;
  bool follows_return_ = false;
};

// Finds the ends of the values by their brackets and quotes, and leaves their syntax to the parser.
class JsonInput final : public TextInput {
 public:
  using TextInput::TextInput;

 private:
  enum class Expects : std::uint8_t { kStart, kValues, kFirstItem, kItem, kComma, kEnd };

  void add_text(std::string_view text, bool is_last) override {
    pending_.erase(0, std::exchange(start_, 0)).append(text);
    if (is_last) pending_ += ' ';
    is_last_ = is_last;
  }

  [[nodiscard]] std::string_view rest() const { return std::string_view(pending_).substr(start_); }
  void consume(std::size_t size) {
    position_.advance(rest().substr(0, size));
    start_ += size;
  }

  // Moves to the start of a value. False if more input is needed.
  Result<bool> skip_punctuation() {
    using enum Expects;
    for (; !rest().empty(); consume(1)) {
      const char c = rest().front();
      if (c == ' ' || c == '\t' || c == '\r' || c == '\n') continue;
      if (expects_ == kStart && c == '[') {
        expects_ = kFirstItem;
      } else if (c == ']' && (expects_ == kFirstItem || expects_ == kComma)) {
        expects_ = kEnd;
      } else if (c == ',' && expects_ == kComma) {
        expects_ = kItem;
      } else if (expects_ == kComma || expects_ == kEnd) {
        return position_.error(expects_ == kEnd ? "text follows the array" : "expected a comma or ]");
      } else {
        return true;
      }
    }
    return false;
  }

  // Continues to scan the value at the start of rest(). Returns whether it ends at `scanned_`.
  bool scan_value() {
    const std::string_view text = rest();
    while (scanned_ < text.size()) {
      const char c = text[scanned_++];
      if (is_in_string_) {
        scanned_ += c == '\\' ? 1 : 0;
        is_in_string_ = c != '"';
      } else if (depth_ == 0 && scanned_ > 1 && std::string_view(" \t\r\n,]").contains(c)) {
        --scanned_;
        return true;
      } else {
        is_in_string_ = c == '"';
        depth_ += c == '{' || c == '[' ? 1 : 0;
        if ((c != '}' && c != ']') || depth_ == 0) continue;
        --depth_;
        if (depth_ == 0) return true;
      }
    }
    return false;
  }

  Result<std::optional<InputItem>> next_item() override {
    DOHLE_ASSIGN(const bool has_value, scanned_ > 0 ? true : skip_punctuation());
    const bool is_array = expects_ != Expects::kStart && expects_ != Expects::kValues;
    if (!has_value && is_last_ && is_array && expects_ != Expects::kEnd)
      return position_.error("the array is not closed");
    if (!has_value) return std::nullopt;
    if (!scan_value() && !is_last_) {
      if (scanned_ > kMaxItemBytes) return position_.error("the value is longer than 128 MiB");
      return std::nullopt;
    }
    const std::string_view text = rest().substr(0, std::exchange(scanned_, 0));
    DOHLE_ASSIGN(const Json value, parse_item(text, position_));
    compact_ = value.dump();
    const InputItem item{position_.line, compact_};
    consume(text.size());
    expects_ = is_array ? Expects::kComma : Expects::kValues;
    return item;
  }

  std::string pending_;
  std::size_t start_ = 0;
  TextPosition position_;  // of start_
  Expects expects_ = Expects::kStart;
  std::size_t scanned_ = 0;
  std::size_t depth_ = 0;
  bool is_in_string_ = false;
  bool is_last_ = false;
  std::string compact_;
};

class TableInput final : public TextInput {
 public:
  using TextInput::TextInput;

  [[nodiscard]] Header header() const override { return {names_, header_line_, has_title_}; }

 private:
  void add_text(std::string_view text, bool is_last) override {
    constexpr std::size_t kLayoutBytes = std::size_t{64} << 10U;
    is_last_ = is_last;
    if (!reader_) {
      text = start_.append(text);
      if (start_.size() < kLayoutBytes && !is_last) return;
      const CsvLayout layout =
          find_csv_layout(text.substr(0, kLayoutBytes), options().delimiter, options().header_line);
      // Files for spreadsheets have the mark, and may have escaped formulas. A database's export has neither.
      reader_.emplace(layout.delimiter, layout.is_padded, has_byte_order_mark());
      header_line_ = layout.header_line;
    }
    if (!text.empty()) reader_->add(text);
  }

  Result<> read_header(const CsvRow& row) {
    header_line_ = row.line();
    std::set<std::string_view> seen;
    for (std::size_t at = 0; at < row.size(); ++at) {
      const std::string_view name = trimmed(row.text(at));
      if (!options().header_line && ExactNumber::parse(name)) {
        return cell_error(row.line(), at, name,
                          fmt::format("this looks like data, not a header; pass --header-line 0 and --columns if the "
                                      "file has no header, or else --header-line {}",
                                      row.line()));
      }
      if (!name.empty() && !seen.insert(name).second)
        return cell_error(row.line(), at, name, "another column has the same name");
      names_.emplace_back(name);
    }
    return {};
  }

  void name_columns_by_position(const CsvRow& first) {
    header_line_ = first.line();
    for (std::size_t at = 1; at <= first.size(); ++at) names_.push_back(fmt::format("#{}", at));
  }

  [[nodiscard]] Result<> check_cells(const CsvRow& row) const {
    bool is_header = true;
    for (std::size_t at = 0; at < std::max(row.size(), names_.size()); ++at) {
      const bool is_named = at < names_.size() && !names_[at].empty();
      if (is_named && at >= row.size())
        return cell_error(row.line(), at, names_[at], "the row ends before this column");
      is_header = is_header && (!is_named || trimmed(row.text(at)) == names_[at]);
      if (is_named || at >= row.size() || trimmed(row.text(at)).empty()) continue;
      return cell_error(row.line(), at, "",
                        fmt::format("the header in line {} has no name for this column; check the quotes, or pass "
                                    "--header-line or --delimiter",
                                    header_line_));
    }
    if (is_header && names_.size() > 1) return line_error(row.line(), "it repeats the header");
    return {};
  }

  Result<std::optional<InputItem>> next_item() override {
    while (reader_) {
      DOHLE_ASSIGN(const CsvRow* row, reader_->next());
      if (row == nullptr && !is_last_) break;
      if (row == nullptr && std::exchange(is_finished_, true)) {
        if (names_.empty()) return line_error(header_line_, "there is no header");
        break;
      }
      if (row == nullptr) {
        reader_->add({});
      } else if (row->line() < header_line_) {
        has_title_ = true;
      } else if (names_.empty() && options().header_line != 0) {
        DOHLE_TRY(read_header(*row));
      } else {
        if (names_.empty()) name_columns_by_position(*row);
        DOHLE_TRY(check_cells(*row));
        return InputItem{.line = row->line(), .row = row};
      }
    }
    return std::nullopt;
  }

  std::string start_;
  std::optional<CsvReader> reader_;
  std::vector<std::string> names_;
  std::int64_t header_line_ = 0;
  bool has_title_ = false;
  bool is_last_ = false;
  bool is_finished_ = false;
};

}  // namespace

Result<std::unique_ptr<RecordInput>> RecordInput::open(const InputOptions& options) {
  Converter converter(nullptr, iconv_close);
  if (!options.encoding.empty()) {
    // A suffix such as //IGNORE would drop text.
    iconv_t opened = options.encoding.contains('/') ? nullptr : iconv_open("UTF-8", options.encoding.c_str());
    if (opened == nullptr || reinterpret_cast<std::intptr_t>(opened) == -1)
      return fail(Errc::kInvalidConfig,
                  fmt::format("--encoding '{}' is unknown; `iconv --list` shows the names.", options.encoding));
    converter.reset(opened);
  }
  if (options.format == InputFormat::kCsv) return std::make_unique<TableInput>(options, std::move(converter));
  if (options.format == InputFormat::kJson) return std::make_unique<JsonInput>(options, std::move(converter));
  return std::make_unique<LineInput>(options, std::move(converter));
}

}  // namespace dohle::console

// Errors and edge cases. tests/compat/streams_library/test_avro.py compares generated cases with Apache's library.
#include "avro_plan.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <variant>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "avro_values.h"

namespace dohle::v1::structs {
namespace {

using namespace std::string_literals;

constexpr const char* kMoney = R"({"type":"bytes","logicalType":"decimal","precision":4,"scale":2})";
constexpr const char* kMillis = R"({"type":"long","logicalType":"timestamp-millis"})";

template <typename T>
struct Holder {
  T value{};
  static void json_fields(auto& self, auto& field) { field("v", self.value); }
};

std::string holder_of(const std::string& type, const std::string& name = "v") {
  return R"({"type":"record","name":"R","fields":[{"name":")" + name + R"(","type":)" + type + "}]}";
}

template <typename T>
T from_avro(const std::string& wire, const std::string& bytes, const std::string& own = "") {
  T value{};
  AvroPlan(avro::parse(wire).value(), avro::parse(own.empty() ? wire : own).value(), AvroPlan::Direction::kRead)
      .read(bytes, [&](AvroInput& in) { read_avro(in, value); });
  return value;
}

template <typename T>
std::string to_avro(const std::string& wire, const T& value, const std::string& own = "") {
  std::string bytes;
  AvroPlan(avro::parse(wire).value(), avro::parse(own.empty() ? wire : own).value(), AvroPlan::Direction::kWrite)
      .write(bytes, [&](AvroOutput& out) { write_avro(out, value); });
  return bytes;
}

auto fails_with(const std::string& text) { return ::testing::ThrowsMessage<AvroError>(::testing::HasSubstr(text)); }

TEST(AvroStructs, DecimalIsBytesOrANumber) {
  const std::string bytes = "\x04\x07\xcf";
  EXPECT_EQ(from_avro<std::string>(kMoney, bytes), "\x07\xcf");
  EXPECT_THAT(from_avro<std::vector<unsigned char>>(kMoney, bytes), ::testing::ElementsAre(7, 0xcf));
  EXPECT_EQ(from_avro<double>(kMoney, bytes), 19.99);
  EXPECT_EQ(from_avro<Decimal>(kMoney, bytes).to_string(), "19.99");
  EXPECT_EQ(to_avro(kMoney, 19.99), bytes);
  EXPECT_EQ(to_avro(kMoney, *Decimal::parse("19.9900")), bytes);
  EXPECT_EQ(to_avro(kMoney, *Decimal::parse("1.28")), "\x04\x00\x80"s);
  EXPECT_EQ(to_avro(kMoney, *Decimal::parse("-1.28")), "\x02\x80");
}

TEST(AvroStructs, ValueThatDoesNotFitFailsWithItsPath) {
  const std::string nested = holder_of(R"({"type":"array","items":{"type":"map","values":"int"}})");
  using Wide = Holder<std::vector<std::map<std::string, std::int64_t>>>;
  using Narrow = Holder<std::vector<std::map<std::string, std::int8_t>>>;
  Wide wide;
  wide.value.resize(2);
  wide.value[1]["k"] = 300;
  EXPECT_THAT([&] { from_avro<Narrow>(nested, to_avro(nested, wide)); }, fails_with("field v[1].k: 300"));
  wide.value[1]["k"] = 1LL << 31;
  EXPECT_THAT([&] { to_avro(nested, wide); }, fails_with("field v[1].k: 2147483648"));
  EXPECT_THAT([] { to_avro(kMoney, 19.999); }, fails_with("does not fit decimal(4, 2)"));
  EXPECT_THAT([] { to_avro(kMoney, 100.0); }, fails_with("does not fit decimal(4, 2)"));
  EXPECT_THAT([] { from_avro<std::chrono::sys_seconds>(kMillis, "\x02"); }, fails_with("not a multiple"));
  const std::string wider = holder_of(R"("int"},{"name":"other","type":"int")");
  EXPECT_THAT([&] { to_avro(wider, Holder<int>()); }, fails_with("field other: it is missing"));
  EXPECT_THAT([] { from_avro<std::vector<std::monostate>>(R"({"type":"array","items":"null"})", "\xfe\xff\xff\x7f"); },
              fails_with("too large"));
}

TEST(AvroStructs, ResolvesAliasesSymbolsAndTimeUnits) {
  const std::string renamed = holder_of(R"("long","aliases":["old"])");
  EXPECT_EQ(from_avro<Holder<int>>(holder_of("\"int\"", "old"), "\x06", renamed).value, 3);
  const std::string wire = R"({"type":"enum","name":"E","symbols":["NEW","B","A"]})";
  const std::string own = R"({"type":"enum","name":"E","symbols":["A","B"],"default":"B"})";
  enum class Letter : std::uint8_t { kA, kB };
  EXPECT_EQ(from_avro<Letter>(wire, "\x00"s, own), Letter::kB);
  EXPECT_EQ(from_avro<std::string>(wire, "\x04", own), "A");
  EXPECT_EQ(to_avro(wire, Letter::kA, own), "\x04");
  using Micros = std::chrono::sys_time<std::chrono::microseconds>;
  const std::string micros = R"({"type":"long","logicalType":"timestamp-micros"})";
  EXPECT_EQ(from_avro<Micros>(kMillis, "\x02", micros).time_since_epoch().count(), 1000);
}

TEST(AvroStructs, RecordWithAnotherNameNeedsAnAlias) {
  enum class Status : std::uint8_t { kUnknown, kPaid, kRefunded };
  const auto read = [](const std::string& alias, const std::string& type) {
    const std::string own = R"({"type":"record","name":"R","aliases":[")" + alias + R"("],"fields":[{"name":"v",
        "type":{"type":"enum","name":"S","symbols":["UNKNOWN","PAID","REFUNDED"]}}]})";
    const std::string wire = R"({"type":"record","name":"Old","fields":[{"name":"v",
        "type":{"type":"enum","symbols":["PAID","REFUNDED"],"name":")" +
                             type + "\"}}]}";
    return from_avro<Holder<Status>>(wire, "\x02", own).value;
  };
  EXPECT_EQ(read("Old", "S"), Status::kRefunded);
  EXPECT_THAT([&] { read("Other", "S"); }, fails_with("record Old cannot be read as record R"));
  EXPECT_THAT([&] { read("Old", "T"); }, fails_with("add its name to the aliases"));
}

TEST(AvroStructs, EnumIsNeverWrittenByThePositionsOfAnotherSchema) {
  enum class Letter : std::uint8_t { kA, kB };
  const std::string own = R"(["null",{"type":"enum","name":"a.E","symbols":["A","B"]}])";
  EXPECT_EQ(to_avro(R"(["null",{"type":"enum","name":"b.E","symbols":["B","A"]}])", Letter::kA, own), "\x02\x02");
  EXPECT_THAT([&] { to_avro(R"(["null",{"type":"enum","name":"F","symbols":["B","A"]}])", Letter::kA, own); },
              fails_with("lacks enum F"));
}

TEST(AvroStructs, JsonFormKeepsAnyBytes) {
  using Texts = Holder<std::map<std::string, std::string>>;
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text(2, static_cast<char>(byte));
    Texts texts;
    texts.value = {{"$base64", text}, {byte % 2 == 0 ? text : "key", "한" + text}};
    const Result<Texts> read = Serializer<Texts>::read(serialize(texts));
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(read->value, texts.value);
  }
  EXPECT_FALSE(Serializer<Texts>::read(R"({"v":["a","b"]})"));
  EXPECT_FALSE(Serializer<Texts>::read(R"({"v":{"a":{}}})"));
}

TEST(AvroStructs, VariantFollowsTheApplicationsUnion) {
  const std::optional<std::variant<int, std::string>> text = "x"s;
  EXPECT_EQ(to_avro(R"(["string","int","null"])", text, R"(["null","int","string"])"), "\x00\x02x"s);
  EXPECT_THAT([&] { to_avro(R"(["int","long","string"])", text); }, fails_with("has 2 types"));
}

TEST(AvroStructs, RejectsMemberThatSchemaLacks) {
  const auto same = avro::parse(holder_of("\"int\"")).value();
  const auto other = avro::parse(holder_of(R"("int","default":1)", "other")).value();
  Holder<int> holder{7};
  const auto write = [&](const AvroPlan::Document& wire, const AvroPlan::Document& own) {
    std::string bytes;
    AvroPlan(wire, own, AvroPlan::Direction::kWrite).write(bytes, [&](AvroOutput& out) { write_avro(out, holder); });
  };
  const auto read = [&](const AvroPlan::Document& wire, const AvroPlan::Document& own) {
    AvroPlan(wire, own, AvroPlan::Direction::kRead).read("\x02", [&](AvroInput& in) { read_avro(in, holder); });
  };
  EXPECT_THAT([&] { write(other, other); }, fails_with("has no field \"v\"; add it"));
  EXPECT_THAT([&] { write(other, same); }, fails_with("the writer's schema"));
  EXPECT_THAT([&] { read(same, other); }, fails_with("the application's schema of"));
  EXPECT_THAT([&] { read(other, same); }, fails_with("give it a default"));
  read(other, avro::parse(holder_of(R"("int","default":3)")).value());
  EXPECT_EQ(holder.value, 3);
}

struct Scalars {
  static constexpr const char* kSchema = R"({"type":"record","name":"S","fields":[{"name":"flag","type":"boolean"},
      {"name":"small","type":"int"},{"name":"text","type":"string"},{"name":"large","type":["null","long"]},
      {"name":"real","type":"double"},{"name":"note","type":["null","string"]},{"name":"last","type":"float"}]})";
  bool flag = false;
  std::int32_t small = 0;
  std::string text = {};
  std::optional<std::int64_t> large = {};
  double real = 0;
  std::optional<std::string> note = {};
  float last = 0;
  std::array<int, 7> order = {0, 1, 2, 3, 4, 5, 6};

  static void json_fields(auto& self, auto& field) {
    for (const int next : self.order) {
      if (next == 0) field("flag", self.flag);
      if (next == 1) field("small", self.small);
      if (next == 2) field("text", self.text);
      if (next == 3) field("large", self.large);
      if (next == 4) field("real", self.real);
      if (next == 5) field("note", self.note);
      if (next == 6) field("last", self.last);
    }
  }
};

// Members take the inline path only in the schema's order, so this compares it with the general path.
TEST(AvroStructs, OrderOfMembersChangesNeitherValuesNorRejections) {
  const auto schema = avro::parse(Scalars::kSchema).value();
  const AvroPlan reader(schema, schema, AvroPlan::Direction::kRead);
  const AvroPlan writer(schema, schema, AvroPlan::Direction::kWrite);
  const auto encode = [&](const Scalars& value) {
    std::string bytes;
    writer.write(bytes, [&](AvroOutput& out) { write_avro(out, value); });
    return bytes;
  };
  const auto copy = [&](const std::string& bytes, Scalars target) {
    try {
      reader.read(bytes, [&](AvroInput& in) { read_avro(in, target); });
    } catch (const AvroError&) {
      return "rejected"s;
    }
    return encode(target);
  };
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    std::mt19937_64 random(seed);
    const auto number = [&] { return static_cast<std::int64_t>(random()) >> (random() % 64); };
    const auto text = [&] {
      return std::string(random() % (seed % 4 == 0 ? 600 : 20), 'x') + (number() < -9 ? "한" : "");
    };
    Scalars value{number() < 0, static_cast<std::int32_t>(number()), text(), number(), 0.1, text(), 2.5F};
    if (seed % 3 == 0) value.large.reset();
    if (seed % 5 == 0) value.note.reset();
    Scalars shuffled;
    std::ranges::shuffle(shuffled.order, random);
    std::string bytes = encode(value);
    ASSERT_EQ(copy(bytes, {}), bytes) << seed;
    ASSERT_EQ(copy(bytes, shuffled), bytes) << seed;
    ASSERT_EQ(copy(bytes.substr(0, random() % bytes.size()), {}), "rejected") << seed;
    bytes[random() % bytes.size()] = static_cast<char>(random());
    ASSERT_EQ(copy(bytes, {}), copy(bytes, shuffled)) << seed;
  }
}

struct ConvertingFields {
  int tens = 0;
  static void json_fields(auto& self, auto& field) {
    int ones = self.tens * 10;
    field("v", ones);
    if constexpr (requires { self.tens = 0; }) self.tens = ones / 10;
  }
};

TEST(AvroStructs, KeepsTheMappingsOfTheJsonForm) {
  const std::string record = holder_of("\"int\"");
  const std::string map = R"({"type":"map","values":"int"})";
  const std::map<std::string, int> entries = {{"v", 4}};
  EXPECT_EQ(from_avro<ConvertingFields>(record, to_avro(record, ConvertingFields{4})).tens, 4);
  EXPECT_EQ(to_avro(map, from_avro<Holder<int>>(map, to_avro(map, entries))), to_avro(map, entries));
  EXPECT_EQ((from_avro<std::map<std::string, int>>(record, to_avro(record, entries))), entries);
  EXPECT_EQ(to_avro(R"(["null","string","int"])", 3.0), "\x04\x06");
}

}  // namespace
}  // namespace dohle::v1::structs

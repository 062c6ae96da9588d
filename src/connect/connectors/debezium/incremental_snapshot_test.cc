#include "connectors/debezium/incremental_snapshot.h"

#include <random>

#include <gtest/gtest.h>

#include "connectors/debezium/postgres/postgres_records.h"
#include "connectors/debezium/postgres/settings.h"

namespace dohle::connect::debezium {
namespace {

// One table with text keys, and a log that the reader may be far behind in.
class FakeDatabase final : public ChunkSource {
 public:
  const Config config{
      settings(),
      {{"topic.prefix", "s"}, {"signal.data.collection", "a.signals"}, {"incremental.snapshot.chunk.size", "3"}}};
  const Envelope envelope{postgres_style(config)};
  std::map<std::string, std::string> rows;
  std::map<std::string, std::string> visible_rows;  // lags behind the log until the next statement commits
  std::vector<SourceRecord> log;

  void write(const std::string& key, const std::string& value) {
    RowImage row = items_->image({key, value});
    if (value.empty()) {
      rows.erase(key);
    } else {
      rows[key] = value;
    }
    envelope.add(*items_,
                 {.operation = value.empty() ? "d" : "u", .key = row.key, .after = value.empty() ? Value() : row.value},
                 {}, log);
  }
  void signal(const std::string& id, const std::string& type, const std::string& data) {
    envelope.add(*signals_, {.operation = "c", .after = signals_->image({id, type, data}).value}, {}, log);
  }

  Result<std::vector<TableName>> captured_tables() override { return std::vector<TableName>{{"a", "items"}}; }
  Result<Chunk> read_chunk(const ChunkQuery& query) override {
    Chunk out{.table = items_};
    for (const auto& [key, value] : visible_rows) {
      if ((!query.after.empty() && key <= query.after[0]) || (!query.up_to.empty() && key > query.up_to[0])) continue;
      if (query.is_descending) out.rows.clear();
      if (out.rows.size() == query.max_rows) break;
      out.rows.push_back(items_->image({key, value}));
      out.last_key = {key};
    }
    return out;
  }
  Result<> execute(const std::string& sql) override {
    write("20", sql);  // between the read and its watermark
    visible_rows = rows;
    const std::size_t id = sql.find('\'') + 1;
    signal(sql.substr(id, sql.find('\'', id) - id), "snapshot-window-close", "");
    return {};
  }
  [[nodiscard]] std::string quoted(const TableName& table) const override { return table.text(); }

 private:
  std::shared_ptr<const TableLayout> layout(const std::string& name, const std::vector<SourceColumn>& columns) const {
    return std::make_shared<const TableLayout>("a", name, columns, std::vector<std::string>{"id"},
                                               *CaptureFilter::of(config), envelope.style());
  }
  std::shared_ptr<const TableLayout> items_ = layout("items", {{"id", Schema()}, {"value", Schema()}});
  std::shared_ptr<const TableLayout> signals_ =
      layout("signals", {{"id", Schema()}, {"type", Schema()}, {"data", Schema()}});
};

void replay_items(const std::vector<SourceRecord>& records, std::map<std::string, std::string>& rows) {
  for (const SourceRecord& record : records) {
    if (record.topic != "s.a.items") continue;
    const std::string key = *record.key.value.as<Value::Struct>()->fields[0].as<std::string>();
    const Value after = find(record.value, "after").value_or(SchemaAndValue()).value;
    rows.erase(key);
    if (!after.is_null()) rows[key] = *after.as<Value::Struct>()->fields[1].as<std::string>();
  }
}

TEST(IncrementalSnapshots, ReplayEqualsTheTableDespiteWritesAndRestarts) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    FakeDatabase database;
    for (int key = 10; key < 50; ++key) database.rows[std::to_string(key)] = "old";
    database.visible_rows = database.rows;
    database.signal("1", "execute-snapshot", R"({"data-collections": ["a.it.*"]})");
    std::map<std::string, std::string> replayed;
    Value offset = object({});
    auto snapshot = std::make_unique<IncrementalSnapshot>(database.config, database.envelope, offset);
    std::size_t read = 0;
    for (int step = 0; step < 200; ++step) {
      if (step < 30) database.write(std::to_string(10 + random() % 45), random() % 3 == 0 ? "" : std::to_string(step));
      if (random() % 20 == 0)
        snapshot = std::make_unique<IncrementalSnapshot>(database.config, database.envelope, offset);
      std::vector<SourceRecord> batch;
      for (auto count = random() % 6; count > 0 && read < database.log.size(); --count)
        batch.push_back(database.log[read++]);
      ASSERT_TRUE(snapshot->process(batch, database, [](const TableLayout& /*table*/) { return Value(); }, step));
      ASSERT_TRUE(snapshot->advance(database, step));
      replay_items(batch, replayed);
      offset = object({});
      snapshot->save(offset);
    }
    EXPECT_EQ(replayed, database.rows) << seed;
    EXPECT_TRUE(offset == object({})) << seed;
  }
}

}  // namespace
}  // namespace dohle::connect::debezium

// dohle restore-records: writes the records that a replica saved before a truncation to a topic.
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <client/admin.h>
#include <client/producer.h>
#include <fmt/core.h>
#include <records/reader.h>
#include <runtime/live/system.h>
#include <tiering/remote_segment.h>

#include "cli/tool.h"
#include "storage/saved_records.h"
#include "tools.h"

namespace dohle::app {
namespace {

constexpr int kExitNeedsAttention = 2;  // all records were written

OptionParser restore_records_parser() {
  return {
      "Describes a .truncated file from a log directory, and with --execute appends its records to a topic, with their "
      "keys, headers and timestamps. Records of aborted transactions are left out. Each replica that truncated has "
      "such a file: of files that start at the same offset, restore only the one with the most records.",
      {{"file", Takes::kText, "path", "REQUIRED: The file that the broker's log names."},
       {"execute", Takes::kNothing, "", "Write the records, and rename the file to .truncated-restored."},
       {"bootstrap-server", Takes::kText, "host:port,...", "REQUIRED with --execute: The brokers to connect to."},
       {"topic", Takes::kText, "name",
        "REQUIRED with --execute: The topic to write to. In the original topic the records follow those written "
        "since, so in a compacted one they replace newer values."},
       {"partition", Takes::kInt, "number", "The partition to write to. (default: the original one)"},
       {"open-transactions", Takes::kText, "include|skip",
        "What to do with records of transactions that had not ended on this replica. Required if there are any."},
       {"skip-damaged", Takes::kNothing, "",
        "Restore the intact records of a file with damaged batches. Look for another replica's file first."},
       {"internal-records", Takes::kNothing, "",
        "Copy the binary records of an internal topic, such as __consumer_offsets, to --topic for inspection."},
       {"command-config", Takes::kText, "file", "Properties file with the producer's connection settings."}}};
}

void describe_saved(const SavedRecords& saved) {
  const storage::TruncatedHeader& header = saved.header();
  fmt::print("Offsets {} to {} of {}-{}; {}.\n", header.first.value(), saved.end().prev().value(),
             header.partition.topic, header.partition.partition,
             header.high_watermark == kNoOffset
                 ? "this is from the file's name, because its first line is damaged"
                 : fmt::format("the replica's high watermark was {}", header.high_watermark.value()));
  for (const storage::OffsetSpan& span : saved.damaged()) {
    fmt::print("Offsets {} to {} are damaged.\n", span.first.value(), span.end.prev().value());
  }
  if (saved.end() < header.end) {
    fmt::print("Offsets {} to {} were not saved.\n", saved.end().value(), header.end.prev().value());
  }
  fmt::print("Records: {} to restore, {} of aborted transactions, {} of open transactions.\n", saved.counts().complete,
             saved.counts().aborted, saved.counts().open);
}

class Restore {
 public:
  Restore(SavedRecords& saved, TopicPartition target, bool with_open)
      : saved_(saved), target_(std::move(target)), with_open_(with_open) {}

  runtime::Task<int> run(client::Cluster& cluster, client::ProducerConfig config) {
    client::Producer producer(cluster, std::move(config));
    const Result<> read = co_await send_all(producer);
    co_await producer.close();
    if (!read) note_failure(read.error().message);
    const std::int64_t expected = saved_.counts().complete + (with_open_ ? saved_.counts().open : 0);
    if (written_ == expected) {
      fmt::print("Restored {} records to {}-{}.\n", written_, target_.topic, target_.partition);
      co_return co_await check_transactions(cluster);
    }
    co_return exit_with(fmt::format("Only {} of {} records were written, and another attempt writes them again: {}",
                                    written_, expected, failure_.value_or("the file has changed")));
  }

 private:
  // The truncation may have removed the marker of a transaction whose first records are still in the partition.
  runtime::Task<int> check_transactions(client::Cluster& cluster) {
    if (!saved_.may_have_markers()) co_return 0;
    const TopicPartition source = saved_.header().partition;
    client::Admin admin(cluster);
    std::map<TopicPartition, std::int64_t> query{{source, client::kLatestTimestamp}};
    const auto stable = co_await admin.list_offsets(std::move(query), client::IsolationLevel::kReadCommitted);
    const auto& found = stable.at(source);
    if (found && found->offset >= saved_.header().first.value()) co_return 0;
    if (found) {
      fmt::print(stderr,
                 "A transaction that began at offset {} of {}-{} is still open, and read_committed consumers stop "
                 "there. Its marker was probably truncated; see docs/RUNBOOKS.md.\n",
                 found->offset, source.topic, source.partition);
    } else {
      fmt::print(stderr, "It is unknown whether a transaction has lost its marker: {}\n", found.error().message);
    }
    co_return kExitNeedsAttention;
  }

  runtime::Task<Result<>> send_all(client::Producer& producer) {
    while (!failure_) {
      DOHLE_CO_ASSIGN(const auto batch, saved_.next(with_open_));
      if (!batch) break;
      records::RecordReader reader(*batch);
      while (!failure_) {
        DOHLE_CO_ASSIGN(const bool has_record, reader.next());
        if (!has_record) break;
        if (reader.record().offset >= saved_.first_truncated()) co_await send(producer, reader.record());
      }
    }
    co_return Result<>{};
  }

  runtime::Task<void> send(client::Producer& producer, const records::RecordView& record) {
    std::vector<records::Header> headers;
    for (const records::Header& header : record.headers) headers.push_back(header);
    client::ProducerRecord out{.topic = target_.topic,
                               .partition = target_.partition,
                               .key = record.key,
                               .value = record.value,
                               .headers = headers};
    if (record.timestamp_ms >= 0) out.timestamp_ms = record.timestamp_ms;
    const auto taken = co_await producer.send(out, [this](const client::Answer<client::RecordMetadata>& result) {
      if (!result) return note_failure(result.error().message);
      ++written_;
    });
    if (!taken) note_failure(taken.error().message);
  }

  void note_failure(const std::string& message) {
    if (!failure_) failure_ = message;
  }

  SavedRecords& saved_;
  const TopicPartition target_;
  const bool with_open_;
  std::int64_t written_ = 0;
  std::optional<std::string> failure_;
};

Checked<int> restore_saved(const ParsedOptions& options, SavedRecords& saved) {
  DOHLE_TRY(require(options, {"bootstrap-server", "topic"}));
  const std::string& source = saved.header().partition.topic;
  if ((is_internal_topic(source) || source == tiering::kMetadataTopic) && !options.has("internal-records")) {
    return complain(
        fmt::format("The file has the broker's own records of {}, which applications cannot read. Delete it, or add "
                    "--internal-records to copy them for inspection.",
                    source));
  }
  if (!saved.damaged().empty() && !options.has("skip-damaged")) {
    return complain("Some records are damaged. Use another replica's file, or add --skip-damaged to restore the rest.");
  }
  const std::string open = options.text("open-transactions", saved.counts().open > 0 ? "" : "skip");
  if (open != "include" && open != "skip") {
    return complain("Choose --open-transactions include or skip: the file does not show whether they committed.");
  }
  DOHLE_ASSIGN(auto properties, admin_properties(options));
  properties.insert_or_assign("acks", "all");
  properties.insert_or_assign("enable.idempotence", "true");
  // The topic's limit decides, and compression keeps records within it that were only accepted compressed.
  properties.try_emplace("max.request.size", "104857600");
  properties.try_emplace("buffer.memory", "134217728");
  properties.try_emplace("compression.type", "zstd");
  DOHLE_ASSIGN(auto config, client::ProducerConfig::from(properties));
  const auto partition = static_cast<std::int32_t>(options.number("partition", saved.header().partition.partition));
  Restore restore(saved, {options.text("topic", ""), partition}, open == "include");
  return with_cluster(properties, [&](Session session) { return restore.run(session.cluster, config); });
}

}  // namespace

int run_restore_records(const Arguments& arguments) {
  return run_dohle_tool(restore_records_parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_TRY(require(options, {"file"}));
    const std::string path = options.text("file", "");
    const auto files = runtime::make_system_files();
    auto saved = SavedRecords::open(*files, path);
    if (!saved) return complain(fmt::format("Cannot read {}: {}", path, saved.error().message));
    describe_saved(*saved);
    if (!options.has("execute")) return 0;
    const auto suffix = storage::truncated_suffix(path);
    if (suffix == storage::kRestoredSuffix) return complain("This file was restored. To repeat that, rename it first.");
    DOHLE_ASSIGN(const int status, restore_saved(options, *saved));
    if ((status != 0 && status != kExitNeedsAttention) || !suffix) return status;
    const std::string restored = path.substr(0, path.size() - suffix->size()).append(storage::kRestoredSuffix);
    if (const auto renamed = files->rename(path, restored); !renamed) {
      fmt::print(stderr, "Delete {} to end the alert; it cannot be renamed: {}\n", path, renamed.error().message);
    }
    return status;
  });
}

}  // namespace dohle::app

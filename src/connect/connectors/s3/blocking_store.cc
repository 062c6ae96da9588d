#include "connectors/s3/blocking_store.h"

#include <vector>

#include <runtime/live/io_threads.h>

#include "connectors/s3/bucket_settings.h"

namespace dohle::connect {
namespace {

constexpr const char* kTopicIdMetadata = "kafka-topic-id";

runtime::Task<void> run_and_signal(runtime::Task<void> call, bool& has_ended) {
  co_await std::move(call);
  has_ended = true;
}

}  // namespace

void BlockingStore::run(runtime::Task<void> call) {
  bool has_ended = false;
  guest_.run([&] { runtime::spawn(run_and_signal(std::move(call), has_ended)); });
  guest_.work_until([&] { return has_ended; }, std::nullopt);
}

Result<> BlockingStore::check_bucket() { return s3_ == nullptr ? Result<>() : wait(s3_->check_bucket()); }

Result<objects::WriteReceipt> BlockingStore::put(const std::string& key, std::string_view bytes,
                                                 const objects::WriteCondition& condition,
                                                 const std::string& topic_id) {
  if (s3_ == nullptr) return wait(store_->put(key, bytes, condition));
  return wait(s3_->put_with_metadata(key, bytes, condition, {{kTopicIdMetadata, topic_id}}));
}

runtime::Task<Result<std::unique_ptr<objects::Upload>>> BlockingStore::begin_upload(const std::string& key,
                                                                                    const std::string& topic_id) {
  if (s3_ == nullptr) return store_->begin_upload(key);
  return s3_->begin_upload_with_metadata(key, {{kTopicIdMetadata, topic_id}});
}

Result<std::string> BlockingStore::read_topic_id(const std::string& key) {
  return s3_ == nullptr ? std::string() : wait(s3_->read_metadata(key, kTopicIdMetadata));
}

Result<> BlockingStore::put_tags(const std::string& key, const PropertyMap& tags) {
  if (s3_ == nullptr) return fail(Errc::kUnsupported, "the store has no tags");
  return wait(s3_->put_tags(key, {tags.begin(), tags.end()}));
}

void BlockingStore::cancel() {
  guest_.shard().executor().post([this] { store_->cancel(); });
}

Result<std::unique_ptr<BlockingStore>> open_s3_store(const Config& config, runtime::FileSystem& files,
                                                     const runtime::Clock& clock) {
  DOHLE_ASSIGN(objects::S3Options options, s3_options(config));
  std::vector<std::unique_ptr<runtime::IoThread>> threads;
  threads.push_back(runtime::make_live_io_thread("dohle-s3"));
  DOHLE_ASSIGN(auto store, objects::make_s3_store(std::move(options), std::move(threads), files, clock));
  objects::S3Store* const s3 = store.get();
  return std::make_unique<BlockingStore>(std::move(store), s3);
}

}  // namespace dohle::connect

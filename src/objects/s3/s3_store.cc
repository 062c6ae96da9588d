#include <objects/s3_store.h>

#include <chrono>
#include <deque>
#include <utility>

#include <base/check.h>
#include <base/crc32c.h>
#include <fmt/format.h>
#include <runtime/live/program.h>
#include <security/http_client_factory.h>

#include "s3/s3_client.h"
#include "store_rules.h"

namespace dohle::objects {
namespace {

using runtime::Task;

// A Program responds with one line, so the shell joins those of the command.
Result<std::string> run_credential_process(const std::string& command, S3Context& context) {
  constexpr const char* kScript =
      R"(read -r _; out=$(eval "$0" </dev/null) || exit; printf %s "$out" | tr -d '\n'; echo)";
  DOHLE_ASSIGN(const auto program, runtime::Program::start({.command = {"/bin/sh", "-c", kScript, command},
                                                            .longest_answer = std::size_t{64} << 10U,
                                                            .time_to_end = std::chrono::seconds(1)}));
  const runtime::MonotonicTime deadline = context.clock.now() + std::chrono::minutes(1);
  return program->ask("", [&] { return !context.cancellation.is_cancelled() && context.clock.now() < deadline; });
}

class LiveS3Store final : public S3Store {
 public:
  LiveS3Store(S3Options options, BucketAddress address, runtime::FileSystem& files, const runtime::Clock& clock)
      : sources_{options.environment, files, clock, address.region},
        context_{
            std::move(options), std::move(address), clock,
            CredentialsCache([this] { return fetch_credentials(context_.options.credentials, sources_); }, clock)} {
    sources_.run_command = [this](const std::string& command) { return run_credential_process(command, context_); };
  }

  Result<> open(std::vector<std::unique_ptr<runtime::IoThread>> threads) {
    const security::HttpClientFactory factory(context_.options.http, sources_.files);
    const bool is_https = context_.address.server.is_https;
    DOHLE_ASSIGN(sources_.send_to_sts, add_connection(factory.make(is_https)));
    DOHLE_ASSIGN(sources_.send_locally, add_connection(security::HttpClientFactory::make_for_instance_metadata()));
    for (auto& thread : threads) {
      DOHLE_ASSIGN(HttpSend send, add_connection(factory.make(is_https)));
      idle_.push_back(workers_.size());
      workers_.push_back({S3Client(context_, std::move(send)), std::move(thread)});
    }
    return {};
  }

  Task<Result<WriteReceipt>> put(std::string key, std::string_view bytes, WriteCondition condition) override {
    return put_with_metadata(std::move(key), bytes, std::move(condition), {});
  }
  Task<Result<WriteReceipt>> put_with_metadata(std::string key, std::string_view bytes, WriteCondition condition,
                                               ObjectMetadata metadata) override {
    return call<WriteReceipt>([key = std::move(key), bytes, condition = std::move(condition),
                               metadata = std::move(metadata)](S3Client& client) -> Result<WriteReceipt> {
      DOHLE_ASSIGN(std::string etag, client.put(key, bytes, condition, metadata));
      return WriteReceipt{bytes.size(), crc32c(as_bytes(bytes)), std::move(etag)};
    });
  }
  Task<Result<std::unique_ptr<Upload>>> begin_upload(std::string key) override {
    return begin_upload_with_metadata(std::move(key), {});
  }
  Task<Result<std::unique_ptr<Upload>>> begin_upload_with_metadata(std::string key, ObjectMetadata metadata) override;
  Task<Result<std::string>> read_metadata(std::string key, std::string name) override {
    return call<std::string>(
        [key = std::move(key), name = std::move(name)](S3Client& client) { return client.read_metadata(key, name); });
  }
  Task<Result<std::string>> get(std::string key, ByteRange range) override {
    return call<std::string>([key = std::move(key), range](S3Client& client) { return client.get(key, range); });
  }
  Task<Result<ObjectInfo>> head(std::string key) override {
    return call<ObjectInfo>([key = std::move(key)](S3Client& client) { return client.head(key); });
  }
  Task<Result<ListPage>> list(ListRequest request) override {
    return call<ListPage>([request = std::move(request)](S3Client& client) { return client.list(request); });
  }
  Task<Result<>> remove(std::string key) override {
    return call<void>([key = std::move(key)](S3Client& client) { return client.remove(key); });
  }
  Task<Result<>> check_bucket() override {
    return call<void>([](S3Client& client) { return client.check_bucket(); });
  }
  Task<Result<>> put_tags(std::string key, std::map<std::string, std::string> tags) override {
    return call<void>(
        [key = std::move(key), tags = std::move(tags)](S3Client& client) { return client.put_tags(key, tags); });
  }

  void cancel() override {
    context_.cancellation.cancel();
    for (const auto& connection : connections_) connection->cancel();
  }

  [[nodiscard]] std::string location() const override { return "s3://" + context_.options.bucket; }

  // Runs `work` on the next idle thread. The call ends only after the work has, so the work may use the caller's data.
  template <typename T>
  Task<Result<T>> call(std::function<Result<T>(S3Client&)> work) {
    runtime::Promise<std::size_t> turn;
    auto future = turn.future();
    waiting_.push_back(std::move(turn));
    hand_out_workers();
    const std::size_t index = co_await future;
    Worker& worker = workers_[index];
    auto bound = [&work, &worker] { return work(worker.client); };
    Result<T> result = co_await runtime::run_on(*worker.thread, bound);
    idle_.push_back(index);
    hand_out_workers();
    co_return result;
  }

 private:
  struct Worker {
    S3Client client;
    std::unique_ptr<runtime::IoThread> thread;
  };

  Result<HttpSend> add_connection(Result<std::unique_ptr<http::Client>> connection) {
    if (!connection) return fail(connection.error());
    http::Client* const client = connections_.emplace_back(std::move(*connection)).get();
    return HttpSend([client](const http::ClientRequest& request) { return client->send(request); });
  }

  // The most recently used one first, whose connection is still open.
  void hand_out_workers() {
    for (; !idle_.empty() && !waiting_.empty(); waiting_.pop_front(), idle_.pop_back())
      waiting_.front().set(idle_.back());
  }

  CredentialsContext sources_;
  S3Context context_;
  std::vector<std::unique_ptr<http::Client>> connections_;
  std::vector<std::size_t> idle_;
  std::deque<runtime::Promise<std::size_t>> waiting_;
  std::vector<Worker> workers_;  // last: their threads use the other members
};

class S3Upload final : public Upload {
 public:
  S3Upload(LiveS3Store& store, MultipartUpload upload) : store_(store), upload_(std::move(upload)) {}

  Task<Result<>> append(std::string_view part) override {
    return store_.call<void>([this, part](S3Client& client) { return add_part(client, part); });
  }

  Task<Result<WriteReceipt>> complete(WriteCondition condition) override {
    return store_.call<WriteReceipt>(
        [this, condition = std::move(condition)](S3Client& client) -> Result<WriteReceipt> {
          if (upload_.etags.empty()) DOHLE_TRY(add_part(client, ""));  // S3 needs at least one
          WriteReceipt out = parts_.receipt();
          DOHLE_ASSIGN(out.etag, client.complete(upload_, condition));
          return out;
        });
  }

  Task<void> abort() override {
    auto work = [this](S3Client& client) { return client.abort(upload_); };
    static_cast<void>(co_await store_.call<void>(work));
  }

 private:
  Result<> add_part(S3Client& client, std::string_view part) {
    DOHLE_TRY(parts_.check_next());
    DOHLE_ASSIGN(std::string etag, client.put_part(upload_, part));
    upload_.etags.push_back(std::move(etag));
    parts_.add(part.size(), crc32c(as_bytes(part), parts_.receipt().crc32c));
    return {};
  }

  LiveS3Store& store_;
  MultipartUpload upload_;
  PartLedger parts_;
};

Task<Result<std::unique_ptr<Upload>>> LiveS3Store::begin_upload_with_metadata(std::string key,
                                                                              ObjectMetadata metadata) {
  auto work = [&key, &metadata](S3Client& client) { return client.begin_upload(key, metadata); };
  DOHLE_CO_ASSIGN(MultipartUpload upload, co_await call<MultipartUpload>(work));
  co_return std::make_unique<S3Upload>(*this, std::move(upload));
}

}  // namespace

Result<std::unique_ptr<S3Store>> make_s3_store(S3Options options,
                                               std::vector<std::unique_ptr<runtime::IoThread>> threads,
                                               runtime::FileSystem& files, const runtime::Clock& clock) {
  constexpr std::size_t kAes256KeyBytes = 32;
  DOHLE_CHECK(!threads.empty());
  if (!options.customer_key.empty() && options.customer_key.size() != kAes256KeyBytes) {
    return fail(Errc::kInvalidConfig, "the customer's key for server-side encryption must have 256 bits");
  }
  DOHLE_ASSIGN(BucketAddress address, bucket_address(options, files));
  auto store = std::make_unique<LiveS3Store>(std::move(options), std::move(address), files, clock);
  DOHLE_TRY(store->open(std::move(threads)));
  return store;
}

}  // namespace dohle::objects

// A pool of workers on a share group: more threads than partitions take jobs from one topic. Each job is locked for one
// worker. A job that is not accepted, because its worker died or released it, is delivered again.
//
// A new share group starts at the end of its topics. To start at the beginning:
//   kafka-configs.sh --bootstrap-server localhost:9092 --alter --group pool --add-config
//   share.auto.offset.reset=earliest
#include <atomic>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include <dohle/share_consumer.h>

namespace {

std::atomic<long> jobs_left;

dohle::AcknowledgeType run_job(const dohle::ConsumerRecord& job) {
  if (job.value.empty()) return dohle::AcknowledgeType::kReject;  // it can never succeed
  // Stands for a temporary failure.
  if (job.value.text() == "flaky" && job.delivery_count == 1) return dohle::AcknowledgeType::kRelease;
  std::printf("%s is done, in attempt %d\n", job.value.str().c_str(), job.delivery_count);
  --jobs_left;
  return dohle::AcknowledgeType::kAccept;
}

dohle::Result<> work(const char* servers) {
  // One job at a time, so that no job waits for a busy worker.
  auto consumer = dohle::ShareConsumer::open({{"bootstrap.servers", servers},
                                              {"group.id", "pool"},
                                              {"share.acknowledgement.mode", "explicit"},
                                              {"share.acquire.mode", "record_limit"},
                                              {"max.poll.records", "1"}});
  if (!consumer) return consumer.error();
  if (auto subscribed = consumer->subscribe({"jobs"}); !subscribed) return subscribed;
  while (jobs_left > 0) {
    const auto jobs = consumer->poll(std::chrono::milliseconds(200)).get();
    if (!jobs) return jobs.error();
    for (const auto& job : *jobs) {
      if (auto acknowledged = consumer->acknowledge(job, run_job(job)); !acknowledged) return acknowledged;
    }
  }
  return consumer->close().get();  // sends the last acknowledgements
}

}  // namespace

int main(int argc, char** argv) {
  const char* servers = argc > 1 ? argv[1] : "localhost:9092";
  jobs_left = argc > 2 ? std::stol(argv[2]) : 10;
  std::vector<std::thread> workers;
  workers.reserve(4);
  for (int i = 0; i < 4; ++i) {
    workers.emplace_back([servers] {
      if (const auto ended = work(servers); !ended) std::fprintf(stderr, "%s\n", ended.error().message.c_str());
    });
  }
  for (std::thread& worker : workers) worker.join();
  return jobs_left > 0 ? 1 : 0;
}

// Reads orders as a member of the group "shop", until there have been as many as asked for. Start it several times: the
// members share the partitions. The records that it has read are committed now and then, and at the end.
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include <dohle/consumer.h>

int main(int argc, char** argv) {
  const char* servers = argc > 1 ? argv[1] : "localhost:9092";
  long wanted = argc > 2 ? std::atol(argv[2]) : 10;
  auto consumer =
      dohle::Consumer::open({{"bootstrap.servers", servers}, {"group.id", "shop"}, {"auto.offset.reset", "earliest"}});
  if (!consumer) return std::fprintf(stderr, "%s\n", consumer.error().message.c_str()), 1;
  if (const auto joined = consumer->subscribe({"orders"}); !joined) return 1;

  while (wanted > 0) {
    const auto records = consumer->poll(std::chrono::seconds(1)).get();
    if (!records) return std::fprintf(stderr, "%s\n", records.error().message.c_str()), 1;
    for (const auto& record : *records) {
      std::printf("%s wants %s\n", record.key.str().c_str(), record.value.str().c_str());
      --wanted;
    }
  }
}

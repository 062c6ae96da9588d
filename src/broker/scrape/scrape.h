// A scrape: everything a node tells, gathered from all its shards. On shard 0.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <metadata/controller.h>
#include <protocol/health_report.h>
#include <raft/driver.h>
#include <runtime/kernel_counters.h>
#include <runtime/process_usage.h>
#include <runtime/shard_traffic.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <storage/log_manager.h>
#include <transport/server.h>

#include "dispatch/service_table.h"
#include "metrics/samples.h"
#include "scrape/election_counts.h"
#include "scrape/lag_memory.h"
#include "shard/broker.h"

namespace dohle::broker {

// All of it outlives the scrape.
struct ScrapeSources {
  runtime::Shards& shards;
  Broker& broker;
  ServiceTable& services;
  const raft::RaftNode& raft;
  std::function<const metadata::Controller*()> controller;  // returns null without that role
  const ElectionCounts& elections;
  storage::LogManager& logs;
  transport::Server& server;
  std::function<runtime::Task<std::vector<protocol::HealthProblem>>()> health;
  std::uint64_t memory_bytes = 0;
  std::uint64_t buffer_bytes = 0;
  std::function<runtime::ProcessUsage()> process_usage;  // empty: nothing is told of it
  std::function<runtime::ShardTraffic()> shard_traffic;  // may be empty
  std::function<std::size_t()> shard_threads;            // may be empty
  std::function<runtime::KernelCounters()> kernel_counters;  // may be empty
  prometheus::Naming naming = prometheus::Naming::kNone;
  std::string version;                                   // of the program
  // From one scrape to the next; only one runs at a time.
  std::shared_ptr<std::vector<LagMemory>> lags = std::make_shared<std::vector<LagMemory>>();
  std::shared_ptr<CounterRates> rates = std::make_shared<CounterRates>(shards.at(0).clock().now().ms());
};

[[nodiscard]] runtime::Task<Samples> scrape(const ScrapeSources& sources);

}  // namespace dohle::broker

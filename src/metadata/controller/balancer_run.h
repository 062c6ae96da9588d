// The balancer during one term of the active controller: the I/O around placement::Balancer. It observes the image and
// the brokers' disks, decides on the planner's thread, and checks each decision against the newest state before it
// writes it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <controller/core/record_list.h>
#include <metadata/controller.h>
#include <placement/balancer.h>
#include <runtime/sync.h>

namespace dohle::metadata {

class Controller::BalancerRun {
 public:
  BalancerRun(Controller& controller, Term& term);

  // Until the term ends. `term` owns this object.
  [[nodiscard]] runtime::Task<void> run(runtime::Gate::Pass pass, std::shared_ptr<Term> term);
  // The JSON of a status that reflects the current settings; its state is unknown if none is ready in time. The caller
  // keeps the term alive.
  [[nodiscard]] runtime::Task<std::string> status();
  // Null if the last observation is too old to be of use.
  [[nodiscard]] const placement::Totals* totals() const;

 private:
  struct Look {
    placement::Decision decision;
    std::string status;
  };

  [[nodiscard]] placement::Settings current_settings() const;
  [[nodiscard]] bool has_recent_status() const;
  [[nodiscard]] bool is_due();
  [[nodiscard]] runtime::Task<Look> look();
  [[nodiscard]] runtime::Task<void> carry_out(const placement::Decision& decision);
  [[nodiscard]] runtime::Task<void> move_between_disks(const std::vector<placement::DiskMove>& moves);
  [[nodiscard]] ApiError add_edits(const std::vector<placement::ConfigEdit>& edits, RecordList& out) const;
  void add_reassignments(const placement::Decision& decision, RecordList& out);
  void add_elections(const std::vector<TopicPartition>& partitions, RecordList& out);

  Controller& controller_;
  Term& term_;
  std::unique_ptr<placement::Balancer> balancer_ = std::make_unique<placement::Balancer>();
  std::map<TopicPartition, std::string> failures_;
  std::optional<std::int64_t> took_over_at_ms_;  // see placement::Observation

  // Of the last observation.
  placement::Settings settings_;
  std::map<std::int32_t, BrokerRef> brokers_;
  runtime::MonotonicTime looked_at_;
  runtime::Duration rest_;  // the least time between two observations
  bool is_busy_ = false;
  std::optional<placement::Totals> totals_;
  std::string status_;

  runtime::MonotonicTime checked_at_;  // when the interval last began
  bool is_first_check_ = true;
  bool is_asked_ = false;
  // Stopping `pause_` ends the wait between two checks. `looked_` is stopped after each observation.
  std::shared_ptr<runtime::StopSource> pause_ = std::make_shared<runtime::StopSource>();
  std::shared_ptr<runtime::StopSource> looked_ = std::make_shared<runtime::StopSource>();
};

}  // namespace dohle::metadata

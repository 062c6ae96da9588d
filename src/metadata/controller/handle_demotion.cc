// Controller: the brokers' delay reports, and what follows from a demotion.
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/log.h>
#include <controller/controller_state.h>
#include <metadata/early_ack_field.h>
#include <metadata/node_health.h>
#include <protocol/metadata_records.h>

namespace dohle::metadata {
namespace {

// Also forgets the requests that have been met or have expired.
std::vector<TopicIdPartition> offers_to_request(RequestedOffers& requested, const MetadataImage& image,
                                                std::int32_t broker, runtime::MonotonicTime now) {
  std::erase_if(requested, [&](const auto& entry) {
    const PartitionRegistration* partition = image.topics().find(entry.first);
    return partition == nullptr || partition->has_preferred_leader() || now > entry.second.value_or(now);
  });
  std::vector<TopicIdPartition> partitions;
  for (auto& [id, deadline] : requested) {
    if (image.topics().find(id)->leader != broker || partitions.size() == DelayReport::kMaxOffers) continue;
    if (!deadline) deadline = now + kMaxOfferWait;
    partitions.push_back(id);
  }
  return partitions;
}

}  // namespace

// The response does not wait for a commit, so it also arrives while the metadata log is slow.
protocol::BrokerHeartbeatResponse Controller::take_delay_report(std::int32_t broker, DelayReport report) {
  if (term_ == nullptr) return {.error_code = number(protocol::ErrorCode::kNotController)};
  if (const ApiError error = term_->view().check_broker_epoch(broker, report.broker_epoch); error.failed()) {
    return {.error_code = error.number()};
  }
  const runtime::MonotonicTime now = shard_.clock().now();
  DemotionPolicy& policy = term_->demotion;
  const Demotions before = policy.verdicts().demotions;
  const EarlyAckTopics list = std::exchange(report.early_ack_topics, {});
  std::vector<TopicIdPartition> offers = std::exchange(report.offers, {});
  policy.on_report(broker, std::move(report), term_->image->cluster(), now);
  // A node that is also a broker logs the verdicts when it receives them.
  if (term_->image->cluster().broker(config_.node_id) == nullptr) log_demotions(before, policy.verdicts().demotions);
  DemotionVerdicts verdicts = policy.verdicts();
  verdicts.requested_offers = offers_to_request(term_->requested_offers, *term_->image, broker, now);
  protocol::BrokerHeartbeatResponse response;
  add_demotion_verdicts(response.unknown_tags, verdicts);

  const BrokerRegistration& registration = *term_->image->cluster().broker(broker);
  if (list.version < registration.early_ack_topics.version) offers.clear();
  if (list.version > registration.early_ack_topics.version) {
    protocol::BrokerRegistrationChangeRecord change{.broker_id = broker, .broker_epoch = registration.epoch};
    add_early_ack_topics(change.unknown_tags, list);
    RecordList records;
    records.add(change, 0);
    if (!append(std::move(records))) return response;
  }
  std::vector<std::int32_t> due = policy.take_due_handovers(now);
  const bool wants_offers = !verdicts.requested_offers.empty() || verdicts.demotions.contains(broker);
  if (wants_offers && !offers.empty() && std::ranges::count(due, broker) == 0) due.push_back(broker);
  RecordList records;
  for (const std::int32_t id : due) {
    const Election election = verdicts.demotions.contains(id) ? Election::kHandover : Election::kPreferred;
    const std::span<const TopicIdPartition> offered(offers.data(), id == broker ? offers.size() : 0);
    managers_->partitions.move_leaderships_from(term_->view(), id, offered, election, records);
  }
  static_cast<void>(append(std::move(records)));
  return response;
}

void Controller::add_demotions(std::vector<protocol::HealthReport>& reports) const {
  if (term_ == nullptr) return;
  for (const auto& [id, demotion] : term_->demotion.verdicts().demotions) {
    auto report = std::ranges::find(reports, id, &protocol::HealthReport::node_id);
    if (report == reports.end()) report = reports.insert(report, {.node_id = id});
    report->problems.insert(report->problems.begin(), demotion_problem(demotion));
  }
}

}  // namespace dohle::metadata

#include "delivered_records.h"

#include <algorithm>
#include <span>
#include <utility>

namespace dohle::client {

void DeliveredRecords::begin_poll() {
  records_ = std::make_shared<ConsumerRecords>();
  states_.clear();
  accept_limit_ = SIZE_MAX;
  runs_.clear();
}

void DeliveredRecords::discard_payloads() {
  const auto complete = std::exchange(records_, std::make_shared<ConsumerRecords>());
  for (ConsumerRecord record : *complete) {
    record.key = record.value = std::nullopt;
    record.headers = {};
    records_->add(record);
  }
}

void DeliveredRecords::add_run(Run run) {
  run.begin = states_.size();
  run.end = records_->size();
  states_.resize(run.end);
  runs_.push_back(std::move(run));
}

Answer<> DeliveredRecords::add(AcquiredRecords& acquired, std::size_t max_records) {
  Run run{.source = acquired.source(), .skipped = {}};
  Answer<> taken = acquired.take(max_records, *records_, run.skipped);
  add_run(std::move(run));
  return taken;
}

bool DeliveredRecords::renewals_complete() const {
  return std::ranges::all_of(renewals_, [](const Renewal& each) { return each.acknowledgements->result.has_value(); });
}

void DeliveredRecords::add_renewed() {
  for (const Renewal& renewal : std::exchange(renewals_, {})) {
    if (!*renewal.acknowledgements->result) continue;
    // A broker confirms any acknowledgement of a record that another member has finished since the lock expired.
    if (lock_has_expired(renewal.lock, renewal.acknowledgements->source.lock.requested_at)) continue;
    for (const std::size_t index : renewal.indexes) records_->add((*renewal.records)[index]);
    add_run({.source = renewal.acknowledgements->source, .skipped = {}});
  }
}

std::optional<std::size_t> DeliveredRecords::find(const Run& run, std::string_view topic, std::int32_t partition,
                                                  std::int64_t offset) const {
  if (run.source.partition.partition != partition || run.source.partition.topic != topic) return std::nullopt;
  const auto begin = records_->begin() + static_cast<std::ptrdiff_t>(run.begin);
  const auto end = records_->begin() + static_cast<std::ptrdiff_t>(run.end);
  const auto found = std::ranges::lower_bound(begin, end, offset, {}, &ConsumerRecord::offset);
  if (found == end || found->offset != offset) return std::nullopt;
  return static_cast<std::size_t>(found - records_->begin());
}

bool DeliveredRecords::acknowledge(std::string_view topic, std::int32_t partition, std::int64_t offset,
                                   AcknowledgeType type) {
  bool found = false;
  // After a leader change, the old and the new leader can both have delivered the record.
  for (const Run& run : runs_) {
    const auto index = find(run, topic, partition, offset);
    if (!index || states_[*index].taken) continue;
    states_[*index].type = type;
    found = true;
  }
  return found;
}

void DeliveredRecords::accept_remaining() {
  for (State& state : std::span(states_).first(std::min(accept_limit_, states_.size()))) {
    state.type = state.type.value_or(AcknowledgeType::kAccept);
  }
}

void DeliveredRecords::release_remaining() {
  for (State& state : states_) state.type = state.type.value_or(AcknowledgeType::kRelease);
}

void DeliveredRecords::cancel_renewals() {
  for (State& state : states_) {
    if (state.type == AcknowledgeType::kRenew) state.type.reset();
  }
  renewals_.clear();
}

bool DeliveredRecords::all_acknowledged() const {
  return std::ranges::all_of(states_, [](const State& state) { return state.type.has_value(); });
}

AcknowledgementList DeliveredRecords::take_acknowledgements() {
  AcknowledgementList out;
  for (Run& run : runs_) {
    auto taken = std::make_shared<Acknowledgements>();
    auto& ranges = taken->ranges = std::exchange(run.skipped, {});
    std::vector<std::size_t> renewed;
    for (std::size_t i = run.begin; i < run.end; ++i) {
      State& state = states_[i];
      if (!state.type || std::exchange(state.taken, true)) continue;
      const std::int64_t offset = (*records_)[i].offset;
      taken->offsets.push_back(offset);
      if (state.type == AcknowledgeType::kRenew) renewed.push_back(i);
      if (!ranges.empty() && ranges.back().type == state.type && ranges.back().last_offset + 1 == offset) {
        ranges.back().last_offset = offset;
      } else {
        ranges.push_back({offset, offset, *state.type});
      }
    }
    if (ranges.empty()) continue;
    taken->source = run.source;
    if (!renewed.empty()) renewals_.push_back({taken, run.source.lock, records_, std::move(renewed)});
    out.push_back(std::move(taken));
  }
  return out;
}

std::optional<AcquisitionLock> DeliveredRecords::lock_of(const ConsumerRecord& record) const {
  for (const Run& run : runs_) {
    const auto index = find(run, record.topic, record.partition, record.offset);
    if (index && &(*records_)[*index] == &record) return run.source.lock;
  }
  return std::nullopt;
}

}  // namespace dohle::client

#include <tiering/store_sample.h>

#include <algorithm>
#include <utility>

namespace dohle::tiering {

void StoreSample::add(const TopicIdPartition& id, const RemotePartition& partition, BrokerId leader) {
  const auto uploader_of = [leader](const RemoteSegment& each) {
    return each.uploader == kNoBroker ? leader : each.uploader;
  };
  const auto is_eligible = [&](const RemoteSegment& each) {
    return each.state == SegmentState::kCopyFinished && uploader_of(each) != excluded_;
  };
  const RemotePartition::Segments& segments = partition.segments();
  const auto newest = std::find_if(segments.rbegin(), segments.rend(), is_eligible);
  if (newest == segments.rend()) return;
  const auto position = std::ranges::find_if(
      entries_, [&](const Entry& each) { return each.segments.front().max_timestamp < newest->max_timestamp; });
  if (position == entries_.end() && is_full()) return;

  const BrokerId uploader = uploader_of(*newest);
  Entry entry{.partition = id, .topic = partition.topic(), .uploader = uploader, .segments = {*newest}};
  const auto oldest = std::ranges::find_if(segments, is_eligible);
  if (oldest->id != newest->id) entry.segments.push_back(*oldest);
  entries_.insert(position, std::move(entry));

  int of_uploader = 0;
  for (auto each = entries_.begin(); each != entries_.end(); ++each) {
    if (each->uploader == uploader) ++of_uploader;
    if (of_uploader > kMaxPartitionsPerUploader) {
      entries_.erase(each);
      break;
    }
  }
  if (entries_.size() > kMaxPartitions) entries_.pop_back();
}

}  // namespace dohle::tiering

#include <raft/voter_set.h>

#include <base/check.h>
#include <base/reader.h>
#include <protocol/messages/voters_record.h>

#include "core/control_records.h"

namespace dohle::raft {

VoterSet::VoterSet(std::vector<Voter> voters) {
  for (Voter& voter : voters) {
    const std::int32_t id = voter.key.id;
    DOHLE_CHECK(voters_.emplace(id, std::move(voter)).second);
  }
}

bool VoterSet::is_voter(const ReplicaKey& key) const {
  const Voter* voter = find(key.id);
  return voter != nullptr && voter->key.matches(key);
}

bool VoterSet::needs_update(const Voter& voter) const {
  const Voter* known = find(voter.key.id);
  return known != nullptr && is_voter(voter.key) && *known != voter;
}

VoterSet VoterSet::with(Voter voter) const {
  VoterSet out = *this;
  const std::int32_t id = voter.key.id;
  out.voters_.insert_or_assign(id, std::move(voter));
  return out;
}

VoterSet VoterSet::without(std::int32_t id) const {
  VoterSet out = *this;
  out.voters_.erase(id);
  return out;
}

std::vector<std::uint8_t> VoterSet::encode() const {
  protocol::VotersRecord record;
  for (const auto& [id, voter] : voters_) {
    auto& out = record.voters.emplace_back();
    out.voter_id = id;
    out.voter_directory_id = voter.key.directory_or_zero();
    fill_listeners(out.endpoints, voter.endpoints);
    out.kraft_version_feature.min_supported_version = voter.min_kraft_version;
    out.kraft_version_feature.max_supported_version = voter.max_kraft_version;
  }
  return encode_body(record, 0);
}

Result<VoterSet> VoterSet::decode(Bytes voters_record) {
  Reader reader(voters_record);
  DOHLE_ASSIGN(const protocol::VotersRecord record, protocol::VotersRecord::decode(reader, 0));
  VoterSet out;
  for (const auto& in : record.voters) {
    if (in.voter_id < 0 || out.voters_.contains(in.voter_id)) {
      return fail(Errc::kMalformed, "a voters record names a voter twice or with a negative id");
    }
    Voter& voter = out.voters_[in.voter_id];
    voter.key = ReplicaKey::of(in.voter_id, in.voter_directory_id);
    voter.endpoints = from_listeners(in.endpoints);
    voter.min_kraft_version = in.kraft_version_feature.min_supported_version;
    voter.max_kraft_version = in.kraft_version_feature.max_supported_version;
  }
  return out;
}

}  // namespace dohle::raft

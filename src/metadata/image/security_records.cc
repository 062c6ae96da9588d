#include <image/security_records.h>

namespace dohle::metadata {

protocol::AccessControlEntryRecord to_record(const Uuid& id, const security::Acl& acl) {
  return with_acl(protocol::AccessControlEntryRecord{.id = id}, acl);
}

DelegationToken from_record(const protocol::DelegationTokenRecord& record) {
  DelegationToken token{.id = record.token_id.str(),
                        .owner = record.owner.str(),
                        .requester = record.requester.str(),
                        .renewers = {},
                        .issue_ms = record.issue_timestamp,
                        .max_ms = record.max_timestamp,
                        .expiry_ms = record.expiration_timestamp};
  for (const Text& renewer : record.renewers) token.renewers.push_back(renewer.str());
  return token;
}

protocol::DelegationTokenRecord to_record(const DelegationToken& token) {
  protocol::DelegationTokenRecord record;
  record.token_id = token.id;
  record.owner = token.owner;
  record.requester = token.requester;
  record.renewers.assign(token.renewers.begin(), token.renewers.end());
  record.issue_timestamp = token.issue_ms;
  record.max_timestamp = token.max_ms;
  record.expiration_timestamp = token.expiry_ms;
  return record;
}

}  // namespace dohle::metadata

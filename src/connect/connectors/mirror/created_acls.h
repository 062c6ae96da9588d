// CreatedAcls: the ACLs that a mirror has created on its target, under the source's names. Only these are ever removed.
// Each is stored as a source offset. No I/O: the task sends the records.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <connect/connector.h>
#include <mirror/migrating/acl_copies.h>

namespace dohle::connect::mm2 {

class CreatedAcls {
 public:
  // `context` outlives this object. `alias` is the source's.
  CreatedAcls(const TaskContext& context, std::string alias);

  // `cluster_id` is that of the source that has them.
  void add(const mirror::Acls& acls, const std::string& cluster_id);
  void remove(const mirror::Acls& acls) { add(acls, ""); }
  // Those that none of the source's ACLs implies. A cluster that has replaced the source has revoked nothing.
  [[nodiscard]] mirror::Acls revoked(const mirror::Acls& originals, const std::string& cluster_id) const;

  [[nodiscard]] bool is_stored() const { return unstored_.empty(); }
  // The changes that have not been read back.
  [[nodiscard]] std::vector<SourceRecord> unstored_records() const;
  void read_back();

 private:
  const TaskContext& context_;
  std::string alias_;
  std::map<security::Acl, std::string> cluster_ids_;  // empty for a removed ACL: a task cannot delete an offset
  mirror::Acls unstored_;
};

}  // namespace dohle::connect::mm2

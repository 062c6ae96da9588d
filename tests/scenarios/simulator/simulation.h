// Simulation: one seed of one scenario, from the format of the first node to the last record read back.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <runtime/memory/memory_world.h>
#include <sim/history.h>
#include <sim/marks.h>

#include "client_program.h"
#include "faults.h"
#include "scenario.h"
#include "sim_node.h"

namespace dohle::scenarios {

class Simulation {
 public:
  // `without`: labels of the client and fault lines that are left out. `brief`: clients and faults end as soon as they
  // have done something worth judging.
  Simulation(const Scenario& scenario, std::uint64_t seed, std::set<std::string> without, bool brief);

  // False when it could not be carried through; the history says how far it came.
  bool run();
  [[nodiscard]] const sim::History& history() const { return history_; }

  // For faults.
  [[nodiscard]] runtime::MemoryWorld& world() { return world_; }
  [[nodiscard]] std::vector<std::unique_ptr<SimNode>>& nodes() { return nodes_; }
  // The only one; of a cluster the one that is struck at the moment.
  [[nodiscard]] SimNode& node() { return *nodes_[struck_]; }
  // Strikes another node of a cluster from now on, which may be the same.
  void draw_node();
  // draw_node() takes the node with this id until it is called with 0.
  void aim_at(std::size_t id) { aimed_ = id; }
  [[nodiscard]] runtime::Random& random() { return random_; }
  void set_store_faults(objects::FaultPlan faults) { store_faults_ = std::move(faults); }
  // Whichever fault it was.
  [[nodiscard]] std::set<std::string>& rotted_logs() { return rotted_logs_; }
  void note(std::string_view event, const sim::Json& fields = {}) { history_.add("world", event, fields); }
  [[nodiscard]] std::vector<std::unique_ptr<ClientProgram>>& clients() { return clients_; }
  void add_client(const Line& line);
  // One like it takes the place of a client that is dead or done.
  void replace_client(std::size_t index);

 private:
  struct Place {
    const Line* line;
    std::uint64_t number;
  };
  [[nodiscard]] ClientSurroundings surroundings(const std::string& name, const Line* line);
  bool run_to_end(std::unique_ptr<ClientProgram> program, runtime::Duration limit);
  // ACLs, topics and the share group, before any client starts.
  [[nodiscard]] bool set_up();
  // The `client share` line; null without one.
  [[nodiscard]] const Line* share_line() const;
  void make_nodes(std::size_t shards);
  [[nodiscard]] bool all_up() const;
  void note_resources(std::string_view event, sim::Json fields = {});
  // What each node of a cluster has of each partition, for C11 and C18.
  void note_replicas();
  // The records of each segment in the object store, for C22, C26 and C27.
  void note_remote_records();
  // The records of each segment that is removed from the store after a replica has relied on it, for C26.
  void watch_store(objects::Operation operation, std::string_view key);
  [[nodiscard]] bool has_seen_enough() const;
  void heal();
  void run_faults();
  [[nodiscard]] bool read_back();

  Scenario scenario_;
  std::set<std::string> without_;
  bool brief_;
  std::set<std::string> rotted_logs_;
  objects::FaultPlan store_faults_;
  std::map<std::string, int> manifest_reads_;  // by the key without its suffix
  objects::MemoryBucket bucket_;
  runtime::MemoryWorld world_;
  runtime::SeededRandom random_;
  sim::Marks marks_;
  sim::History history_;
  std::vector<TopicShape> topics_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  std::size_t struck_ = 0;
  std::size_t aimed_ = 0;
  std::vector<std::unique_ptr<ClientProgram>> clients_;
  std::vector<std::unique_ptr<ClientProgram>> gone_;
  std::vector<Place> places_;
  std::vector<std::unique_ptr<Fault>> faults_;
  std::uint64_t next_address_ = 1;
  std::uint64_t next_client_ = 1;
};

}  // namespace dohle::scenarios

// EvenLoads: the goals that even out bytes, traffic, replicas and leaders over the brokers that may take replicas.
//
// Each measure has a band around its mean. A broker outside it starts moves, which continue until the broker is within
// half the tolerance, so that a little growth does not start the next plan. No move takes a higher measure further out
// of its band. The squared distances from the bands therefore fall in lexicographic order, and planning ends.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "planner/layout.h"

namespace dohle::placement {

class EvenLoads {
 public:
  // Counts and moves only `parts`, a range of layout.parts. No other code may change the layout during its life.
  EvenLoads(Layout& layout, std::span<const Part> parts, std::int64_t tolerance_percent);

  // For any measure but leaders. Returns whether it moved a replica.
  bool even_out(Measure measure);
  // Only reorders replicas.
  void even_out_leaders();
  [[nodiscard]] bool is_even(Measure measure) const;
  // After even_out_leaders(): whether no broker leads too much traffic or too many bytes, apart from its largest
  // partition, which cannot be split.
  [[nodiscard]] bool is_led_load_even() const;

 private:
  struct Band {
    double mean = 0;
    double lower = 0;
    double upper = 0;
    double min_gap = 0;  // brokers that differ by no more are not evened out

    [[nodiscard]] double distance(std::int64_t load) const;
    // Whether moving `amount` between two loads raises the sum of their squared distances.
    [[nodiscard]] bool is_worse_after(std::int64_t source, std::int64_t target, std::int64_t amount) const;
  };
  struct Member {
    Load load{};
    Load led{};                   // of the partitions that it leads, while leaders are evened out
    std::vector<Index> slots;     // the movable ones, by order_of()
    bool can_leave_rack = false;  // true if any of them can
  };
  using Rank = std::tuple<std::int64_t, std::int64_t, Index>;

  void add_part(const Part& part, std::size_t rack_count);
  [[nodiscard]] Band band_of(Measure measure, double fraction, Load Member::* load = &Member::load) const;
  [[nodiscard]] std::pair<std::int64_t, std::uint64_t> order_of(Index slot) const;
  [[nodiscard]] Rank rank_of(Index node) const;
  [[nodiscard]] std::vector<Index> outliers(Measure measure) const;

  bool step(Index node, const Band& band, bool is_first, std::vector<bool>& is_exhausted);
  bool move_one(Index from, Index to);
  bool swap_two(Index from, Index to);
  [[nodiscard]] std::int64_t ideal_bytes(Index from, Index to) const;
  [[nodiscard]] bool improves(Index from, Index to, const Load& change) const;
  [[nodiscard]] Index volume_for(Index slot, Index to);
  // Calls `visit` for the slots of `node` that are nearest to `bytes` in size, until it returns false.
  void visit_near(Index node, std::int64_t bytes, const auto& visit) const;
  void move(Index slot, Index volume);

  void even_out_leader_counts();
  bool shift_leadership(Index start, const Band& band, std::vector<bool>& is_exhausted);

  // In led_loads.cc. Returns whether it changed a leader.
  bool even_out_led_load(Measure measure);
  bool shift_led_load(Index node, const Band& band);
  // Of each list, the slots on one of two brokers whose partitions the other one leads.
  bool trade_leaders(Index from, Index to, const std::vector<Index>& on_to, std::vector<Index> on_from);
  [[nodiscard]] Load led_weight(Index slot) const;
  void pass_leadership(Index slot);

  Layout& layout_;
  double tolerance_;
  bool is_whole_cluster_;
  std::size_t max_visits_;
  std::vector<Member> members_;  // by node
  std::array<Band, kMeasures> bands_;
  std::vector<std::pair<Measure, Band>> kept_led_bands_;  // a trade of leaders takes no broker further out of these
  Measure measure_ = kByteLoad;                           // the one being evened out
  std::set<Rank> ranking_;                                // of the targets, by measure_
};

// Evens out the disks of each broker, in proportion to their sizes. Returns whether it moved a replica.
bool even_out_disks(Layout& layout);

}  // namespace dohle::placement

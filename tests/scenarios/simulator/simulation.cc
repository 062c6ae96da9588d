#include "simulation.h"

#include <malloc.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "last_values.h"
#include "security.h"
#include "stored_batches.h"

namespace dohle::scenarios {
namespace {

using runtime::Duration;
using std::chrono::milliseconds;
using std::chrono::seconds;

// What a fault-free start, the clients after the last fault, and the final reading may take.
constexpr auto kStartLimit = seconds(60);
constexpr auto kFinishLimit = seconds(60);
constexpr auto kReadLimit = seconds(120);
// For followers, once nobody writes any more.
constexpr auto kCatchUp = seconds(5);
// One in so many chances of a rare branch is taken.
constexpr std::uint64_t kOddRarity = 50;
// For a brief life; a seed needs 200.
constexpr std::int64_t kEnoughAnswers = 250;
// Half a second apart: time for a damaged leader to hand over before the final reader skips a record.
constexpr const char* kRetriesOfDamage = "30";

}  // namespace

Simulation::Simulation(const Scenario& scenario, std::uint64_t seed, std::set<std::string> without, bool brief)
    : scenario_(scenario),
      without_(std::move(without)),
      brief_(brief),
      world_(seed),
      random_(world_.random().next()),
      marks_(world_.random().next(), kOddRarity),
      history_(world_.clock()) {
  marks_.on_mark([this](std::string_view mark) {
    if (mark == "controller.session_ended" || mark == "broker.stopped_without_drain") note("session_ended", sim::Json());
  });
  marks_.on_breach([this](std::string_view rule) { note("breach", sim::Json().field("rule", rule)); });
  Arguments draws;
  draws.all["shards"] = scenario_.shards;
  const auto shards = static_cast<std::size_t>(draws.draw_int(random_, "shards", "1"));
  for (auto& [key, value] : scenario_.settings) {
    if (value.find('|') == std::string::npos) continue;
    draws.all[key] = value;
    value = draws.choose(random_, key, "");
  }
  Listener& client = scenario_.listeners.client;
  draws.all["mechanism"] = client.mechanism;
  if (client.has_sasl()) client.mechanism = draws.choose(random_, "mechanism", "");
  make_nodes(shards);
  for (const auto& line : scenario_.topics) {
    topics_.push_back({line.name, static_cast<std::int32_t>(line.arguments.draw_int(random_, "partitions", "1"))});
  }
}

void Simulation::make_nodes(std::size_t shards) {
  Arguments draws;
  draws.all["nodes"] = scenario_.nodes;
  draws.all["voters"] = scenario_.voters;
  ClusterPlan plan;
  plan.roles = scenario_.roles;
  plan.static_voters = scenario_.static_voters;
  plan.minimal_controllers = scenario_.minimal_controllers;
  plan.has_authorizer = scenario_.has_authorizer;
  plan.listeners = scenario_.listeners;
  if (!scenario_.release.empty()) plan.release = draws.choose(random_, "release", scenario_.release);
  if (plan.roles.empty()) {
    const auto drawn = scenario_.nodes == "1" ? 1 : draws.draw_int(random_, "nodes", "1");
    plan.roles.assign(static_cast<std::size_t>(drawn), "bc");
  }
  const std::int64_t count = std::ssize(plan.roles);
  const auto voters = scenario_.voters.empty() ? count : std::min(count, draws.draw_int(random_, "voters", "1"));
  if (count > 1) plan.cluster_id = random_.uuid().to_string();
  for (std::int32_t id = 1; count > 1 && id <= voters; ++id) {
    if (plan.is_controller(id)) plan.voter_directories[id] = random_.uuid().to_string();
  }
  bucket_.schedule = [this](runtime::Duration after, runtime::Work work) { world_.at(after, std::move(work)); };
  bucket_.faults = [this](objects::Operation operation, std::string_view key) {
    watch_store(operation, key);
    return store_faults_ ? store_faults_(operation, key) : objects::Fault();
  };
  for (std::int32_t id = 1; id <= count; ++id) {
    const auto own = scenario_.settings.find("shards@" + std::to_string(id));
    const std::size_t own_shards = own == scenario_.settings.end() ? shards : std::stoul(own->second);
    nodes_.push_back(std::make_unique<SimNode>(world_, history_, id, own_shards, scenario_.settings, plan));
    nodes_.back()->set_bucket(bucket_);
    if (random_.below(2) == 0) nodes_.back()->machine().set_hop_delay(milliseconds(1 + random_.below(20)));
  }
}

void Simulation::draw_node() {
  if (nodes_.size() > 1) struck_ = aimed_ > 0 ? aimed_ - 1 : random_.below(nodes_.size());
}

bool Simulation::all_up() const {
  return std::ranges::all_of(nodes_, [](const auto& node) { return node->up(); });
}

ClientSurroundings Simulation::surroundings(const std::string& name, const Line* line) {
  ClientSurroundings out{.world = world_,
                         .history = history_,
                         .bootstrap = {},
                         .topics = topics_,
                         .name = name,
                         .address = fmt::format("10.1.{}.{}", next_address_ / 250, next_address_ % 250 + 1),
                         .arguments = line != nullptr ? line->arguments : Arguments{},
                         .listeners = scenario_.listeners};
  ++next_address_;
  for (const auto& node : nodes_) {
    if (node->is_broker()) out.bootstrap.push_back({node->address(), node->port()});
  }
  if (!out.arguments.has("topics")) return out;
  const auto wanted = split(out.arguments.text("topics", ""), ',');
  std::erase_if(out.topics,
                [&](const TopicShape& topic) { return std::ranges::find(wanted, topic.name) == wanted.end(); });
  return out;
}

void Simulation::add_client(const Line& line) {
  const std::string name = fmt::format("{}{}", line.name, next_client_++);
  auto client = make_client(line.name, surroundings(name, &line));
  if (!client) {
    note("unknown_client", sim::Json().field("k", line.name));
    return;
  }
  places_.push_back({&line, next_client_});
  clients_.push_back(std::move(client));
}

void Simulation::replace_client(std::size_t index) {
  auto& old = clients_[index];
  const Line& line = *places_[index].line;
  const std::string name = fmt::format("{}{}", line.name, next_client_++);
  if (random_.below(2) == 0) {
    old->finish();
    history_.add(old->name(), "leaves");
  } else if (!old->done()) {
    history_.add(old->name(), "dies");
    old->machine().kill(nullptr);
  }
  gone_.push_back(std::move(old));
  clients_[index] = make_client(line.name, surroundings(name, &line));
  clients_[index]->start();
}

bool Simulation::run_to_end(std::unique_ptr<ClientProgram> program, Duration limit) {
  clients_.push_back(std::move(program));
  places_.push_back({nullptr, 0});
  ClientProgram& it = *clients_.back();
  it.start();
  return world_.try_run_until([&it] { return it.done(); }, limit);
}

void Simulation::note_resources(std::string_view event, sim::Json fields) {
  std::int64_t blocks = 0;
  std::int64_t bytes = 0;
  std::size_t files = 0;
  for (const auto& node : nodes_) {
    files += node->machine().disk().open_files();
    if (!node->alive()) continue;
    auto& process = node->machine().process();
    for (std::size_t i = 0; i < process.size(); ++i) {
      blocks += static_cast<std::int64_t>(process.at(i).buffers().live_blocks());
      bytes += static_cast<std::int64_t>(process.at(i).buffers().allocated_bytes());
    }
  }
  note(event, fields.field("blocks", blocks)
                  .field("bytes", bytes)
                  .field("files", static_cast<std::int64_t>(files))
                  .field("connections", static_cast<std::int64_t>(world_.fabric().open_connections()))
                  .field("timers", static_cast<std::int64_t>(world_.timers())));
}

void Simulation::note_replicas() {
  for (const auto& node : nodes_) {
    auto& disk = node->machine().disk();
    std::map<std::string, std::string> batches;  // by the name of their directory, in whichever of log.dirs it lies
    std::map<std::string, LastValues> keys;
    std::map<std::string, std::string> records;
    std::map<std::string, std::int64_t> local_starts;
    for (const auto& file : disk.files_below(".")) {  // in the order of their names, which is that of offsets
      if (!file.ends_with(".log")) continue;
      const std::string directory = file.substr(0, file.rfind('/'));
      const std::string name = directory.substr(directory.rfind('/') + 1);
      const std::string content = disk.content(file).value_or("");
      if (!name.starts_with("__")) keys[name].add_segment(as_bytes(content));
      if (!name.starts_with("__")) list_records(content, records[name]);
      local_starts.try_emplace(name, std::strtoll(file.c_str() + directory.size() + 1, nullptr, 10));
      std::string& text = batches[name];
      for (const auto& batch : batches_of(content)) {
        text += fmt::format("{}[{},{},{},{}]", text.empty() ? "" : ",", batch.first_offset, batch.last_offset,
                            batch.leader_epoch, batch.checksum);
      }
    }
    for (const auto& topic : topics_) {
      for (std::int32_t partition = 0; partition < topic.partitions; ++partition) {
        const auto found = batches.find(fmt::format("{}-{}", topic.name, partition));
        if (found == batches.end()) continue;
        note("replica", sim::Json()
                            .field("of", node->address())
                            .raw("tp", partition_json({topic.name, partition}))
                            .field("local_start", local_starts[found->first])
                            .raw("keys", keys[found->first].json())
                            .raw("records", "[" + records[found->first] + "]")
                            .raw("batches", "[" + found->second + "]"));
      }
    }
  }
}

// The upload reads its manifest once. Any further read is by a replica that takes the segment for finished.
void Simulation::watch_store(objects::Operation operation, std::string_view key) {
  const std::string stem(key.substr(0, key.rfind('.')));
  if (operation == objects::Operation::kGet && key.ends_with(".rsm-manifest")) ++manifest_reads_[stem];
  const auto object = bucket_.objects.find(key);
  if (operation != objects::Operation::kRemove || !key.ends_with(".log") || object == bucket_.objects.end() ||
      manifest_reads_[stem] < 2) {
    return;
  }
  std::string records;
  list_records(object->second.bytes, records);
  for (const auto& topic : topics_) {
    for (std::int32_t partition = 0; partition < topic.partitions; ++partition) {
      if (!key.starts_with(topic.name + "-") || !key.contains(fmt::format("/{}/", partition))) continue;
      note("removed",
           sim::Json().raw("tp", partition_json({topic.name, partition})).raw("records", "[" + records + "]"));
    }
  }
}

void Simulation::note_remote_records() {
  for (const auto& topic : topics_) {
    for (std::int32_t partition = 0; partition < topic.partitions; ++partition) {
      const std::string folder = fmt::format("/{}/", partition);
      for (const auto& [key, object] : bucket_.objects) {
        if (!key.starts_with(topic.name + "-") || !key.contains(folder) || !key.ends_with(".log")) continue;
        std::string records;
        list_records(object.bytes, records);
        if (records.empty()) continue;
        note("remote",
             sim::Json().raw("tp", partition_json({topic.name, partition})).raw("records", "[" + records + "]"));
      }
    }
  }
}

bool Simulation::has_seen_enough() const {
  std::int64_t answers = 0;
  for (const auto* programs : {&clients_, &gone_}) {
    for (const auto& client : *programs) answers += client->answers();
  }
  return answers >= kEnoughAnswers &&
         std::ranges::all_of(faults_, [](const auto& fault) { return fault->strikes() > 0; });
}

void Simulation::heal() {
  marks_.stop_odds();
  for (auto& fault : faults_) fault->stop();
  note("healed");
}

void Simulation::run_faults() {
  for (auto& client : clients_) client->start();
  for (auto& fault : faults_) fault->start();
  for (std::int64_t second = 1; second <= scenario_.seconds && !(brief_ && has_seen_enough()); ++second) {
    world_.advance(seconds(1));
    if (scenario_.sample_seconds == 0 || second % scenario_.sample_seconds != 0) continue;
    // The heap is the host's, so a history with samples is not reproducible byte for byte.
    const auto heap = mallinfo2();
    const auto used = static_cast<std::int64_t>(heap.uordblks + heap.hblkhd - history_.text().capacity());
    note_resources("sample", sim::Json().field("heap", used));
  }
  heal();
}

bool Simulation::read_back() {
  Line last{.kind = "client", .name = "final", .arguments = {}, .label = {}};
  std::set<std::string> groups;
  for (const auto& line : scenario_.clients) {
    if (line.name == "member") groups.insert(line.arguments.text("group", "g"));
    if (line.name == "copier") groups.insert(line.arguments.text("group", "copiers"));
    if (line.name == "transformer") groups.insert(line.arguments.text("group", "transformers"));
    if (line.name == "streams") groups.insert(line.arguments.text("group", "streams"));
    if (line.name == "copier" || line.name == "transformer" || line.name == "streams" || line.name == "transactions")
      last.arguments.all["isolation"] = "committed";
  }
  last.arguments.all["groups"] = fmt::format("{}", fmt::join(groups, ","));
  if (scenario_.settle_seconds > 0) last.arguments.all["retries"] = kRetriesOfDamage;
  const bool read = run_to_end(make_final_reader(surroundings("final", &last)), kReadLimit);
  note(read ? "read" : "unread");
  return read;
}

bool Simulation::set_up() {
  if (scenario_.has_authorizer) {
    ClientSurroundings admin = surroundings("acls", nullptr);
    admin.arguments.all["user"] = "admin";
    if (!run_to_end(make_acl_setup(std::move(admin)), kStartLimit)) return false;
  }
  if (!run_to_end(make_setup(surroundings("setup", nullptr), scenario_.topics), kStartLimit)) return false;
  if (const Line* share = share_line()) return run_to_end(make_share_setup(surroundings("setup2", share)), kStartLimit);
  return true;
}

const Line* Simulation::share_line() const {
  const auto found = std::ranges::find(scenario_.clients, "share", &Line::name);
  return found == scenario_.clients.end() || without_.contains(found->label) ? nullptr : &*found;
}

bool Simulation::run() {
  for (const auto& node : nodes_) {
    if (!node->format()) return false;
    if (scenario_.settle_seconds > 0) node->watch_stalls();
  }
  for (const auto& node : nodes_) node->boot();
  if (!world_.try_run_until([this] { return all_up(); }, kStartLimit)) return false;
  if (!set_up()) return false;
  clients_.clear();
  places_.clear();
  for (const auto& line : scenario_.clients) {
    if (without_.contains(line.label)) continue;
    for (auto count = line.arguments.draw_int(random_, "count", "1"); count > 0; --count) add_client(line);
  }
  for (const auto& line : scenario_.faults) {
    if (without_.contains(line.label)) continue;
    faults_.push_back(make_fault(*this, line));
    if (!faults_.back()) {
      note("unknown_fault", sim::Json().field("k", line.name));
      return false;
    }
  }
  note_resources("resources");
  run_faults();
  for (auto& client : clients_) client->finish();
  // Who left may still have something to say; who died has not.
  const auto is_over = [](const auto& client) { return client->done() || !client->machine().running(); };
  const bool finished = world_.try_run_until(
      [this, is_over] {
        return all_up() && std::ranges::all_of(clients_, is_over) && std::ranges::all_of(gone_, is_over);
      },
      kFinishLimit);
  note(finished ? "finished" : "stuck");
  if (nodes_.size() > 1) world_.advance(seconds(1));  // until the followers have the high watermarks
  note_resources("resources");
  if (scenario_.settle_seconds > 0) {
    run_to_end(make_inspector(surroundings("inspector", nullptr)), seconds(scenario_.settle_seconds));
    clients_.back()->finish();
  }
  world_.advance(seconds(1));  // what the leader alone has acknowledged can be read once it is durable
  draw_node();
  if (random_.below(2) == 0) node().restart(milliseconds(100));
  if (const Line* share = share_line()) run_to_end(make_share_drainer(surroundings("drainer", share)), kReadLimit);
  const bool read = read_back();
  if (nodes_.size() > 1 && world_.try_run_until([this] { return all_up(); }, kStartLimit)) {
    world_.advance(kCatchUp);
    note_replicas();
  }
  note_remote_records();
  Duration stall{0};
  for (const auto& node : nodes_) stall = std::max(stall, node->longest_stall());
  note("over", sim::Json()
                   .field("stall_ms", std::chrono::duration_cast<milliseconds>(stall).count())
                   .field("steps", static_cast<std::int64_t>(world_.steps()))
                   .field("held", static_cast<std::int64_t>(world_.fabric().held()))
                   .raw("marks", marks_.json()));
  return finished && read;
}

}  // namespace dohle::scenarios

// TransactionManager: what a producer with a transactional.id may do next, and what each answer of a coordinator means
// for it. Sans-I/O. Its states and its classes of errors are those of Kafka's producer (KIP-98, KIP-890, KIP-1050).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <client/kafka_error.h>

namespace dohle::client {

class TransactionManager {
 public:
  enum class State : std::uint8_t {
    kUninitialized,
    kInitializing,
    kReady,
    kInTransaction,
    kCommitting,
    kAborting,
    kAbortableError,  // nothing goes on before the transaction is aborted
    kFatalError,      // this producer can do nothing more
  };
  struct Identity {
    ProducerId id = kNoProducerId;
    std::int16_t epoch = -1;
    friend bool operator==(const Identity&, const Identity&) = default;
  };

  explicit TransactionManager(std::string transactional_id) : id_(std::move(transactional_id)) {}

  [[nodiscard]] const std::string& transactional_id() const { return id_; }
  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] Identity identity() const { return identity_; }
  [[nodiscard]] bool has_failed() const { return state_ >= State::kAbortableError; }
  // What led to an error state.
  [[nodiscard]] const std::optional<KafkaError>& last_error() const { return last_error_; }

  // The transaction.version of the cluster. From 2 on the epoch rises with each transaction, and partitions belong to
  // one by being written to; before, each has to be added first. Counts from the next transaction on.
  void learn_version(std::int16_t version);
  [[nodiscard]] bool adds_implicitly() const { return version_ >= 2; }

  // --- What the program asks for. An error: it makes no sense now, or an earlier error stands in its way. What took
  // too long may be asked for again, and goes on.
  [[nodiscard]] Answer<> start_initializing();
  [[nodiscard]] Answer<> begin();
  // Whether records and offsets can be added now.
  [[nodiscard]] Answer<> check_open() const;
  [[nodiscard]] Answer<> start_ending(bool commit);

  // --- The transaction's partitions.
  void add(const TopicPartition& partition);
  // Whether its records may leave.
  [[nodiscard]] bool is_added(const TopicPartition& partition) const;
  // Those that the coordinator has to be told of.
  [[nodiscard]] std::vector<TopicPartition> not_added() const;
  // Whether the coordinator may know of a transaction that has to be ended.
  [[nodiscard]] bool is_started() const { return started_; }
  // Offsets are about to be added without a word to the transaction's coordinator.
  void add_offsets() { started_ = true; }
  // Whether an id and an epoch have to be asked for before the next transaction can begin.
  [[nodiscard]] bool needs_new_epoch() const { return needs_new_epoch_; }

  // --- What became of requests.
  enum class Request : std::uint8_t {
    kInitProducerId,
    kAddPartitions,
    kAddOffsets,
    kCommitOffsets,
    kEndTransaction,
  };
  enum class Next : std::uint8_t { kDone, kAgain, kAgainSoon, kFindCoordinator };
  // An error: the call is over, and the state says what can be done.
  [[nodiscard]] Answer<Next> take(Request request, const KafkaError& outcome);
  void initialized(Identity identity);
  void added(const std::vector<TopicPartition>& partitions);
  // `identity` is that of the next transaction, where the coordinator gives one.
  void ended(std::optional<Identity> identity);
  // A record of the transaction will not be stored, or it is not known whether it is.
  void lose_record(const KafkaError& error);

 private:
  [[nodiscard]] std::unexpected<KafkaError> fail_for_good(KafkaError error);
  [[nodiscard]] std::unexpected<KafkaError> abort_is_needed(KafkaError error);
  [[nodiscard]] std::unexpected<KafkaError> refuse(std::string message) const;
  [[nodiscard]] std::unexpected<KafkaError> earlier_error() const;

  std::string id_;
  State state_ = State::kUninitialized;
  Identity identity_;
  std::optional<KafkaError> last_error_;
  std::int16_t version_ = 0;
  std::map<TopicPartition, bool> partitions_;  // whether they are added
  bool started_ = false;
  bool needs_new_epoch_ = false;
};

}  // namespace dohle::client

#include "dsl/calls.h"

#include <algorithm>
#include <optional>

namespace dohle::v1::streams::detail {

FunctionPtr share(const Function* function) { return FunctionPtr(function); }

const TableUpdate* pending_update(const TaskContext& task, const StateStore& store, std::string_view key, Window at) {
  if (task.joined_side == nullptr) return nullptr;
  for (const TableUpdate* update = task.table_update; update != nullptr; update = update->cause) {
    if (update->store != &store || update->key != key) continue;
    if (store.definition().has_windows() && update->window != at) continue;
    return std::ranges::count(update->receivers, task.joined_side) == 0 ? update : nullptr;
  }
  return nullptr;
}

TableView store_view(const StoreDefinition& definition, const WindowedAccess* access) {
  const auto open = [name = definition.name, access](TaskNode& node, Reading reading) -> TableLookup {
    if (reading == Reading::kPublished) node.store(name).keep_published_values();
    return [&store = node.store(name), &task = node.task(), access, reading](const void* key, std::int64_t as_of_ms,
                                                                             ValueReceiver receive) {
      const Window at = access != nullptr ? access->window(key) : Window{as_of_ms, as_of_ms};
      const Serialized bytes = store.key_bytes(access != nullptr ? access->key(key) : key);
      if (const TableUpdate* pending = pending_update(task, store, bytes.text(), at)) {
        return receive(store.value_from(pending->old_value).get(), kNoTimeMs);
      }
      Loaded value;
      value.load(store, bytes.text(), at, reading);
      const bool is_session = value.get() != nullptr && store.definition().kind == StoreKind::kSession;
      receive(value.get(), is_session ? at.end_ms : value.timestamp_ms());
    };
  };
  return {{definition.name}, open, definition.kind == StoreKind::kVersioned ? definition.retention_ms : -1};
}

void TableWriter::open(TaskNode& node, const TableOutput& output, const WindowedAccess* access, bool forwards) {
  node_ = &node;
  access_ = access;
  sends_old_values_ = output.sends_old_values;
  forwards_at_once_ = forwards;
  if (output.store.empty()) return;
  store_ = &node.store(output.store);
  const auto listener = [this](const StoreUpdate& update) {
    TaskContext& task = node_->task();
    task.guard(node_->name(), [&] { forward_stored(update, task.record->timestamp_ms); });
  };
  if (forwards && store_->set_listener(listener, sends_old_values_)) forwards_at_once_ = false;
}

void TableWriter::write(std::string_view key, Window window, RawRecord update) const {
  if (store_->tracks_updates() && forwards_at_once_) {
    StoredValue old;
    const bool existed = store_->read(key, access_ != nullptr ? window : Window{kEndOfTimeMs, kEndOfTimeMs}, old);
    const AnnouncedUpdate announced(node_->task(), *store_, key, window, existed ? Bytes(*old.bytes) : Bytes());
    return write_and_forward(key, window, update);
  }
  write_and_forward(key, window, update);
}

void TableWriter::write_and_forward(std::string_view key, Window window, RawRecord& update) const {
  const PutResult result = store_->write(key, window, store_->value_bytes(update.value).bytes(), update.timestamp_ms);
  if (result == PutResult::kExpired || !forwards_at_once_) return;
  update.is_latest = result == PutResult::kLatest;
  forward(update, window);
}

void TableWriter::write(const RawRecord& update) const {
  store_ != nullptr ? write(store_->key_bytes(update.key).text(), {}, update) : forward(update, {});
}

void TableWriter::forward_stored(const StoreUpdate& update, std::int64_t timestamp_ms) const {
  const Deserialized key = store_->key_from(update.key.key);
  const Deserialized value = store_->value_from(update.value);
  const Deserialized old_value = store_->value_from(sends_old_values_ ? update.old_value : Bytes());
  std::optional<AnnouncedUpdate> announced;
  if (store_->tracks_updates()) {
    announced.emplace(node_->task(), *store_, update.key.key, update.key.window, update.old_value);
  }
  forward({key.get(), value.get(), timestamp_ms, node_->task().record->headers, old_value.get()}, update.key.window);
}

void TableWriter::forward(RawRecord update, Window window) const {
  if (!sends_old_values_) update.old_value = nullptr;
  Box windowed;
  if (access_ != nullptr) {
    access_->make(update.key, window, windowed);
    update.key = windowed.get();
    if (store_->definition().kind == StoreKind::kSession) update.timestamp_ms = window.end_ms;
  }
  node_->forward(update);
}

}  // namespace dohle::v1::streams::detail

package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.TargetState;
import org.apache.kafka.connect.runtime.TaskStatus;
import org.apache.kafka.connect.runtime.TopicStatus;
import org.apache.kafka.connect.runtime.WorkerTaskAccess;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorType;
import org.apache.kafka.connect.storage.ClusterConfigState;
import org.apache.kafka.connect.util.ConnectorTaskId;

/** A task, which Apache's Worker runs with its converters, transforms and clients. */
final class TaskRun extends Runs.Run implements TaskStatus.Listener {
  private volatile boolean isSink;
  private volatile boolean hasStarted;
  private volatile boolean isPaused;
  private volatile SinkPositions positions;
  private volatile StageRetries retries;
  private volatile TaskProgress progress;
  private volatile TargetState target;

  TaskRun(JsonNode args) {
    super(args);
    target = args.path("pause").asBoolean() ? TargetState.PAUSED : TargetState.STARTED;
  }

  @Override
  void start() {
    String name = id.connector();
    Map<String, String> config = connectorConfig();
    Map<String, String> own = Channel.strings(args.get("task_config"));
    retries = new StageRetries(config);
    progress = new TaskProgress(host, id, config);
    ClusterConfigState state =
        new ClusterConfigState(0, null, Map.of(name, args.get("tasks").asInt()), Map.of(name, config),
                               Map.of(name, target), Map.of(id, own), Map.of(), Map.of(), Map.of(), Set.of(), Set.of());
    isSink = host.herder.connectorType(config) == ConnectorType.SINK;
    host.herder.onRestart(id);
    if (isSink) {
      host.worker.startSinkTask(id, state, config, own, this, target);
    } else if (host.worker.config().exactlyOnceSourceEnabled()) {
      host.worker.startExactlyOnceSourceTask(id, state, config, own, this, target, this::checkOwnership,
                                             this::checkOwnership);
    } else {
      host.worker.startSourceTask(id, state, config, own, this, target);
    }
  }

  /** A task that is slow to start must not fence its successor. */
  private void checkOwnership() {
    if (isStopping) throw new ConnectException("The task was stopped while it started");
  }

  @Override
  void requestPause(boolean pause) {
    TargetState wanted = pause ? TargetState.PAUSED : TargetState.STARTED;
    if (wanted == target || !(hasStarted || isPaused)) return;
    WorkerTaskAccess.transitionTo(host.internals.task(host.worker, id), wanted);
    target = wanted;
  }

  @Override
  void report(ObjectNode status) {
    status.put("has_started", hasStarted).put("is_paused", isPaused);
    if (!hasStarted) return;
    status.put("trouble", retries.trouble());
    progress.report(isSink ? positions.consumer : null, status);
    if (isSink) positions.report(status);
    // The task adds a topic again with its next record, which also serves PUT /topics/reset.
    ArrayNode topics = status.putArray("topics");
    for (TopicStatus topic : host.herder.statusBackingStore().getAllTopics(id.connector())) {
      host.herder.statusBackingStore().deleteTopic(id.connector(), topic.topic());
      topics.add(topic.topic());
    }
  }

  @Override
  void stop() {
    if (retries != null) retries.stop();
    host.worker.stopAndAwaitTask(id);
    host.herder.onDeletion(id);
  }

  @Override
  public void onStartup(ConnectorTaskId task) {
    host.herder.onStartup(task);
    if (isSink)
      positions = new SinkPositions(id.connector(), host.internals, host.internals.task(host.worker, id),
                                    args.path("stops_at_gap").asBoolean());
    StageRetries.CURRENT.set(retries);
    isPaused = false;
    hasStarted = true;
  }

  @Override
  public void onFailure(ConnectorTaskId task, Throwable cause) {
    fail(cause);
  }

  @Override
  public void onShutdown(ConnectorTaskId task) {
    fail(new ConnectException("The task stopped unexpectedly"));
  }

  @Override
  public void onPause(ConnectorTaskId task) {
    isPaused = true;
  }

  @Override
  public void onResume(ConnectorTaskId task) {
    isPaused = false;
  }

  @Override
  public void onDeletion(ConnectorTaskId task) {}

  @Override
  public void onRestart(ConnectorTaskId task) {}
}

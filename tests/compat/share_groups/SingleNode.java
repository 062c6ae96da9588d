// Share consumers against one node, which may also be Apache Kafka: java SingleNode HOST:PORT
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRecordStateException;

public class SingleNode {
    static final Map<String, String> NONE = Map.of();

    public static void main(String[] args) throws Exception {
        Queue.connect(args[0]);
        Map<String, Queue.Case> cases = Map.of(
                "implicit acknowledgements survive the consumer, and an offset reset undoes them", SingleNode::resumesAndResets,
                "two consumers share one partition, with an exact record limit", SingleNode::sharesAPartition,
                "a lock expires, and its former holder cannot acknowledge", SingleNode::expiresLocks,
                "a renewed record stays with its consumer", SingleNode::renewsLocks,
                "rejected and poison records reach the dead letter topic", SingleNode::writesDeadLetters,
                "read_committed skips aborted records and waits for open transactions", SingleNode::readsCommitted,
                "retention moves the group past released records", SingleNode::followsRetention,
                "compaction removes released records", SingleNode::followsCompaction,
                "a topic is deleted and re-created under a consumer", SingleNode::followsRecreation);
        // They mostly wait.
        var threads = cases.entrySet().stream().map(each -> new Thread(() -> Queue.test(each.getKey(), each.getValue()))).toList();
        threads.forEach(Thread::start);
        for (Thread thread : threads) thread.join();
        System.exit(0);
    }

    /** Polls only once: a poll that begins while a response is being handled makes the consumer acquire more records in the background. */
    static ConsumerRecords<String, String> next(KafkaShareConsumer<String, String> consumer) throws Exception {
        var records = consumer.poll(Duration.ofSeconds(90));
        if (records.isEmpty()) throw new AssertionError("timed out waiting for records");
        return records;
    }

    static void resumesAndResets() throws Exception {
        var queue = new Queue("resumed", 1, Map.of("compression.type", "gzip"), NONE);
        for (int first : List.of(0, 3000)) {
            queue.send(Queue.numbers(first, first + 3000));
            var values = new ArrayList<String>();
            try (var consumer = queue.consumer(Map.of("share.acknowledgement.mode", "implicit"))) {
                while (values.size() < 3000) next(consumer).forEach(record -> values.add(record.value()));
                Queue.commit(consumer);
            }
            Queue.equal(values, Queue.numbers(first, first + 3000));
        }
        Queue.await("no lag", () -> queue.hasNoLag(1));
        Queue.admin.alterShareGroupOffsets(queue.name, Map.of(new TopicPartition(queue.name, 0), 5990L)).all().get();
        try (var consumer = queue.consumer(Map.of())) {
            Queue.equal(Queue.accept(consumer, 10), Queue.numbers(5990, 6000));
        }
    }

    static void sharesAPartition() throws Exception {
        var queue = new Queue("shared", 1, NONE, NONE);
        queue.send(Queue.numbers(0, 21));
        Map<String, Object> exact = Map.of("share.acquire.mode", "record_limit", "max.poll.records", 7);
        try (var holder = queue.consumer(exact); var other = queue.consumer(exact)) {
            Queue.equal(next(holder).count(), 7);
            Queue.equal(Queue.accept(other, 14), Queue.numbers(7, 21));
            holder.close();
            Queue.equal(Queue.accept(other, 7), Queue.numbers(0, 7));
        }
    }

    static void expiresLocks() throws Exception {
        var queue = new Queue("expired", 1, NONE, Map.of("share.record.lock.duration.ms", "3000"));
        queue.send(List.of("a"));
        try (var slow = queue.consumer(Map.of()); var other = queue.consumer(Map.of())) {
            var held = next(slow).iterator().next();
            Queue.equal(next(other).iterator().next().deliveryCount(), Optional.of((short) 2));
            slow.acknowledge(held);
            Queue.equal(slow.commitSync().values().iterator().next().map(Object::getClass), Optional.of(InvalidRecordStateException.class));
        }
    }

    static void renewsLocks() throws Exception {
        if (!holdsBeyond(Duration.ofSeconds(5)) && !holdsBeyond(Duration.ofSeconds(30))) throw new AssertionError("no renewal within 30 s");
    }

    /** Renews a lock for longer than its duration. Returns false if it was lost because this process did not renew it in time. */
    static boolean holdsBeyond(Duration lock) throws Exception {
        var queue = new Queue("renewed-" + lock.toSeconds(), 1, NONE, Map.of("share.record.lock.duration.ms", "" + lock.toMillis()));
        queue.send(List.of("a"));
        long lockedAfter = System.nanoTime();
        try (var consumer = queue.consumer(Map.of())) {
            var record = next(consumer).iterator().next();
            for (long end = System.nanoTime() + lock.plusSeconds(1).toNanos(); System.nanoTime() < end; Thread.sleep(300)) {
                long now = System.nanoTime();
                consumer.acknowledge(record, AcknowledgeType.RENEW);
                Queue.commit(consumer);
                lockedAfter = now;
                record = next(consumer).iterator().next();
            }
            Queue.equal(record.deliveryCount(), Optional.of((short) 1));
            consumer.acknowledge(record);
            Queue.commit(consumer);
            return true;
        } catch (AssertionError e) {
            if (System.nanoTime() - lockedAfter < lock.toNanos()) throw e;
            return false;
        }
    }

    static void writesDeadLetters() throws Exception {
        var queue = new Queue("poisoned", 1, Map.of("compression.type", "gzip"), Map.of("share.delivery.count.limit", "3",
                "errors.deadletterqueue.topic.name", "dlq.poisoned", "errors.deadletterqueue.copy.record.enable", "true"));
        queue.send(List.of("good", "bad", "poison"));
        var decisions = Map.of("good", AcknowledgeType.ACCEPT, "bad", AcknowledgeType.REJECT, "poison", AcknowledgeType.RELEASE);
        try (var consumer = queue.consumer(Map.of())) {
            Queue.equal(Queue.consume(consumer, 5, record -> decisions.get(record.value())).stream().sorted().toList(),
                    List.of("bad", "good", "poison", "poison", "poison"));
            var letters = new TreeSet<String>();
            for (var record : Queue.read("dlq.poisoned", records -> records.size() >= 2)) {
                var text = new StringBuilder(record.key() + " " + record.value());
                record.headers().forEach(h -> text.append(" " + h.key().replace("__dlq.errors.", "") + "=" + new String(h.value(), StandardCharsets.UTF_8)));
                letters.add(text.toString());
            }
            Queue.equal(letters, Set.of(
                    "key-bad bad topic=poisoned partition=0 offset=1 group=poisoned delivery.count=1 message=Offset rejected by client.",
                    "key-poison poison topic=poisoned partition=0 offset=2 group=poisoned delivery.count=3 message=Offset delivery count exceeded the threshold."));
            Queue.await("no lag", () -> queue.hasNoLag(1));
        }
    }

    static void readsCommitted() throws Exception {
        var queue = new Queue("transacted", 1, NONE, Map.of());
        try (var producer = Queue.producer(Map.of("transactional.id", "t")); var consumer = queue.consumer(Map.of())) {
            producer.initTransactions();
            for (int round = 0; round < 5; ++round) {
                producer.beginTransaction();
                // The second transaction is larger than the limit of record locks.
                for (int i = 0; i < (round == 1 ? 3000 : 1); ++i) producer.send(new ProducerRecord<>(queue.name, "round " + round));
                producer.flush();
                if (round == 4) Queue.equal(Queue.accept(consumer, 2), List.of("round 0", "round 2"));
                if (round == 0 || round == 2) producer.commitTransaction();
                else producer.abortTransaction();
            }
            queue.send(List.of("plain"));
            Queue.equal(Queue.accept(consumer, 1), List.of("plain"));
        }
    }

    static void change(Queue queue, String name, String value) throws Exception {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, queue.name);
        Queue.admin.incrementalAlterConfigs(Map.of(topic, List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET)))).all().get();
    }

    /** The records stay in flight, with a delivery count of 1. */
    static void deliverAndRelease(Queue queue) throws Exception {
        try (var consumer = queue.consumer(Map.of())) {
            next(consumer);
        }
    }

    static void followsRetention() throws Exception {
        var queue = new Queue("retained", 1, NONE, NONE);
        queue.send(Queue.numbers(0, 100));
        deliverAndRelease(queue);
        change(queue, "retention.ms", "1");
        var partition = new TopicPartition(queue.name, 0);
        Queue.await("retention", () -> Queue.admin.listOffsets(Map.of(partition, OffsetSpec.earliest())).partitionResult(partition).get().offset() == 100);
        change(queue, "retention.ms", "-1");
        queue.send(Queue.numbers(100, 110));
        try (var consumer = queue.consumer(Map.of())) {
            Queue.equal(Queue.accept(consumer, 10), Queue.numbers(100, 110));
        }
        Queue.await("no lag", () -> queue.hasNoLag(1));
    }

    static void followsCompaction() throws Exception {
        var queue = new Queue("compacted", 1, Map.of("segment.ms", "100", "min.cleanable.dirty.ratio", "0"), NONE);
        // More offsets than the limit of record locks, of which the last of each key remains.
        for (int i = 0; i < 5000; ++i) Queue.producer.send(new ProducerRecord<>(queue.name, i == 2500 ? "single" : "key" + i % 3, "" + i));
        Queue.producer.flush();
        deliverAndRelease(queue);
        Thread.sleep(200);  // segment.ms
        queue.send(List.of("last"));
        change(queue, "cleanup.policy", "compact");
        var expected = List.of("2500", "4997", "4998", "4999", "last");
        Queue.await("compaction", () -> Queue.read(queue.name, all -> all.stream().anyMatch(r -> r.value().equals("last"))).size() == expected.size());
        try (var consumer = queue.consumer(Map.of())) {
            Queue.equal(Queue.accept(consumer, expected.size()).stream().sorted().toList(), expected);
        }
    }

    static void followsRecreation() throws Exception {
        var queue = new Queue("recreated", 1, NONE, NONE);
        queue.send(List.of("old"));
        try (var consumer = queue.consumer(Map.of()); var producer = Queue.producer(Map.of())) {
            Queue.equal(Queue.accept(consumer, 1), List.of("old"));
            Queue.admin.deleteTopics(List.of(queue.name)).all().get();
            new Queue(queue.name, 1, NONE, NONE);
            producer.send(new ProducerRecord<>(queue.name, "new")).get();
            Queue.equal(Queue.accept(consumer, 1), List.of("new"));
        }
    }
}

// ShareFetch and ShareAcknowledge (keys 78 and 79). Each case has its own group; `jobs` has the batches 0-4, 5-9, 10-10 and 11-19.
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.serialization.StringSerializer;

public class FetchCases extends ShareRequests {
    static final int SEEDS = 10;
    static final int GAP = Session.GAP, ACCEPT = Session.ACCEPT, RELEASE = Session.RELEASE, REJECT = Session.REJECT, RENEW = Session.RENEW;

    static Session.Ack ack(long first, long last, int... types) {
        return Session.ack(first, last, types);
    }

    static Session first(String group, String topic, long start) throws Exception {
        startAt(group, topic, start, 0);
        return new Session(group, "a", topic);
    }

    static void storedState(String group, String topic) throws Exception {
        ask(group, 0, readState(group, idOf(topic), 0, 0));
        ask(group, 1, offsets(group, topic, 0));
    }

    static void sessions() throws Exception {
        for (int version = 1; version <= 2; version++) {
            try (Session a = first("sessions-" + version, "jobs", 0)) {
                a.version = version;
                a.ask("no group id", a.fetch().setGroupId(null));
                a.ask("no group id", a.acknowledge().setGroupId(null));
                for (String member : new String[]{null, "", "m".repeat(37)}) {
                    a.ask("an invalid member id", a.fetch().setMemberId(member));
                    a.ask("an invalid member id", a.acknowledge().setMemberId(member));
                }
                for (int epoch : new int[]{1, -1, -2}) {
                    a.ask("no session, epoch " + epoch, a.fetch().setShareSessionEpoch(epoch));
                    a.ask("no session, epoch " + epoch, a.acknowledge().setShareSessionEpoch(epoch));
                }
                a.ask("cannot open a session", a.acknowledge());
                a.ask("acknowledgements in the first request", a.fetch(ack(0, 0, ACCEPT)));
                a.ask("opens", a.fetch().setMaxRecords(1));
                a.ask("a wrong epoch", a.fetch().setShareSessionEpoch(5));
                a.ask("a wrong epoch", a.acknowledge().setShareSessionEpoch(5));
                a.ask("the session remembers its partition", a.fetch().setMaxRecords(1).setTopics(new ShareFetchRequestData.FetchTopicCollection()));
                var forgotten = List.of(new ShareFetchRequestData.ForgottenTopic().setTopicId(idOf("jobs")).setPartitions(List.of(0)));
                a.ask("forgets it", a.briefFetch().setTopics(new ShareFetchRequestData.FetchTopicCollection()).setForgottenTopicsData(forgotten));
                a.ask("acknowledges outside of the session", a.acknowledge(ack(0, 4, ACCEPT)));
                a.ask("opens again, and keeps its locks", a.fetch().setShareSessionEpoch(0));
                a.ask("nothing new", a.briefFetch());
                a.ask("closes", a.fetch(ack(5, 9, ACCEPT)).setShareSessionEpoch(-1));
                a.ask("what it held was released", a.fetch());
                a.ask("closes", a.acknowledge(ack(10, 19, ACCEPT)).setShareSessionEpoch(-1));
                a.ask("is closed", a.acknowledge().setShareSessionEpoch(-1));
            }
        }
        var open = new ArrayList<Session>();
        for (int i = 0; i < 7; i++) {
            Session session = new Session("limit", "m" + i, "absent");
            session.ask("session " + i, session.briefFetch());
            open.add(session);
        }
        for (Session session : open) session.close();
    }

    static void unknownPartitions() throws Exception {
        try (Session a = new Session("unknown", "a", "jobs")) {
            a.ask("an unknown topic", a.fetchOf("absent", 0));
            a.ask("an unknown topic", a.acknowledgeOf("absent", 0, ack(0, 0, ACCEPT)));
            a.ask("an unknown topic", a.fetchOf("absent", 0, ack(0, 0, ACCEPT)));
            a.ask("an unknown partition", a.fetchOf("jobs", 9).setShareSessionEpoch(0));
            a.ask("an unknown partition", a.acknowledgeOf("jobs", 9, ack(0, 0, ACCEPT)));
            a.ask("a negative partition", a.fetchOf("jobs", -1, ack(0, 0, ACCEPT)));
            a.ask("never fetched", a.acknowledge(ack(0, 0, ACCEPT)));
            a.ask("no batches", a.acknowledge());
            a.ask("not initialized", a.fetch().setShareSessionEpoch(0));
        }
    }

    static void acknowledgements() throws Exception {
        try (Session a = first("acks", "jobs", 0); Session b = new Session("acks", "b", "jobs")) {
            a.ask("two batches", a.fetch().setMaxRecords(7).setBatchSize(5));
            b.ask("the next batch", b.fetch().setMaxRecords(1));
            a.ask("first after last", a.acknowledge(ack(3, 2, ACCEPT)));
            a.ask("descending", a.acknowledge(ack(3, 4, ACCEPT), ack(0, 1, ACCEPT)));
            a.ask("negative", a.acknowledge(ack(-5, 1, ACCEPT)));
            a.ask("no type", a.acknowledge(ack(0, 1)));
            a.ask("too few types", a.acknowledge(ack(0, 2, ACCEPT, ACCEPT)));
            for (int type : new int[]{-1, 5, RENEW}) a.ask("type " + type, a.acknowledge(ack(0, 0, type)));
            a.ask("invalid, in a fetch", a.briefFetch(ack(3, 2, ACCEPT)).setMaxRecords(1));
            a.ask("never acquired", a.acknowledge(ack(30, 31, ACCEPT)));
            a.ask("beyond the end", a.acknowledge(ack(11, 25, ACCEPT)));
            a.ask("held by another member", a.acknowledge(ack(10, 10, ACCEPT)));
            a.ask("all or nothing", a.acknowledge(ack(5, 9, ACCEPT), ack(10, 10, ACCEPT)));
            a.ask("every type", a.acknowledge(ack(5, 9, ACCEPT, RELEASE, REJECT, GAP, RELEASE)));
            a.ask("twice", a.acknowledge(ack(5, 5, ACCEPT)));
            a.ask("after its release", a.acknowledge(ack(6, 6, ACCEPT)));
            a.ask("overlapping", a.acknowledge(ack(0, 1, ACCEPT), ack(1, 2, ACCEPT)));
            storedState("acks", "jobs");
            b.ask("the released records", b.fetch());
            a.ask("across batches", a.acknowledge(ack(0, 4, ACCEPT), ack(11, 19, REJECT)));
            a.ask("before the start offset", a.acknowledge(ack(0, 4, ACCEPT)));
            b.ask("in a fetch", b.briefFetch(ack(6, 6, ACCEPT), ack(9, 10, ACCEPT)));
            b.ask("nothing is in flight", b.acknowledge(ack(20, 20, ACCEPT)));
            storedState("acks", "jobs");
        }
    }

    static void limits() throws Exception {
        try (Session a = first("limits", "jobs", 2)) {
            a.ask("starts inside a batch", a.fetch().setShareAcquireMode(Session.RECORD_LIMIT).setMaxRecords(2));
            a.ask("across batches", a.fetch().setShareAcquireMode(Session.RECORD_LIMIT).setMaxRecords(3));
            a.ask("one byte", a.fetch().setMaxBytes(1));
            a.ask("more bytes than there are", a.briefFetch().setMinBytes(100000));
            a.ask("releases all", a.acknowledge(ack(2, 19, RELEASE)));
            a.ask("again", a.fetch().setShareAcquireMode(Session.RECORD_LIMIT).setMaxRecords(4));
            a.ask("the rest", a.fetch().setBatchSize(1));
        }
        configure("deliveries", "share.delivery.count.limit", "4");
        try (Session a = first("deliveries", "jobs", 11)) {
            for (int round = 1; round <= 8; round++) {
                a.ask("round " + round, round == 1 ? a.fetch() : a.briefFetch());
                if (!a.acquired.isEmpty()) a.ask("round " + round, a.acknowledge(ack(a.acquired.first(), a.acquired.last(), RELEASE)));
                a.acquired.clear();
            }
            storedState("deliveries", "jobs");
        }
        prepare("many", 1);
        produce("many", 0, 40, 40, 40, 40);
        configure("locks", "share.partition.max.record.locks", "100");
        try (Session a = first("locks", "many", 0)) {
            a.ask("up to the limit", a.fetch().setBatchSize(40));
            a.ask("at the limit", a.briefFetch());
            a.ask("in the middle", a.acknowledge(ack(40, 79, ACCEPT)));
            a.ask("still at the limit", a.briefFetch());
            a.ask("at the start", a.acknowledge(ack(0, 39, ACCEPT)));
            a.ask("below the limit", a.fetch());
        }
    }

    static ShareFetchRequestData renewal(Session session, Session.Ack... acks) {
        return session.fetch(acks).setIsRenewAck(true).setMaxWaitMs(0).setMinBytes(0).setMaxBytes(0).setMaxRecords(0);
    }

    static void locks() throws Exception {
        try (Session a = first("renewal", "jobs", 10)) {
            a.ask("acquires", a.fetch());
            a.ask("renews", a.acknowledge(ack(10, 12, RENEW, ACCEPT, RENEW)).setIsRenewAck(true));
            a.ask("renews an accepted record", a.acknowledge(ack(11, 11, RENEW)).setIsRenewAck(true));
            a.ask("renews, and asks for records", a.fetch(ack(13, 19, RENEW)).setIsRenewAck(true));
            a.ask("renews", renewal(a, ack(13, 19, RENEW)));
            a.version = 1;
            a.ask("renews", a.acknowledge(ack(10, 10, RENEW)));
            a.version = 2;
            configure("renewal", "share.renew.acknowledge.enable", "false");
            a.ask("renewal is disabled", a.acknowledge(ack(10, 10, RENEW)).setIsRenewAck(true));
        }
        configure("expiry", "share.record.lock.duration.ms", "1000");
        configure("expiry", "share.delivery.count.limit", "2");
        try (Session a = first("expiry", "jobs", 11); Session b = new Session("expiry", "b", "jobs")) {
            a.ask("acquires", a.fetch());
            b.ask("waits for the lock to expire", b.fetch());
            a.ask("too late", a.acknowledge(ack(11, 19, ACCEPT)));
            eventually("archived records", () -> quietly(1, offsets("expiry", "jobs", 0)).findValue("lag").asLong() == 0);
            a.ask("the delivery limit was reached", a.briefFetch());
        }
        try (Session a = first("disconnect", "jobs", 11); Session b = new Session("disconnect", "b", "jobs")) {
            a.ask("acquires", a.fetch());
            a.socket.close();
            a.epoch = 0;
            b.ask("gets the records of a closed connection", b.fetch());
        }
    }

    // A fetch lists a partition without records only if it is loaded by the end of the wait, and loading flushes to disk.
    static void awaitLoaded(Session session) throws Exception {
        eventually("a loaded share partition", () -> {
            var ranges = json(exchange(session.socket, 2, session.briefFetch()), 2).findValue("acquiredRecords");
            if (ranges != null && !ranges.isEmpty()) throw new AssertionError(session.group + " acquired " + ranges);
            return ranges != null;
        });
    }

    static void startOffsets() throws Exception {
        prepare("moving", 1);
        produce("moving", 0, 5, 5, 5);
        for (String reset : List.of("earliest", "by_duration:P36500D", "latest")) {
            String group = "reset " + reset;
            configure(group, "share.auto.offset.reset", reset);
            try (Session a = first(group, "moving", -1)) {
                if (reset.equals("latest")) awaitLoaded(a);
                a.ask("the first fetch", reset.equals("latest") ? a.briefFetch() : a.fetch());
                if (!reset.equals("latest")) continue;
                produce("moving", 0, 5);
                a.ask("new records", a.fetch());
            }
        }
        try (Session a = first("retention", "moving", 0)) {
            a.ask("acquires", a.fetch().setMaxRecords(1));
            var delete = new DeleteRecordsRequestData().setTimeoutMs(10000);
            delete.topics().add(new DeleteRecordsRequestData.DeleteRecordsTopic().setName("moving").setPartitions(List.of(new DeleteRecordsRequestData.DeleteRecordsPartition().setOffset(10))));
            exchange(socket, 2, delete);
            // The log starts with a batch: of one that it splits, Kafka delivers the deleted records too. It notices the start in a fetch that returns nothing.
            var fetch = a.briefFetch().setMaxRecords(1);
            eventually("records after the log start", () -> {
                var response = (ShareFetchResponseData) exchange(a.socket, 2, fetch.setShareSessionEpoch(a.epoch++));
                var ranges = json(response, 2).findValue("acquiredRecords");
                if (ranges != null && !ranges.isEmpty()) print("retention: after the log start", 2, "ShareFetch", object().set("acquiredRecords", ranges));
                return ranges != null && !ranges.isEmpty();
            });
            a.ask("deleted records that it holds", a.acknowledge(ack(0, 4, ACCEPT)));
            deleteTopic("moving");
            a.ask("the topic was deleted", a.acknowledge(ack(10, 14, ACCEPT)));
            a.ask("the topic was deleted", a.briefFetch());
        }
    }

    static void transactions() throws Exception {
        prepare("transacted", 1);
        Map<String, Object> settings = Map.of("bootstrap.servers", host + ":" + port, "transactional.id", "t", "transaction.timeout.ms", 600000);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            // Committed at 0, aborted at 2, committed at 4 and open at 6, with a marker after each but the last.
            for (int i = 0; i < 4; i++) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("transacted", "value")).get();
                if (i == 1) producer.abortTransaction();
                if (i == 0 || i == 2) producer.commitTransaction();
            }
            configure("committed", "share.isolation.level", "read_committed");
            configure("uncommitted", "share.isolation.level", "read_uncommitted");
            try (Session a = first("committed", "transacted", 0); Session b = first("uncommitted", "transacted", 0)) {
                a.ask("up to the open transaction", a.fetch());
                b.ask("everything", b.fetch());
                a.ask("an aborted record", a.acknowledge(ack(2, 2, ACCEPT)));
                producer.commitTransaction();
                a.ask("after the commit", a.fetch());
            }
        }
    }

    static void deadLetters() throws Exception {
        prepare("dlq.jobs", 1, "errors.deadletterqueue.group.enable=true");
        int expected = 0;
        for (String copy : List.of("false", "true")) {
            String group = "dead letters " + copy;
            configure(group, "errors.deadletterqueue.topic.name", "dlq.jobs");
            configure(group, "errors.deadletterqueue.copy.record.enable", copy);
            configure(group, "share.delivery.count.limit", "2");
            try (Session a = first(group, "jobs", 17)) {
                a.ask("acquires", a.fetch());
                a.ask("rejects one", a.acknowledge(ack(17, 19, ACCEPT, REJECT, RELEASE)));
                a.ask("the last delivery", a.fetch());
                a.ask("the last delivery", a.acknowledge(ack(19, 19, RELEASE)));
                int count = expected += 2;
                eventually("dead letters", () -> recordsOf("dlq.jobs").size() == count);
                eventually("archived records", () -> quietly(1, offsets(group, "jobs", 0)).findValue("lag").asLong() == 0);
            }
        }
        var all = object().putArray("records");
        for (var record : recordsOf("dlq.jobs")) {
            var row = all.addObject().put("key", record.key() == null ? null : new String(record.key())).put("payload", record.value() == null ? null : new String(record.value()));
            for (var header : record.headers()) row.put(header.key(), header.key().endsWith("message") ? "text" : new String(header.value(), StandardCharsets.UTF_8));
        }
        print("dlq.jobs", 0, "DeadLetters", object().set("records", all));
    }

    // Acknowledges a run of what the member holds, and now and then a neighbour that it does not hold.
    static void acknowledgeSome(Session member, Random random, String what) throws Exception {
        var held = new ArrayList<>(member.acquired);
        long first = held.get(random.nextBoolean() ? 0 : random.nextInt(held.size())), last = first;
        for (int more = random.nextInt(12); more > 0 && member.acquired.contains(last + 1); more--) last++;
        boolean strays = random.nextInt(12) == 0 && !member.acquired.contains(last + 1);
        int[] types = new int[random.nextBoolean() ? 1 : (int) (last - first) + (strays ? 2 : 1)];
        for (int i = 0; i < types.length; i++) types[i] = new int[]{ACCEPT, ACCEPT, RELEASE, RELEASE, RELEASE, REJECT}[random.nextInt(6)];
        member.ask(what, member.acknowledge(ack(first, strays ? last + 1 : last, types)));
        if (!strays) member.acquired.subSet(first, true, last, true).clear();
    }

    static void sequence(int seed) throws Exception {
        Random random = new Random(seed);
        String group = "random-" + seed;
        try (Session a = first(group, "mixed", random.nextInt(4)); Session b = new Session(group, "b", "mixed")) {
            for (int step = 0; step < 40; step++) {
                Session member = random.nextBoolean() ? a : b;
                if (!member.acquired.isEmpty() && random.nextInt(5) < 3) {
                    acknowledgeSome(member, random, "step " + step);
                    continue;
                }
                byte mode = (byte) (seed % 3 == 2 ? random.nextInt(2) : seed % 3);
                member.ask("step " + step, (step == 0 ? member.fetch() : member.briefFetch()).setShareAcquireMode(mode)
                    .setMaxRecords(1 + random.nextInt(12)).setBatchSize(1 + random.nextInt(12)));
            }
            // The release of a closing session is written in the background.
            for (Session member : List.of(a, b)) {
                if (!member.acquired.isEmpty()) member.ask("the end", member.acknowledge(member.acquired.stream().map(o -> ack(o, o, RELEASE)).toArray(Session.Ack[]::new)));
            }
            storedState(group, "mixed");
        }
    }

    static void afterRestart() throws Exception {
        for (int seed = 0; seed < SEEDS; seed++) {
            try (Session a = new Session("random-" + seed, "a", "mixed")) {
                a.ask("after a restart", a.fetch());
                a.ask("after a restart", a.briefFetch());
            }
        }
    }

    static void all() throws Exception {
        prepare("jobs", 1);
        prepare("mixed", 1);
        produce("jobs", 0, 5, 5, 1, 9);
        produce("mixed", 0, new Random(1).ints(50, 1, 9).toArray());
        awaitMetadata();
        sessions();
        unknownPartitions();
        acknowledgements();
        limits();
        locks();
        startOffsets();
        transactions();
        deadLetters();
        for (int seed = 0; seed < SEEDS; seed++) sequence(seed);
    }
}

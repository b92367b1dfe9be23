package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.NotOwner;
import dev.muster.suites.LiveRecording.Entry;
import dev.muster.suites.LiveRecording.Kind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Runs a {@link LiveClient} on several nodes, and checks what their subscribers received.
 *
 * <p>When a node is replaced, its next JVM resumes from the positions that the previous one had reached, as a browser
 * does. The checks treat the two as one subscriber.
 */
final class LiveLoad {
    private static final int PROGRESS = 10;
    private static final int MAX_CANDIDATES = 200;
    private static final String LAST_MESSAGE = "last/1";

    private final Cluster cluster;
    private final String fault;
    private final String scoreId;
    private final String topicName;
    private final Set<ClusterNode> attached = new LinkedHashSet<>();

    /** The recordings of each node's JVMs that have been detached, oldest first. */
    private final Map<ClusterNode, List<LiveRecording>> recordings = new LinkedHashMap<>();

    private LiveLoad(Cluster cluster, String fault, String scoreId, String topicName) {
        this.cluster = cluster;
        this.fault = fault;
        this.scoreId = scoreId;
        this.topicName = topicName;
    }

    /**
     * Starts clients on all nodes, for a new score and a new topic that {@code owner} hosts.
     *
     * @param fault names the score, the topic and the printed results; unique within a test
     */
    static LiveLoad begin(Cluster cluster, String fault, ClusterNode owner) {
        cluster.awaitAllUp();
        String scoreId = findScore(cluster, fault, owner);
        String topicName = findId(
                cluster,
                fault,
                TopicEntity.class,
                owner,
                name -> owner.run(node -> LiveClient.publish(node, name, "probe/1")));
        LiveLoad load = begin(cluster, fault, cluster.nodes(), scoreId, topicName);
        load.awaitProgress(cluster.nodes());
        return load;
    }

    /** Starts clients on the given nodes, and returns without waiting for the score's subscribers. */
    static LiveLoad begin(Cluster cluster, String fault, List<ClusterNode> clients, String scoreId, String topicName) {
        LiveLoad load = new LiveLoad(cluster, fault, scoreId, topicName);
        clients.forEach(load::subscribe);
        cluster.await(
                "all topic subscribers have started",
                Cluster.PATIENCE,
                () -> clients.stream()
                        .noneMatch(node -> recordingOf(node).topic().isEmpty()));
        clients.forEach(load::startSending);
        return load;
    }

    /** Returns the id of a score that {@code owner} hosts. */
    static String findScore(Cluster cluster, String prefix, ClusterNode owner) {
        return findId(cluster, prefix, Score.class, owner, id -> total(owner, id));
    }

    private static String findId(
            Cluster cluster,
            String prefix,
            Class<? extends Entity<?>> type,
            ClusterNode owner,
            Consumer<String> activate) {
        for (int i = 0; i < MAX_CANDIDATES; i++) {
            String id = prefix + "-" + i;
            cluster.await(type.getSimpleName() + " " + id + " replies", Cluster.PATIENCE, () -> {
                activate.accept(id);
                return true;
            });
            if (cluster.ownerOf(type, id).equals(owner)) {
                return id;
            }
        }
        throw new AssertionError(owner + " hosts no " + type.getSimpleName());
    }

    static LiveRecording recordingOf(ClusterNode client) {
        return client.call(node -> LiveClient.current().recording());
    }

    /** Saves the recording of a node that is about to be stopped or killed. */
    void detach(ClusterNode client) {
        assertThat(save(client).failures()).as("failures on %s", client.name()).isEmpty();
    }

    /** Waits until a node that was removed from the cluster has ended its subscriptions, and saves its recording. */
    void detachRemoved(ClusterNode client) {
        client.awaitTerminated(Cluster.PATIENCE);
        cluster.await(
                "the subscriptions on " + client.name() + " have ended",
                Cluster.PATIENCE,
                () -> recordingOf(client).failures().size() == 3);
        assertThat(save(client).failures()).allMatch(failure -> failure.startsWith(NotOwner.class.getName()));
    }

    private LiveRecording save(ClusterNode client) {
        LiveRecording recording = recordingOf(client);
        recordings.get(client).add(recording);
        attached.remove(client);
        return recording;
    }

    /** Resumes the subscriptions of a restarted node, and waits until all clients make progress. */
    void reattach(ClusterNode client) {
        cluster.awaitAllUp();
        subscribe(client);
        startSending(client);
        awaitProgress(List.copyOf(attached));
    }

    private void subscribe(ClusterNode client) {
        recordings.putIfAbsent(client, new ArrayList<>());
        String id = scoreId;
        String name = topicName;
        String eventPosition = lastPosition(saved(client, LiveRecording::events));
        String topicPosition = lastPosition(saved(client, LiveRecording::topic));
        client.run(node -> LiveClient.subscribe(node, id, name, eventPosition, topicPosition));
        attached.add(client);
    }

    private void startSending(ClusterNode client) {
        String sender = client.name() + "." + recordings.get(client).size();
        client.run(node -> LiveClient.current().startSending(sender));
    }

    /**
     * Pauses a node while no write is in flight, because a process that is paused inside a write keeps the embedded
     * journal locked for all nodes.
     */
    void pause(ClusterNode victim) {
        attached.forEach(client -> client.run(node -> LiveClient.current().holdWrites()));
        victim.pause();
        cluster.awake()
                .forEach(client -> client.run(node -> LiveClient.current().releaseWrites()));
    }

    /**
     * Waits until each of the nodes has had further writes acknowledged, and each of its subscribers further updates.
     */
    void awaitProgress(List<ClusterNode> clients) {
        List<LiveRecording> before = clients.stream().map(LiveLoad::recordingOf).toList();
        List<Function<LiveRecording, List<Entry>>> parts = List.of(
                LiveRecording::watch,
                LiveRecording::events,
                LiveRecording::topic,
                LiveRecording::writes,
                LiveRecording::publishes);
        for (int i = 0; i < clients.size(); i++) {
            LiveRecording earlier = before.get(i);
            awaitRecording(
                    clients.get(i),
                    "makes progress",
                    now -> parts.stream()
                            .allMatch(part -> part.apply(now).size()
                                    >= part.apply(earlier).size() + PROGRESS));
        }
    }

    /** Fails as soon as a subscription does, instead of waiting for the timeout. */
    private void awaitRecording(ClusterNode client, String description, Predicate<LiveRecording> condition) {
        cluster.await(client.name() + " " + description, Cluster.PATIENCE, () -> {
            LiveRecording now = recordingOf(client);
            return !now.failures().isEmpty() || condition.test(now);
        });
        assertThat(recordingOf(client).failures())
                .as("failures on %s", client.name())
                .isEmpty();
    }

    /** Stops sending, waits for the last updates, checks all guarantees, and prints the longest silences. */
    void finish() {
        List<ClusterNode> clients = List.copyOf(attached);
        clients.forEach(client -> client.run(node -> LiveClient.current().stopSending()));
        cluster.await(
                "nothing is in flight",
                Cluster.PATIENCE,
                () -> clients.stream()
                        .allMatch(client ->
                                client.call(node -> LiveClient.current().isIdle())));
        long total = total(clients.get(0), scoreId);
        String name = topicName;
        clients.get(0).run(node -> LiveClient.publish(node, name, LAST_MESSAGE));
        for (ClusterNode client : clients) {
            long eventsLeft = total - saved(client, LiveRecording::events).size();
            awaitRecording(
                    client,
                    "has the last updates",
                    now -> contains(now.watch(), Long.toString(total))
                            && now.events().size() >= eventsLeft
                            && contains(now.topic(), LAST_MESSAGE));
        }
        clients.forEach(this::detach);

        for (ClusterNode client : clients) {
            LiveChecks.requireWatchEndsOn(client.name(), saved(client, LiveRecording::watch), total);
            LiveChecks.requireEachEventOnce(
                    client.name(), saved(client, LiveRecording::events), savedByAll(LiveRecording::writes), total);
            int lost = LiveChecks.requireLossesSignaled(
                    client.name(), saved(client, LiveRecording::topic), savedByAll(LiveRecording::publishes));
            System.out.printf(
                    "%s, %s: %d events, %d messages lost, gaps %s; longest silence in ms: %s%n",
                    fault, client.name(), total, lost, topicGaps(client), describeSilences(client));
        }
        LiveChecks.requireSameItemAtEachPosition(savedByAll(LiveRecording::events));
        LiveChecks.requireSameItemAtEachPosition(savedByAll(LiveRecording::topic));
    }

    /** Returns the reasons for the gaps that a node's topic subscriber got. Call it after {@link #finish}. */
    List<String> topicGaps(ClusterNode client) {
        return saved(client, LiveRecording::topic).stream()
                .filter(entry -> entry.kind() == Kind.GAP)
                .map(Entry::value)
                .toList();
    }

    /** The silences of the writes and publishes are the failover itself, which subscribers cannot beat. */
    private String describeSilences(ClusterNode client) {
        return String.format(
                "writes %d, watch %d, events %d; publishes %d, topic %d",
                longestSilenceMillis(client, LiveRecording::writes),
                longestSilenceMillis(client, LiveRecording::watch),
                longestSilenceMillis(client, LiveRecording::events),
                longestSilenceMillis(client, LiveRecording::publishes),
                longestSilenceMillis(client, LiveRecording::topic));
    }

    private long longestSilenceMillis(ClusterNode client, Function<LiveRecording, List<Entry>> part) {
        return TimeUnit.NANOSECONDS.toMillis(recordings.get(client).stream()
                .map(part)
                .flatMapToLong(entries -> IntStream.range(1, entries.size())
                        .mapToLong(
                                i -> entries.get(i).nanos() - entries.get(i - 1).nanos()))
                .max()
                .orElse(0));
    }

    private List<Entry> saved(ClusterNode client, Function<LiveRecording, List<Entry>> part) {
        return recordings.get(client).stream().map(part).flatMap(List::stream).toList();
    }

    private List<Entry> savedByAll(Function<LiveRecording, List<Entry>> part) {
        return recordings.keySet().stream()
                .flatMap(client -> saved(client, part).stream())
                .toList();
    }

    private static boolean contains(List<Entry> entries, String value) {
        return entries.stream().anyMatch(entry -> entry.value().equals(value));
    }

    private static String lastPosition(List<Entry> entries) {
        return entries.isEmpty() ? "" : entries.get(entries.size() - 1).position();
    }

    private static long total(ClusterNode client, String id) {
        return client.call(node -> LedgerRequests.untilDone(node.entity(Score.class, id), new Score.Get())
                .join());
    }
}

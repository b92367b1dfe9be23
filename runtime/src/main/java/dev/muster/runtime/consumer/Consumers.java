package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.MembershipView;
import dev.muster.persistence.cassandra.CassandraSettings;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.bridge.Forwarder;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The consumers of one node. Thread safe. */
public final class Consumers {
    /** The role of a member that can run consumers whose shares are stripes of slices. */
    public static final String STRIPES_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "consumer-stripes";

    private static final Logger LOG = OneLineLogger.of(Consumers.class);
    /** A share that has said nothing for so long is not here any more. */
    private static final Duration REPORT_EXPIRY = Duration.ofSeconds(30);

    private static final EntitySettings SHARE_SETTINGS =
            EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(30)).withRemember(Remember.ENTITIES);

    private final List<ConsumerDefinition<?>> definitions;
    private final Map<String, ShareReader<?>> readers = new ConcurrentHashMap<>();
    private final Map<String, TimestampedReport> reports = new ConcurrentHashMap<>();
    private final AtomicLong attemptCounter = new AtomicLong();
    /** Those whose shares have come here in vain. */
    private final Set<String> loggedMissingConsumers = ConcurrentHashMap.newKeySet();
    /** By their names; empty until there is a node. */
    private volatile Map<String, AttachedConsumer<?>> consumersByName = Map.of();

    private record TimestampedReport(ConsumerShare.StatusReport statusReport, long atNanos) {}

    public Consumers(List<ConsumerDefinition<?>> definitions) {
        this.definitions = List.copyOf(definitions);
    }

    /** The entities that consumers are made of; none if there are no consumers. */
    public List<EntityType<?>> entityTypes() {
        return definitions.isEmpty()
                ? List.of()
                : List.of(
                        new EntityType<>(ConsumerShare.class, () -> new ConsumerShare(this), SHARE_SETTINGS),
                        EntityType.of(Forwarder.class, Forwarder::new));
    }

    /** Connects the consumers to their node before it joins. Fails if the node lacks one of their entity types. */
    public void attach(Node node, Sharding sharding) {
        Map<String, AttachedConsumer<?>> byName = new LinkedHashMap<>();
        for (ConsumerDefinition<?> definition : definitions) {
            String typeName = sharding.storedName(definition.entityClass());
            if (node.settings().storage().store() == NodeSettings.Storage.Store.CASSANDRA) {
                requireFencedWrites(
                        CassandraSettings.from(node.system().settings().config()), definition.name(), typeName);
            }
            byName.put(definition.name(), new AttachedConsumer<>(definition, node, sharding));
        }
        consumersByName = byName;
    }

    /** Events that count elsewhere must not be replaced by others. */
    static void requireFencedWrites(CassandraSettings cassandraSettings, String name, String typeName) {
        if (!cassandraSettings.isEachWriteFenced(typeName)) {
            throw new IllegalArgumentException("the consumer [" + name + "] cannot read the events of " + typeName
                    + ": the type is listed in muster.persistence.cassandra.stale-writes-found-at-recovery, "
                    + "which lets a former owner overwrite acknowledged events; remove the type from that list");
        }
    }

    /** Sees to it that all shares are at work somewhere. From then on they come by themselves wherever they are needed. */
    public void activateShares(Node node) {
        consumersByName
                .values()
                .forEach(consumer -> consumer.shareIds()
                        .forEach(shareId ->
                                activateWithRetry(node, node.entity(ConsumerShare.class, shareId.entityId()))));
    }

    private static void activateWithRetry(Node node, EntityRef<ConsumerShare> share) {
        CompletionStage<?> unused = share.ask(new ConsumerShare.Wake()).whenComplete((done, failure) -> {
            if (failure != null && !node.system().whenTerminated().isCompleted()) {
                CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> activateWithRetry(node, share));
            }
        });
    }

    /**
     * One of them.
     *
     * @throws IllegalArgumentException if the node was not started with it
     */
    public EventConsumer getConsumer(Node node, String name) {
        AttachedConsumer<?> consumer = consumersByName.get(name);
        if (consumer == null) {
            throw new IllegalArgumentException("this node has no consumer [" + name + "], only "
                    + consumersByName.keySet() + "; register it with Node.Builder.consumer");
        }
        return new EventConsumer(node, consumer);
    }

    /** Returns the consumer that a share belongs to, or null if this node was started without it. */
    @Nullable
    AttachedConsumer<?> findConsumerOfShare(String shareId) {
        AttachedConsumer<?> consumer = consumersByName.get(shareId.substring(0, shareId.indexOf('|')));
        return consumer != null && consumer.key().equals(shareId.substring(0, shareId.lastIndexOf('|')))
                ? consumer
                : null;
    }

    /** Replaces the reader of a share. The new one waits for the work of the previous one. */
    ShareReader<?> replaceReader(
            AttachedConsumer<?> consumer,
            String shareId,
            ConsumerShare.OffsetState offsetState,
            LayoutElection election) {
        closeReader(shareId);
        int share = Integer.parseInt(shareId.substring(shareId.lastIndexOf('|') + 1));
        ShareReader<?> reader = new ShareReader<>(consumer, share, offsetState, election, whenShareIdle(shareId));
        readers.put(shareId, reader);
        return reader;
    }

    /** A share has come here whose consumer this node does not have. */
    void logMissingConsumer(String shareId) {
        String consumer = shareId.substring(0, shareId.lastIndexOf('|'));
        if (loggedMissingConsumers.add(consumer)) {
            LOG.info(
                    "This node was started without the consumer [{}]. Its shares on this node are "
                            + "idle and will resume from their stored offsets once the consumer is registered again",
                    consumer);
        }
    }

    long nextAttemptId() {
        return attemptCounter.incrementAndGet();
    }

    /** Stops the reader of a share after the event in progress. */
    void closeReader(String shareId) {
        ShareReader<?> reader = readers.get(shareId);
        if (reader != null) {
            reader.close();
        }
    }

    /** Returns a future that completes when this node has finished the share's work, even that of earlier instances. */
    CompletableFuture<?> whenShareIdle(String shareId) {
        ShareReader<?> reader = readers.get(shareId);
        return reader == null
                ? CompletableFuture.completedFuture(null)
                : reader.whenIdle().toCompletableFuture();
    }

    /** A share of this node says how it is doing. */
    void onShareReport(String shareId, ConsumerShare.StatusReport statusReport) {
        reports.put(shareId, new TimestampedReport(statusReport, System.nanoTime()));
    }

    /** A share has left this node. */
    void onShareStopped(String shareId) {
        closeReader(shareId);
        reports.remove(shareId);
    }

    /** For how many seconds the oldest event has waited that a share on this node is to handle, by consumer. */
    public SortedMap<String, Double> lagSecondsByConsumer() {
        Instant now = Instant.now();
        return aggregateReports(statusReport -> statusReport.lagAt(now).toMillis() / 1000.0, Math::max);
    }

    /** How many shares on this node stand still because of a failure, by consumer. */
    public SortedMap<String, Double> failingSharesByConsumer() {
        return aggregateReports(statusReport -> statusReport.failure().isPresent() ? 1 : 0, Double::sum);
    }

    /** Returns the number of failed attempts on this node, by consumer. */
    public SortedMap<String, Long> failureCountsByConsumer() {
        SortedMap<String, Long> counts = new TreeMap<>();
        consumersByName.forEach(
                (name, consumer) -> counts.put(name, consumer.failureCount().sum()));
        return counts;
    }

    private SortedMap<String, Double> aggregateReports(
            ToDoubleFunction<ConsumerShare.StatusReport> extractor, BinaryOperator<Double> combiner) {
        SortedMap<String, Double> values = new TreeMap<>();
        consumersByName.keySet().forEach(name -> values.put(name, 0.0));
        long nowNanos = System.nanoTime();
        reports.forEach((shareId, timestampedReport) -> {
            String name = shareId.substring(0, shareId.indexOf('|'));
            if (values.containsKey(name) && nowNanos - timestampedReport.atNanos() < REPORT_EXPIRY.toNanos()) {
                values.merge(name, extractor.applyAsDouble(timestampedReport.statusReport()), combiner);
            }
        });
        return values;
    }
}

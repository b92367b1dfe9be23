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
    public static final String STRIPES_ROLE = MembershipView.OWN_ROLES + "consumer-stripes";

    private static final Logger LOG = OneLineLogger.of(Consumers.class);
    /** A share that has said nothing for so long is not here any more. */
    private static final Duration LATEST_REPORT = Duration.ofSeconds(30);

    private static final EntitySettings SETTINGS =
            EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(30)).withRemember(Remember.ENTITIES);

    private final List<ConsumerDefinition<?>> definitions;
    private final Map<String, ShareReader<?>> readers = new ConcurrentHashMap<>();
    private final Map<String, Reported> reports = new ConcurrentHashMap<>();
    private final AtomicLong attempts = new AtomicLong();
    /** Those whose shares have come here in vain. */
    private final Set<String> missing = ConcurrentHashMap.newKeySet();
    /** By their names; empty until there is a node. */
    private volatile Map<String, AttachedConsumer<?>> attached = Map.of();

    private record Reported(ConsumerShare.Report report, long atNanos) {}

    public Consumers(List<ConsumerDefinition<?>> definitions) {
        this.definitions = List.copyOf(definitions);
    }

    /** The entities that consumers are made of; none if there are no consumers. */
    public List<EntityType<?>> types() {
        return definitions.isEmpty()
                ? List.of()
                : List.of(
                        new EntityType<>(ConsumerShare.class, () -> new ConsumerShare(this), SETTINGS),
                        EntityType.of(Forwarder.class, Forwarder::new));
    }

    /** Connects the consumers to their node before it joins. Fails if the node lacks one of their entity types. */
    public void attach(Node node, Sharding sharding) {
        Map<String, AttachedConsumer<?>> all = new LinkedHashMap<>();
        for (ConsumerDefinition<?> definition : definitions) {
            String typeName = sharding.storedName(definition.type());
            if (node.settings().storage().store() == NodeSettings.Storage.Store.CASSANDRA) {
                requireFence(CassandraSettings.from(node.system().settings().config()), definition.name(), typeName);
            }
            all.put(definition.name(), new AttachedConsumer<>(definition, node, sharding));
        }
        attached = all;
    }

    /** Events that count elsewhere must not be replaced by others. */
    static void requireFence(CassandraSettings store, String name, String typeName) {
        if (!store.isEachWriteFenced(typeName)) {
            throw new IllegalArgumentException("the consumer [" + name + "] cannot read the events of " + typeName
                    + ": muster.persistence.cassandra.stale-writes-found-at-recovery lets a former owner's writes take the place of"
                    + " acknowledged ones; take the type off that list");
        }
    }

    /** Sees to it that all shares are at work somewhere. From then on they come by themselves wherever they are needed. */
    public void start(Node node) {
        attached.values()
                .forEach(consumer ->
                        consumer.parts().forEach(part -> wake(node, node.entity(ConsumerShare.class, part.id()))));
    }

    private static void wake(Node node, EntityRef<ConsumerShare> share) {
        CompletionStage<?> unused = share.ask(new ConsumerShare.Wake()).whenComplete((done, failure) -> {
            if (failure != null && !node.system().whenTerminated().isCompleted()) {
                CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> wake(node, share));
            }
        });
    }

    /**
     * One of them.
     *
     * @throws IllegalArgumentException if the node was not started with it
     */
    public EventConsumer consumer(Node node, String name) {
        AttachedConsumer<?> consumer = attached.get(name);
        if (consumer == null) {
            throw new IllegalArgumentException(
                    "this node has no consumer [" + name + "], only " + attached.keySet() + "; add it at the start");
        }
        return new EventConsumer(node, consumer);
    }

    /** Returns the consumer that a share belongs to, or null if this node was started without it. */
    @Nullable
    AttachedConsumer<?> consumerOf(String shareId) {
        AttachedConsumer<?> consumer = attached.get(shareId.substring(0, shareId.indexOf('|')));
        return consumer != null && consumer.key().equals(shareId.substring(0, shareId.lastIndexOf('|')))
                ? consumer
                : null;
    }

    /** Replaces the reader of a share. The new one waits for the work of the previous one. */
    ShareReader<?> newReader(
            AttachedConsumer<?> consumer, String shareId, ConsumerShare.Progress from, LayoutElection election) {
        close(shareId);
        int share = Integer.parseInt(shareId.substring(shareId.lastIndexOf('|') + 1));
        ShareReader<?> reader = new ShareReader<>(consumer, share, from, election, idle(shareId));
        readers.put(shareId, reader);
        return reader;
    }

    /** A share has come here whose consumer this node does not have. */
    void misses(String shareId) {
        String consumer = shareId.substring(0, shareId.lastIndexOf('|'));
        if (missing.add(consumer)) {
            LOG.info(
                    "This node was started without the consumer [{}], which rests here, and goes on where it was when it is there again",
                    consumer);
        }
    }

    long nextAttempt() {
        return attempts.incrementAndGet();
    }

    /** Stops the reader of a share after the event in progress. */
    void close(String shareId) {
        ShareReader<?> reader = readers.get(shareId);
        if (reader != null) {
            reader.close();
        }
    }

    /** Returns a future that completes when this node has finished the share's work, even that of earlier instances. */
    CompletableFuture<?> idle(String shareId) {
        ShareReader<?> reader = readers.get(shareId);
        return reader == null
                ? CompletableFuture.completedFuture(null)
                : reader.idle().toCompletableFuture();
    }

    /** A share of this node says how it is doing. */
    void reported(String shareId, ConsumerShare.Report report) {
        reports.put(shareId, new Reported(report, System.nanoTime()));
    }

    /** A share has left this node. */
    void left(String shareId) {
        close(shareId);
        reports.remove(shareId);
    }

    /** For how many seconds the oldest event has waited that a share on this node is to handle, by consumer. */
    public SortedMap<String, Double> lagSeconds() {
        Instant now = Instant.now();
        return figures(report -> report.lag(now).toMillis() / 1000.0, Math::max);
    }

    /** How many shares on this node stand still because of a failure, by consumer. */
    public SortedMap<String, Double> failing() {
        return figures(report -> report.failure().isPresent() ? 1 : 0, Double::sum);
    }

    /** Returns the number of failed attempts on this node, by consumer. */
    public SortedMap<String, Long> failures() {
        SortedMap<String, Long> counts = new TreeMap<>();
        attached.forEach(
                (name, consumer) -> counts.put(name, consumer.failures().sum()));
        return counts;
    }

    private SortedMap<String, Double> figures(
            ToDoubleFunction<ConsumerShare.Report> figure, BinaryOperator<Double> both) {
        SortedMap<String, Double> values = new TreeMap<>();
        attached.keySet().forEach(name -> values.put(name, 0.0));
        long nowNanos = System.nanoTime();
        reports.forEach((shareId, reported) -> {
            String name = shareId.substring(0, shareId.indexOf('|'));
            if (values.containsKey(name) && nowNanos - reported.atNanos() < LATEST_REPORT.toNanos()) {
                values.merge(name, figure.applyAsDouble(reported.report()), both);
            }
        });
        return values;
    }
}

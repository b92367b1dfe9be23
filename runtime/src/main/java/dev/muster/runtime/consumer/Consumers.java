package dev.muster.runtime.consumer;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.admin.AdminReports;
import dev.muster.runtime.console.ProblemReport;
import dev.muster.runtime.feature.MetricList;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import dev.muster.sharding.bridge.Forwarder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Manages the consumers of one node. It provides the entity types that run them, holds the readers of the shares that
 * are active on this node, and aggregates the shares' status reports into metrics. Thread safe.
 */
public final class Consumers implements NodeFeature {
    private static final Logger LOG = OneLineLogger.of(Consumers.class);
    /** A report older than this is ignored, because its share is idle or no longer on this node. */
    private static final Duration REPORT_EXPIRY = Duration.ofSeconds(30);

    private static final Duration ACTIVATION_RETRY_DELAY = Duration.ofSeconds(1);
    private static final EntitySettings SHARE_SETTINGS =
            EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(30)).withRemember(Remember.ENTITIES);

    private final List<ConsumerDefinition<?>> definitions;
    private final Map<String, ShareReader<?>> readers = new ConcurrentHashMap<>();
    private final Map<String, TimestampedReport> reports = new ConcurrentHashMap<>();
    private final AtomicLong attemptCounter = new AtomicLong();
    /** The consumers that this node lacks although it was assigned one of their shares. Each is logged only once. */
    private final Set<String> loggedMissingConsumers = ConcurrentHashMap.newKeySet();
    /** Empty until {@link #attach} is called. */
    private volatile Map<String, AttachedConsumer<?>> consumersByName = Map.of();

    private volatile Platform platform = Platform.Real.INSTANCE;
    private volatile Runnable onShareHeld = () -> {};

    private record TimestampedReport(ConsumerShare.StatusReport statusReport, long atNanos) {}

    public Consumers(List<ConsumerDefinition<?>> definitions) {
        this.definitions = List.copyOf(definitions);
    }

    @Override
    public List<EntityType<?>> entityTypes() {
        return definitions.isEmpty()
                ? List.of()
                : List.of(
                        new EntityType<>(ConsumerShare.class, () -> new ConsumerShare(this), SHARE_SETTINGS),
                        EntityType.of(Forwarder.class, Forwarder::new));
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        attach(node);
        hooks.whenJoined().add(this::activateShares);
        hooks.metrics().add(this::addMetrics);
        ConsumerEndpoints endpoints = new ConsumerEndpoints(this);
        hooks.adminReads().put("/muster/consumers", endpoints::listConsumers);
        hooks.adminCommands().put("/muster/consumers/pause", endpoints::pause);
        hooks.adminCommands().put("/muster/consumers/resume", endpoints::resume);
        hooks.adminCommands().put("/muster/consumers/reset", endpoints::reset);
        hooks.adminCommands().put("/muster/consumers/skip", endpoints::skip);
        hooks.memberProblems()
                .put("stalledConsumerShares", () -> localStalledShares().size());
        hooks.consoleReports()
                .put(
                        "stalled-consumers",
                        () -> ProblemReport.ofStalledConsumers(
                                AdminJson.toTree(endpoints.listConsumers(AdminReports.UNFILTERED))));
    }

    /**
     * Connects the consumers to their node before it joins the cluster. Throws if the node does not host the entity
     * type of a consumer.
     */
    public void attach(NodeServices node) {
        if (definitions.isEmpty()) {
            return; // The node may have no journal, so its event log must not be opened.
        }
        for (ConsumerDefinition<?> definition : definitions) {
            String unused = node.sharding().storedName(definition.entityClass());
        }
        attach(new NodeConsumerHost(node));
    }

    void attach(ConsumerHost host) {
        Map<String, AttachedConsumer<?>> byName = new LinkedHashMap<>();
        definitions.forEach(definition -> byName.put(definition.name(), new AttachedConsumer<>(definition, host)));
        platform = host.platform();
        consumersByName = byName;
        Map<Class<?>, List<AttachedConsumer<?>>> byType = new LinkedHashMap<>();
        definitions.forEach(definition -> byType.computeIfAbsent(definition.entityClass(), type -> new ArrayList<>())
                .add(requireConsumer(definition.name())));
        byType.forEach((type, ofType) -> host.deletionHoldOf(type).setReaders(new TypeReaders(host, ofType)));
        onShareHeld = host::onShareHeld;
    }

    /**
     * Activates every share of every consumer. Shares are remembered entities, so afterward they restart automatically
     * when their shard moves.
     */
    public void activateShares() {
        for (AttachedConsumer<?> consumer : consumersByName.values()) {
            consumer.shareIds().forEach(shareId -> activateWithRetry(consumer.host(), shareId));
        }
    }

    static void activateWithRetry(ConsumerHost host, ShareId shareId) {
        if (!host.isRunning()) {
            return;
        }
        CompletionStage<?> unused = host.entity(ConsumerShare.class, shareId.entityId())
                .ask(new ConsumerShare.Wake())
                .exceptionallyCompose(failure -> host.platform()
                        .orTimeout(new CompletableFuture<Void>(), ACTIVATION_RETRY_DELAY)
                        .whenComplete((never, elapsed) -> activateWithRetry(host, shareId)));
    }

    /**
     * Returns the handle that controls the consumer with the given name.
     *
     * @throws IllegalArgumentException if the node was started without that consumer
     */
    public EventConsumer getConsumer(String name) {
        return new EventConsumer(requireConsumer(name));
    }

    List<String> names() {
        return consumersByName.keySet().stream().sorted().toList();
    }

    AttachedConsumer<?> requireConsumer(String name) {
        AttachedConsumer<?> consumer = consumersByName.get(name);
        if (consumer == null) {
            throw new IllegalArgumentException("this node has no consumer [" + name + "], only "
                    + consumersByName.keySet() + "; register it with Node.Builder.consumer");
        }
        return consumer;
    }

    /** Returns the consumer that a share belongs to, or null if this node was started without it. */
    @Nullable
    AttachedConsumer<?> findConsumerOfShare(String shareId) {
        AttachedConsumer<?> consumer = consumersByName.get(shareId.substring(0, shareId.indexOf('|')));
        return consumer != null && consumer.key().equals(shareId.substring(0, shareId.lastIndexOf('|')))
                ? consumer
                : null;
    }

    /**
     * Closes the share's current reader and creates a new one, which starts only after the previous one has finished
     * its work.
     */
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

    /** Logs, once per consumer, that a share was activated on this node although the node lacks its consumer. */
    void logMissingConsumer(String shareId) {
        String consumer = shareId.substring(0, shareId.lastIndexOf('|'));
        if (loggedMissingConsumers.add(consumer)) {
            LOG.info(
                    "This node was started without the consumer [{}]. Its shares on this node are "
                            + "idle and will resume from their stored offsets once the consumer is registered again",
                    consumer);
        }
    }

    Instant now() {
        return platform.now();
    }

    void onShareHeld() {
        onShareHeld.run();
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

    /**
     * Returns a future that completes when the share has no work in progress on this node, including work started by
     * earlier instances of its entity.
     */
    CompletableFuture<?> whenShareIdle(String shareId) {
        ShareReader<?> reader = readers.get(shareId);
        return reader == null
                ? CompletableFuture.completedFuture(null)
                : reader.whenIdle().toCompletableFuture();
    }

    void onShareReport(String shareId, ConsumerShare.StatusReport statusReport) {
        reports.put(shareId, new TimestampedReport(statusReport, platform.nanoTime()));
    }

    /** Returns why a share is stalled, if it is on this node and has reported a failure. */
    Optional<String> findFailure(ShareId shareId) {
        return Optional.ofNullable(reports.get(shareId.entityId()))
                .flatMap(report -> report.statusReport().failure());
    }

    void onShareStopped(String shareId) {
        closeReader(shareId);
        reports.remove(shareId);
    }

    /** Returns, for each consumer, how long the oldest unhandled event of its shares on this node has been waiting. */
    public SortedMap<String, Double> lagSecondsByConsumer() {
        Instant now = platform.now();
        SortedMap<String, Double> lags =
                aggregateReports(statusReport -> statusReport.lagAt(now).toMillis() / 1000.0, Math::max);
        consumersByName.forEach((name, consumer) ->
                lags.merge(name, consumer.host().eventLogStalledFor().toMillis() / 1000.0, Math::max));
        return lags;
    }

    /** Returns, for each consumer, how many of its shares on this node are stalled by a failure. */
    public SortedMap<String, Double> failingSharesByConsumer() {
        return aggregateReports(statusReport -> statusReport.failure().isPresent() ? 1 : 0, Double::sum);
    }

    private void addMetrics(MetricList metrics) {
        metrics.add(
                "muster_consumer_lag_seconds",
                "How long the oldest unhandled event of a consumer on this node has been waiting.",
                "consumer",
                lagSecondsByConsumer());
        metrics.add(
                "muster_consumer_failing_shares",
                "Shares of a consumer on this node that are stalled by a failure.",
                "consumer",
                failingSharesByConsumer());
        metrics.add(
                "muster_consumer_failures_total",
                "Failed attempts of a consumer on this node to read or handle events.",
                "consumer",
                countsOf(AttachedConsumer::failureCount));
        metrics.add(
                "muster_consumer_skipped_events_total",
                "Failing events that a consumer on this node was told to skip.",
                "consumer",
                countsOf(AttachedConsumer::skipCount));
        metrics.add(
                "muster_consumer_erasures_total",
                "Erasures that a consumer on this node has handled.",
                "consumer",
                countsOf(AttachedConsumer::erasureCount));
    }

    private Map<String, Long> countsOf(Function<AttachedConsumer<?>, LongAdder> counter) {
        Map<String, Long> counts = new TreeMap<>();
        consumersByName.forEach(
                (name, consumer) -> counts.put(name, counter.apply(consumer).sum()));
        return counts;
    }

    /** Returns the shares on this node that are failing, or have hung for about a minute. */
    List<StalledShare> localStalledShares() {
        List<StalledShare> stalled = new ArrayList<>();
        for (String name : names()) {
            for (ShareId shareId : requireConsumer(name).shareIds()) {
                TimestampedReport report = reports.get(shareId.entityId());
                if (report != null && isCurrent(report)) {
                    report.statusReport().toStalledShare(name, shareId.index()).ifPresent(stalled::add);
                }
            }
        }
        return stalled;
    }

    private boolean isCurrent(TimestampedReport report) {
        return platform.nanoTime() - report.atNanos() < REPORT_EXPIRY.toNanos();
    }

    private SortedMap<String, Double> aggregateReports(
            ToDoubleFunction<ConsumerShare.StatusReport> extractor, BinaryOperator<Double> combiner) {
        SortedMap<String, Double> values = new TreeMap<>();
        consumersByName.keySet().forEach(name -> values.put(name, 0.0));
        reports.forEach((shareId, timestampedReport) -> {
            String name = shareId.substring(0, shareId.indexOf('|'));
            if (values.containsKey(name) && isCurrent(timestampedReport)) {
                values.merge(name, extractor.applyAsDouble(timestampedReport.statusReport()), combiner);
            }
        });
        return values;
    }
}

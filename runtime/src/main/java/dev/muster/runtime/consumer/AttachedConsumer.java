package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import dev.muster.runtime.consumer.LayoutElection.Vote;
import dev.muster.sharding.bridge.StoredEventNames;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * The runtime state of one consumer on a started node: its thread pool and its target. All
 * of the consumer's shares (partitions) on the node use the same instance. Thread safe.
 */
final class AttachedConsumer<V> {
    private static final Duration VOTE_TIMEOUT = Duration.ofSeconds(5);

    private final ConsumerDefinition<V> definition;
    private final ConsumerHost host;
    private final String typeName;
    private final String key;
    private final Executor executor;
    private final ConsumerTarget<V> target;
    private final LongAdder failureCount = new LongAdder();
    private final LongAdder skipCount = new LongAdder();
    private final LongAdder erasureCount = new LongAdder();

    AttachedConsumer(ConsumerDefinition<V> definition, ConsumerHost host) {
        if (definition.handlesErasures() && !host.supportsErasures()) {
            throw new IllegalArgumentException("the consumer [" + definition.name()
                    + "] handles erasures, which a custom EventLog cannot supply; remove the erasure handler, or"
                    + " restore the default of the journal's event-log setting");
        }
        this.definition = definition;
        this.host = host;
        this.typeName = host.storedName(definition.entityClass());
        this.key = ShareId.consumerKey(definition.name(), typeName);
        this.executor = host.newExecutor(definition.name());
        this.target = definition.targetFactory().apply(host, executor);
    }

    String name() {
        return definition.name();
    }

    ConsumerHost host() {
        return host;
    }

    boolean sendsMessages() {
        return definition.sendsMessages();
    }

    boolean handlesErasures() {
        return definition.handlesErasures();
    }

    /** Returns whether the consumer's offsets must stop a release that does not handle erasures. */
    boolean marksOffsets() {
        return handlesErasures() && !host.keepsRollback();
    }

    /** Returns the consumer's name and entity type, as in {@code bills|Order}. */
    String key() {
        return key;
    }

    String typeName() {
        return typeName;
    }

    /** Returns the consumer's own thread pool. The consumer's user code never runs on any other thread. */
    Executor executor() {
        return executor;
    }

    ConsumerTarget<V> target() {
        return target;
    }

    LongAdder failureCount() {
        return failureCount;
    }

    LongAdder skipCount() {
        return skipCount;
    }

    LongAdder erasureCount() {
        return erasureCount;
    }

    /** Returns the reports of the shares that reply in time, by share number. The stage does not fail. */
    CompletionStage<SortedMap<Integer, StatusReport>> collectAvailableReports(Duration timeout) {
        SortedMap<Integer, StatusReport> reports = new ConcurrentSkipListMap<>();
        return CompletableFuture.allOf(shareIds().stream()
                        .map(shareId -> host.entity(ConsumerShare.class, shareId.entityId())
                                .ask(new ConsumerShare.GetReport(), timeout)
                                .thenAccept(report -> reports.put(shareId.index(), report))
                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .handle((all, someMissing) -> reports);
    }

    List<ShareId> shareIds() {
        return IntStream.range(0, ShareId.SHARE_COUNT)
                .mapToObj(share -> new ShareId(key, share))
                .toList();
    }

    /** Decodes a stored event. This runs user code, namely the event's constructor and its upcasts. */
    @SuppressWarnings("unchecked") // An entity type decodes only values of V, and no user code sees an erasure as a V.
    EntityEvent<V> decode(EntityEvent<Object> stored) {
        if (ErasureItems.isErasure(stored)) {
            return (EntityEvent<V>) stored;
        }
        if (!stored.isGap() && stored.event() instanceof ConsumerLog.Undecodable damaged) {
            throw new IllegalStateException(
                    "the stored event cannot be deserialized: " + ConsumerFailures.describe(damaged.cause()),
                    damaged.cause());
        }
        EntityEvent<V> decoded =
                stored.map(event -> (V) host.decodeEvent(definition.entityClass(), stored.entityId(), event));
        return decoded.isGap() ? decoded : decoded.withContext(StoredEventNames.contextOf(stored.event()));
    }

    /**
     * Asks all shares for their vote in the {@link LayoutElection}. Completes early, with a single vote, as soon as one
     * share reports a layout.
     */
    CompletionStage<List<Vote>> collectVotes() {
        CompletableFuture<List<Vote>> result = new CompletableFuture<>();
        List<CompletableFuture<Vote>> votes = shareIds().stream()
                .map(shareId -> host.entity(ConsumerShare.class, shareId.entityId())
                        .ask(new ConsumerShare.GetVote(), VOTE_TIMEOUT)
                        .handle((vote, failure) -> {
                            if (vote == Vote.RANGES || vote == Vote.STRIPES) {
                                result.complete(List.of(vote));
                            }
                            return failure == null ? vote : Vote.UNKNOWN;
                        })
                        .toCompletableFuture())
                .toList();
        CompletionStage<?> unused = CompletableFuture.allOf(votes.toArray(CompletableFuture[]::new))
                .thenRun(() -> result.complete(
                        votes.stream().map(CompletableFuture::join).toList()));
        return result;
    }
}

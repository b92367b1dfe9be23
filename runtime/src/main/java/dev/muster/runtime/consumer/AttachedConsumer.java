package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.LayoutElection.Vote;
import dev.muster.sharding.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/**
 * The runtime state of one consumer on a started node: its thread pool, its target and its access to the event log. All
 * of the consumer's shares (partitions) on the node use the same instance. Thread safe.
 */
final class AttachedConsumer<V> {
    private static final Duration VOTE_TIMEOUT = Duration.ofSeconds(5);

    private final Node node;
    private final Sharding sharding;
    private final Class<?> entityClass;
    private final String typeName;
    private final String key;
    private final EventLog eventLog;
    private final ExecutorService executor;
    private final ConsumerTarget<V> target;
    private final LongAdder failureCount = new LongAdder();

    AttachedConsumer(ConsumerDefinition<V> definition, Node node, Sharding sharding) {
        this.node = node;
        this.sharding = sharding;
        this.entityClass = definition.entityClass();
        this.typeName = sharding.storedName(entityClass);
        this.key = definition.name() + "|" + typeName;
        this.eventLog = EventLog.of(node.system());
        this.executor =
                newExecutor(definition.name(), node.system().dynamicAccess().classLoader());
        this.target = definition.targetFactory().apply(node, executor);
        node.system().classicSystem().registerOnTermination((Runnable) executor::shutdownNow);
    }

    /**
     * Creates an unbounded pool, which is safe because each share runs one task at a time. Idle threads exit after a
     * minute.
     */
    private static ExecutorService newExecutor(String name, ClassLoader classLoader) {
        AtomicInteger threadCount = new AtomicInteger();
        return Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, "muster-consumer-" + name + "-" + threadCount.incrementAndGet());
            thread.setDaemon(true);
            thread.setContextClassLoader(classLoader);
            return thread;
        });
    }

    Node node() {
        return node;
    }

    /** Returns the consumer's name and entity type, as in {@code bills|Order}. */
    String key() {
        return key;
    }

    String typeName() {
        return typeName;
    }

    EventLog eventLog() {
        return eventLog;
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

    List<ShareId> shareIds() {
        return IntStream.range(0, ShareId.SHARE_COUNT)
                .mapToObj(share -> new ShareId(key, share))
                .toList();
    }

    boolean isEventOrGap(EntityEvent<Object> stored) {
        return stored.isGap() || sharding.isStoredEvent(stored.event());
    }

    /** Decodes a stored event. This runs user code, namely the event's constructor and its upcasts. */
    @SuppressWarnings("unchecked") // An entity type with events of type V decodes only values of V.
    EntityEvent<V> decode(EntityEvent<Object> stored) {
        return stored.map(event -> (V) sharding.storedEvent(entityClass, event));
    }

    LayoutElection newElection() {
        return new LayoutElection(
                this::allMembersSupportStripes,
                node.system().settings().config().getBoolean("muster.keep-rollback"));
    }

    boolean allMembersSupportStripes() {
        for (Member member : Cluster.get(node.system()).state().getMembers()) {
            if (!member.hasRole(Consumers.STRIPES_ROLE)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Asks all shares for their vote in the {@link LayoutElection}. Completes early, with a single vote, as soon as one
     * share reports a layout.
     */
    CompletionStage<List<Vote>> collectVotes() {
        CompletableFuture<List<Vote>> result = new CompletableFuture<>();
        List<CompletableFuture<Vote>> votes = shareIds().stream()
                .map(shareId -> node.entity(ConsumerShare.class, shareId.entityId())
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

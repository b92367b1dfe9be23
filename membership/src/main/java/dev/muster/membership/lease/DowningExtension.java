package dev.muster.membership.lease;

import com.typesafe.config.Config;
import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionLog;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.SwimExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * What others may know of the downing of one actor system, and what they may tell it. Written by {@link DowningActor} alone, read by
 * anyone. Thread safe.
 */
public final class DowningExtension implements Extension {
    private static final Logger log = OneLineLogger.of(DowningExtension.class);

    /** Where others are told, who may take their time: {@link DowningActor} renews the lease meanwhile. */
    private final Executor telling;

    private final boolean isNeeded;
    private volatile long untilNanos = System.nanoTime();
    private volatile long othersUntilNanos = untilNanos;
    private final CompletableFuture<Void> granted = new CompletableFuture<>();
    private final DecisionLog decisions = new DecisionLog();
    private final List<Consumer<Decision>> listeners = new CopyOnWriteArrayList<>();
    /** Ends when the listeners have been told all decisions so far. */
    private CompletableFuture<Void> told = CompletableFuture.completedFuture(null);

    private volatile @Nullable ActorRef actor;

    DowningExtension(ExtendedActorSystem system) {
        this.telling = system.dispatchers().lookup(SwimExtension.BLOCKING_DISPATCHER);
        Config config = system.settings().config();
        this.isNeeded = MusterDowning.isNamedBy(config) && !config.getBoolean(DowningConfig.DRY_RUN);
        if (!isNeeded) {
            granted.complete(null);
        }
    }

    /** The one of {@code system}. */
    public static DowningExtension get(ActorSystem system) {
        return DowningExtensionId.INSTANCE.get(system);
    }

    /** Whether nodes here need a lease to act. */
    public boolean isNeeded() {
        return isNeeded;
    }

    /** Whether this node may act now. */
    public boolean isValid() {
        return !isNeeded || untilNanos - System.nanoTime() > 0;
    }

    /** For how long it may. */
    public Duration left() {
        return isNeeded
                ? Duration.ofNanos(Math.max(0, untilNanos - System.nanoTime()))
                : Duration.ofNanos(Long.MAX_VALUE);
    }

    /** Completes once this node has a lease for the first time; nobody who waits for that holds up another. */
    public CompletionStage<Void> granted() {
        return granted.isDone() ? granted.minimalCompletionStage() : granted.thenRunAsync(() -> {}, telling);
    }

    /** Completes when no removed member can act any more. */
    public CompletionStage<Void> othersEnded() {
        long leftNanos = othersUntilNanos - System.nanoTime();
        return leftNanos <= 0
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(
                        () -> {}, CompletableFuture.delayedExecutor(leftNanos, TimeUnit.NANOSECONDS, telling));
    }

    /** Whoever started the process of {@code node} says that it has ended. Does nothing where Muster does not down. */
    public void ended(NodeId node) {
        ActorRef present = actor;
        if (present != null) {
            present.tell(new DowningActor.Ended(node), ActorRef.noSender());
        }
    }

    /** This node is of the cluster {@code clusterId}, of which {@code records} keep a record; {@code known} is the last that was seen. */
    public void isOf(long clusterId, Records records, ClusterRecord known) {
        ActorRef present = actor;
        if (present != null) {
            present.tell(new DowningActor.Kept(clusterId, records, known), ActorRef.noSender());
        }
    }

    /** The last decisions of this node, the oldest first. */
    public List<Decision> decisions() {
        synchronized (decisions) {
            return decisions.decisions();
        }
    }

    /** Calls {@code listener} with each decision from now on, in their order, on a thread that may block. */
    public Subscription listen(Consumer<Decision> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** A listener is not ours: however long it takes and whatever it throws, nobody else waits for it but the other listeners. */
    void decided(Decision decision) {
        synchronized (decisions) {
            decisions.add(decision);
        }
        List<Consumer<Decision>> present = List.copyOf(listeners);
        told = told.thenRunAsync(
                () -> present.stream().filter(listeners::contains).forEach(listener -> tell(listener, decision)),
                telling);
    }

    private static void tell(Consumer<Decision> listener, Decision decision) {
        try {
            listener.accept(decision);
        } catch (RuntimeException | Error thrown) {
            log.error("A listener to downing failed on [{}]", decision.victims(), thrown);
        }
    }

    void startedAs(ActorRef started) {
        actor = started;
    }

    void lasts(long thenNanos) {
        untilNanos = thenNanos;
        if (!granted.isDone() && isValid()) {
            granted.complete(null);
        }
    }

    void othersLast(long thenNanos) {
        if (thenNanos - othersUntilNanos > 0) {
            othersUntilNanos = thenNanos;
        }
    }

    /** Finds the {@link DowningExtension} of an actor system. */
    static final class DowningExtensionId extends AbstractExtensionId<DowningExtension> {
        static final DowningExtensionId INSTANCE = new DowningExtensionId();

        private DowningExtensionId() {}

        @Override
        public DowningExtension createExtension(ExtendedActorSystem system) {
            return new DowningExtension(system);
        }
    }
}

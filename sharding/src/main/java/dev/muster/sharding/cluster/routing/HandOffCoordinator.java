package dev.muster.sharding.cluster.routing;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Repeats;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.PrepareHandOff;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's side of the hand-off protocol for one entity type. It asks the owners to quiesce shards, and
 * returns the shards that quiesce within {@link #roundTimeout}. Only one round runs at a time. Thread safe.
 */
final class HandOffCoordinator {
    private final HandOffDeadlines deadlines;
    private final String typeName;
    private final Executor afterRoundTimeout;
    private final IntFunction<Executor> beforeRepetition;
    private final BiConsumer<String, PrepareHandOff> sendToOwner;

    @GuardedBy("this")
    private long round;

    @GuardedBy("this")
    private @Nullable Round currentRound;

    /** One round of preparation, with the shards that are still pending and those already quiesced. */
    private final class Round {
        private final long number;
        private final long startNanos = System.nanoTime();
        private final Map<String, SortedSet<ShardId>> byOwner;
        private final Set<ShardId> pending = new TreeSet<>();
        private final Set<ShardId> quiesced = new TreeSet<>();
        private final CompletableFuture<Collection<ShardId>> done = new CompletableFuture<>();

        Round(long number, Map<String, SortedSet<ShardId>> byOwner) {
            this.number = number;
            this.byOwner = byOwner;
            byOwner.values().forEach(pending::addAll);
        }

        /**
         * Returns the quiesced shards, or none if this node stalled for so long that the owners may have resumed
         * serving them.
         */
        Collection<ShardId> shardsToMove() {
            boolean isLate =
                    System.nanoTime() - startNanos > deadlines.senders().toNanos();
            return isLate ? List.of() : quiesced;
        }
    }

    /**
     * Creates the hand-off coordinator of an entity type.
     *
     * @param executor runs the round timeouts
     * @param sendToOwner sends a request to the owner at an address, if that node is a member
     */
    HandOffCoordinator(
            String typeName,
            HandOffDeadlines deadlines,
            NodeThreads threads,
            Executor executor,
            BiConsumer<String, PrepareHandOff> sendToOwner) {
        this.typeName = typeName;
        this.deadlines = deadlines;
        this.afterRoundTimeout = threads.delayed(roundTimeout(deadlines), executor);
        this.beforeRepetition = number -> threads.delayed(Repeats.BACKOFF.delay(number), executor);
        this.sendToOwner = sendToOwner;
    }

    /** Returns a time that is longer than that after which an owner abandons a hand-off. */
    static Duration roundTimeout(HandOffDeadlines deadlines) {
        return deadlines.prepare().plusSeconds(1);
    }

    /**
     * Prepares the hand-off of shards.
     *
     * @param byOwner the shards to move, grouped by the address of their current owner
     * @return the shards that quiesced in time; the others stay where they are. Empty if another round is in progress
     */
    synchronized CompletionStage<Collection<ShardId>> prepare(Map<String, SortedSet<ShardId>> byOwner) {
        if (currentRound != null) {
            return CompletableFuture.completedFuture(List.of());
        }
        Round started = new Round(++round, Map.copyOf(byOwner));
        currentRound = started;
        requestAndRepeat(started, 1);
        afterRoundTimeout.execute(() -> finishRound(started));
        return started.done;
    }

    private void requestAndRepeat(Round round, int nextRepetition) {
        if (requestPendingShards(round, address -> true)) {
            beforeRepetition.apply(nextRepetition).execute(() -> requestAndRepeat(round, nextRepetition + 1));
        }
    }

    void onMessagesLost(NodeId peer) {
        updateRound(round -> requestPendingShards(round, peer.address()::equals));
    }

    /** Sends the requests and returns true, but not after the owners' timeout, when they would start over. */
    private synchronized boolean requestPendingShards(Round round, Predicate<String> isSelected) {
        if (currentRound != round
                || System.nanoTime() - round.startNanos >= deadlines.prepare().toNanos()) {
            return false;
        }
        round.byOwner.forEach((address, shards) -> {
            List<Integer> pending = shards.stream()
                    .filter(round.pending::contains)
                    .map(ShardId::number)
                    .toList();
            if (!pending.isEmpty() && isSelected.test(address)) {
                sendToOwner.accept(address, new PrepareHandOff(typeName, pending, round.number));
            }
        });
        return true;
    }

    void onPrepared(HandOffPrepared message) {
        updateRound(message.round(), round -> {
            for (int number : message.shards()) {
                ShardId shard = new ShardId(number);
                if (round.pending.remove(shard)) {
                    round.quiesced.add(shard);
                }
            }
        });
    }

    /**
     * Excludes the shards that an owner has withdrawn. Their current owner, whichever node that is, has not quiesced
     * them.
     */
    void onWithdrawn(HandOffWithdrawn message) {
        List<ShardId> shards = message.shards().stream().map(ShardId::new).toList();
        updateRound(message.round(), round -> excludeShards(round, shards));
    }

    /** Excludes the shards of a removed member, because they will be reallocated anyway. */
    void onMemberRemoved(NodeId node) {
        updateRound(round -> excludeShards(round, round.byOwner.getOrDefault(node.address(), new TreeSet<>())));
    }

    private static void excludeShards(Round round, Collection<ShardId> shards) {
        round.pending.removeAll(shards);
        round.quiesced.removeAll(shards);
    }

    /** Applies the update only if it refers to the current round. */
    private void updateRound(long number, Consumer<Round> update) {
        updateRound(round -> {
            if (round.number == number) {
                update.accept(round);
            }
        });
    }

    private void updateRound(Consumer<Round> update) {
        Round complete;
        synchronized (this) {
            Round round = currentRound;
            if (round == null) {
                return;
            }
            update.accept(round);
            complete = round.pending.isEmpty() ? round : null;
        }
        if (complete != null) {
            finishRound(complete);
        }
    }

    private void finishRound(Round round) {
        synchronized (this) {
            if (currentRound != round) {
                return;
            }
            currentRound = null;
        }
        round.done.complete(round.shardsToMove());
    }
}

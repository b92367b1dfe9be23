package dev.muster.crdt.replication;

import dev.muster.crdt.Level;
import dev.muster.crdt.LevelNotReached;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.RightsNotReceived;
import dev.muster.crdt.replication.ReplicatorActor.Command;
import dev.muster.crdt.replication.ReplicatorActor.GiveBack;
import dev.muster.crdt.replication.ReplicatorActor.Take;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** The futures of those who wait for the replicator, by the numbers of their requests. Not thread safe: its actor owns it. */
final class Promises {
    private final Map<Long, Promise> promises = new HashMap<>();
    private final Map<Long, Take> takes = new HashMap<>();
    private long lastRequest;

    /** What was promised to whom, and what to say if it cannot be kept. */
    private record Promise(CompletableFuture<Void> future, Function<Outcome, RuntimeException> failure) {}

    long ofLevel(Level level, CompletableFuture<Void> future) {
        promises.put(
                ++lastRequest, new Promise(future, end -> new LevelNotReached(level, end.reached(), end.needed())));
        return lastRequest;
    }

    long ofSession(CompletableFuture<Void> future) {
        promises.put(
                ++lastRequest,
                new Promise(future, end -> new NotCaughtUp(end.reached(), end.needed(), end.isHopeless())));
        return lastRequest;
    }

    long ofTake(Take take) {
        takes.put(++lastRequest, take);
        return lastRequest;
    }

    void ended(Taking taking, ActorRef<Command> actor) {
        Take take = Objects.requireNonNull(takes.remove(taking.number()));
        ReplicatorActor.ANSWERING.execute(() -> keep(take, taking, actor));
    }

    void ended(Outcome outcome) {
        Promise promise = Objects.requireNonNull(promises.remove(outcome.number()));
        ReplicatorActor.ANSWERING.execute(() -> keep(promise, outcome));
    }

    /** Whoever was told meanwhile that it failed, or has given up, must not have taken anything. */
    private static void keep(Take take, Taking taking, ActorRef<Command> actor) {
        switch (taking.end()) {
            case TAKEN -> {
                if (!take.promise().complete(true)) {
                    actor.tell(new GiveBack(take.key(), take.amount()));
                }
            }
            case TOO_LITTLE_LEFT -> take.promise().complete(false);
            case RIGHTS_NOT_RECEIVED ->
                take.promise()
                        .completeExceptionally(
                                new RightsNotReceived(take.key().field(), taking.rights(), take.amount()));
        }
    }

    private static void keep(Promise promise, Outcome outcome) {
        if (outcome.reached() >= outcome.needed()) {
            promise.future.complete(null);
        } else {
            promise.future.completeExceptionally(promise.failure.apply(outcome));
        }
    }
}

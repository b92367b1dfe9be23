package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Sends requests to ledgers and classifies the outcomes. Runs in a node's JVM. */
final class LedgerRequests {
    /**
     * A timeout for workloads that continue while nodes fail: longer than a hand-off on an idle machine, shorter than a
     * failover.
     */
    static final Duration BRIEFLY = Duration.ofSeconds(3);

    /** A timeout longer than a hand-off on a busy machine, so a request that exceeds it was lost. */
    static final Duration PATIENTLY = Duration.ofSeconds(60);

    /** The outcome of one request. */
    record Answer(Kind kind, String why) implements Serializable {
        enum Kind {
            /** The request was executed. */
            DONE,
            /** The request was not executed and never will be. */
            REFUSED,
            /** The request may or may not have been executed. */
            UNKNOWN
        }
    }

    private LedgerRequests() {}

    /**
     * A batch of {@code count} additions from one sender to one ledger, numbered from {@code first}. The timeout
     * applies to each.
     */
    record Burst(String ledger, String sender, long first, int count, Duration timeout) implements Serializable {}

    /** Sends all additions of the burst before waiting for any reply. */
    static List<Answer> add(Node node, Burst burst) {
        EntityRef<Ledger> entity = node.entity(Ledger.class, burst.ledger());
        List<CompletionStage<Long>> asked = new ArrayList<>();
        for (int i = 0; i < burst.count(); i++) {
            asked.add(entity.ask(new Ledger.Add(burst.sender(), burst.first() + i), burst.timeout()));
        }
        ArrayList<Answer> answers = new ArrayList<>();
        asked.forEach(stage -> answers.add(answer(stage)));
        return answers;
    }

    static long total(Node node, String ledger) {
        return total(node, ledger, BRIEFLY);
    }

    static long total(Node node, String ledger, Duration timeout) {
        return node.entity(Ledger.class, ledger)
                .ask(new Ledger.Total(), timeout)
                .toCompletableFuture()
                .join();
    }

    static List<Ledger.Line> lines(Node node, String ledger) {
        return new ArrayList<>(node.entity(Ledger.class, ledger)
                .ask(new Ledger.Read(), PATIENTLY)
                .toCompletableFuture()
                .join()
                .lines());
    }

    /**
     * Returns the ledgers that reply to this node. It applies its own timeout, because a removed node may terminate
     * during the call, which stops the scheduler that times out its requests.
     */
    static List<String> answering(Node node, List<String> ledgers) {
        Map<String, CompletableFuture<Long>> asked = new TreeMap<>();
        for (String ledger : ledgers) {
            asked.put(ledger, ask(node, ledger).orTimeout(BRIEFLY.toMillis() * 2, TimeUnit.MILLISECONDS));
        }
        ArrayList<String> answering = new ArrayList<>();
        asked.forEach((ledger, total) -> {
            if (total.handle((value, failure) -> failure == null).join()) {
                answering.add(ledger);
            }
        });
        return answering;
    }

    private static CompletableFuture<Long> ask(Node node, String ledger) {
        try {
            return node.entity(Ledger.class, ledger)
                    .ask(new Ledger.Total(), BRIEFLY)
                    .toCompletableFuture();
        } catch (RuntimeException ended) {
            return CompletableFuture.failedFuture(ended);
        }
    }

    /**
     * Sends a request with the long timeout, and retries on {@link NotOwner}, which means that the shard was moving and
     * nothing was executed.
     */
    static <E extends Entity<E>, R> CompletableFuture<R> untilDone(EntityRef<E> entity, Request<E, R> request) {
        return entity.ask(request, PATIENTLY)
                .toCompletableFuture()
                .exceptionallyCompose(failure -> failure instanceof NotOwner || failure.getCause() instanceof NotOwner
                        ? untilDone(entity, request)
                        : CompletableFuture.failedFuture(failure));
    }

    private static Answer answer(CompletionStage<Long> stage) {
        try {
            stage.toCompletableFuture().join();
            return new Answer(Answer.Kind.DONE, "");
        } catch (CompletionException failure) {
            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
            return new Answer(hadNoEffect(cause) ? Answer.Kind.REFUSED : Answer.Kind.UNKNOWN, cause.toString());
        }
    }

    private static boolean hadNoEffect(Throwable cause) {
        return cause instanceof RequestRejected
                || cause instanceof Overloaded
                || (cause instanceof EntityFailed
                        && String.valueOf(cause.getMessage()).contains("nothing was done"));
    }
}

package dev.muster.runtime.coordination;

import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** This node as a candidate to lead under one name. A thread of its own starts and closes the subject. Thread safe. */
public final class Leadership implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Leadership.class);
    private static final Duration LEAST_BACKOFF = Duration.ofMillis(100);
    private static final Duration MOST_BACKOFF = Duration.ofSeconds(30);

    private final LockClient client;
    private final String id;
    private final Subject subject;
    private final Thread thread;
    private final CompletableFuture<Boolean> resigned = new CompletableFuture<>();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile @Nullable Term term;

    /** What runs on the leader. */
    @FunctionalInterface
    public interface Subject {
        /** Starts the work of one term, and returns what is closed when the term is over. May block, but must return once it is over. */
        AutoCloseable start(Term term) throws Exception;
    }

    Leadership(LockClient client, String id, Subject subject) {
        this.client = client;
        this.id = id;
        this.subject = subject;
        this.thread = new Thread(this::run, "muster-" + id.replaceAll("\\p{Cntrl}", "?"));
        thread.setDaemon(true);
    }

    /** The present term, if this node leads. */
    public Optional<Term> term() {
        return Optional.ofNullable(term).filter(present -> !present.isOver());
    }

    /** Stops being a candidate. If this node leads, its subject is closed before another starts; this waits for that, for at most 30 seconds. */
    @Override
    public void close() {
        Future<?> end = resign();
        if (!thread.equals(Thread.currentThread())) {
            Waits.ends(end, Coordination.PATIENCE);
        }
    }

    void start() {
        thread.start();
    }

    /** The result completes when the subject is closed and its place is free. */
    CompletableFuture<Boolean> resign() {
        resigned.complete(true);
        return ended;
    }

    boolean hasEnded() {
        return ended.isDone();
    }

    /** The pause after a failure: twice the one before, unless the subject had run for longer than any pause. */
    static Duration backoff(Duration before, Duration ran) {
        return before.isZero() || ran.compareTo(MOST_BACKOFF) > 0
                ? LEAST_BACKOFF
                : Collections.min(List.of(before.multipliedBy(2), MOST_BACKOFF));
    }

    private void run() {
        Duration pause = Duration.ZERO;
        while (!resigned.isDone()) {
            long beginNanos = System.nanoTime();
            try (Lock lock = awaitTurn()) {
                beginNanos = System.nanoTime();
                if (lock != null) {
                    serve(new Term(lock, resigned::isDone));
                }
            } catch (Throwable failure) { // whatever the subject throws
                pause = backoff(pause, Duration.ofNanos(System.nanoTime() - beginNanos));
                LOG.warn("[{}] has failed; this node is no candidate for [{}] ms", id, pause.toMillis(), failure);
                Thread.interrupted(); // the subject may have left it set
                Waits.ends(resigned, pause);
            }
        }
        ended.complete(true);
    }

    /** Waits until this node has the lock and a lease; null if it resigns first. */
    private @Nullable Lock awaitTurn() {
        LockClient.Ticket ticket = client.claim(id, 1, 1);
        CompletableFuture.anyOf(ticket.token(), resigned).join();
        while (!resigned.isDone()) {
            if (client.mayAct()) {
                return new Lock(client, ticket);
            }
            Thread.interrupted();
            Waits.ends(resigned, Waits.LEASE_CHECK);
        }
        client.releaseAndWait(ticket);
        return null;
    }

    private void serve(Term begun) throws Throwable {
        term = begun;
        LOG.info("[{}] begins a term on this node with token [{}]", id, begun.token());
        try (AutoCloseable running = subject.start(begun)) {
            Objects.requireNonNull(running, "the subject must return what is to be closed at the end of its term");
            Optional<Throwable> failure = begun.awaitEnd();
            if (failure.isPresent()) {
                throw failure.get();
            }
        } finally {
            LOG.info("[{}] has ended its term with token [{}]", id, begun.token());
        }
    }
}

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
    private static final Duration MIN_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

    private final LockClient client;
    private final String lockId;
    private final Subject subject;
    private final Thread thread;
    private final CompletableFuture<Boolean> resigned = new CompletableFuture<>();
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private volatile @Nullable Term term;

    /** What runs on the leader. */
    @FunctionalInterface
    public interface Subject {
        /** Starts the work of one term, and returns what is closed when the term is over. May block, but must return once it is over. */
        AutoCloseable start(Term term) throws Exception;
    }

    Leadership(LockClient client, String lockId, Subject subject) {
        this.client = client;
        this.lockId = lockId;
        this.subject = subject;
        this.thread = new Thread(this::runElectionLoop, "muster-" + lockId.replaceAll("\\p{Cntrl}", "?"));
        thread.setDaemon(true);
    }

    /** The present term, if this node leads. */
    public Optional<Term> term() {
        return Optional.ofNullable(term).filter(currentTerm -> !currentTerm.isOver());
    }

    /** Stops being a candidate. If this node leads, its subject is closed before another starts; this waits for that, for at most 30 seconds. */
    @Override
    public void close() {
        Future<?> end = resign();
        if (!thread.equals(Thread.currentThread())) {
            BlockingWaits.awaitDone(end, Coordination.DEFAULT_TIMEOUT);
        }
    }

    void start() {
        thread.start();
    }

    /** The result completes when the subject is closed and its place is free. */
    CompletableFuture<Boolean> resign() {
        resigned.complete(true);
        return finished;
    }

    boolean isFinished() {
        return finished.isDone();
    }

    /** The pause after a failure: twice the one before, unless the subject had run for longer than any pause. */
    static Duration nextBackoff(Duration previousBackoff, Duration runTime) {
        return previousBackoff.isZero() || runTime.compareTo(MAX_BACKOFF) > 0
                ? MIN_BACKOFF
                : Collections.min(List.of(previousBackoff.multipliedBy(2), MAX_BACKOFF));
    }

    private void runElectionLoop() {
        Duration backoff = Duration.ZERO;
        while (!resigned.isDone()) {
            long startNanos = System.nanoTime();
            try (Lock lock = awaitElection()) {
                startNanos = System.nanoTime();
                if (lock != null) {
                    runTerm(new Term(lock, resigned::isDone));
                }
            } catch (Throwable failure) { // whatever the subject throws
                backoff = nextBackoff(backoff, Duration.ofNanos(System.nanoTime() - startNanos));
                LOG.warn(
                        "[{}] failed on this node, which will rejoin the leader election in [{}] ms",
                        lockId,
                        backoff.toMillis(),
                        failure);
                Thread.interrupted(); // the subject may have left it set
                BlockingWaits.awaitDone(resigned, backoff);
            }
        }
        finished.complete(true);
    }

    /** Waits until this node has the lock and a lease; null if it resigns first. */
    private @Nullable Lock awaitElection() {
        LockClient.ClaimTicket ticket = client.submitClaim(lockId, 1, 1);
        CompletableFuture.anyOf(ticket.token(), resigned).join();
        while (!resigned.isDone()) {
            if (client.areGrantsValid()) {
                return new Lock(client, ticket);
            }
            Thread.interrupted();
            BlockingWaits.awaitDone(resigned, BlockingWaits.LEASE_CHECK_INTERVAL);
        }
        client.releaseAndWait(ticket);
        return null;
    }

    private void runTerm(Term newTerm) throws Throwable {
        term = newTerm;
        LOG.info("[{}] began a leadership term on this node with fencing token [{}]", lockId, newTerm.token());
        try (AutoCloseable running = subject.start(newTerm)) {
            Objects.requireNonNull(
                    running, "the subject must return an AutoCloseable to close at the end of its term, returned null");
            Optional<Throwable> failure = newTerm.awaitEnd();
            if (failure.isPresent()) {
                throw failure.get();
            }
        } finally {
            LOG.info("[{}] ended its leadership term with fencing token [{}]", lockId, newTerm.token());
        }
    }
}

package dev.muster.runtime.coordination;

import dev.muster.entities.foundation.threads.StoreOutage;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.ApplicationFailures;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * This node's candidacy in one leader election. Get it from {@code Node.lead}, which you call with the same name on
 * every node that is a candidate.
 *
 * <pre>{@code
 * Leadership leadership = node.lead("scheduler", term -> new Scheduler(term.token()));
 * }</pre>
 *
 * <p>When this node is elected, a dedicated thread starts the {@link Subject}, and closes it when the {@link Term}
 * ends. A later candidate never displaces a leader. If the subject fails, another node can take over immediately, and
 * this node becomes a candidate again after a backoff that doubles from 100 ms to 30 seconds. Thread safe.
 */
public final class Leadership implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Leadership.class);
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(100), Duration.ofSeconds(30));

    private final StoreOutage storeOutage;
    private final LockClient client;
    private final String lockId;
    private final Subject subject;
    private final Thread thread;
    private final CompletableFuture<Boolean> resigned = new CompletableFuture<>();
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private volatile @Nullable Term term;

    /** The work that runs only on the elected leader, such as a scheduler. */
    @FunctionalInterface
    public interface Subject {
        /**
         * Starts the leader's work for one term. This method is called on the election's dedicated thread. It may
         * block, but must return once {@link Term#isOver} is true.
         *
         * @param term the term that has just begun, which provides the fencing token
         * @return the resource that Muster closes, on the same thread, when the term ends; must not be null
         * @throws Exception to end the term; this node becomes a candidate again after a backoff
         */
        AutoCloseable start(Term term) throws Exception;
    }

    Leadership(CoordinationHost host, LockClient client, String lockId, Subject subject) {
        this.storeOutage = host.platform().storeOutage();
        this.client = client;
        this.lockId = lockId;
        this.subject = subject;
        this.thread = host.newThread("muster-" + lockId.replaceAll("\\p{Cntrl}", "?"), this::runElectionLoop);
    }

    /**
     * Returns the current term, or an empty {@code Optional} if this node is not the leader. This is a local check that
     * does not block.
     */
    public Optional<Term> term() {
        return Optional.ofNullable(term).filter(currentTerm -> !currentTerm.isOver());
    }

    /**
     * Withdraws this node from the election. If it is the leader, its subject is closed before the next leader starts.
     * Blocks for up to 30 seconds until that is done, unless it is called on the election's own thread.
     */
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

    /**
     * Withdraws from the election. The future completes when the subject has been closed and the leader lock has been
     * released.
     */
    CompletableFuture<Boolean> resign() {
        resigned.complete(true);
        return finished;
    }

    boolean isFinished() {
        return finished.isDone();
    }

    /**
     * Returns the backoff after a failure. It doubles each time, and starts over if the subject ran for longer than the
     * maximum backoff.
     */
    static Duration nextBackoff(Duration previousBackoff, Duration runTime) {
        return BACKOFF.after(runTime.toNanos() > BACKOFF.maxNanos() ? Duration.ZERO : previousBackoff);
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
            } catch (Throwable failure) { // The subject is user code and may throw anything.
                ApplicationFailures.report("The leader of [" + lockId + "]", failure);
                backoff = storeOutage.explains(failure)
                        ? BACKOFF.forStore().after(backoff)
                        : nextBackoff(backoff, Duration.ofNanos(System.nanoTime() - startNanos));
                LOG.warn(
                        "[{}] failed on this node, which will rejoin the leader election in [{}] ms",
                        lockId,
                        backoff.toMillis(),
                        failure);
                Thread.interrupted(); // Clear the interrupt flag, which the subject may have left set.
                BlockingWaits.awaitDone(resigned, backoff);
            }
        }
        finished.complete(true);
    }

    /** Waits until this node holds both the leader lock and a valid node lease. Returns null if it resigns first. */
    private @Nullable Lock awaitElection() {
        LockClient.ClaimTicket ticket = client.submitClaim(lockId, 1, 1, /* mayWait= */ true);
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

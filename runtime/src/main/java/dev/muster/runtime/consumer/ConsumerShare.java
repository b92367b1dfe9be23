package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.LayoutElection.Vote;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import dev.muster.sharding.threads.Drainable;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs one share of a consumer. As an entity it lives on one node at a time and stores its offset as its state. The
 * work itself is done by a {@link ShareReader} on the consumer's threads, which reports back through pipes.
 *
 * <pre>
 *   OPENING --&gt; READING --&gt; READY --&gt; HANDLING --&gt; READING ...
 *      ^           |                     |
 *      +--- BACKING_OFF &lt;--- any failure +
 * </pre>
 *
 * <p>A pause or a hand-off halts the reader after the event in progress and holds the share in {@code READY}, where it
 * knows its lag and handles nothing.
 *
 * <p>A failure stays in the report until a retry gets past its cause: the target opens, the failing event is handled,
 * or the log turns out to have nothing left to handle.
 */
@Wire("muster-consumer")
final class ConsumerShare extends DurableEntity<ConsumerShare, ConsumerShare.OffsetState> implements Drainable {
    private static final Logger LOG = OneLineLogger.of(ConsumerShare.class);
    private static final Duration MIN_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);
    private static final int MAX_BACKOFF_DOUBLINGS = 10;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
    /** One minute at the same step is reported as a failure. */
    private static final int REPORTS_UNTIL_OVERDUE = 6;
    /** Five minutes at the same step end the attempt. The limit doubles each time, so slow work still finishes. */
    private static final int REPORTS_UNTIL_TIMEOUT = 30;

    private static final String RETRY_TIMER = "try again";

    private enum Phase {
        OPENING,
        READING,
        READY,
        HANDLING,
        BACKING_OFF
    }

    /** A failure, the phase in which it happened, and the key of the event that caused it, if any. */
    private record Failure(Phase phase, @Nullable String eventKey, String reason) {}

    /**
     * What is stored.
     *
     * @param offset up to where events are handled, unless the target keeps that itself
     * @param run how often it was set back
     */
    @Wire("Progress")
    record OffsetState(String offset, long run, boolean isPaused) {
        OffsetState withOffset(String newOffset) {
            return new OffsetState(newOffset, run, isPaused);
        }

        OffsetState withPaused(boolean paused) {
            return new OffsetState(offset, run, paused);
        }

        OffsetState resetToStart(long minRun) {
            return new OffsetState(EventOffset.START.text(), Math.max(minRun, run + 1), isPaused);
        }
    }

    /**
     * How it is doing.
     *
     * @param waitingSince when the event was stored that is to be handled next; none if there is none
     * @param failure why that failed last; none if it has not
     */
    @Wire("Report")
    record StatusReport(boolean isPaused, Optional<Instant> waitingSince, Optional<String> failure) {
        /** For how long the next event has waited. Clocks may differ. */
        Duration lagAt(Instant now) {
            Duration waited = Duration.between(waitingSince.orElse(now), now);
            return waited.isNegative() ? Duration.ZERO : waited;
        }
    }

    /** Whatever is sent to a share. */
    sealed interface Command<R> extends Request<ConsumerShare, R> {}

    /** Brings it into memory, where it stays. */
    record Wake() implements Command<Void> {}

    /** Has it handle nothing more; see {@link Rest}. */
    record Pause() implements Command<Void> {}

    /** Is answered when nothing is being handled. */
    record Rest() implements Command<Void> {}

    record Resume() implements Command<Void> {}

    /** Sets it back to the start, while it is paused and at rest. */
    record SetBack() implements Command<Void> {}

    /** Like {@link SetBack}, and gives the next run a number that all shares have in common. */
    record StartRun(long run) implements Command<Void> {}

    record GetRun() implements Command<Long> {}

    record GetReport() implements Command<StatusReport> {}

    /** Asks for the share's vote in the {@link LayoutElection}. */
    record GetVote() implements Command<Vote> {}

    /** The offset to continue from is known. */
    record Opened(long attempt) implements Command<Void> {}

    /** Events were read. */
    record Read(long attempt, Instant firstStoredAt) implements Command<Void> {}

    /** They were handled, or some. */
    record Handled(long attempt, Optional<String> reached, Optional<String> failure) implements Command<Void> {}

    /** The offset or the events could not be read. */
    record Failed(long attempt, String reason) implements Command<Void> {}

    record TryAgain() implements Command<Void> {}

    record TellReport() implements Command<Void> {}

    private final Consumers consumers;
    private final Waiting<Void> idleWaiters = new Waiting<>();
    private @Nullable AttachedConsumer<?> consumer;
    private @Nullable LayoutElection election;
    private @Nullable ShareReader<?> reader;
    /** Identifies the current reader, so that pipes of earlier readers and earlier instances are ignored. */
    private long attempt;

    private Phase phase = Phase.BACKING_OFF;
    private boolean isDraining;
    private int consecutiveFailures;
    private @Nullable Failure failure;
    private @Nullable Instant waitingSince;
    /** The cause of the failure that is being piped back, for the log. Written by the consumer's threads. */
    private final AtomicReference<@Nullable Throwable> pendingCause = new AtomicReference<>();

    /** The event that was in progress at the last report. */
    private @Nullable String lastSeenEventKey;
    /** Counts the reports since the phase or the event in progress last changed. */
    private int reportsWithoutProgress;

    /** Counts the timeouts since the offset last advanced. */
    private int timeoutCount;

    ConsumerShare(Consumers consumers) {
        super(new OffsetState(EventOffset.START.text(), 1, false));
        this.consumers = consumers;
        on(Wake.class, wake -> done());
        on(Pause.class, pause -> setPaused(true));
        on(Resume.class, resume -> setPaused(false));
        on(Rest.class, rest -> onAwaitIdle());
        on(SetBack.class, setBack -> onReset(0));
        on(StartRun.class, start -> onReset(start.run()));
        on(GetRun.class, get -> reply(state().run()));
        on(GetReport.class, get -> reply(buildReport()));
        on(GetVote.class, get -> reply(election == null ? Vote.UNKNOWN : election.currentVote()));
        on(Opened.class, this::onOpened);
        on(Read.class, this::onRead);
        on(Handled.class, this::onHandled);
        on(Failed.class, this::onFailed);
        on(TryAgain.class, again -> {
            openReader(state());
            return done();
        });
        on(TellReport.class, tell -> {
            checkForStall();
            publishReport();
            return done();
        });
    }

    @Override
    protected void onActivate() {
        openReader(state());
        timers().every("report", REPORT_INTERVAL, new TellReport());
    }

    @Override
    protected void onPassivate() {
        onStopped();
    }

    @Override
    public boolean drain() {
        isDraining = true;
        if (reader != null) {
            reader.setHalted(true);
        }
        return isIdle();
    }

    @Override
    public void onStopped() {
        consumers.onShareStopped(id());
    }

    /** An earlier instance of this entity may have left an event in progress on this node. */
    private boolean isIdle() {
        return phase != Phase.HANDLING && consumers.whenShareIdle(id()).isDone();
    }

    private Effect<Void> setPaused(boolean isPaused) {
        if (reader != null) {
            reader.setHalted(isPaused || isDraining);
        }
        handleBatchIfReady(isPaused);
        return save(state().withPaused(isPaused)).thenDone();
    }

    private Effect<Void> onAwaitIdle() {
        if (isIdle()) {
            idleWaiters.replyAll(null);
            return done();
        }
        if (phase != Phase.HANDLING) {
            pipe(consumers.whenShareIdle(id()), idle -> new Rest());
        }
        return replyLater(idleWaiters);
    }

    private Effect<Void> onReset(long minRun) {
        if (!state().isPaused() || !isIdle()) {
            return reject("a consumer must be paused and idle before it can be reset");
        }
        OffsetState start = state().resetToStart(minRun);
        consecutiveFailures = 0;
        failure = null;
        waitingSince = null;
        election = null;
        openReader(start);
        return save(start).thenDone();
    }

    private void openReader(OffsetState offsetState) {
        timers().cancel(RETRY_TIMER);
        AttachedConsumer<?> attached = consumers.findConsumerOfShare(id());
        consumer = attached;
        if (attached == null) {
            consumers.logMissingConsumer(id());
            closeReaderAndScheduleRetry(new Failure(
                    Phase.OPENING,
                    null,
                    "this node was started without this consumer; register the same consumers on all nodes"));
            return;
        }
        if (election == null) {
            election = attached.newElection();
        }
        long currentAttempt = consumers.nextAttemptId();
        attempt = currentAttempt;
        reader = consumers.replaceReader(attached, id(), offsetState, election);
        enterPhase(Phase.OPENING);
        pipe(
                reader.open(),
                opened -> new Opened(currentAttempt),
                failed -> new Failed(currentAttempt, rememberAndDescribe(failed)));
    }

    private Effect<Void> onOpened(Opened opened) {
        if (opened.attempt() == attempt) {
            clearFailureFromPhase(Phase.OPENING);
            readNextBatch();
            publishReport();
        }
        return done();
    }

    private void readNextBatch() {
        long currentAttempt = attempt;
        enterPhase(Phase.READING);
        pipe(
                requireReader().readBatch(),
                time -> new Read(currentAttempt, time),
                failed -> new Failed(currentAttempt, rememberAndDescribe(failed)));
    }

    private Effect<Void> onRead(Read read) {
        if (read.attempt() == attempt) {
            clearFailureFromPhase(Phase.READING);
            enterPhase(Phase.READY);
            waitingSince = read.firstStoredAt();
            handleBatchIfReady(state().isPaused());
        }
        return done();
    }

    private void handleBatchIfReady(boolean isPaused) {
        if (phase == Phase.READY && !isPaused && !isDraining) {
            long currentAttempt = attempt;
            enterPhase(Phase.HANDLING);
            pipe(
                    requireReader().handleBatch(),
                    batchOutcome -> new Handled(
                            currentAttempt,
                            Optional.ofNullable(batchOutcome.newOffset()).map(EventOffset::text),
                            Optional.ofNullable(batchOutcome.failure()).map(this::rememberAndDescribe)));
        }
        publishReport();
    }

    private Effect<Void> onHandled(Handled handled) {
        if (handled.attempt() != attempt) {
            return done();
        }
        idleWaiters.replyAll(null);
        EntityEvent<?> next = requireReader().nextUnhandledEvent();
        if (handled.reached().isPresent()) {
            consecutiveFailures = 0;
            // Only the last timeout can belong to the event at which the batch has failed.
            timeoutCount = handled.failure().isPresent() ? Math.min(timeoutCount, 1) : 0;
            clearFailureFromPhase(Phase.HANDLING);
        }
        if (handled.failure().isPresent()) {
            String key = next == null ? null : next.key();
            String failedStep = key == null ? "Failed to start" : "Failed to handle the event [" + key + "]";
            recordFailureAndBackOff(key, failedStep + ": " + handled.failure().get());
        } else {
            waitingSince = next == null ? null : waitingSince;
            readNextBatch();
            publishReport();
        }
        return handled.reached().isPresent()
                ? save(state().withOffset(handled.reached().get())).thenDone()
                : done();
    }

    private Effect<Void> onFailed(Failed failed) {
        if (failed.attempt() == attempt) {
            String failedStep = phase == Phase.OPENING ? "Failed to read the offset" : "Failed to read the event log";
            recordFailureAndBackOff(null, failedStep + ": " + failed.reason());
        }
        return done();
    }

    private String rememberAndDescribe(Throwable thrown) {
        pendingCause.set(thrown);
        return ConsumerFailures.describe(thrown);
    }

    private void recordFailureAndBackOff(@Nullable String eventKey, String reason) {
        Objects.requireNonNull(consumer).failureCount().increment();
        Throwable thrown = pendingCause.getAndSet(null);
        if (failure == null || !failure.reason().equals(reason)) {
            try {
                LOG.warn("The consumer share [{}] is stalled and will retry: [{}]", id(), reason, thrown);
            } catch (Throwable unprintable) { // Printing the exception calls its methods, which are user code.
                LOG.warn("The consumer share [{}] is stalled and will retry: [{}]", id(), reason);
            }
        }
        closeReaderAndScheduleRetry(new Failure(phase, eventKey, reason));
    }

    private void closeReaderAndScheduleRetry(Failure newFailure) {
        failure = newFailure;
        attempt = 0;
        reader = null;
        enterPhase(Phase.BACKING_OFF);
        consumers.closeReader(id());
        Duration delay = MIN_BACKOFF.multipliedBy(1L << Math.min(consecutiveFailures, MAX_BACKOFF_DOUBLINGS));
        consecutiveFailures++;
        timers().after(RETRY_TIMER, delay.compareTo(MAX_BACKOFF) < 0 ? delay : MAX_BACKOFF, new TryAgain());
        publishReport();
    }

    private void clearFailureFromPhase(Phase completedPhase) {
        if (failure != null && failure.phase() == completedPhase) {
            failure = null;
            LOG.info("The consumer share [{}] has recovered", id());
        }
    }

    private void enterPhase(Phase nextPhase) {
        phase = nextPhase;
        lastSeenEventKey = null;
        reportsWithoutProgress = 0;
    }

    /** Runs at every report, and notices steps that neither succeed nor fail. */
    private void checkForStall() {
        String key = eventKeyInProgress();
        reportsWithoutProgress = Objects.equals(key, lastSeenEventKey) ? reportsWithoutProgress + 1 : 0;
        lastSeenEventKey = key;
        if (phase == Phase.READING && reportsWithoutProgress > 1) {
            // The log sends no signal when it is healthy and has no events, so a quiet interval stands in for one.
            clearFailureFromPhase(Phase.READING);
            clearFailureFromPhase(Phase.HANDLING);
            consecutiveFailures = 0;
            waitingSince = null;
        }
        if (isCurrentStepOverdue() && reportsWithoutProgress == REPORTS_UNTIL_OVERDUE) {
            LOG.warn("The consumer share [{}] is stalled: [{}]", id(), overdueReason());
        }
        if (isCurrentStepOverdue()
                && reportsWithoutProgress >= REPORTS_UNTIL_TIMEOUT << Math.min(timeoutCount, MAX_BACKOFF_DOUBLINGS)) {
            timeoutCount++;
            long minutes = REPORT_INTERVAL.multipliedBy(reportsWithoutProgress).toMinutes();
            requireReader()
                    .abortWithTimeout(new TimeoutException("the call did not complete within " + minutes + " minutes"));
        }
    }

    private @Nullable String eventKeyInProgress() {
        EntityEvent<?> event = phase == Phase.HANDLING ? requireReader().currentEvent() : null;
        return event == null ? null : event.key();
    }

    private boolean isCurrentStepOverdue() {
        return (phase == Phase.OPENING || phase == Phase.HANDLING)
                && reportsWithoutProgress >= REPORTS_UNTIL_OVERDUE
                && Objects.equals(lastSeenEventKey, eventKeyInProgress());
    }

    private String overdueReason() {
        return lastSeenEventKey == null
                ? "Waiting for more than a minute to start: the database is not responding, or an "
                        + "earlier call is still blocked"
                : "Handling the event [" + lastSeenEventKey
                        + "] for more than a minute: the function blocks, its stage does not complete, or the "
                        + "database is not responding";
    }

    private StatusReport buildReport() {
        return new StatusReport(
                state().isPaused(), Optional.ofNullable(waitingSince), Optional.ofNullable(currentFailure()));
    }

    private @Nullable String currentFailure() {
        if (isCurrentStepOverdue()) {
            return overdueReason();
        }
        if (failure == null) {
            return null;
        }
        String key = failure.eventKey();
        boolean isPastEvent =
                key != null && phase == Phase.HANDLING && requireReader().hasMovedPastEvent(key);
        return isPastEvent ? null : failure.reason();
    }

    private void publishReport() {
        consumers.onShareReport(id(), buildReport());
    }

    private ShareReader<?> requireReader() {
        if (reader == null) {
            throw new AssertionError("[" + id() + "] is " + phase + " without a reader");
        }
        return reader;
    }
}

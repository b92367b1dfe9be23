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
final class ConsumerShare extends DurableEntity<ConsumerShare, ConsumerShare.Progress> implements Drainable {
    private static final Logger LOG = OneLineLogger.of(ConsumerShare.class);
    private static final Duration MIN_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);
    private static final int MAX_DOUBLINGS = 10;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
    /** One minute at the same step is reported as a failure. */
    private static final int REPORTS_UNTIL_OVERDUE = 6;
    /** Five minutes at the same step end the attempt. The limit doubles each time, so slow work still finishes. */
    private static final int REPORTS_UNTIL_TIMEOUT = 30;

    private static final String TRY_AGAIN = "try again";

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
    record Progress(String offset, long run, boolean isPaused) {
        Progress at(String reached) {
            return new Progress(reached, run, isPaused);
        }

        Progress paused(boolean value) {
            return new Progress(offset, run, value);
        }

        Progress setBack(long minRun) {
            return new Progress(EventOffset.START.text(), Math.max(minRun, run + 1), isPaused);
        }
    }

    /**
     * How it is doing.
     *
     * @param waitingSince when the event was stored that is to be handled next; none if there is none
     * @param failure why that failed last; none if it has not
     */
    @Wire("Report")
    record Report(boolean isPaused, Optional<Instant> waitingSince, Optional<String> failure) {
        /** For how long the next event has waited. Clocks may differ. */
        Duration lag(Instant now) {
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

    record GetReport() implements Command<Report> {}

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
    private final Waiting<Void> waitingForRest = new Waiting<>();
    private @Nullable AttachedConsumer<?> consumer;
    private @Nullable LayoutElection election;
    private @Nullable ShareReader<?> reader;
    /** Identifies the current reader, so that pipes of earlier readers and earlier instances are ignored. */
    private long attempt;

    private Phase phase = Phase.BACKING_OFF;
    private boolean isDraining;
    private int failuresInRow;
    private @Nullable Failure failure;
    private @Nullable Instant waitingSince;
    /** The cause of the failure that is being piped back, for the log. Written by the consumer's threads. */
    private final AtomicReference<@Nullable Throwable> cause = new AtomicReference<>();

    /** The event that was in progress at the last report. */
    private @Nullable String watchedKey;
    /** Counts the reports since the phase or the event in progress last changed. */
    private int reportsWithoutProgress;

    /** Counts the timeouts since the offset last advanced. */
    private int timeouts;

    ConsumerShare(Consumers consumers) {
        super(new Progress(EventOffset.START.text(), 1, false));
        this.consumers = consumers;
        on(Wake.class, wake -> done());
        on(Pause.class, pause -> setPaused(true));
        on(Resume.class, resume -> setPaused(false));
        on(Rest.class, rest -> rest());
        on(SetBack.class, setBack -> setBack(0));
        on(StartRun.class, start -> setBack(start.run()));
        on(GetRun.class, get -> reply(state().run()));
        on(GetReport.class, get -> reply(report()));
        on(GetVote.class, get -> reply(election == null ? Vote.UNKNOWN : election.vote()));
        on(Opened.class, this::onOpened);
        on(Read.class, this::onRead);
        on(Handled.class, this::onHandled);
        on(Failed.class, this::onFailed);
        on(TryAgain.class, again -> {
            open(state());
            return done();
        });
        on(TellReport.class, tell -> {
            watch();
            publishReport();
            return done();
        });
    }

    @Override
    protected void onActivate() {
        open(state());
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
        consumers.left(id());
    }

    /** An earlier instance of this entity may have left an event in progress on this node. */
    private boolean isIdle() {
        return phase != Phase.HANDLING && consumers.idle(id()).isDone();
    }

    private Effect<Void> setPaused(boolean isPaused) {
        if (reader != null) {
            reader.setHalted(isPaused || isDraining);
        }
        handleIfReady(isPaused);
        return save(state().paused(isPaused)).thenDone();
    }

    private Effect<Void> rest() {
        if (isIdle()) {
            waitingForRest.replyAll(null);
            return done();
        }
        if (phase != Phase.HANDLING) {
            pipe(consumers.idle(id()), idle -> new Rest());
        }
        return replyLater(waitingForRest);
    }

    private Effect<Void> setBack(long minRun) {
        if (!state().isPaused() || !isIdle()) {
            return reject("only a consumer that is paused can be set back");
        }
        Progress start = state().setBack(minRun);
        failuresInRow = 0;
        failure = null;
        waitingSince = null;
        election = null;
        open(start);
        return save(start).thenDone();
    }

    private void open(Progress from) {
        timers().cancel(TRY_AGAIN);
        AttachedConsumer<?> attached = consumers.consumerOf(id());
        consumer = attached;
        if (attached == null) {
            consumers.misses(id());
            backOff(new Failure(
                    Phase.OPENING, null, "this node was started without this consumer; all nodes must have the same"));
            return;
        }
        if (election == null) {
            election = attached.newElection();
        }
        long current = consumers.nextAttempt();
        attempt = current;
        reader = consumers.newReader(attached, id(), from, election);
        enter(Phase.OPENING);
        pipe(reader.open(), opened -> new Opened(current), failed -> new Failed(current, describe(failed)));
    }

    private Effect<Void> onOpened(Opened opened) {
        if (opened.attempt() == attempt) {
            clearFailureOf(Phase.OPENING);
            read();
            publishReport();
        }
        return done();
    }

    private void read() {
        long current = attempt;
        enter(Phase.READING);
        pipe(reader().read(), time -> new Read(current, time), failed -> new Failed(current, describe(failed)));
    }

    private Effect<Void> onRead(Read events) {
        if (events.attempt() == attempt) {
            clearFailureOf(Phase.READING);
            enter(Phase.READY);
            waitingSince = events.firstStoredAt();
            handleIfReady(state().isPaused());
        }
        return done();
    }

    private void handleIfReady(boolean isPaused) {
        if (phase == Phase.READY && !isPaused && !isDraining) {
            long current = attempt;
            enter(Phase.HANDLING);
            pipe(
                    reader().handle(),
                    outcome -> new Handled(
                            current,
                            Optional.ofNullable(outcome.reached()).map(EventOffset::text),
                            Optional.ofNullable(outcome.failure()).map(this::describe)));
        }
        publishReport();
    }

    private Effect<Void> onHandled(Handled events) {
        if (events.attempt() != attempt) {
            return done();
        }
        waitingForRest.replyAll(null);
        EntityEvent<?> next = reader().next();
        if (events.reached().isPresent()) {
            failuresInRow = 0;
            // Only the last timeout can belong to the event at which the batch has failed.
            timeouts = events.failure().isPresent() ? Math.min(timeouts, 1) : 0;
            clearFailureOf(Phase.HANDLING);
        }
        if (events.failure().isPresent()) {
            String key = next == null ? null : next.key();
            String step = key == null ? "Failed to start" : "Failed to handle the event [" + key + "]";
            fail(key, step + ": " + events.failure().get());
        } else {
            waitingSince = next == null ? null : waitingSince;
            read();
            publishReport();
        }
        return events.reached().isPresent()
                ? save(state().at(events.reached().get())).thenDone()
                : done();
    }

    private Effect<Void> onFailed(Failed failed) {
        if (failed.attempt() == attempt) {
            String step = phase == Phase.OPENING ? "Failed to read the offset" : "Failed to read the event log";
            fail(null, step + ": " + failed.reason());
        }
        return done();
    }

    private String describe(Throwable thrown) {
        cause.set(thrown);
        return Failures.describe(thrown);
    }

    private void fail(@Nullable String eventKey, String reason) {
        Objects.requireNonNull(consumer).failures().increment();
        Throwable thrown = cause.getAndSet(null);
        if (failure == null || !failure.reason().equals(reason)) {
            try {
                LOG.warn("The consumer share [{}] is stalled and will retry: [{}]", id(), reason, thrown);
            } catch (Throwable unprintable) { // Printing the exception calls its methods, which are user code.
                LOG.warn("The consumer share [{}] is stalled and will retry: [{}]", id(), reason);
            }
        }
        backOff(new Failure(phase, eventKey, reason));
    }

    private void backOff(Failure latest) {
        failure = latest;
        attempt = 0;
        reader = null;
        enter(Phase.BACKING_OFF);
        consumers.close(id());
        Duration delay = MIN_BACKOFF.multipliedBy(1L << Math.min(failuresInRow, MAX_DOUBLINGS));
        failuresInRow++;
        timers().after(TRY_AGAIN, delay.compareTo(MAX_BACKOFF) < 0 ? delay : MAX_BACKOFF, new TryAgain());
        publishReport();
    }

    private void clearFailureOf(Phase passed) {
        if (failure != null && failure.phase() == passed) {
            failure = null;
            LOG.info("The consumer share [{}] has recovered", id());
        }
    }

    private void enter(Phase next) {
        phase = next;
        watchedKey = null;
        reportsWithoutProgress = 0;
    }

    /** Runs at every report, and notices steps that neither succeed nor fail. */
    private void watch() {
        String key = keyInProgress();
        reportsWithoutProgress = Objects.equals(key, watchedKey) ? reportsWithoutProgress + 1 : 0;
        watchedKey = key;
        if (phase == Phase.READING && reportsWithoutProgress > 1) {
            // The log sends no signal when it is healthy and has no events, so a quiet interval stands in for one.
            clearFailureOf(Phase.READING);
            clearFailureOf(Phase.HANDLING);
            failuresInRow = 0;
            waitingSince = null;
        }
        if (isOverdue() && reportsWithoutProgress == REPORTS_UNTIL_OVERDUE) {
            LOG.warn("The consumer share [{}] is stalled: [{}]", id(), overdueReason());
        }
        if (isOverdue() && reportsWithoutProgress >= REPORTS_UNTIL_TIMEOUT << Math.min(timeouts, MAX_DOUBLINGS)) {
            timeouts++;
            long minutes = REPORT_INTERVAL.multipliedBy(reportsWithoutProgress).toMinutes();
            reader().timeOut(new TimeoutException("it did not complete within " + minutes + " minutes"));
        }
    }

    private @Nullable String keyInProgress() {
        EntityEvent<?> event = phase == Phase.HANDLING ? reader().current() : null;
        return event == null ? null : event.key();
    }

    private boolean isOverdue() {
        return (phase == Phase.OPENING || phase == Phase.HANDLING)
                && reportsWithoutProgress >= REPORTS_UNTIL_OVERDUE
                && Objects.equals(watchedKey, keyInProgress());
    }

    private String overdueReason() {
        return watchedKey == null
                ? "Waiting for more than a minute to start: the database does not answer, or an earlier call blocks"
                : "Handling the event [" + watchedKey + "] for more than a minute: the function blocks, its stage does"
                        + " not complete, or the database does not answer";
    }

    private Report report() {
        return new Report(state().isPaused(), Optional.ofNullable(waitingSince), Optional.ofNullable(currentFailure()));
    }

    private @Nullable String currentFailure() {
        if (isOverdue()) {
            return overdueReason();
        }
        if (failure == null) {
            return null;
        }
        String key = failure.eventKey();
        boolean isPastEvent = key != null && phase == Phase.HANDLING && reader().isPast(key);
        return isPastEvent ? null : failure.reason();
    }

    private void publishReport() {
        consumers.reported(id(), report());
    }

    private ShareReader<?> reader() {
        if (reader == null) {
            throw new AssertionError("[" + id() + "] is " + phase + " without a reader");
        }
        return reader;
    }
}

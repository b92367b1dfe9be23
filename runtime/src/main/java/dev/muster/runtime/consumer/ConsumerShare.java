package dev.muster.runtime.consumer;

import dev.muster.entities.foundation.threads.Drainable;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.membership.wire.Unicode;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.History;
import dev.muster.runtime.consumer.LayoutElection.Vote;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs one share (partition) of a consumer. The share is an entity, so it is active on one node at a time and stores
 * its offset as its state. A {@link ShareReader} does the actual work on the consumer's threads, and its results are
 * piped back to this entity.
 *
 * <pre>
 *   OPENING --&gt; READING --&gt; READY --&gt; HANDLING --&gt; READING ...
 *      ^           |                     |
 *      +--- BACKING_OFF &lt;--- any failure +
 * </pre>
 *
 * <p>A pause or a shard hand-off halts the reader after the event in progress and holds the share in {@code READY}. In
 * that phase the share has read its next batch, so it can report its lag, but it handles no events. It reads that
 * batch again after a pause, because the events may have been erased since.
 *
 * <p>A failure stays in the status report until a retry gets past its cause: the target opens, the failing event is
 * handled, or the event log turns out to have no more events to handle.
 *
 * <p>To skip a failing event, the share first stores a record of the skip in its state, and then opens a new reader,
 * which moves the offset past every event that has such a record. The record is thus the decision itself: after a crash
 * or a hand-off, the next owner skips the same event, and no event is skipped without a record.
 *
 * <p>A share that its node's release stalls is <em>held</em> until it has caught up, on whichever node. No entity deletes the
 * unread events of a held share (ADR 95).
 */
@Wire(ConsumerShare.TYPE_NAME)
final class ConsumerShare extends DurableEntity<ConsumerShare, ConsumerShare.OffsetState> implements Drainable {
    static final String TYPE_NAME = "muster-consumer";
    static final OffsetState INITIAL_STATE = new OffsetState(EventOffset.START.text(), 1, false, List.of(), false);

    private static final Logger LOG = OneLineLogger.of(ConsumerShare.class);
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(100), Duration.ofMinutes(1));
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
    /** A step that takes this many report intervals (one minute) is reported as a failure. */
    private static final int REPORTS_UNTIL_OVERDUE = 6;
    /**
     * A step that takes this many report intervals (five minutes) is aborted. The limit doubles with each timeout, so
     * that slow work eventually finishes.
     */
    private static final int REPORTS_UNTIL_TIMEOUT = 30;

    private static final Backoff STEP_TIMEOUT = Backoff.doubling(REPORT_INTERVAL.toNanos() * REPORTS_UNTIL_TIMEOUT, 10);

    /** The records of skips are written with every offset, so their number and size are kept small. */
    static final int MAX_RECORDED_SKIPS = 20;

    private static final int MAX_SKIP_REASON_LENGTH = 200;

    private static final String RETRY_TIMER = "try again";
    private static final String REPORT_TIMER = "report";
    private static final String HOLD_TIMER = "hold";
    private static final Duration CATCH_UP_CHECK_INTERVAL = Duration.ofSeconds(1);

    private enum Phase {
        OPENING,
        READING,
        READY,
        HANDLING,
        BACKING_OFF
    }

    /** The last failure and the phase in which it happened. */
    private record Failure(Phase phase, Stall stall) {}

    /** The details of a failure or of a step that hangs. See {@link StalledShare}. */
    @Wire("Stall")
    record Stall(Optional<EventRef> event, Instant since, int attempts, String reason) {
        @Nullable
        String eventKey() {
            return event.map(EventRef::key).orElse(null);
        }

        /** Returns the reason together with the event's key. */
        String describe() {
            return event.map(failed ->
                            "Failed to handle the " + (failed.name().equals(ErasureItems.NAME) ? "erasure" : "event")
                                    + " [" + failed.key() + "]: " + reason)
                    .orElse(reason);
        }
    }

    /** The record of a skip. It applies only in its own run, so that a reset offers the event again. */
    @Wire("StoredSkip")
    record StoredSkip(long run, SkippedEvent skipped) {}

    /**
     * The stored state of a share.
     *
     * @param offset the offset up to which events are handled; not used if the target stores offsets itself
     * @param run the run number, which starts at 1 and increases with every reset
     * @param skips the latest skips, oldest first; missing from a state that an earlier version stored
     * @param isHeld whether a release has stalled the share, and it has not caught up since
     * @param lostOffset an offset that was ahead of the store. It stays refused after new writes have overtaken it
     */
    @Wire("Progress")
    record OffsetState(
            String offset,
            long run,
            boolean isPaused,
            List<StoredSkip> skips,
            boolean isHeld,
            @Nullable String lostOffset) {
        OffsetState(String offset, long run, boolean isPaused, List<StoredSkip> skips, boolean isHeld) {
            this(offset, run, isPaused, skips, isHeld, null);
        }

        OffsetState {
            skips = Objects.requireNonNullElse(skips, List.of());
        }

        /** Adds a record. The one that this may evict is no longer needed, because its event is long past. */
        OffsetState withSkip(SkippedEvent skipped) {
            List<StoredSkip> latest =
                    new ArrayList<>(skips.subList(Math.max(0, skips.size() + 1 - MAX_RECORDED_SKIPS), skips.size()));
            latest.add(new StoredSkip(run, skipped));
            return new OffsetState(offset, run, isPaused, List.copyOf(latest), isHeld, lostOffset);
        }

        /** Returns the keys of the events that are skipped in the current run. */
        Set<String> skippedKeys() {
            return skips.stream()
                    .filter(skip -> skip.run() == run)
                    .map(skip -> skip.skipped().event().key())
                    .collect(Collectors.toUnmodifiableSet());
        }

        OffsetState withOffset(String newOffset) {
            return new OffsetState(newOffset, run, isPaused, skips, isHeld, null);
        }

        OffsetState withLostOffset(String lost) {
            return new OffsetState(offset, run, isPaused, skips, isHeld, lost);
        }

        OffsetState withPaused(boolean paused) {
            return new OffsetState(offset, run, paused, skips, isHeld, lostOffset);
        }

        OffsetState withHeld(boolean held) {
            return new OffsetState(offset, run, isPaused, skips, held, lostOffset);
        }

        Position toPosition() {
            EventOffset stored = new EventOffset(offset);
            return Position.of(isHeld, stored, ShareLayout.fromStoredOffset(stored), null);
        }

        OffsetState resetToStart(long minRun) {
            return new OffsetState(EventOffset.START.text(), Math.max(minRun, run + 1), isPaused, skips, false);
        }
    }

    /**
     * How far a share has come.
     *
     * @param layouts the share's layout, or all that it may still elect
     * @param started the event that the target of a held share is handling
     */
    @Wire("Position")
    record Position(boolean isHeld, String offset, List<ShareLayout> layouts, Optional<EventRef> started) {
        static Position of(
                boolean isHeld, EventOffset offset, @Nullable ShareLayout layout, @Nullable EventRef started) {
            return new Position(
                    isHeld,
                    offset.text(),
                    layout == null ? List.of(ShareLayout.values()) : List.of(layout),
                    Optional.ofNullable(started));
        }
    }

    /**
     * The status of a share.
     *
     * @param waitingSince the time at which the next unhandled event was stored; empty if there is none
     * @param failure the reason why the share is stalled; empty if it is not
     * @param stall the details of the failure
     * @param position always present; the type is part of the protocol
     */
    @Wire("Report")
    record StatusReport(
            boolean isPaused,
            Optional<Instant> waitingSince,
            Optional<String> failure,
            Optional<Stall> stall,
            List<StoredSkip> skips,
            Optional<Position> position) {
        boolean isHeld() {
            return position.orElseThrow().isHeld();
        }

        Optional<StalledShare> toStalledShare(String consumerName, int share) {
            return stall.map(found -> new StalledShare(
                    consumerName, share, found.event(), found.since(), found.attempts(), found.reason()));
        }

        /**
         * Returns how long the next unhandled event has been waiting. The result is never negative, even if another
         * node's clock is ahead.
         */
        Duration lagAt(Instant now) {
            Duration waited = Duration.between(waitingSince.orElse(now), now);
            return waited.isNegative() ? Duration.ZERO : waited;
        }
    }

    /**
     * A request to a share. The class names of the requests are wire names and also appear in the {@code request} tag
     * of metrics.
     */
    sealed interface Command<R> extends Request<ConsumerShare, R> {}

    /** Activates the share. It then stays active, because its entity type is remembered. */
    record Wake() implements Command<Void> {}

    /** Pauses the share after the event in progress. Send {@link Rest} to wait for that event. */
    record Pause() implements Command<Void> {}

    /** Waits until the share is idle: the reply is sent once no event is in progress. */
    record Rest() implements Command<Void> {}

    record Resume() implements Command<Void> {}

    /** Resets the offset to the start of the log. The share must be paused and idle. */
    record SetBack() implements Command<Void> {}

    /** Resets the offset like {@link SetBack}, and also sets a run number that all shares have in common. */
    record StartRun(long run) implements Command<Void> {}

    /**
     * Skips the event with this key if the share is stalled at it. The reply is false if it was skipped before. Any
     * other key is rejected.
     */
    record Skip(String eventKey) implements Command<Boolean> {}

    record GetRun() implements Command<Long> {}

    record GetReport() implements Command<StatusReport> {}

    /** Asks for the share's vote in the {@link LayoutElection}. */
    record GetVote() implements Command<Vote> {}

    /** Reports that the reader has determined the offset to continue from. */
    record Opened(long attempt) implements Command<Void> {}

    /** Reports that the reader has read a batch of events. */
    record Read(long attempt, Instant firstStoredAt) implements Command<Void> {}

    /** Reports that a batch has ended, with the new offset if it advanced and the reason if an event failed. */
    record Handled(long attempt, Optional<String> reached, Optional<String> failure) implements Command<Void> {}

    /** Reports that the reader failed to read the offset or the event log. */
    record Failed(long attempt, String reason) implements Command<Void> {}

    /** Timer message that ends the backoff after a failure. */
    record TryAgain() implements Command<Void> {}

    /**
     * Periodic timer message that checks for a stall and publishes the status report. It stops while the share is idle.
     */
    record TellReport() implements Command<Void> {}

    /** Stores that the share is held, and checks whether it has caught up. */
    record CheckHold() implements Command<Void> {}

    record HoldChecked(long attempt, boolean hasCaughtUp) implements Command<Void> {}

    private final Consumers consumers;
    private final Waiting<Void> idleWaiters = new Waiting<>();
    private @Nullable AttachedConsumer<?> consumer;
    private @Nullable LayoutElection election;
    private @Nullable ShareReader<?> reader;
    /**
     * Identifies the current reader, so that results piped by earlier readers or earlier instances of this entity are
     * ignored.
     */
    private long attempt;

    private Phase phase = Phase.BACKING_OFF;
    private boolean isDraining;

    /** Is ahead of the stored flag until {@link CheckHold} has been handled. */
    private boolean isHeld;

    private boolean isCheckingHold;
    /** Whether a skip has stopped the batch in progress, so that the reader must be replaced when that batch ends. */
    private boolean isReaderOutdated;

    private boolean isReportTimerRunning;
    private int consecutiveFailures;
    private @Nullable Failure failure;
    private @Nullable Instant waitingSince;
    /**
     * The exception behind the failure that is being piped back, kept so that its stack trace can be logged. Written by
     * the consumer's threads.
     */
    private final AtomicReference<@Nullable Throwable> pendingCause = new AtomicReference<>();

    /** The key of the event that was in progress at the last report. */
    private @Nullable String lastSeenEventKey;
    /** Counts the reports since the phase or the event in progress last changed. */
    private int reportsWithoutProgress;

    /** When {@link #reportsWithoutProgress} was last zero. */
    private Instant stepSeenAt = Instant.EPOCH;

    /** Counts the timeouts since the offset last advanced. */
    private int timeoutCount;

    ConsumerShare(Consumers consumers) {
        super(INITIAL_STATE);
        this.consumers = consumers;
        on(Wake.class, wake -> done());
        on(Pause.class, pause -> setPaused(true));
        on(Resume.class, resume -> setPaused(false));
        on(Rest.class, rest -> onAwaitIdle());
        on(SetBack.class, setBack -> onReset(0));
        on(StartRun.class, start -> onReset(start.run()));
        on(Skip.class, this::onSkip);
        on(GetRun.class, get -> reply(state().run()));
        on(GetReport.class, get -> reply(buildReport()));
        on(GetVote.class, get -> reply(election == null ? Vote.UNKNOWN : election.currentVote()));
        on(Opened.class, this::onOpened);
        on(Read.class, this::onRead);
        on(Handled.class, this::onHandled);
        on(Failed.class, this::onFailed);
        on(CheckHold.class, check -> onCheckHold());
        on(HoldChecked.class, this::onHoldChecked);
        on(TryAgain.class, again -> {
            openReader(state());
            return done();
        });
        on(TellReport.class, tell -> {
            checkForStall();
            publishReport();
            stopReportTimerIfIdle();
            return done();
        });
    }

    @Override
    protected void onActivate() {
        openReader(state());
        if (state().isHeld()
                || (consumer != null && !state().isPaused() && consumer.host().mayInheritStall(consumer.typeName()))) {
            hold();
        }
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
        return isIdle() && isHeld == state().isHeld();
    }

    @Override
    public void onStopped() {
        consumers.onShareStopped(id());
    }

    /**
     * Returns whether no event is in progress, including one that an earlier instance of this entity started on this
     * node.
     */
    private boolean isIdle() {
        return phase != Phase.HANDLING && consumers.whenShareIdle(id()).isDone();
    }

    private Effect<Void> setPaused(boolean isPaused) {
        if (reader != null) {
            if (state().isPaused() && !isPaused) {
                reader.discardFetchedEvents();
            }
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
            pipe("idle", consumers.whenShareIdle(id()), idle -> new Rest());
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
        isHeld = false;
        openReader(start);
        return save(start).thenDone();
    }

    private Effect<Boolean> onSkip(Skip skip) {
        if (state().skippedKeys().contains(skip.eventKey())) {
            return reply(false);
        }
        AttachedConsumer<?> attached = consumer;
        Stall stall = currentStall();
        if (attached == null || stall == null || !skip.eventKey().equals(stall.eventKey())) {
            return reject("the event [" + skip.eventKey() + "] is not failing");
        }
        if (phase == Phase.HANDLING) {
            isReaderOutdated = true;
            consumers.closeReader(id());
        }
        SkippedEvent skipped = new SkippedEvent(
                stall.event().orElseThrow(),
                consumers.now(),
                Unicode.abbreviate(stall.reason(), MAX_SKIP_REASON_LENGTH));
        return save(state().withSkip(skipped))
                .thenRun(stored -> onSkipStored(attached, skipped, stored))
                .thenReply(stored -> true);
    }

    private void onSkipStored(AttachedConsumer<?> attached, SkippedEvent skipped, OffsetState stored) {
        EventRef event = skipped.event();
        attached.skipCount().increment();
        LOG.warn(
                "The consumer [{}] skips the event [{}] of type [{}] on request. It was failing with: [{}]",
                attached.name(),
                event.key(),
                event.name(),
                skipped.reason());
        failure = null;
        consecutiveFailures = 0;
        timeoutCount = 0;
        reportsWithoutProgress = 0;
        if (phase != Phase.HANDLING) {
            openReader(stored);
        } else if (event.key().equals(eventKeyInProgress())) {
            requireReader().abortWithTimeout(new TimeoutException("the event was skipped"));
        }
        publishReport();
    }

    private void openReader(OffsetState offsetState) {
        isReaderOutdated = false;
        timers().cancel(RETRY_TIMER);
        AttachedConsumer<?> attached = consumers.findConsumerOfShare(id());
        consumer = attached;
        if (attached == null) {
            consumers.logMissingConsumer(id());
            closeReaderAndScheduleRetry(
                    new Failure(
                            Phase.OPENING,
                            nextStall(
                                    null,
                                    "this node was started without this consumer; register the same consumers on all nodes")),
                    BACKOFF);
            if (!state().offset()
                    .equals(EventOffset.START.text())) { // A consumer that is only being added has no claim.
                hold();
            }
            return;
        }
        if (election == null) {
            election = attached.host().newElection();
        }
        long currentAttempt = consumers.nextAttemptId();
        attempt = currentAttempt;
        reader = consumers.replaceReader(attached, id(), offsetState, election);
        enterPhase(Phase.OPENING);
        pipe(
                "open",
                reader.open(),
                opened -> new Opened(currentAttempt),
                failed -> new Failed(currentAttempt, rememberAndDescribe(failed)));
    }

    private Effect<Void> onOpened(Opened opened) {
        if (opened.attempt() != attempt) {
            return done();
        }
        EventOffset replaced = requireReader().replacedOffset();
        clearFailureFromPhase(Phase.OPENING);
        checkHoldLater();
        readNextBatch();
        publishReport();
        return replaced == null
                ? done()
                : save(state().withOffset(replaced.text())).thenDone();
    }

    private void readNextBatch() {
        long currentAttempt = attempt;
        enterPhase(Phase.READING);
        pipe(
                "read",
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
                    "handle",
                    requireReader().handleBatch(STEP_TIMEOUT.delay(timeoutCount + 1)),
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
        OffsetState reached = handled.reached().map(state()::withOffset).orElse(state());
        EntityEvent<?> next = requireReader().nextUnhandledEvent();
        if (handled.reached().isPresent()) {
            consecutiveFailures = 0;
            // If the batch advanced and then failed, only the last timeout can belong to the failing event.
            timeoutCount = handled.failure().isPresent() ? Math.min(timeoutCount, 1) : 0;
            clearFailureFromPhase(Phase.HANDLING);
        }
        if (isReaderOutdated) {
            pendingCause.set(null);
            openReader(reached);
        } else if (handled.failure().isPresent()) {
            String reason = handled.failure().get();
            recordFailureAndBackOff(
                    next == null
                            ? nextStall(null, "Failed to start: " + reason)
                            : nextStall(requireReader().describeEvent(next), reason));
        } else {
            waitingSince = next == null ? null : waitingSince;
            readNextBatch();
            publishReport();
        }
        return handled.reached().isPresent() ? save(reached).thenDone() : done();
    }

    private Effect<Void> onFailed(Failed failed) {
        if (failed.attempt() != attempt) {
            return done();
        }
        boolean isOffsetLost = phase == Phase.READING && failed.reason().contains(History.UNRECORDED_RESTORE);
        String offset = requireReader().offset().text();
        String failedStep = phase == Phase.OPENING ? "Failed to read the offset" : "Failed to read the event log";
        recordFailureAndBackOff(nextStall(null, failedStep + ": " + failed.reason()));
        return isOffsetLost ? save(state().withLostOffset(offset)).thenDone() : done();
    }

    private String rememberAndDescribe(Throwable thrown) {
        pendingCause.set(thrown);
        return ConsumerFailures.describe(thrown);
    }

    /** Describes a failed attempt. It continues the current stall if that is at the same event, or both have none. */
    private Stall nextStall(@Nullable EventRef event, String reason) {
        Instant sinceIfNew = isCurrentStepOverdue() ? stepSeenAt : consumers.now();
        Stall previous = failure == null ? null : failure.stall();
        return previous != null && Objects.equals(previous.eventKey(), event == null ? null : event.key())
                ? new Stall(Optional.ofNullable(event), previous.since(), previous.attempts() + 1, reason)
                : new Stall(Optional.ofNullable(event), sinceIfNew, 1, reason);
    }

    private void recordFailureAndBackOff(Stall stall) {
        String reason = stall.describe();
        Objects.requireNonNull(consumer).failureCount().increment();
        Throwable thrown = pendingCause.getAndSet(null);
        if (failure == null || !failure.stall().describe().equals(reason)) {
            LOG.warn("The consumer share [{}] is stalled and will retry: [{}]", id(), reason, thrown);
        }
        boolean isStoreFailure = consumer.host().platform().storeOutage().explains(thrown) || phase == Phase.READING;
        if (thrown != null && !isStoreFailure && stall.eventKey() != null) {
            ApplicationFailures.report("The consumer share [" + id() + "]", thrown);
        }
        closeReaderAndScheduleRetry(new Failure(phase, stall), isStoreFailure ? BACKOFF.forStore() : BACKOFF);
    }

    private void closeReaderAndScheduleRetry(Failure newFailure, Backoff backoff) {
        failure = newFailure;
        if (ConsumerFailures.isCausedByRelease(newFailure.stall().reason())) {
            hold();
        }
        attempt = 0;
        reader = null;
        enterPhase(Phase.BACKING_OFF);
        consumers.closeReader(id());
        consecutiveFailures = backoff.countFailure(consecutiveFailures);
        timers().after(RETRY_TIMER, backoff.delay(consecutiveFailures), new TryAgain());
        publishReport();
    }

    private void hold() {
        if (!isHeld) {
            isHeld = true;
            consumers.onShareHeld();
            pipe("hold", CompletableFuture.completedFuture(true), now -> new CheckHold());
        }
    }

    private Effect<Void> onCheckHold() {
        if (isHeld && isReaderOpen() && failure == null && !state().isPaused() && !isCheckingHold) {
            long currentAttempt = attempt;
            isCheckingHold = true;
            pipe(
                    "check",
                    requireReader().checkCaughtUp(),
                    hasCaughtUp -> new HoldChecked(currentAttempt, hasCaughtUp),
                    failed -> new HoldChecked(currentAttempt, false));
        } else {
            checkHoldLater();
        }
        return storeHold();
    }

    private Effect<Void> onHoldChecked(HoldChecked checked) {
        isCheckingHold = false;
        isHeld &= !(checked.attempt() == attempt && checked.hasCaughtUp());
        checkHoldLater();
        return storeHold();
    }

    private void checkHoldLater() {
        if (isHeld && reader != null) {
            timers().after(HOLD_TIMER, CATCH_UP_CHECK_INTERVAL, new CheckHold());
        }
    }

    private Effect<Void> storeHold() {
        return isHeld == state().isHeld()
                ? done()
                : save(state().withHeld(isHeld)).thenDone();
    }

    private boolean isReaderOpen() {
        return phase != Phase.OPENING && phase != Phase.BACKING_OFF;
    }

    private Position position() {
        return isReaderOpen()
                ? requireReader().position(isHeld, phase == Phase.HANDLING)
                : state().withHeld(isHeld).toPosition();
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
        stepSeenAt = consumers.now();
        reportsWithoutProgress = 0;
        if (!isReportTimerRunning) {
            isReportTimerRunning = true;
            timers().every(REPORT_TIMER, REPORT_INTERVAL, new TellReport());
        }
    }

    /** A healthy share that waits for events has nothing to check or report until it enters another phase. */
    private void stopReportTimerIfIdle() {
        if (phase == Phase.READING && reportsWithoutProgress > 1) {
            isReportTimerRunning = false;
            timers().cancel(REPORT_TIMER);
        }
    }

    /**
     * Detects a step that neither succeeds nor fails, logs it, and eventually aborts it. Runs once per report interval.
     */
    private void checkForStall() {
        String key = eventKeyInProgress();
        reportsWithoutProgress = Objects.equals(key, lastSeenEventKey) ? reportsWithoutProgress + 1 : 0;
        lastSeenEventKey = key;
        if (reportsWithoutProgress == 0) {
            stepSeenAt = consumers.now();
        }
        if (phase == Phase.READING && reportsWithoutProgress > 1) {
            // A healthy event log without new events emits nothing, so a full interval without an error counts as
            // recovery.
            clearFailureFromPhase(Phase.READING);
            clearFailureFromPhase(Phase.HANDLING);
            consecutiveFailures = 0;
            waitingSince = null;
        }
        if (isCurrentStepOverdue() && reportsWithoutProgress == REPORTS_UNTIL_OVERDUE) {
            LOG.warn("The consumer share [{}] is stalled: [{}]", id(), overdueReason());
        }
        if (isCurrentStepOverdue()
                && REPORT_INTERVAL.toNanos() * reportsWithoutProgress >= STEP_TIMEOUT.delayNanos(timeoutCount + 1)) {
            timeoutCount++;
            long minutes = REPORT_INTERVAL.multipliedBy(reportsWithoutProgress).toMinutes();
            requireReader()
                    .abortWithTimeout(new TimeoutException("the call did not complete within " + minutes + " minutes"));
        }
    }

    private @Nullable String eventKeyInProgress() {
        EntityEvent<?> event = phase == Phase.HANDLING ? requireReader().currentEvent() : null;
        return event == null ? null : EventRef.keyOf(event);
    }

    private boolean isCurrentStepOverdue() {
        return (phase == Phase.OPENING || phase == Phase.HANDLING)
                && reportsWithoutProgress >= REPORTS_UNTIL_OVERDUE
                && Objects.equals(lastSeenEventKey, eventKeyInProgress());
    }

    private String overdueReason() {
        if (lastSeenEventKey == null
                && phase == Phase.HANDLING
                && requireReader().hasStartedTarget()) {
            return "Handling a batch for more than a minute: the function blocks, or its stage does not complete. "
                    + "After the timeout, its events are repeated in smaller batches";
        }
        return lastSeenEventKey == null
                ? "Waiting for more than a minute to start: the database is not responding, or an "
                        + "earlier call is still blocked"
                : "Handling the event [" + lastSeenEventKey
                        + "] for more than a minute: the function blocks, its stage does not complete, or the "
                        + "database is not responding";
    }

    private StatusReport buildReport() {
        Optional<Stall> stall = Optional.ofNullable(currentStall());
        // The reason of an overdue step already contains the event's key.
        Optional<String> text = stall.map(isCurrentStepOverdue() ? Stall::reason : Stall::describe);
        return new StatusReport(
                state().isPaused(),
                Optional.ofNullable(waitingSince),
                text,
                stall,
                state().skips(),
                Optional.of(position()));
    }

    private @Nullable Stall currentStall() {
        if (isCurrentStepOverdue()) {
            EntityEvent<?> event = phase == Phase.HANDLING ? requireReader().currentEvent() : null;
            return nextStall(event == null ? null : requireReader().describeEvent(event), overdueReason());
        }
        if (failure == null) {
            return null;
        }
        String key = failure.stall().eventKey();
        boolean isPastEvent =
                key != null && phase == Phase.HANDLING && requireReader().hasMovedPastEvent(key);
        return isPastEvent ? null : failure.stall();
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

package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.BehaviorOutput.Cancel;
import dev.muster.entities.behavior.BehaviorOutput.Erase;
import dev.muster.entities.behavior.BehaviorOutput.Pipe;
import dev.muster.entities.behavior.BehaviorOutput.Repeat;
import dev.muster.entities.behavior.BehaviorOutput.Schedule;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.RequestTurn;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.ActivationTell;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.pipe.NodePipeSink.Cause;
import dev.muster.entities.pipe.RunningTimers.TimerFired;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the pipes and timers of an entity. Timers end with their instance, unless that is evicted. A timer then
 * activates the entity again, and the new {@code onActivate} cannot postpone it. The result of a pipe outlives a failure of
 * its instance, unless the entity has been erased or the pipe has been restarted, so this feature serves all
 * instances of an activation and numbers them. Without a node lease, timers and results wait. So do the
 * timers of a node that is finishing its last requests, unless a caller may be waiting for one.
 *
 * <p>An instance <em>restarts</em> the pipes of a call site if it starts one there in {@code onActivate}, or in the handler
 * of a tell or a one-time timer from that same {@code onActivate}. No other pipe makes an earlier one obsolete.
 *
 * <p>A move waits briefly for pipes, and then {@linkplain NodePipeSink detaches} them. It waits until the stop deadline
 * only for a pipe whose result {@linkplain #isPinned cannot follow the entity}, and then fails that pipe. Not thread safe.
 */
public final class PipesAndTimers implements EntityFeature {
    public static final Type TYPE = new Type(
            output -> output instanceof Pipe
                    || output instanceof Schedule
                    || output instanceof Repeat
                    || output instanceof Cancel
                    || output instanceof Erase,
            instance -> new PipesAndTimers(instance.mailbox()));

    private static final int TIMER_BYTES = 300;

    private final EntityMailbox mailbox;

    /** The latest pipe that has ended in time for a move, while its result is queued, possibly behind a slow handler. */
    private final AtomicReference<@Nullable NodePipeSink> queuedResult = new AtomicReference<>();

    /** The pipes of all instances whose outcomes the entity has not handled. Any thread may read it under its lock. */
    private final Set<NodePipeSink> pending = new LinkedHashSet<>(2);

    /** Whether the stop deadline has passed, so that a pipe that a failure's handler starts does not delay the stop again. */
    private boolean hasAbandonedPipes;

    private volatile int currentInstance;

    /** The pipes of instances with a lower number are obsolete. */
    private int firstValidInstance;

    /** The same for the pipes of parked outbox messages only. */
    private int firstValidParkedInstance;

    /** The same for the pipes of each call site that has been restarted. Any thread may read it. */
    private volatile Map<Long, Integer> firstValidInstanceBySite = Map.of();

    private @Nullable RunningTimers timers;

    /** Whether the timers are those of an evicted instance, and no other has been activated since. */
    private boolean areTimersKept;

    // The remaining fields belong to the current instance.

    /** The keys of the evicted instance's timers, while {@code onActivate} runs. */
    private Set<String> keptKeys = Set.of();

    private @Nullable ParkedCalls calls;
    private boolean hasStartedParkedPipe;
    private boolean hasStartedMessagePipe;

    /** The instance's behavior, once it has started a pipe for which a move waits. */
    private @Nullable EntityBehavior pipeOwner;

    /** When the wait of a stopping shard was last extended, if it was. */
    private OptionalLong extendedAtNanos = OptionalLong.empty();

    /** The fewest pipes that were pending since the shard began to stop, or since a request last started one. */
    private int fewestPending = Integer.MAX_VALUE;

    private boolean hasActivationTimer;

    /** The messages of the one-time timers that {@code onActivate} has started. */
    private List<TimerFired> activationTimers = List.of();

    private PipesAndTimers(EntityMailbox mailbox) {
        this.mailbox = mailbox;
    }

    @Override
    public void perform(BehaviorOutput output, Turn turn) {
        if (output instanceof Pipe pipe) {
            startPipe(pipe, turn);
        } else if (output instanceof Schedule timer && !staysKept(timer.key(), timer.delay())) {
            timers().start(
                            new TimerFired(timer.key(), timer.request(), null, turn.context(), isStartWork(turn)),
                            timer.delay());
            if (calls != null && calls.isContinuedBy(turn)) {
                calls.onTimerStarted(timer.key());
            }
        } else if (output instanceof Repeat timer && !staysKept(timer.key(), timer.period())) {
            timers().start(
                            new TimerFired(
                                    timer.key(),
                                    timer.request(),
                                    timer.period(),
                                    RequestContext.empty(),
                                    isStartWork(turn)),
                            timer.period());
        } else if (output instanceof Cancel cancel && timers != null) {
            timers.cancel(cancel.key());
            if (calls != null) {
                calls.onTimerCanceled(cancel.key());
            }
        } else if (output instanceof Erase) { // An erasure that fails counts too, because it may have committed.
            firstValidInstance = currentInstance + 1;
            mailbox.entities().detachedPipes().cancel(mailbox.entityId(), any -> true);
        }
    }

    /** Returns whether a timer of the evicted instance fires before the one with which {@code onActivate} would replace it. */
    private boolean staysKept(String key, Duration delay) {
        if (keptKeys.contains(key) && !timers().firesWithin(key, delay)) {
            keptKeys.remove(key);
        }
        return keptKeys.contains(key);
    }

    @Override
    public @Nullable List<Object> timerRequests() {
        return timers == null ? null : timers.requests();
    }

    private RunningTimers timers() {
        if (timers == null) {
            timers = new RunningTimers(mailbox);
        }
        return timers;
    }

    private void startPipe(Pipe pipe, Turn turn) {
        boolean isOneWay = turn.replyTo().isOneWay();
        if (isRequestOfActivation(turn)) {
            restart(pipe.site(), turn.instance());
        }
        if (!turn.instance().behavior().resumesOwnWork()) {
            pipeOwner = turn.instance().behavior();
        }
        if (mailbox.shard().isStopping()
                && turn instanceof RequestTurn request
                && !mailbox.name().equals(request.delivery().sender())) {
            extendWait(Integer.MAX_VALUE);
        }
        boolean isDeferring = turn.effect() instanceof BehaviorOutput.DeferReply;
        Duration resendInterval = null;
        if (isDeferring && !isOneWay) {
            hasStartedParkedPipe = true;
            if (!turn.isFromCaller()) {
                hasStartedMessagePipe = true;
                firstValidParkedInstance = currentInstance;
                resendInterval = KeyedRequestId.MAX_RESEND_INTERVAL;
            }
        }
        boolean isParked = (isDeferring && turn.keyedId() != null) || (calls != null && calls.isContinuedBy(turn));
        Cause cause = isParked ? parkedCauseOf(turn) : followsActivation(turn) ? Cause.ACTIVATION : Cause.OTHER;
        NodePipeSink sink = new NodePipeSink(
                new NodePipeSink.Origin(
                        turn.instance(),
                        this,
                        currentInstance,
                        resendInterval,
                        turn.context(),
                        cause,
                        pipe.site(),
                        isStartWork(turn)),
                pipe.onFailure(),
                turn.observation().beginPipe());
        if (isParked) {
            calls = calls == null ? new ParkedCalls() : calls;
            calls.onPipeStarted(sink);
        }
        track(sink);
        sink.start(pipe);
    }

    private Cause parkedCauseOf(Turn turn) {
        if (turn.input() instanceof Piped earlier) {
            return earlier.sink().origin().cause();
        }
        boolean isForMessage = turn instanceof RequestTurn ? !turn.isFromCaller() : hasStartedMessagePipe;
        return isForMessage ? Cause.PARKED_MESSAGE : Cause.PARKED_REQUEST;
    }

    @SuppressWarnings("ReferenceEquality") // A later timer may have an equal message.
    private boolean isRequestOfActivation(Turn turn) {
        if (turn.replyTo() instanceof ActivationTell tell) {
            return tell.batch().equals(turn.instance().behavior().activationTells());
        }
        return turn.input() instanceof TimerFired fired
                && activationTimers.stream().anyMatch(timer -> timer == fired);
    }

    private void restart(long site, EntityInstance instance) {
        if (hasRestartedPipes(site)) {
            return;
        }
        Map<Long, Integer> updated = new HashMap<>(firstValidInstanceBySite);
        updated.put(site, currentInstance);
        firstValidInstanceBySite = Map.copyOf(updated);
        instance.storePipeRestart(site);
        mailbox.entities().detachedPipes().cancel(mailbox.entityId(), pipe -> pipe.site() == site);
    }

    /** Thread safe; the result may be stale. */
    @Override
    public boolean hasRestartedPipes(long site) {
        return firstValidInstanceBySite.getOrDefault(site, -1) == currentInstance;
    }

    private static boolean isStartWork(Turn turn) {
        return turn.input() == null || turn.instance().behavior().startWork().isRunning();
    }

    private boolean followsActivation(Turn turn) {
        return turn.input() == null
                || turn.replyTo() instanceof ActivationTell
                || (hasActivationTimer && turn.input() instanceof TimerFired)
                || (turn.input() instanceof Piped earlier
                        && earlier.sink().origin().cause() == Cause.ACTIVATION);
    }

    void onResultPostponed(Piped result) {
        track(result.sink());
        if (calls != null) {
            calls.onPostponed(result.sink(), result);
        }
    }

    void onResultFailed(Piped result) {
        if (calls != null) {
            calls.onHandlerFailed(result);
        }
    }

    @Override
    public void onChanged() {
        if (calls != null && !mailbox.isWriting()) {
            calls.onTurnSucceeded();
        }
    }

    private void track(NodePipeSink pipe) {
        if (pipe.needsDelivery()) {
            synchronized (pending) {
                pending.add(pipe);
            }
        }
    }

    private boolean untrack(NodePipeSink pipe) {
        synchronized (pending) {
            return pending.remove(pipe);
        }
    }

    private List<NodePipeSink> pendingPipes() {
        synchronized (pending) {
            return List.copyOf(pending);
        }
    }

    /** Returns whether a later activation should get the outcome. A parked message is resent, and starts its work again. */
    static boolean followsEntity(NodePipeSink pipe) {
        return pipe.needsDelivery() && pipe.origin().cause() != Cause.PARKED_MESSAGE;
    }

    static void countAsUndelivered(NodePipeSink pipe) {
        if (pipe.needsDelivery()) {
            pipe.mailbox().entities().counters().undeliveredRequests.increment();
        }
    }

    /** Gives up a pipe whose outcome this activation does not handle. */
    void detach(NodePipeSink pipe) {
        if (!untrack(pipe)) {
            return;
        }
        // Without a next owner, each such pipe would activate the entity again, which could start another.
        boolean isEndless = hasAbandonedPipes && mailbox.shard().servesOnlyRequests() && !pipe.hasEnded();
        if (followsEntity(pipe) && !pipe.isObsolete() && !isEndless) {
            pipe.detach();
        } else {
            countAsUndelivered(pipe);
        }
    }

    @Override
    public void onMailboxClosed() {
        pendingPipes().forEach(this::detach);
        if (timers != null) {
            timers.cancelAll();
        }
    }

    @Override
    public void keepTimers() {
        areTimersKept = true;
    }

    @Override
    public long timerBytes() {
        RunningTimers running = timers;
        return running == null ? 0 : (long) running.count() * TIMER_BYTES;
    }

    /** Returns false unless the timer's entity has been evicted. */
    boolean tryActivateFor(TimerFired timer) {
        if (areTimersKept && timers != null && timers.isCurrent(timer)) {
            timers.activateFor(timer);
        }
        return areTimersKept;
    }

    @Override
    public void onActivating() {
        if (areTimersKept && timers != null) {
            keptKeys = timers.keys();
            timers.fireDue();
        }
        areTimersKept = false;
    }

    /**
     * Returns whether a move has to wait for a pipe, because there is no next owner, or because that would start the work
     * again for a parked request, or would drop the result. Thread safe; the result may be stale.
     */
    private boolean isPinned(NodePipeSink pipe) {
        if (pipe.isObsolete()) {
            return false;
        }
        Cause cause = pipe.origin().cause();
        return mailbox.shard().servesOnlyRequests()
                || ((cause == Cause.PARKED_REQUEST || cause == Cause.PARKED_MESSAGE) && !pipe.isInstanceStopped())
                || ((cause == Cause.PARKED_REQUEST || cause == Cause.OTHER) && hasRestartedPipes(pipe.site()))
                || pipe.origin().instance().isErased();
    }

    private boolean hasPinnedPipe() {
        synchronized (pending) {
            return pending.stream().anyMatch(this::isPinned);
        }
    }

    /** The wait for the failures is limited too, because a handler's write may be postponed without end. */
    @Override
    public boolean abandonWork() {
        if (!hasAbandonedPipes) {
            hasAbandonedPipes = true;
            pendingPipes().stream().filter(this::isPinned).forEach(NodePipeSink::abandon);
        }
        long deadlineNanos =
                mailbox.entities().typeContext().settings().stopDeadline().toNanos();
        return mailbox.shard().stoppingForNanos()
                        < deadlineNanos
                                + Math.max(deadlineNanos, mailbox.shard().graceNanos())
                && pendingPipes().stream().anyMatch(NodePipeSink::isAbandoned);
    }

    @Override
    public void onActivated(Turn turn) {
        for (BehaviorOutput output : turn.outputs()) {
            if (output instanceof Pipe pipe) {
                restart(pipe.site(), turn.instance());
            }
            hasActivationTimer |= output instanceof Schedule || output instanceof Repeat;
        }
        activationTimers = timers == null
                ? List.of()
                : timers.oneTimeTimers().stream()
                        .filter(timer -> !keptKeys.contains(timer.key()))
                        .toList();
        keptKeys = Set.of();
    }

    void onTimerFired(EntityInstance instance, TimerFired timer) {
        if (timers == null || !timers.isCurrent(timer)) {
            return;
        }
        if (!mailbox.hasLease() || (mailbox.shard().servesOnlyRequests() && !mailbox.needs(Need.REPLY))) {
            timers.start(timer, FeatureInput.NO_LEASE_DELAY);
            return;
        }
        timers.rescheduleOrRemove(timer);
        if (calls != null) {
            calls.onTimerFired(timer.key(), timer);
        }
        Turn turn = new Turn(instance, timer) {
            @Override
            protected Object rerunId() {
                return identityOf(timer); // The next tick of a repeating timer takes the place of another run.
            }

            @Override
            protected OptionalLong waitId() {
                return timer.period() == null ? OptionalLong.of(waitIdOfTimer(timer)) : OptionalLong.empty();
            }

            @Override
            protected void retryLater(RuntimeException reason) {
                if (timer.period() == null) {
                    timers().start(timer, retryDelayFor(reason));
                }
            }
        };
        Object request = timer.request();
        turn.perform(turn.runHandler(
                request.getClass(),
                TraceContext.NONE,
                timer.context(),
                () -> instance.behavior().receive(request)));
    }

    private void extendWait(int count) {
        fewestPending = count;
        extendedAtNanos = OptionalLong.of(mailbox.platform().nanoTime());
    }

    void onPipeEnded(Piped result) {
        untrack(result.sink());
        int count = pipeOwner == null || !mailbox.shard().isStopping() ? 0 : pipeOwner.pendingPipeCount();
        if (count > 1 && count < fewestPending) {
            extendWait(count);
        }
        if (calls != null) {
            calls.onPipeEnded(result.sink(), result);
        }
    }

    /** Thread safe. */
    int currentInstance() {
        return currentInstance;
    }

    boolean isObsolete(NodePipeSink.Origin origin) {
        int instance = origin.instanceNumber();
        return instance < firstValidInstance
                || instance < firstValidInstanceBySite.getOrDefault(origin.site(), 0)
                || (origin.resendInterval() != null && instance < firstValidParkedInstance);
    }

    /** Returns whether this instance has started a pipe for a request whose reply it has deferred. */
    public boolean hasStartedParkedPipe() {
        return hasStartedParkedPipe;
    }

    /** Returns whether work toward the reply to a keyed request is running; see {@link ParkedCalls}. */
    public boolean hasParkedCall() {
        return calls != null && calls.isAnyRunning();
    }

    /** Like {@link #hasParkedCall}, but also while an outcome of that work is being stored. */
    public boolean hasUnfinishedParkedCall() {
        return calls != null && calls.isUnfinished();
    }

    /**
     * The wait is short, because it holds up the whole shard. Only another sender's request or a shrinking number
     * of pipes extends it, so an endless chain cannot.
     * Thread safe; the result may be stale.
     */
    private boolean shouldAwaitPipe() {
        EntityBehavior behavior = pipeOwner;
        NodePipeSink queued = queuedResult.get();
        return behavior != null
                && behavior.hasPendingPipes()
                && mailbox.shard().isStopping()
                && (isInTimeForMove() || (queued != null && !queued.isInstanceStopped()));
    }

    private long waitedNanos() {
        OptionalLong extended = extendedAtNanos;
        long stoppingNanos = mailbox.shard().stoppingForNanos();
        return extended.isEmpty()
                ? stoppingNanos
                : Math.min(stoppingNanos, mailbox.platform().nanoTime() - extended.getAsLong());
    }

    private boolean isInTimeForMove() {
        return !mailbox.shard().isStopping() || waitedNanos() < mailbox.shard().graceNanos();
    }

    /** Thread safe. */
    void onResultQueued(NodePipeSink pipe) {
        if (isInTimeForMove()) {
            queuedResult.set(pipe);
        }
    }

    void onResultDequeued(NodePipeSink pipe) {
        queuedResult.compareAndSet(pipe, null);
    }

    /** Passivation would end the timers. */
    @Override
    public boolean needs(Need need) {
        if (need == Need.HAND_OFF_DELAY) {
            return shouldAwaitPipe() || (mailbox.shard().isStopping() && hasPinnedPipe());
        }
        if (need == Need.SAME_INSTANCE) {
            return hasUnfinishedParkedCall();
        }
        return need == Need.RECENT_USE && timerBytes() > 0;
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the entity's thread writes.
    public boolean close() {
        if (timers != null && !areTimersKept) {
            timers.cancelAll();
            timers = null;
        }
        currentInstance++;
        keptKeys = Set.of();
        calls = null;
        pipeOwner = null;
        hasStartedParkedPipe = false;
        hasStartedMessagePipe = false;
        hasActivationTimer = false;
        activationTimers = List.of();
        return true;
    }
}

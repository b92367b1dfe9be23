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
import dev.muster.entities.pipe.RunningTimers.TimerFired;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the pipes and timers of an entity. Timers end with their instance, unless that is evicted. A timer then
 * activates the entity again, and the new {@code onActivate} cannot postpone it. Without a node lease, timers and
 * results wait. So do the timers of a node that is finishing its last requests, unless a caller may be waiting for one.
 *
 * <p>A pipe with a key is like a timer: a later one with the same key replaces it, and it ends with its instance. The
 * outcome of any other pipe is dropped only by an erasure, so this feature serves all instances of an activation and
 * numbers them.
 *
 * <p>A move waits briefly for pipes, and then {@linkplain NodePipeSink detaches} them. It waits until the stop deadline
 * for a pipe whose result {@linkplain #isPinned cannot follow the entity}, and then fails that pipe. Not thread safe.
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

    private int currentInstance;

    /** The pipes of instances with a lower number are obsolete, because the entity was erased. */
    private int firstValidInstance;

    private @Nullable RunningTimers timers;

    /** Whether the timers are those of an evicted instance, and no other has been activated since. */
    private boolean areTimersKept;

    // The remaining fields belong to the current instance.

    /** The keys of the evicted instance's timers, while {@code onActivate} runs. */
    private Set<String> keptKeys = Set.of();

    /** The latest pipe for each key, until its outcome is handled. Null until there is one. */
    private @Nullable Map<String, NodePipeSink> keyedPipes;

    /** The instance's behavior, once it has started a pipe for which a move waits. */
    private @Nullable EntityBehavior pipeOwner;

    /** When the wait of a stopping shard was last extended, if it was. */
    private OptionalLong extendedAtNanos = OptionalLong.empty();

    /** The fewest pipes that were pending since the shard began to stop, or since a request last started one. */
    private int fewestPending = Integer.MAX_VALUE;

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
        } else if (output instanceof Erase) { // An erasure that fails counts too, because it may have committed.
            firstValidInstance = currentInstance + 1;
            mailbox.entities().detachedPipes().cancel(mailbox.entityId());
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
        if (!turn.instance().behavior().resumesOwnWork()) {
            pipeOwner = turn.instance().behavior();
        }
        if (mailbox.shard().isStopping()
                && turn instanceof RequestTurn request
                && !mailbox.name().equals(request.delivery().sender())) {
            extendWait(Integer.MAX_VALUE);
        }
        NodePipeSink sink = new NodePipeSink(
                new NodePipeSink.Origin(
                        turn.instance(), this, currentInstance, turn.context(), pipe.key(), isStartWork(turn)),
                pipe.onFailure(),
                turn.observation().beginPipe());
        track(sink);
        sink.start(pipe);
    }

    private static boolean isStartWork(Turn turn) {
        return turn.input() == null || turn.instance().behavior().startWork().isRunning();
    }

    private void track(NodePipeSink pipe) {
        String key = pipe.origin().key();
        if (key != null) {
            keyedPipes = keyedPipes == null ? new LinkedHashMap<>(2) : keyedPipes;
            NodePipeSink replaced = keyedPipes.put(key, pipe);
            if (replaced != null) {
                replaced.cancel();
                replaced.origin().instance().behavior().onPipeReplaced();
            }
        } else if (pipe.needsDelivery()) {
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
        if (!pipe.isObsolete() && !isEndless) {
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
     * Returns whether a move has to wait for a pipe, because there is no next owner, or because that would take the
     * result for one from before an erasure. Thread safe; the result may be stale.
     */
    private boolean isPinned(NodePipeSink pipe) {
        return !pipe.isObsolete()
                && (mailbox.shard().servesOnlyRequests()
                        || pipe.origin().instance().isErased());
    }

    private boolean hasPinnedPipe() {
        synchronized (pending) {
            return pending.stream().anyMatch(this::isPinned);
        }
    }

    /** The wait for the failures is limited too, because their handlers may be throttled. */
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
    public void onActivated() {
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
        if (instance.isThrottled(timer.request().getClass())) {
            timers.start(timer, FeatureInput.THROTTLE_DELAY);
            return;
        }
        timers.rescheduleOrRemove(timer);
        Turn turn = new Turn(instance, timer);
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
        if (keyedPipes != null) {
            keyedPipes.remove(result.sink().origin().key());
        }
        int count = pipeOwner == null || !mailbox.shard().isStopping() ? 0 : pipeOwner.pendingPipeCount();
        if (count > 1 && count < fewestPending) {
            extendWait(count);
        }
    }

    boolean isObsolete(NodePipeSink pipe) {
        String key = pipe.origin().key();
        return pipe.origin().instanceNumber() < firstValidInstance
                || (key != null && (keyedPipes == null || !pipe.equals(keyedPipes.get(key))));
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
        return need == Need.RECENT_USE && timerBytes() > 0;
    }

    @Override
    public boolean close() {
        if (timers != null && !areTimersKept) {
            timers.cancelAll();
            timers = null;
        }
        currentInstance++;
        keptKeys = Set.of();
        if (keyedPipes != null) {
            keyedPipes.values().forEach(NodePipeSink::cancel);
            keyedPipes = null;
        }
        pipeOwner = null;
        return true;
    }
}

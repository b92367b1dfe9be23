package dev.muster.sharding.core.pipe;

import dev.muster.sharding.RequestContext;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.BehaviorOutput.Cancel;
import dev.muster.sharding.core.behavior.BehaviorOutput.Erase;
import dev.muster.sharding.core.behavior.BehaviorOutput.Pipe;
import dev.muster.sharding.core.behavior.BehaviorOutput.Repeat;
import dev.muster.sharding.core.behavior.BehaviorOutput.Schedule;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.entity.EntityFeature;
import dev.muster.sharding.core.entity.EntityInstance;
import dev.muster.sharding.core.entity.EntityMailbox;
import dev.muster.sharding.core.entity.FeatureInput;
import dev.muster.sharding.core.entity.RequestTurn;
import dev.muster.sharding.core.entity.ShardContext;
import dev.muster.sharding.core.entity.Turn;
import dev.muster.sharding.core.keyed.KeyedRequestId;
import dev.muster.sharding.core.keyed.RecentOutcomes;
import dev.muster.sharding.core.pipe.RunningTimers.TimerFired;
import dev.muster.sharding.foundation.observation.TraceContext;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the pipes and timers of an entity. Timers end with their instance. The result of a pipe outlives a failure of
 * its instance, unless the entity has been erased or the work has been started again, so this feature serves all
 * instances of an activation and numbers them. Without a node lease, timers and results wait. So do the
 * timers of a node that is finishing its last requests, unless a caller may be waiting for one. Not thread safe.
 */
public final class PipesAndTimers implements EntityFeature {
    public static final Type TYPE = new Type(
            output -> output instanceof Pipe
                    || output instanceof Schedule
                    || output instanceof Repeat
                    || output instanceof Cancel
                    || output instanceof Erase,
            instance -> new PipesAndTimers(instance.mailbox()));

    private final EntityMailbox mailbox;

    /** The latest pipe that has ended in time for a move, while its result is queued, possibly behind a slow handler. */
    private final AtomicReference<@Nullable NodePipeSink> queuedResult = new AtomicReference<>();

    private volatile int currentInstance;

    /** The pipes of instances with a lower number are obsolete. */
    private int firstValidInstance;

    /** The same for the pipes of parked requests only. */
    private int firstValidParkedInstance;

    // The remaining fields belong to the current instance.
    private @Nullable RunningTimers timers;
    private @Nullable ParkedCalls calls;
    private boolean hasStartedParkedPipe;

    /** The instance's behavior, once it has started a pipe that a move would lose. */
    private @Nullable EntityBehavior pipeOwner;

    /** When the wait of a stopping shard was last extended, if it was. */
    private OptionalLong extendedAtNanos = OptionalLong.empty();

    /** The fewest pipes that were pending since the shard began to stop, or since a request last started one. */
    private int fewestPending = Integer.MAX_VALUE;

    /** Whether {@code onActivate} has started a timer, whose handler may restart the pipes of an earlier instance. */
    private boolean mayRestartByTimer;

    /** The same for a message, which may be a tell to the entity itself. */
    private boolean mayRestartByTell;

    private PipesAndTimers(EntityMailbox mailbox) {
        this.mailbox = mailbox;
    }

    @Override
    public void perform(BehaviorOutput output, Turn turn) {
        if (output instanceof Pipe pipe) {
            startPipe(pipe, turn);
        } else if (output instanceof Schedule timer) {
            timers().start(new TimerFired(timer.key(), timer.request(), null, turn.context()), timer.delay());
            if (calls != null && calls.isContinuedBy(turn)) {
                calls.onTimerStarted(timer.key());
            }
        } else if (output instanceof Repeat timer) {
            timers().start(
                            new TimerFired(timer.key(), timer.request(), timer.period(), RequestContext.empty()),
                            timer.period());
        } else if (output instanceof Cancel cancel && timers != null) {
            timers.cancel(cancel.key());
            if (calls != null) {
                calls.onTimerCanceled(cancel.key());
            }
        } else if (output instanceof Erase) { // An erasure that fails counts too, because it may have committed.
            firstValidInstance = currentInstance + 1;
        }
    }

    private RunningTimers timers() {
        if (timers == null) {
            timers = new RunningTimers(mailbox);
        }
        return timers;
    }

    private void startPipe(Pipe pipe, Turn turn) {
        boolean isOneWay = turn.replyTo().isOneWay();
        if ((mayRestartByTimer && turn.input() instanceof TimerFired)
                || (mayRestartByTell && turn.isFromCaller() && isOneWay)) {
            mayRestartByTimer = false;
            mayRestartByTell = false;
            firstValidInstance = Math.max(firstValidInstance, currentInstance);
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
            firstValidParkedInstance = currentInstance;
            resendInterval = turn.isFromCaller() ? RecentOutcomes.CALLER_RETENTION : KeyedRequestId.MAX_RESEND_INTERVAL;
        }
        NodePipeSink sink = new NodePipeSink(
                turn.instance(),
                this,
                currentInstance,
                resendInterval,
                turn.observation().beginPipe(),
                turn.context());
        if ((isDeferring && turn.keyedId() != null) || (calls != null && calls.isContinuedBy(turn))) {
            calls = calls == null ? new ParkedCalls() : calls;
            calls.onPipeStarted(sink);
        }
        sink.start(pipe);
    }

    /**
     * Makes earlier pipes obsolete if {@code onActivate} has started a pipe. A timer or a message may have nothing to
     * do with them, so their results remain valid until its handler starts one.
     */
    @Override
    public void onActivated(List<BehaviorOutput> outputs) {
        for (BehaviorOutput output : outputs) {
            firstValidInstance = output instanceof Pipe ? currentInstance : firstValidInstance;
            mayRestartByTimer |= output instanceof Schedule || output instanceof Repeat;
            mayRestartByTell |= output instanceof BehaviorOutput.Send;
        }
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

    private void extendWait(int pending) {
        fewestPending = pending;
        extendedAtNanos = OptionalLong.of(mailbox.platform().nanoTime());
    }

    void onPipeEnded(Piped result) {
        int pending = pipeOwner == null || !mailbox.shard().isStopping() ? 0 : pipeOwner.pendingPipeCount();
        if (pending > 1 && pending < fewestPending) {
            extendWait(pending);
        }
        if (calls != null) {
            calls.onPipeEnded(result.sink(), result);
        }
    }

    /** Thread safe. */
    int currentInstance() {
        return currentInstance;
    }

    boolean isObsolete(int instance, boolean isForParkedRequest) {
        return instance < firstValidInstance || (isForParkedRequest && instance < firstValidParkedInstance);
    }

    /** Returns whether this instance has started a pipe for a request whose reply it has deferred. */
    public boolean hasStartedParkedPipe() {
        return hasStartedParkedPipe;
    }

    /** Returns whether work toward the reply to a keyed request is running; see {@link ParkedCalls}. */
    public boolean hasParkedCall() {
        return calls != null && calls.isAnyRunning();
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
        return !mailbox.shard().isStopping() || waitedNanos() < ShardContext.HAND_OFF_GRACE_NANOS;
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

    /** Passivation would end the timers, and lose the results of the pipes. */
    @Override
    public boolean needs(Need need) {
        if (need == Need.HAND_OFF_DELAY) {
            return shouldAwaitPipe();
        }
        RunningTimers running = timers;
        return need == Need.RECENT_USE && running != null && !running.isEmpty();
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the entity's thread writes.
    public boolean close() {
        if (timers != null) {
            timers.cancelAll();
        }
        currentInstance++;
        timers = null;
        calls = null;
        pipeOwner = null;
        hasStartedParkedPipe = false;
        mayRestartByTimer = false;
        mayRestartByTell = false;
        return true;
    }
}

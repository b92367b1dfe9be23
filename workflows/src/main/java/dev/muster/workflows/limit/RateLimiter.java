package dev.muster.workflows.limit;

import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.behavior.EnvironmentUser;
import dev.muster.entities.foundation.threads.Drainable;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entity that runs the {@link PermitQueue} of one rate limit, whose name is its id. It writes for a pause, when a
 * rate comes into use or becomes obsolete, around a checkpoint of a quiet limit, every few seconds while
 * workflows join a long queue, and before it moves with a queue. A permit costs no write.
 */
@Wire(RateLimiter.TYPE_NAME)
public final class RateLimiter extends DurableEntity<RateLimiter, RateLimiter.State>
        implements EnvironmentUser, Drainable {
    public static final String TYPE_NAME = "muster-rate-limit";

    private static final String TIMER = "advance";
    private static final String SLEEPERS_TIMER = "sleepers";
    private static final Duration FIRST_STORE_DELAY = Duration.ofSeconds(1);
    private static final Duration STORE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration RECALL_INTERVAL = Duration.ofMillis(100);
    private static final int RECALLS_PER_INTERVAL = 10;

    /** The requests that the queue holds, by the key of their call. */
    private final Map<String, Waiting<Answer>> heldRequests = new HashMap<>();

    /** By the type of workflow. */
    private final Map<String, WakeupRelay> relays = new HashMap<>();

    /** Has no initializer, because the superclass's constructor sets it. */
    private @Nullable Supplier<EntityEnvironment> environment;

    private PermitQueue queue = new PermitQueue(List.of());
    private long originNanos;

    /** The workflows that a former owner has stored, and that this one has yet to wake. */
    private Iterator<Sleepers.Name> unrecalled = Collections.emptyIterator();

    private boolean isTendingSleepers;
    private boolean isMoving;
    private boolean hasUnstoredQueue;

    /**
     * The stored state. The component names are part of the storage format.
     *
     * @param rates the rates under which recent calls may have been made; empty if the limit has been idle
     * @param pausedUntilMillis the end of the latest pause, in epoch milliseconds
     * @param pauseMillis its length, which bounds what a new owner with a slower clock takes over
     * @param sleepers null unless the queue is long or has just moved
     */
    @Wire("RateLimit.State")
    record State(
            List<StoredRate> rates,
            long pausedUntilMillis,
            long pauseMillis,
            @Nullable Sleepers sleepers) {
        State withPause(long untilMillis, long millis) {
            return new State(rates, untilMillis, millis, sleepers);
        }
    }

    /** Asks for a permit, whose id the caller chooses. */
    @Wire("Acquire")
    record Acquire(
            Waiter waiter,
            Rate rate,
            String permitId,
            @Nullable WorkflowOrigin origin) implements Request<RateLimiter, Answer> {}

    /**
     * The reply to {@link Acquire}.
     *
     * @param nanos for a permit, how long the request was held before the grant; otherwise when to ask again
     * @param needsCollector whether the call's wake-up has to be fetched with {@link Collect}
     */
    @Wire("RateLimit.Answer")
    record Answer(boolean isGranted, long nanos, boolean needsCollector) {}

    /** Reports that the call of a permit has been made, or never will be. */
    @Wire("Report")
    record Report(String permitId, boolean isUsed) implements Request<RateLimiter, Void> {}

    @Wire("Leave")
    record Leave(String key) implements Request<RateLimiter, Void> {}

    @Wire("Pause")
    record Pause(long millis) implements Request<RateLimiter, Void> {}

    /** Ends a pause. The reply is whether there was one. */
    @Wire("Resume")
    public record Resume() implements Request<RateLimiter, Boolean> {}

    @Wire("TendSleepers")
    record TendSleepers() implements Request<RateLimiter, Void> {}

    /** Asks for the wake-ups of a type of workflow that the owner lacks. */
    @Wire("Collect")
    record Collect(String type) implements Request<RateLimiter, WakeupRelay.Batch> {}

    @Wire("Flush")
    record Flush(String type) implements Request<RateLimiter, Void> {}

    @Wire("Advance")
    record Advance() implements Request<RateLimiter, Void> {}

    public RateLimiter() {
        super(new State(List.of(), 0, 0, null));
        on(Acquire.class, this::onAcquire);
        on(Report.class, report -> {
            queue.report(nowNanos(), report.permitId(), report.isUsed());
            return advanceOrStoreRates();
        });
        on(Leave.class, leave -> {
            queue.leave(nowNanos(), now().toEpochMilli(), leave.key());
            dismissRequest(leave.key());
            return advanceOrStoreRates();
        });
        on(Pause.class, this::onPause);
        on(Resume.class, resume -> {
            advanceSoon();
            return queue.resume(nowNanos()) ? save(state().withPause(0, 0)).thenReply(stored -> true) : reply(false);
        });
        on(TendSleepers.class, tend -> unrecalled.hasNext() && !isMoving ? recallSleepers() : storeSleepers());
        on(Collect.class, collect -> {
            WakeupRelay relay = relayOf(collect.type());
            flushAfter(relay.hasPending() ? 0 : PermitQueue.MAX_HOLD_NANOS, collect.type());
            return replyLater(relay.replaceCollector());
        });
        on(Flush.class, flush -> {
            relayOf(flush.type()).flush(queue.hasCallsOf(flush.type()));
            return done();
        });
        on(Advance.class, advance -> {
            queue.updateRates(nowNanos());
            return advanceOrStoreRates();
        });
    }

    @Override
    public void setEnvironment(Supplier<EntityEnvironment> supplier) {
        environment = supplier;
    }

    @Override
    protected void onActivate() {
        originNanos = limits().nanoTime();
        queue = new PermitQueue(state().rates());
        long remainingMillis = state().pausedUntilMillis() - now().toEpochMilli();
        queue.pause(0, TimeUnit.MILLISECONDS.toNanos(Math.min(Math.max(0, remainingMillis), state().pauseMillis())));
        advanceSoon();
        unrecalled = storedSleepers().workflows().iterator();
        if (unrecalled.hasNext()) {
            tendSleepersAfter(Duration.ZERO);
        }
    }

    @Override
    public @Nullable Object takeFinalRequest() {
        if (isMoving) {
            return null;
        }
        isMoving = true;
        hasUnstoredQueue = queue.size() > 0;
        return hasUnstoredQueue ? new TendSleepers() : null;
    }

    @Override
    public boolean drain() {
        return !hasUnstoredQueue;
    }

    @Override
    public void onStopped() {}

    @Override
    protected void onPassivate() {
        limits().countersOf(id()).setWaiting(0, 0);
    }

    private Effect<Answer> onAcquire(Acquire acquire) {
        String key = acquire.waiter().key();
        dismissRequest(key);
        Answer answer = perform(
                queue.request(nowNanos(), acquire.waiter(), acquire.origin(), acquire.rate(), acquire.permitId()), key);
        if (answer == null && areRatesStored()) {
            answer = advance(key);
        } else {
            advanceSoon();
        }
        return answer == null ? replyLater(heldRequests.computeIfAbsent(key, any -> new Waiting<>())) : reply(answer);
    }

    private Effect<Void> onPause(Pause pause) {
        long millis = Math.min(pause.millis(), RateLimits.MAX_SLEEP.toMillis());
        if (!queue.pause(nowNanos(), TimeUnit.MILLISECONDS.toNanos(millis))) {
            return done();
        }
        advanceSoon();
        return save(state().withPause(now().toEpochMilli() + millis, millis)).thenDone();
    }

    /** A new owner learns only from the stored rates that it has to wait, so no permit is granted before the write. */
    private Effect<Void> advanceOrStoreRates() {
        if (areRatesStored()) {
            advance("");
            return done();
        }
        advanceSoon();
        return save(new State(queue.rates(), state().pausedUntilMillis(), state().pauseMillis(), state().sleepers()))
                .thenDone();
    }

    private Effect<Void> recallSleepers() {
        for (int count = 0; count < RECALLS_PER_INTERVAL && unrecalled.hasNext(); count++) {
            wake(unrecalled.next().toWaiter());
        }
        tendSleepersAfter(unrecalled.hasNext() ? RECALL_INTERVAL : STORE_INTERVAL);
        return done();
    }

    private Effect<Void> storeSleepers() {
        Stream<Waiter> inherited = unrecalled.hasNext()
                ? storedSleepers().workflows().stream().map(Sleepers.Name::toWaiter)
                : Stream.empty();
        Sleepers current =
                Sleepers.of(isMoving ? Stream.concat(queue.waiters(), inherited) : queue.longSleepers(nowNanos()));
        hasUnstoredQueue = false;
        isTendingSleepers = false;
        if (!current.workflows().isEmpty()) {
            tendSleepersAfter(STORE_INTERVAL);
        }
        return current.shouldReplace(storedSleepers())
                ? save(new State(
                                state().rates(),
                                state().pausedUntilMillis(),
                                state().pauseMillis(),
                                current.workflows().isEmpty() ? null : current))
                        .thenDone()
                : done();
    }

    private Sleepers storedSleepers() {
        return Objects.requireNonNullElse(state().sleepers(), Sleepers.NONE);
    }

    private void tendSleepersAfter(Duration delay) {
        isTendingSleepers = true;
        timers().after(SLEEPERS_TIMER, delay, new TendSleepers());
    }

    private boolean areRatesStored() {
        return queue.rates().equals(state().rates());
    }

    private void advanceSoon() {
        timers().after(TIMER, Duration.ZERO, new Advance());
    }

    /** Returns the answer to the request that is being handled, if that is now due. */
    private @Nullable Answer advance(String currentKey) {
        long nowNanos = nowNanos();
        Answer answer = perform(queue.advance(nowNanos), currentKey);
        long dueNanos = queue.nextDueNanos(nowNanos);
        if (dueNanos == Long.MAX_VALUE) {
            timers().cancel(TIMER);
            limits().countersOf(id()).setWaiting(0, 0);
        } else {
            timers().after(TIMER, Duration.ofNanos(dueNanos - nowNanos), new Advance());
            limits().countersOf(id()).setWaiting(queue.size(), originNanos + dueNanos);
        }
        return answer;
    }

    private @Nullable Answer perform(List<PermitQueue.Output> outputs, String currentKey) {
        Answer current = null;
        for (PermitQueue.Output output : outputs) {
            if (output instanceof PermitQueue.Grant grant) {
                Answer answer = new Answer(true, grant.heldNanos(), false);
                answerHeldRequest(grant.key(), answer);
                current = grant.key().equals(currentKey) ? answer : current;
            } else if (output instanceof PermitQueue.Sleep sleep) {
                if (!isTendingSleepers) {
                    tendSleepersAfter(FIRST_STORE_DELAY);
                }
                Waiter waiter = sleep.waiter();
                Answer answer = new Answer(false, sleep.delayNanos(), !limits().canWake(waiter.type()));
                answerHeldRequest(waiter.key(), answer);
                current = waiter.key().equals(currentKey) ? answer : current;
            } else if (output instanceof PermitQueue.Wake wake) {
                wake(wake.waiter());
            }
        }
        return current;
    }

    private void wake(Waiter waiter) {
        if (limits().canWake(waiter.type())) {
            limits().wake(waiter);
            return;
        }
        WakeupRelay relay = relayOf(waiter.type());
        if (!relay.hasPending()) {
            flushAfter(0, waiter.type());
        }
        relay.add(waiter);
    }

    private WakeupRelay relayOf(String type) {
        return relays.computeIfAbsent(type, any -> new WakeupRelay());
    }

    private void flushAfter(long delayNanos, String type) {
        timers().after("flush " + type, Duration.ofNanos(delayNanos), new Flush(type));
    }

    /** Ends a request that a newer message about the same call has replaced. */
    private void dismissRequest(String key) {
        answerHeldRequest(key, new Answer(false, RateLimits.SHORT_SLEEP.toNanos(), false));
    }

    private void answerHeldRequest(String key, Answer answer) {
        Waiting<Answer> request = heldRequests.remove(key);
        if (request != null) {
            request.replyAll(answer);
        }
    }

    private long nowNanos() {
        return limits().nanoTime() - originNanos;
    }

    private RateLimits limits() {
        return Objects.requireNonNull(
                ((RateLimits.Host) Objects.requireNonNull(environment).get()).rateLimits());
    }
}

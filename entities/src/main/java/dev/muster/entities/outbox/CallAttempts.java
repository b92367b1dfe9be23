package dev.muster.entities.outbox;

import dev.muster.entities.behavior.CallLimits;
import dev.muster.entities.behavior.CallPermit;
import dev.muster.entities.behavior.PipeCalls;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.ActiveObservation;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entityapi.spi.CallService;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the attempts at the stored calls of one shard's entities. An attempt outlives the instance that has started it, and its
 * answer is kept until the call is settled. So neither a restart nor a failing reply handler calls the service again.
 *
 * <p>An attempt at a call with a rate limit first asks for a permit. If its turn is not near, it ends with {@link NoPermit}. The
 * call then waits in the outbox as it would after a failure, so it needs no write and does not keep its entity in memory. The
 * limit wakes it shortly before its turn.
 *
 * <p>An entity's attempts are used only by its activation, and any thread may complete them.
 */
final class CallAttempts {
    /** The latest attempt at each unsettled call, by entity id and message number. */
    private final Map<String, Map<Long, Attempt>> attemptsByEntity = new ConcurrentHashMap<>();

    /** The calls that wait for their rate limit, likewise. They are apart, because each write scans the attempts. */
    private final Map<String, Map<Long, Place>> waitsByEntity = new ConcurrentHashMap<>();

    /** Ends an attempt that has not called its service, because the call has to wait for its rate limit. */
    static final class NoPermit extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NoPermit() {
            super("the call is waiting for its rate limit", null, false, false);
        }
    }

    /** A call's place in the queue of its limit, and whether it has just let a permit expire. */
    private record Place(long sinceMillis, boolean hasMissedTurn) {

        /** Calls that can never use their permits, as when their threads are taken, would otherwise take every turn. */
        Place afterMissedTurn(long nowMillis) {
            return new Place(hasMissedTurn ? nowMillis : sinceMillis, true);
        }
    }

    /** Returns the outcome of the running or answered attempt at a call, or of a new one. */
    CompletionStage<@Nullable Object> attempt(EntityInstance instance, OutgoingMessage call, OutboxMessageKey key) {
        EntityMailbox mailbox = instance.mailbox();
        Map<Long, Attempt> attempts = attemptsByEntity.computeIfAbsent(mailbox.entityId(), id -> new HashMap<>(2));
        Attempt attempt = attempts.get(call.number());
        if (attempt == null || attempt.hasFailed) {
            Map<Long, Place> waits = waitsByEntity.get(mailbox.entityId());
            Place place = waits == null ? null : waits.remove(call.number());
            if (place == null) { // A retry goes to the back of the queue.
                long storedMillis = TimeUnit.MICROSECONDS.toMillis(call.number());
                place = new Place(
                        attempt == null ? storedMillis : mailbox.platform().currentTimeMillis(), false);
            }
            attempt = new Attempt(mailbox, call, idempotencyKeyOf(key), place);
            attempts.put(call.number(), attempt);
            attempt.start(instance);
        }
        return attempt.outcome;
    }

    /** Records that an attempt has ended with {@link NoPermit}, and returns when the call should ask again. */
    Duration beginWait(String entityId, long number) {
        Attempt attempt = attemptsByEntity.getOrDefault(entityId, Map.of()).get(number);
        if (attempt == null || !attempt.hasFailed) { // The outcome is that of an earlier instance.
            return Duration.ZERO;
        }
        Objects.requireNonNull(attemptsByEntity.get(entityId)).remove(number);
        waitsByEntity.computeIfAbsent(entityId, id -> new TreeMap<>()).put(number, attempt.place);
        return attempt.isWoken ? Duration.ZERO : attempt.sleep;
    }

    /** Ends the wait of a call for its rate limit, or with the number 0 that of all. It never ends the backoff of a failure. */
    void wake(String entityId, long number, @Nullable Outbox outbox) {
        Attempt asking = attemptsByEntity.getOrDefault(entityId, Map.of()).get(number);
        if (asking != null) { // The wake-up can overtake the limit's answer.
            asking.isWoken = true;
        }
        Set<Long> waiting = waitsByEntity.getOrDefault(entityId, Map.of()).keySet();
        for (long woken : number == 0 ? waiting : Set.of(number)) {
            OutgoingMessage call = outbox == null || !waiting.contains(woken) ? null : outbox.findFirstInQueue(woken);
            if (outbox != null && call != null) {
                outbox.endBackoff(call);
            }
        }
    }

    /** Forgets the attempts at the calls that have left an entity's outbox. One that waits for a permit never starts. */
    void removeSettled(String entityId, @Nullable Outbox outbox) {
        Map<Long, Attempt> attempts = attemptsByEntity.get(entityId);
        if (attempts != null) {
            for (Iterator<Attempt> all = attempts.values().iterator(); all.hasNext(); ) {
                Attempt attempt = all.next();
                if (outbox == null || outbox.findFirstInQueue(attempt.stored.number()) == null) {
                    all.remove();
                    attempt.isSettled = true;
                }
            }
            if (attempts.isEmpty()) {
                attemptsByEntity.remove(entityId);
            }
        }
        if (outbox == null || outbox.unansweredCount() == 0) {
            waitsByEntity.remove(entityId);
        }
    }

    /** Services have stored these keys, so this must never change. */
    static String idempotencyKeyOf(OutboxMessageKey key) {
        String text = String.join(
                "|",
                key.origin().sender().type(),
                key.origin().sender().id(),
                Long.toString(key.origin().generation()),
                Long.toString(key.number()));
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callbacks complete the outcome.
    private static final class Attempt {
        private final EntityMailbox mailbox;
        private final OutgoingMessage stored;
        private final String key;
        private final CompletableFuture<@Nullable Object> outcome = new CompletableFuture<>();
        private final AtomicBoolean hasEnded = new AtomicBoolean();

        /** Whether the attempt has ended without a result or a rejection. */
        private volatile boolean hasFailed;

        private volatile Runnable interrupt = () -> {};
        private volatile @Nullable ObservedActivity span;

        /** Set by whichever comes first, the start of a limited call or the expiry of its permit. */
        private final AtomicBoolean isPermitTaken = new AtomicBoolean();

        private volatile @Nullable CallPermit permit;
        private volatile Place place;
        private volatile Duration sleep = Duration.ZERO;
        private volatile boolean isSettled;
        private boolean isWoken;

        Attempt(EntityMailbox mailbox, OutgoingMessage stored, String key, Place place) {
            this.mailbox = mailbox;
            this.stored = stored;
            this.key = key;
            this.place = place;
        }

        void start(EntityInstance instance) {
            try {
                requireOwnership();
                Object call = instance.typeContext().protocol().decodeRequest(stored.message());
                CallService service = instance.behavior().handlers().requireService(call);
                CallLimits limits = instance.typeContext().environment().rateLimits();
                RateLimit limit = service.limit();
                if (limits == null || limit == null) {
                    callService(service, call, "");
                    return;
                }
                limits.acquire(
                        limit,
                        new CallLimits.WaitingCall(mailbox.name(), stored.number(), key, place.sinceMillis()),
                        (granted, delay) -> onDecided(granted, delay, () -> callService(service, call, limit.name())));
            } catch (Throwable thrown) { // The record's constructor is user code.
                end(null, thrown);
            }
        }

        private void onDecided(@Nullable CallPermit granted, Duration delay, Runnable call) {
            sleep = delay;
            permit = granted;
            if (granted == null) {
                end(null, new NoPermit());
                return;
            }
            granted.whenExpired(() -> {
                if (isPermitTaken.compareAndSet(false, true)) {
                    onTurnMissed(granted);
                    interrupt.run();
                }
            });
            mailbox.tell((FeatureInput) instance -> call.run());
        }

        private void onTurnMissed(CallPermit unused) {
            unused.giveBack();
            place = place.afterMissedTurn(mailbox.platform().currentTimeMillis());
            end(null, new NoPermit());
        }

        /** Returns whether the function may run now. Otherwise the attempt has ended. */
        private boolean mayStart() {
            CallPermit granted = permit;
            if (granted == null) {
                requireOwnership();
                return true;
            }
            if (!isPermitTaken.compareAndSet(false, true)) {
                return false;
            }
            if (isSettled || !isOwner() || !granted.tryUse()) {
                onTurnMissed(granted);
                return false;
            }
            return true;
        }

        private void callService(CallService service, Object call, String pool) {
            try {
                beginSpan(call, stored.trace());
                if (service instanceof CallService.Blocking blocking) {
                    interrupt = mailbox.entities().startBlockingCall(pool, () -> callBlocking(blocking, call));
                } else if (service instanceof CallService.Asynchronous asynchronous && mayStart()) {
                    CompletionStage<?> stage = runInScope(() -> Objects.requireNonNull(
                            asynchronous.function().apply(call, key),
                            "the function of onCall must return a CompletionStage, returned null"));
                    stage.whenComplete(this::end);
                    onStarted();
                }
            } catch (Throwable thrown) { // The service's function is user code.
                end(null, thrown);
            }
        }

        /** The wait for a thread does not count toward the timeout, or a backlog would be interrupted as soon as it starts. */
        private void callBlocking(CallService.Blocking service, Object call) {
            EntityMdc mdc = EntityMdc.enter(mailbox);
            try {
                Object unused = runInScope(() -> {
                    try {
                        if (mayStart()) {
                            onStarted();
                            end(service.function().call(call, key), null);
                        }
                    } catch (Throwable thrown) { // The service's function is user code.
                        end(null, thrown);
                    }
                    return call;
                });
            } finally {
                mdc.exit();
            }
        }

        private void onStarted() {
            CallPermit granted = permit;
            if (granted != null) {
                granted.onCallStarted();
            }
            startTimeout();
        }

        /** A shard that is stopping could not wait for the result, so its next owner makes the call. */
        private boolean isOwner() {
            return mailbox.hasLease()
                    && !mailbox.shard().isStopping()
                    && !mailbox.shard().isStopped();
        }

        private void requireOwnership() {
            if (!isOwner()) {
                throw new NotOwner(mailbox.label() + " has not started the call, because it is moving or has no lease");
            }
        }

        /** The trace shows an attempt like a handler of the call's record that starts a pipe. */
        private void beginSpan(Object call, String trace) {
            ObservedActivity handling = trace.isEmpty() || hasEnded.get()
                    ? null
                    : mailbox.entities().observer().startHandling(mailbox.entityId(), call.getClass(), trace);
            if (handling != null) {
                span = handling.startPipe();
                handling.end(null);
            }
        }

        private <T> T runInScope(Supplier<T> userCode) {
            return mailbox.runInContext(
                    stored.context(), () -> ActiveObservation.of(span).runInScope(userCode));
        }

        private void startTimeout() {
            if (outcome.isDone()) {
                return;
            }
            CompletableFuture<Boolean> timer =
                    mailbox.platform().orTimeout(new CompletableFuture<>(), PipeCalls.CALL_TIMEOUT);
            outcome.whenComplete((result, failure) -> timer.complete(true));
            timer.whenComplete((isInTime, expiry) -> {
                if (expiry != null
                        && end(
                                null,
                                new TimeoutException("the service did not respond within "
                                        + PipeCalls.CALL_TIMEOUT.toSeconds() + " s"))) {
                    interrupt.run();
                }
            });
        }

        /** Returns false if the attempt had ended before. */
        private boolean end(@Nullable Object result, @Nullable Throwable thrown) {
            if (!hasEnded.compareAndSet(false, true)) {
                return false;
            }
            Throwable failure = thrown == null ? null : PipeCalls.unwrapCause(thrown);
            if (failure instanceof RequestRejected rejected && rejected.outcome() == RequestOutcome.UNKNOWN) {
                failure = new EntityFailed(
                        "the call was rejected, but may have taken effect: " + rejected.getMessage(), rejected);
            }
            hasFailed = failure != null && !(failure instanceof RequestRejected);
            CallPermit granted = permit;
            if (granted != null) {
                granted.onCallEnded(failure); // A permit that has been given back ignores this.
            }
            ObservedActivity started = span;
            if (started != null) {
                started.end(failure);
            }
            return failure == null ? outcome.complete(result) : outcome.completeExceptionally(failure);
        }
    }
}

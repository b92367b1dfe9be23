package dev.muster.entities.outbox;

import dev.muster.entities.behavior.PipeCalls;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.ActiveObservation;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entityapi.spi.CallService;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the attempts at the stored calls of one shard's entities. An attempt outlives the instance that has started it, and its
 * answer is kept until the call is settled. So neither a restart nor a failing reply handler calls the service again.
 *
 * <p>An entity's attempts are used only by its activation, and any thread may complete them.
 */
final class CallAttempts {
    /** The latest attempt at each unsettled call, by entity id and message number. */
    private final Map<String, Map<Long, Attempt>> attemptsByEntity = new ConcurrentHashMap<>();

    /** Returns the outcome of the running or answered attempt at a call, or of a new one. */
    CompletionStage<@Nullable Object> attempt(EntityInstance instance, OutgoingMessage call, OutboxMessageKey key) {
        Map<Long, Attempt> attempts =
                attemptsByEntity.computeIfAbsent(instance.mailbox().entityId(), id -> new HashMap<>(2));
        Attempt attempt = attempts.get(call.number());
        if (attempt == null || attempt.hasFailed) {
            attempt = new Attempt(instance.mailbox(), call.context(), idempotencyKeyOf(key));
            attempts.put(call.number(), attempt);
            attempt.start(instance, call);
        }
        return attempt.outcome;
    }

    /** Forgets the attempts at the calls that have left an entity's outbox. */
    void removeSettled(String entityId, @Nullable Outbox outbox) {
        Map<Long, Attempt> attempts = attemptsByEntity.get(entityId);
        if (attempts != null) {
            attempts.keySet().removeIf(number -> outbox == null || outbox.findFirstInQueue(number) == null);
            if (attempts.isEmpty()) {
                attemptsByEntity.remove(entityId);
            }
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
        private final RequestContext context;
        private final String key;
        private final CompletableFuture<@Nullable Object> outcome = new CompletableFuture<>();
        private final AtomicBoolean hasEnded = new AtomicBoolean();

        /** Whether the attempt has ended without a result or a rejection. */
        private volatile boolean hasFailed;

        private volatile Runnable interrupt = () -> {};
        private @Nullable ObservedActivity span;

        Attempt(EntityMailbox mailbox, RequestContext context, String key) {
            this.mailbox = mailbox;
            this.context = context;
            this.key = key;
        }

        void start(EntityInstance instance, OutgoingMessage stored) {
            try {
                requireOwnership();
                Object call = instance.typeContext().protocol().decodeRequest(stored.message());
                CallService service = instance.behavior().handlers().requireService(call);
                beginSpan(call, stored.trace());
                if (service instanceof CallService.Blocking blocking) {
                    interrupt = mailbox.entities().startBlockingCall("", () -> callBlocking(blocking, call));
                } else if (service instanceof CallService.Asynchronous asynchronous) {
                    CompletionStage<?> stage = runInScope(() -> Objects.requireNonNull(
                            asynchronous.function().apply(call, key),
                            "the function of onCall must return a CompletionStage, returned null"));
                    stage.whenComplete(this::end);
                    startTimeout();
                }
            } catch (Throwable thrown) { // The service's function and the record's constructor are user code.
                end(null, thrown);
            }
        }

        /** The wait for a thread does not count toward the timeout, or a backlog would be interrupted as soon as it starts. */
        private void callBlocking(CallService.Blocking service, Object call) {
            EntityMdc mdc = EntityMdc.enter(mailbox);
            try {
                Object unused = runInScope(() -> {
                    try {
                        requireOwnership();
                        startTimeout();
                        end(service.function().call(call, key), null);
                    } catch (Throwable thrown) { // The service's function is user code.
                        end(null, thrown);
                    }
                    return call;
                });
            } finally {
                mdc.exit();
            }
        }

        /** A shard that is stopping could not wait for the result, so its next owner makes the call. */
        private void requireOwnership() {
            if (!mailbox.hasLease()
                    || mailbox.shard().isStopping()
                    || mailbox.shard().isStopped()) {
                throw new NotOwner(mailbox.label() + " has not started the call, because it is moving or has no lease");
            }
        }

        /** The trace shows an attempt like a handler of the call's record that starts a pipe. */
        private void beginSpan(Object call, String trace) {
            ObservedActivity handling = trace.isEmpty()
                    ? null
                    : mailbox.entities().observer().startHandling(mailbox.entityId(), call.getClass(), trace);
            if (handling != null) {
                span = handling.startPipe();
                handling.end(null);
            }
        }

        private <T> T runInScope(Supplier<T> userCode) {
            return mailbox.runInContext(
                    context, () -> ActiveObservation.of(span).runInScope(userCode));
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
            if (span != null) {
                span.end(failure);
            }
            return failure == null ? outcome.complete(result) : outcome.completeExceptionally(failure);
        }
    }
}

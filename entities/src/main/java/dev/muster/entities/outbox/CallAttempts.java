package dev.muster.entities.outbox;

import dev.muster.entities.behavior.PipeCalls;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entityapi.spi.CallService;
import dev.muster.sharding.NotOwner;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Makes the attempts at the stored calls of one shard's entities. An attempt outlives the instance that has started it, so a
 * restart waits for its outcome instead of calling the service again. Thread safe.
 */
final class CallAttempts {
    /** The running attempts by idempotency key. Each ends at its timeout at the latest. */
    private final Map<String, CompletableFuture<@Nullable Object>> running = new ConcurrentHashMap<>();

    /** Returns the running attempt at a call, or starts one. Must be called on the entity's thread. */
    @SuppressWarnings("FutureReturnValueIgnored") // The caller gets the attempt's outcome.
    CompletionStage<@Nullable Object> attempt(
            EntityInstance instance, OutgoingMessage call, OutboxMessageKey messageKey) {
        String key = idempotencyKeyOf(messageKey);
        CompletableFuture<@Nullable Object> earlier = running.get(key);
        if (earlier != null && !earlier.isDone()) {
            return earlier;
        }
        CompletableFuture<@Nullable Object> attempt = new CompletableFuture<>();
        running.put(key, attempt);
        attempt.whenComplete((result, failure) -> running.remove(key, attempt));
        try {
            start(instance, call, key, attempt);
        } catch (Throwable thrown) { // The service's function and the record's constructor are user code.
            attempt.completeExceptionally(PipeCalls.unwrapCause(thrown));
        }
        return attempt;
    }

    /** Services have stored these keys, so this must never change. */
    private static String idempotencyKeyOf(OutboxMessageKey key) {
        String text = String.join(
                "|",
                key.origin().sender().type(),
                key.origin().sender().id(),
                Long.toString(key.origin().generation()),
                Long.toString(key.number()));
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callbacks complete the attempt.
    private static void start(
            EntityInstance instance, OutgoingMessage stored, String key, CompletableFuture<@Nullable Object> attempt) {
        EntityMailbox mailbox = instance.mailbox();
        Object call = instance.typeContext().protocol().decodeRequest(stored.message());
        CallService service = instance.behavior().handlers().requireService(call);
        Runnable interrupt = () -> {};
        if (service instanceof CallService.Blocking blocking) {
            interrupt = mailbox.entities().startBlockingCall("", () -> {
                EntityMdc mdc = EntityMdc.enter(mailbox);
                try {
                    attempt.complete(mailbox.runInContext(
                            stored.context(), () -> callBlocking(mailbox, blocking, call, key, attempt)));
                } finally {
                    mdc.exit();
                }
            });
        } else if (service instanceof CallService.Asynchronous asynchronous) {
            CompletionStage<?> stage = mailbox.runInContext(
                    stored.context(), () -> asynchronous.function().apply(call, key));
            Objects.requireNonNull(stage, "the function of onCall must return a CompletionStage, returned null")
                    .whenComplete((result, failure) -> {
                        if (failure == null) {
                            attempt.complete(result);
                        } else {
                            attempt.completeExceptionally(PipeCalls.unwrapCause(failure));
                        }
                    });
        }
        failAtTimeout(mailbox, attempt, interrupt);
    }

    /** Returns the result, or null after it has failed the attempt. */
    private static @Nullable Object callBlocking(
            EntityMailbox mailbox,
            CallService.Blocking service,
            Object call,
            String key,
            CompletableFuture<?> attempt) {
        try {
            if (!mailbox.hasLease() || mailbox.shard().isStopped()) {
                throw new NotOwner(mailbox.label() + " may have moved while its call was waiting for a thread");
            }
            return service.function().call(call, key);
        } catch (Throwable thrown) { // The service's function is user code.
            attempt.completeExceptionally(PipeCalls.unwrapCause(thrown));
            return null;
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The timer's only effect is on the attempt.
    private static void failAtTimeout(EntityMailbox mailbox, CompletableFuture<?> attempt, Runnable interrupt) {
        if (attempt.isDone()) {
            return;
        }
        CompletableFuture<Boolean> timer =
                mailbox.platform().orTimeout(new CompletableFuture<>(), PipeCalls.CALL_TIMEOUT);
        attempt.whenComplete((result, failure) -> timer.complete(true));
        timer.whenComplete((isInTime, expiry) -> {
            if (expiry != null
                    && attempt.completeExceptionally(new TimeoutException(
                            "the service did not respond within " + PipeCalls.CALL_TIMEOUT.toSeconds() + " s"))) {
                interrupt.run();
            }
        });
    }
}

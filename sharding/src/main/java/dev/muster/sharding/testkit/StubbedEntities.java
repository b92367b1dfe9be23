package dev.muster.sharding.testkit;

import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.CodecRoundTrip;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Sent;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for all entities other than the one under test. It passes their requests to the test, which responds on
 * their behalf.
 *
 * <p>A real receiver handles an outbox message only once. Likewise, the test does not see a resent message again, and
 * the entity gets the same reply or rejection. Not thread safe, except for {@link #encodeForOutbox}.
 */
final class StubbedEntities {
    private final Consumer<KitMessage> onSent;
    private final Consumer<Runnable> responseQueue;
    private final Duration askTimeout;
    /** The kit has no protocols for these types, so it keeps each request in its decoded form, too. */
    private final Map<EncodedRequest, DecodedRequest> requests = new ConcurrentHashMap<>();

    private final Map<OutboxMessageKey, KitMessage> outboxMessages = new HashMap<>();
    /** The latest attempt to send each outbox message whose response the entity is waiting for. */
    private final Map<OutboxMessageKey, CompletableFuture<@Nullable Object>> attempts = new HashMap<>();

    private record EncodedRequest(String receiverType, EncodedValue value) {}

    private record DecodedRequest(Class<?> receiverType, Object value) {}

    /** @param responseQueue runs an action during the next call of the kit that processes responses */
    StubbedEntities(Consumer<KitMessage> onSent, Consumer<Runnable> responseQueue, Duration askTimeout) {
        this.onSent = onSent;
        this.responseQueue = responseQueue;
        this.askTimeout = askTimeout;
    }

    Duration askTimeout() {
        return askTimeout;
    }

    /** Passes an ask or a tell to the test. */
    void receive(KitMessage message) {
        onSent.accept(message);
    }

    EncodedValue encodeForOutbox(Class<?> type, Object request) {
        Object decoded = CodecRoundTrip.roundTripRequest(type, request);
        EncodedValue encoded = CodecRoundTrip.encodeRequest(type, request);
        requests.put(new EncodedRequest(WireNames.nameOf(type), encoded), new DecodedRequest(type, decoded));
        return encoded;
    }

    boolean hasUnansweredOutboxMessages() {
        return !attempts.isEmpty();
    }

    /** Returns a sender that passes outbox messages to the test, except for those that the entity sends to itself. */
    OutboxSender outboxSender(EntityName self, OutboxSender selfSender) {
        return new OutboxSender() {
            @Override
            public CompletionStage<@Nullable Object> send(OutgoingMessage message, OutboxMessageKey key) {
                return message.to().equals(self) ? selfSender.send(message, key) : receiveOutboxMessage(message, key);
            }

            @Override
            public Object decodeMessage(OutgoingMessage message) {
                return message.to().equals(self)
                        ? selfSender.decodeMessage(message)
                        : decode(message).value();
            }

            @Override
            public CompletionStage<Boolean> queryIsSettled(HandledMessage message) {
                return selfSender.queryIsSettled(message);
            }

            @Override
            public boolean isHosted(String typeName) {
                return selfSender.isHosted(typeName);
            }

            // Replies are stored only while their handler waits for the outbox, which it never does in a kit.
            @Override
            public Cbor encodeReply(OutgoingMessage message, @Nullable Object reply) {
                return selfSender.encodeReply(message, reply);
            }

            @Override
            public @Nullable Object decodeReply(OutgoingMessage message, Cbor reply) {
                return selfSender.decodeReply(message, reply);
            }
        };
    }

    private DecodedRequest decode(OutgoingMessage message) {
        DecodedRequest request = requests.get(new EncodedRequest(message.to().type(), message.message()));
        if (request == null) {
            throw new AssertionError("no outbox message was recorded for " + message.to());
        }
        return request;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback queues the response.
    private CompletionStage<@Nullable Object> receiveOutboxMessage(OutgoingMessage message, OutboxMessageKey key) {
        KitMessage sent = outboxMessages.get(key);
        if (sent == null) {
            DecodedRequest request = decode(message);
            sent = new KitMessage(
                    request.receiverType(), message.to().id(), request.value(), Sent.Kind.ASK, message.context());
            outboxMessages.put(key, sent);
            onSent.accept(sent);
        }
        CompletableFuture<@Nullable Object> attempt = new CompletableFuture<>();
        if (attempts.put(key, attempt) == null) {
            sent.replyFuture()
                    .whenComplete((reply, failure) -> responseQueue.accept(() -> respond(key, reply, failure)));
        }
        return attempt;
    }

    private void respond(OutboxMessageKey key, @Nullable Object reply, @Nullable Throwable failure) {
        CompletableFuture<@Nullable Object> attempt = Objects.requireNonNull(attempts.remove(key));
        if (failure == null) {
            attempt.complete(reply);
        } else if (failure instanceof RequestRejected) {
            attempt.completeExceptionally(failure);
        } else {
            outboxMessages.remove(key); // The test sees the resent message as a new one.
            attempt.completeExceptionally(new EntityFailed(failure.toString(), failure));
        }
    }
}

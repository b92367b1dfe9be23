package dev.muster.sharding.core.behavior;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.protocol.TypeProtocol;
import dev.muster.sharding.foundation.request.EntityName;
import dev.muster.sharding.foundation.request.PendingAsk;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The asks without an idempotency key that the handler of one input has sent before its write, because it has awaited them
 * or has used a reference from outside its entity. When that handler runs again, an equal ask is not sent, and gets the
 * outcome of the earlier one. The entity stores them while the input waits, so that this also holds on its next owner. Not
 * thread safe.
 */
public final class SentAsks {
    private final List<Sent> all = new ArrayList<>(1);

    /** The asks of earlier runs that the current one has not repeated. */
    private final List<Sent> unmatched = new ArrayList<>(0);

    /** The asks of an earlier owner that no run on this one has repeated. */
    private final List<StoredAsk> restored = new ArrayList<>(0);

    private String storedText = "";

    /**
     * What an ask is recognized by.
     *
     * @param payload an immutable request, or the encoded form of any other
     */
    public record Ask(TypeProtocol receiver, String receiverId, Class<?> requestType, Object payload) {
        boolean hasTargetOf(Ask other) {
            return receiver.equals(other.receiver)
                    && receiverId.equals(other.receiverId)
                    && requestType == other.requestType;
        }
    }

    /** An ask with its reply or failure, which may still be pending. */
    private record Sent(Ask ask, CompletableFuture<?> outcome) {
        boolean hadNoEffect() {
            return outcome.isCompletedExceptionally()
                    && outcome.handle((reply, failure) -> failure instanceof EntityException typed
                                    && typed.outcome() == RequestOutcome.NOT_APPLIED)
                            .getNow(false);
        }

        boolean wasRead() {
            return outcome instanceof PendingAsk<?> pending && pending.isRead();
        }
    }

    /** Reverses {@link #encode}. */
    public static SentAsks decode(String text) {
        SentAsks asks = new SentAsks();
        asks.restored.addAll(StoredAsk.decode(text));
        asks.storedText = text;
        return asks;
    }

    /** Returns the form in which the entity stores these asks, or null if one is pending or cannot leave this node. */
    public @Nullable String encode() {
        dropRepeatable();
        if (!all.stream().allMatch(sent -> sent.outcome().isDone())) {
            return null;
        }
        try {
            return StoredAsk.encode(Stream.concat(
                            all.stream().map(sent -> StoredAsk.of(sent.ask(), sent.outcome())), restored.stream())
                    .toList());
        } catch (UnserializableMessage unserializable) {
            return null;
        }
    }

    /** Returns the form that the entity has stored last, which is empty if there is none. */
    public String storedText() {
        return storedText;
    }

    public void onStored(String text) {
        storedText = text;
    }

    /** Returns whether any of the asks may have taken effect. */
    public boolean mayHaveEffect() {
        return !restored.isEmpty() || all.stream().anyMatch(sent -> !sent.hadNoEffect() && !sent.wasRead());
    }

    void beginNextRun() {
        dropRepeatable();
        unmatched.clear();
        unmatched.addAll(all);
    }

    /** A read is sent again for a current value, unless a later ask may have acted on the earlier one. */
    private void dropRepeatable() {
        all.removeIf(Sent::hadNoEffect);
        while (!all.isEmpty() && all.get(all.size() - 1).wasRead()) {
            all.remove(all.size() - 1);
        }
    }

    @Nullable
    CompletableFuture<?> takeOutcomeOf(Ask ask) {
        for (int index = 0; index < unmatched.size(); index++) {
            if (unmatched.get(index).ask().equals(ask)) {
                return unmatched.remove(index).outcome();
            }
        }
        StoredAsk wanted = restored.isEmpty() ? null : StoredAsk.of(ask);
        for (int index = 0; wanted != null && index < restored.size(); index++) {
            if (restored.get(index).target() == wanted.target()
                    && restored.get(index).contents() == wanted.contents()) {
                CompletableFuture<?> outcome = restored.remove(index).toOutcome(ask);
                all.add(new Sent(ask, outcome));
                return outcome;
            }
        }
        return null;
    }

    /**
     * Records an ask that is about to be sent.
     *
     * @throws IllegalStateException if it may be an earlier one whose contents have changed, such as a timestamp
     */
    void add(Ask ask, CompletableFuture<?> outcome) {
        if (unmatched.stream().anyMatch(earlier -> earlier.ask().hasTargetOf(ask))
                || restored.stream()
                        .anyMatch(
                                earlier -> earlier.target() == StoredAsk.of(ask).target())) {
            throw new IllegalStateException(
                    "this handler runs again because its write had to wait, and its first run has sent "
                            + new EntityName(ask.receiver().name(), ask.receiverId()) + " a "
                            + ask.requestType().getSimpleName()
                            + " with other contents, which may have taken effect; derive the ask from the request alone, or pass it to pipe(...)");
        }
        all.add(new Sent(ask, outcome));
    }
}

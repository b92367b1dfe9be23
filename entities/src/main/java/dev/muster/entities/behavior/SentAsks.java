package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The asks without an idempotency key that the handler of one input has sent before its write, because it has awaited them
 * or has used a reference from outside its entity. When that handler runs again, an equal ask is not sent, and gets the
 * outcome of the earlier one. That also holds on the next owner, which gets their {@linkplain #encode encoded} form. Not
 * thread safe.
 */
public final class SentAsks {
    private final List<Sent> all = new ArrayList<>(1);

    /** The asks of earlier runs that the current one has not repeated. */
    private final List<Sent> unmatched = new ArrayList<>(0);

    /** The asks of an earlier owner that no run on this one has repeated. */
    private final List<StoredAsk> restored = new ArrayList<>(0);

    private boolean isLeftBehind;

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

    /** The reply or failure of an ask, which may still be pending. */
    public interface Result {
        /** Returns false if the ask has only read, or has failed without being applied. */
        boolean mayHaveEffect();

        /** Returns null while the ask is pending. */
        @Nullable
        StoredAsk toStored(Ask ask);
    }

    private record Sent(Ask ask, Result outcome) {
        boolean mayHaveEffect() {
            return outcome.mayHaveEffect();
        }
    }

    /** Reverses {@link #encode}. */
    public static SentAsks decode(String text) {
        SentAsks asks = new SentAsks();
        asks.restored.addAll(StoredAsk.decode(text));
        return asks;
    }

    /**
     * Returns the form in which these asks reach the next owner, or null if one is pending, they are too large, or they
     * were {@linkplain #leaveBehind left behind}.
     */
    public @Nullable String encode() {
        dropRepeatable();
        if (isLeftBehind) {
            return null;
        }
        try {
            List<StoredAsk> stored = new ArrayList<>();
            for (Sent sent : all) {
                StoredAsk ended = sent.outcome().toStored(sent.ask());
                if (ended == null) {
                    return null;
                }
                stored.add(ended);
            }
            stored.addAll(restored);
            String text = StoredAsk.encode(stored);
            return text.length() <= RequestDelivery.MAX_SENT_ASKS_LENGTH ? text : null;
        } catch (UnserializableMessage unserializable) {
            return null;
        }
    }

    /** Records that later requests have gone to the next owner, so that this input must not follow them. */
    public void leaveBehind() {
        isLeftBehind = true;
    }

    /** Returns whether any of the asks may have taken effect. */
    public boolean mayHaveEffect() {
        return !restored.isEmpty() || all.stream().anyMatch(Sent::mayHaveEffect);
    }

    void beginNextRun() {
        dropRepeatable();
        unmatched.clear();
        unmatched.addAll(all);
    }

    /** A read or a refused ask is sent again for a current answer, unless a later ask may have acted on the earlier one. */
    private void dropRepeatable() {
        while (restored.isEmpty() && !all.isEmpty() && !all.get(all.size() - 1).mayHaveEffect()) {
            all.remove(all.size() - 1);
        }
    }

    @Nullable
    Result takeOutcomeOf(Ask ask, BiFunction<Ask, StoredAsk, Result> restore) {
        for (int index = 0; index < unmatched.size(); index++) {
            if (unmatched.get(index).ask().equals(ask)) {
                return unmatched.remove(index).outcome();
            }
        }
        StoredAsk wanted = restored.isEmpty() ? null : StoredAsk.of(ask);
        for (int index = 0; wanted != null && index < restored.size(); index++) {
            if (restored.get(index).target() == wanted.target()
                    && restored.get(index).contents() == wanted.contents()) {
                Result outcome = restore.apply(ask, restored.remove(index));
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
    void add(Ask ask, Result outcome) {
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

package dev.muster.sharding.core.behavior;

import dev.muster.sharding.foundation.request.EntityName;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The asks without an idempotency key that the handler of one input has sent before its write, because it has awaited them
 * or has used a reference from outside its entity. When that handler runs again, an equal ask is not sent, and gets the
 * outcome of the earlier one. Not thread safe.
 */
public final class SentAsks {
    private final List<Sent> all = new ArrayList<>(1);

    /** The asks of earlier runs that the current one has not repeated. */
    private final List<Sent> unmatched = new ArrayList<>(0);

    /**
     * What an ask is recognized by.
     *
     * @param payload an immutable request, or the encoded form of any other
     */
    public record Ask(EntityName to, Class<?> requestType, Object payload) {}

    /** The reply or failure of an ask, which may still be pending. */
    public interface Result {
        /** Returns whether it has failed without being applied. */
        boolean hadNoEffect();

        boolean wasRead();
    }

    private record Sent(Ask ask, Result outcome) {}

    /** Returns whether any of the asks may have taken effect. */
    public boolean mayHaveEffect() {
        return all.stream()
                .anyMatch(
                        sent -> !sent.outcome().hadNoEffect() && !sent.outcome().wasRead());
    }

    /** A read is sent again for a current value, unless a later ask may have acted on the earlier one. */
    void beginNextRun() {
        all.removeIf(sent -> sent.outcome().hadNoEffect());
        while (!all.isEmpty() && all.get(all.size() - 1).outcome().wasRead()) {
            all.remove(all.size() - 1);
        }
        unmatched.clear();
        unmatched.addAll(all);
    }

    @Nullable
    Result takeOutcomeOf(Ask ask) {
        for (int index = 0; index < unmatched.size(); index++) {
            if (unmatched.get(index).ask().equals(ask)) {
                return unmatched.remove(index).outcome();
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
        if (unmatched.stream()
                .map(Sent::ask)
                .anyMatch(earlier -> earlier.to().equals(ask.to()) && earlier.requestType() == ask.requestType())) {
            throw new IllegalStateException(
                    "this handler runs again because its write had to wait, and its first run has sent "
                            + ask.to() + " a " + ask.requestType().getSimpleName()
                            + " with other contents, which may have taken effect; derive the ask from the request alone, or pass it to pipe(...)");
        }
        all.add(new Sent(ask, outcome));
    }
}

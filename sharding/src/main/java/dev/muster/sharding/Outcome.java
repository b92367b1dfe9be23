package dev.muster.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What came of one request to an {@link EntityKit}. One that the entity answers later has its reply once that has happened, or fails with {@link
 * AskTimeout} when virtual time has come to the timeout of an ask.
 *
 * @param <R> the reply
 */
public final class Outcome<R> {
    private final List<Object> events = new ArrayList<>();
    private boolean isAnswered;
    private @Nullable R reply;
    private @Nullable EntityException failure;

    Outcome() {}

    void addEvents(List<Object> written) {
        events.addAll(written);
    }

    /** Takes the first answer; one that comes after the timeout is late. */
    @SuppressWarnings("unchecked") // it is what the request declares
    void complete(@Nullable Object value, @Nullable EntityException error) {
        if (isAnswered) {
            return;
        }
        isAnswered = true;
        reply = (R) value;
        failure = error;
    }

    /** Whether the entity has answered. */
    public boolean isAnswered() {
        return isAnswered;
    }

    /**
     * The reply; null for a request that is only acknowledged.
     *
     * @throws RequestRejected when the entity refused the request
     * @throws AskTimeout when it was to answer later, and has not in time
     * @throws IllegalStateException when the entity has not answered yet
     */
    public @Nullable R reply() {
        if (!isAnswered) {
            throw new IllegalStateException(
                    "the entity has deferred its reply to this request and has not replied yet");
        }
        if (failure != null) {
            throw failure;
        }
        return reply;
    }

    /** What came of it, for the message of a failed assertion. */
    @Override
    public String toString() {
        if (!isAnswered) {
            return "not answered yet";
        }
        return failure == null ? "replied [" + reply + "]" : "failed: " + failure;
    }

    /** The events that were written, in order. */
    public List<Object> events() {
        return List.copyOf(events);
    }

    /** The entity's reason, when it refused the request. */
    public Optional<String> rejection() {
        return failure instanceof RequestRejected ? Optional.ofNullable(failure.getMessage()) : Optional.empty();
    }
}

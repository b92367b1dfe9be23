package dev.muster.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of one request in an {@link EntityKit}: its reply or rejection, and the events that it wrote.
 *
 * <p>If the handler {@linkplain Entity#replyLater deferred its reply}, the outcome completes when another handler
 * replies, or fails with {@link AskTimeout} when virtual time reaches the ask timeout.
 *
 * @param <R> the reply type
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

    /**
     * Records the reply or failure. Only the first call counts, so a reply that arrives after the timeout is ignored.
     */
    @SuppressWarnings("unchecked") // The value has the reply type that the request declares.
    void complete(@Nullable Object value, @Nullable EntityException error) {
        if (isAnswered) {
            return;
        }
        isAnswered = true;
        reply = (R) value;
        failure = error;
    }

    /**
     * Returns whether the request has completed with a reply, a rejection or a timeout. This is false only while a
     * deferred reply is pending.
     */
    public boolean isAnswered() {
        return isAnswered;
    }

    /**
     * Returns the reply, or null if the reply type is {@code Void}.
     *
     * @throws RequestRejected if the entity rejected the request
     * @throws AskTimeout if the entity deferred its reply and the ask has timed out
     * @throws IllegalStateException if a deferred reply is still pending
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

    /** Returns a description of the reply or failure, for use in assertion messages. */
    @Override
    public String toString() {
        if (!isAnswered) {
            return "not answered yet";
        }
        return failure == null ? "replied [" + reply + "]" : "failed: " + failure;
    }

    /** Returns the events that the request's handler wrote, in order. */
    public List<Object> events() {
        return List.copyOf(events);
    }

    /** Returns the reason if the entity rejected the request, and otherwise empty. */
    public Optional<String> rejection() {
        return failure instanceof RequestRejected ? Optional.ofNullable(failure.getMessage()) : Optional.empty();
    }

    /** Returns the code if the entity rejected the request with one, and otherwise empty. */
    public Optional<String> rejectionCode() {
        return failure instanceof RequestRejected rejected ? rejected.code() : Optional.empty();
    }
}

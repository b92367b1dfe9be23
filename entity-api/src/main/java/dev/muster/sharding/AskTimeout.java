package dev.muster.sharding;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that an ask got no reply within its timeout, or that the node it was sent to was removed from the cluster
 * first.
 *
 * <p>If the request was still waiting on the caller's node, the {@link #outcome()} is {@code NOT_APPLIED}. Otherwise it
 * is unknown: the request may have run, and may still run later. Then retry only if the request is safe to run twice,
 * or send it with an {@linkplain EntityRef#once(String) idempotency key}. The message names the entity, the request, the
 * shard, its owner and any known cause of the delay.
 */
public final class AskTimeout extends EntityException {
    private static final long serialVersionUID = 1L;

    private final transient Circumstances circumstances;

    /**
     * The details of an ask that timed out.
     *
     * @param entity the entity's type and id, such as {@code Counter [c1]}
     * @param request the request's type, such as {@code Counter.Add}
     * @param timeout how long the caller waited; shorter than the ask's timeout if the node that had the request was
     *     removed first
     * @param shard the entity's shard
     * @param owner the host and port of the node that owns the shard, or null if the owner was unknown
     * @param progress the known cause of the delay as a clause without a period, such as {@code the shard is moving};
     *     empty if there is none
     */
    public record Circumstances(
            String entity,
            String request,
            Duration timeout,
            String shard,
            @Nullable String owner,
            String progress) {
        private String toMessage() {
            return entity + " did not answer " + request + " within " + timeout.toMillis() + " ms; shard " + shard
                    + (owner == null ? ", owner unknown" : " is on " + owner)
                    + (progress.isEmpty() ? "" : "; " + progress);
        }
    }

    /** Creates an exception whose message describes the given details. */
    public AskTimeout(Circumstances circumstances) {
        this(circumstances, RequestOutcome.UNKNOWN);
    }

    /**
     * Creates an exception for a request whose outcome is known although it timed out, such as one that was never sent.
     * The Java client also reports {@link RequestOutcome#NOT_APPLIED} for a query.
     */
    public AskTimeout(Circumstances circumstances, RequestOutcome outcome) {
        super(FailureReason.TIMEOUT, Objects.requireNonNull(outcome, "outcome"), circumstances.toMessage());
        this.circumstances = circumstances;
    }

    /** Returns the type and id of the entity that was asked, such as {@code Counter [c1]}. */
    public String entity() {
        return circumstances.entity();
    }

    /** Returns the request's type, such as {@code Counter.Add}. */
    public String request() {
        return circumstances.request();
    }

    /**
     * Returns how long the caller waited. This is shorter than the ask's timeout if the node that had the request was
     * removed first.
     */
    public Duration timeout() {
        return circumstances.timeout();
    }

    /** Returns the entity's shard. */
    public String shard() {
        return circumstances.shard();
    }

    /**
     * Returns the host and port of the node that owned the shard when the ask failed, or empty if the owner was
     * unknown.
     */
    public Optional<String> owner() {
        return Optional.ofNullable(circumstances.owner());
    }

    /**
     * Returns the known cause of the delay, such as {@code the shard is moving}, or an empty string if there is none.
     */
    public String progress() {
        return circumstances.progress();
    }
}

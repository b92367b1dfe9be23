package dev.muster.entities.outbox;

import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.OverdueItem;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.lifecycle.Input;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * An operator's command to retry or discard one {@link OverdueItem}. It is a mailbox input that never leaves the node,
 * so it is not part of the entity's protocol. A {@link RepairTurn} carries it out. Thread safe.
 */
public final class RepairCommand implements FeatureInput {
    /** The reason that the sender's {@code onRejected} handler receives for a discarded message. */
    static final String DISCARD_REASON = FailureCodec.DISCARDED;

    private static final Logger LOG = OneLineLogger.of(RepairCommand.class);

    private final OverdueItem item;
    private final Action action;
    /** Set by the entity when it starts the command, or by the caller when it gives up, whichever is first. */
    private final AtomicBoolean isClaimed = new AtomicBoolean();

    private final CompletableFuture<Result> result = new CompletableFuture<>();
    /** Describes the effect of the write in progress. Only the entity's activation uses it. */
    private String pendingEffect = "";

    /** What to do with the item. */
    public enum Action {
        /** Ends the backoff. */
        RETRY,
        /** Passes a message to its sender's rejection handler, or skips one occurrence of a reminder. */
        DISCARD,
        /** Removes a message without running a handler, or removes a reminder with all its future occurrences. */
        REMOVE
    }

    /** Whether the command took effect. */
    public enum Status {
        DONE,
        NOT_DONE,
        /** A write was started and may have been committed. */
        UNKNOWN
    }

    /** The outcome of a command, with a text for the operator. */
    public record Result(Status status, String message) {}

    public RepairCommand(OverdueItem item, Action action) {
        this.item = item;
        this.action = action;
    }

    /** Blocks until the command has ended. If the entity has not started it within the timeout, it never will. */
    public Result await(Duration timeout) {
        try {
            return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            throw new CompletionException(failed.getCause());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException late) {
            // The command is withdrawn below, unless the entity has started it.
        }
        if (tryClaim()) {
            refuse("the entity is busy or cannot start; try again");
        }
        return result.getNow(unknownResult("the entity has not finished in time"));
    }

    @Override
    public Input kind() {
        return Input.Request.REPAIR;
    }

    @Override
    public void handle(EntityInstance instance) {
        if (tryClaim()) {
            new RepairTurn(instance, this).handle();
        }
    }

    public OverdueItem item() {
        return item;
    }

    public Action action() {
        return action;
    }

    private boolean tryClaim() {
        return isClaimed.compareAndSet(false, true);
    }

    void setPendingEffect(String effect) {
        pendingEffect = effect;
    }

    public void onRetried(String effect) {
        LOG.info("An operator retried {}: {}", item.label(), effect);
        result.complete(new Result(Status.DONE, "retried " + item.label() + ": " + effect));
    }

    void onWriteCommitted() {
        LOG.warn("An operator discarded {}: {}", item.label(), pendingEffect);
        result.complete(new Result(Status.DONE, "discarded " + item.label() + ": " + pendingEffect));
    }

    void onWriteFailed(String description) {
        LOG.warn("An operator may have discarded {}: {}", item.label(), description);
        result.complete(unknownResult(description));
    }

    @Override
    public void refuse(String reason) {
        result.complete(new Result(Status.NOT_DONE, "did not " + verb() + " " + item.label() + ": " + reason));
    }

    private Result unknownResult(String reason) {
        return new Result(
                Status.UNKNOWN,
                "the command to " + verb() + " " + item.label() + " may or may not take effect: " + reason
                        + "; it is safe to repeat");
    }

    private String verb() {
        return action == Action.RETRY ? "retry" : "discard";
    }
}

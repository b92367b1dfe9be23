package dev.muster.runtime.coordination;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.bridge.ValueCodec;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One stored value that all nodes share. Each call takes effect at one instant between its start and its end (it is linearizable). Thread safe; calls
 * block, so never make them in an entity's handler.
 *
 * <p>A call tries for 30 seconds, across failovers, and then fails with an {@link EntityException}. After {@link AskTimeout} and {@link WriteFailed} a
 * write may have happened, or may still happen, once. So it may after {@link CancellationException}, when the thread was interrupted. A value of more than
 * 256 KiB fails with {@link UnserializableMessage}; a cell that holds another type, and a node that has stopped, with {@link IllegalStateException}.
 *
 * @param <T> the type of the value
 */
public final class Cell<T> {
    private static final int MAX_VALUE_BYTES = 256 << 10;
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final EntityRef<CellEntity> entity;
    private final ValueCodec<T> codec;
    private final BooleanSupplier isNodeStopped;

    Cell(EntityRef<CellEntity> entity, ValueCodec<T> codec, BooleanSupplier isNodeStopped) {
        this.entity = entity;
        this.codec = codec;
        this.isNodeStopped = isNodeStopped;
    }

    /** The value; empty if none was ever written. */
    public Optional<T> get() {
        CellState.Content current = new RetryingCall().read();
        return current.version() == 0 ? Optional.empty() : Optional.of(codec.decode(current.bytes()));
    }

    /** Stores a value in place of any other. */
    public void set(T newValue) {
        writeIf(current -> true, newValue);
    }

    /** Stores a value if the cell is empty, and returns whether it did. */
    public boolean setIfAbsent(T initialValue) {
        return writeIf(current -> current.version() == 0, initialValue);
    }

    /** Stores {@code newValue} if the value equals {@code expected} or has the same encoding, and returns whether it did. */
    public boolean replace(T expected, T newValue) {
        Objects.requireNonNull(expected, "the expected value must not be null; use setIfAbsent for an empty cell");
        return writeIf(current -> current.version() > 0 && areEqual(codec.decode(current.bytes()), expected), newValue);
    }

    /** A record with an array equals no copy of itself, and equal sets may be encoded in different orders. */
    private boolean areEqual(T left, T right) {
        return left.equals(right) || Arrays.equals(codec.encode(left), codec.encode(right));
    }

    private boolean writeIf(Predicate<CellState.Content> condition, T newValue) {
        byte[] bytes = codec.encode(Objects.requireNonNull(newValue, "the value of a cell must not be null"));
        if (bytes.length > MAX_VALUE_BYTES) {
            throw new UnserializableMessage(
                    "a value of " + this + " must have at most " + MAX_VALUE_BYTES + " bytes, had " + bytes.length);
        }
        RetryingCall retryingCall = new RetryingCall();
        while (!retryingCall.isPastDeadline()) {
            CellState.Content current = retryingCall.read();
            if (!condition.test(current)) {
                return false;
            }
            if (retryingCall.tryWrite(new CellState.Content(current.version() + 1, codec.typeName(), bytes))) {
                return true;
            }
        }
        throw new Overloaded(
                this + " was not written: every attempt lost to a concurrent write until the call timed out");
    }

    @Override
    public String toString() {
        return "the cell [" + entity.id() + "]";
    }

    /** The requests of one call, which share a deadline. */
    private final class RetryingCall {
        private final long deadlineNanos = System.nanoTime() + Coordination.DEFAULT_TIMEOUT.toNanos();
        /** The last failure after which the present request may have been carried out. */
        private @Nullable RuntimeException ambiguousFailure;

        boolean isPastDeadline() {
            return System.nanoTime() - deadlineNanos >= 0;
        }

        CellState.Content read() {
            if (isNodeStopped.getAsBoolean()) {
                throw new IllegalStateException("this node has stopped");
            }
            CellState.Content current = askWithRetry(new CellEntity.Read());
            if (current.version() > 0 && !current.type().equals(codec.typeName())) {
                throw new IllegalStateException(
                        Cell.this + " holds a " + current.type() + ", not a " + codec.typeName());
            }
            return current;
        }

        boolean tryWrite(CellState.Content newValue) {
            CellState.WriteResult result = askWithRetry(
                    new CellEntity.Write(ThreadLocalRandom.current().nextLong(), newValue));
            if (result == CellState.WriteResult.FORGOTTEN && ambiguousFailure != null) {
                throw ambiguousFailure;
            }
            return result == CellState.WriteResult.WRITTEN;
        }

        private <R> R askWithRetry(Request<CellEntity, R> request) {
            ambiguousFailure = null;
            while (!BlockingWaits.isInterrupted()) {
                try {
                    return entity.ask(request, Coordination.ATTEMPT_TIMEOUT)
                            .toCompletableFuture()
                            .get();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } catch (ExecutionException e) {
                    backOffOrThrow(e.getCause() instanceof RuntimeException cause ? cause : new CompletionException(e));
                }
            }
            throw new CancellationException("the thread was interrupted while waiting for " + Cell.this);
        }

        private void backOffOrThrow(RuntimeException failure) {
            boolean isAmbiguous = failure instanceof AskTimeout || failure instanceof WriteFailed;
            ambiguousFailure = isAmbiguous ? failure : ambiguousFailure;
            if (failure instanceof UnserializableMessage || isPastDeadline() || isNodeStopped.getAsBoolean()) {
                throw ambiguousFailure == null ? failure : ambiguousFailure;
            }
            BlockingWaits.awaitDone(new CompletableFuture<>(), RETRY_DELAY);
        }
    }
}

package dev.muster.runtime.coordination;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.bridge.ValueCodec;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A stored value that all nodes share, with compare-and-set. Get a cell from {@link Cells#get}. All operations are
 * linearizable: each takes effect at one instant during the call.
 *
 * <pre>{@code
 * Cell<Config> config = node.cells().get("config", Config.class);
 * config.setIfAbsent(Config.DEFAULT);
 * Config current = config.get().orElseThrow();
 * boolean replaced = config.replace(current, current.withLimit(10));
 * }</pre>
 *
 * <p>Thread safe. The methods block, so do not call them directly from an entity's handler; use {@code pipeBlocking}.
 *
 * <p>A call retries across failovers for 30 seconds and writes at most once. It can fail with:
 *
 * <ul>
 *   <li>an {@link EntityException} when the 30 seconds have passed. After {@link AskTimeout} or {@link WriteFailed},
 *       the write may have happened or may still happen.
 *   <li>{@link CancellationException} if the thread is interrupted. The write may have happened or may still happen.
 *   <li>{@link UnserializableMessage} if the value cannot be encoded or is larger than 256 KiB.
 *   <li>{@link NotOwner} if another release has stored a value in a component that this one lacks. Nothing was written.
 *   <li>{@link IllegalStateException} if the cell holds a value of a different type, or the node has stopped.
 * </ul>
 *
 * @param <T> the type of the value
 */
public final class Cell<T> {
    private static final int MAX_VALUE_BYTES = 256 << 10;
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final EntityRef<CellEntity> entity;
    private final ValueCodec<T> codec;
    private final CoordinationHost host;

    Cell(EntityRef<CellEntity> entity, ValueCodec<T> codec, CoordinationHost host) {
        this.entity = entity;
        this.codec = codec;
        this.host = host;
    }

    /** Returns the current value, or an empty {@code Optional} if the cell has never been written. */
    public Optional<T> get() {
        CellState.Content current = new RetryingCall().read();
        return current.version() == 0 ? Optional.empty() : Optional.of(decode(current));
    }

    /**
     * Stores a value unconditionally, replacing any previous value.
     *
     * @param newValue the value to store; must not be null
     */
    public void set(T newValue) {
        writeIf(null, newValue);
    }

    /**
     * Stores a value only if the cell has never been written.
     *
     * @param initialValue the value to store; must not be null
     * @return whether the value was stored
     */
    public boolean setIfAbsent(T initialValue) {
        return writeIf(current -> current.version() == 0, initialValue);
    }

    /**
     * Stores a new value only if the current value is the expected one (compare-and-set). Two values match if they are
     * equal or have the same encoding. An empty cell never matches; use {@link #setIfAbsent} for it.
     *
     * @param expected the value that the cell must hold; must not be null
     * @param newValue the value to store; must not be null
     * @return whether the value was stored
     */
    public boolean replace(T expected, T newValue) {
        Objects.requireNonNull(expected, "the expected value must not be null; use setIfAbsent for an empty cell");
        return writeIf(current -> current.version() > 0 && areEqual(decode(current), expected), newValue);
    }

    private T decode(CellState.Content content) {
        return codec.decodeCell(
                content.bytes(), reason -> new NotOwner(this + " cannot be read here, because " + reason));
    }

    /**
     * Compares both the values and their encodings, because a record with an array does not equal its copy, and equal
     * sets may be encoded in different orders.
     */
    private boolean areEqual(T left, T right) {
        return left.equals(right) || codec.haveSameEncoding(left, right);
    }

    private boolean writeIf(@Nullable Predicate<CellState.Content> condition, T newValue) {
        byte[] bytes = codec.encodeShared(Objects.requireNonNull(newValue, "the value of a cell must not be null"));
        if (bytes.length > MAX_VALUE_BYTES) {
            throw new UnserializableMessage(
                    "a value of " + this + " must have at most " + MAX_VALUE_BYTES + " bytes, had " + bytes.length);
        }
        RetryingCall retryingCall = new RetryingCall();
        while (!retryingCall.isPastDeadline()) {
            CellState.Content current = retryingCall.read();
            if (condition != null && !condition.test(current)) {
                return false;
            }
            if (retryingCall.tryWrite(current.version() + 1, bytes, condition == null)) {
                return true;
            }
        }
        throw new Overloaded(
                this + " was not written: every attempt lost to a concurrent write until the call timed out");
    }

    /** Returns a description that contains the cell's name. */
    @Override
    public String toString() {
        return "the cell [" + entity.id() + "]";
    }

    /** Sends and retries the requests of one public method call, which share a deadline. */
    private final class RetryingCall {
        private final long deadlineNanos = host.platform().nanoTime() + Coordination.DEFAULT_TIMEOUT.toNanos();
        private final long writeId = host.platform().random().nextLong();

        /** The last failure that left it unknown whether the current request was executed. */
        private @Nullable RuntimeException ambiguousFailure;

        boolean isPastDeadline() {
            return host.platform().nanoTime() - deadlineNanos >= 0;
        }

        CellState.Content read() {
            if (host.isTerminated()) {
                throw new IllegalStateException("this node has stopped");
            }
            ambiguousFailure = null;
            CellState.Content current = askWithRetry(new CellEntity.Read());
            ambiguousFailure = null;
            if (current.version() > 0 && !current.type().equals(codec.typeName())) {
                throw new IllegalStateException(
                        Cell.this + " holds a " + current.type() + ", not a " + codec.typeName());
            }
            return current;
        }

        boolean tryWrite(long version, byte[] bytes, boolean isUnconditional) {
            CellState.WriteResult result = write(isUnconditional ? -version : version, bytes);
            if (result == CellState.WriteResult.FORGOTTEN && ambiguousFailure != null) {
                throw ambiguousFailure;
            }
            return result == CellState.WriteResult.WRITTEN;
        }

        private CellState.WriteResult write(long version, byte[] bytes) {
            return askWithRetry(new CellEntity.Write(writeId, new CellState.Content(version, codec.typeName(), bytes)));
        }

        private <R> R askWithRetry(Request<CellEntity, R> request) {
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
            if (failure instanceof UnserializableMessage || isPastDeadline() || host.isTerminated()) {
                throw ambiguousFailure == null ? failure : ambiguousFailure;
            }
            BlockingWaits.awaitDone(host.platform().newFuture(), RETRY_DELAY);
        }
    }
}

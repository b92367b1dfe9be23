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
    private static final int LARGEST_BYTES = 256 << 10;
    private static final Duration PAUSE = Duration.ofMillis(50);

    private final EntityRef<CellEntity> entity;
    private final ValueCodec<T> codec;
    private final BooleanSupplier hasStopped;

    Cell(EntityRef<CellEntity> entity, ValueCodec<T> codec, BooleanSupplier hasStopped) {
        this.entity = entity;
        this.codec = codec;
        this.hasStopped = hasStopped;
    }

    /** The value; empty if none was ever written. */
    public Optional<T> get() {
        CellState.Content present = new Call().read();
        return present.version() == 0 ? Optional.empty() : Optional.of(codec.decode(present.bytes()));
    }

    /** Stores a value in place of any other. */
    public void set(T next) {
        writeIf(present -> true, next);
    }

    /** Stores a value if the cell is empty, and returns whether it did. */
    public boolean setIfAbsent(T first) {
        return writeIf(present -> present.version() == 0, first);
    }

    /** Stores {@code next} if the value equals {@code expected} or has the same encoding, and returns whether it did. */
    public boolean replace(T expected, T next) {
        Objects.requireNonNull(expected, "the expected value must not be null; use setIfAbsent for an empty cell");
        return writeIf(present -> present.version() > 0 && areEqual(codec.decode(present.bytes()), expected), next);
    }

    /** A record with an array equals no copy of itself, and equal sets may be encoded in different orders. */
    private boolean areEqual(T one, T other) {
        return one.equals(other) || Arrays.equals(codec.encode(one), codec.encode(other));
    }

    private boolean writeIf(Predicate<CellState.Content> condition, T next) {
        byte[] bytes = codec.encode(Objects.requireNonNull(next, "the value of a cell must not be null"));
        if (bytes.length > LARGEST_BYTES) {
            throw new UnserializableMessage(
                    "a value of " + this + " must have at most " + LARGEST_BYTES + " bytes, had " + bytes.length);
        }
        Call call = new Call();
        while (!call.isLate()) {
            CellState.Content present = call.read();
            if (!condition.test(present)) {
                return false;
            }
            if (call.write(new CellState.Content(present.version() + 1, codec.typeName(), bytes))) {
                return true;
            }
        }
        throw new Overloaded(this + " was not written, as other writers came first each time");
    }

    @Override
    public String toString() {
        return "the cell [" + entity.id() + "]";
    }

    /** The requests of one call, which share a deadline. */
    private final class Call {
        private final long deadlineNanos = System.nanoTime() + Coordination.PATIENCE.toNanos();
        /** The last failure after which the present request may have been carried out. */
        private @Nullable RuntimeException doubt;

        boolean isLate() {
            return System.nanoTime() - deadlineNanos >= 0;
        }

        CellState.Content read() {
            if (hasStopped.getAsBoolean()) {
                throw new IllegalStateException("this node has stopped");
            }
            CellState.Content present = ask(new CellEntity.Read());
            if (present.version() > 0 && !present.type().equals(codec.typeName())) {
                throw new IllegalStateException(
                        Cell.this + " holds a " + present.type() + ", not a " + codec.typeName());
            }
            return present;
        }

        boolean write(CellState.Content next) {
            CellState.WriteResult result =
                    ask(new CellEntity.Write(ThreadLocalRandom.current().nextLong(), next));
            if (result == CellState.WriteResult.FORGOTTEN && doubt != null) {
                throw doubt;
            }
            return result == CellState.WriteResult.WRITTEN;
        }

        private <R> R ask(Request<CellEntity, R> request) {
            doubt = null;
            while (!Waits.isInterrupted()) {
                try {
                    return entity.ask(request, Coordination.ATTEMPT)
                            .toCompletableFuture()
                            .get();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } catch (ExecutionException e) {
                    pauseAfter(e.getCause() instanceof RuntimeException cause ? cause : new CompletionException(e));
                }
            }
            throw new CancellationException("the thread was interrupted while it waited for " + Cell.this);
        }

        private void pauseAfter(RuntimeException failure) {
            boolean isDoubtful = failure instanceof AskTimeout || failure instanceof WriteFailed;
            doubt = isDoubtful ? failure : doubt;
            if (failure instanceof UnserializableMessage || isLate() || hasStopped.getAsBoolean()) {
                throw doubt == null ? failure : doubt;
            }
            Waits.ends(new CompletableFuture<>(), PAUSE);
        }
    }
}

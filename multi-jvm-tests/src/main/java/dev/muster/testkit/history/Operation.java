package dev.muster.testkit.history;

import dev.muster.membership.marker.Internal;
import java.io.Serializable;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A client operation on one object, which is identified by its {@link #key()}. An object is a counter (initially 0), a
 * set (initially empty), a register (initially absent), or the stream of messages from a sender to a receiver. Use each
 * key for only one kind of object.
 *
 * <p>Keys have 1 to 1,024 characters, and elements and values at most 1,024. Operations are immutable.
 */
public sealed interface Operation extends Serializable {

    /** Returns the name of the object that this operation targets. */
    String key();

    /** Returns the tokens that represent this operation in a transcript's text and in the evidence of a verdict. */
    @Internal
    List<String> words();

    /**
     * Converts the value that a call returned into a {@link Result}. A counter read expects a {@link Number}, a set
     * read a {@link Collection}, and a compare-and-set a {@link Boolean}. A register read accepts null, an
     * {@link Optional} or any other value. All other operations ignore the value and return {@link Result.Done}.
     * Elements and values are converted with {@code toString}.
     *
     * @throws IllegalArgumentException if the value has the wrong type
     */
    @Internal
    default Result answer(@Nullable Object value) {
        return new Result.Done();
    }

    /** Returns whether {@code result} has the right type for this operation. */
    @Internal
    default boolean isAnsweredBy(Result result) {
        return result instanceof Result.Done;
    }

    /**
     * Adds to a counter.
     *
     * @param delta the amount to add, from -2^32 to 2^32
     */
    record CounterAdd(String key, long delta) implements Operation {
        /** Creates the operation, validating the length of the key and the range of the delta. */
        public CounterAdd {
            HistoryLimits.requireName("key", key);
            if (delta > HistoryLimits.MAX_DELTA || delta < -HistoryLimits.MAX_DELTA) {
                throw new IllegalArgumentException("delta must be -2^32 to 2^32, was " + delta);
            }
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("counter-add", key, Long.toString(delta));
        }
    }

    /** Reads a counter. */
    record CounterRead(String key) implements Operation {
        /** Creates the operation, validating the length of the key. */
        public CounterRead {
            HistoryLimits.requireName("key", key);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("counter-read", key);
        }

        @Override
        @Internal
        public Result answer(@Nullable Object value) {
            if (value instanceof Number number) {
                return new Result.Count(number.longValue());
            }
            throw wrongResultType(this, "a number", value);
        }

        @Override
        @Internal
        public boolean isAnsweredBy(Result result) {
            return result instanceof Result.Count;
        }
    }

    /** Adds an element to a set. */
    record SetAdd(String key, String element) implements Operation {
        /** Creates the operation, validating the lengths of the key and the element. */
        public SetAdd {
            HistoryLimits.requireName("key", key);
            HistoryLimits.requireValue("element", element);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("set-add", key, element);
        }
    }

    /** Removes an element from a set. In an observed-remove set, it removes only the adds that the replica has seen. */
    record SetRemove(String key, String element) implements Operation {
        /** Creates the operation, validating the lengths of the key and the element. */
        public SetRemove {
            HistoryLimits.requireName("key", key);
            HistoryLimits.requireValue("element", element);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("set-remove", key, element);
        }
    }

    /** Reads all elements of a set. */
    record SetRead(String key) implements Operation {
        /** Creates the operation, validating the length of the key. */
        public SetRead {
            HistoryLimits.requireName("key", key);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("set-read", key);
        }

        @Override
        @Internal
        public Result answer(@Nullable Object value) {
            if (value instanceof Collection<?> elements) {
                TreeSet<String> names = new TreeSet<>();
                elements.forEach(element -> names.add(String.valueOf(element)));
                return new Result.Elements(names);
            }
            throw wrongResultType(this, "a collection", value);
        }

        @Override
        @Internal
        public boolean isAnsweredBy(Result result) {
            return result instanceof Result.Elements;
        }
    }

    /** Writes a register. */
    record RegisterWrite(String key, String value) implements Operation {
        /** Creates the operation, validating the lengths of the key and the value. */
        public RegisterWrite {
            HistoryLimits.requireName("key", key);
            HistoryLimits.requireValue("value", value);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("write", key, value);
        }
    }

    /** Reads a register. */
    record RegisterRead(String key) implements Operation {
        /** Creates the operation, validating the length of the key. */
        public RegisterRead {
            HistoryLimits.requireName("key", key);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("read", key);
        }

        @Override
        @Internal
        public Result answer(@Nullable Object value) {
            Object unwrapped = value instanceof Optional<?> optional ? optional.orElse(null) : value;
            return new Result.Value(unwrapped == null ? null : unwrapped.toString());
        }

        @Override
        @Internal
        public boolean isAnsweredBy(Result result) {
            return result instanceof Result.Value;
        }
    }

    /**
     * Sets a register to {@code next} if it holds the expected value.
     *
     * @param expected the expected value, or null if the register must be absent
     */
    record CompareAndSet(String key, @Nullable String expected, String next) implements Operation {
        /** Creates the operation, validating the lengths of the key and the values. */
        public CompareAndSet {
            HistoryLimits.requireName("key", key);
            HistoryLimits.requireValue("expected", expected == null ? "" : expected);
            HistoryLimits.requireValue("next", next);
        }

        @Override
        @Internal
        public List<String> words() {
            return expected == null ? List.of("put-if-absent", key, next) : List.of("cas", key, expected, next);
        }

        @Override
        @Internal
        public Result answer(@Nullable Object value) {
            if (value instanceof Boolean swapped) {
                return swapped ? new Result.Swapped() : new Result.Mismatch();
            }
            throw wrongResultType(this, "a boolean", value);
        }

        @Override
        @Internal
        public boolean isAnsweredBy(Result result) {
            return result instanceof Result.Swapped || result instanceof Result.Mismatch;
        }
    }

    /**
     * Sends one message. Record it as ok only when the receiver has acknowledged it, not when it has been sent. Its key
     * is the receiver.
     *
     * @param sequence the sender's sequence number for messages to this receiver
     */
    record Send(String sender, String receiver, long sequence) implements Operation {
        /** Creates the operation, validating the lengths of the names. */
        public Send {
            HistoryLimits.requireName("sender", sender);
            HistoryLimits.requireName("receiver", receiver);
        }

        @Override
        public String key() {
            return receiver;
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("send", sender, receiver, Long.toString(sequence));
        }
    }

    private static IllegalArgumentException wrongResultType(
            Operation operation, String expectedType, @Nullable Object value) {
        return new IllegalArgumentException(
                "the result of " + String.join(" ", operation.words()) + " must be " + expectedType + ", was "
                        + (value == null ? "null" : value.getClass().getName()));
    }
}

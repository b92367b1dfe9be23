package dev.muster.workflows.runner;

import dev.muster.membership.marker.GuardedBy;
import java.lang.ref.SoftReference;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The results of workflow steps that have arrived on this node and are not stored yet, by the step's idempotency key.
 *
 * <p>The value that a call returns can be of any type, so it cannot be stored until {@code keep} has put it into the
 * plan. Holding it here, outside the entity, means that a failing {@code keep}, a failed write or passivation does not
 * cause the call to be repeated. An entry is removed when its step ends. Entries of workflows that have moved to
 * another node are evicted, least recently used first. Thread safe.
 */
public final class StepResults {
    static final int MAX_ENTRIES = 10_000;
    private static final int MAX_UNCONFIRMED_WRITES = 3;

    @GuardedBy("this")
    private final Map<String, Supplier<@Nullable Result>> entries = new LinkedHashMap<>(16, 0.75f, true);

    /** A definite outcome of a step. Only the workflow that it belongs to may change it. */
    public static final class Result {
        private final @Nullable Object value;
        private final @Nullable String rejectionReason;
        private final String rejectionCode;
        private int unconfirmedWrites;

        private Result(@Nullable Object value, String rejectionCode, @Nullable String rejectionReason) {
            this.rejectionCode = rejectionCode;
            this.value = value;
            this.rejectionReason = rejectionReason;
        }

        public static Result success(@Nullable Object value) {
            return new Result(value, "", null);
        }

        public static Result rejection(String code, String reason) {
            return new Result(null, code, reason);
        }

        public @Nullable Object value() {
            return value;
        }

        /** Returns the reason if the step was rejected, and null if it succeeded. */
        public @Nullable String rejectionReason() {
            return rejectionReason;
        }

        /** Returns the code of the rejection, or an empty string if its reason is not meant for the caller. */
        public String rejectionCode() {
            return rejectionCode;
        }

        /** Returns whether several writes of the result in a row have not committed. */
        public boolean isUnwritable() {
            return unconfirmedWrites >= MAX_UNCONFIRMED_WRITES;
        }

        public void beginWrite() {
            unconfirmedWrites++;
        }

        public void confirmWrite() {
            unconfirmedWrites = 0;
        }
    }

    /** Adds a result unless the step already has one, and returns the step's first result. */
    public synchronized Result addIfAbsent(String key, Result result) {
        Result first = get(key);
        if (first != null) {
            return first;
        }
        put(key, result);
        return result;
    }

    /** Registers interest in the result of an attempt that has timed out. */
    public synchronized void expectLateResult(String key) {
        if (!entries.containsKey(key)) {
            put(key, null);
        }
    }

    /** Adds the result of an attempt that has timed out, and returns whether its step was still waiting for one. */
    public synchronized boolean addLateResult(String key, Result result) {
        boolean isExpected = entries.containsKey(key) && get(key) == null;
        if (isExpected) {
            put(key, result);
        }
        return isExpected;
    }

    public synchronized @Nullable Result get(String key) {
        Supplier<@Nullable Result> entry = entries.get(key);
        return entry == null ? null : entry.get();
    }

    /** Lets the garbage collector drop a result when memory is short. Use this for one that may be very large. */
    public synchronized void holdSoftly(String key) {
        Result result = get(key);
        if (result != null) {
            entries.put(key, new SoftReference<>(result)::get);
        }
    }

    public synchronized void remove(String key) {
        entries.remove(key);
    }

    @GuardedBy("this")
    private void put(String key, @Nullable Result result) {
        entries.put(key, () -> result);
        if (entries.size() > MAX_ENTRIES) {
            entries.remove(entries.keySet().iterator().next());
        }
    }
}

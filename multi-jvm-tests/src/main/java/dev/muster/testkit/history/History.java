package dev.muster.testkit.history;

import dev.muster.membership.marker.Internal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records client operations and node events so that {@link Checks} can verify them. A cluster test obtains one by
 * declaring a {@code History} parameter:
 *
 * <pre>{@code
 * history.attempt("client 1", new Operation.CounterAdd("visits", 1), () -> add(node, 1));
 * history.attempt("client 1", new Operation.CounterRead("visits"), () -> read(node));
 * Checks.all(history.transcript()).requireValid();
 * }</pre>
 *
 * <p>A client corresponds to a process in Jepsen and runs one operation at a time. An operation with an unknown outcome
 * stays pending forever, but unlike in Jepsen its client may continue, because operations are numbered.
 *
 * <p>Memory is bounded. Each event uses one of {@code capacity} cells, and each element returned by a set read uses one
 * more. A cell takes about 100 bytes with typical names. Once the capacity is exhausted, further recording throws
 * {@link IllegalStateException} and the transcript is {@link Extent#TRUNCATED}, so that no check passes on incomplete
 * data.
 *
 * <p>This class is thread safe.
 */
public final class History {
    /** The default capacity in cells. A full history of this size takes about 100 MB. */
    public static final int DEFAULT_CAPACITY = 1_000_000;

    private static final int MAX_CAPACITY = 1 << 24;

    private final LongSupplier nanoClock;
    private final int capacity;
    private final List<Event> events = new ArrayList<>();
    private final Map<Long, Event.Invoked> openByNumber = new HashMap<>();
    private final Map<String, Long> openNumberByClient = new HashMap<>();
    private int usedCells;
    private long lastNumber;
    private Extent extent = Extent.COMPLETE;

    /**
     * Creates a history with a capacity of {@value #DEFAULT_CAPACITY} cells.
     *
     * @param nanoClock a monotonic clock, normally {@code System::nanoTime}
     */
    public History(LongSupplier nanoClock) {
        this(nanoClock, DEFAULT_CAPACITY);
    }

    /**
     * Creates a history with the given capacity.
     *
     * @param nanoClock a monotonic clock, normally {@code System::nanoTime}
     * @param capacity the number of cells, from 1 to 2^24
     */
    public History(LongSupplier nanoClock, int capacity) {
        if (capacity < 1 || capacity > MAX_CAPACITY) {
            throw new IllegalArgumentException("capacity must be 1 to 2^24 cells, was " + capacity);
        }
        this.nanoClock = nanoClock;
        this.capacity = capacity;
    }

    /**
     * Runs {@code call} on the calling thread and records it as {@code operation}. The outcome is ok if the call
     * returns, and unknown if it throws.
     *
     * @return the call's return value, from which the recorded {@linkplain Operation#answer result} is derived
     * @throws Exception the exception that the call threw
     * @throws IllegalStateException if the client has an operation in progress or the history is full; if this is
     *     detected before the call, the call is not made
     */
    public <T> T record(String client, Operation operation, Callable<T> call) throws Exception {
        return record(client, operation, call, failure -> false);
    }

    /**
     * Like {@link #record(String, Operation, Callable)}, but records some exceptions as definite failures.
     *
     * @param hadNoEffect matches exceptions that prove that the operation did not and will not take effect, such as a
     *     rejection by the owner. If in doubt, return false
     */
    public <T> T record(String client, Operation operation, Callable<T> call, Predicate<? super Exception> hadNoEffect)
            throws Exception {
        long number = invoke(client, operation);
        T value;
        try {
            value = call.call();
        } catch (Exception failure) {
            end(number, classifyFailure(failure, hadNoEffect));
            throw failure;
        } catch (Error failure) {
            info(number, failure.toString());
            throw failure;
        }
        ok(number, toResult(number, operation, value));
        return value;
    }

    /**
     * Like {@link #record(String, Operation, Callable)}, but returns the outcome instead of rethrowing the call's
     * exception.
     */
    public Outcome attempt(String client, Operation operation, Callable<?> call) {
        return attempt(client, operation, call, failure -> false);
    }

    /**
     * Like {@link #record(String, Operation, Callable, Predicate)}, but returns the outcome instead of rethrowing the
     * call's exception.
     */
    public Outcome attempt(
            String client, Operation operation, Callable<?> call, Predicate<? super Exception> hadNoEffect) {
        long number = invoke(client, operation);
        @Nullable Object value;
        try {
            value = call.call();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return end(number, classifyFailure(interrupted, hadNoEffect));
        } catch (Exception failure) {
            return end(number, classifyFailure(failure, hadNoEffect));
        } catch (Error failure) {
            info(number, failure.toString());
            throw failure;
        }
        return end(number, new Outcome.Ok(toResult(number, operation, value)));
    }

    /**
     * Records the start of an operation. End it with {@link #ok}, {@link #fail} or {@link #info}.
     *
     * @return the operation's number
     * @throws IllegalStateException if the client has an operation in progress or the history is full
     */
    public synchronized long invoke(String client, Operation operation) {
        Long running = openNumberByClient.get(client);
        if (running != null) {
            throw new IllegalStateException("client " + client + " must run one operation at a time, was busy with "
                    + openByNumber.get(running));
        }
        Event.Invoked invoked = new Event.Invoked(nanoClock.getAsLong(), lastNumber + 1, client, operation);
        append(invoked, 1);
        lastNumber++;
        openByNumber.put(lastNumber, invoked);
        openNumberByClient.put(client, lastNumber);
        return lastNumber;
    }

    /**
     * Records that an operation took effect and returned {@code result}.
     *
     * @throws IllegalArgumentException if the operation is not in progress, or the result has the wrong type for it
     */
    public void ok(long number, Result result) {
        end(number, new Outcome.Ok(result));
    }

    /**
     * Records that an operation did not take effect and never will.
     *
     * @throws IllegalArgumentException if the operation is not in progress
     */
    public void fail(long number, String reason) {
        end(number, new Outcome.Failed(reason));
    }

    /**
     * Records that the outcome of an operation is unknown, as after a timeout.
     *
     * @throws IllegalArgumentException if the operation is not in progress
     */
    public void info(long number, String reason) {
        end(number, new Outcome.Unknown(reason));
    }

    /**
     * Records an observation from a node, keeping its own timestamp.
     *
     * @throws IllegalStateException if the history is full
     */
    @Internal
    public synchronized void observed(Event.Observation observation) {
        append(observation, 1);
    }

    /**
     * Records that a node ended, together with all incarnations that were active on it.
     *
     * @param atNanos the time at which the kill or stop began; the later time at which the exit was noticed could
     *     produce a false overlap
     */
    @Internal
    public void nodeEnded(String node, long atNanos) {
        observed(new Event.NodeEnded(atNanos, node));
    }

    /**
     * Records that the replicas have converged. Reads that start later must see all updates that have completed so far.
     */
    public synchronized void settled() {
        append(new Event.Settled(nanoClock.getAsLong()), 1);
    }

    /** Returns an immutable snapshot of everything recorded so far. */
    public synchronized Transcript transcript() {
        return new Transcript(events, extent);
    }

    private Result toResult(long number, Operation operation, @Nullable Object value) {
        try {
            return operation.answer(value);
        } catch (IllegalArgumentException rejected) {
            info(number, rejected.toString());
            throw rejected;
        }
    }

    private static Outcome classifyFailure(Exception failure, Predicate<? super Exception> hadNoEffect) {
        return hadNoEffect.test(failure)
                ? new Outcome.Failed(failure.toString())
                : new Outcome.Unknown(failure.toString());
    }

    private synchronized Outcome end(long number, Outcome outcome) {
        Event.Invoked start = openByNumber.get(number);
        if (start == null) {
            throw new IllegalArgumentException("number must be that of an open operation, was " + number);
        }
        if (outcome instanceof Outcome.Ok ok && !start.operation().isAnsweredBy(ok.result())) {
            throw new IllegalArgumentException("result must match " + start.operation() + ", was " + ok.result());
        }
        openByNumber.remove(number);
        openNumberByClient.remove(start.client());
        append(new Event.Ended(nanoClock.getAsLong(), number, outcome), cellsNeededFor(outcome));
        return outcome;
    }

    private static int cellsNeededFor(Outcome outcome) {
        return outcome instanceof Outcome.Ok ok && ok.result() instanceof Result.Elements read
                ? 1 + read.elements().size()
                : 1;
    }

    private void append(Event event, int neededCells) {
        if (extent == Extent.TRUNCATED || neededCells > capacity - usedCells) {
            extent = Extent.TRUNCATED;
            throw new IllegalStateException("the history must have at most " + capacity
                    + " cells (events, and elements of sets that were read) and is now truncated: record fewer "
                    + "operations, or increase its capacity");
        }
        usedCells += neededCells;
        events.add(event);
    }
}

package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An immutable snapshot of a {@link History}, and the input of {@link Checks}.
 *
 * @param events the events in recording order; the timestamps of observations need not be ascending
 * @param extent whether the transcript is complete
 */
public record Transcript(List<Event> events, Extent extent) {

    /**
     * Creates a transcript and validates that starts and ends are paired.
     *
     * @throws IllegalArgumentException if an operation starts twice, ends twice, ends without a start or before it, or
     *     has a result of the wrong type
     */
    public Transcript {
        events = List.copyOf(events);
        requirePaired(events);
    }

    /**
     * Returns the transcript as text: a header with the format version, one line per event, and a trailer with the
     * event count. Every line ends with a line feed.
     */
    public String text() {
        return TranscriptFormat.format(this);
    }

    /**
     * Parses the output of {@link #text()}. Text without the trailer yields a truncated transcript.
     *
     * @throws IllegalArgumentException if the text is malformed; the message identifies the line
     */
    public static Transcript parse(String text) {
        return TranscriptFormat.parse(text);
    }

    /**
     * Returns the part of this transcript that concerns the selected objects. The filter is applied to the key of
     * operations, the entity of activations and side effects, the receiver of deliveries, and the name of locks. Node
     * ends and convergence markers are always kept.
     */
    public Transcript only(Predicate<String> keyFilter) {
        Set<Long> numbers = new HashSet<>();
        List<Event> kept = new ArrayList<>();
        for (Event event : events) {
            if (isSelected(event, keyFilter, numbers)) {
                kept.add(event);
            }
        }
        return new Transcript(kept, extent);
    }

    /** Returns all operations in the order in which they started. */
    List<RecordedCall> calls() {
        Map<Long, RecordedCall> calls = new LinkedHashMap<>();
        for (Event event : events) {
            if (event instanceof Event.Invoked invoked) {
                calls.put(invoked.number(), toOpenCall(invoked));
            } else if (event instanceof Event.Ended ended) {
                calls.computeIfPresent(ended.number(), (number, call) -> completeCall(call, ended));
            }
        }
        return List.copyOf(calls.values());
    }

    Map<String, List<RecordedCall>> callsByRegister() {
        return callsByKey(operation -> operation instanceof Operation.RegisterWrite
                || operation instanceof Operation.RegisterRead
                || operation instanceof Operation.CompareAndSet);
    }

    Map<String, List<RecordedCall>> callsByCounter() {
        return callsByKey(
                operation -> operation instanceof Operation.CounterAdd || operation instanceof Operation.CounterRead);
    }

    Map<String, List<RecordedCall>> callsBySet() {
        return callsByKey(operation -> operation instanceof Operation.SetAdd
                || operation instanceof Operation.SetRemove
                || operation instanceof Operation.SetRead);
    }

    /** Groups the matching operations by key. Keys and calls are in the order in which they started. */
    private Map<String, List<RecordedCall>> callsByKey(Predicate<Operation> kinds) {
        Map<String, List<RecordedCall>> byKey = new LinkedHashMap<>();
        for (RecordedCall call : calls()) {
            if (kinds.test(call.operation())) {
                byKey.computeIfAbsent(call.operation().key(), key -> new ArrayList<>())
                        .add(call);
            }
        }
        return byKey;
    }

    /** Returns the observations of one type, ordered by timestamp and then by recording order. */
    <O extends Event.Observation> List<O> observations(Class<O> kind) {
        return events.stream()
                .flatMap(event -> kind.isInstance(event) ? Stream.of(kind.cast(event)) : Stream.<O>empty())
                .sorted((first, second) -> Long.compare(first.atNanos(), second.atNanos()))
                .toList();
    }

    /** Returns the times at which the replicas converged, in ascending order. */
    List<Long> settledNanos() {
        return observations(Event.Settled.class).stream().map(Event::atNanos).toList();
    }

    private static RecordedCall toOpenCall(Event.Invoked invoked) {
        return new RecordedCall(
                invoked.number(),
                invoked.client(),
                invoked.operation(),
                invoked.atNanos(),
                RecordedCall.NEVER,
                new Outcome.Unknown("still open at the end of the history"));
    }

    private static RecordedCall completeCall(RecordedCall call, Event.Ended ended) {
        long endedNanos = ended.outcome() instanceof Outcome.Unknown ? RecordedCall.NEVER : ended.atNanos();
        return new RecordedCall(
                call.number(), call.client(), call.operation(), call.invokedNanos(), endedNanos, ended.outcome());
    }

    private static boolean isSelected(Event event, Predicate<String> keyFilter, Set<Long> numbers) {
        if (event instanceof Event.Invoked invoked) {
            return keyFilter.test(invoked.operation().key()) && numbers.add(invoked.number());
        }
        if (event instanceof Event.Ended ended) {
            return numbers.contains(ended.number());
        }
        if (event instanceof Event.Activated activated) {
            return keyFilter.test(activated.entity());
        }
        if (event instanceof Event.Deactivated deactivated) {
            return keyFilter.test(deactivated.entity());
        }
        if (event instanceof Event.Effect effect) {
            return keyFilter.test(effect.entity());
        }
        if (event instanceof Event.Delivered delivered) {
            return keyFilter.test(delivered.receiver());
        }
        if (event instanceof Event.LockHeld held) {
            return keyFilter.test(held.lock());
        }
        if (event instanceof Event.NodeEnded || event instanceof Event.Settled) {
            return true;
        }
        throw new AssertionError("unhandled " + event);
    }

    private static void requirePaired(List<Event> events) {
        Map<Long, Event.Invoked> open = new LinkedHashMap<>();
        Set<Long> started = new HashSet<>();
        for (Event event : events) {
            if (event instanceof Event.Invoked invoked) {
                if (!started.add(invoked.number())) {
                    throw new IllegalArgumentException("a number must start once, was " + invoked);
                }
                open.put(invoked.number(), invoked);
            } else if (event instanceof Event.Ended ended) {
                Event.Invoked start = open.remove(ended.number());
                if (start == null) {
                    throw new IllegalArgumentException("an end must have one start, was " + ended);
                }
                requireMatchingEnd(start, ended);
            }
        }
    }

    private static void requireMatchingEnd(Event.Invoked start, Event.Ended end) {
        if (end.outcome() instanceof Outcome.Ok ok && !start.operation().isAnsweredBy(ok.result())) {
            throw new IllegalArgumentException("the result must match " + start + ", was " + end);
        }
        if (end.atNanos() < start.atNanos()) {
            throw new IllegalArgumentException("the end must not be before " + start + ", was " + end);
        }
    }
}

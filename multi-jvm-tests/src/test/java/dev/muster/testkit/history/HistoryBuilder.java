package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/** Builds a history for a test, with small numbers as timestamps. */
final class HistoryBuilder {
    private final List<Event> events = new ArrayList<>();
    private long numbers;

    /** Adds a successful operation. */
    HistoryBuilder ok(long from, long to, String client, Operation operation, Result result) {
        return ended(from, to, client, operation, new Outcome.Ok(result));
    }

    /** Adds a successful update. */
    HistoryBuilder ok(long from, long to, String client, Operation operation) {
        return ok(from, to, client, operation, new Result.Done());
    }

    /** Adds an operation that definitely had no effect. */
    HistoryBuilder failed(long from, long to, String client, Operation operation) {
        return ended(from, to, client, operation, new Outcome.Failed("refused"));
    }

    /** Adds an operation with an unknown outcome. */
    HistoryBuilder unknown(long from, long to, String client, Operation operation) {
        return ended(from, to, client, operation, new Outcome.Unknown("timeout"));
    }

    HistoryBuilder ended(long from, long to, String client, Operation operation, Outcome outcome) {
        numbers++;
        events.add(new Event.Invoked(from, numbers, client, operation));
        events.add(new Event.Ended(to, numbers, outcome));
        return this;
    }

    HistoryBuilder add(long from, long to, String client, long delta) {
        return ok(from, to, client, new Operation.CounterAdd("k", delta));
    }

    HistoryBuilder count(long from, long to, String client, long value) {
        return ok(from, to, client, new Operation.CounterRead("k"), new Result.Count(value));
    }

    HistoryBuilder put(long from, long to, String client, String element) {
        return ok(from, to, client, new Operation.SetAdd("s", element));
    }

    HistoryBuilder remove(long from, long to, String client, String element) {
        return ok(from, to, client, new Operation.SetRemove("s", element));
    }

    HistoryBuilder elements(long from, long to, String client, String... elements) {
        Result read = new Result.Elements(new TreeSet<>(List.of(elements)));
        return ok(from, to, client, new Operation.SetRead("s"), read);
    }

    HistoryBuilder write(long from, long to, String client, String value) {
        return ok(from, to, client, new Operation.RegisterWrite("r", value));
    }

    HistoryBuilder read(long from, long to, String client, String value) {
        return ok(from, to, client, new Operation.RegisterRead("r"), new Result.Value(value));
    }

    HistoryBuilder absent(long from, long to, String client) {
        return ok(from, to, client, new Operation.RegisterRead("r"), new Result.Value(null));
    }

    HistoryBuilder seen(Event.Observation observation) {
        events.add(observation);
        return this;
    }

    HistoryBuilder settled(long at) {
        return seen(new Event.Settled(at));
    }

    /** Returns the events in time order, with invocations before completions at equal times. */
    Transcript transcript() {
        List<Event> sorted = new ArrayList<>(events);
        sorted.sort(Comparator.comparingLong(Event::atNanos).thenComparing(event -> event instanceof Event.Ended));
        return new Transcript(sorted, Extent.COMPLETE);
    }
}

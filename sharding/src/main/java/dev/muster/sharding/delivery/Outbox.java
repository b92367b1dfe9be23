package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.LedgerEntry.Life;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Settled;
import dev.muster.sharding.delivery.RetryState.FailedMessage;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.SendKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The messages that one entity has stored for others. Each is sent again until it is answered, and the next to the same receiver only then, so that
 * they arrive in their order:
 *
 * <pre>
 *   stored: WAITING --take--&gt; UNDER WAY --answered--&gt; ANSWERED --stored: {@link Settled}--&gt; gone
 *              ^                  |
 *              +-- failed, after a while --+
 * </pre>
 *
 * <p>Not thread safe: a {@link Ledger} owns it.
 */
@Pure
public final class Outbox {
    /** So many messages an entity may have that are not answered. */
    public static final int MOST = 10_000;

    /** About so many bytes they may have, unless there is only one write's. */
    static final int MOST_BYTES = 8 << 20;

    /** So many are under way at a time. */
    private static final int MOST_UNDER_WAY = 256;

    /** Work that is exempt from the limit is throttled once the outbox is this many times over it. */
    private static final int OVERFLOW_FACTOR = 4;

    private static final long OVERFLOW_INTERVAL_MILLIS = 1000;

    private static final long FIRST_PAUSE_NANOS = 100_000_000;
    private static final long LONGEST_PAUSE_NANOS = 60_000_000_000L;
    private static final int MOST_DOUBLINGS = 10;

    private final int most;
    private Life life = new Life(0, 0);
    private final SortedMap<Long, Outgoing> open = new TreeMap<>();
    private final Map<EntityName, Line> lines = new HashMap<>();
    /** Those whose next message may go. */
    private final Deque<Line> ready = new ArrayDeque<>();
    /** Those that have failed, the next one first. */
    private final PriorityQueue<Line> paused =
            new PriorityQueue<>((one, other) -> Long.signum(one.notBeforeNanos - other.notBeforeNanos));

    private int underWay;
    private long bytes;
    /** When the next write may exceed the overflow limit. Every reply resets this. */
    private long nextOverflowMillis;
    /** Answered, which is not stored yet. */
    private final Set<Long> answered = new TreeSet<>();

    /** The messages to one receiver: ready, paused or under way. An empty one is gone. */
    private static final class Line {
        private final Deque<Outgoing> waiting = new ArrayDeque<>();
        private boolean isUnderWay;
        private int failures;
        private long notBeforeNanos;
        private long token;
        /** The {@link ErasureWaits} probes in the last failure. */
        private List<Long> probes = List.of();
    }

    /** An empty one, for so many messages. */
    Outbox(int most) {
        this.most = most;
    }

    /** Takes what is stored. */
    void add(LedgerEntry stored) {
        if (stored instanceof Life begun) {
            life = begun;
        } else if (stored instanceof Outgoing message) {
            life = new Life(life.life(), Math.max(life.last(), message.number()));
            open.put(message.number(), message);
            bytes += bytesOf(message);
            add(message);
        } else if (stored instanceof Settled settled) {
            answered.remove(settled.number());
            Outgoing message = open.remove(settled.number());
            if (message != null) {
                bytes -= bytesOf(message);
                leave(message);
            }
        }
    }

    private static long bytesOf(Outgoing message) {
        return 100L + message.message().cbor().size();
    }

    /** Returns whether a caller's request may add these messages. An empty outbox accepts messages of any size. */
    public boolean hasRoomFor(List<Outgoing> more) {
        return fits(more, 1);
    }

    /**
     * Returns whether a stored message, reminder, timer or pipe may add these messages. Such work can be what empties
     * another outbox, so it is never stopped. Far beyond the limit it is throttled to one write per reply received, or
     * one per second.
     */
    public boolean acceptsOverflow(List<Outgoing> more, long nowMillis) {
        return fits(more, OVERFLOW_FACTOR) || nowMillis >= nextOverflowMillis;
    }

    /** Records a write that {@link #acceptsOverflow} has allowed. */
    public void overflowed(long nowMillis) {
        nextOverflowMillis = nowMillis + OVERFLOW_INTERVAL_MILLIS;
    }

    private boolean fits(List<Outgoing> more, int factor) {
        long maxMessages = (long) most * factor;
        return unanswered() == 0
                || (unanswered() + more.size() <= maxMessages
                        && bytes + more.stream().mapToLong(Outbox::bytesOf).sum() <= MOST_BYTES * maxMessages / MOST);
    }

    private void add(Outgoing message) {
        Line line = lines.get(message.to());
        if (line == null) {
            line = new Line();
            lines.put(message.to(), line);
            ready.add(line);
        }
        line.waiting.add(message);
    }

    /** Its receiver has no more to do with a message. */
    private void leave(Outgoing message) {
        Line line = lines.get(message.to());
        if (line == null || !line.waiting.remove(message)) {
            return;
        }
        stop(line);
        line.failures = 0;
        line.token = 0;
        line.probes = List.of();
        nextOverflowMillis = 0;
        if (line.waiting.isEmpty()) {
            lines.remove(message.to());
        } else {
            ready.add(line);
        }
    }

    /** Takes a line from where it is. */
    private void stop(Line line) {
        if (line.isUnderWay) {
            line.isUnderWay = false;
            underWay--;
        } else if (!paused.remove(line)) {
            ready.remove(line);
        }
    }

    /** The next message to each receiver that is not busy. They are under way from now on. */
    public List<Outgoing> take(long nowNanos) {
        while (!paused.isEmpty() && nowNanos - paused.element().notBeforeNanos >= 0) {
            ready.add(paused.remove());
        }
        List<Outgoing> taken = new ArrayList<>();
        while (!ready.isEmpty() && underWay < MOST_UNDER_WAY) {
            Line line = ready.remove();
            line.isUnderWay = true;
            underWay++;
            taken.add(line.waiting.getFirst());
        }
        return taken;
    }

    /** By what the receiver is to know a message. */
    public SendKey keyOf(Outgoing message, EntityName self) {
        Line line = lines.get(message.to());
        return new SendKey(new SendKey.Origin(self, life.life()), message.number(), line == null ? 0 : line.token);
    }

    /** Whether a message is under way. */
    public boolean isSending() {
        return underWay > 0;
    }

    /** The message with that number, if it is under way. */
    public @Nullable Outgoing underWay(long number) {
        Outgoing message = open.get(number);
        Line line = message == null ? null : lines.get(message.to());
        return line != null && line.isUnderWay && line.waiting.getFirst().equals(message) ? message : null;
    }

    /** A message that is under way was handled. The next to its receiver may go. */
    public void answered(Outgoing message) {
        answered.add(message.number());
        leave(message);
    }

    /** The receiver of a message that is under way wants to hear that it is still to be handled. */
    public void doubted(Outgoing message, long token) {
        Line line = lines.get(message.to());
        if (line != null) {
            stop(line);
            line.token = token;
            ready.add(line);
        }
    }

    /**
     * A message that is under way was not handled, or nobody knows.
     *
     * @param chance from 0 to 1, so that those who failed together do not come back together
     * @return how often it has failed
     */
    public int failed(Outgoing message, long nowNanos, double chance) {
        return failed(message, nowNanos, chance, List.of());
    }

    /** As {@link #failed(Outgoing, long, double)}, for a failure that may carry {@link ErasureWaits} probes. */
    public int failed(Outgoing message, long nowNanos, double chance, List<Long> probes) {
        Line line = lines.get(message.to());
        if (line == null) {
            return 0;
        }
        stop(line);
        long pause = Math.min(LONGEST_PAUSE_NANOS, FIRST_PAUSE_NANOS << Math.min(line.failures, MOST_DOUBLINGS));
        line.failures++;
        line.probes = probes;
        line.notBeforeNanos = nowNanos + (long) (pause * (0.75 + chance / 2));
        paused.add(line);
        return line.failures;
    }

    /** In how many nanoseconds the next message is to go that has failed; {@link Long#MAX_VALUE} if there is none. */
    public long nextInNanos(long nowNanos) {
        return paused.isEmpty() ? Long.MAX_VALUE : Math.max(0, paused.element().notBeforeNanos - nowNanos);
    }

    /**
     * Returns whether a message is waiting for an erasure that waits for this entity.
     *
     * @param handledNumber the entity's message to itself that asks for the erasure, or 0
     */
    public boolean isInErasureCycle(long handledNumber) {
        return lines.values().stream()
                .anyMatch(line -> line.waiting.getFirst().number() == handledNumber
                        ? line.waiting.size() > 1
                        : line.probes.contains(life.life()));
    }

    /** Returns the {@link ErasureWaits} probes to append when this outbox delays an erasure. */
    public String erasureProbes() {
        return ErasureWaits.suffix(life.life(), lines.values().stream().flatMap(line -> line.probes.stream()));
    }

    List<Long> answeredNumbers() {
        return List.copyOf(answered);
    }

    List<FailedMessage> failedMessages() {
        return lines.values().stream()
                .filter(line -> line.failures > 0)
                .map(line -> new FailedMessage(line.waiting.getFirst().number(), line.failures, line.notBeforeNanos))
                .sorted(Comparator.comparingLong(FailedMessage::number))
                .toList();
    }

    /** Continues where the previous instance of the entity stopped. Call this before the first {@link #take}. */
    void resume(RetryState previous) {
        for (long number : previous.answered()) {
            Outgoing message = open.get(number);
            if (message != null) {
                answered(message);
            }
        }
        for (FailedMessage failed : previous.failedMessages()) {
            Outgoing message = open.get(failed.number());
            Line line = message == null ? null : lines.get(message.to());
            if (line != null) {
                stop(line);
                line.failures = failed.failures();
                line.notBeforeNanos = failed.notBeforeNanos();
                paused.add(line);
            }
        }
    }

    /** What is to be stored of the answers. */
    List<Settled> settled() {
        return answered.stream().map(Settled::new).toList();
    }

    /** Whether some message was answered, and that is not stored. */
    public boolean hasAnswered() {
        return !answered.isEmpty();
    }

    /** Whether a message will never be sent again, as that is stored. */
    boolean isSettled(long ofLife, long number) {
        return ofLife != life.life() || !open.containsKey(number);
    }

    /** The life that its messages have; 0 if it has had none. */
    public long life() {
        return life.life();
    }

    /** The highest number that a message of this life has had; 0 if there was none. */
    long last() {
        return life.last();
    }

    /** The number of the first that is not settled; 0 if there is none. */
    public long oldest() {
        return open.isEmpty() ? 0 : open.firstKey();
    }

    /** How many have no answer yet. */
    public int unanswered() {
        return open.size() - answered.size();
    }

    /** Returns the number of unanswered messages, not counting the one with this number. */
    int unansweredExcept(long number) {
        return unanswered() - (open.containsKey(number) && !answered.contains(number) ? 1 : 0);
    }

    /** How many are not settled. */
    public int size() {
        return open.size();
    }

    /** All that is to be stored with the state. */
    List<LedgerEntry> all() {
        List<LedgerEntry> all = new ArrayList<>();
        if (life.life() != 0) {
            all.add(life);
        }
        all.addAll(open.values());
        return all;
    }
}

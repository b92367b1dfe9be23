package dev.muster.sharding.ledger;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.ledger.LedgerEntry.Reminder;
import dev.muster.sharding.ledger.LedgerEntry.Unneeded;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** What one entity wants to be reminded of, by name. Not thread safe: a {@link Ledger} owns it. */
@Pure
public final class Reminders {
    /** So many reminders an entity may have. */
    public static final int MOST = 1000;
    /** How long one waits whose handler has thrown. */
    public static final Duration FAILED_PAUSE = Duration.ofSeconds(30);

    private final Map<String, Reminder> byName = new HashMap<>();
    private final TreeSet<Reminder> byTime =
            new TreeSet<>(Comparator.comparingLong(Reminder::dueMillis).thenComparing(Reminder::name));

    /** Takes what is stored. */
    void add(LedgerEntry stored) {
        if (stored instanceof Reminder reminder) {
            remove(reminder.name());
            byName.put(reminder.name(), reminder);
            byTime.add(reminder);
        } else if (stored instanceof Unneeded unneeded) {
            remove(unneeded.name());
        }
    }

    private void remove(String name) {
        Reminder before = byName.remove(name);
        if (before != null) {
            byTime.remove(before);
        }
    }

    /** Those that are due, first the one that has been for longest. */
    public List<Reminder> due(long nowMillis) {
        return nextMillis() > nowMillis
                ? List.of()
                : byTime.stream()
                        .takeWhile(reminder -> reminder.dueMillis() <= nowMillis)
                        .toList();
    }

    /** When the next is due; {@link Long#MAX_VALUE} if there is none. */
    public long nextMillis() {
        return byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().dueMillis();
    }

    /** When the next is due of those that are not yet; {@link Long#MAX_VALUE} if there is none. */
    public long nextMillisAfter(long nowMillis) {
        return byTime.stream()
                .mapToLong(Reminder::dueMillis)
                .filter(dueMillis -> dueMillis > nowMillis)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** Whether it is still there, and has not been replaced. */
    public boolean has(Reminder reminder) {
        return reminder.equals(byName.get(reminder.name()));
    }

    /** All there are, the next first. */
    public Collection<Reminder> all() {
        return List.copyOf(byTime);
    }

    /** Whether there is one with that name. */
    public boolean has(String name) {
        return byName.containsKey(name);
    }

    /** How many there are. */
    public int size() {
        return byName.size();
    }
}

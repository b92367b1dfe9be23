package dev.muster.sharding.limit;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * The calls that wait for one rate limit, oldest first. Only those that are about to get a permit have a request open.
 * The others sleep, so a long queue costs neither messages nor active workflows.
 *
 * <pre>
 *   request --its turn is near--&gt; HELD --a permit is free--&gt; granted
 *      |  ^                         |
 *      |  +------ WOKEN &lt;--+        | no permit in time
 *      v                   |        v
 *    ASLEEP --its turn is near    ASLEEP
 * </pre>
 *
 * <p>The queue is only in memory. A sleeping workflow has stored a reminder for a little after its expected turn, so it
 * asks again by itself if the queue or its wake-up is lost.
 *
 * <p>Every request names the rate that its release declares. Each rate has a {@link RateWindow}, and a permit must
 * satisfy all of them. Times are nanoseconds since the creation of the queue. Not thread safe.
 */
@Pure
final class PermitQueue {
    /** The longest time for which a request is held, and for which a woken call keeps its place. */
    static final long MAX_HOLD_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Calls beyond this number get no place, and rely on their reminders. */
    static final int MAX_QUEUED = 100_000;

    static final int MAX_RATES = 8;
    static final long MAX_SLEEP_NANOS = TimeUnit.HOURS.toNanos(1);

    /** How long before its turn a call is woken. It covers the workflow's activation and one write. */
    private static final long LEAD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long after its expected turn a call asks again if nothing has woken it. */
    private static final long REMINDER_SLACK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int MAX_AWAKE = 10_000;

    private static final Comparator<Entry> OLDEST_FIRST = Comparator.<Entry>comparingLong(
                    entry -> entry.waiter.sinceMillis())
            .thenComparingLong(entry -> entry.number);

    private final Map<Rate, RateWindow> windows = new LinkedHashMap<>();
    private final Map<String, Entry> entries = new HashMap<>();
    private final NavigableSet<Entry> asleep = new TreeSet<>(OLDEST_FIRST);
    private final NavigableSet<Entry> held = new TreeSet<>(OLDEST_FIRST);

    /** When each held or woken call times out, earliest first. */
    private final Map<Entry, Long> awakeDeadlines = new LinkedHashMap<>();

    /** When each permit that has not been reported was granted, earliest first. */
    private final Map<String, Long> openPermits = new LinkedHashMap<>();

    private long pausedUntilNanos;
    private long entryCount;

    sealed interface Output {}

    /** Answers the open request of a call with a permit. */
    record Grant(String key, long heldNanos) implements Output {}

    /** Answers the open request of a call with the time after which it asks again, unless it is woken. */
    record Sleep(String key, long delayNanos) implements Output {}

    record Wake(Waiter waiter) implements Output {}

    private static final class Entry {
        private final Waiter waiter;
        private final long number;
        private String permitId = "";

        private Entry(Waiter waiter, long number) {
            this.waiter = waiter;
            this.number = number;
        }
    }

    /** Creates the queue of a new owner, given the rates under which former owners may have granted permits. */
    PermitQueue(List<Rate> inheritedRates) {
        inheritedRates.forEach(rate -> windows.put(rate, new RateWindow(rate, 0, true)));
    }

    /** Returns the rates that apply. They must be stored before {@link #advance} is called. */
    List<Rate> rates() {
        return List.copyOf(windows.keySet());
    }

    int size() {
        return entries.size();
    }

    /** Queues a call, or renews its request. The result is empty if the request is held, and otherwise its answer. */
    List<Output> request(long nowNanos, Waiter waiter, Rate rate, String permitId) {
        if (!windows.containsKey(rate) && windows.size() >= MAX_RATES) {
            return List.of(new Sleep(waiter.key(), TimeUnit.MINUTES.toNanos(1)));
        }
        boolean mayFollowCalls = !windows.isEmpty();
        windows.computeIfAbsent(rate, added -> new RateWindow(added, nowNanos, mayFollowCalls))
                .onRequested(nowNanos);
        Entry earlier = entries.get(waiter.key());
        boolean wasAwake = earlier != null && awakeDeadlines.containsKey(earlier);
        leave(waiter.key());
        if (entries.size() >= MAX_QUEUED) {
            return List.of(sleep(nowNanos, waiter, entries.size()));
        }
        Entry entry = new Entry(waiter, earlier == null ? entryCount++ : earlier.number);
        entries.put(waiter.key(), entry);
        int ahead = wasAwake ? held.size() : awakeDeadlines.size() + countSleepersAhead(entry);
        if (awakeDeadlines.size() < MAX_AWAKE
                && turnNanos(nowNanos, ahead) - nowNanos <= (wasAwake ? MAX_HOLD_NANOS : LEAD_NANOS)) {
            entry.permitId = permitId;
            held.add(entry);
            awakeDeadlines.put(entry, nowNanos + MAX_HOLD_NANOS);
            return List.of();
        }
        asleep.add(entry);
        return List.of(sleep(nowNanos, waiter, ahead));
    }

    /** New calls join at the end, and those that return are near the front, so few entries are counted. */
    private int countSleepersAhead(Entry entry) {
        return asleep.higher(entry) == null
                ? asleep.size()
                : asleep.headSet(entry, false).size();
    }

    void leave(String key) {
        Entry entry = entries.remove(key);
        if (entry != null) {
            asleep.remove(entry);
            held.remove(entry);
            awakeDeadlines.remove(entry);
        }
    }

    /** Ends a permit. One that has settled already, or that a former owner granted, is ignored. */
    void report(long nowNanos, String permitId, boolean isUsed) {
        if (openPermits.remove(permitId) != null && isUsed) {
            windows.values().forEach(window -> window.onCallMade(nowNanos));
        }
    }

    /** Grants no permit for some time. Returns false if the limit is paused for that long already. */
    boolean pause(long nowNanos, long durationNanos) {
        boolean isLonger = nowNanos + durationNanos > Math.max(nowNanos, pausedUntilNanos);
        pausedUntilNanos = Math.max(pausedUntilNanos, nowNanos + durationNanos);
        return isLonger;
    }

    /** Drops the rates that no call has asked for in a long time. One stays for as long as calls wait. */
    void dropObsoleteRates(long nowNanos) {
        for (RateWindow window : windows.values().stream()
                .sorted(Comparator.comparingLong(RateWindow::obsoleteAtNanos))
                .toList()) {
            if (window.obsoleteAtNanos() <= nowNanos && mayDropRate()) {
                windows.remove(window.rate());
            }
        }
    }

    private boolean mayDropRate() {
        return windows.size() > 1 || (entries.isEmpty() && openPermits.isEmpty());
    }

    /** Does everything that is due. */
    List<Output> advance(long nowNanos) {
        List<Output> outputs = new ArrayList<>();
        settleUnreportedPermits(nowNanos);
        expireAwakeCalls(nowNanos, outputs);
        while (!held.isEmpty() && nextPermitNanos(nowNanos) <= nowNanos) {
            grant(nowNanos, held.first(), outputs);
        }
        while (nextWakeNanos(nowNanos) <= nowNanos) {
            Entry entry = asleep.first();
            asleep.remove(entry);
            awakeDeadlines.put(entry, nowNanos + MAX_HOLD_NANOS);
            outputs.add(new Wake(entry.waiter));
        }
        return outputs;
    }

    /** Returns when {@link #advance} or {@link #dropObsoleteRates} has work, or {@code Long.MAX_VALUE} for never. */
    long nextDueNanos(long nowNanos) {
        long dueNanos = Math.min(nextWakeNanos(nowNanos), held.isEmpty() ? Long.MAX_VALUE : nextPermitNanos(nowNanos));
        if (!awakeDeadlines.isEmpty()) {
            dueNanos = Math.min(dueNanos, awakeDeadlines.values().iterator().next());
        }
        if (!openPermits.isEmpty()) {
            dueNanos = Math.min(dueNanos, openPermits.values().iterator().next() + settleNanos());
        }
        for (RateWindow window : windows.values()) {
            dueNanos = mayDropRate() ? Math.min(dueNanos, window.obsoleteAtNanos()) : dueNanos;
        }
        return dueNanos;
    }

    /** A permit whose report is lost may have been used at its last moment. */
    private void settleUnreportedPermits(long nowNanos) {
        for (Iterator<Long> grants = openPermits.values().iterator();
                grants.hasNext() && grants.next() + settleNanos() <= nowNanos; ) {
            grants.remove();
            windows.values().forEach(window -> window.onCallMade(nowNanos));
        }
    }

    private void expireAwakeCalls(long nowNanos, List<Output> outputs) {
        while (!awakeDeadlines.isEmpty() && awakeDeadlines.values().iterator().next() <= nowNanos) {
            Entry entry = awakeDeadlines.keySet().iterator().next();
            awakeDeadlines.remove(entry);
            if (held.remove(entry)) {
                outputs.add(sleep(nowNanos, entry.waiter, awakeDeadlines.size() + countSleepersAhead(entry)));
                asleep.add(entry);
            } else {
                entries.remove(entry.waiter.key());
            }
        }
    }

    private void grant(long nowNanos, Entry entry, List<Output> outputs) {
        long requestNanos = awakeDeadlines.getOrDefault(entry, 0L) - MAX_HOLD_NANOS;
        leave(entry.waiter.key());
        openPermits.remove(entry.permitId); // Keeps the order if a request was delivered twice.
        openPermits.put(entry.permitId, nowNanos);
        windows.values().forEach(window -> window.onGranted(nowNanos));
        outputs.add(new Grant(entry.waiter.key(), nowNanos - requestNanos));
    }

    /** The reminder is a tenth late, because a busy limit grants slightly fewer permits than its rate. */
    private Sleep sleep(long nowNanos, Waiter waiter, int callsAhead) {
        long expectedNanos = turnNanos(nowNanos, callsAhead) - nowNanos;
        return new Sleep(
                waiter.key(), Math.min(expectedNanos + expectedNanos / 10 + REMINDER_SLACK_NANOS, MAX_SLEEP_NANOS));
    }

    private long nextWakeNanos(long nowNanos) {
        return asleep.isEmpty() || awakeDeadlines.size() >= MAX_AWAKE
                ? Long.MAX_VALUE
                : nextWakeNanos(turnNanos(nowNanos, 0), awakeDeadlines.size() * intervalNanos());
    }

    /** While the woken calls fill the lead time, the next wake-up follows a grant or a timeout, and not the clock. */
    private static long nextWakeNanos(long firstTurnNanos, long awakeNanos) {
        return awakeNanos > LEAD_NANOS ? Long.MAX_VALUE : firstTurnNanos + awakeNanos - LEAD_NANOS;
    }

    /** Estimates when a call gets its permit. */
    private long turnNanos(long nowNanos, int callsAhead) {
        long firstNanos = Math.max(Math.max(nowNanos, pausedUntilNanos), highest(RateWindow::nextSlotNanos));
        return firstNanos + (long) Math.min((double) callsAhead * intervalNanos(), (double) MAX_SLEEP_NANOS);
    }

    private long nextPermitNanos(long nowNanos) {
        return Math.max(pausedUntilNanos, highest(window -> window.nextPermitNanos(nowNanos, openPermits.size())));
    }

    private long intervalNanos() {
        return highest(window -> window.rate().intervalNanos());
    }

    private long settleNanos() {
        return highest(window -> window.rate().settleNanos());
    }

    private long highest(ToLongFunction<RateWindow> value) {
        long highest = 0;
        for (RateWindow window : windows.values()) {
            highest = Math.max(highest, value.applyAsLong(window));
        }
        return highest;
    }
}

package dev.muster.workflows.limit;

import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait for one rate limit, in the order of {@link QueueOrder}. Only those that are about to get a permit have a request open.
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
 * asks again by itself if the queue or its wake-up is lost. When calls leave the queue, those whose reminders have
 * become far too late are woken to store earlier ones. A call's place does not depend on when it asks, so one that returns
 * late, or to a new owner, goes ahead of younger calls even if those have been woken already.
 *
 * <p>Every request names the rate that its release declares. Each rate has a {@link RateWindow}, and a permit must
 * satisfy all of them. Times are nanoseconds since the creation of the queue. Not thread safe.
 */
@Pure
final class PermitQueue {
    /** The longest time for which a request is held, and for which a woken call keeps its place. */
    static final long MAX_HOLD_NANOS = Duration.ofSeconds(3).toNanos();

    /** Calls beyond this number get no place, and rely on their reminders. */
    static final int MAX_QUEUED = 100_000;

    static final int MAX_RATES = 8;
    static final long MAX_SLEEP_NANOS = Duration.ofHours(1).toNanos();

    /** How long before its turn a call is woken. It covers the workflow's activation and one write. */
    private static final long LEAD_NANOS = Duration.ofSeconds(1).toNanos();

    /** How long after its expected turn a call asks again if nothing has woken it. */
    private static final long REMINDER_SLACK_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long LONG_SLEEP_NANOS = Duration.ofSeconds(20).toNanos();

    private static final long FOLLOW_UP_NANOS = Duration.ofSeconds(10).toNanos();

    private static final int MAX_AWAKE = 10_000;

    /**
     * The reminders are reviewed whenever departures have shortened the queue by this time. A review covers at most
     * the turns of half an hour, so its cost for each departure is bounded.
     */
    private static final long REVIEW_NANOS = Duration.ofSeconds(10).toNanos();

    /** The time between two checkpoints is the owner's age, within these bounds, so a short-lived owner has some too. */
    private static final long MIN_CHECKPOINT_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long MAX_CHECKPOINT_NANOS = Duration.ofMinutes(10).toNanos();

    private static final Comparator<Entry> BY_PLACE = Comparator.<Entry, QueueOrder.Place>comparing(
                    entry -> entry.place, QueueOrder.Place.ORDER)
            .thenComparingLong(entry -> entry.number);

    private final Map<Rate, RateWindow> windows = new LinkedHashMap<>();
    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<String, Integer> countsByType = new HashMap<>();
    private final Map<Long, Set<Entry>> entriesByRun = new HashMap<>();
    private final QueueOrder order = new QueueOrder();
    private final RankedSet<Entry> places = new RankedSet<>(BY_PLACE);
    private final NavigableSet<Entry> asleep = new TreeSet<>(BY_PLACE);
    private final NavigableSet<Entry> held = new TreeSet<>(BY_PLACE);

    /** When each held or woken call times out, earliest first. */
    private final Map<Entry, Long> awakeDeadlines = new LinkedHashMap<>();

    /** The permits that have not been reported, with the time of their grant, earliest first. */
    private final Map<String, Timed> openPermits = new LinkedHashMap<>();

    /**
     * The calls that have not used their wake-up or their permit, with the time at which they are woken once more, earliest
     * first. Their node may have failed, and their reminders may be far off.
     */
    private final Map<String, Timed> followUps = new LinkedHashMap<>();

    private long pausedUntilNanos;
    private long entryCount;
    private String lastPermitId = "";
    private long nextCheckpointNanos = MIN_CHECKPOINT_NANOS;

    /** How far departures have moved the turns forward since the last review. */
    private long gainedNanos;

    sealed interface Output {}

    /** Answers the open request of a call with a permit. */
    record Grant(String key, long heldNanos) implements Output {}

    /** Answers the open request of a call with the time after which it asks again, unless it is woken. */
    record Sleep(Waiter waiter, long delayNanos) implements Output {}

    record Wake(Waiter waiter) implements Output {}

    private record Timed(Waiter waiter, long nanos) {}

    private static final class Entry {
        private final Waiter waiter;
        private final @Nullable WorkflowOrigin origin;
        private final long number;
        private QueueOrder.Place place;
        private String permitId = "";
        private long reminderNanos;

        private Entry(Waiter waiter, @Nullable WorkflowOrigin origin, long number, QueueOrder.Place place) {
            this.waiter = waiter;
            this.origin = origin;

            this.number = number;
            this.place = place;
        }
    }

    /** Creates the queue of a new owner, given the rates under which former owners may have granted permits. */
    PermitQueue(List<StoredRate> inheritedRates) {
        inheritedRates.forEach(stored -> windows.put(stored.rate(), new RateWindow(stored, 0)));
    }

    /** Returns what a new owner needs. It must be stored before {@link #advance} is called. */
    List<StoredRate> rates() {
        return windows.values().stream().map(RateWindow::toStored).toList();
    }

    int size() {
        return entries.size();
    }

    boolean hasCallsOf(String workflowType) {
        return countsByType.containsKey(workflowType);
    }

    /** Queues a call, or renews its request. The result is empty if the request is held, and otherwise its answer. */
    List<Output> request(long nowNanos, Waiter waiter, @Nullable WorkflowOrigin origin, Rate rate, String permitId) {
        if (!windows.containsKey(rate) && windows.size() >= MAX_RATES) {
            return List.of(new Sleep(waiter, Duration.ofMinutes(1).toNanos()));
        }
        boolean mayFollowCalls = !windows.isEmpty();
        windows.computeIfAbsent(rate, added -> RateWindow.ofNewRate(added, nowNanos, mayFollowCalls))
                .onRequested(nowNanos);
        followUps.remove(waiter.key());
        Entry earlier = entries.get(waiter.key());
        boolean wasAwake = earlier != null && awakeDeadlines.containsKey(earlier);
        remove(waiter.key());
        if (entries.size() >= MAX_QUEUED) {
            return List.of(new Sleep(waiter, reminderDelayNanos(nowNanos, entries.size())));
        }
        Entry entry = earlier == null
                ? new Entry(waiter, origin, entryCount++, order.placeOf(nowNanos, waiter, origin))
                : renew(nowNanos, earlier, waiter, origin);
        if (origin != null) {
            entriesByRun.computeIfAbsent(origin.run(), run -> new HashSet<>(2)).add(entry);
        }
        entries.put(waiter.key(), entry);
        countsByType.merge(waiter.type(), 1, Integer::sum);
        places.add(entry);
        long waitNanos = turnNanos(nowNanos, places.countBefore(entry)) - nowNanos;
        if (held.size() >= MAX_AWAKE || waitNanos > (wasAwake ? MAX_HOLD_NANOS : LEAD_NANOS)) {
            return List.of(sleep(nowNanos, entry));
        }
        entry.permitId = permitId;
        held.add(entry);
        awakeDeadlines.put(entry, nowNanos + MAX_HOLD_NANOS);
        windows.values().forEach(RateWindow::onHeld);
        return List.of();
    }

    /** A call that asks again may name later times, which must not cost it its place. */
    private Entry renew(long nowNanos, Entry earlier, Waiter asking, @Nullable WorkflowOrigin named) {
        Waiter waiter = asking.since(Math.min(asking.sinceMillis(), earlier.waiter.sinceMillis()));
        WorkflowOrigin origin = named == null || earlier.origin == null
                ? named
                : named.since(Math.min(named.sinceMillis(), earlier.origin.sinceMillis()));
        return new Entry(waiter, origin, earlier.number, order.placeOf(nowNanos, waiter, origin));
    }

    /** Removes a call that no longer needs a permit. */
    void leave(long nowNanos, long nowMillis, String key) {
        followUps.remove(key);
        Entry entry = entries.get(key);
        if (entry == null) {
            return;
        }
        remove(key);
        gainedNanos = Math.min(gainedNanos + intervalNanos(), REVIEW_NANOS);
        if (entry.origin != null && order.onLeft(nowNanos, nowMillis, entry.origin)) {
            reorder(nowNanos, entries.values());
        }
    }

    private void reorder(long nowNanos, Collection<Entry> affected) {
        for (Entry entry : affected) {
            places.remove(entry);
            NavigableSet<Entry> group = asleep.remove(entry) ? asleep : held.remove(entry) ? held : null;
            entry.place = order.placeOf(nowNanos, entry.waiter, entry.origin);
            places.add(entry);
            if (group != null) {
                group.add(entry);
            }
        }
    }

    private void remove(String key) {
        Entry entry = entries.remove(key);
        if (entry != null) {
            countsByType.computeIfPresent(entry.waiter.type(), (type, count) -> count == 1 ? null : count - 1);
            places.remove(entry);
            asleep.remove(entry);
            held.remove(entry);
            awakeDeadlines.remove(entry);
            if (entry.origin != null) {
                entriesByRun.computeIfPresent(
                        entry.origin.run(), (run, others) -> others.remove(entry) && others.isEmpty() ? null : others);
            }
        }
    }

    /** Ends a permit. One that has settled already, or that a former owner granted, is ignored. */
    void report(long nowNanos, String permitId, boolean isUsed) {
        Timed permit = openPermits.remove(permitId);
        if (permit == null) {
            return;
        }
        if (isUsed) {
            windows.values().forEach(window -> window.onCallMade(nowNanos));
            return;
        }
        followUp(nowNanos, permit.waiter());
        if (permitId.equals(lastPermitId)) {
            windows.values().forEach(RateWindow::revokeLastGrant);
        }
    }

    private void followUp(long nowNanos, Waiter waiter) {
        if (!entries.containsKey(waiter.key())) {
            followUps.putIfAbsent(waiter.key(), new Timed(waiter, nowNanos + FOLLOW_UP_NANOS));
        }
    }

    /** Grants no permit for some time. Returns false if the limit is paused for that long already. */
    boolean pause(long nowNanos, long durationNanos) {
        boolean isLonger = nowNanos + durationNanos > Math.max(nowNanos, pausedUntilNanos);
        pausedUntilNanos = Math.max(pausedUntilNanos, nowNanos + durationNanos);
        return isLonger;
    }

    /** Ends the pause, and returns whether there was one. */
    boolean resume(long nowNanos) {
        boolean wasPaused = pausedUntilNanos > nowNanos;
        pausedUntilNanos = 0;
        return wasPaused;
    }

    /** Returns the calls that sleep, in their order, or none if all of them would soon ask again by themselves. */
    Stream<Waiter> longSleepers(long nowNanos) {
        return asleep.stream().noneMatch(entry -> entry.reminderNanos - nowNanos > LONG_SLEEP_NANOS)
                ? Stream.empty()
                : asleep.stream().map(entry -> entry.waiter);
    }

    /** Returns the calls that a new owner has to wake, in their order. */
    Stream<Waiter> waiters() {
        return Stream.concat(held.stream(), asleep.stream()).map(entry -> entry.waiter);
    }

    /**
     * Takes a checkpoint if one is due, and drops the rates that no call has asked for in a long time. One stays for as
     * long as calls wait.
     */
    void updateRates(long nowNanos) {
        if (nowNanos >= nextCheckpointNanos) {
            nextCheckpointNanos = nowNanos + Math.min(nowNanos, MAX_CHECKPOINT_NANOS);
            if (held.isEmpty()) {
                windows.values().forEach(window -> window.checkpoint(nowNanos));
            }
        }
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
        while (!followUps.isEmpty() && first(followUps).nanos() <= nowNanos) {
            Waiter waiter = first(followUps).waiter();
            followUps.remove(waiter.key());
            outputs.add(new Wake(waiter));
        }
        while (!held.isEmpty() && nextPermitNanos(nowNanos) <= nowNanos) {
            grant(nowNanos, held.first(), outputs);
        }
        while (nextWakeNanos(nowNanos) <= nowNanos) {
            Entry entry = asleep.first();
            asleep.remove(entry);
            awakeDeadlines.put(entry, nowNanos + MAX_HOLD_NANOS);
            outputs.add(new Wake(entry.waiter));
        }
        if (gainedNanos >= REVIEW_NANOS) {
            gainedNanos = 0;
            reviewReminders(nowNanos, outputs);
        }
        return outputs;
    }

    /** Wakes the calls whose reminders are more than twice as late as they should be. They stay in their places. */
    private void reviewReminders(long nowNanos, List<Output> outputs) {
        int callsAhead = awakeDeadlines.size();
        for (Entry entry : asleep) {
            long delayNanos = reminderDelayNanos(nowNanos, callsAhead++);
            if (2 * delayNanos >= MAX_SLEEP_NANOS) {
                return;
            }
            if (entry.reminderNanos - nowNanos > 2 * delayNanos) {
                entry.reminderNanos = nowNanos + delayNanos;
                outputs.add(new Wake(entry.waiter));
            }
        }
    }

    /** Returns when {@link #advance} or {@link #updateRates} has work, or {@code Long.MAX_VALUE} for never. */
    long nextDueNanos(long nowNanos) {
        long dueNanos = Math.min(nextWakeNanos(nowNanos), held.isEmpty() ? Long.MAX_VALUE : nextPermitNanos(nowNanos));
        if (!awakeDeadlines.isEmpty()) {
            dueNanos = Math.min(dueNanos, awakeDeadlines.values().iterator().next());
        }
        if (!openPermits.isEmpty()) {
            dueNanos = Math.min(dueNanos, first(openPermits).nanos() + settleNanos());
        }
        if (!followUps.isEmpty()) {
            dueNanos = Math.min(dueNanos, first(followUps).nanos());
        }
        for (RateWindow window : windows.values()) {
            dueNanos = mayDropRate() ? Math.min(dueNanos, window.obsoleteAtNanos()) : dueNanos;
        }
        return windows.isEmpty() ? dueNanos : Math.min(dueNanos, nextCheckpointNanos);
    }

    /** A permit whose report is lost may have been used at its last moment. */
    private void settleUnreportedPermits(long nowNanos) {
        while (!openPermits.isEmpty() && first(openPermits).nanos() + settleNanos() <= nowNanos) {
            followUp(nowNanos, first(openPermits).waiter());
            openPermits.remove(openPermits.keySet().iterator().next());
            windows.values().forEach(window -> window.onCallMade(nowNanos));
        }
    }

    private void expireAwakeCalls(long nowNanos, List<Output> outputs) {
        while (!awakeDeadlines.isEmpty() && awakeDeadlines.values().iterator().next() <= nowNanos) {
            Entry entry = awakeDeadlines.keySet().iterator().next();
            awakeDeadlines.remove(entry);
            if (held.remove(entry)) {
                outputs.add(sleep(nowNanos, entry));
            } else {
                remove(entry.waiter.key());
                followUp(nowNanos, entry.waiter);
            }
        }
    }

    private void grant(long nowNanos, Entry entry, List<Output> outputs) {
        long requestNanos = awakeDeadlines.getOrDefault(entry, 0L) - MAX_HOLD_NANOS;
        remove(entry.waiter.key());
        if (entry.origin != null
                && order.onTurn(
                        nowNanos,
                        entry.origin,
                        entries.values().stream().flatMap(other -> Stream.ofNullable(other.origin)))) {
            reorder(nowNanos, entriesByRun.getOrDefault(entry.origin.run(), Set.of()));
        }
        lastPermitId = entry.permitId;
        openPermits.remove(entry.permitId); // Keeps the order if a request was delivered twice.
        openPermits.put(entry.permitId, new Timed(entry.waiter, nowNanos));
        windows.values().forEach(window -> window.onGranted(nowNanos));
        outputs.add(new Grant(entry.waiter.key(), nowNanos - requestNanos));
    }

    private Sleep sleep(long nowNanos, Entry entry) {
        long delayNanos = reminderDelayNanos(nowNanos, places.countBefore(entry));
        entry.reminderNanos = nowNanos + delayNanos;
        asleep.add(entry);
        return new Sleep(entry.waiter, delayNanos);
    }

    /** The reminder is a tenth late, because a busy limit grants slightly fewer permits than its rate. */
    private long reminderDelayNanos(long nowNanos, int callsAhead) {
        long expectedNanos = turnNanos(nowNanos, callsAhead) - nowNanos;
        return Math.min(expectedNanos + expectedNanos / 10 + REMINDER_SLACK_NANOS, MAX_SLEEP_NANOS);
    }

    private long nextWakeNanos(long nowNanos) {
        return asleep.isEmpty() || awakeDeadlines.size() >= MAX_AWAKE
                ? Long.MAX_VALUE
                : nextWakeNanos(turnNanos(nowNanos, 0), places.countBefore(asleep.first()) * intervalNanos());
    }

    /** While the calls ahead fill the lead time, the next wake-up follows a grant or a timeout, and not the clock. */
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

    private static Timed first(Map<String, Timed> calls) {
        return calls.values().iterator().next();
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

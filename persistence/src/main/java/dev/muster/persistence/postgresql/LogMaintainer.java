package dev.muster.persistence.postgresql;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.store.ClosePolling;
import dev.muster.persistence.store.CommitNotices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the event log up to date, and wakes this node's readers when it has grown. Thread safe.
 *
 * <p>A committed event gets its position only when some node polls. A node polls with one statement for all of its
 * readers: soon after its own commits to a type that they wait for, every 100 ms while readers wait and other nodes
 * store events (see {@link CommitNotices}), and otherwise once a second. Each poll also checks that the server has not
 * lost this node's writes. LISTEN is not used, because notifying commits take turns on one lock, and because it fails
 * behind a pooler.
 */
final class LogMaintainer {
    private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(10);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(1);

    /** After this time a reader is woken anyway, so that canceled streams are dropped and failures reach the others. */
    static final Duration MAX_WAIT = Duration.ofSeconds(5);

    /** How many log entries each deleted event pays to have visited. About the inverse is the share of dead entries. */
    private static final int SWEPT_ENTRIES_PER_DELETION = 4;

    private static final int ENTRIES_PER_SWEEP = 2000;

    /** Turns an entity type into the key of its states. No type contains it. */
    private static final String STATES_SUFFIX = "|";

    /** {@link PostgresqlWitness} recognizes earlier releases by their {@code SELECT *}. */
    private static final String ADVANCE = "SELECT has_backlog, last_positions FROM muster.advance_log(?, ?, ?)";

    /** A second statement sees the rows that the first one has numbered. The position of an unlogged type is 0. */
    private static final String READ_STATE_POSITIONS = """
            ; /* Muster store muster */ SELECT false, ARRAY(
                SELECT coalesce((
                    SELECT (SELECT l.position FROM muster.state_log l WHERE l.type >= t.type AND l.type <= t.type
                            ORDER BY l.type DESC, l.position DESC LIMIT 1)
                    FROM muster.logged_state_type t WHERE t.type = muster.type_of(u.key)), 0)
                FROM unnest(?::bytea[]) WITH ORDINALITY u(key, item) ORDER BY u.item)""";

    private record Waiter(String entityType, long position, long sinceNanos, CompletableFuture<Long> wakeup) {}

    /** The result of a poll, with the last position of each type that was asked for. */
    record Progress(boolean hasBacklog, Map<String, Long> lastPositions) {}

    private final Database database;
    private final CommitNotices notices;
    private final LogStallDetector stalls;
    private final ClosePolling closePolling = new ClosePolling(System::nanoTime);

    @GuardedBy("this")
    private final List<Waiter> waiters = new ArrayList<>();

    /** The logs that may have grown since their last poll. A reader that waits for one makes the next poll urgent. */
    private final Set<String> grownLogs = ConcurrentHashMap.newKeySet();

    private final AtomicLong sweepCredit = new AtomicLong();
    private final AtomicBoolean isSweeping = new AtomicBoolean();
    private Map<String, Long> lastPositions = Map.of();

    @GuardedBy("this")
    private boolean isPolling;

    private long lastPollNanos = System.nanoTime();

    /** When the next poll is due, or null if none is scheduled. Timers that were set for another time do nothing. */
    @GuardedBy("this")
    private @Nullable Long nextPollNanos;

    LogMaintainer(Database database, CommitNotices notices) {
        this.database = database;
        this.notices = notices;
        this.stalls = new LogStallDetector(database);
    }

    synchronized void start() {
        schedulePoll();
        stalls.start();
        notices.addListener(this::schedulePoll);
    }

    LogStallDetector stalls() {
        return stalls;
    }

    /**
     * Completes with the last position of a type, or 0 if that is unknown, when the log may have events beyond a
     * position. It always waits for a poll, so that readers which arrive one after the other can share a query.
     */
    synchronized CompletableFuture<Long> whenBeyond(String entityType, long position) {
        if (lastPositions.getOrDefault(entityType, Long.MAX_VALUE) > position) {
            grownLogs.add(entityType);
        }
        Waiter waiter = new Waiter(entityType, position, System.nanoTime(), new CompletableFuture<>());
        waiters.add(waiter);
        schedulePoll();
        return waiter.wakeup();
    }

    /** Like {@link #whenBeyond}, for the changes of a type's states. */
    CompletableFuture<Long> whenStatesBeyond(String entityType, long position) {
        return whenBeyond(entityType + STATES_SUFFIX, position);
    }

    /** Polls more often for other nodes' commits, because a reader that needs low latency has found changes. */
    void pollClosely() {
        closePolling.extend();
        schedulePoll();
    }

    void onEventsCommitted(String entityType) {
        onCommitted(entityType);
    }

    void onStateCommitted(String entityType) {
        onCommitted(entityType + STATES_SUFFIX);
    }

    private void onCommitted(String log) {
        notices.notifyPeers();
        if (!grownLogs.contains(log)) {
            grownLogs.add(log);
            schedulePoll();
        }
    }

    void onEventsDeleted(int count) {
        sweepCredit.addAndGet((long) count * SWEPT_ENTRIES_PER_DELETION);
        sweepIfDue();
    }

    /** Numbers the committed events and state changes now. Takes entity types, and the keys of their states. */
    CompletableFuture<Progress> advance(List<String> logs) {
        List<String> eventLogs =
                logs.stream().filter(log -> !log.endsWith(STATES_SUFFIX)).toList();
        List<String> stateLogs =
                logs.stream().filter(log -> log.endsWith(STATES_SUFFIX)).toList();
        return database.control().run(session -> {
            List<Object> arguments = session.withAcknowledgedWrites((Object) encode(eventLogs));
            if (!stateLogs.isEmpty()) {
                arguments.add(encode(stateLogs));
            }
            Map<String, Long> positions = new HashMap<>();
            Iterator<String> keys =
                    Stream.concat(eventLogs.stream(), stateLogs.stream()).iterator();
            List<Boolean> backlogs =
                    session.list(stateLogs.isEmpty() ? ADVANCE : ADVANCE + READ_STATE_POSITIONS, arguments, row -> {
                        for (Long position : (Long[]) row.getArray(2).getArray()) {
                            positions.put(keys.next(), position);
                        }
                        return row.getBoolean(1);
                    });
            return new Progress(backlogs.get(0), positions);
        });
    }

    private static byte[][] encode(List<String> logs) {
        return logs.stream().map(RowFormat::encodeId).toArray(byte[][]::new);
    }

    private synchronized void schedulePoll() {
        boolean isUrgent = waiters.stream().anyMatch(waiter -> grownLogs.contains(waiter.entityType()));
        Duration regular = notices.isQuiet() ? IDLE_POLL_INTERVAL : closePolling.shorten(notices.pollInterval());
        Duration whileWaiting = isUrgent ? MIN_POLL_INTERVAL : regular;
        schedulePollAfter(waiters.isEmpty() ? IDLE_POLL_INTERVAL : whileWaiting);
    }

    @GuardedBy("this")
    private void schedulePollAfter(Duration interval) {
        long dueNanos = lastPollNanos + interval.toNanos();
        if (!isPolling && (nextPollNanos == null || dueNanos - nextPollNanos < 0)) {
            nextPollNanos = dueNanos;
            database.schedule(Duration.ofNanos(dueNanos - System.nanoTime()), () -> poll(dueNanos), () -> {});
        }
    }

    private void poll(long dueNanos) {
        List<String> types;
        List<String> presumedUnchanged = new ArrayList<>();
        synchronized (this) {
            if (nextPollNanos == null || nextPollNanos != dueNanos) {
                return;
            }
            nextPollNanos = null;
            isPolling = true;
            types = waiters.stream().map(Waiter::entityType).distinct().toList();
            for (String type : types) {
                if (!grownLogs.remove(type)) {
                    presumedUnchanged.add(type);
                }
            }
        }
        CompletableFuture<?> unused = advance(types).whenComplete((progress, failure) -> {
            if (progress == null) {
                stalls.onPollFailed(failure);
            } else {
                stalls.onPolled(progress.hasBacklog());
            }
            Map<String, Long> positions = progress == null ? Map.of() : progress.lastPositions();
            onPolled(progress, presumedUnchanged)
                    .forEach(waiter -> waiter.wakeup().complete(positions.getOrDefault(waiter.entityType(), 0L)));
        });
    }

    /** Returns the readers to wake. If a log has grown unexpectedly, another node or process is storing events. */
    private synchronized List<Waiter> onPolled(@Nullable Progress progress, List<String> presumedUnchanged) {
        isPolling = false;
        lastPollNanos = System.nanoTime();
        if (progress == null
                || progress.hasBacklog()
                || presumedUnchanged.stream()
                        .anyMatch(
                                type -> !Objects.equals(progress.lastPositions().get(type), lastPositions.get(type)))) {
            notices.markActive();
        }
        lastPositions = progress == null ? Map.of() : progress.lastPositions();
        Map<Boolean, List<Waiter>> byIsDue = waiters.stream()
                .collect(Collectors.partitioningBy(
                        waiter -> lastPositions.getOrDefault(waiter.entityType(), 0L) > waiter.position()
                                || lastPollNanos - waiter.sinceNanos() >= MAX_WAIT.toNanos()));
        waiters.clear();
        waiters.addAll(byIsDue.getOrDefault(false, List.of()));
        schedulePoll();
        if (progress != null && progress.hasBacklog() && stalls.stalledFor().isZero()) {
            schedulePollAfter(MIN_POLL_INTERVAL);
        }
        return byIsDue.getOrDefault(true, List.of());
    }

    /** Sweeps in proportion to the deletions, so that the cost does not depend on the size of the log. */
    private void sweepIfDue() {
        if (sweepCredit.get() >= ENTRIES_PER_SWEEP && isSweeping.compareAndSet(false, true)) {
            sweepCredit.addAndGet(-ENTRIES_PER_SWEEP);
            CompletableFuture<?> unused = database.cleanup()
                    .run(session -> session.list("SELECT muster.sweep_log(?)", List.of(ENTRIES_PER_SWEEP), row -> true))
                    .whenComplete((swept, failure) -> {
                        isSweeping.set(false);
                        if (failure == null) {
                            sweepIfDue();
                        }
                    });
        }
    }
}

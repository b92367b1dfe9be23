package dev.muster.persistence.postgresql.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.health.StoreFault;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the failures of requests on a working connection are a fault of the store. Thread safe.
 *
 * <p>A fault makes the node unready, so one bad request or one locked row must not cause it. It may also stop all
 * traffic, so it must clear without any. A failure therefore starts a probe, which inserts a row into each table that
 * writes need and rolls back. The store has a fault for as long as the probe fails. After a write has found the disk
 * full, those rows are large enough to need new pages.
 *
 * <p>Some causes spare the probe, such as a dropped function or a disk with room for one more row. An operation that
 * keeps failing for different entities is therefore a fault too, until it succeeds or has not failed for a while. Reads
 * and background tasks belong to no entity, and say nothing about writes.
 *
 * <p>A write may also time out on a locked table that the probe does not touch. That is a fault until the table is
 * unlocked or the operation succeeds.
 */
final class WriteHealth {
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration STREAK_LIFETIME = Duration.ofSeconds(15);
    private static final int MIN_FAILED_SUBJECTS = 3;

    /** A small row would fit into a page that a table already has. */
    private static final int FULL_DISK_PROBE_BYTES = 64 << 10;

    private static final String PROBE = """
            WITH e AS (INSERT INTO muster.entity (id, slice, epoch, owner) VALUES (?, 0, 0, 0) RETURNING key, id, ?::bytea AS body),
                v AS (INSERT INTO muster.event (key, nr, is_event, body) SELECT key, 1, true, body FROM e),
                s AS (INSERT INTO muster.state (id, epoch, owner, body) SELECT id, 0, 0, body FROM e),
                n AS (INSERT INTO muster.snapshot (id, nr, stored_millis, body) SELECT id, 1, 0, body FROM e)
            INSERT INTO muster.pending (type, keys, nrs, slices) SELECT id, ARRAY[key], '{1}', '{0}' FROM e""";

    /** The failures of one operation since its last success. */
    private record Streak(Set<Object> subjects, StoreFault fault, long lastNanos) {
        boolean isOver() {
            return System.nanoTime() - lastNanos > STREAK_LIFETIME.toNanos();
        }

        boolean isFault() {
            return !isOver() && (subjects.size() >= MIN_FAILED_SUBJECTS || fault.kind() == StoreFault.Kind.FULL);
        }
    }

    private final Database database;
    private final Map<Object, Streak> streaks = new ConcurrentHashMap<>();

    /** The locked table on which each lane's last write has timed out. */
    private final Map<Object, String> lockedTables = new ConcurrentHashMap<>();

    private volatile @Nullable StoreFault probeFault;

    /** Whether the disk has been full since the last large probe that succeeded. */
    private volatile boolean mayBeFull;

    /** A locked table is a fault only once a request has failed because of it. */
    private volatile boolean hasTableLockTimeout;

    @GuardedBy("this")
    private boolean isProbing;

    @GuardedBy("this")
    private boolean needsProbe;

    WriteHealth(Database database) {
        this.database = database;
    }

    Optional<StoreFault> fault() {
        return Optional.ofNullable(probeFault)
                .or(() -> streaks.values().stream()
                        .filter(Streak::isFault)
                        .map(Streak::fault)
                        .findFirst());
    }

    void onSucceeded(Request<?, ?> request) {
        streaks.remove(request.lane());
        lockedTables.remove(request.lane());
    }

    void onRejected(Request<?, ?> request, SQLException error) {
        if (SqlErrors.categoryOf(error) == SqlErrors.Category.SERVER) {
            StoreFault fault = SqlErrors.toFault(database.settings(), error);
            if (fault.kind() == StoreFault.Kind.FULL) {
                mayBeFull = true;
            }
            extendStreak(request, fault);
        }
        requestProbe();
    }

    void onTimedOut(Request<?, ?> request, Obstacle obstacle) {
        if (obstacle.kind() == Obstacle.Kind.LOCKED_TABLE) {
            hasTableLockTimeout = true;
            if (request.subject() != null) {
                lockedTables.put(request.lane(), obstacle.table());
            }
            requestProbe();
        } else if (obstacle.kind() == Obstacle.Kind.UNKNOWN_LOCK) {
            extendStreak(request, toFault(StoreFault.Kind.LOCKED, obstacle));
        } else if (obstacle.kind() == Obstacle.Kind.CANCELED) {
            extendStreak(request, toFault(StoreFault.Kind.UNAVAILABLE, obstacle));
        }
    }

    private void extendStreak(Request<?, ?> request, StoreFault fault) {
        streaks.compute(request.lane(), (lane, streak) -> {
            Set<Object> subjects = new HashSet<>(streak == null || streak.isOver() ? Set.of() : streak.subjects());
            if (subjects.size() < MIN_FAILED_SUBJECTS) {
                subjects.add(Objects.requireNonNullElse(request.subject(), lane));
            }
            return new Streak(subjects, fault, System.nanoTime());
        });
    }

    private synchronized void requestProbe() {
        needsProbe = true;
        if (!isProbing) {
            isProbing = true;
            database.schedule(Duration.ZERO, this::probeIfNeeded, () -> {});
        }
    }

    private void probeIfNeeded() {
        synchronized (this) {
            isProbing = needsProbe || probeFault != null;
            needsProbe = false;
            if (!isProbing) {
                return;
            }
        }
        var unused = database.writes()
                .run(this::probe)
                .whenComplete((done, failure) -> database.schedule(PROBE_INTERVAL, this::probeIfNeeded, () -> {}));
    }

    private boolean probe(Session session) throws SQLException {
        PostgresqlSettings settings = database.settings();
        try {
            PostgresqlSchema.requirePrivileges(session.connection(), settings.schema());
            boolean isLarge = mayBeFull;
            byte[] body = new byte[isLarge ? FULL_DISK_PROBE_BYTES : 1];
            ThreadLocalRandom.current().nextBytes(body); // The server would compress zeros.
            session.rehearse(PROBE, List.of(("$probe|" + RandomIds.next()).getBytes(UTF_8), body));
            if (isLarge) {
                mayBeFull = false;
            }
            hasTableLockTimeout = false;
            probeFault = findRemainingLock(session)
                    .map(lock -> toFault(StoreFault.Kind.LOCKED, lock))
                    .orElse(null);
        } catch (SQLException failed) {
            if (!SqlErrors.wasRolledBack(failed) || database.connections().awaitsConfirmation(session, failed)) {
                throw failed;
            }
            if (SqlErrors.categoryOf(failed) != SqlErrors.Category.CONTENTION) {
                probeFault = SqlErrors.toFault(settings, failed);
            } else if (hasTableLockTimeout) {
                probeFault = toFault(StoreFault.Kind.LOCKED, Obstacle.find(session, failed));
            }
        }
        database.onFaultChanged();
        return true;
    }

    private Optional<Obstacle> findRemainingLock(Session session) throws SQLException {
        if (lockedTables.isEmpty()) {
            return Optional.empty();
        }
        List<Obstacle> locks = Obstacle.findLockedTables(session);
        lockedTables.values().retainAll(locks.stream().map(Obstacle::table).toList());
        return locks.stream()
                .filter(lock -> lockedTables.containsValue(lock.table()))
                .findFirst();
    }

    private StoreFault toFault(StoreFault.Kind kind, Obstacle obstacle) {
        return new StoreFault(kind, obstacle.describeTimeout(database.settings()));
    }
}

package dev.muster.sharding.cluster.placement;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides from {@link StoreAccessReport}s which hosts get no shards, and which are <em>evacuated</em> and hand off
 * all shards that need the store (ADR 3). Thread safe.
 *
 * <p>A move discards entities that could still answer reads, so it needs evidence that the target is better off: one
 * host must keep reporting that it has lost the store while another keeps reporting that it reaches it. Silence is no
 * evidence, because the host may not have noticed an outage yet, or may run a version that sends no reports.
 */
@Pure
final class StoreAccessTable {
    /** Exceeds the time by which nodes differ in noticing the end of an outage, about one connection timeout. */
    static final Duration EVACUATION_DELAY = Duration.ofSeconds(20);

    /** How long an evacuated host must be free of faults before it gets shards again. */
    static final Duration RETURN_DELAY = Duration.ofSeconds(30);

    static final Duration REPORT_LIFETIME = Duration.ofSeconds(5);

    /** Begins an entry among the blocked types of a host that is only joining. */
    static final String JOINING_MARK = "joining ";

    private final Map<String, Streak> streaks = new TreeMap<>();
    /** The latest streak without the store of each host that has been evacuated. */
    @GuardedBy("this")
    private final Map<String, Streak> evacuations = new TreeMap<>();

    /** When each host that has not been ready yet has last reported that. */
    @GuardedBy("this")
    private final Map<String, Long> unreadyNanos = new TreeMap<>();

    /** An uninterrupted series of equal reports from one host. */
    private record Streak(List<String> blockedTypes, long firstNanos, long lastNanos) {
        boolean isWithin(Duration age, long nowNanos) {
            return nowNanos - lastNanos < age.toNanos();
        }

        long overlapNanos(Streak other) {
            return Math.min(lastNanos - firstNanos, other.lastNanos - firstNanos)
                    - Math.max(0, other.firstNanos - firstNanos);
        }
    }

    synchronized void onReport(String host, List<String> blockedTypes, long nowNanos) {
        expire(nowNanos);
        unreadyNanos.remove(host);
        Streak previous = streaks.get(host);
        long firstNanos =
                previous != null && previous.blockedTypes.equals(blockedTypes) ? previous.firstNanos : nowNanos;
        Streak streak = new Streak(blockedTypes, firstNanos, nowNanos);
        streaks.put(host, streak);
        if (!blockedTypes.isEmpty()) {
            evacuations.replace(host, streak);
        }
    }

    synchronized void onUnready(String host, long nowNanos) {
        streaks.remove(host);
        unreadyNanos.put(host, nowNanos);
    }

    synchronized void onMemberRemoved(String host) {
        unreadyNanos.remove(host);
        streaks.remove(host);
        evacuations.remove(host);
    }

    /** Returns whether a host has lost the store. One that is only joining does not count. */
    synchronized boolean hasBlockedHost(long nowNanos) {
        expire(nowNanos);
        return streaks.values().stream()
                .anyMatch(streak -> !streak.blockedTypes.isEmpty()
                        && streak.blockedTypes.stream().noneMatch(name -> name.startsWith(JOINING_MARK)));
    }

    /** Returns the hosts that have lost the store, if the type needs it. */
    synchronized List<String> blockedHosts(String typeName, long nowNanos) {
        expire(nowNanos);
        return hostsBlocking(typeName, streaks);
    }

    /** Returns the hosts whose evacuation has begun, and whose {@link #RETURN_DELAY} has not passed. */
    synchronized List<String> evacuatedHosts(String typeName, long nowNanos) {
        expire(nowNanos);
        return hostsBlocking(typeName, evacuations);
    }

    /** Returns the candidates that should get no shards of a type. At least one candidate always remains. */
    synchronized List<String> hostsToAvoid(String typeName, Collection<String> candidates, long nowNanos) {
        List<String> blocked = blockedHosts(typeName, nowNanos);
        List<String> evacuated = evacuatedHosts(typeName, nowNanos);
        List<String> avoided = candidates.stream()
                .filter(host -> blocked.contains(host) || evacuated.contains(host))
                .toList();
        if (avoided.size() == candidates.size()) {
            avoided = candidates.stream().filter(blocked::contains).toList();
        }
        if (avoided.size() == candidates.size()) {
            return List.of();
        }
        List<String> withStore = new ArrayList<>(candidates);
        withStore.removeAll(avoided);
        return unreadyNanos.keySet().containsAll(withStore)
                ? avoided
                : Stream.concat(avoided.stream(), withStore.stream().filter(unreadyNanos::containsKey))
                        .toList();
    }

    /** Returns the candidates that should hand their shards of a type to the other candidates now. */
    synchronized List<String> hostsToEvacuate(String typeName, Collection<String> candidates, long nowNanos) {
        return blockedHosts(typeName, nowNanos).stream()
                .filter(candidates::contains)
                .filter(host -> candidates.stream().anyMatch(peer -> isBetterOff(peer, host)))
                .toList();
    }

    /** Records that a host is being evacuated, and returns false if that was already known. */
    synchronized boolean markEvacuated(String host) {
        Streak streak = streaks.get(host);
        return streak != null && !streak.blockedTypes.isEmpty() && evacuations.put(host, streak) == null;
    }

    private boolean isBetterOff(String peer, String blockedHost) {
        Streak reached = streaks.get(peer);
        Streak lost = streaks.get(blockedHost);
        return reached != null
                && lost != null
                && reached.blockedTypes.isEmpty()
                && reached.overlapNanos(lost) >= EVACUATION_DELAY.toNanos();
    }

    @GuardedBy("this")
    private void expire(long nowNanos) {
        unreadyNanos.values().removeIf(reportNanos -> nowNanos - reportNanos >= REPORT_LIFETIME.toNanos());
        streaks.values().removeIf(streak -> !streak.isWithin(REPORT_LIFETIME, nowNanos));
        evacuations.values().removeIf(streak -> !streak.isWithin(RETURN_DELAY, nowNanos));
    }

    private static List<String> hostsBlocking(String typeName, Map<String, Streak> byHost) {
        return byHost.entrySet().stream()
                .filter(entry -> entry.getValue().blockedTypes.contains(typeName))
                .map(Map.Entry::getKey)
                .toList();
    }
}

package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that a lock has one holder at a time.
 *
 * <p>A grant began no later than the end of its first observation, and ended no earlier than the start of its last one.
 * Two grants overlap if each began before the other ended. Unlike in {@link SingleInstanceChecker}, fencing does not
 * excuse an overlap, because a lock may guard a resource that checks no token.
 */
final class LockOverlapChecker {
    static final String CHECK_NAME = "exclusive locks";

    /** Includes the node, because both sides of a split brain may issue the same token. */
    private record Holder(String node, long token) {}

    private record Grant(Holder holder, long latestStartNanos, long earliestEndNanos) {
        Grant extendTo(Grant later) {
            return new Grant(holder, latestStartNanos, Math.max(earliestEndNanos, later.earliestEndNanos));
        }

        boolean beganBeforeEndOf(Grant other) {
            return latestStartNanos < other.earliestEndNanos;
        }

        @Override
        public String toString() {
            return holder.node() + " with token " + holder.token() + " (" + latestStartNanos + ".." + earliestEndNanos
                    + " ns)";
        }
    }

    private LockOverlapChecker() {}

    static Verdict check(Transcript transcript) {
        Map<String, Map<Holder, Grant>> grantsByLock = new LinkedHashMap<>();
        for (Event.LockHeld held : transcript.observations(Event.LockHeld.class)) {
            Holder holder = new Holder(held.node(), held.token());
            grantsByLock
                    .computeIfAbsent(held.lock(), lock -> new LinkedHashMap<>())
                    .merge(holder, new Grant(holder, held.atNanos(), held.fromNanos()), Grant::extendTo);
        }
        Findings findings = new Findings(CHECK_NAME);
        grantsByLock.forEach((lock, grants) -> checkOverlaps(lock, grants.values(), findings));
        findings.addExamined(grantsByLock.values().stream().mapToInt(Map::size).sum(), "grants");
        return findings.toVerdict();
    }

    private static void checkOverlaps(String lock, Collection<Grant> byStart, Findings findings) {
        List<Grant> active = new ArrayList<>();
        for (Grant next : byStart) {
            active.removeIf(earlier -> !next.beganBeforeEndOf(earlier));
            for (Grant earlier : active) {
                if (earlier.beganBeforeEndOf(next)) {
                    findings.addViolation("overlapping holders of lock " + lock + ": " + earlier + " and " + next);
                }
            }
            active.add(next);
        }
    }
}

package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that at most one incarnation of an entity is active, or that the side effects of older incarnations are
 * rejected.
 *
 * <p>The intervals from activation to deactivation, or to the end of the node, must not overlap. Two overlapping
 * incarnations with different epochs are assumed to be fenced, and the check then verifies the fence: no side effect
 * that an incarnation began after a newer one was activated may be accepted (Kleppmann, "How to do distributed
 * locking", 2016; Jepsen's analysis of etcd 3.4.3 shows why a lock alone is not enough). A side effect that began
 * before the activation and was acknowledged after it proves nothing, because the store may have applied it earlier.
 */
final class SingleInstanceChecker {
    private static final String CHECK_NAME = "single instance";

    /** The time during which one incarnation was active. */
    private record ActiveInterval(Event.Activated start, long endNanos) {
        boolean isActiveAt(long nanos) {
            return endNanos > nanos;
        }

        /** Returns whether both incarnations have epochs and the epochs differ. */
        boolean isFencedFrom(ActiveInterval other) {
            Long epoch = start.epoch();
            Long otherEpoch = other.start.epoch();
            return epoch != null && otherEpoch != null && !epoch.equals(otherEpoch);
        }

        boolean isNewerThan(ActiveInterval other) {
            Long epoch = start.epoch();
            Long otherEpoch = other.start.epoch();
            return (epoch != null && otherEpoch != null) ? epoch > otherEpoch : start.atNanos() > other.start.atNanos();
        }

        @Override
        public String toString() {
            return "incarnation " + start.incarnation() + " on " + start.node()
                    + (start.epoch() == null ? "" : " with epoch " + start.epoch()) + " (live " + start.atNanos() + ".."
                    + (endNanos == RecordedCall.NEVER ? "?" : Long.toString(endNanos)) + " ns)";
        }
    }

    private final Findings findings = new Findings(CHECK_NAME);
    private final Map<String, Map<String, ActiveInterval>> intervalsByEntity = new LinkedHashMap<>();

    private SingleInstanceChecker() {}

    static Verdict check(Transcript transcript) {
        SingleInstanceChecker checker = new SingleInstanceChecker();
        checker.collectIntervals(transcript);
        checker.intervalsByEntity.forEach(
                (entity, intervals) -> checker.checkOverlaps(entity, List.copyOf(intervals.values())));
        transcript.observations(Event.Effect.class).forEach(checker::checkStaleEffect);
        checker.findings.addExamined(checker.intervalsByEntity.size(), "entities");
        return checker.findings.toVerdict();
    }

    private void collectIntervals(Transcript transcript) {
        Map<String, TreeMap<Long, Event.NodeEnded>> ends = new LinkedHashMap<>();
        for (Event.NodeEnded end : transcript.observations(Event.NodeEnded.class)) {
            ends.computeIfAbsent(end.node(), node -> new TreeMap<>()).put(end.atNanos(), end);
        }
        for (Event.Activated start : transcript.observations(Event.Activated.class)) {
            Map.Entry<Long, Event.NodeEnded> end =
                    ends.getOrDefault(start.node(), new TreeMap<>()).ceilingEntry(start.atNanos());
            ActiveInterval interval = new ActiveInterval(start, end == null ? RecordedCall.NEVER : end.getKey());
            Map<String, ActiveInterval> intervals =
                    intervalsByEntity.computeIfAbsent(start.entity(), entity -> new LinkedHashMap<>());
            if (intervals.putIfAbsent(start.incarnation(), interval) != null) {
                findings.markInconclusive("entity " + start.entity() + " has more than one activation called "
                        + start.incarnation() + ": each must have a name of its own");
            }
        }
        transcript.observations(Event.Deactivated.class).forEach(this::applyDeactivation);
    }

    private void applyDeactivation(Event.Deactivated end) {
        ActiveInterval interval = findInterval(end.entity(), end.incarnation());
        if (interval != null && end.atNanos() < interval.endNanos()) {
            intervalsByEntity
                    .getOrDefault(end.entity(), new LinkedHashMap<>())
                    .put(end.incarnation(), new ActiveInterval(interval.start(), end.atNanos()));
        }
    }

    private void checkOverlaps(String entity, List<ActiveInterval> byStart) {
        List<ActiveInterval> active = new ArrayList<>();
        for (ActiveInterval next : byStart) {
            active.removeIf(earlier -> !earlier.isActiveAt(next.start().atNanos()));
            for (ActiveInterval earlier : active) {
                if (!earlier.isFencedFrom(next)) {
                    findings.addViolation("entity " + entity + ": " + earlier + " and " + next
                            + " overlap, and no epoch fences them");
                }
            }
            active.add(next);
        }
    }

    private void checkStaleEffect(Event.Effect effect) {
        ActiveInterval author = findInterval(effect.entity(), effect.incarnation());
        if (author == null || effect.acceptance() == Acceptance.REJECTED) {
            return;
        }
        for (ActiveInterval other :
                intervalsByEntity.getOrDefault(effect.entity(), Map.of()).values()) {
            if (other.start().atNanos() < effect.fromNanos() && other.isNewerThan(author)) {
                findings.addViolation("entity " + effect.entity() + ": an effect of " + author + " from "
                        + effect.fromNanos() + ".." + effect.atNanos() + " ns was accepted after " + other
                        + " had been activated");
                return;
            }
        }
    }

    private @Nullable ActiveInterval findInterval(String entity, String incarnation) {
        ActiveInterval interval =
                intervalsByEntity.getOrDefault(entity, Map.of()).get(incarnation);
        if (interval == null) {
            findings.markInconclusive("entity " + entity + " has no activation called " + incarnation);
        }
        return interval;
    }
}

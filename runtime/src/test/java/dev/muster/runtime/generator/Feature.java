package dev.muster.runtime.generator;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Something that a seed can enable. Leaving features out lets the remaining ones interact more often. */
public enum Feature {
    EVENT_SOURCED(0.7),
    DURABLE(0.5),
    REMEMBERED(0.25),
    SMALL_CAPACITY(0.3),
    SHORT_IDLE_TIME(0.4),
    /** Sets a small limit. The kit has no router that holds messages, so the limit is never reached. */
    FEW_HELD_MESSAGES(0.15),
    SHORT_REPLY_RETENTION(0.4),
    FREQUENT_SNAPSHOTS(0.6),
    FEW_KEPT_EVENTS(0.35),
    OTHER_RESTART_BACKOFF(0.3),
    ONCE(0.6),
    TELLS(0.5),
    OUTBOX(0.7),
    RESPONSE_HANDLERS(0.6),
    FULL_OUTBOX(0.07),
    FULL_INBOX(0.05),
    REJECTIONS(0.5),
    DEFERRED_REPLIES(0.25),
    TIMERS(0.3),
    PIPES(0.3),
    THEN_RUN(0.4),
    FAILING_CODE(0.5),
    /** User code that throws on every attempt, until the workload repairs it. */
    BROKEN_CODE(0.3),
    FAILING_RECOVERY(0.15),
    /** User code throws an {@link Error} instead of an exception. */
    ERRORS(0.2),
    ERASURE(0.55),
    REMINDERS(0.5),
    REPEATING_REMINDERS(0.2),
    WORKFLOWS(0.4),
    WORKFLOW_RETENTION(0.4),
    WORKFLOW_OPERATOR(0.5),
    /** The next release lacks a step, which the repair restores. */
    REMOVED_STEP(0.4),
    CONSUMERS(0.15),
    RELEASES(0.3),
    RESTARTS(0.25),
    INJECTED_FAULTS(0.7),
    /** Handlers block for longer than a caller or a sender waits before it resends. */
    SLOW_HANDLERS(0.2),
    /** Entities update their state in place. */
    MUTABLE_STATE(0.4),
    ACTIVATION_PIPES(0.2),
    /** An operator retries and discards overdue messages and reminders. */
    MESSAGE_OPERATOR(0.3),
    /** Both entity types use group commit, and the workload includes bursts of requests to one entity. */
    GROUP_COMMIT(0.3);

    private final double probability;

    Feature(double probability) {
        this.probability = probability;
    }

    /** Returns whether nothing can fail or be blocked for long, so that even tells, timers and pipes must arrive. */
    static boolean areLossless(Set<Feature> features) {
        return Collections.disjoint(
                features,
                List.of(INJECTED_FAULTS, RESTARTS, RELEASES, FAILING_CODE, BROKEN_CODE, FAILING_RECOVERY, FULL_OUTBOX));
    }

    /** Draws {@link #GROUP_COMMIT} from a source of its own, so that it does not shift the seed's other numbers. */
    static Set<Feature> select(RandomGenerator random, RandomGenerator groupCommitRandom) {
        Set<Feature> features = EnumSet.noneOf(Feature.class);
        for (Feature feature : values()) {
            if ((feature == GROUP_COMMIT ? groupCommitRandom : random).nextDouble() < feature.probability) {
                features.add(feature);
            }
        }
        if (!features.contains(DURABLE)) {
            features.add(EVENT_SOURCED);
        }
        return features;
    }
}

package dev.muster.samples.demo;

import java.util.List;
import java.util.Optional;

/**
 * The range of values that a counter may have after a node has failed.
 *
 * <p>An acknowledged visit is in the journal and must never be lost, whichever node acknowledged it. A click on the
 * replicated counter is acknowledged by one node alone, so the clicks that a failed node had not yet replicated may be
 * lost. An unacknowledged request may or may not have been counted, and no request counts twice.
 *
 * @param min the lowest correct value
 * @param max the highest correct value
 */
record ExpectedRange(long min, long max) {
    ExpectedRange {
        if (min > max) {
            throw new IllegalArgumentException("min must not exceed max, were " + min + " and " + max);
        }
    }

    /**
     * Returns the range for the entity counter.
     *
     * @param initialCount the value before the first visit
     * @param senders the results of all clients, including those of the failed node
     */
    static ExpectedRange forVisits(long initialCount, List<ClickCounts> senders) {
        ClickCounts total = ClickCounts.sum(senders);
        long min = initialCount + total.acknowledged();
        return new ExpectedRange(min, min + total.inDoubt());
    }

    /**
     * Returns the range for the replicated counter.
     *
     * @param initialCount the value before the first click
     * @param safe the clicks sent to surviving nodes, and those that were replicated before the failure
     * @param atRisk the remaining clicks sent to the failed node, which may be lost
     */
    static ExpectedRange forClicks(long initialCount, List<ClickCounts> safe, ClickCounts atRisk) {
        ClickCounts safeTotal = ClickCounts.sum(safe);
        long min = initialCount + safeTotal.acknowledged();
        return new ExpectedRange(min, min + safeTotal.inDoubt() + atRisk.acknowledged() + atRisk.inDoubt());
    }

    /** Describes how {@code count} falls outside the range, or returns empty if it is within it. */
    Optional<String> findViolation(long count) {
        if (count < min) {
            return Optional.of((min - count) + " lost: counted " + count + " but expected at least " + min);
        }
        if (count > max) {
            return Optional.of((count - max) + " too many: counted " + count + " but only " + max + " were sent");
        }
        return Optional.empty();
    }
}

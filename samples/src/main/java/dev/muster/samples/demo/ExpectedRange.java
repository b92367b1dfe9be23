package dev.muster.samples.demo;

import java.util.List;
import java.util.Optional;

/**
 * Which counts are right after a node was killed: the rules of the demo.
 *
 * <p>An acknowledged visit is in the journal and may never be lost, whoever acknowledged it. A click on the replicated
 * counter is acknowledged by one node alone, so what the killed node had not yet told the others may be lost with it.
 * A click without an answer may count or not, and a click counts once.
 *
 * @param min the least right count
 * @param max the greatest right count
 */
record ExpectedRange(long min, long max) {
    ExpectedRange {
        if (min > max) {
            throw new IllegalArgumentException("min must not exceed max, were " + min + " and " + max);
        }
    }

    /**
     * The entity counter.
     *
     * @param initialCount the count before the first click
     * @param senders everyone who clicked, the killed node's clients included
     */
    static ExpectedRange forVisits(long initialCount, List<ClickCounts> senders) {
        ClickCounts total = ClickCounts.sum(senders);
        long min = initialCount + total.acknowledged();
        return new ExpectedRange(min, min + total.inDoubt());
    }

    /**
     * The replicated counter.
     *
     * @param initialCount the count before the first click
     * @param safe clicks sent to nodes that still live, and those that the others had seen before the kill
     * @param atRisk the other clicks sent to the killed node
     */
    static ExpectedRange forClicks(long initialCount, List<ClickCounts> safe, ClickCounts atRisk) {
        ClickCounts safeTotal = ClickCounts.sum(safe);
        long min = initialCount + safeTotal.acknowledged();
        return new ExpectedRange(min, min + safeTotal.inDoubt() + atRisk.acknowledged() + atRisk.inDoubt());
    }

    /** What is wrong with {@code count}, or nothing. */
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

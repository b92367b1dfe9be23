package dev.muster.samples.demo;

import java.util.List;

/**
 * The results of one client's click requests.
 *
 * @param acknowledged the number of clicks that were acknowledged
 * @param inDoubt the number of clicks that were sent but not acknowledged, and so may or may not have been counted
 */
record ClickCounts(long acknowledged, long inDoubt) {
    static final ClickCounts NONE = new ClickCounts(0, 0);

    ClickCounts {
        if (acknowledged < 0 || inDoubt < 0) {
            throw new IllegalArgumentException("counts must not be negative, were " + acknowledged + " and " + inDoubt);
        }
    }

    ClickCounts plus(ClickCounts other) {
        return new ClickCounts(acknowledged + other.acknowledged, inDoubt + other.inDoubt);
    }

    static ClickCounts sum(List<ClickCounts> counts) {
        return counts.stream().reduce(NONE, ClickCounts::plus);
    }
}

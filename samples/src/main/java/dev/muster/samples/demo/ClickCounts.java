package dev.muster.samples.demo;

import java.util.List;

/**
 * How the clicks of one sender were answered.
 *
 * @param acknowledged clicks whose answer said that they count
 * @param inDoubt clicks that were sent and not answered so: they may count or not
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

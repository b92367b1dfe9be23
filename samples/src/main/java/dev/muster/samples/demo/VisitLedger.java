package dev.muster.samples.demo;

import java.util.BitSet;

/**
 * Checks the visits counter from outside the cluster. Each click is acknowledged with the total that it produced, so a
 * counter that has lost a click returns the same total for a later one. Thread safe.
 */
final class VisitLedger {
    private final BitSet totals = new BitSet();
    private long sent;
    private long acknowledged;

    /** Counts of clicks, which the page receives as JSON. A click that is repeated counts as sent once. */
    record Tally(long sent, long acknowledged, long lost) {}

    synchronized void recordSent() {
        sent++;
    }

    synchronized void recordAcknowledged(long total) {
        acknowledged++;
        totals.set(Math.floorMod(total, Integer.MAX_VALUE));
    }

    synchronized Tally tally() {
        return new Tally(sent, acknowledged, acknowledged - totals.cardinality());
    }
}

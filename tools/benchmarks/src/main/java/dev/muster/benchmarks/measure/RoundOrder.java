package dev.muster.benchmarks.measure;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Determines the order in which subjects are measured. Rounds alternate between forward and reverse order (ABBA), and
 * each pair of rounds is rotated by one position. A drift in machine speed thus affects all subjects equally, and no
 * subject is always first.
 */
public final class RoundOrder {
    private RoundOrder() {}

    /** Returns the subjects in the order for the given zero-based round. */
    public static <T> List<T> forRound(List<T> subjects, int round) {
        List<T> order = new ArrayList<>(subjects);
        Collections.rotate(order, -(round / 2));
        if (round % 2 == 1) {
            Collections.reverse(order);
        }
        return order;
    }
}

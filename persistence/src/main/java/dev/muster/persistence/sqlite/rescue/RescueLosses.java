package dev.muster.persistence.sqlite.rescue;

import java.util.ArrayList;
import java.util.List;

/**
 * A human-readable list of the data that could not be rescued. It lists the first 100 items and counts the rest. Not
 * thread safe.
 */
final class RescueLosses {
    private static final int MAX_LISTED = 100;

    private final List<String> listed = new ArrayList<>();
    private long count;

    void add(String loss) {
        count++;
        if (listed.size() < MAX_LISTED) {
            listed.add(loss);
        }
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Returns one loss per line. */
    @Override
    public String toString() {
        String rest = count > listed.size() ? "\n  and " + (count - listed.size()) + " more" : "";
        return "  " + String.join("\n  ", listed) + rest;
    }
}

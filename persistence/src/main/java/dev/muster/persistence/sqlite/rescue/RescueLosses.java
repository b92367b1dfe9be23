package dev.muster.persistence.sqlite.rescue;

import java.util.ArrayList;
import java.util.List;

/** What could not be rescued, for people. Names the first 100 and counts the rest. Not thread safe. */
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

    /** One a line. */
    @Override
    public String toString() {
        String rest = count > listed.size() ? "\n  and " + (count - listed.size()) + " more" : "";
        return "  " + String.join("\n  ", listed) + rest;
    }
}

package dev.muster.benchmarks.failover;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** What happens to a node. */
enum FailoverFault {
    /** Its process is killed. */
    KILL,
    /** The same to the oldest node, which also says where shards live. */
    KILL_OLDEST,
    /** It stands still. */
    PAUSE,
    /** Nobody hears it, and it hears nobody. */
    CUT;

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static FailoverFault fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    static List<String> labels() {
        return Arrays.stream(values()).map(FailoverFault::label).toList();
    }
}

package dev.muster.benchmarks.failover;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The faults that the {@code failover} case injects into a node. */
enum FailoverFault {
    /** Kills the process. */
    KILL,
    /** Kills the oldest node, which runs the shard coordinator. */
    KILL_OLDEST,
    /** Kills the process and then drops all packets to it, as when a container takes its address with it. */
    VANISH,
    /** Suspends the process with SIGSTOP. */
    PAUSE,
    /** Drops all packets to and from the node. */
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

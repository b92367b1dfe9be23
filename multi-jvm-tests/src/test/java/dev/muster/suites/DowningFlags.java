package dev.muster.suites;

/** JVM flags that delay the downing of unreachable nodes. */
final class DowningFlags {
    /** Delays downing for longer than a test keeps a node unreachable. */
    static final String LATE = "-Dmuster.downing.local.stable-after=120s";

    /** Likewise keeps a partitioned node from downing itself. */
    static final String PATIENT = "-Dmuster.downing.local.give-up-after=120s";

    private DowningFlags() {}
}

package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.SubjectKind;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The systems that the {@code failover} case compares. */
enum FailoverSubject {
    /** Muster with its defaults. */
    MUSTER(SubjectKind.MUSTER),
    /** Muster as on separate hosts: with the {@code lan} profile, and no file lock that could prove an exit. */
    HOSTS(SubjectKind.MUSTER),
    /** Pekko with its defaults. */
    PEKKO(SubjectKind.TYPED),
    /**
     * Pekko with the shortest {@code stable-after} that its documentation recommends, which applies to clusters of up
     * to five nodes.
     */
    TUNED(SubjectKind.TYPED);

    private final SubjectKind kind;

    FailoverSubject(SubjectKind kind) {
        this.kind = kind;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    static FailoverSubject fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    static List<String> labels() {
        return Arrays.stream(values()).map(FailoverSubject::label).toList();
    }

    SubjectKind kind() {
        return kind;
    }

    List<String> jvmFlags() {
        return switch (this) {
            case HOSTS -> List.of("-Dmuster.profile=lan", "-Dmuster.downing.lock-directory=/dev/null");
            case TUNED -> List.of("-Dpekko.cluster.split-brain-resolver.stable-after=7s");
            case MUSTER, PEKKO -> List.of();
        };
    }
}

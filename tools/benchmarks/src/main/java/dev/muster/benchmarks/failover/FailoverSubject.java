package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.SubjectKind;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Who is compared. */
enum FailoverSubject {
    /** Muster with its defaults. */
    MUSTER(SubjectKind.MUSTER),
    /** Pekko with its defaults. */
    PEKKO(SubjectKind.TYPED),
    /** Pekko with the least wait that its documentation recommends, which is for up to five nodes. */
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

    /** What its JVMs are told. */
    List<String> jvmFlags() {
        return this == TUNED ? List.of("-Dpekko.cluster.split-brain-resolver.stable-after=7s") : List.of();
    }
}

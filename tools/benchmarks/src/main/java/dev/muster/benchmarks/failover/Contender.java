package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.Kind;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Who is compared. */
enum Contender {
    /** Muster with its defaults. */
    MUSTER(Kind.MUSTER),
    /** Pekko with its defaults. */
    PEKKO(Kind.TYPED),
    /** Pekko with the least wait that its documentation recommends, which is for up to five nodes. */
    TUNED(Kind.TYPED);

    private final Kind kind;

    Contender(Kind kind) {
        this.kind = kind;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Contender labelled(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    static List<String> labels() {
        return Arrays.stream(values()).map(Contender::label).toList();
    }

    Kind kind() {
        return kind;
    }

    /** What its JVMs are told. */
    List<String> flags() {
        return this == TUNED ? List.of("-Dpekko.cluster.split-brain-resolver.stable-after=7s") : List.of();
    }
}

package dev.muster.benchmarks.load;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The messaging implementations that the benchmarks compare. */
public enum SubjectKind {
    /** Muster's {@code EntityRef}. */
    MUSTER,
    /** Pekko's typed {@code EntityRef}. */
    TYPED,
    /** Pekko's classic shard region, which is often faster than the typed API. */
    CLASSIC,
    /** Plain actors on the sending node, without the overhead of sharding. */
    BARE;

    /** Returns the name used in result tables and on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static SubjectKind fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    /** Returns the labels of the kinds that can reach entities on other nodes. */
    public static List<String> clusteredLabels() {
        return List.of(MUSTER.label(), TYPED.label(), CLASSIC.label());
    }

    public static List<String> allLabels() {
        return Arrays.stream(values()).map(SubjectKind::label).toList();
    }

    /** Starts a node of this kind and waits until it is Up. */
    public SubjectNode startNode(BenchNodeConfig nodeConfig, MessageSink sink) {
        return switch (this) {
            case MUSTER -> MusterSubject.start(nodeConfig, sink);
            case TYPED -> TypedSubject.start(nodeConfig, sink);
            case CLASSIC -> ClassicSubject.start(nodeConfig, sink);
            case BARE -> PlainActorSubject.start(nodeConfig, sink);
        };
    }
}

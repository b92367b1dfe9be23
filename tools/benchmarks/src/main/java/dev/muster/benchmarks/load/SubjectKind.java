package dev.muster.benchmarks.load;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The subjects there are. */
public enum SubjectKind {
    /** Muster's {@code EntityRef}. */
    MUSTER,
    /** Pekko's typed {@code EntityRef}. */
    TYPED,
    /** Pekko's classic shard region, which is faster. */
    CLASSIC,
    /** Plain actors on the same node and their {@code ActorRef}s: what no sharding can beat. */
    BARE;

    /** The name in tables and on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The kind with that label. */
    public static SubjectKind fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    /** The labels of those that reach entities anywhere in a cluster. */
    public static List<String> clusteredLabels() {
        return List.of(MUSTER.label(), TYPED.label(), CLASSIC.label());
    }

    /** All labels. */
    public static List<String> allLabels() {
        return Arrays.stream(values()).map(SubjectKind::label).toList();
    }

    /** Starts a node of this kind and returns when it is up. */
    public SubjectNode startNode(BenchNodeConfig nodeConfig, MessageSink sink) {
        return switch (this) {
            case MUSTER -> MusterSubject.start(nodeConfig, sink);
            case TYPED -> TypedSubject.start(nodeConfig, sink);
            case CLASSIC -> ClassicSubject.start(nodeConfig, sink);
            case BARE -> BareSubject.start(nodeConfig, sink);
        };
    }
}

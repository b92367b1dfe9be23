package dev.muster.benchmarks.crdt;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/** The systems that the {@code crdt} case compares. */
@SuppressWarnings("ImmutableEnumChecker") // the factory functions are stateless
enum CrdtSubject {
    /** Muster's replicated data, with its default settings. */
    MUSTER("", MusterReplica::of),
    /** Pekko Distributed Data with its default settings. */
    PEKKO("", PekkoReplica::of),
    /** Pekko Distributed Data with half the gossip interval and a larger maximum frame size. */
    TUNED(
            "pekko.cluster.distributed-data.gossip-interval = 1 s, pekko.remote.artery.advanced.maximum-frame-size = 64 MiB",
            PekkoReplica::of);

    private final String settings;
    private final Function<ActorSystem<?>, BenchReplica> replicaFactory;

    CrdtSubject(String settings, Function<ActorSystem<?>, BenchReplica> replicaFactory) {
        this.settings = settings;
        this.replicaFactory = replicaFactory;
    }

    static List<String> labels() {
        return Arrays.stream(values()).map(CrdtSubject::label).toList();
    }

    static CrdtSubject fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the settings that differ from the defaults, as HOCON. */
    String settings() {
        return settings;
    }

    Config config() {
        return ConfigFactory.parseString(settings);
    }

    BenchReplica createReplica(ActorSystem<?> system) {
        return replicaFactory.apply(system);
    }
}

package dev.muster.benchmarks.crdt;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/** What is compared. */
@SuppressWarnings("ImmutableEnumChecker") // the functions have no state
enum CrdtSubject {
    /** Muster's replicated data, with its default settings. */
    MUSTER("", MusterReplica::of),
    /** Pekko's Distributed Data as it comes. */
    PEKKO("", PekkoReplica::of),
    /** The same, set to gossip twice as often and to send larger entries. */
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

    /** What differs from the defaults. */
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

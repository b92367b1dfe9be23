package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.Kind;
import dev.muster.benchmarks.load.Place;
import dev.muster.benchmarks.load.Receiver;
import dev.muster.benchmarks.load.Site;
import dev.muster.benchmarks.load.Subject;
import dev.muster.benchmarks.load.Tally;
import dev.muster.benchmarks.process.Words;
import dev.muster.benchmarks.store.Account;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;

/** Who is compared. */
enum Contender {
    /** Muster's entities, in memory. */
    MUSTER,
    /** Muster's entities that store each change in one SQLite journal. */
    STORED,
    /** Pekko's classic shard region, in memory. */
    PEKKO,
    /** An entry of Hazelcast's map with one backup, changed where it lives. */
    HAZELCAST;

    /** One node of a cluster, as its callers see it. */
    interface Member {
        /** Adds 1 to what has that key, wherever it lives. */
        CompletionStage<?> add(String key);

        /** Leaves in good order; returns when it is gone. */
        void leave();
    }

    /** The name in tables and on the command line. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The one with that label. */
    static Contender labelled(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    /** All labels. */
    static List<String> labels() {
        return Arrays.stream(values()).map(Contender::label).toList();
    }

    /** What its JVMs are told. */
    List<String> flags() {
        return switch (this) {
            case MUSTER, STORED -> List.of();
            case PEKKO -> List.of("-Dpekko.cluster.sharding.rebalance-interval=2s");
            case HAZELCAST -> HazelcastMember.FLAGS;
        };
    }

    /** Starts a node and returns when it is a member. */
    Member start(Words words) {
        Site site = Site.of(words);
        List<String> addresses = List.of(words.text("places").split(",", -1));
        return switch (this) {
            case MUSTER -> member(Kind.MUSTER.start(site, Receiver.counting(Tally.ofProcess())));
            case PEKKO -> member(Kind.CLASSIC.start(site, Receiver.counting(Tally.ofProcess())));
            case STORED -> stored(site.place(), Path.of(words.text("folder")), site.shards(), addresses);
            case HAZELCAST -> HazelcastMember.start(site.place(), addresses);
        };
    }

    private static Member member(Subject subject) {
        return new Member() {
            @Override
            public CompletionStage<?> add(String key) {
                return subject.target(key).ask(0, 0);
            }

            @Override
            public void leave() {
                subject.leave();
            }
        };
    }

    private static Member stored(Place place, Path journal, int shards, List<String> addresses) {
        Node node = Node.named("bench")
                .host(place.host())
                .port(place.port())
                .seeds(addresses.toArray(String[]::new))
                .shards(shards)
                .data(journal)
                .entity(Account.class, Account::new, EntitySettings.defaults().withAskTimeout(Subject.PATIENCE))
                .start();
        return new Member() {
            @Override
            public CompletionStage<?> add(String key) {
                return node.entity(Account.class, key).ask(new Account.Pay(1));
            }

            @Override
            public void leave() {
                node.close();
            }
        };
    }
}

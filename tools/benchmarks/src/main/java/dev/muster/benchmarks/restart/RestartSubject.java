package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.ArrivalCounters;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.MessageSink;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.StockHazelcastMember;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.SubjectNode;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.AccountEntity;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;

/** The systems that the {@code restart} case compares. */
enum RestartSubject {
    /** Muster with in-memory entities. */
    MUSTER,
    /** Muster with event-sourced entities that share one SQLite journal. */
    STORED,
    /** Pekko's classic shard region with in-memory entities. */
    PEKKO,
    /** A Hazelcast map with one backup, updated by an entry processor on the member that owns the key. */
    HAZELCAST;

    /** One running cluster node, reduced to the operations that the benchmark needs. */
    interface RunningNode {
        /** Adds 1 to the value with this key, on whichever node owns it. */
        CompletionStage<?> increment(String key);

        /** Leaves the cluster gracefully and waits until the node has stopped. */
        void leave();
    }

    /** Returns the name used in result tables and on the command line. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    static RestartSubject fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    static List<String> labels() {
        return Arrays.stream(values()).map(RestartSubject::label).toList();
    }

    List<String> jvmFlags() {
        return switch (this) {
            case MUSTER, STORED -> List.of();
            case PEKKO -> List.of("-Dpekko.cluster.sharding.rebalance-interval=2s");
            case HAZELCAST -> StockHazelcastMember.JVM_FLAGS;
        };
    }

    /** Starts a node and waits until it has joined the cluster. */
    RunningNode startNode(NamedValues params) {
        BenchNodeConfig nodeConfig = BenchNodeConfig.fromParams(params);
        List<String> addresses = List.of(params.getString("places").split(",", -1));
        return switch (this) {
            case MUSTER ->
                wrap(SubjectKind.MUSTER.startNode(
                        nodeConfig, MessageSink.countingOnly(ArrivalCounters.processLocal())));
            case PEKKO ->
                wrap(SubjectKind.CLASSIC.startNode(
                        nodeConfig, MessageSink.countingOnly(ArrivalCounters.processLocal())));
            case STORED ->
                startWithJournal(
                        nodeConfig.endpoint(), Path.of(params.getString("folder")), nodeConfig.shards(), addresses);
            case HAZELCAST -> HazelcastMember.start(nodeConfig.endpoint(), addresses);
        };
    }

    private static RunningNode wrap(SubjectNode subject) {
        return new RunningNode() {
            @Override
            public CompletionStage<?> increment(String key) {
                return subject.target(key).ask(0, 0);
            }

            @Override
            public void leave() {
                subject.leave();
            }
        };
    }

    private static RunningNode startWithJournal(
            NodeEndpoint endpoint, Path journal, int shards, List<String> addresses) {
        Node node = Node.named("bench")
                .host(endpoint.host())
                .port(endpoint.port())
                .seeds(addresses.toArray(String[]::new))
                .shards(shards)
                .data(journal)
                .entity(
                        AccountEntity.class,
                        AccountEntity::new,
                        EntitySettings.defaults().withAskTimeout(SubjectNode.ASK_TIMEOUT))
                .start();
        return new RunningNode() {
            @Override
            public CompletionStage<?> increment(String key) {
                return node.entity(AccountEntity.class, key).ask(new AccountEntity.Pay(1));
            }

            @Override
            public void leave() {
                node.close();
            }
        };
    }
}

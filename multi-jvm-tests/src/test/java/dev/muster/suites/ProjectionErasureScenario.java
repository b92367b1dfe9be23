package dev.muster.suites;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.NodeSetup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Erases an entity under a consumer that is up to date, and then under one that is paused. */
final class ProjectionErasureScenario implements NodeSetup {
    /** The consumer's calls, in the node's JVM. */
    private static final List<String> CALLS = new CopyOnWriteArrayList<>();

    @Override
    public void prepare(String name, Node.Builder node) {
        node.entity(Diary.class, Diary::new, EntitySettings.defaults().withAskTimeout(LedgerRequests.PATIENTLY))
                .consumer(
                        "pages",
                        Diary.class,
                        event -> completedFuture(CALLS.add(event.event().page())),
                        erasure -> completedFuture(CALLS.add("erased " + erasure.entityId())));
    }

    /** Runs the scenario on the node {@code n1}. */
    static void run(Cluster cluster) {
        ClusterNode node = cluster.node("n1");
        node.run(member -> ask(member, new Diary.Write("first")));
        awaitCalls(cluster, "first");

        node.run(member -> ask(member, new Diary.Burn()));
        awaitCalls(cluster, "first", "erased ann");

        node.run(member -> {
            member.consumer("pages").pause().toCompletableFuture().join();
            ask(member, new Diary.Write("secret"));
        });
        cluster.await(
                "the consumer has read the event",
                Cluster.PATIENCE,
                () -> node.<Boolean>call(member -> !member.consumer("pages")
                        .status()
                        .toCompletableFuture()
                        .join()
                        .lag()
                        .isZero()));
        node.run(member -> {
            ask(member, new Diary.Burn());
            ask(member, new Diary.Write("last"));
            member.consumer("pages").resume().toCompletableFuture().join();
        });
        awaitCalls(cluster, "first", "erased ann", "erased ann", "last");
    }

    private static void ask(Node member, Request<Diary, ?> request) {
        member.entity(Diary.class, "ann").await(request);
    }

    private static void awaitCalls(Cluster cluster, String... expected) {
        cluster.await(
                "the consumer has caught up",
                Cluster.PATIENCE,
                () -> calls(cluster).size() >= expected.length);
        assertThat(calls(cluster)).containsExactly(expected);
    }

    private static List<String> calls(Cluster cluster) {
        return cluster.node("n1").<List<String>>call(member -> new ArrayList<>(CALLS));
    }
}

package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.suites.ProviderLog.Call;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Keeps a queue of {@link Purchase}s waiting while a test disturbs the cluster, and checks the provider's log. */
final class Purchases {
    private static final int BATCH = 60;

    private final Cluster cluster;
    private final String logName;
    private int count;

    Purchases(Cluster cluster, String logName) {
        this.cluster = cluster;
        this.logName = logName;
    }

    static String idOf(int number) {
        return "purchase-" + number;
    }

    static Purchase.Plan planOf(int number) {
        return new Purchase.Plan("customer-" + number % 7, number % 5 == 0);
    }

    int count() {
        return count;
    }

    /** Starts more purchases than the limit admits soon, and returns once the provider is getting calls. */
    void add(ClusterNode client) {
        int first = count;
        count += BATCH;
        client.run(node -> IntStream.range(first, first + BATCH)
                .mapToObj(number -> node.entity(Purchase.class, idOf(number))
                        .once("start")
                        .ask(Purchase.start(planOf(number)), LedgerRequests.PATIENTLY)
                        .toCompletableFuture())
                .toList()
                .forEach(CompletableFuture::join));
        int calls = ProviderLog.read(logName).size();
        cluster.await(
                "the provider gets calls",
                Cluster.PATIENCE,
                () -> ProviderLog.read(logName).size() >= Math.min(calls + 10, count));
    }

    /** Watches only the provider at first, because a request would wake a workflow that is stranded. */
    void awaitAllFinished(ClusterNode client) {
        long expectedKeys = count
                + IntStream.range(0, count)
                        .filter(number -> planOf(number).isSoldOut())
                        .count();
        cluster.await(
                "every charge and refund has been made", Duration.ofMinutes(6), () -> countKeys() >= expectedKeys);
        int total = count;
        cluster.await(
                "every purchase has finished",
                Cluster.PATIENCE,
                () -> client.<Boolean>call(
                        node -> IntStream.range(0, total).allMatch(number -> hasFinished(node, number))));
        assertThat(countKeys()).isEqualTo(expectedKeys);
    }

    private long countKeys() {
        return ProviderLog.read(logName).stream().map(Call::key).distinct().count();
    }

    private static boolean hasFinished(Node node, int number) {
        return LedgerRequests.untilDone(node.entity(Purchase.class, idOf(number)), Purchase.status())
                        .join()
                        .phase()
                == (planOf(number).isSoldOut() ? Phase.UNDONE : Phase.DONE);
    }

    /** Checks each declared rate against the calls of all releases that declare it or a lower one. */
    void requireLimitKept(int... rates) {
        for (int rate : rates) {
            List<Call> calls = ProviderLog.read(logName).stream()
                    .filter(call -> call.rate() <= rate)
                    .toList();
            assertThat(calls).as("calls that declare %d a second", rate).anyMatch(call -> call.rate() == rate);
            for (int last = rate; last < calls.size(); last++) {
                assertThat(Duration.between(
                                calls.get(last - rate).at(), calls.get(last).at()))
                        .as("the time for %s", calls.subList(last - rate, last + 1))
                        .isGreaterThan(Duration.ofSeconds(1));
            }
        }
    }
}

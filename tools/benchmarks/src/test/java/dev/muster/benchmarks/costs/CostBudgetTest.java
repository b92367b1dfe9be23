package dev.muster.benchmarks.costs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Holds each kind of operation to an absolute budget, so that small losses cannot add up unseen. Lower a budget after an
 * improvement, and raise one only with a reason in the commit message.
 *
 * <p>The counts do not depend on the machine's speed. One operation runs at a time, so none shares a batch, and the
 * node's JVM has no escape analysis. That makes the bytes higher than those of {@code ./muster bench costs}. The node's
 * periodic work can only add to a round, so one round within the budget is enough.
 */
@Tag("extended")
class CostBudgetTest {
    private static final int MAX_ROUNDS = 40;
    private static final List<String> JVM_FLAGS = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m");

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OnSqlite {
        private BenchProcess node;

        @BeforeAll
        void startNode(@TempDir Path directory) throws Exception {
            node = start(BenchStore.sqlite(directory));
        }

        @AfterAll
        void stopNode() {
            node.close();
        }

        @ParameterizedTest
        @CsvSource({
            "ask, 5000, 670",
            "remote-ask, 300, 16500",
            "event, 400, 7900",
            "state-20, 400, 6900",
            "state-1000, 64, 147000",
            "keyed, 400, 15400", // The request is encoded and hashed for its fingerprint.
            "reminder, 200, 24600",
            "workflow, 100, 122000"
        })
        void an_operation_allocates_at_most_its_budget(String workload, int operations, double maxBytes)
                throws Exception {
            double bytes = measure(node, Workload.parse(workload), operations, "bytes", maxBytes);

            assertThat(bytes).isBetween(maxBytes / 2, maxBytes);
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OnPostgresql {
        private PostgresqlServer server;
        private BenchProcess node;

        @BeforeAll
        void startNode() throws Exception {
            PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
            server = PostgresqlServer.start();
            node = start(BenchStore.postgresql(server.createDatabase()));
        }

        @AfterAll
        void stopNode() {
            if (node != null) {
                node.close();
            }
            if (server != null) {
                server.close();
            }
        }

        @ParameterizedTest
        @CsvSource({"ask, 0", "remote-ask, 0", "event, 1", "state-20, 1", "keyed, 1", "reminder, 3", "workflow, 6"})
        void an_operation_needs_at_most_its_round_trips(String workload, int roundTrips) throws Exception {
            double measured = measure(node, Workload.parse(workload), 5, "round-trips", roundTrips + 0.25);

            assertThat(measured).isBetween(Math.min(1.0, roundTrips), roundTrips + 0.25);
        }
    }

    private static BenchProcess start(NamedValues store) throws IOException, InterruptedException {
        BenchProcess node = BenchProcess.start("costs", CostNode.class, JVM_FLAGS, NamedValues.empty());
        CostBenchmark.connect(node, store);
        return node;
    }

    /** Returns the figure of the first round that is within the budget, or else the lowest of all rounds. */
    private static double measure(BenchProcess node, Workload workload, int operations, String figure, double budget)
            throws IOException, InterruptedException {
        int warmUp = Math.min(workload.operationsPerRound(), 1500); // Starts nearly all shards.
        CostBenchmark.runRound(node, workload, warmUp, CostBenchmark.MAX_IN_FLIGHT);
        double lowest = Double.MAX_VALUE;
        for (int round = 0; round < MAX_ROUNDS && lowest > budget; round++) {
            lowest = Math.min(
                    lowest,
                    CostBenchmark.runRound(node, workload, operations, 1).getDouble(figure));
        }
        System.out.println(workload.label() + ": " + lowest + " " + figure + ", of at most " + budget);
        return lowest;
    }
}

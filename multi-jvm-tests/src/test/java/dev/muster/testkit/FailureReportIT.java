package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.testkit.process.ProcessGoneException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestExecutionResult;

@Tag("slow")
class FailureReportIT {
    /** Raises the stall bound, so that the nested tests fail instead of being aborted when the host stalls. */
    private static final Map<String, String> THROUGH_STALLS = Map.of("cluster.stall-bound", "10m");

    private static final AtomicReference<ClusterNode> NODE = new AtomicReference<>();

    /** Prints a line before the node starts, so that its log is not empty. */
    static final class Speaking implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            System.out.println("spoken by " + name);
        }
    }

    static final class Failing implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            throw new IllegalStateException("not today");
        }
    }

    @ClusterTest(nodes = 1, setup = Speaking.class)
    static class ImpossibleWish {
        @Test
        void wait_for_it(Cluster cluster) {
            NODE.set(cluster.node("n1"));
            cluster.await("the moon is green", Duration.ofMillis(300), () -> false);
        }
    }

    @ClusterTest(nodes = 2)
    static class WishOfThePaused {
        @Test
        void wait_for_it(Cluster cluster) {
            NODE.set(cluster.node("n2"));
            cluster.node("n2").pause();
            cluster.during(
                    "the other node answers",
                    Duration.ofMillis(300),
                    () -> cluster.node("n2").members().isEmpty());
        }
    }

    @ClusterTest(nodes = 1, setup = Failing.class)
    static class ImpossibleStart {
        @Test
        void get_a_cluster(Cluster cluster) {
            throw new AssertionError("started " + cluster);
        }
    }

    @ClusterTest(nodes = 1)
    static class EndingNode {
        @Test
        void unexpected(Cluster cluster) {
            end(cluster);
        }

        @Test
        void awaited(Cluster cluster) {
            end(cluster);
            assertThat(cluster.node("n1").awaitExit(Cluster.PATIENCE)).isEqualTo(3);
        }

        private static void end(Cluster cluster) {
            assertThatThrownBy(() ->
                            cluster.node("n1").run(node -> Runtime.getRuntime().halt(3)))
                    .isInstanceOf(ProcessGoneException.class);
        }
    }

    @ClusterTest(nodes = 0)
    static class NoNodes {
        @Test
        void get_a_cluster(Cluster cluster) {
            throw new AssertionError("started " + cluster);
        }
    }

    @Test
    void a_failed_test_reports_the_condition_views_and_logs_and_leaves_no_process() {
        LaunchedTests launched = LaunchedTests.of(ImpossibleWish.class, THROUGH_STALLS);

        ClusterNode node = NODE.get();
        assertThat(launched.failure())
                .isInstanceOf(AssertionError.class)
                .hasMessageMatching("(?s).*Timed out after 0\\.3 s.*: the moon is green.*")
                .hasMessageContaining(node.address() + ", pid " + node.pid() + ") sees [" + node.address() + " UP]");
        assertThat(launched.printed())
                .contains("end of " + node.log(), "spoken by n1")
                .contains("mvn verify -Dit.test='FailureReportIT$ImpossibleWish#wait_for_it' -Dcluster.seed=");
        assertThat(node.log().resolveSibling("timeline.txt"))
                .content()
                .contains("n1   * UP " + node.address())
                .containsSubsequence("> start n1", "n1   spoken by n1", "> n1 is up", "> wait until the moon is green");
        assertThat(node.log().resolveSibling("beliefs.txt")).content().contains("no active faults");
        assertThat(node.log().resolveSibling("n1.threads.txt")).content().contains("muster-testkit-call");
        assertThat(node.isAlive()).isFalse();
    }

    @Test
    void a_paused_node_is_reported_as_paused_and_killed_with_the_test() {
        LaunchedTests launched = LaunchedTests.of(WishOfThePaused.class, THROUGH_STALLS);

        ClusterNode node = NODE.get();
        String paused = "n2 (" + node.address() + ", pid " + node.pid() + ", paused)";
        assertThat(launched.failure())
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(" s: the other node answers")
                .hasMessageContaining("n2 (pid " + node.pid() + ") is paused and cannot reply: resume it first")
                .hasMessageContaining("\n" + paused);
        assertThat(launched.printed())
                .contains("---- " + paused + ", end of " + node.log())
                .doesNotContain("no thread dump");
        assertThat(node.log().resolveSibling("n2.threads.txt"))
                .content()
                .contains("cannot be dumped while it is paused");
        assertThat(ProcessHandle.of(node.pid())).isEmpty();
    }

    @Test
    void a_node_that_does_not_start_fails_the_test_with_its_reason_and_the_tail_of_its_log() {
        Throwable failure =
                LaunchedTests.of(ImpossibleStart.class, THROUGH_STALLS).failure();

        assertThat(failure)
                .hasMessageContaining("n1 did not start")
                .hasMessageContaining("java.lang.IllegalStateException: not today");
    }

    @Test
    void an_unexpected_node_exit_fails_the_test_unless_it_is_awaited() {
        LaunchedTests launched = LaunchedTests.of(EndingNode.class, THROUGH_STALLS);

        assertThat(launched.results().get("awaited(Cluster)"))
                .extracting(TestExecutionResult::getStatus)
                .isEqualTo(TestExecutionResult.Status.SUCCESSFUL);
        assertThat(launched.results().get("unexpected(Cluster)").getThrowable())
                .get(InstanceOfAssertFactories.THROWABLE)
                .isInstanceOf(AssertionError.class)
                .hasMessageMatching("(?s)n1 \\(pid \\d+\\) exited unexpectedly, exit code 3; its log ends:.*");
        assertThat(launched.printed()).contains("FailureReportIT$EndingNode#unexpected");
    }

    @Test
    void rejects_a_node_count_out_of_range() {
        Throwable failure = LaunchedTests.of(NoNodes.class, THROUGH_STALLS).failure();

        assertThat(failure).hasMessageContaining("nodes of @ClusterTest must be 1 to 32, was 0");
    }
}

package dev.muster.membership.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class NodeFileLocksTest {
    private final NodeFileLocks locks = new NodeFileLocks();
    private final NodeId node =
            new NodeId("127.0.0.1", 1, ThreadLocalRandom.current().nextLong());

    /** A child process that holds a node's file lock until it is killed. */
    static final class Run {
        public static void main(String[] args) throws InterruptedException {
            NodeFileLocks.acquire(new NodeId("127.0.0.1", 1, Long.parseLong(args[0])));
            System.out.println("holds");
            Thread.sleep(Long.MAX_VALUE);
        }
    }

    @Test
    void detects_that_a_killed_local_process_has_exited() throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Run.class.getName(),
                        Long.toString(node.uid()))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            assertThat(process.inputReader().readLine()).isEqualTo("holds");
            locks.noteIfRunningLocally(node);
            assertThat(locks.hasExited(node)).isFalse();
        } finally {
            process.destroyForcibly();
        }

        Awaitility.await("the end of " + process).until(() -> locks.hasExited(node));
    }

    @Test
    void a_node_whose_lock_was_never_seen_held_does_not_count_as_exited() {
        locks.noteIfRunningLocally(node);

        assertThat(locks.hasExited(node)).isFalse();
    }

    @Test
    void a_node_in_this_process_counts_as_exited_once_it_releases_its_lock() {
        NodeFileLocks.acquire(node);
        locks.noteIfRunningLocally(node);
        boolean wasOver = locks.hasExited(node);
        NodeFileLocks.release(node);

        assertThat(wasOver).isFalse();
        assertThat(locks.hasExited(node)).isTrue();
    }
}

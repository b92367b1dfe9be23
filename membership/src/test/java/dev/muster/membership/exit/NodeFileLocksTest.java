package dev.muster.membership.exit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.exit.NodeFileLocks.ProcessState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class NodeFileLocksTest {
    @TempDir
    Path directory;

    private final NodeId node =
            new NodeId("127.0.0.1", 1, ThreadLocalRandom.current().nextLong());

    /** A child process that holds a node's file lock until it is killed. */
    static final class Run {
        public static void main(String[] args) throws InterruptedException {
            new NodeFileLocks(args[1]).acquire(new NodeId("127.0.0.1", 1, Long.parseLong(args[0])));
            System.out.println("holds");
            Thread.sleep(Long.MAX_VALUE);
        }
    }

    @Test
    void detects_that_a_killed_local_process_has_exited() throws IOException {
        NodeFileLocks locks = locksIn(directory);
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Run.class.getName(),
                        Long.toString(node.uid()),
                        directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            assertThat(process.inputReader().readLine()).isEqualTo("holds");
            assertThat(locks.check(node)).isEqualTo(ProcessState.RUNNING);
        } finally {
            process.destroyForcibly();
        }

        Awaitility.await("the end of " + process).until(() -> locks.check(node) == ProcessState.EXITED);
    }

    @Test
    void a_node_that_never_held_the_lock_does_not_count_as_exited() {
        assertThat(locksIn(directory).check(node)).isEqualTo(ProcessState.UNKNOWN);
    }

    @Test
    void a_node_in_this_process_counts_as_exited_once_it_releases_its_lock() {
        NodeFileLocks locks = locksIn(directory);
        locks.acquire(node);
        assertThat(locks.check(node)).isEqualTo(ProcessState.RUNNING);

        locks.release(node);

        assertThat(locks.check(node)).isEqualTo(ProcessState.EXITED);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void a_successor_proves_the_exit_without_having_seen_the_lock_held() {
        locksIn(directory).acquire(node);
        locksIn(directory).release(node);

        assertThat(locksIn(directory).check(node)).isEqualTo(ProcessState.EXITED);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void a_copy_of_the_directory_proves_nothing(@TempDir Path copy) throws IOException {
        locksIn(directory).acquire(node);

        for (String name : directory.toFile().list()) {
            Files.copy(directory.resolve(name), copy.resolve(name));
        }

        assertThat(copy.toFile().list()).hasSize(2);
        assertThat(locksIn(copy).check(node)).isEqualTo(ProcessState.UNKNOWN);
    }

    @Test
    void an_unusable_directory_proves_nothing() throws IOException {
        NodeFileLocks locks = locksIn(Files.createFile(directory.resolve("file")));

        locks.acquire(node);
        locks.release(node);

        assertThat(locks.check(node)).isEqualTo(ProcessState.UNKNOWN);
    }

    private static NodeFileLocks locksIn(Path directory) {
        return new NodeFileLocks(directory.toString());
    }
}

package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class ProcessEnvironmentTest {
    /**
     * Runs the JVM in its own network namespace. {@code unshare} executes the JVM without forking, so the pid stays the
     * same.
     */
    private static final ProcessEnvironment ALONE = new ProcessEnvironment(List.of("unshare", "--net", "--"), Map.of());

    @TempDir
    Path logs;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    @Test
    void extra_variables_are_added_to_the_inherited_environment() throws Exception {
        JvmProcess<Tally> process = conductor.launch(
                JvmLaunchSpec.of("n1", logs.resolve("n1.log"))
                        .withProcessEnvironment(ProcessEnvironment.INHERITED.withVariable("FLAVOUR", "plum")),
                Tally::new);

        assertThat(process.<String>call(tally -> System.getenv("FLAVOUR"), Until.PATIENCE))
                .isEqualTo("plum");
        assertThat(process.<String>call(tally -> System.getenv("PATH"), Until.PATIENCE))
                .isEqualTo(System.getenv("PATH"));
    }

    @Test
    void with_a_command_prefix_the_process_is_the_jvm_and_is_controllable_in_a_namespace() throws Exception {
        assumeNamespaces();
        JvmProcess<Tally> process = conductor.launch(
                JvmLaunchSpec.of("n1", logs.resolve("n1.log")).withProcessEnvironment(ALONE), Tally::new);

        long pid = process.call(tally -> ProcessHandle.current().pid(), Until.PATIENCE);
        String namespace = process.call(
                tally -> Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString(), Until.PATIENCE);

        assertThat(pid).isEqualTo(process.pid());
        assertThat(namespace)
                .isNotEqualTo(
                        Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString());
        process.pause();
        process.resume();
        assertThat(process.<Long>call(tally -> tally.add(2), Until.PATIENCE)).isEqualTo(2);
        assertThat(process.cpuTime()).isGreaterThan(Duration.ZERO);
    }

    @Test
    void the_death_of_the_conductor_leaves_no_prefixed_process_even_if_paused() throws Exception {
        assumeNamespaces();
        String log = logs.resolve("grandchild.log").toString();
        JvmProcess<Conductor> middle =
                conductor.launch(JvmLaunchSpec.of("middle", logs.resolve("middle.log")), Conductor::open);
        List<Long> pids = middle.call(
                inner -> {
                    JvmLaunchSpec launch = JvmLaunchSpec.of("n1", Path.of(log))
                            .withProcessEnvironment(
                                    new ProcessEnvironment(List.of("unshare", "--net", "--"), Map.of()));
                    JvmProcess<Tally> running = inner.launch(launch, Tally::new);
                    JvmProcess<Tally> paused = inner.launch(launch, Tally::new);
                    paused.pause();
                    return List.of(running.pid(), paused.pid());
                },
                Until.PATIENCE);
        List<ProcessHandle> left =
                pids.stream().map(pid -> ProcessHandle.of(pid).orElseThrow()).toList();

        middle.kill();

        for (ProcessHandle process : left) {
            process.onExit().get(1, TimeUnit.MINUTES);
        }
        assertThat(left).noneMatch(ProcessHandle::isAlive);
    }

    @Test
    void a_failing_command_prefix_fails_the_launch_with_its_output() {
        ProcessEnvironment wrong = new ProcessEnvironment(List.of("sh", "-c", "echo no such place; exit 7"), Map.of());

        assertThatThrownBy(() -> conductor.launch(
                        JvmLaunchSpec.of("n1", logs.resolve("n1.log")).withProcessEnvironment(wrong), Tally::new))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("no such place");
    }

    private static void assumeNamespaces() throws Exception {
        Assumptions.assumeTrue(
                Files.isExecutable(Path.of("/usr/bin/unshare"))
                        && new ProcessBuilder("unshare", "--net", "--", "true")
                                        .start()
                                        .waitFor()
                                == 0,
                "this machine lets this user make no network namespace");
    }
}

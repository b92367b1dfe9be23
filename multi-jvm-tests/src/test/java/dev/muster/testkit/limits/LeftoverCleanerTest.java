package dev.muster.testkit.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.machine.SystemProgram;
import dev.muster.testkit.process.Conductor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class LeftoverCleanerTest {
    @TempDir
    Path folder;

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the mounts from /proc")
    void the_next_conductor_removes_mounts_of_dead_jvms_but_not_of_running_ones() throws Exception {
        Path abandoned = Files.createDirectory(folder.resolve("aban doned"));
        Path used = Files.createDirectory(folder.resolve("used"));
        try (FillableDisk living = FillableDisk.mount(used)) {
            long dead = pidOfTheDead();
            Optional<String> failure = SystemProgram.runAndGetError(
                    "mount", "-t", "tmpfs", "-o", "size=64k", "muster_" + dead + "_1", abandoned.toString());
            assertThat(failure).isEmpty();

            Conductor.open().close();

            assertThat(mounts())
                    .noneMatch(line -> line.contains("muster_" + dead))
                    .anyMatch(line -> line.contains(living.directory().toString()));
        }
    }

    @Test
    void removes_the_control_group_of_a_dead_jvm_and_kills_its_process() throws Exception {
        CpuController controller = CpuController.find(Path.of("/proc/self"));
        Process stray = new ProcessBuilder("sleep", "600").start();
        Path group = controller.parent().resolve("muster-testkit-" + pidOfTheDead() + "-" + stray.pid());
        Files.createDirectory(group);
        Files.writeString(group.resolve("cgroup.procs"), Long.toString(stray.pid()));

        Conductor.open().close();

        assertThat(stray.waitFor()).isNotZero();
        Conductor.open().close();
        assertThat(group).doesNotExist();
    }

    @Test
    void deletes_only_old_socket_directories_of_dead_jvms() throws Exception {
        Path dead = Files.createDirectory(folder.resolve("muster-" + pidOfTheDead() + "-17"));
        Path living = Files.createDirectory(
                folder.resolve("muster-" + ProcessHandle.current().pid() + "-17"));
        Path foreign = Files.createDirectory(folder.resolve("muster-notes"));
        Files.createFile(dead.resolve("1.sock"));

        LeftoverCleaner.sweepDirectories(folder, 0);
        assertThat(dead).as("too young").exists();
        LeftoverCleaner.sweepDirectories(folder, Long.MAX_VALUE);

        assertThat(dead).doesNotExist();
        assertThat(living).exists();
        assertThat(foreign).exists();
    }

    private static long pidOfTheDead() throws Exception {
        Process shortLived = new ProcessBuilder("true").start();
        shortLived.waitFor();
        return shortLived.pid();
    }

    private static List<String> mounts() {
        try {
            return Files.readAllLines(Path.of("/proc/self/mounts"));
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }
}

package dev.muster.testkit.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.process.Conductor;
import dev.muster.testkit.process.Conductors;
import dev.muster.testkit.process.JvmLaunchSpec;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.RemoteCallException;
import dev.muster.testkit.process.Tally;
import dev.muster.testkit.process.Until;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class FillableDiskTest {
    private static final int MEBIBYTE = 1024 * 1024;

    @TempDir
    Path folder;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the mounts from /proc")
    void a_process_cannot_write_to_a_full_disk_until_it_is_freed() throws Exception {
        String data = folder.resolve("data").toString();
        try (FillableDisk disk = FillableDisk.mount(Path.of(data), 4 * MEBIBYTE)) {
            JvmProcess<Tally> process = conductor.launch(JvmLaunchSpec.of("n1", folder.resolve("n1.log")), Tally::new);
            long before = process.call(tally -> write(data, "a"), Until.PATIENCE);

            disk.fill();
            disk.fill();
            assertThatThrownBy(() -> process.call(tally -> write(data, "b"), Until.PATIENCE))
                    .isInstanceOf(RemoteCallException.class)
                    .hasMessageContaining("No space left on device");
            long free = process.call(tally -> Path.of(data).toFile().getUsableSpace(), Until.PATIENCE);
            disk.free();

            assertThat(before).isEqualTo(MEBIBYTE);
            assertThat(free).isLessThan(4096);
            assertThat(process.<Long>call(tally -> write(data, "c"), Until.PATIENCE))
                    .isEqualTo(MEBIBYTE);
            process.kill();
        }
        assertThat(mounts()).noneMatch(line -> line.contains(data));
        assertThat(Path.of(data)).isEmptyDirectory();
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the mounts from /proc")
    void can_be_unmounted_while_a_process_still_uses_it() throws Exception {
        Path data = folder.resolve("data");
        FillableDisk disk = FillableDisk.mount(data);
        assertThat(data.toFile().getTotalSpace()).isEqualTo(FillableDisk.DEFAULT_BYTES);
        try (var held = Files.newOutputStream(data.resolve("held"))) {
            disk.close();
            disk.close();

            held.write(1);
            assertThat(mounts()).noneMatch(line -> line.contains(data.toString()));
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the mounts from /proc")
    void the_death_of_the_conductor_leaves_no_mount() throws Exception {
        FillableDisk.mount(folder.resolve("probe"))
                .close(); // Abort here if mounting is impossible, instead of failing in the other JVM.
        String data = folder.resolve("data").toString();
        JvmProcess<Tally> middle =
                conductor.launch(JvmLaunchSpec.of("middle", folder.resolve("middle.log")), Tally::new);
        middle.call(tally -> FillableDisk.mount(Path.of(data)).directory().toString(), Until.PATIENCE);
        assertThat(mounts()).anyMatch(line -> line.contains(data));

        middle.signalKill();

        Until.holds("unmounted", () -> mounts().stream().noneMatch(line -> line.contains(data)));
    }

    @Test
    void rejects_a_non_empty_directory_and_a_size_below_the_minimum() throws IOException {
        Files.createFile(folder.resolve("file"));

        assertThatThrownBy(() -> FillableDisk.mount(folder))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("folder must be empty");
        assertThatThrownBy(() -> FillableDisk.mount(folder.resolve("new"), 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("bytes must be at least 65536, was 1");
    }

    private static long write(String data, String name) throws IOException {
        return Files.size(Files.write(Path.of(data, name), new byte[MEBIBYTE]));
    }

    private static List<String> mounts() {
        try {
            return Files.readAllLines(Path.of("/proc/self/mounts"));
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }
}

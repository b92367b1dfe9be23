package dev.muster.testkit.limits;

import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/**
 * Removes the control groups, mounts and socket directories of test runs that died together with their cleanup scripts,
 * as when a whole container is killed. Each name contains the pid of the JVM that created it, and resources of running
 * JVMs are left alone.
 */
public final class LeftoverCleaner {
    /** The fallback location for sockets when the path of the usual temporary directory is too long. */
    public static final Path SHORT_TEMP_DIRECTORY = Path.of("/tmp");

    private static final Path PROC_SELF = Path.of("/proc/self");
    private static final Pattern GROUP_NAME = Pattern.compile("muster-testkit-(\\d+)-(\\d+)");
    /** Matches the directory that holds a conductor's sockets. */
    private static final Pattern SOCKET_DIRECTORY_NAME = Pattern.compile("muster-(\\d+)-.*");

    private static final Duration MIN_DIRECTORY_AGE = Duration.ofDays(1);
    private static final Pattern MOUNT_LINE =
            Pattern.compile(FillableDisk.MOUNT_NAME_PREFIX + "(\\d+)_\\d+ (\\S+) tmpfs .*");

    private LeftoverCleaner() {}

    public static void sweep() {
        sweepMounts(PROC_SELF.resolve("mounts"));
        sweepGroups();
        long cutoffMillis = System.currentTimeMillis() - MIN_DIRECTORY_AGE.toMillis();
        Stream.of(Path.of(System.getProperty("java.io.tmpdir")), SHORT_TEMP_DIRECTORY)
                .distinct()
                .forEach(parent -> sweepDirectories(parent, cutoffMillis));
    }

    private static void sweepMounts(Path mounts) {
        try {
            for (String line : Files.readAllLines(mounts)) {
                Matcher mount = MOUNT_LINE.matcher(line);
                if (mount.matches() && isDead(mount.group(1))) {
                    SystemProgram.runAndGetError("umount", "-l", mount.group(2).replace("\\040", " "));
                }
            }
        } catch (IOException noSuchList) {
            return; // A system without a mount table has none of our mounts.
        }
    }

    private static void sweepGroups() {
        Optional<Path> parent = parentOfGroups();
        if (parent.isEmpty()) {
            return;
        }
        try (DirectoryStream<Path> groups = Files.newDirectoryStream(parent.orElseThrow(), "muster-testkit-*")) {
            for (Path group : groups) {
                Matcher name = GROUP_NAME.matcher(group.getFileName().toString());
                if (name.matches() && isDead(name.group(1))) {
                    killProcessInGroup(group, name.group(2));
                    removeGroup(group);
                }
            }
        } catch (IOException | DirectoryIteratorException unreadable) {
            return; // Cleanup is best effort, and leftover groups are harmless.
        }
    }

    /**
     * Deletes only old directories, because a container that shares the temporary directory may have its own pid
     * namespace.
     */
    static void sweepDirectories(Path parent, long cutoffMillis) {
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(parent, "muster-*")) {
            for (Path directory : directories) {
                Matcher name =
                        SOCKET_DIRECTORY_NAME.matcher(directory.getFileName().toString());
                if (name.matches() && isDead(name.group(1))) {
                    deleteIfOld(directory, cutoffMillis);
                }
            }
        } catch (IOException | DirectoryIteratorException unreadable) {
            return; // Cleanup is best effort, and leftover directories are harmless.
        }
    }

    private static void deleteIfOld(Path directory, long cutoffMillis) {
        if (directory.toFile().lastModified() >= cutoffMillis) {
            return;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                Files.deleteIfExists(file);
            }
            Files.deleteIfExists(directory);
        } catch (IOException | DirectoryIteratorException notDeletable) {
            return; // Another process deleted it first, or it belongs to another user.
        }
    }

    private static Optional<Path> parentOfGroups() {
        try {
            return Optional.of(CpuController.find(PROC_SELF).parent());
        } catch (TestAbortedException none) {
            return Optional.empty();
        }
    }

    /**
     * Kills the process named in the group's name only if it is still in the group, because its pid may have been
     * reused.
     */
    private static void killProcessInGroup(Path group, String pid) throws IOException {
        if (Files.readAllLines(group.resolve("cgroup.procs")).contains(pid)) {
            ProcessHandle.of(Long.parseLong(pid)).ifPresent(process -> {
                process.destroyForcibly();
                process.onExit().completeOnTimeout(process, 2, TimeUnit.SECONDS).join();
            });
        }
    }

    private static void removeGroup(Path group) {
        try {
            Files.deleteIfExists(group);
        } catch (IOException busy) {
            return; // Its process is still exiting. The next conductor removes the empty group.
        }
    }

    private static boolean isDead(String pid) {
        return ProcessHandle.of(Long.parseLong(pid)).isEmpty();
    }
}

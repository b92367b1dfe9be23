package dev.muster.testkit.limits;

import dev.muster.faults.machine.JvmDeathHook;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * Limits the CPU time of one process with a dedicated control group. The group is created on first use and removed
 * after the process has exited, even if this JVM dies first. Thread safe.
 *
 * <p>The group is named {@code muster-testkit-<test's pid>-<node's pid>}.
 */
public final class CpuLimit implements AutoCloseable {
    private static final double MIN_SHARE = 0.01;
    private static final double MAX_SHARE = 64;
    private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    /**
     * The script retries because a group can be removed only after the kernel has finished removing its last process.
     */
    private static final String KILL_AND_REMOVE =
            "kill -KILL \"$1\"; for i in 1 2 3 4 5 6 7 8 9 10; do rmdir \"$2\" && break; sleep 1; done";

    private record Group(CpuController controller, Path directory, JvmDeathHook cleanup) {}

    private final String name;
    private final long pid;
    private @Nullable Group group;
    private boolean isActive;

    public CpuLimit(String name, long pid) {
        this.name = name;
        this.pid = pid;
    }

    /** Limits the process to {@code share} of one processor, replacing any earlier limit. */
    public synchronized void set(double share) {
        if (!(share >= MIN_SHARE && share <= MAX_SHARE)) {
            throw new IllegalArgumentException("share must be " + MIN_SHARE + " to " + MAX_SHARE + ", was " + share);
        }
        Group currentGroup =
                group == null ? createGroupForProcess(CpuController.find(Path.of("/proc/self")), share) : group;
        group = currentGroup;
        try {
            currentGroup.controller().limit(currentGroup.directory(), share);
            isActive = true;
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to limit the CPU time of " + name, failure);
        }
    }

    /**
     * Creates and limits the group before moving the process into it. Aborts the test if the machine does not allow
     * this.
     */
    private Group createGroupForProcess(CpuController controller, double share) {
        String groupName = "muster-testkit-" + ProcessHandle.current().pid() + "-" + pid;
        Path directory = controller.parent().resolve(groupName);
        try {
            Group created = new Group(
                    controller,
                    directory,
                    JvmDeathHook.register(KILL_AND_REMOVE, Long.toString(pid), directory.toString()));
            group = created;
            Files.createDirectory(directory);
            controller.limit(directory, share);
            Files.writeString(directory.resolve("cgroup.procs"), Long.toString(pid));
            return created;
        } catch (IOException failure) {
            close();
            return Assumptions.abort("CPU limits are not available on this machine: " + failure);
        }
    }

    /** Returns the group's directory, or null if there is no group. */
    synchronized @Nullable Path directory() {
        return group == null ? null : group.directory();
    }

    public synchronized boolean isActive() {
        return isActive;
    }

    public synchronized void removeLimit() {
        if (group == null) {
            return;
        }
        try {
            group.controller().removeLimit(group.directory());
            isActive = false;
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to remove the CPU limit of " + name, failure);
        }
    }

    /** Removes the group. The process must have exited. */
    @Override
    public synchronized void close() {
        if (group == null) {
            return;
        }
        removeGroup(group.directory());
        group.cleanup().close();
        group = null;
        isActive = false;
    }

    /** Retries until the timeout, because the kernel reports the group as busy until its last thread has exited. */
    private static void removeGroup(Path directory) {
        long deadlineNanos = System.nanoTime() + REMOVAL_TIMEOUT.toNanos();
        while (true) {
            try {
                Files.deleteIfExists(directory);
                return;
            } catch (IOException busy) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw new UncheckedIOException("Failed to remove the control group " + directory, busy);
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}

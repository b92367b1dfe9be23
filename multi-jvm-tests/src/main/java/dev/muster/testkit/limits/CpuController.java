package dev.muster.testkit.limits;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Locates the Linux cgroup CPU controller under which this user may create groups, and writes quotas in its format.
 *
 * <p>Linux has two interfaces, documented in the kernel's {@code scheduler/sched-bwc.rst} (version 1) and
 * {@code admin-guide/cgroup-v2.rst}. Both give a group a quota of CPU time in every period.
 *
 * @param version the cgroup interface
 * @param parent the group under which new groups can be created
 */
record CpuController(CgroupVersion version, Path parent) {
    private static final Duration PERIOD = Duration.ofMillis(100);
    /** A line of mountinfo starts with two ids, the device, the root, the mount point and the options. */
    private static final int MOUNT_ROOT_FIELD = 3;

    private static final int MOUNT_POINT_FIELD = 4;

    /** The cgroup interface version. */
    enum CgroupVersion {
        /** One hierarchy per controller. */
        V1,
        /** A single hierarchy, in which a group's controllers are enabled by its parent. */
        V2
    }

    private record Mount(String type, List<String> options, String root, Path mountPoint) {
        static Optional<Mount> parse(String line) {
            List<String> fields = Arrays.asList(line.split(" "));
            int separator = fields.indexOf("-");
            if (separator <= MOUNT_POINT_FIELD || fields.size() < separator + 4) {
                return Optional.empty();
            }
            return Optional.of(new Mount(
                    fields.get(separator + 1),
                    List.of(fields.get(separator + 3).split(",")),
                    fields.get(MOUNT_ROOT_FIELD),
                    Path.of(fields.get(MOUNT_POINT_FIELD).replace("\\040", " "))));
        }

        /** Returns the directory of a group. In a container, the group's path may start above the mounted root. */
        Path directoryOf(String group) {
            String relativePath = group.startsWith(root) ? group.substring(root.length()) : "";
            return mountPoint.resolve(relativePath.startsWith("/") ? relativePath.substring(1) : relativePath);
        }
    }

    /**
     * Finds the controller that the process described by {@code procSelf} can use for its children.
     *
     * @param procSelf {@code /proc/self}, or a copy of it
     * @throws org.opentest4j.TestAbortedException if there is no usable controller
     */
    static CpuController find(Path procSelf) {
        List<Mount> mounts = readLinesOrEmpty(procSelf.resolve("mountinfo")).stream()
                .flatMap(line -> Mount.parse(line).stream())
                .toList();
        List<String> groups = readLinesOrEmpty(procSelf.resolve("cgroup"));
        Optional<CpuController> found = findV1(mounts, groups).or(() -> findV2(mounts, groups));
        return found.orElseGet(() ->
                Assumptions.abort("CPU limits are not available on this machine: there is no control group with a CPU "
                        + "controller, version 1 or 2, under which this user may create another. A container "
                        + "needs a writable /sys/fs/cgroup"));
    }

    private static Optional<CpuController> findV1(List<Mount> mounts, List<String> groups) {
        return mounts.stream()
                .filter(mount ->
                        mount.type().equals("cgroup") && mount.options().contains("cpu"))
                .flatMap(mount -> groupOf("cpu", groups).map(mount::directoryOf).stream())
                .filter(CpuController::isUsable)
                .findFirst()
                .map(directory -> new CpuController(CgroupVersion.V1, directory));
    }

    /** Finds the nearest group, at or above this process's own, that enables the CPU controller for its children. */
    private static Optional<CpuController> findV2(List<Mount> mounts, List<String> groups) {
        return mounts.stream()
                .filter(mount -> mount.type().equals("cgroup2"))
                .flatMap(mount -> Stream.iterate(
                        groupOf("", groups).map(mount::directoryOf).orElse(mount.mountPoint()),
                        directory -> directory != null && directory.startsWith(mount.mountPoint()),
                        Path::getParent))
                .filter(directory -> enablesCpuForChildren(directory) && isUsable(directory))
                .findFirst()
                .map(directory -> new CpuController(CgroupVersion.V2, directory));
    }

    private static boolean enablesCpuForChildren(Path directory) {
        return readLinesOrEmpty(directory.resolve("cgroup.subtree_control")).stream()
                .anyMatch(line -> List.of(line.split(" ")).contains("cpu"));
    }

    private static boolean isUsable(Path directory) {
        return Files.isDirectory(directory) && Files.isWritable(directory);
    }

    /** Each line has the form {@code id:controllers:path}. In version 2, the list of controllers is empty. */
    private static Optional<String> groupOf(String controller, List<String> groups) {
        return groups.stream()
                .map(line -> line.split(":", 3))
                .filter(fields ->
                        fields.length == 3 && List.of(fields[1].split(",")).contains(controller))
                .map(fields -> fields[2])
                .findFirst();
    }

    private static List<String> readLinesOrEmpty(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException unreadable) {
            return List.of();
        }
    }

    /** Limits a group to {@code share} of one processor in every period. */
    void limit(Path group, double share) throws IOException {
        long quota = Math.round(share * periodMicros());
        if (version == CgroupVersion.V1) {
            Files.writeString(group.resolve("cpu.cfs_period_us"), Long.toString(periodMicros()));
            Files.writeString(group.resolve("cpu.cfs_quota_us"), Long.toString(quota));
        } else {
            Files.writeString(group.resolve("cpu.max"), quota + " " + periodMicros());
        }
    }

    void removeLimit(Path group) throws IOException {
        if (version == CgroupVersion.V1) {
            Files.writeString(group.resolve("cpu.cfs_quota_us"), "-1");
        } else {
            Files.writeString(group.resolve("cpu.max"), "max " + periodMicros());
        }
    }

    private static long periodMicros() {
        return PERIOD.toNanos() / 1_000;
    }
}

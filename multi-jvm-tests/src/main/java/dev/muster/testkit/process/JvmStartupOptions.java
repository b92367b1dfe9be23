package dev.muster.testkit.process;

import dev.muster.harness.ChildJvm;
import dev.muster.testkit.classpath.CacheDirectory;
import dev.muster.testkit.classpath.ClassFiles;
import dev.muster.testkit.classpath.ClassPath;
import dev.muster.testkit.classpath.ClassPathOverlay;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What all JVMs of a conductor start with.
 *
 * @param archivedEntries the beginning of the class path, which an archive of classes was made for
 * @param otherEntries the rest of the class path
 * @param flags besides those of {@link #defaultFlags}; they use the archive, if there is one
 */
record JvmStartupOptions(List<Path> archivedEntries, List<Path> otherEntries, List<String> flags) {
    private static final Duration LOCK_TIMEOUT = Duration.ofMinutes(4);
    private static final Duration LOCK_POLL = Duration.ofMillis(100);
    private static final int MAX_CACHED_ARCHIVES = 4;
    private static final int MAX_CACHED_JARS = 64;

    /** What was prepared in this JVM already: a test run prepares once, not once for each test. */
    private static final Map<String, JvmStartupOptions> PREPARED = new HashMap<>();

    /** The class path as it is, and no archive. */
    static JvmStartupOptions withoutArchive() {
        return new JvmStartupOptions(
                List.of(),
                Stream.of(ClassPath.rawClassPath().split(File.pathSeparator))
                        .map(Path::of)
                        .toList(),
                List.of());
    }

    /**
     * The same with other classes before it. An archive serves only who finds in its jars what was found when it was made, at
     * the beginning of the class path; if the other classes leave that as it is, they follow these jars.
     */
    JvmStartupOptions withOverlay(ClassPathOverlay overlay) throws IOException {
        if (overlay.equals(ClassPathOverlay.NONE)) {
            return this;
        }
        List<Path> keptArchived = overlay.removeReplaced(archivedEntries);
        List<Path> keptOthers = overlay.removeReplaced(otherEntries);
        if (keptArchived.equals(archivedEntries) && !ClassFiles.containsAny(archivedEntries, overlay.classNames())) {
            return new JvmStartupOptions(archivedEntries, concat(overlay.jars(), keptOthers), flags);
        }
        return new JvmStartupOptions(List.of(), concat(overlay.jars(), concat(keptArchived, keptOthers)), List.of());
    }

    private static List<Path> concat(List<Path> first, List<Path> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** As the command line wants it. */
    String classPath() {
        return concat(archivedEntries, otherEntries).stream()
                .map(Path::toString)
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** All flags of a forked JVM, which favor a quick start over peak speed. */
    List<String> flagsFor(JvmLaunchSpec launch) {
        List<String> all = new ArrayList<>();
        boolean collectorChosen = launch.flags().stream().anyMatch(JvmStartupOptions::selectsGarbageCollector);
        defaultFlags().stream()
                .filter(flag -> !(collectorChosen && selectsGarbageCollector(flag)))
                .forEach(all::add);
        all.addAll(flags);
        all.add("-XX:ErrorFile=" + errorFile(launch.log()));
        all.addAll(launch.flags());
        return all;
    }

    /** What a JVM that crashes writes lies beside its log, and not in the folder that the test runs in. */
    private static Path errorFile(Path log) {
        Path absolute = log.toAbsolutePath();
        return absolute.resolveSibling(absolute.getFileName() + ".hs_err_pid%p");
    }

    /** Of these a JVM refuses two, instead of taking the last. */
    private static boolean selectsGarbageCollector(String flag) {
        return flag.matches("-XX:\\+Use\\w+GC");
    }

    /** What every JVM gets; part of what makes an archive of classes fit. */
    static List<String> defaultFlags() {
        List<String> all = new ArrayList<>(ChildJvm.smallNodeFlags());
        all.add("-XX:-UsePerfData");
        return all;
    }

    /** The packed class path and the archive of {@code warmup}, made now unless it is there. */
    static synchronized JvmStartupOptions getOrPrepare(WarmupRun warmup) throws InterruptedException {
        String key = warmup.cacheDirectory() + "\n"
                + warmup.targetFactory().getClass().getName();
        JvmStartupOptions cached = PREPARED.get(key);
        if (cached == null) {
            cached = prepare(warmup);
            PREPARED.put(key, cached);
        }
        return cached;
    }

    private static JvmStartupOptions prepare(WarmupRun warmup) throws InterruptedException {
        try {
            Files.createDirectories(warmup.cacheDirectory());
            try (FileChannel file = FileChannel.open(
                            warmup.cacheDirectory().resolve("lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
                    FileLock lock = acquireLock(file)) {
                return prepareLocked(lock, warmup);
            }
        } catch (IOException | UncheckedIOException failure) { // unchecked: from the walk through a folder
            System.err.println("Nodes start with the unmodified class path, because the cache "
                    + warmup.cacheDirectory() + " cannot be used: " + failure);
            return withoutArchive();
        }
    }

    /** Another build's rehearsal takes seconds; who holds the lock for minutes hangs. */
    private static FileLock acquireLock(FileChannel file) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + LOCK_TIMEOUT.toNanos();
        FileLock lock = file.tryLock();
        while (lock == null) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IOException(
                        "Another process has held the cache lock for " + LOCK_TIMEOUT.toMinutes() + " min");
            }
            LockSupport.parkNanos(LOCK_POLL.toNanos());
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            lock = file.tryLock();
        }
        return lock;
    }

    private static JvmStartupOptions prepareLocked(FileLock lock, WarmupRun warmup)
            throws IOException, InterruptedException {
        if (!lock.isValid()) {
            throw new IOException("The cache lock is no longer valid");
        }
        ClassPath unpacked = ClassPath.ofThisJvm();
        ClassPath packed = unpacked.packDirectories(warmup.cacheDirectory());
        boolean isLoadedFromDirectory = unpacked.isLoadedFromDirectory(ForkedJvmMain.class)
                || unpacked.isLoadedFromDirectory(warmup.targetFactory().getClass());
        ClassPath archivedEntries = isLoadedFromDirectory ? packed : packed.withoutDirectories();
        CacheDirectory cache = new CacheDirectory(warmup.cacheDirectory());
        Optional<Path> archive = CdsArchive.getOrCreate(warmup, archivedEntries);
        cache.markUsed(
                Stream.concat(packed.directories().stream(), archive.stream()).toList());
        cache.evictLeastRecentlyUsed(".jsa", MAX_CACHED_ARCHIVES);
        cache.evictLeastRecentlyUsed(".jar", MAX_CACHED_JARS);
        cache.deleteUnfinished();
        return new JvmStartupOptions(
                archivedEntries.entries(),
                isLoadedFromDirectory ? List.of() : packed.directories(),
                archive.map(CdsArchive::jvmFlags).orElse(List.of()));
    }
}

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
 * The class path and options that all JVMs of a conductor start with.
 *
 * @param archivedEntries the prefix of the class path that the class data sharing archive covers
 * @param otherEntries the rest of the class path
 * @param flags options in addition to {@link #defaultFlags}, which enable the archive if there is one
 */
record JvmStartupOptions(List<Path> archivedEntries, List<Path> otherEntries, List<String> flags) {
    private static final Duration LOCK_TIMEOUT = Duration.ofMinutes(4);
    private static final Duration LOCK_POLL = Duration.ofMillis(100);
    private static final int MAX_CACHED_ARCHIVES = 4;
    private static final int MAX_CACHED_JARS = 64;

    /** Caches the prepared options, so that they are prepared once per JVM instead of once per test. */
    private static final Map<String, JvmStartupOptions> PREPARED = new HashMap<>();

    /** Returns options with the unmodified class path and no archive. */
    static JvmStartupOptions withoutArchive() {
        return new JvmStartupOptions(
                List.of(),
                Stream.of(ClassPath.rawClassPath().split(File.pathSeparator))
                        .map(Path::of)
                        .toList(),
                List.of());
    }

    /**
     * Returns these options with an overlay. An archive is valid only if its jars are unchanged and come first on the
     * class path. If the overlay neither shadows nor replaces any of them, it is inserted after them; otherwise it
     * comes first and the archive is not used.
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

    /** Returns the class path in command-line format. */
    String classPath() {
        return concat(archivedEntries, otherEntries).stream()
                .map(Path::toString)
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Returns all options of a forked JVM. They favor fast startup over peak performance. */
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

    /** Places a JVM's crash report next to its log instead of in the working directory. */
    private static Path errorFile(Path log) {
        Path absolute = log.toAbsolutePath();
        return absolute.resolveSibling(absolute.getFileName() + ".hs_err_pid%p");
    }

    /** Detects collector options, because a JVM rejects two of them instead of using the last. */
    private static boolean selectsGarbageCollector(String flag) {
        return flag.matches("-XX:\\+Use\\w+GC");
    }

    /** Returns the options that every JVM gets. They are part of the archive's cache key. */
    static List<String> defaultFlags() {
        List<String> all = new ArrayList<>(ChildJvm.smallNodeFlags());
        all.add("-XX:-UsePerfData");
        return all;
    }

    /** Returns options with the packed class path and the warm-up's archive, creating both if necessary. */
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
        } catch (IOException | UncheckedIOException failure) { // Walking a directory throws the unchecked variant.
            System.err.println("Nodes start with the unmodified class path, because the cache "
                    + warmup.cacheDirectory() + " cannot be used: " + failure);
            return withoutArchive();
        }
    }

    /**
     * Acquires the cache lock with a timeout. Another build's warm-up takes seconds, so a holder that needs minutes is
     * stuck.
     */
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

package dev.muster.testkit.process;

import dev.muster.harness.Jvm;
import dev.muster.testkit.classpath.CacheFolder;
import dev.muster.testkit.classpath.ClassFiles;
import dev.muster.testkit.classpath.ClassPath;
import dev.muster.testkit.classpath.Overlay;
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
 * @param archived the beginning of the class path, which an archive of classes was made for
 * @param others the rest of the class path
 * @param flags besides those of {@link #flagsOfTheKit}; they use the archive, if there is one
 */
record Startup(List<Path> archived, List<Path> others, List<String> flags) {
    private static final Duration LOCK_TIMEOUT = Duration.ofMinutes(4);
    private static final Duration LOCK_POLL = Duration.ofMillis(100);
    private static final int KEPT_ARCHIVES = 4;
    private static final int KEPT_JARS = 64;

    /** What was prepared in this JVM already: a test run prepares once, not once for each test. */
    private static final Map<String, Startup> PREPARED = new HashMap<>();

    /** The class path as it is, and no archive. */
    static Startup plain() {
        return new Startup(
                List.of(),
                Stream.of(ClassPath.textOfThisJvm().split(File.pathSeparator))
                        .map(Path::of)
                        .toList(),
                List.of());
    }

    /**
     * The same with other classes before it. An archive serves only who finds in its jars what was found when it was made, at
     * the beginning of the class path; if the other classes leave that as it is, they follow these jars.
     */
    Startup under(Overlay overlay) throws IOException {
        if (overlay.equals(Overlay.NONE)) {
            return this;
        }
        List<Path> keptArchived = overlay.leave(archived);
        List<Path> keptOthers = overlay.leave(others);
        if (keptArchived.equals(archived) && !ClassFiles.hasAny(archived, overlay.classNames())) {
            return new Startup(archived, joined(overlay.jars(), keptOthers), flags);
        }
        return new Startup(List.of(), joined(overlay.jars(), joined(keptArchived, keptOthers)), List.of());
    }

    private static List<Path> joined(List<Path> first, List<Path> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** As the command line wants it. */
    String classPath() {
        return joined(archived, others).stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** All flags of a forked JVM, which favour a quick start over peak speed. */
    List<String> flagsOf(Launch launch) {
        List<String> all = new ArrayList<>();
        boolean collectorChosen = launch.flags().stream().anyMatch(Startup::choosesCollector);
        flagsOfTheKit().stream()
                .filter(flag -> !(collectorChosen && choosesCollector(flag)))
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
    private static boolean choosesCollector(String flag) {
        return flag.matches("-XX:\\+Use\\w+GC");
    }

    /** What every JVM gets; part of what makes an archive of classes fit. */
    static List<String> flagsOfTheKit() {
        List<String> all = new ArrayList<>(Jvm.smallNodeFlags());
        all.add("-XX:-UsePerfData");
        return all;
    }

    /** The packed class path and the archive of {@code rehearsal}, made now unless it is there. */
    static synchronized Startup of(Rehearsal rehearsal) throws InterruptedException {
        String key = rehearsal.cache() + "\n" + rehearsal.start().getClass().getName();
        Startup known = PREPARED.get(key);
        if (known == null) {
            known = prepared(rehearsal);
            PREPARED.put(key, known);
        }
        return known;
    }

    private static Startup prepared(Rehearsal rehearsal) throws InterruptedException {
        try {
            Files.createDirectories(rehearsal.cache());
            try (FileChannel file = FileChannel.open(
                            rehearsal.cache().resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                    FileLock lock = lock(file)) {
                return preparedUnder(lock, rehearsal);
            }
        } catch (IOException | UncheckedIOException failure) { // unchecked: from the walk through a folder
            System.err.println("nodes start from the class path as it is, because " + rehearsal.cache()
                    + " cannot be used: " + failure);
            return plain();
        }
    }

    /** Another build's rehearsal takes seconds; who holds the lock for minutes hangs. */
    private static FileLock lock(FileChannel file) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + LOCK_TIMEOUT.toNanos();
        FileLock lock = file.tryLock();
        while (lock == null) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IOException("another process has held its lock for " + LOCK_TIMEOUT.toMinutes() + " min");
            }
            LockSupport.parkNanos(LOCK_POLL.toNanos());
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            lock = file.tryLock();
        }
        return lock;
    }

    private static Startup preparedUnder(FileLock held, Rehearsal rehearsal) throws IOException, InterruptedException {
        if (!held.isValid()) {
            throw new IOException("its lock is gone");
        }
        ClassPath unpacked = ClassPath.ofThisJvm();
        ClassPath packed = unpacked.packed(rehearsal.cache());
        boolean fromFolder = unpacked.hasInFolder(NodeProcess.class)
                || unpacked.hasInFolder(rehearsal.start().getClass());
        ClassPath archived = fromFolder ? packed : packed.withoutFolders();
        CacheFolder cache = new CacheFolder(rehearsal.cache());
        Optional<Path> archive = SharedArchive.of(rehearsal, archived);
        cache.used(Stream.concat(packed.folders().stream(), archive.stream()).toList());
        cache.forgetOldest(".jsa", KEPT_ARCHIVES);
        cache.forgetOldest(".jar", KEPT_JARS);
        cache.forgetUnfinished();
        return new Startup(
                archived.entries(),
                fromFolder ? List.of() : packed.folders(),
                archive.map(SharedArchive::flags).orElse(List.of()));
    }
}

package dev.muster.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;

/**
 * The adjustable wall clock of one process, as read by {@link System#currentTimeMillis} and
 * {@link java.time.Instant#now}. {@link System#nanoTime}, and with it all waits and timers, is unaffected, just as when
 * an operator or NTP sets a machine's clock. Thread safe.
 *
 * <p>libfaketime is preloaded at launch ({@link LaunchFeature#CLOCK}) and replaces the clock functions of the C
 * library. It reads the offset from a file on every call, so reading the clock takes about ten microseconds. Caching
 * the offset would delay the effect of a jump.
 */
public final class WallClock {
    private static final List<Path> LIBRARY_DIRECTORIES =
            List.of(Path.of("/usr/lib"), Path.of("/usr/lib64"), Path.of("/usr/local/lib"), Path.of("/lib"));
    /** The thread-safe variant of the library. */
    private static final String LIBRARY = "faketime/libfaketimeMT.so.1";

    private static final Duration TOLERANCE = Duration.ofSeconds(1);
    private static final Duration EFFECT_TIMEOUT = Duration.ofSeconds(30);
    private static final int NANOS_PER_MILLI = 1_000_000;

    private final Path offsetFile;
    private final JvmProcess<?> process;
    private Duration offset = Duration.ZERO;

    WallClock(Path offsetFile, JvmProcess<?> process) {
        this.offsetFile = offsetFile;
        this.process = process;
    }

    /**
     * Creates the offset file and returns an environment that preloads libfaketime with it.
     *
     * @throws org.opentest4j.TestAbortedException if libfaketime is not installed
     */
    static ProcessEnvironment withFakeTime(ProcessEnvironment processEnvironment, Path offsetFile) throws IOException {
        Optional<Path> library = findLibrary(LIBRARY_DIRECTORIES);
        Assumptions.assumeTrue(
                library.isPresent(),
                "setting the wall clock of a process needs libfaketime, which is not installed here"
                        + " (Linux only; package faketime on Debian, libfaketime elsewhere)");
        Files.writeString(offsetFile, formatOffset(Duration.ZERO));
        String preloads = processEnvironment.environment().getOrDefault("LD_PRELOAD", "");
        return processEnvironment
                .withVariable("LD_PRELOAD", library.orElseThrow() + (preloads.isEmpty() ? "" : ":" + preloads))
                .withVariable("FAKETIME_TIMESTAMP_FILE", offsetFile.toString())
                .withVariable("FAKETIME_NO_CACHE", "1")
                .withVariable("FAKETIME_DONT_FAKE_MONOTONIC", "1")
                .withVariable("DONT_FAKE_MONOTONIC", "1")
                // This workaround assumes a faked monotonic clock. With a real one, it would end waits early.
                .withVariable("FAKETIME_FORCE_MONOTONIC_FIX", "0")
                .withVariable("NO_FAKE_STAT", "1");
    }

    /** Searches each directory and its immediate subdirectories, because Debian has one for each architecture. */
    static Optional<Path> findLibrary(List<Path> directories) {
        for (Path directory : directories) {
            if (Files.isReadable(directory.resolve(LIBRARY))) {
                return Optional.of(directory.resolve(LIBRARY));
            }
            try (DirectoryStream<Path> subdirectories = Files.newDirectoryStream(directory, Files::isDirectory)) {
                for (Path subdirectory : subdirectories) {
                    if (Files.isReadable(subdirectory.resolve(LIBRARY))) {
                        return Optional.of(subdirectory.resolve(LIBRARY));
                    }
                }
            } catch (IOException unreadable) {
                // Try the next directory.
            }
        }
        return Optional.empty();
    }

    /** Formats the offset as signed seconds with three decimals. */
    static String formatOffset(Duration offset) {
        Duration length = offset.abs();
        return String.format(
                Locale.ROOT,
                "%s%d.%03d",
                offset.isNegative() ? "-" : "+",
                length.toSeconds(),
                length.toNanosPart() / NANOS_PER_MILLI);
    }

    /**
     * Moves the clock forward, or backward if {@code amount} is negative, with millisecond precision. Returns once the
     * process reads the new time. A paused process reads it when it resumes.
     *
     * @throws ProcessGoneException if the process is not running
     */
    public synchronized void jump(Duration amount) throws InterruptedException {
        setOffset(offset.plus(amount));
    }

    /** Returns how far the clock is ahead of the host's clock; negative if it is behind. */
    public synchronized Duration offset() {
        return offset;
    }

    /** Undoes all jumps and returns once the process reads the host's time. */
    public synchronized void reset() throws InterruptedException {
        setOffset(Duration.ZERO);
    }

    private void setOffset(Duration target) throws InterruptedException {
        try {
            Path next = offsetFile.resolveSibling(offsetFile.getFileName() + ".next");
            Files.writeString(next, formatOffset(target));
            Files.move(next, offsetFile, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to set the clock of " + process.name(), failure);
        }
        offset = target;
        if (!process.isPaused()) {
            verifyOffset(target);
        }
    }

    private void verifyOffset(Duration target) throws InterruptedException {
        long before = System.currentTimeMillis();
        long remoteMillis = process.call(ignored -> System.currentTimeMillis(), EFFECT_TIMEOUT);
        long after = System.currentTimeMillis();
        long minMillis = before + target.toMillis() - TOLERANCE.toMillis();
        long maxMillis = after + target.toMillis() + TOLERANCE.toMillis();
        if (remoteMillis < minMillis || remoteMillis > maxMillis) {
            throw new IllegalStateException("The clock offset of " + process.name() + " was set to " + target
                    + ", but the measured offset is " + Duration.ofMillis(remoteMillis - after));
        }
    }
}

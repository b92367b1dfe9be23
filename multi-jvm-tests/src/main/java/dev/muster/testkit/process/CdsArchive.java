package dev.muster.testkit.process;

import dev.muster.testkit.classpath.ClassPath;
import dev.muster.testkit.classpath.ContentHash;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Creates the class data sharing archive of a warm-up run (JEP 350, dynamic archives). Any JVM whose class path starts
 * with that of the warm-up can map it.
 *
 * <p>The warm-up JVM must exit through {@code System.exit}, which writes the archive. A JVM whose options are
 * incompatible with the archive starts without it ({@code -Xshare:auto}).
 */
final class CdsArchive {
    /** The system property that makes a JVM exit in the way that writes the archive. */
    static final String WARMUP_PROPERTY = "muster.testkit.rehearsal";

    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(2);

    private CdsArchive() {}

    /**
     * Returns the archive for the class path, creating it if necessary. If that fails, prints the reason and returns
     * empty.
     */
    static Optional<Path> getOrCreate(WarmupRun warmup, ClassPath classPath) throws InterruptedException {
        Path archive = warmup.cacheDirectory().resolve("classes-" + cacheKey(warmup, classPath) + ".jsa");
        if (Files.exists(archive)) {
            return Optional.of(archive);
        }
        try {
            create(archive, warmup, classPath);
            return Optional.of(archive);
        } catch (IOException | RuntimeException failure) {
            System.err.println(
                    "Nodes start without a class data sharing archive, because creating it failed: " + failure);
            return Optional.empty();
        }
    }

    /**
     * Returns the options that make a JVM use the archive. They disable address randomization for it, because
     * relocating the archive would rewrite all its pointers on every start.
     */
    static List<String> jvmFlags(Path archive) {
        return List.of(
                "-Xshare:auto",
                "-XX:SharedArchiveFile=" + archive,
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0",
                "-Xlog:cds=off",
                "-Xlog:cds+dynamic=off");
    }

    /** Returns the file's ctime, which unlike its modification time cannot be set back. */
    private static String changeTimeOf(Path jar) {
        try {
            return Files.getAttribute(jar, "unix:ctime").toString();
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return "";
        }
    }

    /**
     * Hashes everything that the JVM validates when mapping an archive, plus the ctime of each jar and the class of the
     * warm-up.
     */
    static String cacheKey(WarmupRun warmup, ClassPath classPath) {
        StringBuilder key = new StringBuilder()
                .append(System.getProperty("java.home"))
                .append('\n')
                .append(System.getProperty("java.vm.version"))
                .append('\n')
                .append(JvmStartupOptions.defaultFlags())
                .append('\n')
                .append(warmup.targetFactory().getClass().getName().replaceAll("\\$\\$Lambda.*", ""))
                .append('\n');
        classPath
                .entries()
                .forEach(jar -> key.append(jar)
                        .append(' ')
                        .append(jar.toFile().length())
                        .append(' ')
                        .append(jar.toFile().lastModified())
                        .append(' ')
                        .append(changeTimeOf(jar))
                        .append('\n'));
        return ContentHash.of(key.toString());
    }

    private static void create(Path archive, WarmupRun warmup, ClassPath classPath)
            throws IOException, InterruptedException {
        Path unfinished = archive.resolveSibling(archive.getFileName() + ".unfinished");
        Files.deleteIfExists(unfinished);
        Path log = warmup.cacheDirectory().resolve("rehearsal.log");
        Files.deleteIfExists(log);
        JvmStartupOptions startupOptions = new JvmStartupOptions(
                classPath.entries(),
                List.of(),
                List.of(
                        "-XX:ArchiveClassesAtExit=" + unfinished,
                        "-XX:ErrorFile=" + warmup.cacheDirectory().resolve("rehearsal-crash.log"),
                        "-D" + WARMUP_PROPERTY + "=true"));
        try (Conductor conductor = Conductor.open(startupOptions)) {
            conductor
                    .launch(JvmLaunchSpec.of("rehearsal", log), warmup.targetFactory())
                    .stopGracefully(WRITE_TIMEOUT);
        }
        if (!Files.exists(unfinished)) {
            throw new IOException("The warm-up JVM wrote no archive; " + JvmProcess.describeLogEnd(log));
        }
        Files.move(unfinished, archive, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}

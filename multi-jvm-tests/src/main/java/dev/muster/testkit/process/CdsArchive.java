package dev.muster.testkit.process;

import dev.muster.harness.LogTail;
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
 * The archive of class data that a rehearsal leaves (JEP 350, dynamic archives): mapped by each JVM whose class path begins
 * with the one of the rehearsal.
 *
 * <p>The rehearsed JVM must end by {@code System.exit}, which writes the archive. JVMs that cannot map it, because of
 * flags of theirs, start without ({@code -Xshare:auto}).
 */
final class CdsArchive {
    /** Tells a rehearsed JVM to end in the way that writes the archive. */
    static final String WARMUP_PROPERTY = "muster.testkit.rehearsal";

    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(2);

    private CdsArchive() {}

    /** The archive for that class path, made now unless it is there; empty, and said why, if it cannot be made. */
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
     * The flags of a JVM that uses it. It is mapped where it was made for: elsewhere, as a JVM does to be harder to attack,
     * each start would rewrite all its pointers.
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

    /** When the file was made or replaced, by the system's own account, which is not set back as a modification time is. */
    private static String changeTimeOf(Path jar) {
        try {
            return Files.getAttribute(jar, "unix:ctime").toString();
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return "";
        }
    }

    /** All that the JVM compares when it maps an archive, whether a jar was replaced, and what the rehearsal runs. */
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
            throw new IOException("The warm-up JVM wrote no archive; its log ends:\n"
                    + LogTail.readLastLines(log, JvmProcess.TAIL_LINES));
        }
        Files.move(unfinished, archive, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}

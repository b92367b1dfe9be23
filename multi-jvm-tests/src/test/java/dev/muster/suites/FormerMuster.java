package dev.muster.suites;

import dev.muster.harness.WorkDirectory;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.classpath.ClassPath;
import dev.muster.testkit.classpath.ClassPathOverlay;
import dev.muster.testkit.classpath.ContentHash;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.opentest4j.TestAbortedException;

/**
 * The releases of Muster, whose stored data every later one must read. Each constant is the folder into which
 * {@link #unpack} puts a jar of that commit, for {@code @ClusterTest(release = ...)}.
 */
final class FormerMuster {
    /** Has entities and replicated data, but no stored messages yet. */
    static final String OLDEST = "target/releases/9d59e53";

    /** Also has stored messages, reminders, workflows, consumers and locks. */
    static final String WITH_WORKFLOWS = "target/releases/fa4e619f";

    /** Also has PostgreSQL and live updates. Its nodes do not answer a challenge to the cluster record. */
    static final String WITH_POSTGRESQL = "target/releases/1e402c5a";

    /** Also has views, rate limits and erasure jobs. */
    static final String WITH_VIEWS = "target/releases/b0dbc0ff";

    /** Also has schedules, expiring keys and hand-overs, but neither request contexts nor placement keys. */
    static final String WITH_SCHEDULES = "target/releases/d7d4f6ee";

    /** Also has request contexts, placement keys and beans. */
    static final String WITH_CONTEXTS = "target/releases/846288a6";

    /** Also has held shares and keys that belong to a principal. Its keyspaces have table version 2. */
    static final String WITH_HELD_SHARES = "target/releases/439c92586";

    /** Also has the key archive and Cassandra's fast fence, but no extensions, so its upgrade is a full stop too. */
    static final String PREVIOUS = "target/releases/bd94942b2";

    /** A commit never changes, so all checkouts share its jar, like those of their dependencies. */
    private static final Path CACHE = Path.of(System.getProperty("user.home"), ".m2", "muster-releases");

    /** The modules that a node uses. Earlier releases lack some of them. */
    private static final List<String> MODULES =
            List.of("membership", "entity-api", "entities", "workflows", "sharding", "crdt", "persistence", "runtime");

    private static final Pattern FILE =
            Pattern.compile("(?:" + String.join("|", MODULES) + ")/src/main/(?:java|resources)/(.*[^/])");
    private static final String SETTINGS = "reference.conf";

    /**
     * Protobuf is optional, and these tests run without it. The classes that need it are never loaded, so they are compiled
     * against Pekko's copy.
     */
    private static final String PROTOBUF_IMPORT = "import com.google.protobuf.";

    private static final String SHADED_PROTOBUF_IMPORT = "import org.apache.pekko.protobufv3.internal.";

    private FormerMuster() {}

    /** Aborts the tests with the reason if the release has to be compiled and the Git history lacks the commit. */
    static void unpack(String release) throws IOException, InterruptedException {
        Path folder = Path.of(release).toAbsolutePath();
        String commit = folder.getFileName().toString();
        WorkDirectory.deleteRecursively(folder);
        Path jar = Files.createDirectories(folder).resolve("muster.jar");
        Path cached = CACHE.resolve(commit + "-" + hashOfBuild() + ".jar");
        if (Files.isReadable(cached)) {
            Files.copy(cached, jar);
            return;
        }
        Path work = folder.resolveSibling(commit + "-build");
        WorkDirectory.deleteRecursively(work);
        Path sources = Files.createDirectories(work.resolve("sources"));
        extractSources(commit, sources);
        Files.move(ClassPathOverlay.of(List.of(sources), work).jars().get(0), jar);
        try {
            Path unfinished = Files.createTempFile(Files.createDirectories(CACHE), commit, ".unfinished");
            Files.copy(jar, unfinished, StandardCopyOption.REPLACE_EXISTING);
            Files.move(unfinished, cached, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException unwritable) {
            System.err.println(
                    "Release " + commit + " will be compiled again, because it cannot be cached: " + unwritable);
        }
    }

    /** Hashes what the jar depends on besides the commit: the JDK, the libraries and the selection of sources. */
    private static String hashOfBuild() {
        List<String> libraries = Stream.of(ClassPath.rawClassPath().split(File.pathSeparator))
                .map(entry -> new File(entry).getName())
                .filter(name -> name.endsWith(".jar") && !name.startsWith("muster-"))
                .sorted()
                .toList();
        return ContentHash.of(List.of(Runtime.version().feature(), libraries, FILE, SHADED_PROTOBUF_IMPORT)
                .toString());
    }

    private static void extractSources(String commit, Path folder) throws IOException, InterruptedException {
        Path archive = folder.resolveSibling(commit + ".zip");
        List<String> command =
                List.of("git", "-C", "..", "archive", "--format=zip", "--output=" + archive, commit, "*/src/main/*");
        Process git = start(command, commit);
        String said = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (git.waitFor() != 0) {
            throw new TestAbortedException("the history of this checkout must have commit " + commit
                    + ", but a shallow clone and an archive of sources have not; git says: " + said.strip());
        }
        unpack(archive, folder);
    }

    private static Process start(List<String> command, String commit) {
        try {
            return new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException noGit) {
            throw new TestAbortedException("git must be installed to get commit " + commit + ": " + noGit.getMessage());
        }
    }

    /** Extracts all modules into one directory and concatenates their {@code reference.conf} files. */
    private static void unpack(Path archive, Path folder) throws IOException {
        StringBuilder settings = new StringBuilder();
        try (ZipFile zip = new ZipFile(archive.toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                Matcher file = FILE.matcher(entry.getName());
                if (!file.matches()) {
                    continue;
                }
                byte[] content = zip.getInputStream(entry).readAllBytes();
                if (file.group(1).equals(SETTINGS)) {
                    settings.append(new String(content, StandardCharsets.UTF_8)).append('\n');
                } else {
                    Path target = folder.resolve(file.group(1));
                    Files.createDirectories(target.getParent());
                    Files.write(target, entry.getName().endsWith(".java") ? withShadedProtobuf(content) : content);
                }
            }
        }
        Files.writeString(folder.resolve(SETTINGS), settings);
    }

    private static byte[] withShadedProtobuf(byte[] source) {
        return new String(source, StandardCharsets.UTF_8)
                .replace(PROTOBUF_IMPORT, SHADED_PROTOBUF_IMPORT)
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Takes the upgrade step for {@link #OLDEST}, which leaves its journal readable for everybody. */
    static void makeJournalPrivate(Cluster cluster) throws IOException {
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(cluster.folder().resolve("data"), "journal.db*")) {
            for (Path file : files) {
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
            }
        }
    }
}

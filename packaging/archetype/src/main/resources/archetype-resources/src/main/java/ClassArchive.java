package ${package};

import dev.muster.runtime.Node;
import dev.muster.runtime.web.WebResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes a class data sharing archive beside the jar, from which a node starts faster. The archive is valid only for
 * that jar and for the JDK that runs this class. Arguments are the JVM options for the collector and the heap.
 */
public final class ClassArchive {
    private ClassArchive() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        String jar = Path.of(System.getProperty("java.class.path")).toAbsolutePath().toString();
        if (!jar.endsWith(".jar") || !Files.isRegularFile(Path.of(jar))) {
            throw new IllegalArgumentException("The class path must be one jar, was " + jar);
        }
        Path archive = Path.of(jar.substring(0, jar.lastIndexOf('.')) + ".jsa");
        Path work = Files.createTempDirectory(archive.getParent(), "training");
        try {
            // The empty file replaces application.conf, which may name a real store or cluster.
            Files.createFile(work.resolve("empty.conf"));
            runJava(work, "-XX:DumpLoadedClassList=classes", "-XX:TieredStopAtLevel=1", "-Dconfig.file=empty.conf",
                    "-cp", jar, Training.class.getName());
            List<String> dump = new ArrayList<>(
                    arguments.length > 0 ? List.of(arguments) : List.of("-XX:+UseG1GC", "-Xmx512m"));
            dump.addAll(List.of(
                    "-Xshare:dump", "-XX:SharedClassListFile=classes", "-XX:SharedArchiveFile=new.jsa", "-cp", jar));
            runJava(work, dump.toArray(String[]::new));
            // A truncated archive can crash the JVM, so only a complete one gets the final name.
            Files.move(work.resolve("new.jsa"), archive, StandardCopyOption.ATOMIC_MOVE);
            System.out.println("Wrote " + archive);
        } finally {
            try (Stream<Path> files = Files.walk(work)) {
                files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
            }
        }
    }

    private static void runJava(Path directory, String... arguments) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.command().addAll(List.of(arguments));
        // Variables may name a real store or cluster, too. Only the locale is kept, which file names depend on.
        command.environment().keySet().retainAll(List.of("LANG", "LC_ALL", "LC_CTYPE"));
        Process process = command.directory(directory.toFile()).redirectErrorStream(true).start();
        byte[] output = process.getInputStream().readAllBytes();
        if (process.waitFor() != 0) {
            System.err.writeBytes(output);
            throw new IOException("Failed to run " + command.command());
        }
    }

    /**
     * Loads the classes to archive, by serving one request on a lone node with a temporary store. It does not call
     * {@link Main}, which may connect to real systems.
     */
    static final class Training {
        public static void main(String[] arguments) throws IOException {
            if (Training.class.getResource("/org/sqlite/JDBC.class") == null) {
                Node.named("training").port(0).start().close(); // Any other store would need a server.
                return;
            }
            try (Node node = Node.named("training")
                    .port(0)
                    .entity(Counter.class, Counter::new)
                    .web(0, (started, routes) -> routes.get("/train", request -> WebResponse.text(
                            started.entity(Counter.class, "training").await(new Counter.Add(1)) + "\n")))
                    .start()) {
                node.webAddress().resolve("/train").toURL().openStream().close();
            }
        }
    }
}

package dev.muster.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Decides whether a test class uses real processes, sockets or clocks.
 *
 * <p>It searches the class file for the names of the APIs that provide them, and does the same for every class in the
 * same test directory that the class refers to, such as fixtures and superclasses. Production code is not searched,
 * because nearly all of it can reach an actor system. A class without a match counts as deterministic, so a gap in the
 * list costs a rerun but never hides a failure.
 */
final class TimingDependence {
    private static final Pattern TIMING_DEPENDENT_API = Pattern.compile(String.join(
            "|",
            // Processes
            "java/lang/Process",
            "dev/muster/(harness|cassandra)/",
            "dev/muster/faults/machine/SystemProgram\\b",
            "dev/muster/testkit/(ClusterTest|process/Conductor)\\b",
            // Sockets
            "java/net/(Server|Datagram)?Socket;",
            "java/net/http/",
            "java/nio/channels/\\w*(Socket|Datagram)Channel",
            "dev/muster/runtime/Node[;$]",
            "org/springframework/boot/(test/|SpringApplication|builder/)",
            // Clocks: the scheduler of an actor system, and polling with a deadline
            "org/apache/pekko/actor/(typed/)?ActorSystem",
            "org/apache/pekko/[\\w/]*/(Actor)?TestKit",
            "org/awaitility/"));

    private static final Pattern PROJECT_CLASS = Pattern.compile("dev/muster/[\\w/$]+");

    private TimingDependence() {}

    static boolean isTimingDependent(String testClassName) {
        if (testClassName.endsWith("IT")) {
            return true;
        }
        String testClass = testClassName.replace('.', '/');
        URL url = TimingDependence.class.getResource("/" + testClass + ".class");
        if (url == null || !url.getProtocol().equals("file")) {
            return false;
        }
        try {
            Path testDirectory = Path.of(url.toURI().resolve("./" + "../".repeat(packageDepth(testClass))));
            return reachesTimingDependentApi(testDirectory, testClass);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to read the class files of " + testClassName, failure);
        } catch (URISyntaxException failure) {
            throw new IllegalStateException("Failed to locate the class file of " + testClassName, failure);
        }
    }

    private static int packageDepth(String internalName) {
        return (int) internalName.chars().filter(character -> character == '/').count();
    }

    private static boolean reachesTimingDependentApi(Path testDirectory, String testClass) throws IOException {
        Set<String> seen = new HashSet<>(Set.of(testClass));
        Deque<String> pending = new ArrayDeque<>(List.of(testClass));
        while (!pending.isEmpty()) {
            String name = pending.remove();
            Path file = testDirectory.resolve(name + ".class");
            if (!Files.exists(file)) {
                continue;
            }
            // Class names are stored as plain text in the constant pool.
            String bytecode = Files.readString(file, StandardCharsets.ISO_8859_1);
            if (TIMING_DEPENDENT_API.matcher(bytecode).find()) {
                return true;
            }
            // Skip enclosing classes, because a nested class file always refers to them, even if it does not use them.
            PROJECT_CLASS
                    .matcher(bytecode)
                    .results()
                    .map(MatchResult::group)
                    .filter(referenced -> !name.startsWith(referenced + "$"))
                    .filter(seen::add)
                    .forEach(pending::add);
        }
        return false;
    }
}

package dev.muster.docs;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/tutorial.md}: adds its Java files to the archetype's, runs the unit tests, runs its shell
 * commands and compares their output with its {@code text} blocks. {@link ExampleProject} takes the place of Maven,
 * which {@code packaging/try-archetype} covers.
 */
@Tag("real-time")
@Tag("extended")
class TutorialTest {
    private static final MarkdownPage TUTORIAL = MarkdownPage.read(Path.of("docs/tutorial.md"));
    private static final String ARCHETYPE = "packaging/archetype/src/main/resources/archetype-resources";

    /** Ends any node that the commands leave running. The exit code is ignored, because the output is compared. */
    private static final String CLEANUP = "trap 'kill -9 $(jobs -pr) 2>/dev/null; wait; exit 0' EXIT\n";

    @TempDir
    Path directory;

    private static ExampleProject project;

    @BeforeAll
    static void compile(@TempDir Path buildDirectory) throws IOException {
        List<String> sources = new ArrayList<>();
        for (Path template : Checkout.files(ARCHETYPE, ".java")) {
            sources.add(Checkout.read(template).replace("${package}", "com.example"));
        }
        sources.addAll(TUTORIAL.code("java"));
        project = ExampleProject.compile(buildDirectory, sources);
    }

    @Test
    void the_stated_number_of_unit_tests_pass() throws Exception {
        long passed = project.runTests();

        assertThat(MarkdownPage.codeSpans(TUTORIAL.prose()))
                .filteredOn(span -> span.startsWith("Tests run:"))
                .containsExactly("Tests run: " + passed + ", Failures: 0");
    }

    @Test
    void one_node_prints_the_output_shown() throws Exception {
        assertCommandsPrintOutputShown(TUTORIAL.between("5. Run one node", "6. Run three nodes"));
    }

    @Test
    @Tag("slow")
    void three_nodes_and_a_killed_owner_print_the_output_shown() throws Exception {
        assertCommandsPrintOutputShown(TUTORIAL.between("5. Run one node", "Troubleshooting"));
    }

    private void assertCommandsPrintOutputShown(MarkdownPage steps) throws Exception {
        assumeTrue(isOnPath("bash") && isOnPath("curl"), "needs bash and curl");
        project.packageJar(directory.resolve("target/shop.jar"), "com.example.Main");
        // The tutorial appends a node's number to 808 for its HTTP port, and to 735 for its cluster port.
        int webPrefix = freePortPrefix(2000, 2500);
        int clusterPrefix = freePortPrefix(2500, 3000);
        String commands = steps.code("sh").stream()
                .filter(block -> !block.startsWith("mvn "))
                .collect(joining())
                .replaceAll("\\b808", String.valueOf(webPrefix))
                .replaceAll("\\b735", String.valueOf(clusterPrefix));
        String script = CLEANUP + "export MUSTER_WEB_PORT=" + webPrefix + "0\n" + commands;

        String output = Subprocess.run(directory, List.of("bash", "-c", script));

        // Any of the three nodes can be the owner.
        String expected = String.join("", steps.code("text")).replaceAll(":735[1-3]\n", ":PORT\n");
        String actual = output.replaceAll(":" + clusterPrefix + "[1-3]\n", ":PORT\n");
        assertThat(expected).isNotEmpty();
        assertThat(actual)
                .withFailMessage(
                        () -> "The tutorial shows:\n" + expected + "but its commands printed:\n" + actual + nodeLogs())
                .isEqualTo(expected);
    }

    private String nodeLogs() {
        return Checkout.files(directory.toString(), ".log").stream()
                .map(log -> log.getFileName() + ":\n" + Checkout.read(log))
                .collect(joining());
    }

    /** Returns a number that gives a free port when any of the digits 0 to 3 is appended. */
    private static int freePortPrefix(int from, int to) {
        return ThreadLocalRandom.current()
                .ints(100, from, to)
                .filter(prefix -> IntStream.rangeClosed(0, 3).allMatch(digit -> isFree(prefix * 10 + digit)))
                .findFirst()
                .orElseThrow();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }

    private static boolean isOnPath(String program) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .anyMatch(entry -> Files.isExecutable(Path.of(entry, program)));
    }
}

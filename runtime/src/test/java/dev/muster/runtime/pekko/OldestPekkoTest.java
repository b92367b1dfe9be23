package dev.muster.runtime.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link FailoverProgram} in a JVM whose Pekko modules are all of the oldest supported line. */
@Tag("slow")
@Tag("real-time")
class OldestPekkoTest {
    /** The same as {@code pekko.oldest.version} in this module's POM. */
    private static final String OLDEST = "1.2.1";

    private static final Path JARS = Path.of("target", "oldest-pekko");

    @Test
    void entities_fail_over_without_a_margin_and_are_handed_off_by_musters_coordinator(@TempDir Path work)
            throws IOException, InterruptedException {
        assumeTrue(Files.isDirectory(JARS), "needs the jars of Pekko " + OLDEST + ", which -Pslow downloads");
        Path output = work.resolve("output.txt");

        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPathWithOldestPekko(),
                        FailoverProgram.class.getName(),
                        work.resolve("data").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean hasEnded = program.waitFor(10, TimeUnit.MINUTES);

            assertThat(Files.readString(output)).contains(FailoverProgram.PASSED + OLDEST);
            assertThat(hasEnded).isTrue();
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    private static String classPathWithOldestPekko() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !new File(entry).getName().matches("pekko-.*testkit.*"))
                .map(OldestPekkoTest::replaceIfPekko)
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static String replaceIfPekko(String entry) {
        String name = new File(entry).getName();
        String suffix = "-" + Version.current() + ".jar";
        if (!name.startsWith("pekko-") || !name.endsWith(suffix)) {
            return entry;
        }
        Path oldest = JARS.resolve(name.replace(suffix, "-" + OLDEST + ".jar"));
        assertThat(oldest).as("a jar that the profile slow must download").exists();
        return oldest.toString();
    }
}

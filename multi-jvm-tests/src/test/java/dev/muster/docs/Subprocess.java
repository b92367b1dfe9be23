package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs a command as a reader of the manual would, with this JDK first on the path and no Muster variables set. */
final class Subprocess {
    static final Path JDK_BIN = Path.of(System.getProperty("java.home"), "bin");

    private static final long TIMEOUT_MINUTES = 4;

    /** These JVMs spend most of their short lives loading classes. */
    private static final String FAST_STARTUP =
            "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m -XX:MetaspaceSize=128m";

    private Subprocess() {}

    /** Returns the standard output of the command, and fails unless it exits with 0. */
    static String run(Path directory, List<String> command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(directory, "stdout", ".txt");
        Path errors = Files.createTempFile(directory, "stderr", ".txt");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("MUSTER_"));
        environment.merge("PATH", JDK_BIN.toString(), (path, jdk) -> jdk + File.pathSeparator + path);
        environment.put("JDK_JAVA_OPTIONS", FAST_STARTUP);
        environment.put("no_proxy", "127.0.0.1");

        Process process = builder.start();
        boolean hasExited;
        try {
            hasExited = process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES);
        } finally {
            if (process.isAlive()) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        }

        assertThat(hasExited && process.exitValue() == 0)
                .withFailMessage(
                        "%s %s:%n%s%s",
                        command.get(0),
                        hasExited ? "failed" : "timed out",
                        Checkout.read(output),
                        Checkout.read(errors))
                .isTrue();
        return Checkout.read(output);
    }
}

package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Tag("real-time")
class DebuggingTest {
    private static final Pattern INVITATION = Pattern.compile("n2 waits for a debugger at 127\\.0\\.0\\.1:(\\d+)");
    private static final String HANDSHAKE = "JDWP-Handshake";

    @TempDir
    Path logs;

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the socket table from /proc")
    void a_named_process_waits_for_a_debugger_at_the_printed_port_while_others_start() throws Exception {
        List<String> said = new CopyOnWriteArrayList<>();
        List<String> files = List.of(
                logs.resolve("n1.log").toString(), logs.resolve("n2.log").toString());
        try (Conductor conductor = Conductor.open()) {
            JvmProcess<Conductor> middle = conductor.launch(named(said), Conductor::open);

            long first = middle.call(inner -> pidOf(inner, "n1", files.get(0)), Until.PATIENCE);
            CompletableFuture<Long> second = CompletableFuture.supplyAsync(() -> launchSecond(middle, files.get(1)));
            Until.holds("invited", () -> port(said).isPresent());
            boolean waited = !second.isDone();
            resume(port(said).orElseThrow());

            assertThat(waited).isTrue();
            assertThat(second.get(2, TimeUnit.MINUTES)).isPositive().isNotEqualTo(first);
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the socket table from /proc")
    void a_process_that_waits_for_a_debugger_ends_with_its_conductor() throws Exception {
        List<String> said = new CopyOnWriteArrayList<>();
        String log = logs.resolve("n2.log").toString();
        try (Conductor conductor = Conductor.open()) {
            JvmProcess<Conductor> middle = conductor.launch(named(said), Conductor::open);
            CompletableFuture<Void> failure = CompletableFuture.runAsync(() -> launchSecond(middle, log));
            Until.holds("invited", () -> port(said).isPresent());
            int port = port(said).orElseThrow();
            Until.holds("listening", () -> isListening(port));

            middle.kill();

            Until.holds("nobody listens", () -> !isListening(port));
            assertThat(failure).failsWithin(Until.PATIENCE);
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads the socket table from /proc")
    void a_debugged_jvm_detects_its_debugger_and_does_not_pass_it_to_children() throws Exception {
        int port = Debugging.findFreePort();
        JvmLaunchSpec launch = JvmLaunchSpec.of("middle", logs.resolve("middle.log"))
                .withProcessEnvironment(
                        ProcessEnvironment.INHERITED.withVariable("JAVA_TOOL_OPTIONS", Debugging.jdwpFlag(port)));
        String log = logs.resolve("n1.log").toString();
        try (Conductor conductor = Conductor.open()) {
            CompletableFuture<JvmProcess<Conductor>> launched =
                    CompletableFuture.supplyAsync(() -> launchMiddle(conductor, launch));
            resume(port);
            JvmProcess<Conductor> middle = launched.get(2, TimeUnit.MINUTES);

            assertThat(middle.<Boolean>call(inner -> Debugging.isActive(), Until.PATIENCE))
                    .isTrue();
            assertThat(middle.<Long>call(inner -> pidOf(inner, "n1", log), Until.PATIENCE))
                    .isPositive();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "-agentlib:jdwp=transport=dt_socket,server=y,suspend=y,address=5005           | true",
                "-agentlib:jdwp=transport=dt_socket,server=y,address=5005                     | true",
                "-agentlib:jdwp=transport=dt_socket,suspend=n,server=n,address=localhost:5005 | true",
                "-Xrunjdwp:transport=dt_socket,server=y,suspend=y,address=5005                | true",
                "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=5005           | false",
                "-Dnode.options=-agentlib:jdwp=transport=dt_socket,address=localhost:5005     | false",
                "-Xmx256m                                                                     | false"
            })
    void a_jvm_counts_as_debugged_if_it_waits_for_a_debugger_but_not_if_it_only_listens(String option, boolean has) {
        assertThat(Debugging.hasDebugger(List.of("-ea", option))).isEqualTo(has);
    }

    @Test
    void debugging_is_off_unless_the_property_names_a_process() {
        assertThat(Debugging.isActive()).isFalse();
        assertThat(Debugging.isEnabledFor("n1")).isFalse();
        assertThat(Debugging.effectiveTimeout(Until.PATIENCE)).isEqualTo(Until.PATIENCE);
    }

    @Test
    void prints_how_to_attach_to_a_process_in_a_network_namespace() {
        JvmLaunchSpec launch = JvmLaunchSpec.of("n2", logs.resolve("n2.log"))
                .withProcessEnvironment(
                        new ProcessEnvironment(List.of("nsenter", "--net", "--target", "1", "--"), Map.of()));

        assertThat(Debugging.attachInstructions(launch, 4711, 5005))
                .startsWith("n2 waits for a debugger at 127.0.0.1:5005 in its own network")
                .contains("nsenter --net --target 4711 -- jdb -attach 127.0.0.1:5005", "socat TCP-LISTEN:5005");
    }

    /** Returns the launch spec of a conductor JVM in which debugging is enabled for the nodes n2 and n7. */
    private JvmLaunchSpec named(List<String> said) {
        return JvmLaunchSpec.of("middle", logs.resolve("middle.log"))
                .withFlags(List.of("-D" + Debugging.PROPERTY + "=n2, n7"))
                .withOutputListener((process, nanos, line) -> said.add(line));
    }

    private static long pidOf(Conductor conductor, String name, String log) throws Exception {
        return conductor
                .launch(JvmLaunchSpec.of(name, Path.of(log)), Tally::new)
                .pid();
    }

    private static JvmProcess<Conductor> launchMiddle(Conductor conductor, JvmLaunchSpec launch) {
        try {
            return conductor.launch(launch, Conductor::open);
        } catch (IOException | InterruptedException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static long launchSecond(JvmProcess<Conductor> middle, String log) {
        try {
            return middle.call(inner -> pidOf(inner, "n2", log), Until.PATIENCE);
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    private static Optional<Integer> port(List<String> lines) {
        return lines.stream()
                .map(INVITATION::matcher)
                .filter(Matcher::matches)
                .map(match -> Integer.parseInt(match.group(1)))
                .findFirst();
    }

    /** Acts as a debugger: performs the JDWP handshake and sends VirtualMachine.Resume (command set 1, command 9). */
    private static void resume(int port) throws Exception {
        Until.holds("listening", () -> isListening(port));
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            out.write(HANDSHAKE.getBytes(StandardCharsets.US_ASCII));
            assertThat(new String(in.readNBytes(HANDSHAKE.length()), StandardCharsets.US_ASCII))
                    .isEqualTo(HANDSHAKE);
            in.readNBytes(in.readInt() - Integer.BYTES); // Skip the VM start event.
            out.writeInt(11);
            out.writeInt(1);
            out.writeByte(0);
            out.writeByte(1);
            out.writeByte(9);
            out.flush();
            in.readNBytes(in.readInt() - Integer.BYTES);
        }
    }

    /** Reads the socket table, because the JVM would mistake a probing connection for the debugger. */
    private static boolean isListening(int port) {
        String end = String.format(":%04X 00000000:0000 0A", port);
        try {
            return java.nio.file.Files.readString(Path.of("/proc/net/tcp")).contains(end);
        } catch (java.io.IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }
}

package dev.muster.membership.address;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class SocketErrorsTest {
    private static final Duration QUICKLY = Duration.ofMillis(1);

    @Test
    void recognizes_a_refusal() throws IOException {
        assertThat(SocketErrors.isRefusal(refusal(), QUICKLY)).isTrue();
    }

    @Test
    void other_failures_are_not_refusals_even_if_they_mention_one() throws IOException {
        String message = refusal().getMessage();

        assertThat(List.of(
                        new ConnectException("Connection timed out"),
                        new ConnectException("Connection timed out: refused.example/192.0.2.1:7355"),
                        new ConnectException(),
                        new NoRouteToHostException(message),
                        new SocketTimeoutException(message)))
                .noneMatch(failure -> SocketErrors.isRefusal(failure, QUICKLY));
    }

    @Test
    void a_failure_late_enough_to_be_a_kernel_timeout_is_not_a_refusal() throws IOException {
        assertThat(SocketErrors.isRefusal(refusal(), Duration.ofSeconds(1))).isFalse();
    }

    /** Needs the C library's translations, which Debian has in libc-l10n. */
    @Test
    @Tag("slow")
    void recognizes_a_refusal_in_german_with_the_address_appended() throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djdk.includeInExceptions=hostInfo",
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName());
        builder.environment().put("LC_ALL", "C.UTF-8");
        builder.environment().put("LANGUAGE", "de");

        Process child = builder.redirectErrorStream(true).start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(child.waitFor()).as(output).isZero();
        assertThat(output).contains("refusal=true");
        assumeThat(output).as("German messages are installed").contains("Verbindungsaufbau abgelehnt");
    }

    private static ConnectException refusal() throws IOException {
        SocketAddress closed;
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            closed = new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
        }
        try (Socket socket = new Socket()) {
            socket.connect(closed);
        } catch (ConnectException refused) {
            return refused;
        }
        throw new AssertionError("connected to the closed port " + closed);
    }

    /** Runs in a JVM of its own, because the C library reads the locale at startup. */
    public static final class Child {
        private Child() {}

        @SuppressWarnings("SystemOut") // The parent process reads the output.
        public static void main(String[] arguments) throws IOException {
            ConnectException refused = refusal();
            System.out.println(refused.getMessage() + ", refusal=" + SocketErrors.isRefusal(refused, QUICKLY));
        }
    }
}

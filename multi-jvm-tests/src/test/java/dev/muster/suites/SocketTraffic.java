package dev.muster.suites;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The TCP payload that some processes have sent over their open connections, as reported by {@code ss}.
 *
 * @param sockets the connections, by process and addresses
 */
record SocketTraffic(Map<String, SocketTraffic.Usage> sockets) {
    /** With {@code --oneline}: both queues, the local address, the peer, the process and the counters. */
    private static final Pattern LINE =
            Pattern.compile("\\d+\\s+\\d+\\s+(\\S+\\s+\\S+:(\\d+))\\s.*?pid=(\\d+),(?:.*? bytes_sent:(\\d+))?");

    record Usage(int peerPort, long sentBytes) {}

    static SocketTraffic of(Set<Long> pids) {
        Map<String, Usage> sockets = new HashMap<>();
        for (String line : runSs().lines().toList()) {
            Matcher socket = LINE.matcher(line);
            if (socket.lookingAt() && pids.contains(Long.parseLong(socket.group(3)))) {
                long sentBytes = socket.group(4) == null ? 0 : Long.parseLong(socket.group(4));
                sockets.put(
                        socket.group(3) + " " + socket.group(1).replaceAll("\\s+", " "),
                        new Usage(Integer.parseInt(socket.group(2)), sentBytes));
            }
        }
        return new SocketTraffic(sockets);
    }

    /** Returns the bytes sent to the given ports since the earlier sample, over connections that are still open. */
    long sentBytesSince(SocketTraffic earlier, IntPredicate isPeerPort) {
        return sockets.entrySet().stream()
                .filter(socket -> isPeerPort.test(socket.getValue().peerPort()))
                .mapToLong(socket -> socket.getValue().sentBytes()
                        - earlier.sockets
                                .getOrDefault(socket.getKey(), new Usage(0, 0))
                                .sentBytes())
                .sum();
    }

    private static String runSs() {
        try {
            Process ss = new ProcessBuilder("ss", "-Htinp", "--oneline", "state", "established")
                    .redirectErrorStream(true)
                    .start();
            String output = new String(ss.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (ss.onExit().join().exitValue() != 0) {
                throw new IllegalStateException("ss failed: " + output);
            }
            return output;
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to run ss; install the package iproute2", failure);
        }
    }
}

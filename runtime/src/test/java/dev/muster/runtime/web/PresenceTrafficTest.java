package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Presence;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the bytes that the 500 pages of a room receive while one member joins and one leaves every 250 ms. */
@Tag("slow")
class PresenceTrafficTest {
    private static final int MEMBERS = 500;
    private static final int SECONDS = 5;

    private final ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
    private final Map<SocketChannel, Long> bytesByPage = new HashMap<>();

    @Test
    void diffs_cost_less_than_half_a_megabyte_a_second() throws Exception {
        try (Node node = Node.named("traffic")
                .web(
                        0,
                        (self, routes) -> routes.withPublicAccess()
                                .events("/diffs/{key}", request -> ServerSentEvents.diffsOf(self.presence("diffs")))
                                .events(
                                        "/lists/{key}",
                                        request -> ServerSentEvents.joining(
                                                self.presence("lists"), request.parameter("key"))))
                .start()) {
            IntStream.range(0, MEMBERS).forEach(member -> node.presence("diffs").join("player-" + member, Map.of()));

            long diffs = measureBytesPerSecond(node, "diffs");
            long lists = measureBytesPerSecond(node, "lists");

            System.out.printf("Bytes per second: %,d with diffs, %,d with lists%n", diffs, lists);
            assertThat(diffs).isBetween(10_000L, 500_000L).isLessThan(lists / 20);
        }
    }

    private long measureBytesPerSecond(Node node, String name) throws Exception {
        Presence room = node.presence(name);
        try {
            for (int member = 0; member < MEMBERS; member++) {
                SocketChannel page = SocketChannel.open(new InetSocketAddress(
                        InetAddress.getLoopbackAddress(), node.webAddress().getPort()));
                page.write(StandardCharsets.US_ASCII.encode(
                        "GET /" + name + "/player-" + member + " HTTP/1.1\r\nHost: localhost\r\n\r\n"));
                page.configureBlocking(false);
                bytesByPage.put(page, 0L);
            }
            await("every page has its first list")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> readAll() >= 0
                            && room.count().keys() == MEMBERS
                            && Collections.min(bytesByPage.values()) > 30 * MEMBERS);
            Presence.Session guest = room.join("guest", Map.of());
            long bytes = 0;
            for (int change = -8; change < 4 * SECONDS; change++) { // The first two seconds let the joins settle.
                guest.close();
                guest = room.join("guest-" + change, Map.of());
                for (long until = System.nanoTime() + 250_000_000; System.nanoTime() - until < 0; Thread.sleep(10)) {
                    bytes += readAll();
                }
                bytes = change < 0 ? 0 : bytes;
            }
            return bytes / SECONDS;
        } finally {
            for (SocketChannel page : bytesByPage.keySet()) {
                page.close();
            }
            bytesByPage.clear();
        }
    }

    private long readAll() throws IOException {
        long bytes = 0;
        for (Map.Entry<SocketChannel, Long> entry : bytesByPage.entrySet()) {
            SocketChannel page = entry.getKey();
            for (int read = page.read(buffer.clear()); read > 0; read = page.read(buffer.clear())) {
                bytes += read;
                entry.setValue(entry.getValue() + read);
            }
        }
        return bytes;
    }
}

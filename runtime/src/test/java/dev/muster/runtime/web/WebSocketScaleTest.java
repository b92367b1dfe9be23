package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures what open pages cost a node. The clients run in another process. */
@Tag("slow")
class WebSocketScaleTest {
    private static final int SOCKETS = 10_000;
    private static final int STREAMS = 5;

    @Test
    void a_socket_with_five_streams_costs_under_15_kb_and_no_thread(@TempDir Path data) throws Exception {
        AtomicReference<Routes> table = new AtomicReference<>();
        try (Node node = Node.named("scale")
                .data(data)
                .settings(Map.of("muster.web-max-streams", SOCKETS * STREAMS, "muster.web-sockets", "on"))
                .entity(WebSocketTest.Tally.class, WebSocketTest.Tally::new)
                .web(
                        0,
                        (self, routes) -> table.set(routes.withPublicAccess()
                                .events(
                                        "/{id}/watch",
                                        request -> ServerSentEvents.of(
                                                self.entity(WebSocketTest.Tally.class, request.parameter("id"))
                                                        .watch(new WebSocketTest.Tally.Get())))))
                .start()) {
            node.entity(WebSocketTest.Tally.class, "0").await(new WebSocketTest.Tally.Get());
            long bytesBefore = usedHeapBytes();
            int threadsBefore = ManagementFactory.getThreadMXBean().getThreadCount();
            Process clients = new ProcessBuilder(
                            ProcessHandle.current().info().command().orElseThrow(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            Clients.class.getName(),
                            node.webAddress().resolve("/muster/socket").toString())
                    .redirectErrorStream(true)
                    .start();
            try {
                assertThat(clients.inputReader().readLine()).isEqualTo("open");

                long bytesPerSocket = (usedHeapBytes() - bytesBefore) / SOCKETS;

                System.out.println("Bytes per socket: " + bytesPerSocket);
                assertThat(table.get().openStreamCount()).isEqualTo(SOCKETS * STREAMS);
                assertThat(bytesPerSocket).isLessThan(15_000);
                await().atMost(Duration.ofMinutes(2))
                        .until(() -> ManagementFactory.getThreadMXBean().getThreadCount() < threadsBefore + 20);
                assertThat(table.get().openStreamCount()).isEqualTo(SOCKETS * STREAMS);
            } finally {
                clients.destroyForcibly();
            }
        }
    }

    /** A full collection may leave dead objects in place. The serial collector removes them all in every fourth. */
    private static long usedHeapBytes() {
        long leastBytes = Long.MAX_VALUE;
        for (int collection = 0; collection < 4; collection++) {
            System.gc();
            leastBytes = Math.min(
                    leastBytes,
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        }
        return leastBytes;
    }

    /** Opens the sockets with the headers of a browser, and keeps them alive until its parent has gone. */
    static final class Clients {
        public static void main(String[] arguments) throws Exception {
            List<RawSocket> sockets = new CopyOnWriteArrayList<>();
            Thread pongs = new Thread(() -> {
                try {
                    while (true) {
                        for (RawSocket socket : sockets) {
                            socket.sendFrame(0x8A, "");
                        }
                        Thread.sleep(5000);
                    }
                } catch (IOException | InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            });
            pongs.setDaemon(true);
            pongs.start();
            for (int index = 0; index < SOCKETS; index++) {
                RawSocket socket = new RawSocket(
                        URI.create(arguments[0]),
                        "Origin: http://127.0.0.1",
                        "User-Agent: " + "x".repeat(110),
                        "Accept-Encoding: gzip, deflate, br, zstd",
                        "Accept-Language: en-US,en;q=0.9",
                        "Cache-Control: no-cache",
                        "Pragma: no-cache",
                        "Cookie: session=" + "x".repeat(40));
                for (int stream = 1; stream <= STREAMS; stream++) {
                    socket.send(stream + " GET /" + (index + stream) % 100 + "/watch\n\n");
                }
                for (int replies = 0; replies < STREAMS; ) {
                    replies += socket.receive().contains("data:") ? 1 : 0;
                }
                sockets.add(socket);
            }
            System.out.println("open");
            int unused = System.in.read();
        }
    }
}

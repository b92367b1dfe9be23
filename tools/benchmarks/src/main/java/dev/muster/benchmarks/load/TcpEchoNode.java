package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * The child JVM of the subject {@code tcp}: a bare echo over one TCP connection, without actors, routing or
 * serialization. It is the floor for the cost of a message between two JVMs. The first node sends, and the second
 * replies from a single thread.
 *
 * <p>A request is its kind followed by the same 16 bytes that the other subjects send. A reply is one {@code long}.
 */
public final class TcpEchoNode {
    /** The subject's name in result tables and on the command line. */
    public static final String LABEL = "tcp";

    static final byte TELL = 0;
    static final byte ASK = 1;
    static final byte LOCATE = 2;

    private static final int REQUEST_BYTES = 1 + 2 * Long.BYTES;
    private static final int BUFFER_BYTES = 64 << 10;
    private static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration CONNECT_RETRY_DELAY = Duration.ofMillis(20);

    private TcpEchoNode() {}

    @FunctionalInterface
    private interface SocketLoop {
        void run() throws IOException, InterruptedException;
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer commands(NamedValues params) throws IOException, InterruptedException {
        BenchNodeConfig config = BenchNodeConfig.fromParams(params);
        ArrivalCounters counters = LoadNode.sharedCounters(params);
        ChildCommandServer commands;
        if (config.endpoint().equals(config.seed())) {
            TcpEchoClient client = new TcpEchoClient(accept(config.endpoint()));
            startThread("echo-writer", client::writeRequests);
            startThread("echo-reader", client::readReplies);
            commands = LoadNode.loadCommands(new LoadGenerator(entityId -> client, counters));
        } else {
            Socket socket = connect(config.seed());
            startThread("echo-server", () -> echo(socket, counters));
            commands = new ChildCommandServer();
        }
        return commands.on(
                "cost",
                request -> NamedValues.empty()
                        .with("cpu", HostMachine.processCpuNanos())
                        .with("dead", 0)
                        .with("last", "none"));
    }

    private static Socket accept(NodeEndpoint endpoint) throws IOException {
        try (ServerSocket server = new ServerSocket(endpoint.port(), 1, InetAddress.getByName(endpoint.host()))) {
            server.setSoTimeout((int) CONNECT_TIMEOUT.toMillis());
            Socket socket = server.accept();
            socket.setTcpNoDelay(true);
            return socket;
        }
    }

    /** Retries, because both JVMs start at the same time. */
    private static Socket connect(NodeEndpoint endpoint) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + CONNECT_TIMEOUT.toNanos();
        while (true) {
            try {
                Socket socket = new Socket(endpoint.host(), endpoint.port());
                socket.setTcpNoDelay(true);
                return socket;
            } catch (ConnectException refused) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw refused;
                }
                Thread.sleep(CONNECT_RETRY_DELAY.toMillis());
            }
        }
    }

    /** Answers all requests of one read with one write, until the sender closes the connection. */
    private static void echo(Socket socket, ArrivalCounters counters) throws IOException {
        byte[] requestBytes = new byte[BUFFER_BYTES];
        byte[] replyBytes = new byte[BUFFER_BYTES];
        ByteBuffer requests = ByteBuffer.wrap(requestBytes);
        while (true) {
            int count = socket.getInputStream().read(requestBytes, requests.position(), requests.remaining());
            if (count < 0) {
                return;
            }
            requests.position(requests.position() + count).flip();
            ByteBuffer replies = ByteBuffer.wrap(replyBytes);
            while (requests.remaining() >= REQUEST_BYTES) {
                byte kind = requests.get();
                long sender = requests.getLong();
                long sequence = requests.getLong();
                if (kind == TELL) {
                    counters.increment(sender);
                } else {
                    replies.putLong(
                            kind == ASK ? sequence : ProcessHandle.current().pid());
                }
            }
            requests.compact();
            socket.getOutputStream().write(replyBytes, 0, replies.position());
        }
    }

    /** The JVM halts when a loop fails, so that the parent does not wait for replies that cannot arrive. */
    private static void startThread(String name, SocketLoop loop) {
        Thread thread = new Thread(
                () -> {
                    try {
                        loop.run();
                    } catch (IOException | InterruptedException disconnected) {
                        Runtime.getRuntime().halt(1);
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
    }
}

package dev.muster.suites;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/** Forwards connections. Two relays with a Unix domain socket between them connect two network namespaces. */
final class SocketRelay {
    private SocketRelay() {}

    /**
     * Forwards a TCP port to a Unix domain socket until standard input ends. The arguments are the port and the path.
     */
    public static void main(String[] arguments) throws IOException {
        start(new InetSocketAddress(Integer.parseInt(arguments[0])), UnixDomainSocketAddress.of(arguments[1]));
        System.out.println("listening");
        System.in.transferTo(OutputStream.nullOutputStream());
    }

    /** Forwards connections until the returned channel is closed. */
    static ServerSocketChannel start(SocketAddress from, SocketAddress to) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open(
                        from instanceof UnixDomainSocketAddress
                                ? StandardProtocolFamily.UNIX
                                : StandardProtocolFamily.INET)
                .bind(from);
        runUntilClosed(() -> {
            while (true) {
                SocketChannel near = server.accept();
                SocketChannel far = SocketChannel.open(to);
                runUntilClosed(() -> copy(near, far));
                runUntilClosed(() -> copy(far, near));
            }
        });
        return server;
    }

    private static void copy(SocketChannel from, SocketChannel to) throws IOException {
        try (from;
                to) {
            ByteBuffer bytes = ByteBuffer.allocate(65_536);
            while (from.read(bytes.clear()) >= 0) {
                to.write(bytes.flip());
            }
        }
    }

    private interface Forwarding {
        void run() throws IOException;
    }

    private static void runUntilClosed(Forwarding forwarding) {
        Thread thread = new Thread(() -> {
            try {
                forwarding.run();
            } catch (IOException closed) {
                // One end has closed its channel, which ends the forwarding.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}

package dev.muster.faults.proxy;

import dev.muster.faults.Attachment;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** A proxy network with the nodes n1 and n2, of which n2 listens. Reads time out after 60 s. */
final class TwoNodes implements AutoCloseable {
    static final Direction THERE = new Direction("n1", "n2");
    static final Direction BACK = THERE.reversed();
    static final long MILLI = 1_000_000;

    private static final int PATIENCE_MILLIS = 60_000;
    private static final int SHORT_MILLIS = 300;

    /** Both ends of a connection. */
    record Connection(Socket n1, Socket n2) {}

    final ProxyNetwork network;
    final Attachment n1;
    final Attachment n2;
    private final ServerSocket listener;

    TwoNodes() throws IOException {
        network = ProxyNetwork.open(5);
        n1 = network.attach("n1");
        n2 = network.attach("n2");
        listener = new ServerSocket();
        listener.setSoTimeout(PATIENCE_MILLIS);
        listener.bind(new InetSocketAddress(n2.bindHost(), n2.bindPort()));
    }

    void set(Direction direction, LinkFaults faults) {
        network.set(direction, new LinkState(LinkState.Passage.OPEN, faults));
    }

    /** Opens a connection from n1 to n2. */
    Connection connect() throws IOException {
        Socket opened = open();
        return new Connection(opened, accept());
    }

    /** Connects from n1 and returns n1's socket without waiting for n2 to accept. */
    Socket open() throws IOException {
        return open(n1.host());
    }

    Socket open(String source) throws IOException {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(source, 0));
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.connect(new InetSocketAddress(n2.host(), n2.port()), PATIENCE_MILLIS);
        return socket;
    }

    Socket accept() throws IOException {
        Socket accepted = listener.accept();
        accepted.setTcpNoDelay(true);
        accepted.setSoTimeout(PATIENCE_MILLIS);
        return accepted;
    }

    /** Returns whether no connection reaches n2 within a short timeout. */
    boolean acceptsNothing() throws IOException {
        listener.setSoTimeout(SHORT_MILLIS);
        try (Socket unexpected = listener.accept()) {
            return !unexpected.isConnected();
        } catch (SocketTimeoutException nothing) {
            return true;
        } finally {
            listener.setSoTimeout(PATIENCE_MILLIS);
        }
    }

    void stopListening() throws IOException {
        listener.close();
    }

    /** Returns whether nothing arrives at {@code socket} within a short timeout. */
    static boolean receivesNothing(Socket socket) throws IOException {
        socket.setSoTimeout(SHORT_MILLIS);
        try {
            socket.getInputStream().read();
            return false;
        } catch (SocketTimeoutException nothing) {
            return true;
        } finally {
            socket.setSoTimeout(PATIENCE_MILLIS);
        }
    }

    static byte[] receive(Socket socket, int bytes) throws IOException {
        byte[] received = socket.getInputStream().readNBytes(bytes);
        if (received.length < bytes) {
            throw new EOFException("the stream ended after " + received.length + " of " + bytes + " bytes");
        }
        return received;
    }

    /** Returns the nanoseconds that one byte takes from {@code from} to {@code to}. */
    static long nanosOfOneByte(Socket from, Socket to) throws IOException {
        long begin = System.nanoTime();
        from.getOutputStream().write(1);
        receive(to, 1);
        return System.nanoTime() - begin;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        network.close();
    }
}

package dev.muster.testkit.control;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes control frames on a stream socket. A frame consists of a four-byte content length, a one-byte kind,
 * an eight-byte number and the content.
 *
 * <p>Any thread may write, but only one may read. A length above {@link #MAX_CONTENT_BYTES} is rejected before any
 * memory is allocated for it.
 */
public final class ControlChannel implements AutoCloseable {
    public static final int MAX_CONTENT_BYTES = 16 * 1024 * 1024;

    private static final int HEADER_BYTES = Integer.BYTES + 1 + Long.BYTES;

    private final SocketChannel socket;
    private final Object writeLock = new Object();

    public ControlChannel(SocketChannel socket) {
        this.socket = socket;
    }

    public static ControlChannel connect(Path path) throws IOException {
        SocketChannel socket = SocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            socket.connect(UnixDomainSocketAddress.of(path));
        } catch (IOException failure) {
            socket.close();
            throw failure;
        }
        return new ControlChannel(socket);
    }

    public void write(ConductorFrame frame) throws IOException {
        byte[] content = frame.content();
        if (content.length > MAX_CONTENT_BYTES) {
            throw new IllegalArgumentException("a frame must carry at most " + MAX_CONTENT_BYTES + " bytes, was "
                    + content.length + "; return or capture less");
        }
        ByteBuffer buffer = ByteBuffer.allocate(HEADER_BYTES + content.length);
        buffer.putInt(content.length).put(frame.kind().code()).putLong(frame.number());
        buffer.put(content).flip();
        synchronized (writeLock) {
            while (buffer.hasRemaining()) {
                socket.write(buffer);
            }
        }
    }

    /** Returns the next frame, or null if the peer has closed the socket. */
    @Nullable
    public ConductorFrame read() throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        if (!readFully(header)) {
            return null;
        }
        int length = header.getInt();
        ConductorFrame.Kind kind = ConductorFrame.Kind.fromCode(header.get());
        long number = header.getLong();
        if (length < 0 || length > MAX_CONTENT_BYTES) {
            throw new IOException("malformed control frame: length " + length);
        }
        ByteBuffer content = ByteBuffer.allocate(length);
        return readFully(content) ? new ConductorFrame(kind, number, content.array()) : null;
    }

    private boolean readFully(ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            if (socket.read(buffer) < 0) {
                return false;
            }
        }
        buffer.flip();
        return true;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

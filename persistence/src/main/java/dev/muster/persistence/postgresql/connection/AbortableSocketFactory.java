package dev.muster.persistence.postgresql.connection;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.sql.SQLException;
import java.util.Properties;
import javax.net.SocketFactory;
import org.postgresql.PGProperty;

/**
 * Creates sockets that can be closed while a write is blocked. Without a linger time, closing a TLS socket waits for
 * that write, which lasts many minutes if the server has vanished. The driver instantiates this class by name, and
 * calls only the first method.
 *
 * <p>Each socket also gets the whole {@code connectTimeout}. The driver shares that time among all hosts of a URL, so
 * after one silent host it would allow each further host 1 ms, and never reach a primary that is farther away.
 */
public final class AbortableSocketFactory extends SocketFactory {
    private final int connectTimeoutMillis;

    /** Creates the factory from the connection's properties, which include the parameters of the URL. */
    public AbortableSocketFactory(Properties properties) throws SQLException {
        connectTimeoutMillis = (int) Math.min(Integer.MAX_VALUE, PGProperty.CONNECT_TIMEOUT.getInt(properties) * 1000L);
    }

    @Override
    public Socket createSocket() throws IOException {
        Socket socket = new Socket() {
            @Override
            public void connect(SocketAddress endpoint, int remainingMillis) throws IOException {
                super.connect(endpoint, Math.max(remainingMillis, connectTimeoutMillis));
            }
        };
        socket.setSoLinger(true, 1);
        return socket;
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException("only unconnected sockets are supported");
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException("only unconnected sockets are supported");
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException("only unconnected sockets are supported");
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException("only unconnected sockets are supported");
    }
}

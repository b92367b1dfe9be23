package dev.muster.runtime.startup;

import com.typesafe.config.Config;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.address.HostName;
import dev.muster.membership.address.SocketErrors;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.join.Hello;
import dev.muster.runtime.join.TlsStores;
import dev.muster.runtime.store.StoreDrivers;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Path;
import org.slf4j.Logger;

/** What can be found out before anything is opened: each fault becomes one sentence. */
final class Preflight {
    private static final Logger log = OneLineLogger.of(Preflight.class);

    private Preflight() {}

    /**
     * Checks the ports and the keys.
     *
     * @throws StartFailure if one of them cannot be used
     */
    static void checkNetwork(NodeSettings settings) {
        NodeSettings.Network network = settings.network();
        NodeSettings.Address address = network.address();
        if (network.isExposed()) {
            log.warn(
                    "members speak plain text beyond this machine, as muster.insecure is true and there are no keys:"
                            + " anyone who reaches [{}:{}] can harm this node",
                    address.bindHost(),
                    address.bindPort());
        }
        checkPort(portKey(address), address.bindHost(), address.bindPort());
        if (settings.web().port() > 0) {
            checkPort("muster.web-port", settings.web().host(), settings.web().port());
        }
        if (network.tls() != null) {
            TlsStores.check(network.tls());
        }
    }

    /** The same for the journal of an actor system that will run with {@code config}; says who that is. */
    static Hello.Journal checkJournal(NodeSettings settings, Config config) {
        StoreDrivers.require(settings.storage().store());
        return switch (settings.storage().store()) {
            case SQLITE -> {
                checkSeedsAreHere(settings.network());
                yield checkFile(settings.storage().data());
            }
            case CASSANDRA -> checkCassandra(config);
        };
    }

    /** The setting of the port at which a node listens. */
    static String portKey(NodeSettings.Address address) {
        return address.isDirect() ? "muster.port" : "muster.bind-port";
    }

    /** Explains why an address cannot be bound. The cause is found by experiment, because the wording of errors varies. */
    static String bindFailure(String key, String host, int port, IOException e) {
        if (SocketErrors.isPortInUse(e)) {
            return "port " + port + " on " + host + " is taken, probably by another node or an earlier run of this one;"
                    + " stop it (" + commandToFindListener(port) + " shows who holds it) or set " + key
                    + " to another port";
        }
        if (e instanceof BindException && isForeignAddress(host)) {
            return "this machine has no address " + host + "; set " + key.replace("port", "host")
                    + " to one of its own";
        }
        if (e instanceof BindException && port > 0 && port < 1024) {
            return "this process may not listen at port " + port + " on " + host + ", as ports below 1024 are often"
                    + " kept for the administrator; set " + key + " to a higher one";
        }
        return "cannot listen at port " + port + " on " + host + " (" + e.getMessage() + "); check " + key + " and "
                + key.replace("port", "host");
    }

    /** An address is foreign if not even a port of the system's choice can be bound on it. */
    private static boolean isForeignAddress(String host) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.bind(new InetSocketAddress(host, 0));
            return false;
        } catch (IOException e) {
            return e instanceof BindException;
        }
    }

    private static String commandToFindListener(int port) {
        String system = System.getProperty("os.name", "");
        if (system.startsWith("Linux")) {
            return "ss -ltnp 'sport = :" + port + "'";
        }
        return system.startsWith("Windows") ? "netstat -ano" : "lsof -iTCP:" + port + " -sTCP:LISTEN";
    }

    private static void checkPort(String key, String host, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(host), port));
        } catch (UnknownHostException e) {
            throw new StartFailure(
                    "the host name " + host + " is not known; correct " + key.replace("port", "host"), e);
        } catch (IOException e) {
            throw new StartFailure(bindFailure(key, host, port, e), e);
        }
    }

    static void checkSeedsAreHere(NodeSettings.Network network) {
        HostName self = HostName.of(network.address().host());
        for (String seed : network.seeds()) {
            for (ContactPoint contact : AddressLine.read(seed).contacts()) {
                HostName host = HostName.of(contact.host());
                if (!host.isLoopback() && !host.equals(self)) {
                    throw new StartFailure(
                            "the SQLite journal is shared by the nodes of one machine only, but the seed " + seed
                                    + " is elsewhere, so that its node would not see this node's events; set muster.store"
                                    + " to cassandra, or use seeds at this node's own address");
                }
            }
        }
    }

    private static Hello.Journal checkCassandra(Config config) {
        try {
            return new Hello.Journal(
                    CassandraStore.check(config),
                    "Cassandra's keyspace " + config.getString("muster.persistence.cassandra.keyspace"));
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    private static Hello.Journal checkFile(Path data) {
        try {
            SqliteFile.createFolder(data);
        } catch (IOException e) {
            throw new StartFailure(
                    "cannot make the journal's folder " + data.toAbsolutePath()
                            + "; a file may be in its place or its parent is protected: set muster.data to a folder of your own",
                    e);
        }
        Path file = data.resolve(JournalFiles.NAME).toAbsolutePath().normalize();
        try {
            return new Hello.Journal(SqliteFile.check(file), String.valueOf(file.getParent()));
        } catch (IllegalStateException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }
}

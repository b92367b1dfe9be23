package dev.muster.runtime.startup;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.address.HostName;
import dev.muster.membership.address.SocketErrors;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.provider.CheckedStore;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.tls.TlsStores;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import org.slf4j.Logger;

/**
 * Checks the ports, the TLS files and the store before the node starts, so that each problem is reported with a precise
 * message.
 */
final class PreflightChecks {
    private static final Logger LOG = OneLineLogger.of(PreflightChecks.class);

    private PreflightChecks() {}

    /**
     * Checks that the ports can be bound and that the TLS files are usable.
     *
     * @throws StartFailure if a check fails
     */
    static void checkNetwork(NodeSettings settings) {
        NodeSettings.Network network = settings.network();
        NodeSettings.Address address = network.address();
        if (network.isExposed()) {
            LOG.warn(
                    "Cluster traffic beyond this machine is unencrypted, because muster.insecure is "
                            + "true and TLS is not configured: anyone who can reach [{}:{}] can harm this node",
                    address.bindHost(),
                    address.bindPort());
        }
        checkPort(bindPortKey(address), address.bindHost(), address.bindPort());
        if (settings.web().port() > 0) {
            checkPort("muster.web-port", settings.web().host(), settings.web().port());
        }
        if (network.tls() != null) {
            TlsStores.check(network.tls());
        }
    }

    /** Checks that the configured store is usable. */
    static CheckedStore checkStore(NodeSettings settings, NodeStore store) {
        store.requireDriver();
        if (store.description().file() != null) {
            requireSeedsOnThisMachine(settings.network());
        }
        return store.check();
    }

    /** Returns the configuration key that determines the port on which the node listens. */
    static String bindPortKey(NodeSettings.Address address) {
        return address.isDirect() ? "muster.port" : "muster.bind-port";
    }

    /**
     * Explains why an address cannot be bound. The cause is found by experiment, because the wording of errors varies.
     */
    static String describeBindFailure(String key, String host, int port, IOException e) {
        if (SocketErrors.isPortInUse(e)) {
            return "port " + port + " on " + host
                    + " is taken, probably by another node or an earlier process of this one; stop it ("
                    + commandToFindListener(port) + " shows the process) or set " + key + " to another port";
        }
        if (e instanceof BindException && isNonLocalAddress(host)) {
            return "this machine has no address " + host + "; set " + key.replace("port", "host")
                    + " to one of its own";
        }
        if (e instanceof BindException && port > 0 && port < 1024) {
            return "this process may not listen on port " + port + " on " + host
                    + ", because ports below 1024 are often privileged; set " + key + " to a higher one";
        }
        return "cannot listen on port " + port + " on " + host + " (" + e.getMessage() + "); check " + key + " and "
                + key.replace("port", "host");
    }

    /**
     * Returns whether not even an ephemeral port can be bound on the address, which means that it does not belong to
     * this machine.
     */
    private static boolean isNonLocalAddress(String host) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.bind(new InetSocketAddress(host, 0));
            return false;
        } catch (IOException e) {
            return e instanceof BindException;
        }
    }

    private static String commandToFindListener(int port) {
        String osName = System.getProperty("os.name", "");
        if (osName.startsWith("Linux")) {
            return "ss -ltnp 'sport = :" + port + "'";
        }
        return osName.startsWith("Windows") ? "netstat -ano" : "lsof -iTCP:" + port + " -sTCP:LISTEN";
    }

    private static void checkPort(String key, String host, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(host), port));
        } catch (UnknownHostException e) {
            throw new StartFailure(
                    "cannot resolve the host name " + host + "; correct " + key.replace("port", "host"), e);
        } catch (IOException e) {
            throw new StartFailure(describeBindFailure(key, host, port, e), e);
        }
    }

    static void requireSeedsOnThisMachine(NodeSettings.Network network) {
        HostName self = HostName.of(network.address().host());
        for (String seed : network.seeds()) {
            for (ContactPoint contact : AddressLine.parse(seed).contacts()) {
                HostName host = HostName.of(contact.host());
                if (!host.isLoopback() && !host.equals(self)) {
                    throw new StartFailure(
                            "the SQLite journal is shared by the nodes of one machine only, but the seed " + seed
                                    + " is on another machine and would not see this node's events; set "
                                    + "muster.store to postgresql or cassandra, or use seeds at this node's own address");
                }
            }
        }
    }
}

package dev.muster.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.address.HostName;
import dev.muster.persistence.cassandra.DriverSettings;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the value of {@code muster.host} for a node that discovers others through a database server and has no host
 * configured. All nodes reach that server, so the address from which this one does is likely to be on their network.
 */
public final class OwnAddress {
    private static final String HOST = "muster.host";
    private static final String ORIGIN = "the default for muster.discovery.method store";

    /** The first host of a JDBC URL or of a Cassandra contact point. */
    private static final Pattern SERVER = Pattern.compile("(?:jdbc:[a-z:]+//|(?!jdbc:))(\\[[^\\]]+]|[^:/,?]+)");

    /** Any port will do, because connecting a datagram socket only looks up the route. */
    private static final int DISCARD_PORT = 9;

    private OwnAddress() {}

    /** Marks the default host as one that {@link #detect} replaces. */
    static Config markAsDefault(Config defaults) {
        return withHost(defaults, defaults.getString(HOST));
    }

    /**
     * Returns {@code merged} with the detected host, if it needs one. The node stays on loopback with SQLite, and
     * unless TLS or {@code muster.insecure} allows another address.
     *
     * @param hasBuilderTls whether TLS is configured outside {@code merged}
     * @throws IllegalArgumentException if the machine has several addresses, and nothing shows which one to use
     */
    public static Config detect(Config merged, boolean hasBuilderTls, Consumer<String> warnings) {
        return detect(merged, hasBuilderTls, warnings, OwnAddress::interfaceAddresses);
    }

    static Config detect(
            Config merged, boolean hasBuilderTls, Consumer<String> warnings, Supplier<List<InetAddress>> interfaces) {
        if (!merged.getValue(HOST).origin().description().equals(ORIGIN)
                || merged.getString("muster.store").equalsIgnoreCase("sqlite")) {
            return merged;
        }
        String bindHost = merged.getString("muster.bind-host");
        if (!bindHost.isEmpty() && !HostName.of(bindHost).isWildcard()) {
            return withHost(merged, bindHost);
        }
        Optional<InetAddress> toStore = storeHost(merged).flatMap(OwnAddress::sourceAddressFor);
        if (hasBuilderTls
                || !merged.getString("muster.tls.key-store").isEmpty()
                || merged.getBoolean("muster.insecure")) {
            return toStore.or(() -> chooseAmong(interfaces.get(), warnings))
                    .map(address -> withHost(merged, format(address)))
                    .orElse(merged);
        }
        if (toStore.isPresent() || hasAny(interfaces)) {
            warnings.accept("This node listens on loopback only, because TLS is not configured, so nodes on other "
                    + "machines or in other containers cannot join it. Set muster.tls, or muster.insecure on a "
                    + "trusted network");
        }
        return merged;
    }

    /** Returns the host of the store's first server, unless the application supplies the connections. */
    static Optional<String> storeHost(Config merged) {
        String server = merged.getString(PostgresqlSettings.ROOT + ".url");
        if (merged.getString("muster.store").equalsIgnoreCase("cassandra")) {
            List<String> contacts = merged.hasPath(DriverSettings.CONTACT_POINTS)
                    ? merged.getStringList(DriverSettings.CONTACT_POINTS)
                    : List.of();
            server = contacts.isEmpty() ? "" : contacts.get(0);
        }
        Matcher matcher = SERVER.matcher(server);
        return matcher.lookingAt() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    /** The result is empty for a store on loopback, such as one behind a sidecar, and for one without a route. */
    private static Optional<InetAddress> sourceAddressFor(String host) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(host, DISCARD_PORT));
            return Optional.of(socket.getLocalAddress()).filter(OwnAddress::isRoutable);
        } catch (IOException unreachable) {
            return Optional.empty();
        }
    }

    /** A node on loopback needs no address, so it starts even if they cannot be listed. */
    private static boolean hasAny(Supplier<List<InetAddress>> interfaces) {
        try {
            return !interfaces.get().isEmpty();
        } catch (IllegalArgumentException unlisted) {
            return false;
        }
    }

    /**
     * Returns the only IPv4 address or, if there is none, the only IPv6 address. Most machines with both are reachable at
     * the first, but a private IPv6 network suggests that it is the one between the nodes.
     */
    static Optional<InetAddress> chooseAmong(List<InetAddress> addresses, Consumer<String> warnings) {
        List<InetAddress> ipv4 =
                addresses.stream().filter(Inet4Address.class::isInstance).toList();
        List<InetAddress> candidates = ipv4.isEmpty() ? addresses : ipv4;
        if (candidates.size() > 1) {
            throw new IllegalArgumentException("muster.host must be set to the one of "
                    + addresses.stream().map(OwnAddress::format).toList()
                    + " at which other nodes reach this one, because the address of the store does not show that");
        }
        List<String> privateIpv6 = addresses.stream()
                .filter(OwnAddress::isUniqueLocal)
                .map(OwnAddress::format)
                .toList();
        if (!ipv4.isEmpty() && !privateIpv6.isEmpty()) {
            warnings.accept("This node uses its IPv4 address " + format(ipv4.get(0))
                    + ". If the nodes reach each other only over IPv6, set muster.host to one of " + privateIpv6);
        }
        return candidates.stream().findFirst();
    }

    /** RFC 4193: fc00::/7. */
    private static boolean isUniqueLocal(InetAddress address) {
        return !(address instanceof Inet4Address) && (address.getAddress()[0] & 0xFE) == 0xFC;
    }

    private static List<InetAddress> interfaceAddresses() {
        List<InetAddress> addresses = new ArrayList<>();
        try {
            for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (device.isUp() && !device.isLoopback()) {
                    device.inetAddresses().filter(OwnAddress::isRoutable).forEach(addresses::add);
                }
            }
        } catch (SocketException e) {
            throw new IllegalArgumentException(
                    "muster.host must be set, because this machine's addresses cannot be listed: " + e.getMessage(), e);
        }
        return addresses;
    }

    private static boolean isRoutable(InetAddress address) {
        return !address.isLoopbackAddress() && !address.isLinkLocalAddress() && !address.isAnyLocalAddress();
    }

    /** Omits the scope of an IPv6 address, which means nothing on another machine. */
    private static String format(InetAddress address) {
        return address.getHostAddress().replaceFirst("%.*", "");
    }

    private static Config withHost(Config config, String host) {
        return config.withValue(HOST, ConfigValueFactory.fromAnyRef(host, ORIGIN));
    }
}

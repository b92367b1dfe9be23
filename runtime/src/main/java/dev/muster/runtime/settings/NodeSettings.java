package dev.muster.runtime.settings;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.address.HostName;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.TlsSettings;
import dev.muster.sharding.cluster.placement.HostRoles;
import dev.muster.sharding.cluster.placement.PlacementHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The effective, validated settings of a node, as {@link Node#settings} returns them.
 *
 * <p>Each value comes from the first of these sources that sets it: the {@link Node.Builder}, a system property,
 * {@code application.conf} (such as {@code muster.port}), an environment variable (such as {@code MUSTER_PORT}), and
 * the default. The constructors validate all values and their combinations; an error message names the key, the allowed
 * range and the value.
 *
 * @param clusterName {@code muster.cluster-name}: 1 to 64 letters, digits, dots, dashes or underscores; only nodes with
 *     the same name join each other. It has no default, and is passed to {@link Node#named(String)}.
 * @param network the node's cluster address, and how it finds and secures connections to other nodes
 * @param profile {@code muster.profile}: {@code local}, {@code lan} or {@code wan}; default {@code local}
 * @param storage where entities store their events and states
 * @param web the settings of the built-in web server
 * @param roles {@code muster.roles}: labels that other members can see; default none. The roles that encode a weight or
 *     a zone are reserved for {@link Hosting}.
 * @param hosting the number of shards, and this node's share of them
 */
public record NodeSettings(
        String clusterName,
        Network network,
        Profile profile,
        Storage storage,
        Web web,
        SortedSet<String> roles,
        Hosting hosting) {
    /**
     * Validates the cluster name and the roles, and copies the roles.
     *
     * @throws IllegalArgumentException if the name or a role is invalid
     */
    public NodeSettings {
        if (!clusterName.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException(
                    "muster.cluster-name must be 1 to 64 letters, digits, dots, dashes or underscores, was '"
                            + clusterName + "'");
        }
        roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
        for (String role : roles) {
            if (!role.matches("[A-Za-z0-9._-]{1,64}")) {
                throw new IllegalArgumentException(
                        "muster.roles must be 1 to 64 letters, digits, dots, dashes or underscores each, was '" + role
                                + "'");
            }
            if (HostRoles.isWeightOrZoneRole(role)) {
                throw new IllegalArgumentException(
                        "muster.roles must not contain a weight or a zone (set muster.weight or "
                                + "muster.zone instead), was '" + role + "'");
            }
        }
    }

    /**
     * The settings for connections between nodes.
     *
     * @param address the advertised address and the address to listen on
     * @param seeds {@code muster.seeds}: the nodes to join through or form a cluster with, each as {@code host:port};
     *     default none. With no seeds, or only itself, the node forms a cluster of its own.
     * @param discovery the source of contact points, and how many are needed to form a cluster
     * @param joinTimeout {@code muster.join-timeout}: how long the node tries to join; 1 s to 10 min, default 60 s,
     *     or 180 s with {@link Profile#WAN}
     * @param tls the files for mutual TLS ({@code muster.tls}), or null if TLS is off
     * @param isInsecure {@code muster.insecure}: whether unencrypted cluster traffic is allowed beyond loopback;
     *     default false
     */
    public record Network(
            Address address,
            List<String> seeds,
            Discovery discovery,
            Duration joinTimeout,
            @Nullable TlsSettings tls,
            boolean isInsecure) {
        /**
         * Validates the values and removes duplicate seeds.
         *
         * @throws IllegalArgumentException if a value is invalid, the seeds conflict with the discovery settings, or an
         *     address beyond loopback has neither TLS nor {@code isInsecure}
         */
        public Network {
            Map<ContactPoint, String> seedsByAddress = new LinkedHashMap<>();
            for (String seed : seeds) {
                parseSeed(seed)
                        .forEach(contact ->
                                seedsByAddress.putIfAbsent(HostName.canonicalize(contact), contact.toString()));
            }
            seeds = List.copyOf(seedsByAddress.values());
            requireConsistentDiscovery(seeds, discovery);
            if (joinTimeout.toMillis() < 1_000 || joinTimeout.toMinutes() > 10) {
                throw new IllegalArgumentException(
                        "muster.join-timeout must be between 1 s and 10 min, was " + joinTimeout.toMillis() + " ms");
            }
            if (tls == null && !isInsecure) {
                requireLoopback("muster.host", address.host());
                requireLoopback("muster.bind-host", address.bindHost());
            }
        }

        /** Returns whether cluster traffic is unencrypted and uses an address beyond loopback. */
        public boolean isExposed() {
            return tls == null && !(isLoopback(address.host()) && isLoopback(address.bindHost()));
        }

        private static void requireLoopback(String key, String host) {
            if (!isLoopback(host)) {
                throw new IllegalArgumentException(key + " must be a loopback address unless TLS is configured"
                        + " (muster.tls.key-store) or muster.insecure is true, was " + host);
            }
        }

        private static void requireConsistentDiscovery(List<String> seeds, Discovery discovery) {
            if (discovery.method() != Discovery.Method.SEEDS && !seeds.isEmpty()) {
                throw new IllegalArgumentException(
                        "muster.seeds must be empty unless muster.discovery.method is seeds, was " + seeds);
            }
            int maxInitialNodes = Math.max(1, seeds.size());
            if (discovery.method() == Discovery.Method.SEEDS && discovery.initialNodes() > maxInitialNodes) {
                throw new IllegalArgumentException("muster.initial-nodes must be at most the number of muster.seeds, "
                        + maxInitialNodes + ", was " + discovery.initialNodes());
            }
        }

        private static List<ContactPoint> parseSeed(String seed) {
            AddressLine parsed = AddressLine.parse(seed);
            if (!parsed.errors().isEmpty() || parsed.contacts().isEmpty()) {
                throw new IllegalArgumentException("muster.seeds "
                        + (parsed.errors().isEmpty()
                                ? "must be host:port each, was '" + seed + "'"
                                : parsed.errors().get(0)));
            }
            return parsed.contacts();
        }
    }

    /**
     * A node's advertised address and the address on which it listens. They differ behind NAT or a proxy, or in a
     * container.
     *
     * @param host {@code muster.host}: the address at which other nodes reach this one; default 127.0.0.1
     * @param port {@code muster.port}: the advertised port, 0 to 65535. The default, 0, advertises whichever port is
     *     bound.
     * @param bindHost {@code muster.bind-host}: the address to listen on. An empty value, the default, is replaced by
     *     {@code host}.
     * @param bindPort {@code muster.bind-port}: the port to listen on, 0 to 65535; 0 is allowed only if {@code port} is
     *     0. The default, -1, is replaced by {@code port}.
     */
    public record Address(String host, int port, String bindHost, int bindPort) {
        /**
         * Validates the values and fills in the default bind address and port.
         *
         * @throws IllegalArgumentException if a host or port is invalid
         */
        public Address {
            requireHost("muster.host", host);
            if (!HostName.of(host).isValidInUri()) {
                throw new IllegalArgumentException("muster.host must be an address or "
                        + AddressLine.HOST_NAME_REQUIREMENT + ", was '" + host + "'");
            }
            requireBetween("muster.port", port, 0, 65535);
            requireBetween("muster.bind-port", bindPort, -1, 65535);
            if (bindPort == 0 && port != 0) {
                throw new IllegalArgumentException(
                        "muster.bind-port must be -1 or between 1 and 65535 unless muster.port is 0, because "
                                + "other nodes cannot reach a random port, was 0");
            }
            bindHost = bindHost.isEmpty() ? host : bindHost;
            bindPort = bindPort < 0 ? port : bindPort;
            requireHost("muster.bind-host", bindHost);
        }

        /** Returns whether the node listens on exactly the host and port that it advertises. */
        public boolean isDirect() {
            return bindHost.equals(host) && bindPort == port;
        }
    }

    /**
     * The settings for finding contact points, which are the nodes to join or form a cluster with.
     *
     * @param method {@code muster.discovery.method}: {@code seeds}, {@code dns}, {@code file} or {@code store};
     *     default {@code seeds}
     * @param dnsName {@code muster.discovery.dns-name}: the name that resolves to the nodes; required for {@code dns}
     * @param dnsPort {@code muster.discovery.dns-port}: the cluster port of those nodes, 0 to 65535; the default, 0,
     *     means this node's port
     * @param file {@code muster.discovery.file}: a file with one {@code host:port} per line; required for {@code file}
     * @param interval {@code muster.discovery.interval}: how often the name is resolved or the file is read; 100 ms to
     *     10 min, default 2 s
     * @param initialNodes {@code muster.initial-nodes}: how many contact points must be present to form a cluster, 0 to
     *     1000. More than half of the nodes that start together rules out a second cluster. The default, 0, means a
     *     majority of the seeds, or 1 for {@code store}; {@code dns} and {@code file} need an explicit number.
     */
    public record Discovery(
            Method method, String dnsName, int dnsPort, String file, Duration interval, int initialNodes) {
        /** The source of contact points. */
        public enum Method {
            /** The fixed list in {@code muster.seeds}. */
            SEEDS,
            /** The addresses to which a DNS name resolves. */
            DNS,
            /** A file that lists one address per line. */
            FILE,
            /** The store, in which the nodes record their addresses. */
            STORE
        }

        /**
         * Validates the values.
         *
         * @throws IllegalArgumentException if a value is out of range, or a setting that the method requires is missing
         */
        public Discovery {
            requireBetween("muster.discovery.dns-port", dnsPort, 0, 65535);
            requireBetween("muster.initial-nodes", initialNodes, 0, 1000);
            if (interval.toMillis() < 100 || interval.toMinutes() > 10) {
                throw new IllegalArgumentException("muster.discovery.interval must be between 100 ms and 10 min, was "
                        + interval.toMillis() + " ms");
            }
            String name = method.name().toLowerCase(Locale.ROOT);
            if (method == Method.DNS && dnsName.isBlank()) {
                throw new IllegalArgumentException(
                        "muster.discovery.dns-name must be set for muster.discovery.method dns, was '" + dnsName + "'");
            }
            if (method == Method.FILE && file.isBlank()) {
                throw new IllegalArgumentException(
                        "muster.discovery.file must be set for muster.discovery.method file, was '" + file + "'");
            }
            if ((method == Method.DNS || method == Method.FILE) && initialNodes == 0) {
                throw new IllegalArgumentException(
                        "muster.initial-nodes must be between 1 and 1000 for" + " muster.discovery.method " + name
                                + ", more than half of the nodes that start together, was 0");
            }
        }

        /** Returns the default settings, which take the contact points from the seed list. */
        public static Discovery seeds() {
            return new Discovery(Method.SEEDS, "", 0, "", Duration.ofSeconds(2), 0);
        }
    }

    /**
     * The settings for shard placement. A node publishes its weight and zone to the other members as roles.
     *
     * @param shards {@code muster.shards}: the number of shards per entity type, which must be the same on all nodes; 1
     *     to 4096, default 256
     * @param movesAtOnce {@code muster.moves-at-once}: how many shards of a type may be handed off concurrently during
     *     rebalancing; 1 to 4096, default 20. The value of the oldest member applies.
     * @param weight {@code muster.weight}: this node's relative share of the shards; 1 to 100, default 1. A node with
     *     weight 2 hosts twice as many shards as a node with weight 1.
     * @param zone {@code muster.zone}: the node's failure zone, such as a rack or a data center; up to 64 letters,
     *     digits, dots, dashes or underscores, default empty. Each zone hosts shards in proportion to the weights of
     *     its nodes.
     */
    public record Hosting(int shards, int movesAtOnce, int weight, String zone) {
        /**
         * Validates the values.
         *
         * @throws IllegalArgumentException if a number is out of range or the zone is invalid
         */
        public Hosting {
            requireBetween("muster.shards", shards, 1, 4096);
            requireBetween("muster.moves-at-once", movesAtOnce, 1, 4096);
            requireBetween("muster.weight", weight, 1, 100);
            if (!zone.matches("[A-Za-z0-9._-]{0,64}")) {
                throw new IllegalArgumentException("muster.zone must be at most 64 letters, digits, dots, dashes or"
                        + " underscores, was '" + zone + "'");
            }
        }

        /** Returns the member roles that encode the weight and the zone. */
        public SortedSet<String> roles() {
            return HostRoles.toRoles(new PlacementHost("any", weight, zone));
        }
    }

    /**
     * The settings for the store that holds the events and states of entities.
     *
     * @param store {@code muster.store}: {@code sqlite} for nodes on one machine, or {@code postgresql} or
     *     {@code cassandra} for nodes on any machine; default {@code sqlite}
     * @param data {@code muster.data}: the directory of the SQLite file, which is created when it is needed; default
     *     {@code muster-data}
     */
    public record Storage(Store store, Path data) {
        /** The supported stores. */
        public enum Store {
            /** An SQLite file that the nodes of one machine share. */
            SQLITE,
            /** A Cassandra cluster, configured under {@code datastax-java-driver}. */
            CASSANDRA,
            /** A PostgreSQL database, configured under {@code muster.persistence.postgresql}. */
            POSTGRESQL
        }
    }

    /**
     * The settings of the built-in web server, which serves health checks, metrics, the console and the application's
     * routes.
     *
     * @param host {@code muster.web-host}: the address to listen on; default 127.0.0.1
     * @param port {@code muster.web-port}: the port, up to 65535; 0 picks a free one, and the default, -1, turns the
     *     server off
     * @param names {@code muster.web-names}: the DNS names accepted in the Host and Origin headers, in addition to the
     *     node's address; default none
     * @param isInsecure {@code muster.web-insecure}: whether the server may listen beyond loopback, although most
     *     routes need no token, with or without TLS; default false
     */
    public record Web(String host, int port, List<String> names, boolean isInsecure) {
        /**
         * Validates the values and copies the names.
         *
         * @throws IllegalArgumentException if a value is invalid, or the host is beyond loopback without
         *     {@code isInsecure}
         */
        public Web {
            requireHost("muster.web-host", host);
            requireBetween("muster.web-port", port, -1, 65535);
            names = List.copyOf(names);
            names.forEach(name -> requireHost("muster.web-names", name));
            if (!isLoopback(host) && !isInsecure) {
                throw new IllegalArgumentException(
                        "muster.web-host must be a loopback address unless muster.web-insecure is "
                                + "true, because most routes of the web server need no token, was " + host);
            }
        }
    }

    /**
     * Returns whether {@code host} is {@code localhost} or a literal loopback address. An IPv6 address may be written
     * with or without brackets. This method does no DNS lookup.
     */
    public static boolean isLoopback(String host) {
        return HostName.of(host).isLoopback();
    }

    private static void requireHost(String key, String host) {
        if (host.isBlank() || host.contains("/") || host.contains(" ")) {
            throw new IllegalArgumentException(key + " must be a host name or address, was '" + host + "'");
        }
    }

    private static void requireBetween(String key, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(key + " must be between " + min + " and " + max + ", was " + value);
        }
    }
}

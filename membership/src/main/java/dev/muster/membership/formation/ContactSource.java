package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The source from which a node discovers its contact points: a fixed list of seeds, a DNS name, a file or the store.
 * For a Muster {@code Node}, the setting {@code muster.discovery.method} selects it, and the default is {@code seeds}.
 */
public sealed interface ContactSource {
    /**
     * A fixed list of contact points, as set by {@code muster.seeds}. Every node that appears in the list must be
     * configured with the same list.
     *
     * @param contacts the addresses of the seed nodes; at least one
     */
    record Listed(SortedSet<ContactPoint> contacts) implements ContactSource {
        /**
         * Creates the source with a copy of the contact points.
         *
         * @throws IllegalArgumentException if {@code contacts} is empty
         */
        public Listed {
            contacts = Collections.unmodifiableSortedSet(new TreeSet<>(contacts));
            if (contacts.isEmpty()) {
                throw new IllegalArgumentException("contacts must contain at least one contact point, was empty");
            }
        }
    }

    /**
     * The IP addresses that a DNS name resolves to, as set by {@code muster.discovery.dns-name} and
     * {@code muster.discovery.dns-port}.
     *
     * @param name a host name with A or AAAA records
     * @param port the port on which the nodes listen at each address, from 1 to 65535
     */
    record Dns(String name, int port) implements ContactSource {
        /**
         * Creates the source.
         *
         * @throws IllegalArgumentException if the name is blank or the port is out of range
         */
        public Dns {
            if (name.isBlank()) {
                throw new IllegalArgumentException("name must not be blank");
            }
            if (port < 1 || port > 65_535) {
                throw new IllegalArgumentException("port must be between 1 and 65535, was " + port);
            }
        }
    }

    /**
     * A file of contact points that is read again on every lookup, as set by {@code muster.discovery.file}.
     *
     * @param path the path of the file, which has one {@code host:port} per line; {@code #} starts a comment
     */
    record File(String path) implements ContactSource {
        /**
         * Creates the source.
         *
         * @throws IllegalArgumentException if the path is blank
         */
        public File {
            if (path.isBlank()) {
                throw new IllegalArgumentException("path must not be blank");
            }
        }
    }

    /**
     * The store that the nodes share, as set by {@code muster.discovery.method = store}. A node finds the members in
     * the cluster record, and forms no cluster unless the store keeps one.
     */
    record Store() implements ContactSource {}
}

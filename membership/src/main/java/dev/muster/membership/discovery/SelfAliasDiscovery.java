package dev.muster.membership.discovery;

import com.typesafe.config.Config;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.HostName;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Wraps another discovery and detects contact points that refer to this node by an alias instead of its canonical
 * address. A node accepts only messages sent to its canonical address, so nothing would ever respond at the alias. Such
 * a contact point is replaced with the canonical address and reported in a warning.
 */
public final class SelfAliasDiscovery implements ContactPointDiscovery {
    private final ContactPointDiscovery delegate;
    private final ContactPoint self;
    private final ContactPoint bindAddress;
    private final Set<HostName> otherHosts = new HashSet<>();
    private final Set<HostName> aliases = ConcurrentHashMap.newKeySet();
    private boolean hasCompletedLookup;

    /**
     * Creates a discovery that checks the results of {@code delegate}.
     *
     * @param self the canonical address of this node, which other nodes use
     * @param bindAddress the address to which this node's transport is bound
     */
    public SelfAliasDiscovery(ContactPointDiscovery delegate, ContactPoint self, ContactPoint bindAddress) {
        this.delegate = delegate;
        this.self = self;
        this.bindAddress = bindAddress;
    }

    /**
     * Returns the bind address from Artery's configuration, falling back to the host or port of {@code self} where none
     * is set.
     */
    public static ContactPoint readBindAddress(ContactPoint self, Config config) {
        String host = config.getString("pekko.remote.artery.bind.hostname");
        String port = config.getString("pekko.remote.artery.bind.port");
        return new ContactPoint(
                host.isEmpty() ? self.host() : host,
                port.matches("[1-9][0-9]*") ? Integer.parseInt(port) : self.port());
    }

    /** Returns a live, thread-safe view of the aliases of this node's host that have been found so far. */
    Set<HostName> aliases() {
        return aliases;
    }

    @Override
    public LookupResult lookup() throws IOException {
        LookupResult result = delegate.lookup();
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        List<String> warnings = new ArrayList<>(result.warnings());
        for (ContactPoint contact : result.contacts()) {
            if (isAliasOfSelf(contact)) {
                contacts.add(self);
                warnings.add(
                        "contact point [" + contact + "] refers to this node, but other nodes can reach it only as ["
                                + self + "]; use the same host name in muster.host and in the contact points");
            } else {
                contacts.add(contact);
            }
        }
        hasCompletedLookup = true;
        return new LookupResult(contacts, warnings);
    }

    /**
     * Returns whether {@code contact} refers to this node by an alias. Host names are resolved only from the second
     * lookup on, because slow DNS would otherwise delay the first contact with other nodes.
     */
    private boolean isAliasOfSelf(ContactPoint contact) {
        HostName host = HostName.of(contact.host());
        boolean isCanonicalAddress = contact.port() == self.port() && host.isSameAs(HostName.of(self.host()));
        if (contact.port() != bindAddress.port()
                || isCanonicalAddress
                || otherHosts.contains(host)
                || !(hasCompletedLookup || host.isIpLiteral())) {
            return false;
        }
        try {
            boolean isAlias = isListeningOn(InetAddress.getByName(host.text()));
            (isAlias ? aliases : otherHosts).add(host);
            return isAlias;
        } catch (IOException unknown) {
            return false;
        }
    }

    private boolean isListeningOn(InetAddress address) throws IOException {
        return HostName.of(bindAddress.host()).isWildcard()
                ? NetworkInterface.getByInetAddress(address) != null
                : address.equals(InetAddress.getByName(bindAddress.host()));
    }
}

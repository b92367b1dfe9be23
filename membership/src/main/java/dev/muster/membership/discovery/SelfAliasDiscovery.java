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
 * Finds this node among contact points that have another name for it than the others know, and says so: nobody would answer
 * there, as a node takes messages to the address only that it is known by.
 */
public final class SelfAliasDiscovery implements ContactPointDiscovery {
    private final ContactPointDiscovery delegate;
    private final ContactPoint self;
    private final ContactPoint bindAddress;
    private final Set<HostName> otherHosts = new HashSet<>();
    private final Set<HostName> aliases = ConcurrentHashMap.newKeySet();
    private boolean hasCompletedLookup;

    /**
     * Looks through what {@code delegate} answers.
     *
     * @param self where others know this node
     * @param bindAddress where it listens
     */
    public SelfAliasDiscovery(ContactPointDiscovery delegate, ContactPoint self, ContactPoint bindAddress) {
        this.delegate = delegate;
        this.self = self;
        this.bindAddress = bindAddress;
    }

    /** Where the node at {@code self} listens, that runs with {@code config}. */
    public static ContactPoint readBindAddress(ContactPoint self, Config config) {
        String host = config.getString("pekko.remote.artery.bind.hostname");
        String port = config.getString("pekko.remote.artery.bind.port");
        return new ContactPoint(
                host.isEmpty() ? self.host() : host,
                port.matches("[1-9][0-9]*") ? Integer.parseInt(port) : self.port());
    }

    /** Other names of this node's host that have been found so far. Any thread may ask. */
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

    /** Names are looked up from the second time on, as that may take longer than the others should wait to be asked. */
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

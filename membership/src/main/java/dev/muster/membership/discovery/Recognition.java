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
public final class Recognition implements Discovery {
    private final Discovery source;
    private final ContactPoint self;
    private final ContactPoint bound;
    private final Set<HostName> elsewhere = new HashSet<>();
    private final Set<HostName> aliases = ConcurrentHashMap.newKeySet();
    private boolean hasAnswered;

    /**
     * Looks through what {@code source} answers.
     *
     * @param self where others know this node
     * @param bound where it listens
     */
    public Recognition(Discovery source, ContactPoint self, ContactPoint bound) {
        this.source = source;
        this.self = self;
        this.bound = bound;
    }

    /** Where the node at {@code self} listens, that runs with {@code config}. */
    public static ContactPoint bound(ContactPoint self, Config config) {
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
    public Answer ask() throws IOException {
        Answer answer = source.ask();
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        List<String> complaints = new ArrayList<>(answer.complaints());
        for (ContactPoint contact : answer.contacts()) {
            if (isSelfByAnotherName(contact)) {
                contacts.add(self);
                complaints.add(contact + " is this node, which others reach as " + self
                        + " only: write one name for it in muster.host and where its contact points are");
            } else {
                contacts.add(contact);
            }
        }
        hasAnswered = true;
        return new Answer(contacts, complaints);
    }

    /** Names are looked up from the second time on, as that may take longer than the others should wait to be asked. */
    private boolean isSelfByAnotherName(ContactPoint contact) {
        HostName host = HostName.of(contact.host());
        boolean isItsName = contact.port() == self.port() && host.isSameAs(HostName.of(self.host()));
        if (contact.port() != bound.port()
                || isItsName
                || elsewhere.contains(host)
                || !(hasAnswered || host.isLiteral())) {
            return false;
        }
        try {
            boolean isHere = leadsHere(InetAddress.getByName(host.text()));
            (isHere ? aliases : elsewhere).add(host);
            return isHere;
        } catch (IOException unknown) {
            return false;
        }
    }

    private boolean leadsHere(InetAddress address) throws IOException {
        return HostName.of(bound.host()).isWildcard()
                ? NetworkInterface.getByInetAddress(address) != null
                : address.equals(InetAddress.getByName(bound.host()));
    }
}

package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.function.Consumer;

/**
 * Maintains the set of addresses at which the failure detector searches for other nodes: the contact points from the
 * latest lookup, and the voters in the cluster record. An address stays for {@link #FORMER_CONTACT_LIFETIME} after it
 * was last found, which bridges a wrong lookup, and is then forgotten, because another node may get it. Not thread
 * safe.
 */
public final class ContactPointSearch {
    /** The limit on former contact points that are still searched, and on the voters taken from the cluster record. */
    private static final int MAX_EXTRA_CONTACTS = 64;

    static final Duration FORMER_CONTACT_LIFETIME = Duration.ofMinutes(1);

    private final ContactPoint self;
    private final AddressSpellingResolver spellingResolver;
    private final Consumer<Collection<ContactPoint>> searchListener;

    /** The addresses, each with the time at which it was last found, oldest first. */
    private final Map<ContactPoint, Long> searchTargets = new LinkedHashMap<>();

    /**
     * Creates a search that calls {@code searchListener} with the complete set of addresses to search after every
     * update.
     */
    public ContactPointSearch(
            ContactPoint self, SelfAliasDiscovery aliasDiscovery, Consumer<Collection<ContactPoint>> searchListener) {
        this.self = self;
        this.spellingResolver = new AddressSpellingResolver(self, aliasDiscovery.aliases());
        this.searchListener = searchListener;
    }

    /**
     * Updates the search with the result of a lookup, and returns {@code contacts} in the spelling that is tried in
     * this round.
     */
    public SortedSet<ContactPoint> onContactsDiscovered(
            long nowNanos, SortedSet<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        contacts.forEach(searchTargets::remove);
        searchTargets.values().removeIf(foundNanos -> nowNanos - foundNanos >= FORMER_CONTACT_LIFETIME.toNanos());
        while (searchTargets.size() > MAX_EXTRA_CONTACTS) {
            searchTargets.remove(searchTargets.keySet().iterator().next());
        }
        contacts.forEach(contact -> searchTargets.put(contact, nowNanos));
        publishSearchTargets(liveNodes);
        SortedSet<ContactPoint> resolved = spellingResolver.resolveForSearch(contacts, liveNodes);
        spellingResolver.nextRound();
        return resolved;
    }

    /**
     * Adds the voters of the cluster record to the search, so that even a node whose only contact point is itself finds
     * its cluster.
     */
    public void addRecordedVoters(long nowNanos, Collection<NodeId> voters, Collection<NodeId> liveNodes) {
        List<ContactPoint> others = voters.stream()
                .limit(MAX_EXTRA_CONTACTS)
                .map(NodeId::contactPoint)
                .filter(contact -> !contact.equals(self))
                .toList();
        boolean hasNewAddress = !searchTargets.keySet().containsAll(others);
        others.forEach(searchTargets::remove);
        others.forEach(contact -> searchTargets.put(contact, nowNanos));
        if (hasNewAddress) {
            publishSearchTargets(liveNodes);
        }
    }

    /**
     * Returns {@code contacts} with each address spelled the way the node at that address announces it, if that node is
     * known.
     */
    public SortedSet<ContactPoint> resolveToKnownAddresses(
            SortedSet<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        return spellingResolver.resolveToKnown(contacts, liveNodes);
    }

    private void publishSearchTargets(Collection<NodeId> liveNodes) {
        SortedSet<ContactPoint> others = spellingResolver.resolveForSearch(searchTargets.keySet(), liveNodes);
        others.remove(self);
        searchListener.accept(others);
    }
}

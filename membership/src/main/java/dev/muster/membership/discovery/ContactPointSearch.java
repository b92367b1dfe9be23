package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;

/**
 * Maintains the set of addresses at which the failure detector searches for other nodes: the contact points from the
 * latest lookup, a limited number of earlier ones, and the voters in the cluster record. Not thread safe.
 */
public final class ContactPointSearch {
    /** The limit on former contact points that are still searched, and on the voters taken from the cluster record. */
    private static final int MAX_EXTRA_CONTACTS = 64;

    private final ContactPoint self;
    private final AddressSpellingResolver spellingResolver;
    private final Consumer<Collection<ContactPoint>> searchListener;
    private final Set<ContactPoint> searchTargets = new LinkedHashSet<>();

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
            SortedSet<ContactPoint> contacts, Collection<NodeId> liveNodes) {
        contacts.forEach(searchTargets::remove);
        while (searchTargets.size() > MAX_EXTRA_CONTACTS) {
            searchTargets.remove(searchTargets.iterator().next());
        }
        searchTargets.addAll(contacts);
        publishSearchTargets(liveNodes);
        SortedSet<ContactPoint> resolved = spellingResolver.resolveForSearch(contacts, liveNodes);
        spellingResolver.nextRound();
        return resolved;
    }

    /**
     * Adds the voters of the cluster record to the search, so that even a node whose only contact point is itself finds
     * its cluster.
     */
    public void addRecordedVoters(Collection<NodeId> voters, Collection<NodeId> liveNodes) {
        List<ContactPoint> others = voters.stream()
                .limit(MAX_EXTRA_CONTACTS)
                .map(NodeId::contactPoint)
                .filter(contact -> !contact.equals(self))
                .toList();
        if (searchTargets.addAll(others)) {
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
        SortedSet<ContactPoint> others = spellingResolver.resolveForSearch(searchTargets, liveNodes);
        others.remove(self);
        searchListener.accept(others);
    }
}

package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.address.HostName;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Tells which contact points are one, however each is written. A node answers to one spelling of its address only: that of the list
 * it is in, or else the normal form. Not thread safe.
 */
final class Spelling {
    private final ContactPoint self;
    private final Set<HostName> aliases;
    private int turn;

    /**
     * For the node at {@code self}.
     *
     * @param aliases other names of its host, which may grow
     */
    Spelling(ContactPoint self, Set<HostName> aliases) {
        this.self = self;
        this.aliases = aliases;
    }

    /** Where nobody is seen, the other spelling is tried from now on. */
    void nextTurn() {
        turn++;
    }

    /** The contact points, each as the node there is known, if it is this one or is seen, and else as it is written. */
    SortedSet<ContactPoint> known(Collection<ContactPoint> written, Collection<NodeId> seen) {
        return spelled(written, seen, UnaryOperator.identity());
    }

    /**
     * The same, but where nobody is seen as written and in normal form by turns. Who is in the list shares its spelling with the
     * others there, and begins with that.
     */
    SortedSet<ContactPoint> sought(Collection<ContactPoint> written, Collection<NodeId> seen) {
        boolean isNormal = (turn % 2 == 0) != written.stream().anyMatch(this::isSelf);
        return spelled(written, seen, isNormal ? this::normal : UnaryOperator.identity());
    }

    private SortedSet<ContactPoint> spelled(
            Collection<ContactPoint> written, Collection<NodeId> seen, UnaryOperator<ContactPoint> unseen) {
        Map<ContactPoint, ContactPoint> names = new HashMap<>();
        seen.forEach(node -> names.put(normal(node.contactPoint()), node.contactPoint()));
        SortedSet<ContactPoint> spelled = new TreeSet<>();
        for (ContactPoint contact : written) {
            spelled.add(
                    isSelf(contact) ? self : names.computeIfAbsent(normal(contact), normal -> unseen.apply(contact)));
        }
        return spelled;
    }

    private ContactPoint normal(ContactPoint contact) {
        boolean isHere = aliases.contains(HostName.of(contact.host()));
        return isHere ? new ContactPoint(self.host(), contact.port()) : HostName.normal(contact);
    }

    private boolean isSelf(ContactPoint contact) {
        return contact.port() == self.port() && HostName.of(contact.host()).isSameAs(HostName.of(self.host()));
    }
}

package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.simulation.formation.FormationSimulation;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * How clusters come to be where formation is simulated, too.
 *
 * @param settings of every node
 * @param protocolFactory makes the cores
 * @param contacts where the first nodes run
 * @param hasStore whether a store keeps a record of the cluster; where none does, two clusters may act until they meet
 */
record FormationSetup(
        FormationSettings settings,
        FormationSimulation.ProtocolFactory protocolFactory,
        SortedSet<ContactPoint> contacts,
        boolean hasStore) {
    /** With the first {@code contactPointCount} addresses as contact points, more than half of which must be there. */
    static FormationSetup of(
            NodeTable nodeTable,
            int contactPointCount,
            FormationSimulation.ProtocolFactory protocolFactory,
            boolean hasStore) {
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        for (int address = 0; address < contactPointCount; address++) {
            contacts.add(nodeTable.nodeId(address).contactPoint());
        }
        ContactSource source = new ContactSource.Listed(contacts);
        return new FormationSetup(
                FormationSettings.local(source, FormationSettings.defaultInitialNodes(source)),
                protocolFactory,
                contacts,
                hasStore);
    }
}

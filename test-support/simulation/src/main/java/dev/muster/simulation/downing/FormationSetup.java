package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.rules.FormationRule;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The configuration of cluster formation, for the simulations that include it.
 *
 * @param settings the formation settings of every node
 * @param disabledRules the rules of formation that the nodes break
 * @param contacts the contact points (seed nodes), at which the first nodes run
 * @param hasStore whether a shared database records the active cluster; without one, two clusters may both serve shards
 *     until they discover each other
 */
record FormationSetup(
        FormationSettings settings,
        Set<FormationRule> disabledRules,
        SortedSet<ContactPoint> contacts,
        boolean hasStore) {
    /**
     * Uses the first {@code contactPointCount} addresses as contact points. More than half of them must be running to
     * form a cluster.
     */
    static FormationSetup of(
            NodeTable nodeTable,
            int contactPointCount,
            Set<FormationRule> disabledRules,
            boolean hasStore,
            boolean usesDns) {
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        for (int address = 0; address < contactPointCount; address++) {
            contacts.add(nodeTable.nodeId(address).contactPoint());
        }
        ContactSource source = new ContactSource.Listed(contacts);
        return new FormationSetup(
                FormationSettings.local(
                        usesDns
                                ? new ContactSource.Dns(
                                        "cluster.test", contacts.first().port())
                                : source,
                        FormationSettings.defaultInitialNodes(source)),
                disabledRules,
                contacts,
                hasStore);
    }
}

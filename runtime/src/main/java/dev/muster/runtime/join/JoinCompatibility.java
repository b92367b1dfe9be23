package dev.muster.runtime.join;

import dev.muster.sharding.bridge.TypeProtocols;
import dev.muster.sharding.cluster.release.ProtocolConflicts;
import java.util.Optional;

/** Compares the handshake responses of two nodes, and describes the first difference that prevents a join. */
final class JoinCompatibility {
    private static final String PROFILE_KEY = "muster.downing.profile";

    private JoinCompatibility() {}

    /**
     * Returns why the local node must not join the remote one, or empty if it may.
     *
     * @param seed the host and port of the remote node, for the message
     * @param journalRemedy what an operator should do if the nodes use different stores
     */
    static Optional<String> findIncompatibility(
            String seed, Hello.Response local, Hello.Response remote, String journalRemedy) {
        return findOtherCluster(seed, local, remote, journalRemedy).or(() -> findConflict(seed, local, remote));
    }

    /** Returns why the remote node belongs to another cluster, which is so if its name or its store differs. */
    static Optional<String> findOtherCluster(
            String seed, Hello.Response local, Hello.Response remote, String journalRemedy) {
        if (!local.clusterName().equals(remote.clusterName())) {
            return Optional.of("seed " + seed + " belongs to the cluster '" + remote.clusterName()
                    + "', but this node belongs to '" + local.clusterName()
                    + "'; correct the cluster name, or use seeds of this node's own cluster");
        }
        boolean isSameRelease =
                local.protocolSummary().hash().equals(remote.protocolSummary().hash());
        if (!areJournalsCompatible(
                local.journalIdentity().id(), remote.journalIdentity().id(), isSameRelease)) {
            return Optional.of(
                    "seed " + seed + " keeps its events in the journal " + describeJournal(remote.journalIdentity())
                            + ", but this node in " + describeJournal(local.journalIdentity())
                            + ", so an entity that moves would lose acknowledged writes; " + journalRemedy);
        }
        if (remote.markerStatus() == Hello.MarkerStatus.MISSING) {
            return Optional.of("seed " + seed + " keeps its events in the journal "
                    + remote.journalIdentity().location() + ", but this node in "
                    + local.journalIdentity().location()
                    + ", and one of them is a copy of the other, so an entity that moves would lose "
                    + "acknowledged writes; " + journalRemedy);
        }
        return Optional.empty();
    }

    /** Returns why two nodes run different applications, which is so if both declare entity types and share none. */
    static Optional<String> findOtherApplication(Hello.ProtocolSummary local, Hello.ProtocolSummary remote) {
        return local.isComplete() && remote.isComplete() && TypeProtocols.areUnrelated(local.lines(), remote.lines())
                ? Optional.of("it has none of this node's entity types; give each application its own cluster name")
                : Optional.empty();
    }

    private static Optional<String> findConflict(String seed, Hello.Response local, Hello.Response remote) {
        if (remote.isOfOldNode()) {
            return Optional.of(UpgradeGuard.describeOldNode("the node " + seed));
        }
        Optional<String> protocolConflict =
                findProtocolConflict(seed, local.protocolSummary(), remote.protocolSummary());
        if (protocolConflict.isPresent()) {
            return protocolConflict;
        }
        if (local.shards() != remote.shards()) {
            return Optional.of("seed " + seed + " has " + remote.shards() + " shards, but this node has "
                    + local.shards() + "; set muster.shards to the same number on all nodes");
        }
        Optional<String> differingKey = local.settings().firstDifferingKey(remote.settings());
        if (differingKey.isPresent()) {
            return differingKey.map(key -> "seed " + seed + " has " + key + " = "
                    + remote.settings().values().get(key) + ", but this node has "
                    + local.settings().values().get(key) + "; set "
                    + (key.equals(PROFILE_KEY) ? "muster.profile, from which it is derived," : "it")
                    + " to the same value on all nodes, because it determines which side of a partition survives");
        }
        return Optional.empty();
    }

    private static Optional<String> findProtocolConflict(
            String seed, Hello.ProtocolSummary local, Hello.ProtocolSummary remote) {
        if (local.hash().equals(remote.hash())) {
            return Optional.empty();
        }
        return ProtocolConflicts.findBetween(local.lines(), remote.lines()).stream()
                .findFirst()
                .map(conflict -> "seed " + seed + " runs a release that is incompatible with this one: " + conflict);
    }

    /**
     * Returns whether two nodes can share entities, given their journal ids. An empty id means no journal. That is
     * accepted between different releases, because a release may add the first persistent type or remove the last.
     */
    static boolean areJournalsCompatible(String local, String remote, boolean isSameRelease) {
        return local.equals(remote) || (!isSameRelease && (local.isEmpty() || remote.isEmpty()));
    }

    private static String describeJournal(Hello.JournalIdentity journalIdentity) {
        return journalIdentity.id().isEmpty()
                ? "(none)"
                : journalIdentity.location() + " (identity " + journalIdentity.id() + ")";
    }
}

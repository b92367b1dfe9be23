package dev.muster.membership;

import dev.muster.membership.formation.FormationLauncher;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.formation.FormationStatus;
import dev.muster.membership.formation.SharedStore;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.membership.threads.ContextualFuture;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Joins a node to the cluster that it finds through its contact points, or forms a new cluster together with them if
 * none exists. A new cluster needs the votes of {@link FormationSettings#initialNodes()} nodes, which prevents a split
 * brain at startup.
 *
 * <p>A Muster {@code Node} starts formation by itself, using the settings {@code muster.seeds},
 * {@code muster.discovery} and {@code muster.initial-nodes}. Use this class directly only with an actor system that you
 * create yourself:
 *
 * <pre>{@code
 * FormationSettings settings = FormationSettings.lan(new ContactSource.Dns("shop.internal", 7355), 3);
 * ClusterFormation formation =
 *         ClusterFormation.start(system, settings, members -> CompletableFuture.completedFuture(null));
 * formation.confirmed().thenRun(() -> System.out.println("Joined the cluster"));
 * }</pre>
 *
 * <p>This class is thread safe. {@link dev.muster.membership.formation.FormationProtocol} describes the protocol.
 */
public final class ClusterFormation {
    /** A {@link Witness} has no identity, so only its record tells its cluster from others. */
    private static final String WITNESS_IDENTITY = "witness";

    private final FormationStatus status;

    private ClusterFormation(FormationStatus status) {
        this.status = status;
    }

    /**
     * Starts looking for a cluster to join or form, and returns immediately. Call this method once per actor system,
     * and do not let the system join a cluster in any other way, such as through Pekko's seed nodes.
     *
     * @param system the actor system of this node
     * @param settings the source of contact points, the quorum and the timeouts
     * @param admission a check that runs before this node joins a cluster through the given members. The node joins
     *     when the returned stage completes normally, and does not join if the stage fails or never completes. The
     *     function is called on a thread of the actor system and must not block. It also runs before this node yields
     *     to an older cluster
     * @return a handle for observing the progress
     * @throws IllegalStateException if {@code system} does not use Muster's SWIM failure detector, which formation
     *     needs to find other nodes
     */
    public static ClusterFormation start(
            ActorSystem<?> system, FormationSettings settings, Function<List<NodeId>, CompletionStage<?>> admission) {
        return new ClusterFormation(FormationLauncher.start(
                (ExtendedActorSystem) system.classicSystem(),
                settings,
                admission,
                null,
                settings.confirmWithin().multipliedBy(2)));
    }

    /**
     * Starts looking for a cluster to join or form, for nodes that share a store, and returns immediately. The store
     * keeps a {@link ClusterRecord}, which prevents restarted nodes from forming a second cluster while the first is
     * still running. It also breaks the tie when a partition splits the cluster into equal halves, so that either half
     * can be the one that survives.
     *
     * <p>The witness is used only when Muster's downing provider is active, is not in dry-run mode, and uses the
     * keep-majority strategy without a role. Call this method once per actor system, and do not let the system join a
     * cluster in any other way.
     *
     * @param system the actor system of this node
     * @param settings the source of contact points, the quorum and the timeouts
     * @param admission a check that runs before this node joins a cluster through the given members. The node joins
     *     when the returned stage completes normally, and does not join if the stage fails or never completes. The
     *     function is called on a thread of the actor system and must not block. It also runs before this node yields
     *     to an older cluster
     * @param witness the store that all nodes of the cluster share
     * @return a handle for observing the progress
     * @throws IllegalStateException if {@code system} does not use Muster's SWIM failure detector, which formation
     *     needs to find other nodes
     */
    @Internal
    public static ClusterFormation start(
            ActorSystem<?> system,
            FormationSettings settings,
            Function<List<NodeId>, CompletionStage<?>> admission,
            Witness witness) {
        return new ClusterFormation(FormationLauncher.start(
                (ExtendedActorSystem) system.classicSystem(),
                settings,
                admission,
                new SharedStore(witness, WITNESS_IDENTITY, null),
                settings.confirmWithin().multipliedBy(2)));
    }

    /**
     * Returns a human-readable description of what this node is waiting for, or a warning such as the presence of a
     * second cluster. The text continues a sentence that starts with "This node", and is not meant to be parsed.
     *
     * @return the description, or an empty string if there is nothing to report
     */
    public String waiting() {
        return status.statusText();
    }

    /**
     * Returns a human-readable description of the current problem with the source of contact points, such as a failed
     * DNS lookup or an invalid line in a file.
     *
     * @return the description, or an empty string if there is no problem
     */
    public String complaint() {
        return status.discoveryProblem();
    }

    /** Returns the contact points from the latest successful lookup, or an empty set before the first one. */
    public SortedSet<ContactPoint> contacts() {
        return status.contacts();
    }

    /**
     * Returns a stage that completes when this node is a member of a confirmed cluster. Until then, a newly formed
     * cluster can still be dissolved. The stage completes on {@code muster.swim.blocking-dispatcher}, and never
     * completes if the node does not get that far.
     */
    public CompletionStage<Void> confirmed() {
        return ContextualFuture.following(status.confirmed());
    }

    /**
     * Returns a stage that completes with a human-readable reason when this node abandons its cluster, typically
     * because the cluster was not confirmed in time or because an older cluster was found. The node is then shutting
     * down and must be restarted to join again. The stage also completes when formation stops for any other reason,
     * such as the termination of the actor system. It completes on {@code muster.swim.blocking-dispatcher}.
     */
    public CompletionStage<String> dissolved() {
        return ContextualFuture.following(status.dissolved());
    }
}

package dev.muster.membership;

import dev.muster.membership.formation.FormationLauncher;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.formation.FormationStatus;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Brings a node into its cluster: joins the one that its contact points know, or forms it together with them. See
 * {@link dev.muster.membership.formation.FormationProtocol} for the rules. Thread safe.
 */
public final class ClusterFormation {
    private final FormationStatus status;

    private ClusterFormation(FormationStatus status) {
        this.status = status;
    }

    /**
     * Starts to look for a cluster. Call it once for an actor system, which joins by no other means.
     *
     * @param admission asked before this node joins a cluster through the given members: it joins when the stage
     *     completes, and not at all if it fails or never completes. It is called on a thread of the actor system and must not
     *     block
     * @throws IllegalStateException if the failure detector of {@code system} is not ours, as formation needs its group
     */
    public static ClusterFormation start(
            ActorSystem<?> system, FormationSettings settings, Function<List<NodeId>, CompletionStage<?>> admission) {
        return new ClusterFormation(
                FormationLauncher.start((ExtendedActorSystem) system.classicSystem(), settings, admission, null));
    }

    /**
     * The same for nodes that share a store, which keeps a record of their cluster: so nobody who starts anew forms a second one while the
     * first lives on, and of two halves that do not see each other either may go on.
     */
    public static ClusterFormation start(
            ActorSystem<?> system,
            FormationSettings settings,
            Function<List<NodeId>, CompletionStage<?>> admission,
            Witness witness) {
        return new ClusterFormation(
                FormationLauncher.start((ExtendedActorSystem) system.classicSystem(), settings, admission, witness));
    }

    /** What this node waits for or warns of, for people; empty when all is well. */
    public String waiting() {
        return status.statusText();
    }

    /** What is wrong with the source of contact points, for people; empty when nothing. */
    public String complaint() {
        return status.discoveryProblem();
    }

    /** The contact points as last answered; empty before the first answer. */
    public SortedSet<ContactPoint> contacts() {
        return status.contacts();
    }

    /** Completes when this node belongs to a cluster for good: a cluster that was just formed may still be given up. */
    public CompletionStage<Void> confirmed() {
        return status.confirmed();
    }

    /** Completes with the reason if this node gives up a cluster that was not confirmed. It is stopping then. */
    public CompletionStage<String> dissolved() {
        return status.dissolved();
    }
}

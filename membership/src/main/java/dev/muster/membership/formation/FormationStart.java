package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.Witness;
import dev.muster.membership.discovery.ContactSearch;
import dev.muster.membership.discovery.Recognition;
import dev.muster.membership.lease.DowningConfig;
import dev.muster.membership.lease.DowningExtension;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Records;
import dev.muster.membership.swim.Output;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.swim.SwimFailureDetector;
import dev.muster.membership.wire.ControlTransport;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;

/** Puts the parts of formation together. */
public final class FormationStart {
    private static final String ACTOR_NAME = "muster-formation";

    private FormationStart() {}

    /**
     * Starts formation in {@code system}.
     *
     * @param admission completes once this node may join those nodes
     * @param witness the store that all nodes share; null if they share none
     * @throws IllegalStateException if SWIM does not run there
     */
    public static FormationStatus start(
            ExtendedActorSystem system,
            FormationSettings settings,
            Function<List<NodeId>, CompletionStage<?>> admission,
            @Nullable Witness witness) {
        SwimExtension swim = SwimExtension.get(system);
        NodeId self = swim.self()
                .orElseThrow(() -> new IllegalStateException(
                        SwimExtension.DETECTOR_KEY + " must be " + SwimFailureDetector.class.getName()
                                + ", as formation needs the group of the failure detector"));
        Executor blocking = system.dispatchers().lookup(SwimExtension.BLOCKING_DISPATCHER);
        FormationStatus status = new FormationStatus(blocking);
        Duration longestLease = witness == null ? null : longestLease(system);
        Records records = witness == null || longestLease == null ? null : new Records(witness, self, blocking);
        Recognition recognition = new Recognition(
                WrittenContacts.discoveryOf(settings.source()),
                self.contactPoint(),
                Recognition.bound(self.contactPoint(), system.settings().config()));
        Origin origin = new Origin(self, System.nanoTime(), Instant.now().getEpochSecond());
        FormationActor.Setup setup = new FormationActor.Setup(
                self,
                new Formation(origin, settings, longestLease, new SecureRandom()),
                settings,
                new FormationCodec(swim.clusterName()),
                new ControlTransport(system, ACTOR_NAME),
                swim,
                Cluster.get(system),
                DowningExtension.get(system),
                recognition,
                new ContactSearch(self.contactPoint(), recognition, swim::seek),
                blocking,
                admission,
                status,
                records);
        system.systemActorOf(props(setup), ACTOR_NAME);
        return status;
    }

    /**
     * How long a member that has lost touch with the others may act; null where leases are not counted by the record.
     */
    private static @Nullable Duration longestLease(ExtendedActorSystem system) {
        if (!DowningExtension.get(system).isNeeded()) {
            return null;
        }
        DowningSettings downing = DowningConfig.of(system.settings().config()).settings();
        return downing.countsByRecord() ? downing.lease().plus(downing.guard()) : null;
    }

    private static Props props(FormationActor.Setup setup) {
        Behavior<FormationActor.Command> listening = Behaviors.setup(context -> {
            setup.swim().listen(output -> {
                if (output instanceof Output.Changed changed) {
                    context.getSelf().tell(new FormationActor.Learned(changed.after()));
                }
            });
            return FormationActor.create(setup);
        });
        return SwimExtension.props(
                FormationActor.Command.class, FormationActor.Received::new, FormationActor.Followed::new, listening);
    }
}

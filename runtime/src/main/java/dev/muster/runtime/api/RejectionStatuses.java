package dev.muster.runtime.api;

import java.util.Map;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Makes the statuses of {@link Api#rejectionStatus} available to the node's other HTTP responses. Thread safe. */
public final class RejectionStatuses implements Extension {
    private static final AbstractExtensionId<RejectionStatuses> ID = new AbstractExtensionId<>() {
        @Override
        public RejectionStatuses createExtension(ExtendedActorSystem system) {
            return new RejectionStatuses();
        }
    };

    private volatile Map<String, Integer> byCode = Map.of();

    private RejectionStatuses() {}

    /** Returns the statuses by code; empty if the node has no API. */
    public static Map<String, Integer> of(ClassicActorSystemProvider system) {
        return ID.get(system).byCode;
    }

    public static void install(ApiDefinition definition, ClassicActorSystemProvider system) {
        ID.get(system).byCode = definition.rejectionStatuses();
    }
}

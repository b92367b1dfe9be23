package dev.muster.crdt.handover;

import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Holds the places for the hand-overs of an actor system. Without any, a stopping node can only log its loss. */
public final class HandOverSetup implements Extension {
    private static final AbstractExtensionId<HandOverSetup> ID = new AbstractExtensionId<>() {
        @Override
        public HandOverSetup createExtension(ExtendedActorSystem system) {
            return new HandOverSetup();
        }
    };

    private volatile HandOverPlaces places = new HandOverPlaces(null, null, () -> 0);

    private HandOverSetup() {}

    public static HandOverSetup of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Sets the places. Call this before replication starts. */
    public void setPlaces(HandOverPlaces next) {
        places = next;
    }

    public HandOverPlaces places() {
        return places;
    }
}

package dev.muster.runtime.pekko;

import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;

/** Operations on an actor system that Pekko does not make public. */
public final class ActorSystems {
    private ActorSystems() {}

    /** Starts to stop all actors. Unlike {@code terminate()}, it does not wait for the coordinated shutdown. */
    public static void terminateNow(ActorSystem<?> system) {
        ((ExtendedActorSystem) system.classicSystem()).finalTerminate();
    }
}

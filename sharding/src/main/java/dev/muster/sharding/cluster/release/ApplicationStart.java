package dev.muster.sharding.cluster.release;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Keeps a node from ending the rollout until its application has started, so that the reminders, workflows and
 * consumers of a release that fails to start store nothing that prevents a rollback.
 *
 * <p>Startup code may itself depend on a write that has to wait for the end of the rollout. The application therefore
 * also counts as started when one of its entities is called, and after a time limit. Thread safe.
 */
public final class ApplicationStart implements Extension {
    /** The internal setting with which a framework takes over the call of {@link #complete}. */
    public static final String DEFERRED_KEY = "muster-internal.deferred-application-start";

    private static final Duration TIME_LIMIT = Duration.ofMinutes(1);
    private static final String BUILT_IN_TYPE_PREFIX = "muster-";
    private static final PerSystemExtensionId<ApplicationStart> ID = new PerSystemExtensionId<>(ApplicationStart::new);

    private final ActorSystem system;
    private final CompletableFuture<Boolean> started = new CompletableFuture<>();

    private ApplicationStart(ActorSystem system) {
        this.system = system;
    }

    public static ApplicationStart of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Reports that the node has started, which completes the application's start unless that is deferred. */
    public void onNodeStarted() {
        if (!system.settings().config().hasPath(DEFERRED_KEY)) {
            complete();
            return;
        }
        // The actor system's scheduler would run the task early when a failed application stops the node.
        CompletionStage<Boolean> unused = NodeThreads.of(system).completeOnTimeout(started, true, TIME_LIMIT);
        ProtocolRegistry registry = ProtocolRegistry.of(system);
        for (TypeProtocol type : registry.all()) {
            if (isOwnType(type)) {
                registry.rollout(type.name()).whenFirstCalled().thenRun(this::complete);
            }
        }
    }

    /** Returns whether a type belongs to the application, so that a call to it counts as its start. */
    static boolean isOwnType(TypeProtocol type) {
        return !type.name().startsWith(BUILT_IN_TYPE_PREFIX);
    }

    public void complete() {
        started.complete(true);
    }

    public boolean isComplete() {
        return started.isDone();
    }

    public CompletionStage<Boolean> whenComplete() {
        return started;
    }
}

package dev.muster.sharding.testkit.simulation;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.journal.StoreLimits;
import dev.muster.entities.journal.StoreSetup;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.net.URL;
import java.time.Duration;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * A local Pekko actor system that runs on a {@link VirtualScheduler} and persists to a {@link SimulatedStore}. It has
 * no threads, sockets or shutdown hooks, so one that is never released is simply garbage collected.
 *
 * <p>Creating an actor system takes longer than a typical simulation, so released ones are reused. They carry nothing
 * over: a simulation stops all its actors, and its data is in its own store.
 */
final class SimulatedActorSystem implements Extension {
    private static final int MAX_IDLE = 16;
    private static final Queue<SimulatedActorSystem> IDLE = new LinkedBlockingQueue<>(MAX_IDLE);
    private static final PerSystemExtensionId<SimulatedActorSystem> ID =
            new PerSystemExtensionId<>(SimulatedActorSystem::new);

    private static final ClassLoader CLASS_LOADER = SimulatedActorSystem.class.getClassLoader();

    /** Leaves out the application's configuration, which describes a real cluster. */
    private static final Config CONFIG = ConfigFactory.parseResources(SimulatedActorSystem.class, "simulation.conf")
            .withFallback(ConfigFactory.defaultReference(CLASS_LOADER))
            .resolve();

    private final ExtendedActorSystem system;
    private @Nullable SimulatedStore store;

    /**
     * Keeps Pekko from reading the manifest of every jar and from validating the configuration against the defaults,
     * which is half of the time that it takes to create an actor system.
     */
    private static final class ResourceHidingLoader extends ClassLoader {
        private static final ResourceHidingLoader INSTANCE = new ResourceHidingLoader();

        private ResourceHidingLoader() {
            super(CLASS_LOADER);
        }

        @Override
        public Enumeration<URL> getResources(String name) {
            return Collections.emptyEnumeration();
        }
    }

    private SimulatedActorSystem(ExtendedActorSystem system) {
        this.system = system;
    }

    static SimulatedActorSystem of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns a system for the exclusive use of one simulation, with its clock at the start. */
    static SimulatedActorSystem acquire(long seed) {
        SimulatedActorSystem idle = IDLE.poll();
        SimulatedActorSystem acquired = idle == null ? create() : idle;
        acquired.scheduler().reset(seed);
        return acquired;
    }

    private static SimulatedActorSystem create() {
        StoreSetup store = new StoreSetup(
                system -> new SystemStore(new SimulatedStoreClient(of(system)::store), StoreLimits.NONE, system));
        BootstrapSetup bootstrap = BootstrapSetup.create(CONFIG).withClassloader(ResourceHidingLoader.INSTANCE);
        SimulatedActorSystem created = of(ActorSystem.create("muster-simulation", bootstrap.and(store)));
        created.scheduler().advance(Duration.ZERO);
        return created;
    }

    /** Makes the system available to another simulation. All actors of this one must have been told to stop. */
    void release() {
        scheduler().reset(0);
        scheduler().advance(Duration.ZERO);
        store = null;
        IDLE.offer(this);
    }

    ExtendedActorSystem system() {
        return system;
    }

    VirtualScheduler scheduler() {
        return (VirtualScheduler) system.scheduler();
    }

    void setStore(SimulatedStore simulatedStore) {
        store = simulatedStore;
    }

    SimulatedStore store() {
        return Objects.requireNonNull(store, "no simulation is using this actor system");
    }
}

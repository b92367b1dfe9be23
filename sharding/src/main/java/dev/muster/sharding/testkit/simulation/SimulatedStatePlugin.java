package dev.muster.sharding.testkit.simulation;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;

/** Connects Pekko Persistence's durable state API to the {@link SimulatedStore}. */
public final class SimulatedStatePlugin implements DurableStateStoreProvider, DurableStateUpdateStore<Object> {
    private final SimulatedActorSystem system;

    /** Pekko calls this constructor. */
    public SimulatedStatePlugin(ExtendedActorSystem system) {
        this.system = SimulatedActorSystem.of(system);
    }

    @Override
    public org.apache.pekko.persistence.state.scaladsl.DurableStateStore<Object> scaladslDurableStateStore() {
        return persistenceId -> {
            throw new UnsupportedOperationException("entities use only the Java API");
        };
    }

    @Override
    public DurableStateStore<Object> javadslDurableStateStore() {
        return this;
    }

    @Override
    public CompletionStage<GetObjectResult<Object>> getObject(String persistenceId) {
        return system.store()
                .read(persistenceId, data -> new GetObjectResult<>(data.stateRecord(), data.recordRevision()));
    }

    @Override
    public CompletionStage<Done> upsertObject(String persistenceId, long revision, Object value, String tag) {
        return system.store().writeState(persistenceId, revision, value).thenApply(done -> Done.done());
    }

    @Override
    public CompletionStage<Done> deleteObject(String persistenceId, long revision) {
        return system.store().writeState(persistenceId, revision, null).thenApply(done -> Done.done());
    }

    @Override
    @SuppressWarnings("deprecation") // The method is abstract, so it has to be implemented.
    public CompletionStage<Done> deleteObject(String persistenceId) {
        throw new UnsupportedOperationException("entities always delete with a revision");
    }
}

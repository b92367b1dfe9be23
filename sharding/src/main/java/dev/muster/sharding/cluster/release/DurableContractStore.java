package dev.muster.sharding.cluster.release;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.store.StateFence;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;

/**
 * Keeps the release contract in the durable state store, under a persistence id that no entity can have. Thread safe.
 */
final class DurableContractStore implements ContractStore {
    private static final String PERSISTENCE_ID = "muster contract|";
    private static final String WIRE_NAME = "contract";

    private final ActorSystem system;
    /** The fence of the latest read. */
    private volatile StateFence fence = StateFence.NONE;

    /** The extensions of the latest read, which a state has in its delivery record. */
    private volatile DeliveryRecord skipped = DeliveryRecord.EMPTY;

    DurableContractStore(ActorSystem system) {
        this.system = system;
    }

    @Override
    public CompletionStage<StoredContract> read() {
        return SystemStore.of(system).store().acquireState(PERSISTENCE_ID).thenApply(stored -> {
            fence = stored.fence();
            skipped = stored.value().orElse(null) instanceof StoredState state
                    ? state.deliveryState()
                    : DeliveryRecord.EMPTY;
            return new StoredContract(
                    stored.revision(),
                    stored.value().map(DurableContractStore::decodeContract).orElse(ReleaseContract.EMPTY));
        });
    }

    @Override
    public CompletionStage<?> replace(StoredContract previous, ReleaseContract next) {
        byte[] text = String.join("\n", next.toText()).getBytes(StandardCharsets.UTF_8);
        return SystemStore.of(system)
                .store()
                .writeState(
                        PERSISTENCE_ID,
                        fence,
                        previous.revision() + 1,
                        new StoredState(new EncodedValue(WIRE_NAME, new Cbor(text)), skipped));
    }

    private static ReleaseContract decodeContract(Object value) {
        if (value instanceof StoredState stored && stored.state().name().equals(WIRE_NAME)) {
            List<String> text =
                    Arrays.asList(new String(stored.state().cbor().bytes(), StandardCharsets.UTF_8).split("\n", -1));
            return ReleaseContract.parse(text);
        }
        throw new IllegalStateException("The stored release contract has an unexpected type: " + value.getClass());
    }
}

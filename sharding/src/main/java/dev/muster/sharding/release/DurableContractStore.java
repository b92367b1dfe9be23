package dev.muster.sharding.release;

import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.storage.StoredState;
import dev.muster.sharding.storage.TypeStorage;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;

/** Keeps the contract where entities keep their states, under a name that none of them can have. Thread safe. */
final class DurableContractStore implements ContractStore {
    private static final String PERSISTENCE_ID = "muster contract|";
    private static final String FORM = "contract";

    private final ActorSystem system;

    DurableContractStore(ActorSystem system) {
        this.system = system;
    }

    @Override
    public CompletionStage<Found> read() {
        return TypeStorage.states(system)
                .getObject(PERSISTENCE_ID)
                .thenApply(stored -> new Found(
                        stored.revision(),
                        stored.value().map(DurableContractStore::contractIn).orElse(Contract.NONE)));
    }

    @Override
    public CompletionStage<?> replace(Found found, Contract next) {
        byte[] text = String.join("\n", next.toText()).getBytes(StandardCharsets.UTF_8);
        return TypeStorage.states(system)
                .upsertObject(
                        PERSISTENCE_ID, found.revision() + 1, new StoredState(new Encoded(FORM, new Cbor(text))), "");
    }

    private static Contract contractIn(Object value) {
        if (value instanceof StoredState stored && stored.state().name().equals(FORM)) {
            List<String> text =
                    Arrays.asList(new String(stored.state().cbor().bytes(), StandardCharsets.UTF_8).split("\n", -1));
            return Contract.ofText(text);
        }
        throw new IllegalStateException("the store's contract is a " + value.getClass());
    }
}

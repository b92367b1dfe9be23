package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.cluster.release.ReleaseContract;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

class StoredDataCheckTest {
    private static final TypeProtocol WALLET = TestProtocols.of(EntityType.of(Wallet.class, Wallet::new));
    private static final StoredEvent PAID = new StoredEvent("Wallet", WALLET.encodeEvent(new Wallet.Paid(5)));
    private static final StoredEvent FROZEN =
            new StoredEvent("Wallet", new EncodedValue("Frozen", PAID.event().cbor()));
    private static final String ID = "Wallet|ann";

    private final MemoryStoreView store = new MemoryStoreView();

    static final class Wallet extends EventSourcedEntity<Wallet, Long, Wallet.Paid> {
        record Paid(long cents) {}

        Wallet() {
            super(0L);
        }

        @Override
        protected Long apply(Long total, Paid event) {
            return total + event.cents();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 904, 905, 5000})
    void finds_an_event_anywhere_in_a_long_journal(int position) {
        for (int number = 1; number <= 5000; number++) {
            store.append(ID, number, number == position ? FROZEN : PAID);
        }

        assertThat(findLoss()).get().asString().contains("the event Frozen is stored", "Wallet [ann]");
    }

    @Test
    void a_read_that_begins_where_a_generation_could_end_does_not_end_the_search() {
        int boundary = 1 << 20;
        store.append(ID, boundary, FROZEN);
        for (int number = 1; number <= 4096; number++) {
            store.append(ID, boundary + number, PAID);
        }

        assertThat(findLoss()).get().asString().contains("One affected entity");
    }

    @Test
    void deleted_events_count_as_unreadable_if_their_snapshot_has_another_schema() {
        replaceEventsWithSnapshot("1-another");

        assertThat(findLoss()).get().asString().contains("cannot be ruled out for Wallet [ann]");
    }

    @Test
    void deleted_events_do_not_count_if_their_snapshot_is_readable() {
        replaceEventsWithSnapshot(WALLET.snapshotSchema().fingerprint());

        assertThat(findLoss()).isEmpty();
    }

    private void replaceEventsWithSnapshot(String fingerprint) {
        store.append(ID, 11, PAID);
        store.snapshots.put(
                ID,
                new SelectedSnapshot(
                        new SnapshotMetadata(ID, 10, 0, Option.apply(fingerprint)),
                        new StoredState(WALLET.encodeState(50L))));
    }

    private Optional<String> findLoss() {
        ReleaseContract contract = ReleaseContract.parse(List.of("= Wallet event Frozen()", "= Wallet state Long"));
        return new StoredDataCheck(() -> store, List.of(WALLET)).findLoss(contract.findRisks(List.of(WALLET)));
    }
}

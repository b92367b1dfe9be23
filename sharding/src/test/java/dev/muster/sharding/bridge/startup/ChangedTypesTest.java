package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.cluster.release.ReleaseContract;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each row has a component of the previous release, a value that this release would lose, and one that it keeps. */
class ChangedTypesTest {
    private static final List<TypeProtocol> RELEASE =
            List.of(TestProtocols.of(EntityType.of(Wallet.class, Wallet::new)));

    record Money(long cents) {}

    record Box<T>(T content) {}

    record Bid(long cents, String by) implements Comparable<Bid> {
        @Override
        public int compareTo(Bid other) {
            return Long.compare(cents, other.cents);
        }
    }

    static final class Wallet extends EventSourcedEntity<Wallet, Long, Wallet.Paid> {
        @SuppressWarnings("ArrayRecordComponent") // Events are never compared.
        record Paid(
                Money money,
                Instant at,
                Map<Integer, Long> fees,
                byte[] code,
                Optional<Long> max,
                Box<Long> sum,
                Box<String> note,
                SortedSet<Bid> bids,
                Map<UUID, Long> orders) {}

        Wallet() {
            super(0L);
        }

        @Override
        protected Long apply(Long total, Paid event) {
            return total;
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            money | Map<String, Long> | {"EUR": 5}                     | {"cents": 5}
            money | Move              | {"@type": "Debit", "cents": 5} | {"@type": "Money", "cents": 5}
            at    | OffsetDateTime    | "2026-01-01T00:30:01+02:00"    | "2026-01-01T00:30:01Z"
            fees  | Map<String, Long> | {"007": 1, "7": 2}             | {"0": 1, "-7": 2}
            code  | List<Integer>     | [200]                          | [100]
            limit | Long              | 0                              | null
            sum   | long              | 5                              | null
            bids  | Set<Bid>          | [{"by": "a"}, {"by": "b"}]     | [{"cents": 1}, {"cents": 2}]
            max   | Box               | {"content": 5}                 | null
            """)
    void refuses_only_the_value_that_would_be_lost(String component, String type, String lost, String kept)
            throws IOException {
        ReleaseContract contract = contractWith(component + ": " + type, "Long");

        assertThat(findLoss(contract, component, lost)).get().asString().contains("Wallet [ann]");
        assertThat(findLoss(contract, component, kept)).isEmpty();
    }

    @Test
    void refuses_keys_that_are_read_as_the_same_uuid() throws IOException {
        ReleaseContract contract = contractWith("orders: Map<String, Long>", "Long");
        String keys = "{\"%s\": 1, \"%s\": 2}";
        String id = new UUID(10, 11).toString();

        assertThat(findLoss(contract, "orders", keys.formatted(id, id.toUpperCase(Locale.ROOT))))
                .isPresent();
        assertThat(findLoss(contract, "orders", keys.formatted(id, new UUID(1, 2))))
                .isEmpty();
    }

    @Test
    void another_use_of_a_generic_record_does_not_prevent_a_rolling_release() throws IOException {
        ReleaseContract contract = contractWith("note: Box", "Boolean");

        assertThat(contract.findOngoingRisks(RELEASE, Set.of())).isEmpty();
        assertThat(findLoss(contract, "note", "{\"content\": \"rent\"}")).isEmpty();
    }

    private static ReleaseContract contractWith(String component, String otherBoxContent) {
        return ReleaseContract.parse(Stream.of(
                        "event Paid(" + component + ")",
                        "state Long",
                        "family Move = Debit | Money",
                        "record Debit(cents: long)",
                        "record Money(cents: long)",
                        "record Bid(cents: long, by: String)",
                        "record Box(content: String)",
                        "record Box(content: " + otherBoxContent + ")")
                .map(line -> "= Wallet " + line)
                .toList());
    }

    private static Optional<String> findLoss(ReleaseContract contract, String component, String json)
            throws IOException {
        byte[] event = new CBORMapper().writeValueAsBytes(Map.of(component, new ObjectMapper().readTree(json)));
        MemoryStoreView store = new MemoryStoreView();
        store.append("Wallet|ann", 1, new StoredEvent("Wallet", new EncodedValue("Paid", new Cbor(event))));
        return new StoredDataCheck(() -> store, RELEASE).findLoss(contract.findRisks(RELEASE));
    }
}

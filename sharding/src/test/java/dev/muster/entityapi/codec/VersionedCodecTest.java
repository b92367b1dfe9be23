package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.routing.EnvelopeSerializer;
import java.io.NotSerializableException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that stored data stays readable. Existing journals contain the bytes below, so if a test fails, fix the code
 * and never change the bytes. The purse's {@code Added} event has two earlier versions.
 */
class VersionedCodecTest {
    private static final EnvelopeSerializer SERIALIZER = new EnvelopeSerializer(new ShardingStats());
    private static final TypeProtocol PURSE = TestProtocols.of(EntityType.of(Purse.class, Purse::new));

    public static final class Purse extends EventSourcedEntity<Purse, Purse.Content, Purse.Change> {
        public record Put(int cents) implements Request<Purse, Integer> {}

        /** Version 1 was a number of whole euros. */
        @Wire(version = 2)
        public record Content(int cents, String currency) {}

        public sealed interface Change permits Added, Emptied {}

        @Wire(version = 3)
        public record Added(int cents, String currency) implements Change {}

        public record Emptied() implements Change {}

        /** Version 1, in whole euros. */
        @Wire("Added")
        record FirstAdded(long euros) {}

        @Wire(value = "Added", version = 2)
        record SecondAdded(int cents) {}

        /** An event type that has been removed. */
        record Stolen(String by) {}

        public Purse() {
            super(new Content(0, "EUR"));
            upcast(FirstAdded.class, old -> new Added((int) old.euros() * 100, "EUR"));
            upcast(SecondAdded.class, old -> new Added(old.cents(), "EUR"));
            upcast(Stolen.class, old -> new Emptied());
            upcastState(Long.class, euros -> new Content(euros.intValue() * 100, "EUR"));
            on(Put.class, put -> persist(new Added(put.cents(), "EUR")).thenReply(Content::cents));
        }

        @Override
        protected Content apply(Content state, Change event) {
            return event instanceof Added added
                    ? new Content(state.cents() + added.cents(), added.currency())
                    : new Content(0, state.currency());
        }
    }

    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource({
        "0105507572736505416464656409bf656575726f7307ff, 'Added[cents=700, currency=EUR]'",
        "0105507572736507416464656440320bbf6563656e74731902eeff, 'Added[cents=750, currency=EUR]'",
        "01055075727365074164646564403318bf6563656e74731902ee6863757272656e637963434846ff, 'Added[cents=750, currency=CHF]'",
        "010550757273650653746f6c656e07bf6262796178ff, Emptied[]"
    })
    void an_event_of_any_version_is_upcast_to_the_current_one(String stored, String read)
            throws NotSerializableException {
        StoredEvent event = (StoredEvent) SERIALIZER.fromBinary(HexFormat.of().parseHex(stored), "E");

        assertThat(PURSE.decodeEvent(event.event()).valueEvenIfPartial()).hasToString(read);
    }

    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource({
        "010550757273650107, 'Content[cents=700, currency=EUR]'",
        "01075075727365403218bf6563656e74731902ee6863757272656e637963434846ff, 'Content[cents=750, currency=CHF]'"
    })
    void a_state_of_any_version_is_upcast_to_the_current_one(String stored, String read)
            throws NotSerializableException {
        StoredState state = (StoredState) SERIALIZER.fromBinary(HexFormat.of().parseHex(stored), "S");

        assertThat(PURSE.decodeState(state.state()).valueEvenIfPartial()).hasToString(read);
    }

    @Test
    void the_stored_bytes_are_stable_across_releases() {
        StoredEvent event = new StoredEvent("Purse", PURSE.encodeEvent(new Purse.Added(750, "CHF")));
        StoredState state = new StoredState(PURSE.encodeState(new Purse.Content(750, "CHF")));

        assertThat(SERIALIZER.toBinary(event))
                .asHexString()
                .isEqualToIgnoringCase(
                        "0200055075727365074164646564403318bf6563656e74731902ee6863757272656e637963434846ff");
        assertThat(SERIALIZER.toBinary(state))
                .asHexString()
                .isEqualToIgnoringCase("0200000000075075727365403218bf6563656e74731902ee6863757272656e637963434846ff");
    }

    @Test
    void an_event_of_a_later_version_is_rejected() {
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> PURSE.decodeEvent(new EncodedValue("Added@4", new Cbor(new byte[] {(byte) 0xa0})))
                        .valueEvenIfPartial())
                .withMessage("Purse has no event [Added@4]");
    }

    @Test
    void a_legacy_version_cannot_be_written() {
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> PURSE.encodeEvent(new Purse.FirstAdded(1)))
                .withMessageContaining("has no event dev.muster.entityapi.codec.VersionedCodecTest$Purse$FirstAdded");
    }

    @Test
    void versions_are_part_of_the_protocol_lines() {
        assertThat(PURSE.protocolLines())
                .contains(
                        "Purse event Added@3(cents: int, currency: String)",
                        "Purse earlier event Added(euros: long)",
                        "Purse earlier event Added@2(cents: int)",
                        "Purse state@2 Content",
                        "Purse earlier state Long");
    }

    @Test
    void a_version_without_an_upcast_is_rejected_at_startup() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestProtocols.of(EntityType.of(Oblivious.class, Oblivious::new)))
                .withMessage("Oblivious cannot read version 1 of the state Oblivious, which may be stored; add"
                        + " upcastState(...) to the constructor, with the record of that version");
    }

    @Test
    void an_entity_recovers_from_events_of_all_versions_with_the_same_upcasts() {
        EntityKit<Purse> kit = EntityKit.of(Purse::new, "mine");

        assertThat(kit.ask(new Purse.Put(50)).reply()).isEqualTo(50);
        kit.restart();

        assertThat(kit.state()).isEqualTo(new Purse.Content(50, "EUR"));
    }

    public static final class Oblivious extends DurableEntity<Oblivious, Oblivious.Kept> {
        @Wire(version = 2)
        public record Kept(int cents) {}

        public Oblivious() {
            super(new Kept(0));
        }
    }
}

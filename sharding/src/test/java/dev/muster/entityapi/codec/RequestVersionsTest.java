package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.OtherRelease;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.release.ProtocolConflicts;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and replies that one release stores and another one reads. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class RequestVersionsTest {
    private static final TypeProtocol FIRST = TestProtocols.of(EntityType.of(First.class, First::new));
    private static final TypeProtocol SECOND = second(old -> new Second.Credit(100 * old.euros(), "EUR"));

    @Wire("Shop")
    static final class First extends DurableEntity<First, Long> {
        enum Speed {
            NORMAL
        }

        record Credit(long euros) implements Request<First, Void> {}

        record Ship(Speed speed) implements Request<First, Speed> {}

        First() {
            super(0L);
            on(Credit.class, credit -> done());
            on(Ship.class, ship -> reply(ship.speed()));
        }
    }

    @Wire("Shop")
    static final class Second extends DurableEntity<Second, Long> {
        enum Speed {
            NORMAL,
            EXPRESS
        }

        @Wire(version = 2)
        record Credit(long cents, String currency) implements Request<Second, Void> {}

        @Wire("Credit")
        record FirstCredit(long euros) implements Request<Second, Void> {}

        record Ship(Speed speed, String note) implements Request<Second, Speed> {}

        record Refund() implements Request<Second, Speed> {}

        Second(Function<FirstCredit, Credit> upcast) {
            super(0L);
            on(Credit.class, credit -> done());
            on(Ship.class, ship -> reply(ship.speed()));
            on(Refund.class, refund -> reply(Speed.EXPRESS));
            upcastRequest(FirstCredit.class, Credit.class, upcast);
            downcastRequest(Credit.class, FirstCredit.class, credit -> new FirstCredit(credit.cents() / 100));
        }
    }

    static final class OneWay extends DurableEntity<OneWay, Long> {
        record Credit(long cents) implements Request<OneWay, Void> {}

        record OldCredit(long euros) {}

        OneWay() {
            super(0L);
            on(Credit.class, credit -> done());
            downcastRequest(Credit.class, OldCredit.class, credit -> new OldCredit(0));
        }
    }

    @Test
    void a_legacy_version_reaches_the_handler_of_the_current_one() {
        EncodedValue stored = FIRST.encodeRequest(new First.Credit(3));

        assertThat(SECOND.decodeRequest(stored)).isEqualTo(new Second.Credit(300, "EUR"));
        assertThat(SECOND.requestClass(stored)).isEqualTo(Second.Credit.class);
    }

    @Test
    void releases_with_different_versions_of_a_request_can_serve_together() {
        assertThat(ProtocolConflicts.findBetween(FIRST.protocolLines(), SECOND.protocolLines()))
                .isEmpty();
    }

    @Test
    void an_upcast_that_throws_an_error_is_contained() {
        TypeProtocol throwing = second(old -> {
            throw new StackOverflowError();
        });

        assertThatThrownBy(() -> throwing.decodeRequest(FIRST.encodeRequest(new First.Credit(3))))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("upcastRequest(...) for [Credit] of Shop threw java.lang.StackOverflowError");
    }

    @Test
    void an_upcast_that_returns_null_is_contained() {
        assertThatThrownBy(() -> second(old -> null).decodeRequest(FIRST.encodeRequest(new First.Credit(3))))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("returned null");
    }

    @Test
    void a_downcast_needs_its_upcast() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestProtocols.of(EntityType.of(OneWay.class, OneWay::new)))
                .withMessageContaining("declare upcastRequest(...) for the reverse conversion");
    }

    @Test
    void a_request_is_stored_downcast_only_while_the_previous_release_must_read_it() {
        Second.Credit credit = new Second.Credit(300, "EUR");

        EncodedValue beside = besideFirst().chooseRequestEncoding(SECOND, credit, SECOND.encodeRequest(credit));
        EncodedValue alone = new RolloutGuard().chooseRequestEncoding(SECOND, credit, SECOND.encodeRequest(credit));

        assertThat(FIRST.decodeRequest(beside)).isEqualTo(new First.Credit(3));
        assertThat(alone.name()).isEqualTo("Credit@2");
    }

    @Test
    void a_changed_request_is_stored_if_the_former_release_accepts_its_value() {
        assertThatNoException().isThrownBy(() -> store(new Second.Ship(Second.Speed.NORMAL, null)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"fragile", ""})
    void a_request_waits_if_a_new_component_has_a_value(String note) {
        assertThatThrownBy(() -> store(new Second.Ship(Second.Speed.NORMAL, note)))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("the component note in the request Ship of Shop");
    }

    @Test
    void a_request_waits_if_it_has_a_new_constant() {
        assertThatThrownBy(() -> store(new Second.Ship(Second.Speed.EXPRESS, null)))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("EXPRESS of Speed in the request Ship of Shop");
    }

    @Test
    void a_message_to_a_new_type_waits_only_if_the_former_release_may_host_its_sender() {
        EncodedValue message = SECOND.encodeRequest(new Second.Refund());

        assertThatThrownBy(() -> besideFirst().requireReadableRequest("Shop", "Bank", message))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("a message to the entity type Bank");
        assertThatNoException().isThrownBy(() -> besideFirst().requireReadableRequest("Bank", "Bank", message));
    }

    @Test
    void a_reply_with_a_new_constant_waits_only_if_the_former_release_has_the_request() {
        Cbor express = SECOND.encodeReply(Second.Ship.class, Second.Speed.EXPRESS);

        assertThatThrownBy(() -> besideFirst().requireReadableReply(SECOND, Second.Ship.class, express))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("EXPRESS of Speed in the reply to Ship of Shop");
        assertThatNoException()
                .isThrownBy(() -> besideFirst().requireReadableReply(SECOND, Second.Refund.class, express));
    }

    private static void store(Object request) {
        besideFirst().requireReadableRequest("Shop", "Shop", SECOND.encodeRequest(request));
    }

    private static RolloutGuard besideFirst() {
        Map<String, TypeProtocol> own = Map.of("Shop", SECOND);
        RolloutGuard rollout = new RolloutGuard();
        rollout.setOtherReleases(List.of(new OtherRelease(own, Map.of("Shop", FIRST.schema()))));
        return rollout;
    }

    private static TypeProtocol second(Function<Second.FirstCredit, Second.Credit> upcast) {
        return TestProtocols.of(EntityType.of(Second.class, () -> new Second(upcast)));
    }
}

package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.protobuf.Int64Value;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Option;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** {@code Duration} serves as the new form of {@code Int64Value}, whose only field it also has. */
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
class ProtobufChecksTest {
    private static final Duration WITH_NANOS =
            Duration.newBuilder().setSeconds(3).setNanos(4).build();

    @Wire("Timer")
    static final class Old extends DurableEntity<Old, Old.State> {
        record State(List<Int64Value> laps) {}

        Old() {
            super(new State(List.of()));
        }
    }

    @Wire("Timer")
    static final class New extends DurableEntity<New, New.State> {
        record State(List<Duration> laps) {}

        New() {
            super(new State(List.of()));
        }
    }

    @Wire("Timer")
    static final class Fix extends DurableEntity<Fix, Fix.State> {
        record State(List<Int64Value> laps, String owner) {}

        Fix() {
            super(new State(List.of(), ""));
        }
    }

    @Wire("Clock")
    static final class OldClock extends Entity<OldClock> {
        record Advance(Int64Value time) implements Request<OldClock, Long> {}

        OldClock() {
            on(Advance.class, advance -> reply(0L));
        }
    }

    @Wire("Clock")
    static final class NewClock extends Entity<NewClock> {
        record Advance(Duration time) implements Request<NewClock, Long> {}

        NewClock() {
            on(Advance.class, advance -> reply(0L));
        }
    }

    record Parcel(List<Any> contents) {}

    @Test
    void the_startup_check_refuses_the_removal_of_a_stored_field_that_is_not_reserved() {
        ReleaseContract contract = afterRollouts(New.class);

        assertThat(contract.findAmbiguousChanges(release(Old.class)))
                .singleElement()
                .asString()
                .contains("reserve the number 2 in google.protobuf.Int64Value");
    }

    @Test
    void after_a_rollout_only_a_rollback_may_lack_its_field() {
        ReleaseContract contract = afterRollouts(Old.class, New.class);

        assertThat(contract.findAmbiguousChanges(release(Old.class))).isEmpty();
        assertThat(contract.findAmbiguousChanges(release(Fix.class))).hasSize(1);
    }

    @Test
    void a_fix_may_lack_the_field_of_a_release_that_was_withdrawn() {
        ReleaseContract withCanary = afterRollouts(Old.class).withJoinedTypes(release(New.class));
        ReleaseContract rolledBack = afterRollouts(Old.class, New.class, Old.class);

        assertThat(withCanary.findAmbiguousChanges(release(Fix.class))).isEmpty();
        assertThat(rolledBack.findAmbiguousChanges(release(Fix.class))).isEmpty();
    }

    @Test
    void an_entity_that_stores_nothing_refuses_a_field_that_the_sender_knows() throws InvalidProtocolBufferException {
        TypeProtocol old = TestProtocols.of(EntityType.of(OldClock.class, OldClock::new));
        TypeProtocol next = TestProtocols.of(EntityType.of(NewClock.class, NewClock::new));
        OldClock.Advance foreign = new OldClock.Advance(Int64Value.parseFrom(WITH_NANOS.toByteArray()));

        assertThatThrownBy(() -> old.decodeRequest(next.encodeSentRequest(new NewClock.Advance(WITH_NANOS))))
                .isInstanceOf(ReleaseMismatchException.class);
        assertThat(old.decodeRequest(old.encodeSentRequest(foreign))).isEqualTo(foreign);
        assertThat(old.decodeRequest(old.encodeRequest(foreign)))
                .as("as 439c92586 sends it")
                .isEqualTo(foreign);
    }

    @Test
    void a_new_field_gives_views_other_rows() {
        assertThat(release(New.class).get(0).describeStoredTypes())
                .isNotEqualTo(release(Old.class).get(0).describeStoredTypes());
    }

    @Test
    void an_any_is_refused_at_any_depth() {
        for (Class<?> type : List.of(Parcel.class, Option.class)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> WireCodec.versionedTypeName(type))
                    .withMessageContaining("declare a conversion of Any to byte[]");
        }
    }

    private static List<TypeProtocol> release(Class<?> type) {
        return List.of(new TypeProtocol(type, Set.of(), new UpcastRegistry()));
    }

    private static ReleaseContract afterRollouts(Class<?>... types) {
        ReleaseContract contract = ReleaseContract.EMPTY;
        for (Class<?> type : types) {
            contract = ReleaseContract.parse(contract.withJoinedTypes(release(type))
                    .settleTo(release(type))
                    .toText());
        }
        return contract;
    }
}

package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.DoubleValue;
import com.google.protobuf.Duration;
import com.google.protobuf.Int64Value;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.bridge.startup.UnreadValueSearch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code Duration} serves as the new form of {@code Int64Value}, whose only field it also has. */
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
class ProtobufReleasesTest {
    private static final Duration WITH_NANOS =
            Duration.newBuilder().setSeconds(3).setNanos(4).build();

    @TempDir
    private Path folder;

    @Wire("Timer")
    static final class Old extends DurableEntity<Old, Old.State> {
        record State(List<Int64Value> laps) {}

        record Add(Int64Value lap) implements Request<Old, Integer> {}

        Old() {
            super(new State(List.of()));
            on(
                    Add.class,
                    add -> save(new State(List.of(add.lap())))
                            .thenReply(state -> state.laps().get(0).getSerializedSize()));
        }
    }

    @Wire("Timer")
    static final class New extends DurableEntity<New, New.State> {
        record State(List<Duration> laps) {}

        record Add(Duration lap) implements Request<New, Integer> {}

        New() {
            super(new State(List.of()));
            on(Add.class, add -> save(new State(List.of(add.lap()))).thenReply(state -> 0));
        }
    }

    @Wire("Timer")
    static final class Replaced extends DurableEntity<Replaced, Replaced.State> {
        record State(List<DoubleValue> laps) {}

        Replaced() {
            super(new State(List.of()));
        }
    }

    @Wire("Watch")
    static final class OldWatch extends EventSourcedEntity<OldWatch, OldWatch.State, OldWatch.Ticked> {
        record State(Int64Value time) {}

        record Ticked() {}

        record Tick() implements Request<OldWatch, Void> {}

        OldWatch() {
            super(new State(Int64Value.of(0)));
            on(Tick.class, tick -> persist(new Ticked()).thenDone());
        }

        @Override
        protected State apply(State state, Ticked event) {
            return state;
        }
    }

    @Wire("Watch")
    static final class NewWatch extends EventSourcedEntity<NewWatch, NewWatch.State, NewWatch.Ticked> {
        record State(Duration time) {}

        record Ticked() {}

        record Tick() implements Request<NewWatch, Void> {}

        NewWatch() {
            super(new State(Duration.getDefaultInstance()));
            on(Tick.class, tick -> persist(new Ticked()).thenDone());
        }

        @Override
        protected State apply(State state, Ticked event) {
            return new State(WITH_NANOS);
        }
    }

    @Test
    @Tag("real-time")
    @Tag("extended")
    void the_dry_run_counts_a_field_in_a_snapshot_whose_events_are_deleted() {
        EntitySettings trimming = EntitySettings.defaults().withSnapshotEvery(2).withKeptEvents(0);
        node().entity(OldWatch.class, OldWatch::new, trimming).start().close();
        try (Node node = node().entity(NewWatch.class, NewWatch::new, trimming).start()) {
            await().atMost(1, TimeUnit.MINUTES).until(() -> {
                node.entity(NewWatch.class, "a").await(new NewWatch.Tick());
                List<Object> first = new ArrayList<>();
                StoreReaders.openView(node.system()).replay("Watch|a", 1, 1, first::add);
                return first.isEmpty();
            });
        }

        try (Node node = node().entity(OldWatch.class, OldWatch::new, trimming).start()) {
            UnreadValueSearch search =
                    new UnreadValueSearch(node.system(), "Watch", () -> StoreReaders.openView(node.system()));

            assertThat(search.search(null).rows())
                    .containsExactly(new UnreadValueSearch.Row("a", "google.protobuf.Int64Value.#2", 1));
        }
    }

    @Test
    @Tag("real-time")
    @Tag("extended")
    void a_field_counts_as_unread_once_another_release_knows_it() throws InvalidProtocolBufferException {
        Old.Add withUnknownField = new Old.Add(Int64Value.parseFrom(WITH_NANOS.toByteArray()));
        try (Node node = node().entity(Old.class, Old::new).start()) {
            assertThat(node.entity(Old.class, "outside").await(withUnknownField))
                    .isEqualTo(WITH_NANOS.getSerializedSize());
        }
        try (Node node = node().entity(New.class, New::new).start()) {
            node.entity(New.class, "nanos").await(new New.Add(WITH_NANOS));
            node.entity(New.class, "seconds")
                    .await(new New.Add(Duration.newBuilder().setSeconds(3).build()));
        }

        try (Node node = node().entity(Old.class, Old::new).start()) {
            Old.Add plain = new Old.Add(Int64Value.of(1));
            assertThatThrownBy(() -> node.entity(Old.class, "nanos").await(plain))
                    .isInstanceOf(EntityFailed.class)
                    .hasMessageContaining("reserve the number 2 in google.protobuf.Int64Value");
            assertThat(node.entity(Old.class, "seconds").await(plain)).isPositive();
            assertThatThrownBy(() -> node.entity(Old.class, "seconds").await(withUnknownField))
                    .hasMessageContaining("only another release reads");
        }
        assertThatThrownBy(() ->
                        node().entity(Replaced.class, Replaced::new).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("is stored as int64, and google.protobuf.DoubleValue reads it as double");
    }

    @Test
    void the_release_test_accepts_an_added_field_but_no_removed_or_changed_one() {
        ProtocolTable old = ProtocolTable.of(List.of(EntityType.of(Old.class, Old::new)));
        ProtocolTable next = ProtocolTable.of(List.of(EntityType.of(New.class, New::new)));
        ProtocolTable replaced = ProtocolTable.of(List.of(EntityType.of(Replaced.class, Replaced::new)));
        old.requireRollout(folder.resolve("old.txt"));
        next.requireRollout(folder.resolve("new.txt"));

        next.requireRollout(folder.resolve("old.txt"));
        assertThatThrownBy(() -> old.requireRollout(folder.resolve("new.txt")))
                .hasMessageContaining("reserve the number 2");
        assertThatThrownBy(() -> replaced.requireRollout(folder.resolve("old.txt")))
                .hasMessageContaining("reads it as double");
    }

    private Node.Builder node() {
        return Node.named("timers").host("127.0.0.1").port(0).data(folder);
    }
}

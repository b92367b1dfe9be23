package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs releases with different state schemas for one entity type on the same store, both in sequence and side by side.
 */
@SuppressWarnings("SameNameButDifferent") // The releases of one entity use the same names.
@Tag("real-time")
@Tag("extended")
class SnapshotSchemaChangeTest {
    private static final EntitySettings EVERY_TEN = TestNode.PATIENT.withSnapshotEvery(10);
    private static final EntitySettings FORGETFUL = EVERY_TEN.withKeptEvents(0);

    private static ActorTestKit kit;

    @BeforeAll
    static void start(@TempDir Path unused) {
        kit = TestNode.create(
                unused,
                Map.of(
                        "pekko.persistence.snapshot-store.plugin",
                        "test-snapshots",
                        "test-snapshots.class",
                        TestSnapshots.class.getName()));
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void a_new_apply_version_rebuilds_the_state_from_all_events() {
        fill("logic", EVERY_TEN, 25, 20);

        ReleaseHost<Cents> second = release(Cents.class, Cents::new, EVERY_TEN);

        assertThat(second.ask("logic", new Cents.Get())).isEqualTo(new Cents.Content(2500));
    }

    @Test
    void a_snapshot_with_the_current_schema_is_used_instead_of_the_events() {
        fill("cached", EVERY_TEN, 20, 20);

        assertThat(release(Forger.class, Forger::new, EVERY_TEN).ask("cached", new Forger.Get()))
                .as("what another apply would make of them")
                .isEqualTo(new Forger.Content(20));
    }

    @Test
    void changed_code_replays_the_events_once() {
        fill("fee", EVERY_TEN, 25, 20);
        AtomicInteger applied = new AtomicInteger();
        ReleaseHost<Doubling> second = release(Doubling.class, () -> new Doubling(applied), EVERY_TEN);

        assertThat(second.ask("fee", new Doubling.Get())).isEqualTo(new Doubling.Content(50));
        awaitSnapshots("Purse|fee", 25L);
        second.leave();

        assertThat(second.ask("fee", new Doubling.Get())).isEqualTo(new Doubling.Content(50));
        assertThat(applied).hasValue(25);
    }

    @Test
    void an_entity_that_moves_between_members_with_different_code_replays_only_once() {
        ReleaseHost<Purse> first = fill("moves", EVERY_TEN, 20, 20);
        AtomicInteger applied = new AtomicInteger();
        ReleaseHost<Doubling> second = release(Doubling.class, () -> new Doubling(applied), EVERY_TEN);
        first.rollout.setHasMembersWithOtherCode(true);
        second.rollout.setHasMembersWithOtherCode(true);

        for (int move = 0; move < 3; move++) {
            assertThat(second.ask("moves", new Doubling.Get())).isEqualTo(new Doubling.Content(40));
            awaitSnapshots("Purse#2|moves", 20L);
            second.leave();
            assertThat(first.ask("moves", new Purse.Get())).isEqualTo(new Purse.Content(20));
            first.leave();
        }

        assertThat(applied).hasValue(20);
        assertThat(TestSnapshots.SAVED).containsOnlyOnce("Purse|moves 20", "Purse#2|moves 20");
    }

    @Test
    void changed_code_keeps_a_snapshot_whose_events_are_gone_and_waits_for_no_rebuild() {
        ReleaseHost<Purse> first = fill("kept", FORGETFUL, 10_000, 10_000);
        first.ask("kept", new Purse.Add(3));
        first.leave();
        ReleaseHost<Doubling> second = release(Doubling.class, () -> new Doubling(new AtomicInteger()), FORGETFUL);
        second.rebuildLimiter.tryAcquire(() -> {});

        assertThat(second.ask("kept", new Doubling.Get())).isEqualTo(new Doubling.Content(10_006));
    }

    @Test
    void a_snapshot_without_a_marker_is_used_if_its_components_match_the_state() {
        fill("plain", EVERY_TEN, 20, 20);
        TestSnapshots.unmark("Purse|plain");

        ReleaseHost<Forger> same = release(Forger.class, Forger::new, EVERY_TEN);
        assertThat(same.ask("plain", new Forger.Get())).isEqualTo(new Forger.Content(20));
        same.leave();

        assertThat(release(Counting.class, Counting::new, EVERY_TEN).ask("plain", new Counting.Get()))
                .isEqualTo(new Counting.Content(20, 20));
    }

    @Test
    void two_concurrent_releases_keep_each_others_snapshots_and_all_events() {
        fill("both", EVERY_TEN, 20, 20);
        ReleaseHost<Purse> first = release(Purse.class, Purse::new, FORGETFUL);
        ReleaseHost<Counting> second = release(Counting.class, Counting::new, FORGETFUL);
        first.rollout.update(null, true);
        second.rollout.update(null, true);

        second.ask("both", new Counting.Add(10));
        awaitSnapshots("Purse#2|both", 30L);
        second.leave();
        first.ask("both", new Purse.Add(10));
        awaitSnapshots("Purse|both", 40L);
        first.leave();

        assertThat(TestSnapshots.of("Purse#2|both")).isNotEmpty();
        assertThat(release(Other.class, Other::new, EVERY_TEN).ask("both", new Other.Get()))
                .as("what a third form makes of all events")
                .isEqualTo(new Other.Content(40, 40));
    }

    @Test
    void snapshots_with_an_old_schema_are_deleted_once_a_current_one_exists() {
        fill("moving", EVERY_TEN, 20, 20);
        ReleaseHost<Counting> second = release(Counting.class, Counting::new, EVERY_TEN);

        second.ask("moving", new Counting.Get());

        await().untilAsserted(() -> assertThat(TestSnapshots.SAVED.stream().filter("Purse|moving 20"::equals))
                .as("one of each form where every release looks")
                .hasSize(2));
        awaitSnapshots("Purse#2|moving");
        second.leave();
        assertThat(second.ask("moving", new Counting.Get())).isEqualTo(new Counting.Content(20, 20));
    }

    @Test
    void snapshots_with_an_old_schema_are_deleted_after_the_rollout_without_further_writes() {
        fill("quiet", EVERY_TEN, 20, 20);
        ReleaseHost<Counting> second = release(Counting.class, Counting::new, EVERY_TEN);
        second.rollout.update(null, true);
        second.ask("quiet", new Counting.Get());
        awaitSnapshots("Purse#2|quiet", 20L);
        second.leave();
        assertThat(TestSnapshots.of("Purse|quiet")).containsExactly(20L);

        second.rollout.update(null, false);
        second.ask("quiet", new Counting.Get());

        awaitSnapshots("Purse#2|quiet");
        awaitSnapshots("Purse|quiet", 20L);
    }

    @Test
    void without_its_events_an_entity_with_a_changed_schema_fails_to_start_with_the_remedy() {
        fill("gone", FORGETFUL, 20, 20);
        ReleaseHost<Counting> second = release(Counting.class, Counting::new, EVERY_TEN);

        assertThatThrownBy(() -> second.ask("gone", new Counting.Get()))
                .hasMessage("Purse [gone] could not start: events from number 1 on are deleted, and the "
                        + "snapshot that contains them has another state schema or another "
                        + "applyVersion; give the state the next @Wire(version = ...), and convert the "
                        + "previous version with upcastState(...)");

        assertThat(release(Purse.class, Purse::new, EVERY_TEN).ask("gone", new Purse.Get()))
                .as("nothing is lost")
                .isEqualTo(new Purse.Content(20));
    }

    @Test
    void without_its_events_an_entity_whose_apply_has_changed_does_not_start() {
        fill("gone-logic", FORGETFUL, 20, 20);

        assertThatThrownBy(() -> release(Cents.class, Cents::new, EVERY_TEN).ask("gone-logic", new Cents.Get()))
                .hasMessageContaining("Purse [gone-logic] could not start: events from number 1 on are deleted");
    }

    @Test
    void without_its_events_an_entity_recovers_through_upcastState() {
        fill("cured", FORGETFUL, 20, 20);

        assertThat(release(Cured.class, Cured::new, EVERY_TEN).ask("cured", new Cured.Get()))
                .isEqualTo(new Cured.Content(20, -1));
    }

    @Test
    void a_snapshot_that_upcasts_to_null_is_rebuilt_from_events_or_recovery_fails() {
        fill("null", EVERY_TEN, 25, 20);
        fill("null-gone", FORGETFUL, 20, 20);

        ReleaseHost<Emptied> second = release(Emptied.class, Emptied::new, EVERY_TEN);

        assertThat(second.ask("null", new Emptied.Get())).isEqualTo(new Emptied.Content(25));
        assertThatThrownBy(() -> second.ask("null-gone", new Emptied.Get()))
                .hasMessageContaining("Purse [null-gone] could not start: events from number 1 on are deleted");
    }

    @Test
    void without_its_events_an_entity_whose_state_loses_a_component_still_recovers() {
        ReleaseHost<Counting> first = release(Counting.class, Counting::new, FORGETFUL);
        first.ask("less", new Counting.Add(20));
        awaitSnapshots("Purse|less", 20L);
        first.leave();

        ReleaseHost<Purse> second = release(Purse.class, Purse::new, EVERY_TEN);

        assertThat(second.ask("less", new Purse.Get())).isEqualTo(new Purse.Content(20));
        assertThat(second.ask("less", new Purse.Add(1))).isEqualTo(new Purse.Content(21));
    }

    @Test
    void recovery_reloads_the_snapshot_if_a_newer_one_has_replaced_events_meanwhile() {
        fill("early", FORGETFUL, 20, 20);
        TestSnapshots.LATE.add("Purse|early");

        assertThat(release(Purse.class, Purse::new, EVERY_TEN).ask("early", new Purse.Get()))
                .isEqualTo(new Purse.Content(20));
    }

    @Test
    void an_unloadable_second_slot_is_ignored_if_the_first_is_usable() {
        ReleaseHost<Purse> first = fill("spare", FORGETFUL, 20, 20);
        first.ask("spare", new Purse.Add(3));
        first.leave();
        TestSnapshots.UNLOADABLE.add("Purse#2|spare");

        assertThat(release(Purse.class, Purse::new, EVERY_TEN).ask("spare", new Purse.Get()))
                .isEqualTo(new Purse.Content(23));
    }

    @Test
    void an_unloadable_second_slot_fails_the_recovery_if_the_first_has_another_schema() {
        fill("needed", EVERY_TEN, 20, 20);
        TestSnapshots.UNLOADABLE.add("Purse#2|needed");

        assertThatThrownBy(
                        () -> release(Counting.class, Counting::new, EVERY_TEN).ask("needed", new Counting.Get()))
                .hasMessageContaining("cannot load Purse#2|needed");
    }

    @Test
    void an_unloadable_second_slot_fails_the_recovery_if_the_first_is_empty() {
        fill("only", FORGETFUL, 20, 20);
        TestSnapshots.forget("Purse|only");
        TestSnapshots.UNLOADABLE.add("Purse#2|only");

        assertThatThrownBy(() -> release(Purse.class, Purse::new, EVERY_TEN).ask("only", new Purse.Get()))
                .hasMessageContaining("cannot load Purse#2|only");
    }

    @Test
    void recovery_proceeds_without_deleted_events_if_their_snapshot_is_lost() {
        ReleaseHost<Purse> first = fill("damaged", FORGETFUL, 20, 20);
        first.ask("damaged", new Purse.Add(3));
        first.leave();
        TestSnapshots.forget("Purse|damaged");

        assertThat(release(Purse.class, Purse::new, EVERY_TEN).ask("damaged", new Purse.Get()))
                .isEqualTo(new Purse.Content(3));
    }

    @Test
    void rebuilds_of_long_histories_are_queued_and_store_intermediate_snapshots() {
        List<String> ids = List.of("long-1", "long-2", "long-3");
        ids.forEach(id -> fill(id, EVERY_TEN, 25_005, 25_005));
        ReleaseHost<Counting> second = release(Counting.class, Counting::new, EVERY_TEN);

        List<CompletableFuture<Counting.Content>> answers =
                ids.stream().map(id -> second.send(id, new Counting.Get())).toList();

        assertThat(answers)
                .allSatisfy(answer -> assertThat(answer)
                        .succeedsWithin(1, TimeUnit.MINUTES)
                        .isEqualTo(new Counting.Content(25_005, 25_005)));
        for (String id : ids) {
            awaitSnapshots("Purse#2|" + id);
            awaitSnapshots("Purse|" + id, 25_005L);
            assertThat(TestSnapshots.SAVED).contains("Purse#2|" + id + " 10000", "Purse#2|" + id + " 20000");
        }
    }

    @Test
    void an_entity_that_is_queued_for_a_rebuild_does_not_block_its_shard() {
        fill("hurried", EVERY_TEN, 10_000, 10_000);
        ReleaseHost<Counting> second = release(Counting.class, Counting::new, EVERY_TEN);
        Runnable other = () -> {};
        second.rebuildLimiter.tryAcquire(other);
        CompletableFuture<Counting.Content> answer = second.send("hurried", new Counting.Get());

        second.leave();

        assertThat(answer)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withMessageContaining("recovery was aborted because the entity is moving to another node");
        second.rebuildLimiter.release(other);
        assertThat(second.ask("hurried", new Counting.Get())).isEqualTo(new Counting.Content(10_000, 10_000));
    }

    /**
     * Uses the first release to store {@code events} events that each add 1, with a snapshot at sequence number
     * {@code snapshot}.
     */
    private static ReleaseHost<Purse> fill(String id, EntitySettings settings, int events, long snapshot) {
        ReleaseHost<Purse> first = release(Purse.class, Purse::new, settings);
        first.ask(id, new Purse.Add((int) snapshot));
        awaitSnapshots("Purse|" + id, snapshot);
        if (events > snapshot) {
            first.ask(id, new Purse.Add(events - (int) snapshot));
        }
        first.leave();
        return first;
    }

    private static void awaitSnapshots(String id, Long... sequenceNrs) {
        await().untilAsserted(() -> assertThat(TestSnapshots.of(id)).isEqualTo(Set.of(sequenceNrs)));
    }

    private static <E extends Entity<E>> ReleaseHost<E> release(
            Class<E> type, Supplier<E> factory, EntitySettings settings) {
        return new ReleaseHost<>(kit, new EntityType<>(type, factory, settings));
    }

    public record Added(long by) {}

    private static Added[] ones(int count) {
        Added[] events = new Added[count];
        Arrays.fill(events, new Added(1));
        return events;
    }

    /** The first release. */
    @Wire("Purse")
    public static final class Purse extends EventSourcedEntity<Purse, Purse.Content, Added> {
        public record Add(int events) implements Request<Purse, Content> {}

        public record Get() implements Request<Purse, Content> {}

        public record Content(long total) {}

        public Purse() {
            super(new Content(0));
            on(Add.class, add -> persist(ones(add.events())).thenReply(Function.identity()));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by());
        }
    }

    /** A release whose state also counts the events. */
    @Wire("Purse")
    public static final class Counting extends EventSourcedEntity<Counting, Counting.Content, Added> {
        public record Add(int events) implements Request<Counting, Content> {}

        public record Get() implements Request<Counting, Content> {}

        public record Content(long total, int deposits) {}

        public Counting() {
            super(new Content(0, 0));
            on(Add.class, add -> persist(ones(add.events())).thenReply(Function.identity()));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by(), state.deposits() + 1);
        }
    }

    /** A release that counts the events in a component with another name and type. */
    @Wire("Purse")
    public static final class Other extends EventSourcedEntity<Other, Other.Content, Added> {
        public record Get() implements Request<Other, Content> {}

        public record Content(long total, long count) {}

        public Other() {
            super(new Content(0, 0));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by(), state.count() + 1);
        }
    }

    /** A release with the first release's state schema and a new {@code applyVersion}. */
    @Wire("Purse")
    public static final class Cents extends EventSourcedEntity<Cents, Cents.Content, Added> {
        public record Get() implements Request<Cents, Content> {}

        public record Content(long total) {}

        public Cents() {
            super(new Content(0));
            applyVersion(2);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + 100 * event.by());
        }
    }

    /** A release that changes {@code apply} and declares no {@code applyVersion}. */
    @Wire("Purse")
    public static final class Doubling extends EventSourcedEntity<Doubling, Doubling.Content, Added> {
        public record Add(int events) implements Request<Doubling, Content> {}

        public record Get() implements Request<Doubling, Content> {}

        public record Content(long total) {}

        private final AtomicInteger applied;

        public Doubling(AtomicInteger applied) {
            super(new Content(0));
            this.applied = applied;
            on(Add.class, add -> persist(ones(add.events())).thenReply(Function.identity()));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            applied.incrementAndGet();
            return new Content(state.total() + 2 * event.by());
        }
    }

    /**
     * A release that changes {@code apply} but declares the same {@code applyVersion}, so its state shows whether a
     * snapshot was used.
     */
    @Wire("Purse")
    public static final class Forger extends EventSourcedEntity<Forger, Forger.Content, Added> {
        public record Get() implements Request<Forger, Content> {}

        public record Content(long total) {}

        public Forger() {
            super(new Content(0));
            applyVersion(1);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(-1);
        }
    }

    /** A release whose state upcast returns null. */
    @Wire("Purse")
    public static final class Emptied extends EventSourcedEntity<Emptied, Emptied.Content, Added> {
        public record Get() implements Request<Emptied, Content> {}

        @Wire(version = 2)
        public record Content(long sum) {}

        record FirstContent(long total) {}

        @SuppressWarnings("NullAway") // The null is the fault under test.
        public Emptied() {
            super(new Content(0));
            upcastState(FirstContent.class, old -> null);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.sum() + event.by());
        }
    }

    /** A release that upcasts the first release's state. */
    @Wire("Purse")
    public static final class Cured extends EventSourcedEntity<Cured, Cured.Content, Added> {
        public record Get() implements Request<Cured, Content> {}

        @Wire(version = 2)
        public record Content(long total, int deposits) {}

        record FirstContent(long total) {}

        public Cured() {
            super(new Content(0, 0));
            upcastState(FirstContent.class, old -> new Content(old.total(), -1));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by(), state.deposits() + 1);
        }
    }
}

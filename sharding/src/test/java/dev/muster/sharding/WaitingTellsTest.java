package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.reference.EntityGateway;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.testkit.simulation.SimulatedStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers the tells that wait for the store or for a rollout. */
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
@Tag("extended")
class WaitingTellsTest {
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final EntitySchema FORMER = EntityTypeAccess.protocolOf(
                    ProtocolTable.of(
                            List.of(new EntityType<>(FormerTape.class, FormerTape::new, EntitySettings.defaults()))),
                    "Tape")
            .schema();

    private ClusterKit app;
    private ShardingStats stats;
    private long droppedBefore;
    private EntityRef<Tape> tape;

    @Wire("Tape")
    static final class FormerTape extends EventSourcedEntity<FormerTape, Integer, FormerTape.Added> {
        record Get() implements Request<FormerTape, Integer> {}

        enum Ink {
            BLACK
        }

        record Added(int number, Ink ink) {}

        FormerTape() {
            super(0);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Integer apply(Integer count, Added event) {
            return count + 1;
        }
    }

    static final class Tape extends EventSourcedEntity<Tape, List<Integer>, Tape.Added> {
        enum Ink {
            BLACK,
            RED
        }

        record Added(int number, Ink ink) {}

        record Add(int number) implements Request<Tape, Void> {}
        /** Stores a constant that the former release cannot read. */
        record Mark(int number) implements Request<Tape, Void> {}

        record Forward(int number) implements Request<Tape, Void> {}

        record MarkAfterCall(int number) implements Request<Tape, Void> {}

        record AddAfterCall(int number) implements Request<Tape, Void> {}

        /** Is rejected unless it runs after the next number. */
        record AddIfOvertaken(int number) implements Request<Tape, Void> {}

        record Require(int number) implements Request<Tape, Void> {}

        record Get() implements Request<Tape, List<Integer>> {}

        Tape() {
            super(List.of());
            on(Add.class, add -> persist(new Added(add.number(), Ink.BLACK)).thenDone());
            on(Require.class, require -> state().contains(require.number()) ? done() : reject("missing"));
            on(Mark.class, mark -> persist(new Added(mark.number(), Ink.RED)).thenDone());
            on(
                    Forward.class,
                    add -> persist(new Added(add.number(), Ink.BLACK))
                            .thenSend(entity(Tape.class, "copy"), new Add(add.number()))
                            .thenDone());
            on(MarkAfterCall.class, mark -> {
                entity(Tape.class, "copy").await(new Add(mark.number()));
                return persist(new Added(mark.number(), Ink.RED)).thenDone();
            });
            on(AddAfterCall.class, add -> {
                pipe(CompletableFuture.completedFuture("called"), result -> new Get());
                return persist(new Added(add.number(), Ink.BLACK)).thenDone();
            });
            on(
                    AddIfOvertaken.class,
                    add -> state().contains(add.number() + 1)
                            ? persist(new Added(add.number(), Ink.BLACK)).thenDone()
                            : reject("not overtaken"));
            onQuery(Get.class, get -> reply(state()));
        }

        @Override
        protected List<Integer> apply(List<Integer> numbers, Added event) {
            return Stream.concat(numbers.stream(), Stream.of(event.number())).toList();
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tells_outlast_an_outage_of_the_store_in_order(boolean isRemembered) {
        start(isRemembered ? EntitySettings.defaults().withRemember(Remember.ENTITIES) : EntitySettings.defaults(), 1);
        long waitingBefore = stats.tellsAwaitingStore.sum();
        app.cluster().store().setDown(true);

        for (int number = 0; number < 20; number++) {
            tape.tell(new Tape.Add(number));
            app.entity(Tape.class, "inactive").tell(new Tape.Add(number));
            app.advance(Duration.ofSeconds(3));
        }
        assertThat(stats.tellsAwaitingStore.sum() - waitingBefore).isEqualTo(40);
        app.cluster().store().setDown(false);
        app.settle();

        assertThat(app.state(Tape.class, "t")).isEqualTo(numbersBelow(20));
        assertThat(app.state(Tape.class, "inactive")).isEqualTo(numbersBelow(20));
        assertThat(stats.tellsAwaitingStore.sum()).isEqualTo(waitingBefore);
        assertThat(dropped()).isZero();
    }

    @Test
    void a_tell_outlasts_a_series_of_short_outages() {
        start();
        AtomicInteger writes = new AtomicInteger();
        SimulatedStore store = app.cluster().store();
        store.setAppendListener((entries, response) -> {
            if (writes.incrementAndGet() <= 6) {
                store.setDown(true);
                app.cluster().submitAfter(Duration.ofMillis(500), () -> store.setDown(false));
            }
        });

        tape.tell(new Tape.Add(1));
        app.advance(LONG);

        assertThat(tape.await(new Tape.Get())).containsExactly(1);
    }

    @Test
    void a_tell_whose_wakeup_cannot_be_stored_waits_for_the_store() {
        start();

        tellDuringOutage(new Tape.Forward(1));

        assertThat(app.state(Tape.class, "copy")).isEqualTo(List.of(1));
    }

    @Test
    void the_write_of_a_tell_that_has_started_a_call_waits_for_the_store() {
        start();

        tellDuringOutage(new Tape.AddAfterCall(1));

        assertThat(tape.await(new Tape.Get())).containsExactly(1);
        assertThat(dropped()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void no_tell_is_repeated_reordered_or_lost_without_being_counted(boolean usesGroupCommit) {
        for (int seed = 1; seed <= 40; seed++) {
            start(usesGroupCommit ? EntitySettings.defaults().withGroupCommit() : EntitySettings.defaults(), seed);
            app.injectFaults(
                    InjectedFault.STORE_FAILURE,
                    InjectedFault.UNKNOWN_WRITE_OUTCOME,
                    InjectedFault.LATE_COMMIT,
                    InjectedFault.HAND_OFF,
                    InjectedFault.PASSIVATION);
            setRollout(true);

            for (int number = 0; number < 40; number++) {
                tape.tell(number % 15 == 14 ? new Tape.Mark(number) : new Tape.Add(number));
                app.advance(Duration.ofMillis(number % 5 == 0 ? 300 : 0));
                setRollout(number < 25);
            }
            app.advance(LONG);
            app.settle();

            assertThat(tape.await(new Tape.Get()))
                    .as("seed %d", seed)
                    .isSorted()
                    .doesNotHaveDuplicates()
                    .hasSizeGreaterThanOrEqualTo(40 - (int) dropped());
        }
    }

    @Test
    void a_tell_that_writes_nothing_is_not_overtaken_by_a_group_whose_outcome_is_unknown() {
        for (int seed = 1; seed <= 10; seed++) {
            start(EntitySettings.defaults().withGroupCommit(), seed);
            app.injectFaults(InjectedFault.UNKNOWN_WRITE_OUTCOME);

            for (int number = 0; number < 100; number++) {
                tape.tell(number % 5 == 3 ? new Tape.AddIfOvertaken(number) : new Tape.Add(number));
                if (number % 5 == 4) {
                    app.advance(Duration.ofSeconds(11));
                }
            }
            app.settle();

            assertThat(tape.await(new Tape.Get()))
                    .as("seed %d", seed)
                    .isNotEmpty()
                    .isSorted();
        }
    }

    @Test
    void tells_wait_for_a_rollout_in_order_while_reads_pass_them_and_writes_time_out() {
        start();
        setRollout(true);

        tape.tell(new Tape.Mark(1));
        tape.tell(new Tape.Add(2));
        app.advance(LONG);
        assertThat(tape.await(new Tape.Get())).isEmpty();
        assertThatThrownBy(() -> tape.await(new Tape.Add(0))).isInstanceOf(NotOwner.class);
        CompletionStage<?> patient = tape.ask(new Tape.Add(3), LONG);
        tape.tell(new Tape.Add(4));
        app.advance(Duration.ofSeconds(5));
        setRollout(false);
        app.await(patient);

        assertThat(tape.await(new Tape.Get())).containsExactly(1, 2, 3, 4);
        assertThat(dropped()).isZero();
    }

    @Test
    void a_command_that_writes_nothing_does_not_pass_a_tell_that_waits_for_a_rollout() {
        start();
        setRollout(true);
        tape.tell(new Tape.Mark(1));

        CompletionStage<?> check = tape.ask(new Tape.Require(1), LONG);
        app.advance(Duration.ofSeconds(5));
        setRollout(false);

        assertThatCode(() -> app.await(check)).doesNotThrowAnyException();
    }

    @Test
    void an_ask_that_waits_for_a_rollout_fails_if_a_later_write_of_its_sender_goes_ahead() {
        start();
        setRollout(true);

        CompletionStage<?> overtaken = tape.once("key").ask(new Tape.Mark(1), LONG);
        tape.await(new Tape.Add(2));
        setRollout(false);

        assertThatThrownBy(() -> app.await(overtaken)).hasCauseInstanceOf(NotOwner.class);
        assertThat(tape.await(new Tape.Get())).containsExactly(2);
    }

    @Test
    void a_rollout_does_not_repeat_a_plain_ask_that_has_made_a_call() {
        start();
        setRollout(true);

        assertThatThrownBy(() -> tape.await(new Tape.MarkAfterCall(1))).isInstanceOf(EntityFailed.class);

        assertThat(app.state(Tape.class, "copy")).isEqualTo(List.of(1));
    }

    private void tellDuringOutage(Request<Tape, Void> request) {
        app.cluster().store().setDown(true);
        tape.tell(request);
        app.advance(LONG);
        app.cluster().store().setDown(false);
        app.settle();
    }

    private void start() {
        start(EntitySettings.defaults(), 1);
    }

    private void start(EntitySettings settings, int seed) {
        if (app != null) {
            app.close();
        }
        app = ClusterKit.of(ClusterKit.application().entity(Tape.class, Tape::new, settings), seed);
        EntityGateway gateway = app.cluster().testNode().gateway("Tape");
        stats = gateway.counters();
        droppedBefore = stats.undeliveredRequests.sum();
        tape = app.entity(Tape.class, "t");
        tape.await(new Tape.Get());
    }

    private void setRollout(boolean isInProgress) {
        app.cluster()
                .runningNodes()
                .forEach(node ->
                        node.typeContextOf(Tape.class).rollout().update(isInProgress ? FORMER : null, isInProgress));
    }

    private long dropped() {
        return stats.undeliveredRequests.sum() - droppedBefore;
    }

    private static List<Integer> numbersBelow(int count) {
        return IntStream.range(0, count).boxed().toList();
    }
}

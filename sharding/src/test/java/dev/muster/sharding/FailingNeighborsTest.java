package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers what a request may expect of the others in its entity's queue, and of the code around its handler. */
@Tag("extended")
class FailingNeighborsTest {
    private static final Duration BACKOFF = Duration.ofSeconds(5);
    private static final AtomicInteger LOADS = new AtomicInteger();
    private static final AtomicInteger SUBSCRIPTIONS = new AtomicInteger();

    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(
                            Tally.class,
                            Tally::new,
                            EntitySettings.defaults().withRestartBackoff(BACKOFF, BACKOFF.multipliedBy(100))),
            1);
    private final EntityRef<Tally> tally = app.entity(Tally.class, "t");

    static final class Tally extends DurableEntity<Tally, List<Integer>> {
        record Add(String number) implements Request<Tally, Void> {}

        record Get() implements Request<Tally, List<Integer>> {}

        record SaveInThenRun() implements Request<Tally, Void> {}

        record SaveInThenReply() implements Request<Tally, Boolean> {}

        record SaveOnOtherThread() implements Request<Tally, Void> {}

        record Subscribe() implements Request<Tally, Void> {}

        record Clear() implements Request<Tally, Void> {}

        record Wait() implements Request<Tally, Void> {}

        Tally() {
            super(List.of());
            Effect<Void> clear = save(List.of()).thenDone();
            on(
                    Add.class,
                    add -> save(Stream.concat(state().stream(), Stream.of(Integer.valueOf(add.number())))
                                    .toList())
                            .thenDone());
            on(Get.class, get -> reply(state()));
            on(
                    SaveInThenRun.class,
                    request ->
                            save(List.of(1)).thenRun(state -> save(List.of(2))).thenDone());
            on(SaveInThenReply.class, request -> save(List.of(1)).thenReply(state -> forget() != null));
            on(
                    SaveOnOtherThread.class,
                    request -> CompletableFuture.supplyAsync(
                                    () -> save(List.of(1)).thenDone(), task -> new Thread(task).start())
                            .join());
            on(Subscribe.class, request -> {
                for (int count = 0; count < 3; count++) {
                    entity(Tally.class, "subscriber").tell(new Add("n/a"));
                }
                return done();
            });
            on(Clear.class, request -> clear);
            on(Wait.class, request -> replyLater(new Waiting<Void>()));
        }

        @Override
        protected void onActivate() {
            if (id().equals("eager")) {
                save(List.of(1));
            } else if (id().equals("subscriber")) {
                SUBSCRIPTIONS.incrementAndGet();
                entity(Tally.class, "publisher").tell(new Subscribe());
            } else if (id().equals("loading")) {
                LOADS.incrementAndGet();
                self().tell(new Add("n/a"));
                self().tell(new Add("n/a"));
            }
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 300})
    void tells_wait_for_one_backoff_however_many_fail_before_them(int failures) {
        tell("1");
        for (int count = 0; count < failures; count++) {
            tell("n/a");
        }
        tell("2");
        app.advance(Duration.ofSeconds(1));
        tell("3");
        assertThatThrownBy(() -> tally.await(new Tally.Get())).isInstanceOf(EntityFailed.class);

        app.advance(BACKOFF.multipliedBy(2));

        assertThat(tally.await(new Tally.Get())).containsExactly(1, 2, 3);
    }

    @Test
    void tells_that_wait_for_a_backoff_survive_hand_offs() {
        ClusterKit.explore(30, () -> ClusterKit.application().entity(Tally.class, Tally::new), kit -> {
            kit.injectFaults(InjectedFault.HAND_OFF);
            EntityRef<Tally> moving = kit.entity(Tally.class, "t");
            for (int number = 0; number < 20; number++) {
                for (String text : List.of("n/a", "n/a", "n/a", Integer.toString(number))) {
                    moving.tell(new Tally.Add(text));
                }
                kit.advance(Duration.ofMillis(70));
            }
            kit.advance(Duration.ofMinutes(1));
            kit.settle();
            assertThat(moving.await(new Tally.Get())).hasSize(20).isSorted();
        });
    }

    @Test
    void failing_tells_from_on_activate_neither_escape_the_backoff_nor_multiply() {
        EntityRef<Tally> loading = app.entity(Tally.class, "loading");
        loading.tell(new Tally.Add("n/a"));
        app.advance(Duration.ofSeconds(1));
        loading.tell(new Tally.Add("n/a"));
        loading.tell(new Tally.Add("n/a"));

        app.advance(Duration.ofHours(1));

        assertThat(LOADS.get()).isBetween(10, 20);
    }

    @Test
    void restarts_that_cause_failing_tells_from_another_entity_return_to_the_pace_of_the_backoff() {
        app.entity(Tally.class, "subscriber").tell(new Tally.Add("n/a"));
        app.advance(Duration.ofHours(1));
        SUBSCRIPTIONS.set(0);

        app.advance(Duration.ofMinutes(20));

        assertThat(SUBSCRIPTIONS.get()).isBetween(1, 3);
    }

    @Test
    void queued_tells_do_not_count_as_asks() {
        for (int count = 0; count < 1200; count++) {
            tally.tell(new Tally.Clear());
        }

        assertThat(app.await(tally.ask(new Tally.Get(), Duration.ofMinutes(1)))).isEmpty();
    }

    @Test
    void a_write_outside_a_handler_fails_the_entity() {
        assertThatThrownBy(() -> app.entity(Tally.class, "eager").await(new Tally.Get()))
                .hasMessageContaining("outside a handler");
        assertThatThrownBy(() -> tally.await(new Tally.SaveInThenReply())).hasMessageContaining("outside a handler");

        app.entity(Tally.class, "later").await(new Tally.SaveInThenRun());

        assertThat(app.trace()).containsPattern("later] fails with .*outside a handler");
    }

    @Test
    void the_timeout_of_an_idempotent_call_covers_all_its_attempts() {
        assertThatThrownBy(() -> tally.once("k").await(new Tally.Wait()))
                .isInstanceOfSatisfying(
                        AskTimeout.class,
                        timeout -> assertThat(timeout.timeout())
                                .isBetween(Duration.ofSeconds(29), Duration.ofSeconds(30)));
    }

    @Test
    void a_handler_can_return_a_write_that_another_thread_has_created_for_it() {
        tally.await(new Tally.SaveOnOtherThread());

        assertThat(tally.await(new Tally.Get())).containsExactly(1);
    }

    private void tell(String number) {
        tally.tell(new Tally.Add(number));
    }
}

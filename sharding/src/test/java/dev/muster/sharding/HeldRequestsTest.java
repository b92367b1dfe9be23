package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How requests that have waited behind a blocked one get their turns. */
class HeldRequestsTest {
    private static final Duration LONG = Duration.ofMinutes(5);

    private final CompletableFuture<Integer> lookup = new CompletableFuture<>();
    private final AtomicInteger activations = new AtomicInteger();
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(
                            Hub.class,
                            () -> new Hub(lookup, activations),
                            EntitySettings.defaults().withGroupCommit()),
            1);
    private final EntityRef<Hub> hub = app.entity(Hub.class, "hub");

    /** Its state is the number of notes that have come in order. */
    static final class Hub extends EventSourcedEntity<Hub, Integer, Hub.Noted> {
        record Noted(int number) {}

        record Note(int number) implements Request<Hub, Void> {}

        record Look() implements Request<Hub, Void> {}

        record Found() implements Request<Hub, Void> {}

        record Erase() implements Request<Hub, Void> {}

        private final AtomicInteger activations;

        Hub(CompletableFuture<Integer> lookup, AtomicInteger activations) {
            super(0);
            this.activations = activations;
            on(Erase.class, erase -> forget().thenDone());
            on(Note.class, note -> persist(new Noted(note.number())).thenDone());
            on(Look.class, look -> {
                pipe(lookup, found -> new Found());
                return done();
            });
            on(Found.class, found -> done());
        }

        @Override
        protected void onActivate() {
            activations.incrementAndGet();
        }

        @Override
        protected Integer apply(Integer inOrder, Noted event) {
            return event.number() == inOrder ? inOrder + 1 : -1;
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void they_commit_in_groups() {
        holdNotes(2000);
        AtomicInteger writes = new AtomicInteger();
        app.cluster().store().addJournalListener(id -> writes.incrementAndGet());

        lookup.complete(1);
        app.advance(LONG);

        assertThat(app.state(Hub.class, "hub")).isEqualTo(2000);
        assertThat(writes.get()).isBetween(1, 50);
    }

    @Test
    void their_groups_keep_their_order_when_the_store_fails() {
        holdNotes(10_000);

        app.injectFaults(InjectedFault.STORE_FAILURE);
        lookup.complete(1);
        app.advance(LONG);
        app.stopFaults();
        app.advance(LONG);

        assertThat(app.cluster().faults().injected()).isNotEmpty();
        assertThat(app.state(Hub.class, "hub")).isEqualTo(10_000);
    }

    @Test
    void asks_with_keys_wait_for_the_end_of_a_pipe() {
        fillPipes();
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (int number = 0; number < 100; number++) {
            calls.add(hub.once("k" + number).ask(new Hub.Note(number)).toCompletableFuture());
            app.advance(Duration.ofMillis(100));
        }

        lookup.complete(1);
        app.advance(LONG);

        assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
        assertThat(app.state(Hub.class, "hub")).isEqualTo(100);
    }

    @Test
    void a_plain_ask_stays_behind_them_while_the_first_is_between_two_attempts() {
        fillPipes();
        var abandoned = hub.once("k").ask(new Hub.Note(7), Duration.ofSeconds(1));
        hub.tell(new Hub.Note(0));
        app.advance(Duration.ofSeconds(1));
        assertThat(abandoned).isCompletedExceptionally();

        lookup.complete(1);
        app.advance(Duration.ofMillis(500));
        hub.await(new Hub.Note(1));

        assertThat(app.state(Hub.class, "hub")).isEqualTo(2);
    }

    @Test
    void an_ask_with_a_key_revives_the_entity_that_an_earlier_one_has_erased() {
        fillPipes();
        var erased = hub.once("erase").ask(new Hub.Erase());
        var noted = hub.once("note").ask(new Hub.Note(0));
        app.advance(Duration.ofSeconds(1));

        lookup.complete(1);
        app.await(erased);
        app.await(noted);

        assertThat(activations).hasValue(2);
        assertThat(app.state(Hub.class, "hub")).isEqualTo(1);
    }

    private void fillPipes() {
        IntStream.range(0, 1000).forEach(pipe -> hub.await(new Hub.Look()));
    }

    private void holdNotes(int count) {
        fillPipes();
        IntStream.range(0, count).forEach(number -> hub.tell(new Hub.Note(number)));
        app.advance(Duration.ofSeconds(1));
        assertThat(app.state(Hub.class, "hub")).isEqualTo(0);
    }
}

package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.ReplicatedData;
import dev.muster.crdt.SetHandle;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers that what a handler does through Muster takes effect once, and only after the handler's write. */
@Tag("extended")
class HandlerEffectsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final List<String> notes = new ArrayList<>();
    private Function<Till, Effect<String>> script = till -> till.answer("");
    private EntitySettings settings = EntitySettings.defaults();

    static final class Till extends DurableEntity<Till, Long> {
        record Run() implements Request<Till, String> {}

        record Note(String text) implements Request<Till, Void> {}

        private final EntityContext<Till> context = EntityContext.of(this);

        Till(HandlerEffectsTest test) {
            super(0L);
            on(Run.class, run -> test.script.apply(this));
            on(Note.class, note -> {
                test.notes.add(note.text());
                return done();
            });
        }

        ReplicatedData data() {
            return context.replicated();
        }

        CounterHandle sold() {
            return data().counters().get("sold");
        }

        SetHandle<String> tags() {
            return data().sets().get("tags", Element.of(String.class));
        }

        void note(CompletionStage<?> stage) {
            pipe(stage, value -> new Note(String.valueOf(value)));
        }

        Effect<String> answer(Object value) {
            return reply(value.toString());
        }

        Effect<String> sell() {
            return save(state() + 1).thenReply(count -> String.valueOf(sold().value()));
        }

        Effect<String> sellAndThen(Runnable action) {
            return save(state() + 1).thenRun(count -> action.run()).thenReply(count -> "");
        }
    }

    private Node.Builder node() {
        return Node.named("shop").topics().entity(Till.class, () -> new Till(this), settings);
    }

    private static EntityRef<Till> till(ApplicationKit app) {
        return app.entity(Till.class, "a");
    }

    private static String run(ApplicationKit app) {
        return till(app).await(new Till.Run());
    }

    private static long sold(ApplicationKit app) {
        app.settle();
        return app.replicated().counters().get("sold").value();
    }

    @Test
    void a_counter_and_an_injected_reference_follow_the_writes_that_the_store_has_taken() {
        ApplicationKit.explore(20, this::node, app -> {
            notes.clear();
            script = till -> {
                till.sold().increment();
                app.entity(Till.class, "audit").tell(new Till.Note("sold"));
                return till.sell();
            };
            app.entity(Till.class, "audit").await(new Till.Note("start"));
            app.injectFaults(InjectedFault.STORE_FAILURE);

            for (int sale = 0; sale < 30; sale++) {
                till(app).tell(new Till.Run());
            }
            app.advance(Duration.ofMinutes(1));

            long sold = sold(app);
            assertThat(app.state(Till.class, "a")).isEqualTo(sold);
            assertThat(notes).hasSize(1 + (int) sold);
        });
    }

    @Test
    void a_handler_that_fails_has_no_effect() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            Collected<Update<String>> news = app.collect(app.topic("news", String.class));
            app.settle();
            script = till -> {
                till.sold().increment();
                till.tags().add("new");
                till.data().presence("room").join("ann", Map.of());
                app.entity(Till.class, "audit").tell(new Till.Note("sold"));
                app.topic("news", String.class).publish("sold");
                throw new IllegalStateException("planted");
            };

            assertThatThrownBy(() -> run(app)).hasMessageContaining("planted");

            assertThat(sold(app)).isZero();
            assertThat(app.replicated()
                            .sets()
                            .get("tags", Element.of(String.class))
                            .values())
                    .isEmpty();
            assertThat(app.replicated().presence("room").list()).isEmpty();
            assertThat(notes).isEmpty();
            assertThat(news.elements()).noneMatch(Update.Item.class::isInstance);
        }
    }

    @Test
    void a_handler_that_stores_nothing_reads_its_own_writes() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                till.sold().add(7);
                till.sold().reset();
                till.sold().add(2);
                till.tags().add("old");
                till.tags().delete();
                till.tags().add("new");
                till.data().presence("room").join("ann", Map.of());
                return till.answer(List.of(
                        till.sold().value(),
                        till.tags().values(),
                        till.data().presence("room").count().keys()));
            };

            assertThat(run(app)).isEqualTo("[2, [new], 1]");

            assertThat(sold(app)).isEqualTo(2);
            assertThat(app.replicated()
                            .sets()
                            .get("tags", Element.of(String.class))
                            .values())
                    .containsExactly("new");
            assertThat(app.replicated().presence("room").list()).hasSize(1);
        }
    }

    @Test
    void each_handler_of_a_group_and_its_reply_read_the_writes_before_them() {
        settings = settings.withGroupCommit();
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                till.sold().increment();
                return till.sell();
            };
            List<CompletionStage<String>> replies = new ArrayList<>();

            for (int sale = 0; sale < 4; sale++) {
                replies.add(till(app).ask(new Till.Run()));
            }

            assertThat(replies.stream().map(app::await)).containsExactly("1", "2", "3", "4");
        }
    }

    @Test
    void a_write_in_then_run_follows_those_of_the_handler() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                till.sold().add(5);
                return till.sellAndThen(() -> till.sold().reset());
            };

            run(app);

            assertThat(sold(app)).isZero();
        }
    }

    @Test
    void a_piped_take_starts_after_the_write() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                till.data().boundedCounters().get("seats").add(3);
                till.note(till.data().boundedCounters().get("seats").take(2, TIMEOUT));
                return till.sell();
            };

            run(app);
            app.settle();

            assertThat(notes).containsExactly("true");
            assertThat(app.replicated().boundedCounters().get("seats").value()).isEqualTo(1);
        }
    }

    @Test
    void a_handler_that_stores_nothing_may_wait_for_its_write() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                till.data().boundedCounters().get("seats").add(3);
                return till.answer(till.data()
                        .boundedCounters()
                        .get("seats")
                        .take(2, TIMEOUT)
                        .toCompletableFuture()
                        .join());
            };

            assertThat(run(app)).isEqualTo("true");
        }
    }

    @Test
    void a_handler_that_stores_something_is_refused_if_it_waits_for_its_write() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                till.sold().increment();
                Effect<String> sale = till.sell();
                till.data().flush(Level.ALL, TIMEOUT).toCompletableFuture().join();
                return sale;
            };

            assertThatThrownBy(() -> run(app)).isInstanceOf(EntityFailed.class).hasMessageContaining("thenRun(...)");
            assertThat(sold(app)).isZero();
        }
    }

    @Test
    void an_ask_through_an_injected_reference_does_not_overtake_a_tell() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            script = till -> {
                app.entity(Till.class, "audit").tell(new Till.Note("first"));
                app.entity(Till.class, "audit").ask(new Till.Note("second"));
                return till.sell();
            };

            run(app);
            app.settle();

            assertThat(notes).containsExactly("first", "second");
        }
    }
}

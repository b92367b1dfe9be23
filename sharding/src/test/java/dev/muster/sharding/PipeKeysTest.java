package dev.muster.sharding;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.behavior.EntityBehavior;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers that the key of a pipe works like that of a timer. */
class PipeKeysTest {
    private final List<CompletableFuture<String>> lookups = new ArrayList<>();
    private boolean searchesOnActivate;
    private int starts;
    private final EntityKit<Search> kit = EntityKit.of(() -> new Search(this), "a");

    /** Its state lists the outcomes that it has handled. */
    static final class Search extends DurableEntity<Search, String> {
        record Start(String key) implements Request<Search, Void> {}

        record StartBlocking(String key, List<String> results) implements Request<Search, Void> {}

        record StartAndThrow(String key) implements Request<Search, Void> {}

        record Found(String text) implements Request<Search, Void> {}

        private final PipeKeysTest test;

        Search(PipeKeysTest test) {
            super("");
            this.test = test;
            on(Start.class, start -> {
                search(start.key());
                return done();
            });
            on(StartBlocking.class, start -> {
                start.results().forEach(result -> pipeBlocking(start.key(), () -> new Found(result)));
                return done();
            });
            on(StartAndThrow.class, start -> {
                search(start.key());
                throw new IllegalStateException("planted");
            });
            on(Found.class, found -> save(state() + found.text()).thenDone());
        }

        private void search(String key) {
            CompletableFuture<String> lookup = new CompletableFuture<>();
            test.lookups.add(lookup);
            pipe(key, lookup, Found::new, failure -> new Found("failed"));
        }

        @Override
        protected void onActivate() {
            test.starts++;
            if (test.searchesOnActivate) {
                search("tea");
            }
        }
    }

    private Object outcomes() {
        kit.advance(ofSeconds(1));
        return kit.state();
    }

    @Test
    void a_later_pipe_replaces_only_the_one_with_its_key() {
        List.of("tea", "cake", "tea").forEach(key -> kit.ask(new Search.Start(key)));

        lookups.get(0).complete("old ");
        lookups.get(1).complete("cake ");
        lookups.get(2).complete("new");

        assertThat(outcomes()).isEqualTo("cake new");
    }

    @Test
    void a_replaced_pipe_that_fails_after_the_later_one_has_ended_is_dropped() {
        kit.ask(new Search.Start("tea"));
        kit.ask(new Search.Start("tea"));
        lookups.get(1).complete("new");
        kit.advance(ofSeconds(1));

        lookups.get(0).completeExceptionally(new IllegalStateException("down"));

        assertThat(outcomes()).isEqualTo("new");
    }

    @Test
    void blocking_work_replaces_a_stage_and_a_result_that_is_already_queued() {
        kit.ask(new Search.Start("tea"));

        kit.ask(new Search.StartBlocking("tea", List.of("queued", "last")));
        lookups.get(0).complete("old");

        assertThat(outcomes()).isEqualTo("last");
    }

    @Test
    void replaced_pipes_do_not_count_toward_the_limit() {
        for (int number = 0; number <= EntityBehavior.MAX_PENDING_PIPES; number++) {
            kit.ask(new Search.Start("tea"));
        }

        lookups.get(EntityBehavior.MAX_PENDING_PIPES).complete("last");

        assertThat(outcomes()).isEqualTo("last");
    }

    @Test
    void a_replaced_pipe_does_not_keep_its_entity_in_memory() {
        kit.ask(new Search.Start("tea"));
        kit.ask(new Search.Start("tea"));
        lookups.get(1).complete("new");

        kit.advance(ofMinutes(10));
        kit.ask(new Search.Found(""));

        assertThat(starts).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_keyed_pipe_ends_with_its_instance_so_that_on_activate_can_start_it_again(boolean moves) {
        searchesOnActivate = true;
        try (ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Search.class, () -> new Search(this)), 1)) {
            EntityRef<Search> search = app.entity(Search.class, "a");
            search.await(new Search.Start("cake"));

            int before = starts;
            while (starts == before) {
                if (moves) {
                    app.injectFaults(InjectedFault.HAND_OFF);
                } else {
                    search.tell(new Search.StartAndThrow("cake"));
                }
                app.await(search.ask(new Search.Found(""), ofSeconds(60)));
            }
            app.stopFaults();
            search.await(new Search.Found(""));
            lookups.get(lookups.size() - 1).complete("new");
            lookups.forEach(lookup -> lookup.complete("old"));
            app.settle();

            assertThat(app.state(Search.class, "a")).isEqualTo("new");
        }
    }
}

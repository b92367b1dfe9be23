package dev.muster.sharding;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Covers the tells and the results of pipes that are queued while their entity cannot start. */
class FailedStartTellsTest {
    private final List<String> seen = new ArrayList<>();
    private final Queue<String> toSendOnce = new ArrayDeque<>();
    private final List<String> toSendAlways = new ArrayList<>();
    private final CompletableFuture<String> call = new CompletableFuture<>();
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application().entity(Cache.class, () -> new Cache(this)).entity(Source.class, Source::new), 1);
    private final EntityRef<Cache> cache = app.entity(Cache.class, "c");
    private boolean loadsOnActivate;

    static final class Source extends DurableEntity<Source, Integer> {
        record Load() implements Request<Source, Void> {}

        Source() {
            super(0);
            on(Load.class, load -> save(state() + 1).thenDone());
        }
    }

    static final class Cache extends Entity<Cache> {
        record Note(String text) implements Request<Cache, Void> {}

        record Call() implements Request<Cache, Void> {}

        private final FailedStartTellsTest test;

        Cache(FailedStartTellsTest test) {
            this.test = test;
            on(Note.class, note -> {
                if (note.text().equals("crash")) {
                    throw new IllegalStateException("broken");
                }
                test.seen.add(note.text());
                return done();
            });
            on(Call.class, request -> {
                pipe(test.call, Note::new);
                return done();
            });
        }

        @Override
        protected void onActivate() {
            if (test.loadsOnActivate) {
                entity(Source.class, "s").await(new Source.Load());
            }
            while (!test.toSendOnce.isEmpty()) {
                self().tell(new Note(test.toSendOnce.remove()));
            }
            test.toSendAlways.forEach(text -> self().tell(new Note(text)));
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void tells_and_results_wait_while_an_outage_makes_on_activate_throw() {
        cache.await(new Cache.Call());
        loadsOnActivate = true;
        app.cluster().store().setDown(true);

        cache.tell(new Cache.Note("crash"));
        cache.tell(new Cache.Note("first"));
        app.advance(ofMinutes(1));
        call.complete("result");
        app.advance(ofMinutes(1));
        cache.tell(new Cache.Note("last"));
        app.cluster().store().setDown(false);
        app.advance(ofMinutes(1));

        assertThat(seen).containsExactly("first", "result", "last");
    }

    @Test
    void a_failing_result_of_an_earlier_instance_keeps_the_tells_of_on_activate() {
        cache.await(new Cache.Call());
        toSendOnce.add("once");
        toSendAlways.add("always");

        cache.tell(new Cache.Note("crash"));
        call.complete("crash");
        app.advance(ofMinutes(5));

        assertThat(seen).containsExactly("once", "always");
    }

    @Test
    void a_backoff_keeps_the_tells_of_on_activate_unless_the_next_start_sends_them_again() {
        toSendOnce.addAll(List.of("crash", "crash", "crash", "once"));
        toSendAlways.add("always");

        cache.tell(new Cache.Note("crash"));
        app.advance(ofMinutes(5));

        assertThat(seen).containsExactly("once", "always");
    }
}

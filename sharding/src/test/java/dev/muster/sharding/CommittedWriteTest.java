package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.testkit.simulation.StoredData;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A kept write that the store has committed, but reported as failed, releases its reply, pipes and tells. */
@SuppressWarnings("SameNameButDifferent") // Both kinds of entity have the same requests.
class CommittedWriteTest {
    private static final int COUNT = 40;
    private static final Duration LONG = Duration.ofMinutes(3);

    private final List<Integer> heard = new ArrayList<>();
    private final List<String> started = new ArrayList<>();
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Quote.class, () -> new Quote(started))
                    .entity(Listener.class, () -> new Listener(heard))
                    .entity(Gauge.class, Gauge::new, EntitySettings.defaults().withGroupCommit())
                    .entity(Diary.class, Diary::new, EntitySettings.defaults().withGroupCommit()),
            1);

    static final class Quote extends DurableEntity<Quote, Long> {
        record Get() implements Request<Quote, Long> {}

        record Priced(long cents) implements Request<Quote, Void> {}

        private final Waiting<Long> waiting = new Waiting<>();

        Quote(List<String> started) {
            super(0L);
            on(Get.class, get -> {
                String id = id();
                pipeBlocking(() -> {
                    started.add(id);
                    return new Priced(7);
                });
                return replyLater(waiting);
            });
            on(Priced.class, priced -> {
                waiting.replyAll(priced.cents());
                return done();
            });
        }
    }

    static final class Listener extends Entity<Listener> {
        record Hear(int number) implements Request<Listener, Void> {}

        Listener(List<Integer> heard) {
            on(Hear.class, hear -> {
                heard.add(hear.number());
                return done();
            });
        }
    }

    static final class Gauge extends DurableEntity<Gauge, Integer> {
        record Add(int number) implements Request<Gauge, Void> {}

        record Reset(int number) implements Request<Gauge, Void> {}

        Gauge() {
            super(0);
            on(Add.class, add -> {
                entity(Listener.class, "l").tell(new Listener.Hear(add.number()));
                return save(state() + 1).thenDone();
            });
            on(Reset.class, reset -> {
                entity(Listener.class, "l").tell(new Listener.Hear(reset.number()));
                return forget().thenDone();
            });
        }
    }

    static final class Diary extends EventSourcedEntity<Diary, Integer, Diary.Added> {
        record Add(int number) implements Request<Diary, Void> {}

        record Added() {}

        Diary() {
            super(0);
            on(Add.class, add -> {
                entity(Listener.class, "l").tell(new Listener.Hear(add.number()));
                return persist(new Added()).thenDone();
            });
        }

        @Override
        protected Integer apply(Integer count, Added event) {
            return count + 1;
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void a_keyed_request_starts_its_pipe_once_and_gets_its_reply() {
        List<CompletableFuture<Long>> replies = new ArrayList<>();
        app.injectFaults(InjectedFault.UNKNOWN_WRITE_OUTCOME);

        for (int number = 0; number < COUNT; number++) {
            replies.add(app.entity(Quote.class, "q" + number)
                    .once("k")
                    .ask(new Quote.Get(), LONG)
                    .toCompletableFuture());
            app.advance(Duration.ofSeconds(1));
        }
        endFaults();

        assertThat(replies).allSatisfy(reply -> assertThat(reply).isCompletedWithValue(7L));
        assertThat(started).hasSize(COUNT).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_group_is_stored_once_and_sends_its_tells(boolean isDurable) {
        app.injectFaults(InjectedFault.UNKNOWN_WRITE_OUTCOME);

        for (int number = 0; number < 4 * COUNT; number++) {
            add(isDurable, number);
            app.advance(Duration.ofSeconds(number % 4 == 3 ? 1 : 0));
        }
        endFaults();
        app.restart();

        assertThat(heard).isEqualTo(IntStream.range(0, 4 * COUNT).boxed().toList());
        assertThat(isDurable ? app.state(Gauge.class, "id") : app.state(Diary.class, "id"))
                .isEqualTo(4 * COUNT);
    }

    @Test
    void the_erasure_of_a_durable_entity_sends_its_tells() {
        app.injectFaults(InjectedFault.UNKNOWN_WRITE_OUTCOME);

        for (int number = 0; number < COUNT; number++) {
            app.entity(Gauge.class, "g" + number).tell(new Gauge.Add(number));
            app.entity(Gauge.class, "g" + number).tell(new Gauge.Reset(COUNT + number));
            app.advance(Duration.ofSeconds(1));
        }
        endFaults();

        assertThat(heard).hasSize(2 * COUNT).doesNotHaveDuplicates();
        assertThat(app.cluster().store().dataOfType("Gauge").values())
                .hasSize(COUNT)
                .allSatisfy(data -> assertThat(data.state()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_same_version_from_another_writer_does_not_count(boolean isDurable) {
        add(isDurable, 0);
        app.settle();
        app.cluster().store().setDown(true);
        add(isDurable, 1);
        app.advance(Duration.ofSeconds(10));

        StoredData data = app.cluster().store().dataOf(isDurable ? "Gauge|id" : "Diary|id");
        if (isDurable) {
            data.writeState(data.stateRecord().orElseThrow());
        } else {
            data.append(data.journal().lastEntry().getValue().payload());
        }
        app.cluster().store().setDown(false);
        app.advance(LONG);
        add(isDurable, 2);
        app.settle();

        assertThat(heard).containsExactly(0, 2);
    }

    private void add(boolean isDurable, int number) {
        if (isDurable) {
            app.entity(Gauge.class, "id").tell(new Gauge.Add(number));
        } else {
            app.entity(Diary.class, "id").tell(new Diary.Add(number));
        }
    }

    private void endFaults() {
        app.advance(LONG);
        assertThat(app.cluster().faults().injected()).isNotEmpty();
        app.stopFaults();
        app.advance(LONG);
    }
}

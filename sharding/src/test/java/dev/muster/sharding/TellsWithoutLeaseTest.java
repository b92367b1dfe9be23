package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Lets the node lease expire at each point at which an entity with queued tells checks it, and return later. */
class TellsWithoutLeaseTest {
    private static final int TELLS = 12;

    static final class Logbook extends EventSourcedEntity<Logbook, Integer, Logbook.Written> {
        record Write(int number) implements Request<Logbook, Integer> {}

        record Forward() implements Request<Logbook, Void> {}

        record Erase() implements Request<Logbook, Void> {}

        record Written(int number) {}

        Logbook(List<Integer> handled) {
            super(0);
            on(
                    Forward.class,
                    forward -> persist(new Written(-1))
                            .thenSend(entity(Logbook.class, "other"), new Write(-1))
                            .thenDone());
            on(Erase.class, erase -> {
                handled.add(-2);
                return forget().thenDone();
            });
            on(Write.class, write -> {
                handled.add(write.number());
                return persist(new Written(write.number())).thenReply(count -> count);
            });
        }

        @Override
        protected Integer apply(Integer count, Written event) {
            return count + 1;
        }
    }

    @Test
    void a_tell_that_waits_for_the_outbox_outlasts_a_long_outage() {
        List<Integer> handled = new ArrayList<>();
        try (ClusterKit app =
                ClusterKit.of(ClusterKit.application().entity(Logbook.class, () -> new Logbook(handled)), 1)) {
            EntityRef<Logbook> logbook = app.entity(Logbook.class, "d");
            logbook.tell(new Logbook.Forward());
            logbook.tell(new Logbook.Erase());
            logbook.tell(new Logbook.Write(1));
            while (!handled.contains(-2)) {
                app.advance(Duration.ofNanos(10_000));
            }

            app.cluster().setLeaseCheck(node -> false);
            app.advance(Duration.ofSeconds(15));
            app.cluster().setLeaseCheck(node -> true);
            app.advance(Duration.ofMinutes(1));

            assertThat(app.events(Logbook.class, "d")).containsExactly(new Logbook.Written(1));
        }
    }

    @Test
    void a_tell_that_stores_nothing_runs_once_and_sends_when_the_lease_returns() {
        ProgrammableCluster cluster = ProgrammableCluster.start(EntitySettings.defaults());
        try (ClusterKit app = cluster.kit()) {
            AtomicInteger runs = new AtomicInteger();

            cluster.entity("relay").tell(Programmable.run(self -> {
                runs.incrementAndGet();
                self.other("receiver").tell(new Programmable.Note("relayed"));
                app.cluster().setLeaseCheck(node -> false);
                return self.done();
            }));
            app.advance(Duration.ofSeconds(3));
            app.cluster().setLeaseCheck(node -> true);

            cluster.awaitNotes("receiver", "relayed");
            assertThat(runs).hasValue(1);
        }
    }

    static Stream<Named<EntitySettings>> settings() {
        EntitySettings plain = EntitySettings.defaults();
        return Stream.of(
                Named.of("plain", plain),
                Named.of("remembered", plain.withRemember(Remember.ENTITIES)),
                Named.of("group commit", plain.withGroupCommit()),
                Named.of("passivated meanwhile", plain.withPassivateAfter(Duration.ofSeconds(1))));
    }

    @ParameterizedTest
    @MethodSource("settings")
    void queued_tells_run_in_order_when_the_lease_returns(EntitySettings settings) {
        for (int validChecks = 0; validChecks < 2 * TELLS; validChecks++) {
            List<Integer> handled = new ArrayList<>();
            try (ClusterKit app = ClusterKit.of(
                    ClusterKit.application().entity(Logbook.class, () -> new Logbook(handled), settings),
                    validChecks)) {
                EntityRef<Logbook> logbook = app.entity(Logbook.class, "d");
                AtomicInteger checksLeft = new AtomicInteger(validChecks);
                app.cluster().setLeaseCheck(node -> checksLeft.getAndDecrement() > 0);

                IntStream.range(0, TELLS).forEach(number -> logbook.tell(new Logbook.Write(number)));
                app.advance(Duration.ofSeconds(5));
                int interrupted = handled.isEmpty() ? -1 : handled.get(handled.size() - 1);
                app.cluster().setLeaseCheck(node -> true);
                int total = TELLS + validChecks % 2;
                IntStream.range(TELLS, total).forEach(number -> logbook.tell(new Logbook.Write(number)));
                app.advance(Duration.ofSeconds(5));

                List<Logbook.Written> all =
                        IntStream.range(0, total).mapToObj(Logbook.Written::new).toList();
                List<Logbook.Written> allButInterrupted = new ArrayList<>(all);
                allButInterrupted.remove(new Logbook.Written(interrupted));
                assertThat(app.events(Logbook.class, "d"))
                        .as("after %d valid checks", validChecks)
                        .isIn(List.of(all, allButInterrupted));
            }
        }
    }
}

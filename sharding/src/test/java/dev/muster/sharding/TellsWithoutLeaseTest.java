package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Lets the node lease expire at each point at which an entity with queued tells checks it, and return later. */
class TellsWithoutLeaseTest {
    private static final int TELLS = 12;

    static final class Diary extends EventSourcedEntity<Diary, Integer, Diary.Written> {
        record Write(int number) implements Request<Diary, Integer> {}

        record Written(int number) {}

        Diary(List<Integer> handled) {
            super(0);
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
                    ClusterKit.application().entity(Diary.class, () -> new Diary(handled), settings), validChecks)) {
                EntityRef<Diary> diary = app.entity(Diary.class, "d");
                AtomicInteger checksLeft = new AtomicInteger(validChecks);
                app.cluster().setLeaseCheck(node -> checksLeft.getAndDecrement() > 0);

                IntStream.range(0, TELLS).forEach(number -> diary.tell(new Diary.Write(number)));
                app.advance(Duration.ofSeconds(5));
                int interrupted = handled.isEmpty() ? -1 : handled.get(handled.size() - 1);
                app.cluster().setLeaseCheck(node -> true);
                int total = TELLS + validChecks % 2;
                IntStream.range(TELLS, total).forEach(number -> diary.tell(new Diary.Write(number)));
                app.advance(Duration.ofSeconds(5));

                List<Diary.Written> all =
                        IntStream.range(0, total).mapToObj(Diary.Written::new).toList();
                List<Diary.Written> allButInterrupted = new ArrayList<>(all);
                allButInterrupted.remove(new Diary.Written(interrupted));
                assertThat(app.events(Diary.class, "d"))
                        .as("after %d valid checks", validChecks)
                        .isIn(List.of(all, allButInterrupted));
            }
        }
    }
}

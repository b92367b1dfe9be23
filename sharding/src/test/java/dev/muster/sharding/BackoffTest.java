package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the restart backoff of each kind of entity after repeated failures, on one real node. */
@Tag("real-time")
@Tag("extended")
class BackoffTest {
    private static final Duration LEAST = Duration.ofMillis(1_500);

    private static ActorTestKit kit;
    private static Sharding sharding;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of());
        EntitySettings settings = TestNode.PATIENT.withRestartBackoff(LEAST, Duration.ofSeconds(60));
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Gadget.class, Gadget::new, settings),
                        new EntityType<>(Shelf.class, Shelf::new, settings),
                        new EntityType<>(EntityKitTest.Picky.class, EntityKitTest.Picky::new, settings),
                        new EntityType<>(Sleepyhead.class, Sleepyhead::new, settings),
                        new EntityType<>(Dreamer.class, Dreamer::new, settings.withRemember(Remember.ENTITIES))),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    /** An entity with a request that makes it fail and one that does not. */
    private record Subject<E extends Entity<E>>(EntityRef<E> entity, Request<E, ?> poison, Request<E, ?> food) {
        CompletableFuture<?> failing() {
            return ask(poison);
        }

        CompletableFuture<?> working() {
            return ask(food);
        }

        private CompletableFuture<?> ask(Request<E, ?> request) {
            CompletionStage<?> answer = entity.ask(request);
            return answer.toCompletableFuture();
        }

        @Override
        public String toString() {
            return entity.toString();
        }
    }

    static Stream<Subject<?>> each_kind() {
        return Stream.of(
                new Subject<>(sharding.entity(Gadget.class, "plain"), new Gadget.Explode("hot"), new Gadget.Ticks()),
                new Subject<>(sharding.entity(Shelf.class, "durable"), new Shelf.Jam("stuck"), new Shelf.Look()),
                new Subject<>(
                        sharding.entity(EntityKitTest.Picky.class, "sourced"),
                        new EntityKitTest.Picky.Put(-1),
                        new EntityKitTest.Picky.Sum()));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("each_kind")
    void a_second_consecutive_failure_starts_the_backoff_and_the_request_is_not_retried(Subject<?> subject) {
        long before = sharding.counters().failures();
        assertFails(subject.failing(), " failed: ");
        assertThat(subject.working()).as("back at once").succeedsWithin(1, TimeUnit.MINUTES);
        assertFails(subject.failing(), " failed: ");
        assertThat(subject.working()).as("it worked between").succeedsWithin(1, TimeUnit.MINUTES);

        CompletableFuture<?> first = subject.failing();
        assertFails(subject.failing(), " failed: ");
        assertFails(first, " failed: ");

        assertFails(subject.working(), " failed 2 times in a row and restarts in ");
        assertFails(subject.failing(), " failed 2 times in a row and restarts in ");

        eventually(subject);
        assertThat(sharding.counters().failures() - before).isEqualTo(4);
    }

    @Test
    @Tag("slow")
    void a_remembered_entity_that_is_asked_during_its_backoff_restarts_afterward() {
        EntityRef<Dreamer> dreamer = sharding.entity(Dreamer.class, "deep");
        Sleepyhead.ASLEEP.add("deep");
        assertFails(dreamer.ask(new Dreamer.Rouse()).toCompletableFuture(), " could not start: ");
        kit.createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertFails(dreamer.ask(new Dreamer.Rouse()).toCompletableFuture(), " failed 3 times in a row");
            return true;
        });

        Adapter.toClassic(kit.system())
                // The remembered-entities actors. On restart, they activate every remembered entity.
                .actorSelection("/system/sharding/Dreamer/*/*/*")
                .tell(PoisonPill.getInstance(), ActorRef.noSender());
        assertFails(dreamer.ask(new Dreamer.Rouse()).toCompletableFuture(), " failed 3 times in a row");
        Sleepyhead.ASLEEP.clear();

        kit.createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertThat(Dreamer.AWAKE).as("without a request").contains("deep");
            return true;
        });
    }

    @Test
    void an_entity_that_cannot_start_is_retried_with_a_growing_backoff() {
        EntityRef<Sleepyhead> head = sharding.entity(Sleepyhead.class, "tired");
        Sleepyhead.ASLEEP.add("tired");
        assertFails(head.ask(new Sleepyhead.Wake()).toCompletableFuture(), " could not start: ");
        eventuallyFails(head, " failed 2 times in a row and restarts in ");
        Sleepyhead.ASLEEP.clear();

        List<CompletableFuture<Integer>> refused = IntStream.range(0, 20)
                .mapToObj(i -> head.ask(new Sleepyhead.Wake()).toCompletableFuture())
                .toList();
        refused.forEach(wake -> assertFails(wake, " failed 2 times in a row"));

        eventually(new Subject<>(head, new Sleepyhead.Wake(), new Sleepyhead.Wake()));
    }

    private static void assertFails(CompletableFuture<?> answer, String why) {
        assertThat(answer)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(EntityFailed.class)
                .withMessageContaining(why);
    }

    private static void eventuallyFails(EntityRef<Sleepyhead> head, String why) {
        kit.createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertThatExceptionOfType(EntityFailed.class)
                    .isThrownBy(() -> head.await(new Sleepyhead.Wake()))
                    .withMessageContaining(why);
            return true;
        });
    }

    private static void eventually(Subject<?> subject) {
        kit.createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertThat(subject.working()).succeedsWithin(1, TimeUnit.MINUTES);
            return true;
        });
    }

    /** A remembered entity whose activation fails while its id is in {@code Sleepyhead.ASLEEP}. */
    public static final class Dreamer extends Entity<Dreamer> {
        static final Set<String> AWAKE = ConcurrentHashMap.newKeySet();

        public record Rouse() implements Request<Dreamer, Integer> {}

        public Dreamer() {
            on(Rouse.class, rouse -> reply(1));
        }

        @Override
        protected void onActivate() {
            if (Sleepyhead.ASLEEP.contains(id())) {
                throw new IllegalStateException("in a dream");
            }
            AWAKE.add(id());
        }
    }

    /** An entity whose activation fails while its id is in {@code ASLEEP}. */
    public static final class Sleepyhead extends Entity<Sleepyhead> {
        static final Set<String> ASLEEP = ConcurrentHashMap.newKeySet();

        public record Wake() implements Request<Sleepyhead, Integer> {}

        public Sleepyhead() {
            on(Wake.class, wake -> reply(1));
        }

        @Override
        protected void onActivate() {
            if (ASLEEP.contains(id())) {
                throw new IllegalStateException("still asleep");
            }
        }
    }
}

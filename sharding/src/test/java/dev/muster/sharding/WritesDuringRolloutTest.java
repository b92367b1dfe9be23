package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.sharding.bridge.EntityTypeAccess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An entity tries to store an event that the previous release, whose members are still serving, cannot read. */
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
@Tag("real-time")
@Tag("extended")
class WritesDuringRolloutTest {
    private ActorTestKit kit;
    private Sharding sharding;
    private RolloutGuard rollout;
    private EntityRef<Diary> diary;

    /** The entity as the previous release defines it. */
    @Wire("Diary")
    static final class FormerDiary extends EventSourcedEntity<FormerDiary, Integer, FormerDiary.Written> {
        record Write(String text) implements Request<FormerDiary, Integer> {}

        record Written(String text) {}

        FormerDiary() {
            super(0);
            on(Write.class, write -> persist(new Written(write.text())).thenReply(pages -> pages));
        }

        @Override
        protected Integer apply(Integer pages, Written event) {
            return pages + 1;
        }
    }

    /** Its state is the number of its events. */
    static final class Diary extends EventSourcedEntity<Diary, Integer, Diary.Entry> {
        static final Queue<String> HAPPENED = new ConcurrentLinkedQueue<>();

        sealed interface Entry permits Written, Drawn {}

        record Written(String text) implements Entry {}

        record Drawn(String by) implements Entry {}

        record Write(String text) implements Request<Diary, Integer> {}

        record Draw(String by) implements Request<Diary, Integer> {}

        /** Sends itself two {@code Draw} requests, one through a timer and one through a pipe. */
        record DrawLater() implements Request<Diary, Void> {}

        record Happened(String what) implements Request<Diary, Void> {}

        record AwaitDrawing() implements Request<Diary, String> {}

        private final Waiting<String> spectators = new Waiting<>();

        Diary() {
            super(0);
            on(Write.class, write -> {
                timers().after("written", Duration.ofMillis(20), new Happened("written"));
                return persist(new Written(write.text())).thenReply(pages -> pages);
            });
            on(AwaitDrawing.class, asked -> replyLater(spectators));
            on(Draw.class, draw -> {
                spectators.replyAll(draw.by());
                timers().after(draw.by(), Duration.ofMillis(1), new Happened("timer of " + draw.by()));
                pipeBlocking(() -> "pipe of " + draw.by(), Happened::new);
                return persist(new Drawn(draw.by())).thenReply(pages -> pages);
            });
            on(DrawLater.class, later -> {
                timers().after("later", Duration.ofMillis(1), new Draw("timer"));
                pipe(CompletableFuture.completedFuture("pipe"), Draw::new);
                return done();
            });
            on(Happened.class, happened -> {
                HAPPENED.add(happened.what());
                return done();
            });
        }

        @Override
        protected Integer apply(Integer pages, Entry event) {
            return pages + 1;
        }
    }

    @BeforeEach
    void start(@TempDir Path snapshots) {
        Diary.HAPPENED.clear();
        kit = TestNode.start(snapshots, Map.of());
        sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Diary.class, Diary::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(1));
        diary = sharding.entity(Diary.class, "d");
        rollout = ProtocolRegistry.of(kit.system()).rollout("Diary");
        rollout.update(
                EntityTypeAccess.protocolOf(
                                ProtocolTable.of(List.of(new EntityType<>(
                                        FormerDiary.class, FormerDiary::new, EntitySettings.defaults()))),
                                "Diary")
                        .schema(),
                true);
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void a_keyed_request_is_retried_without_side_effects_until_its_result_can_be_stored() {
        CompletableFuture<Integer> drawn =
                diary.once("key").ask(new Diary.Draw("ask")).toCompletableFuture();

        assertThat(diary.await(new Diary.Write("dear diary")))
                .as("the only event")
                .isEqualTo(1);
        patiently().until(() -> Diary.HAPPENED.contains("written"));
        assertThat(Diary.HAPPENED).containsExactly("written");
        assertThat(drawn).isNotDone();

        rollout.update(null, false);

        assertThat(drawn).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(2);
        patiently().until(() -> Diary.HAPPENED.size() == 3);
        assertThat(Diary.HAPPENED).containsExactlyInAnyOrder("written", "timer of ask", "pipe of ask");
        assertThat(sharding.counters().failures()).isZero();
    }

    @Test
    void a_deferred_request_keeps_waiting_while_the_write_that_replies_to_it_is_postponed() {
        CompletableFuture<String> spectator =
                diary.ask(new Diary.AwaitDrawing()).toCompletableFuture();
        CompletableFuture<Integer> drawn =
                diary.once("key").ask(new Diary.Draw("ask")).toCompletableFuture();
        diary.await(new Diary.Write("dear diary"));
        assertThat(spectator).isNotDone();

        rollout.update(null, false);
        assertThat(drawn).succeedsWithin(1, TimeUnit.MINUTES);
        patiently().until(() -> isThereFor(new Diary.Draw("another"), spectator));

        assertThat(spectator.join()).isIn("ask", "another");
    }

    @Test
    void the_failure_after_the_timeout_names_the_type_that_could_not_be_stored() {
        diary.await(new Diary.Write("dear diary"));

        assertThat(diary.ask(new Diary.Draw("ask"), Duration.ofMillis(300)))
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(NotOwner.class)
                .withMessageStartingWith(
                        "Diary [d] cannot do this yet: members of another release serve, too, and cannot read")
                .withMessageContaining("Drawn")
                .withMessageContaining("; nothing was stored, retry later");
    }

    @Test
    void tells_and_requests_from_the_entity_itself_are_retried_too() {
        diary.await(new Diary.DrawLater());
        assertThat(diary.await(new Diary.Write("dear diary")))
                .as("the only event")
                .isEqualTo(1);
        diary.tell(new Diary.Draw("tell"));
        assertThat(diary.ask(new Diary.Write("behind the tell"), Duration.ofSeconds(2)))
                .failsWithin(1, TimeUnit.MINUTES);

        rollout.update(null, false);

        patiently().until(() -> Diary.HAPPENED.size() == 7);
        assertThat(Diary.HAPPENED)
                .contains(
                        "timer of tell",
                        "pipe of tell",
                        "timer of timer",
                        "pipe of timer",
                        "timer of pipe",
                        "pipe of pipe");
        assertThat(diary.await(new Diary.Write("good night"))).isEqualTo(5);
    }

    /**
     * Draws again and returns whether the spectator has its reply. A deferred request is resent after a while, so it
     * may miss one drawing and catch a later one.
     */
    private boolean isThereFor(Diary.Draw drawing, CompletableFuture<String> spectator) {
        diary.await(drawing);
        return spectator.isDone();
    }
}

package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code thenReply} and {@code thenRun} behave the same regardless of how a request arrives. */
class ThenRunTest {
    private static ProgrammableNode node;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = ProgrammableNode.start(snapshots, TestNode.PATIENT);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private final Queue<String> seen = new ConcurrentLinkedQueue<>();

    enum Route {
        ASK,
        TELL,
        ONCE,
        MESSAGE,
        REMINDER,
        TIMER,
        PIPE,
        REPLY
    }

    @ParameterizedTest
    @EnumSource
    @Tag("real-time")
    void the_action_runs_once_with_the_committed_state(Route route) {
        deliver(
                route,
                "committed-" + route,
                self -> self.note("new")
                        .thenRun(state -> seen.add("action " + state + self.state()))
                        .thenReply(state -> {
                            seen.add("reply " + state + self.state());
                            return null;
                        }));

        patiently().untilAsserted(() -> assertThat(seen).containsExactly("reply [new][new]", "action [new][new]"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("real-time")
    void the_action_does_not_run_when_the_write_is_rejected(Route route) {
        String id = "refused-" + route;

        deliver(
                route,
                id,
                self -> self.note(FencingJournal.REFUSED_TEXT)
                        .thenRun(state -> seen.add("action"))
                        .thenDone());

        patiently().until(() -> Collections.frequency(Programmable.ACTIVATIONS, id) > 1);
        assertThat(seen).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"ASK", "ONCE"})
    @Tag("real-time")
    void an_action_that_throws_does_not_affect_the_write_the_reply_or_other_actions(Route route) {
        String id = "throwing-" + route;
        long failures = node.sharding().counters().failures();

        CompletionStage<Void> reply = deliver(
                route,
                id,
                self -> self.note("new")
                        .thenRun(state -> {
                            throw new AssertionError("a defect");
                        })
                        .thenRun(state -> self.self().tell(new Note("second action")))
                        .thenDone());

        assertThat(reply).succeedsWithin(PATIENCE);
        node.awaitNotes(id, "new", "second action");
        assertThat(node.sharding().counters().failures()).isGreaterThan(failures);
    }

    @Test
    @Tag("real-time")
    void a_duplicate_gets_the_stored_reply_and_runs_no_action() {
        Run request = run(
                self -> self.note("new").thenRun(state -> seen.add("action")).thenDone());

        node.entity("duplicate").once("key").await(request);
        node.entity("duplicate").once("key").await(request);

        assertThat(seen).containsExactly("action");
    }

    @Test
    @Tag("real-time")
    void the_action_runs_after_an_empty_write_and_after_an_erasure() {
        node.entity("empty").await(new Note("last"));

        node.run(
                "empty",
                self -> self.persist()
                        .thenRun(state -> seen.add("empty " + state))
                        .thenDone());
        node.run(
                "empty",
                self -> self.forget()
                        .thenRun(state -> seen.add("erased " + state))
                        .thenDone());

        assertThat(seen).containsExactly("empty [last]", "erased [last]");
    }

    @Test
    void the_kit_runs_the_action_in_the_same_way() {
        EntityKit<Programmable> kit = EntityKit.of(Programmable::new, "kit");
        Run request = run(self -> self.note("new")
                .thenRun(state -> seen.add("action " + self.state()))
                .thenReply(state -> {
                    seen.add("reply " + self.state());
                    return null;
                }));

        kit.askOnce("key", request);
        kit.askOnce("key", request);

        assertThat(seen).containsExactly("reply [new]", "action [new]");
    }

    private static CompletionStage<Void> deliver(Route route, String id, Function<Programmable, Effect<Void>> script) {
        EntityRef<Programmable> entity = node.entity(id);
        Run request = run(script);
        return switch (route) {
            case ASK -> entity.ask(request);
            case ONCE -> entity.once("key").ask(request, Duration.ofSeconds(10));
            case TELL ->
                node.entity("teller").ask(run(self -> {
                    self.other(id).tell(request);
                    return self.done();
                }));
            case MESSAGE ->
                node.entity(id + "-sender")
                        .ask(run(self -> self.send(id, List.of(request)).thenDone()));
            case REMINDER ->
                entity.ask(run(self ->
                        self.persist().remind("now", Duration.ZERO, request).thenDone()));
            case TIMER ->
                entity.ask(run(self -> {
                    self.timers().after("now", Duration.ZERO, request);
                    return self.done();
                }));
            case PIPE ->
                entity.ask(run(self -> {
                    self.pipe(CompletableFuture.completedFuture(request), same -> same);
                    return self.done();
                }));
            case REPLY ->
                entity.ask(run(self -> self.send(
                                "receiver",
                                List.of(run(receiver -> receiver.done()).whenAnswered(script)))
                        .thenDone()));
        };
    }
}

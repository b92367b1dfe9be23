package dev.muster.sharding;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Covers that a keyed request or a message that starts a pipe and defers its reply runs at most once. */
class StartMarksTest {
    private static final int MAX_REPLIES = 4;

    private final Printer printer = new Printer();
    private final ClusterKit app = ClusterKit.of(application(printer), 1);
    private final EntityRef<Spooler> spooler = app.entity(Spooler.class, "s");

    private static final class Printer {
        final List<CompletableFuture<String>> jobs = new ArrayList<>();
        int blockingJobs;
        int waits;
    }

    enum Interruption {
        RESTART,
        CRASH
    }

    static final class Spooler extends EventSourcedEntity<Spooler, Integer, Spooler.Counted> {
        record Counted() {}

        record Print() implements Request<Spooler, String> {}

        record PrintBlocking() implements Request<Spooler, String> {}

        record Wait() implements Request<Spooler, String> {}

        record Printed(String receipt) implements Request<Spooler, Void> {}

        record AnswerAndThrow() implements Request<Spooler, Void> {}

        record Count() implements Request<Spooler, Void> {}

        record Throw() implements Request<Spooler, Void> {}

        private final Waiting<String> callers = new Waiting<>();

        Spooler(Printer printer) {
            super(0);
            on(Print.class, print -> {
                CompletableFuture<String> job = new CompletableFuture<>();
                printer.jobs.add(job);
                pipe(job, Printed::new);
                return replyLater(callers);
            });
            on(PrintBlocking.class, print -> {
                pipeBlocking(() -> new Printed("job " + ++printer.blockingJobs));
                return replyLater(callers);
            });
            on(Wait.class, wait -> {
                printer.waits++;
                return replyLater(callers);
            });
            on(Printed.class, printed -> {
                callers.replyAll(printed.receipt());
                return persist(new Counted()).thenDone();
            });
            on(
                    AnswerAndThrow.class,
                    answer -> persist(new Counted())
                            .thenRun(count -> callers.replyAll("given"))
                            .thenRun(count -> {
                                throw new IllegalStateException("planted");
                            })
                            .thenDone());
            on(Count.class, count -> persist(new Counted()).thenDone());
            on(Throw.class, request -> {
                throw new IllegalStateException("planted");
            });
        }

        @Override
        protected Integer apply(Integer count, Counted event) {
            return count + 1;
        }
    }

    /** Its state is the outcome of its message. */
    static final class Author extends DurableEntity<Author, String> {
        record Submit() implements Request<Author, Void> {}

        Author() {
            super("");
            on(
                    Submit.class,
                    submit -> save(state())
                            .thenSend(entity(Spooler.class, "s"), new Spooler.Print())
                            .thenDone());
            onReply(Spooler.Print.class, (print, receipt) -> save(receipt).thenDone());
            onRejectedWithCode(
                    Spooler.Print.class,
                    (print, rejected) -> save(rejected.code().orElseThrow() + " " + rejected.outcome())
                            .thenDone());
        }
    }

    static final class Publication extends Workflow<Publication, String> {
        Publication() {
            step("print", title -> ask(Spooler.class, "s", new Spooler.Print()));
        }
    }

    private static ClusterKit.Application application(Printer printer) {
        return ClusterKit.application()
                .settings(Map.of("muster.once.most", MAX_REPLIES))
                .entity(
                        Spooler.class,
                        () -> new Spooler(printer),
                        EntitySettings.defaults().withGroupCommit())
                .entity(Author.class, Author::new)
                .entity(Publication.class, Publication::new);
    }

    @AfterEach
    void close() {
        app.close();
    }

    private void interrupt(Interruption interruption) {
        app.advance(ofSeconds(1));
        if (interruption == Interruption.CRASH) {
            app.cluster().restartAll();
        } else {
            spooler.tell(new Spooler.Throw());
        }
        app.advance(ofMinutes(2));
    }

    @ParameterizedTest
    @EnumSource
    void a_keyed_request_that_has_lost_its_reply_is_forgotten_for_good(Interruption interruption) {
        CompletionStage<String> reply = spooler.once("k").ask(new Spooler.Print(), ofMinutes(1));

        interrupt(interruption);

        assertThatThrownBy(() -> app.await(reply)).hasCauseInstanceOf(RequestForgotten.class);
        assertThatThrownBy(() -> spooler.once("k").await(new Spooler.Print())).isInstanceOf(RequestForgotten.class);
        assertThat(printer.jobs).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void a_message_that_has_lost_its_reply_is_rejected_with_an_unknown_outcome(Interruption interruption) {
        app.entity(Author.class, "a").await(new Author.Submit());

        interrupt(interruption);

        assertThat(app.state(Author.class, "a")).isEqualTo("reply-lost UNKNOWN");
        assertThat(printer.jobs).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void a_step_that_has_lost_its_reply_stays_stuck(Interruption interruption) {
        EntityRef<Publication> publication = app.entity(Publication.class, "p");
        publication.await(Publication.start("Dune"));

        interrupt(interruption);
        app.restart();
        app.advance(ofHours(2));

        assertThat(publication.await(Publication.status()).phase()).isEqualTo(WorkflowStatus.Phase.STUCK);
        assertThat(printer.jobs).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"DONE", "UNDONE"})
    void an_operator_can_resolve_a_step_that_has_lost_its_reply_but_not_repeat_it(WorkflowStatus.Phase end) {
        EntityRef<Publication> publication = app.entity(Publication.class, "p");
        publication.await(Publication.start("Dune"));
        interrupt(Interruption.RESTART);

        assertThatThrownBy(() -> publication.await(Publication.retry())).hasMessageContaining("nothing to retry");
        if (end == WorkflowStatus.Phase.DONE) {
            publication.await(Publication.skip("print"));
        } else {
            publication.await(Publication.undoAssumingNoEffect("print", "nothing was printed"));
        }
        app.advance(ofMinutes(1));

        assertThat(publication.await(Publication.status()).phase()).isEqualTo(end);
        assertThat(printer.jobs).hasSize(1);
    }

    @Test
    void the_result_of_a_message_that_has_lost_its_reply_still_arrives() {
        app.entity(Author.class, "a").await(new Author.Submit());
        interrupt(Interruption.RESTART);

        printer.jobs.get(0).complete("printed");
        app.settle();

        assertThat(app.state(Spooler.class, "s")).isEqualTo(1);
    }

    @Test
    void a_request_that_has_only_waited_is_sent_again() {
        var unused = spooler.once("print").ask(new Spooler.Print());
        CompletionStage<String> reply = spooler.once("wait").ask(new Spooler.Wait(), ofMinutes(5));
        interrupt(Interruption.RESTART);

        printer.jobs.get(0).complete("printed");

        assertThat(app.await(reply)).isEqualTo("printed");
        assertThat(printer.waits).isEqualTo(2);
    }

    @Test
    void copies_join_a_marked_message_until_it_has_its_reply() {
        app.entity(Author.class, "a").await(new Author.Submit());
        app.advance(ofMinutes(2));

        printer.jobs.get(0).complete("printed");
        app.settle();

        assertThat(app.state(Author.class, "a")).isEqualTo("printed");
        assertThat(printer.jobs).hasSize(1);
    }

    @Test
    void a_reply_that_was_given_just_before_a_restart_replaces_the_mark() {
        CompletionStage<String> reply = spooler.once("k").ask(new Spooler.Print());
        app.entity(Author.class, "a").await(new Author.Submit());
        app.advance(ofSeconds(1));

        spooler.tell(new Spooler.AnswerAndThrow());
        app.advance(ofMinutes(2));

        assertThat(app.await(reply)).isEqualTo("given");
        assertThat(app.state(Author.class, "a")).isEqualTo("given");
    }

    @Test
    void a_reply_replaces_a_mark_that_has_been_archived() {
        CompletionStage<String> reply = spooler.once("k").ask(new Spooler.Print(), ofMinutes(5));
        useKeys("before");
        printer.jobs.get(0).complete("printed");
        assertThat(app.await(reply)).isEqualTo("printed");

        useKeys("after");
        app.restart();

        assertThat(spooler.once("k").await(new Spooler.Print())).isEqualTo("printed");
    }

    private void useKeys(String prefix) {
        for (int number = 0; number < 5 * MAX_REPLIES; number++) {
            spooler.once(prefix + number).await(new Spooler.Count());
        }
    }

    @Test
    void the_request_behind_a_marked_one_can_reply_to_it_under_group_commit() {
        spooler.await(new Spooler.Count());
        app.cluster().store().setSlowdown(ofSeconds(1));
        spooler.tell(new Spooler.Count());

        CompletionStage<String> reply = spooler.once("k").ask(new Spooler.Print());
        spooler.tell(new Spooler.Printed("by hand"));

        assertThat(app.await(reply)).isEqualTo("by hand");
    }

    @Test
    void blocking_work_runs_at_most_once_under_all_faults() {
        ClusterKit.explore(100, Printer::new, StartMarksTest::application, (own, kit) -> {
            OnceRef<Spooler> once = kit.entity(Spooler.class, "s").once("k");
            kit.injectFaults(InjectedFault.values());

            kit.await(once.ask(new Spooler.PrintBlocking()).handle((reply, failure) -> true));
            kit.stopFaults();
            Object last = kit.await(once.ask(new Spooler.PrintBlocking(), ofMinutes(2))
                    .handle((reply, failure) -> failure == null ? reply : failure.getClass()));

            assertThat(last).isIn("job 1", RequestForgotten.class);
            assertThat(own.blockingJobs).isLessThan(2);
        });
    }
}

package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.runtime.Bank.Account;
import dev.muster.runtime.Bank.Account.Deposit;
import dev.muster.runtime.Bank.Account.GetBalance;
import dev.muster.runtime.Bank.Plan;
import dev.muster.runtime.Bank.Transfer;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the kit stays deterministic, and how it reports applications and tests that break its rules. */
@SuppressWarnings("FutureReturnValueIgnored") // Several tests leave a request unanswered on purpose.
@Tag("extended")
class ApplicationKitContainmentTest {
    /** Stores whatever a function of the test returns. */
    public static final class Probe extends DurableEntity<Probe, String> {
        public record Read() implements Request<Probe, String> {}

        public record Listen() implements Request<Probe, Void> {}

        public record Store(String text) implements Request<Probe, Void> {}

        public record Spin() implements Request<Probe, Void> {}

        Probe(Supplier<String> source, CompletionStage<String> stage) {
            super("");
            on(Read.class, read -> save(source.get()).thenReply(text -> text));
            on(Store.class, store -> save(store.text()).thenDone());
            on(Listen.class, listen -> {
                pipe(stage, Store::new);
                return done();
            });
            on(Spin.class, spin -> {
                pipe(CompletableFuture.completedFuture(spin), again -> again);
                return done();
            });
        }
    }

    public static final class Calendar extends Entity<Calendar> {
        public record Today() implements Request<Calendar, String> {}

        Calendar() {
            on(Today.class, today -> reply(LocalDate.now(ZoneOffset.UTC).toString()));
        }
    }

    private static Node.Builder reading(Supplier<String> source) {
        return Node.named("probe").entity(Probe.class, () -> new Probe(source, new CompletableFuture<>()));
    }

    private static Node.Builder listeningTo(CompletionStage<String> stage) {
        return Node.named("probe").entity(Probe.class, () -> new Probe(() -> "", stage));
    }

    private static EntityRef<Probe> probe(ApplicationKit app) {
        return app.entity(Probe.class, "p");
    }

    private static Throwable runOnOtherThread(Runnable action) {
        return CompletableFuture.supplyAsync(
                        () -> catchThrowable(action::run), task -> new Thread(task, "other").start())
                .join();
    }

    private static String traceOfTransfer(long seed) {
        try (ApplicationKit app = ApplicationKit.of(Bank.node(), seed)) {
            ApplicationKitTest.transferUnderFaults(app);
            return app.trace() + app.run().cluster().trace().fingerprint();
        }
    }

    /** Writes the traces of several seeds to a file. The first runs on a new actor system. */
    static final class OtherJvm {
        private OtherJvm() {}

        public static void main(String[] arguments) throws IOException {
            Files.writeString(Path.of(arguments[0]), traces());
        }

        static String traces() {
            return IntStream.rangeClosed(1, 20)
                    .mapToObj(seed -> traceOfTransfer(seed))
                    .toList()
                    .toString();
        }
    }

    @Test
    @Tag("slow")
    void a_seed_gives_the_same_trace_in_another_jvm(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("traces");
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Duser.language=tr",
                        "-Duser.timezone=Asia/Tokyo",
                        "-cp",
                        System.getProperty("java.class.path"),
                        OtherJvm.class.getName(),
                        file.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        try {
            assertThat(other.waitFor()).isZero();
        } finally {
            other.destroyForcibly();
        }

        assertThat(Files.readString(file)).contains("FAULT").isEqualTo(OtherJvm.traces());
    }

    @Test
    void a_seed_gives_the_same_trace_after_a_run_that_was_abandoned_midway() {
        String expected = traceOfTransfer(3);
        try (ApplicationKit app = ApplicationKit.of(Bank.node(), 9)) {
            app.entity(Transfer.class, "1").await(Transfer.start(new Plan("a", "b", 1)));
            app.entity(Account.class, "a").ask(new Deposit(1));
        }

        assertThat(traceOfTransfer(3)).isEqualTo(expected).isNotEqualTo(traceOfTransfer(4));
    }

    @Test
    void a_kit_that_fails_to_start_does_not_affect_later_ones() {
        String expected = traceOfTransfer(3);

        assertThatThrownBy(() -> ApplicationKit.of(
                        Node.named("broken").entity(Probe.class, () -> {
                            throw new IllegalStateException("no probe");
                        }),
                        1))
                .hasStackTraceContaining("no probe");

        assertThat(traceOfTransfer(3)).isEqualTo(expected);
    }

    @Test
    void storing_the_wall_clock_fails_as_not_repeatable() {
        assertThatThrownBy(() -> ApplicationKit.explore(
                        3,
                        () -> reading(() -> Instant.now().toString()),
                        app -> probe(app).await(new Probe.Read())))
                .hasMessageContainingAll("not repeatable", "the wall clock", "The runs first differ at");
    }

    @Test
    void reading_only_the_date_is_noted_in_the_trace() {
        try (ApplicationKit app = ApplicationKit.of(Bank.node().entity(Calendar.class, Calendar::new), 1)) {
            assertThat(app.trace())
                    .hasLineCount(1)
                    .contains("Calendar has code that reads the wall clock with LocalDate.now()");
        }
    }

    @Test
    void a_stage_that_another_thread_completes_is_reported_even_as_the_last_action() {
        assertThatThrownBy(() -> ApplicationKit.explore(
                        1, CompletableFuture<String>::new, stage -> listeningTo(stage), (stage, app) -> {
                            probe(app).await(new Probe.Listen());
                            assertThat(runOnOtherThread(() -> stage.complete("late")))
                                    .isNull();
                        }))
                .hasMessageContainingAll("Seed 1 failed", "The thread [other]", "Probe [p]");
    }

    @Test
    void a_failure_lists_the_stage_that_was_not_waited_for() {
        assertThatThrownBy(() -> ApplicationKit.explore(1, () -> listeningTo(new CompletableFuture<>()), app -> {
                    probe(app).await(new Probe.Listen());
                    assertThat(app.state(Probe.class, "p")).isEqualTo("result");
                }))
                .hasMessageContaining("Probe [p] waits for a stage that has not completed");
    }

    @Test
    @Tag("slow")
    void a_handler_that_blocks_forever_is_interrupted_and_reported() {
        Supplier<String> blocking = () -> String.valueOf(catchThrowable(new CountDownLatch(1)::await));

        assertThatThrownBy(() -> ApplicationKit.explore(
                        5, () -> reading(blocking), app -> probe(app).await(new Probe.Read())))
                .hasMessageContaining("has blocked the kit's thread")
                .hasStackTraceContaining("CountDownLatch.await");
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    @Tag("slow")
    void an_endless_loop_of_pipes_is_reported() {
        try (ApplicationKit app = ApplicationKit.of(reading(() -> ""), 1)) {
            probe(app).tell(new Probe.Spin());

            assertThatThrownBy(app::settle).hasMessageContaining("endless loop");
        }
    }

    @Test
    void an_error_in_a_handler_fails_only_its_request() {
        try (ApplicationKit app = ApplicationKit.of(
                reading(() -> {
                    throw new StackOverflowError("deep");
                }),
                1)) {
            assertThatThrownBy(() -> probe(app).await(new Probe.Read()))
                    .isInstanceOf(EntityException.class)
                    .hasMessageContaining("deep");

            app.advance(Duration.ofMinutes(1));
            probe(app).await(new Probe.Store("alive"));
            assertThat(app.state(Probe.class, "p")).isEqualTo("alive");
        }
    }

    @Test
    void an_error_in_a_scenario_is_reported_with_its_seed() {
        assertThatThrownBy(() -> ApplicationKit.explore(3, Bank::node, app -> {
                    if (app.seed() == 3) {
                        throw new NoClassDefFoundError("Missing");
                    }
                }))
                .hasMessageStartingWith("Seed 3 failed: java.lang.NoClassDefFoundError");
    }

    @Test
    void hostile_text_neither_forges_a_line_nor_breaks_the_diagram() {
        try (ApplicationKit app = ApplicationKit.of(reading(() -> ""), 1)) {
            app.entity(Probe.class, "a;b->>c: <i>%%")
                    .await(new Probe.Store("x\nFAULT\r\u001b[2J```<script>;" + "y".repeat(5000)));

            assertThat(app.trace())
                    .hasLineCount(3)
                    .doesNotContain("\u001b", "\r")
                    .hasSizeLessThan(1000);
            assertThat(app.sequenceDiagram().lines().skip(1))
                    .hasSize(5)
                    .allMatch(line -> line.replaceAll("#\\d+;", "")
                            .matches(" {4}(participant p\\d as|p\\d--?>>p\\d:|Note over p\\d:) [^<>;:%`#]*"));
        }
    }

    @Test
    void a_closed_kit_rejects_its_references_and_replies_but_stays_readable() {
        ApplicationKit app = ApplicationKit.of(Bank.node(), 1);
        EntityRef<Account> account = app.entity(Account.class, "a");
        account.await(new Deposit(1));
        CompletableFuture<Long> unanswered = account.ask(new GetBalance()).toCompletableFuture();

        app.close();
        app.close();

        assertThatThrownBy(app::settle).hasMessageContaining("closed");
        assertThatThrownBy(() -> account.await(new GetBalance())).hasMessageContaining("closed");
        assertThatThrownBy(unanswered::join).hasMessageContaining("closed");
        assertThat(app.state(Account.class, "a")).isEqualTo(1L);
    }

    @Test
    void another_thread_cannot_use_the_kit_or_a_saved_reference() {
        ApplicationKit app = ApplicationKit.of(Bank.node(), 1);
        EntityRef<Account> account = app.entity(Account.class, "a");

        assertThat(runOnOtherThread(app::settle)).hasMessageContaining("only by the thread that created it");
        assertThat(runOnOtherThread(app::close)).hasMessageContaining("only by the thread that created it");
        assertThat(runOnOtherThread(() -> account.await(new Deposit(1))))
                .hasMessageContaining("only by the thread that created it");
        assertThatThrownBy(app::close).hasMessageContaining("The thread [other] sent a request");
    }

    @Test
    void an_invariant_cannot_send_or_wait_even_through_saved_objects() {
        List<Function<ApplicationKit, Runnable>> misuses = List.of(
                app -> () -> app.entity(Account.class, "a"),
                app -> {
                    EntityRef<Account> account = app.entity(Account.class, "a");
                    return () -> account.tell(new Deposit(1));
                },
                app -> {
                    OnceRef<Account> once = app.entity(Account.class, "a").once("key");
                    return () -> once.ask(new Deposit(1));
                },
                app -> app.entity(Account.class, "a").ask(new GetBalance()).toCompletableFuture()::join);
        for (Function<ApplicationKit, Runnable> misuse : misuses) {
            try (ApplicationKit app = ApplicationKit.of(Bank.node(), 1)) {
                app.invariant("misuse", misuse.apply(app));

                assertThatThrownBy(app::settle).hasMessageContaining("an invariant must not");
            }
        }
    }

    static final class Sweeper extends DurableEntity<Sweeper, Long> {
        record Sweep() implements Request<Sweeper, Void> {}

        record Reset() implements Request<Sweeper, Void> {}

        Sweeper() {
            super(0L);
            on(Reset.class, reset -> save(state() + 1).thenDone());
            on(Sweep.class, sweep -> {
                pipeBlocking(this::resetAll, done -> new Reset(), failure -> new Reset());
                return done();
            });
        }

        private boolean resetAll() {
            for (int other = 0; other < 20; other++) {
                entity(Sweeper.class, "other" + other).once("night").await(new Reset());
            }
            return true;
        }
    }

    @Test
    void a_wait_ends_when_its_node_crashes() {
        var injected =
                ApplicationKit.explore(60, () -> Node.named("night").entity(Sweeper.class, Sweeper::new), kit -> {
                    kit.injectFaults(
                            InjectedFault.CRASH, InjectedFault.FULL_RESTART, InjectedFault.UNKNOWN_WRITE_OUTCOME);
                    kit.entity(Sweeper.class, "main").tell(new Sweeper.Sweep());
                    kit.advance(Duration.ofMinutes(10));
                    kit.settle();
                });

        assertThat(injected.get(InjectedFault.CRASH)).isPositive();
    }
}

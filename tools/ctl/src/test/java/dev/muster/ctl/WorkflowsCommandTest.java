package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.ctl.PaymentShop.Checkout;
import dev.muster.ctl.PaymentShop.Payment;
import dev.muster.ctl.PaymentShop.Plan;
import dev.muster.runtime.Node;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RetryAfter;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowGraph;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code ctl workflows} against a node in this process. */
@Tag("slow")
@Tag("real-time")
class WorkflowsCommandTest {
    private static volatile boolean isPlanRejected;
    private static Node node;

    private Plan plan;

    /** Has the name of a subcommand. */
    @Wire("retry")
    public static final class Awkward extends Workflow<Awkward, Plan> {
        public Awkward() {
            step("fail", plan -> {
                throw new IllegalStateException("always");
            });
        }
    }

    public static final class Sleeper extends Workflow<Sleeper, Sleeper.Nap> {
        public record Nap(boolean isFragile) {
            public Nap {
                if (isFragile && isPlanRejected) {
                    throw new IllegalArgumentException("rejected by this release");
                }
            }
        }

        public Sleeper() {
            step("first", nap -> pause(Duration.ofDays(1)));
            step("second", nap -> pause(Duration.ofDays(1)));
        }
    }

    public static final class Refund extends Workflow<Refund, Plan> {
        public Refund() {
            step("take", plan -> nothing()).undo(plan -> {
                throw new IllegalStateException("cannot give back");
            });
            step("wait", plan -> pause(Duration.ofDays(1)));
        }
    }

    public static final class Outage extends Workflow<Outage, Plan> {
        public Outage() {
            step("charge", plan -> call(key -> CompletableFuture.failedFuture(new IOException("down"))))
                    .retry(1, Duration.ofHours(1))
                    .undo(plan -> call(key -> CompletableFuture.failedFuture(new IOException("down"))));
        }
    }

    public static final class Booking extends Workflow<Booking, Plan> {
        public Booking() {
            step("reserve", plan -> nothing()).undo(plan -> nothing());
            step("charge", plan -> call(key -> CompletableFuture.failedFuture(new IOException("down"))))
                    .retry(1, Duration.ofHours(1))
                    .undo(plan -> nothing());
        }
    }

    public static final class Delivery extends Workflow<Delivery, Plan> {
        public Delivery() {
            step("charge", plan -> nothing()).undo(plan -> nothing());
            forEach(
                            "ship",
                            plan -> List.of("a"),
                            item -> item,
                            (plan, item) -> call(key -> CompletableFuture.failedFuture(new IOException("down"))))
                    .retry(1, Duration.ofHours(1));
        }
    }

    public static final class Quote extends Workflow<Quote, Plan> {
        public Quote() {
            step("charge", plan -> nothing()).undo(plan -> nothing());
            step("quote", plan -> call(key -> new CompletableFuture<>()));
            step("accept", plan -> nothing()).when(plan -> {
                throw new IllegalStateException("there is no quote yet");
            });
        }
    }

    public static final class Mail extends Workflow<Mail, Plan> {
        public Mail() {
            step(
                            "send",
                            plan -> call(key -> id().equals("refused")
                                    ? CompletableFuture.failedFuture(RetryAfter.ofHeader("3600"))
                                    : CompletableFuture.completedFuture("sent")))
                    .limit(RateLimit.perSecond("mail", 5));
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        Shop.writeToken();
        node = PaymentShop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE))
                .entity(Awkward.class, Awkward::new)
                .entity(Sleeper.class, Sleeper::new)
                .entity(Refund.class, Refund::new)
                .entity(Outage.class, Outage::new)
                .entity(Mail.class, Mail::new)
                .entity(Quote.class, Quote::new)
                .entity(Delivery.class, Delivery::new)
                .entity(Booking.class, Booking::new)
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void createService(@TempDir Path folder) {
        plan = PaymentShop.failingService(folder);
    }

    @Test
    void an_undo_that_waits_for_a_call_is_reported_as_a_failure_until_the_call_is_declared_ineffective() {
        startStuckPayment("undone");

        assertThat(run("undo Payment undone --reason canceled", 1).out())
                .contains("NOT undone yet", "the outcome of the call of [charge]");
        assertThat(run("undo Payment undone --json", 1).json().path("outcome").asText())
                .isEqualTo("waiting");
        assertThat(run("undo Payment undone --step charge --assume-no-effect", 0)
                        .out())
                .contains("undo applied");

        assertThat(node.entity(Payment.class, "undone").await(Payment.end()).phase())
                .isEqualTo(Phase.UNDONE);
    }

    @Test
    void show_says_what_each_repair_would_do() {
        node.entity(Booking.class, "b").await(Booking.start(plan));
        await().atMost(Shop.PATIENCE)
                .until(() ->
                        node.entity(Booking.class, "b").await(Booking.status()).phase() == Phase.STUCK);
        node.entity(Refund.class, "shown").await(Refund.start(plan));

        assertThat(run("show Booking b", 0).out())
                .contains(
                        "skip: counts [charge] as completed; the workflow compensates [charge], [reserve], and then ends as undone",
                        "undo: the workflow waits for the outcome of the call of [charge]",
                        "undo --assume-no-effect: the workflow compensates [reserve], and then ends as undone");
        assertThat(run("show Refund shown", 0).out())
                .contains(
                        "skip: counts [wait] as completed; the workflow completes",
                        "undo: the workflow compensates [take], and then ends as undone")
                .doesNotContain("--assume-no-effect");
        assertThat(run("show Booking b", 0).out()).contains("stuck").doesNotContain("skip requested");
    }

    @Test
    void show_foresees_that_a_skip_completes_a_last_step_without_an_undo() {
        node.entity(Delivery.class, "d").await(Delivery.start(plan));
        await().atMost(Shop.PATIENCE)
                .until(() -> node.entity(Delivery.class, "d")
                                .await(Delivery.status())
                                .phase()
                        == Phase.STUCK);

        assertThat(run("show Delivery d", 0).out())
                .contains(
                        "skip: counts [ship/a] as completed; the workflow completes",
                        "If all succeed, it completes; otherwise it reverses");
        assertThat(run("skip Delivery d --step ship", 0).out()).contains("skip applied (done)");
    }

    @Test
    void show_does_not_evaluate_a_condition_that_needs_the_missing_result() {
        node.entity(Quote.class, "q").await(Quote.start(plan));

        assertThat(run("show Quote q", 0).out())
                .contains(
                        "If that succeeds, it compensates [charge], and then ends as undone, or completes if no later step would act");
    }

    @Test
    void an_operator_can_end_the_pause_of_a_rate_limit() {
        assertThat(CtlRun.at(node.webAddress(), "limits", "resume", "mail").out())
                .contains("was not paused");
        assertThat(CtlRun.at(node.webAddress(), "limits", "resume", "post").err())
                .contains("has the rate limit [post]; they have [mail]");
        node.entity(Mail.class, "refused").await(Mail.start(plan));
        await().atMost(Shop.PATIENCE)
                .until(() -> node.entity(Mail.class, "refused")
                        .await(Mail.status())
                        .detail()
                        .contains("pause"));
        node.entity(Mail.class, "waiting").await(Mail.start(plan));
        await().atMost(Shop.PATIENCE)
                .until(() ->
                        node.entity(Mail.class, "waiting").await(Mail.status()).phase() == Phase.WAITING);

        assertThat(CtlRun.at(node.webAddress(), "limits", "resume", "mail").out())
                .contains("grants permits again");

        await().atMost(Shop.PATIENCE)
                .until(() ->
                        node.entity(Mail.class, "waiting").await(Mail.status()).phase() == Phase.DONE);
    }

    @Test
    void an_undo_whose_compensation_is_stuck_is_reported_as_waiting() {
        node.entity(Refund.class, "r").await(Refund.start(plan));

        assertThat(run("undo Refund r", 1).out())
                .contains("NOT undone yet", "the compensation is stuck", "cannot give back");
    }

    @Test
    void a_skip_can_name_the_next_step_or_the_end() {
        node.entity(Refund.class, "to").await(Refund.start(plan));

        assertThat(run("skip Refund to --step wait --to nowhere", 1).out()).contains("is not one of the steps");
        assertThat(run("skip Refund to --step wait --to take", 1).out()).contains("cannot run a second time");
        assertThat(run("skip Refund to --step wait --only compensation", 1).out())
                .contains("left unchanged");
        assertThat(run("skip Refund to --step wait --to=", 0).out()).contains("skip applied (done)");
    }

    @Test
    void repeating_a_bulk_skip_does_not_drop_the_compensation_of_the_skipped_step() {
        node.entity(Outage.class, "o").await(Outage.start(plan));
        for (String outcome : List.of("skip applied", "would drop its compensation")) {
            await().atMost(Shop.PATIENCE)
                    .until(() -> node.entity(Outage.class, "o")
                                    .await(Outage.status())
                                    .phase()
                            == Phase.STUCK);
            assertThat(run("skip Outage --phase stuck --step charge", 0).out()).contains(outcome);
        }

        assertThat(run("skip Outage --all --step charge --only action", 0).out())
                .contains("left unchanged");
        assertThat(run("skip Outage --all --step charge --only compensation", 0).out())
                .contains("(undone)");
    }

    @Test
    void a_finished_workflow_refuses_an_undo() throws IOException {
        startStuckPayment("retried");
        PaymentShop.restore(plan);
        run("retry Payment retried", 0);
        assertThat(node.entity(Payment.class, "retried").await(Payment.end()).phase())
                .isEqualTo(Phase.DONE);

        assertThat(run("undo Payment retried", 1).out()).contains("undo refused", "cannot be undone");
    }

    @Test
    void a_dry_run_or_a_filter_that_does_not_match_leaves_a_workflow_unchanged() {
        startStuckPayment("kept");

        assertThat(run("skip Payment kept --step charge --dry-run", 0).out()).contains("would request the skip");
        assertThat(run("skip Payment --step charge --all --dry-run", 0).out()).contains("[kept]", "changed nothing");
        assertThat(run("skip Payment kept --step reserve --dry-run", 1).out()).contains("left unchanged");
        assertThat(run("skip Payment kept --step charge --phase waiting", 1).out())
                .contains("left unchanged");

        assertThat(node.entity(Payment.class, "kept").await(Payment.status()).phase())
                .isEqualTo(Phase.STUCK);
    }

    @Test
    void show_prints_branches_children_and_the_parent() {
        node.entity(Checkout.class, "c").await(Checkout.start(plan));
        await().atMost(Shop.PATIENCE)
                .untilAsserted(() -> assertThat(run("show Checkout c", 0).out())
                        .contains("waiting for:", "0 of 2 completed", "EVENT")
                        .containsPattern("prepare/pay .* Payment \\[")
                        .containsPattern("prepare/tip +stuck .*no tip jar"));
        String child = run("show Checkout c --json", 0)
                .json()
                .at("/details/branches/0/childId")
                .asText();
        await().atMost(Shop.PATIENCE)
                .untilAsserted(() -> assertThat(CtlRun.at(node.webAddress(), "workflows", "show", "Payment", child)
                                .out())
                        .containsPattern("parent: +Checkout \\[c]")
                        .containsPattern("completed: +reserve"));

        run("skip Checkout c --step prepare --branch tip", 0);

        assertThat(run("show Checkout c", 0).out())
                .contains("0 of 2 completed")
                .doesNotContainPattern("prepare/tip +stuck");
    }

    @Test
    void listings_and_bulk_changes_cover_every_page_and_recheck_each_workflow() {
        List<String> ids = IntStream.range(100, 350).mapToObj(i -> "s" + i).toList();
        ids.stream()
                .map(id -> node.entity(Sleeper.class, id)
                        .ask(Sleeper.start(new Sleeper.Nap(false)), Shop.PATIENCE)
                        .toCompletableFuture())
                .toList()
                .forEach(CompletableFuture::join);
        CtlRun head = run("Sleeper --step first --limit 70 --json", 0);
        CtlRun tail = run(
                "list Sleeper --step first --json --after "
                        + head.json().path("next").asText(),
                0);
        List<String> listed = new ArrayList<>(head.column("id"));
        listed.addAll(tail.column("id"));
        assertThat(head.column("id")).hasSize(70);
        assertThat(head.err()).contains("continue with --after");
        assertThat(listed).containsExactlyElementsOf(ids);

        // A workflow near the end of the first page moves on as soon as ctl prints its first outcome.
        StringWriter out = new StringWriter() {
            private boolean hasMoved;

            @Override
            public void flush() {
                if (!hasMoved) {
                    hasMoved = true;
                    node.entity(Sleeper.class, "s290").await(Sleeper.skip("first"));
                }
            }
        };
        int code = Ctl.run(
                Map.of("MUSTERCTL_URL", node.webAddress().toString(), "MUSTERCTL_TOKEN_FILE", Shop.TOKEN.toString()),
                InputStream.nullInputStream(),
                new Terminal(new PrintWriter(out), new PrintWriter(new StringWriter()), true),
                "workflows undo Sleeper --step first --concurrency 1".split(" ", -1));

        assertThat(out.toString()).contains("[s290]: left unchanged (waiting at second)", "249 applied, 1 unmatched");
        assertThat(code).isZero();
    }

    @Test
    void a_finished_workflow_that_cannot_be_decoded_makes_a_listing_incomplete() {
        node.entity(Sleeper.class, "fragile").await(Sleeper.start(new Sleeper.Nap(true)));
        node.entity(Sleeper.class, "fragile").await(Sleeper.skip("first"));
        node.entity(Sleeper.class, "fragile").await(Sleeper.skip("second"));
        isPlanRejected = true;
        try {
            assertThat(run("Sleeper --phase stuck", 5).err()).contains("left out Sleeper [fragile]");
        } finally {
            isPlanRejected = false;
        }
    }

    @Test
    void a_type_with_the_name_of_a_subcommand_can_be_listed() {
        node.entity(Awkward.class, "odd").await(Awkward.start(plan));

        await().atMost(Shop.PATIENCE).untilAsserted(() -> {
            assertThat(run("--stuck retry --json", 1).column("id")).containsExactly("odd");
            assertThat(run("retry --stuck --json", 1).column("id")).containsExactly("odd");
            assertThat(run("list retry --json", 0).column("id")).containsExactly("odd");
        });
    }

    @Test
    void graph_prints_mermaid() {
        assertThat(run("graph Payment", 0).out())
                .isEqualTo(WorkflowGraph.of(new Payment()).toMermaid());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            retry Payment                                  | 2 | pass an id, or select workflows
            skip Payment --step charge                     | 2 | with --phase or --all
            skip Payment a                                 | 2 | name the step
            undo Payment --all --assume-no-effect          | 2 | name the step
            undo Payment a --all                           | 2 | cannot be combined
            undo Payment a --branch tip                    | 2 | requires --assume-no-effect
            undo Payment --step=                           | 2 | must not be empty
            undo Payment --phase=                          | 2 | phase must be one of
            --phase stuck undo Payment --all               | 2 | after the subcommand
            retry Payment --all --concurrency 0            | 2 | from 1 to 16
            retry Payment --stuck                          | 2 | Unmatched argument
            Payment --phase stuk                           | 2 | phase must be one of
            Cart                                           | 2 | no workflow type [Cart]
            retry Payment --step nowhere                   | 1 | no workflow matches
            show Payment nobody                            | 1 | nothing is stored
            """)
    void a_mistake_is_explained(String arguments, int code, String message) {
        assertThat(run(arguments, code).err()).contains(message);
    }

    private void startStuckPayment(String id) {
        node.entity(Payment.class, id).await(Payment.start(plan));
        await().atMost(Shop.PATIENCE)
                .until(() ->
                        node.entity(Payment.class, id).await(Payment.status()).phase() == Phase.STUCK);
    }

    private static CtlRun run(String arguments, int code) {
        CtlRun run = CtlRun.at(node.webAddress(), ("workflows " + arguments).split(" ", -1));
        assertThat(run.code()).as(run.toString()).isEqualTo(code);
        return run;
    }
}

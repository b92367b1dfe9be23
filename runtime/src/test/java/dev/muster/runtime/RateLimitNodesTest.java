package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;

/** Covers what a simulation lacks: pools of threads, and nodes that host different types. */
@Tag("real-time")
@Tag("extended")
class RateLimitNodesTest {
    private static final RateLimit PROVIDER = RateLimit.perSecond("provider", 1);
    private static final RateLimit STORAGE = RateLimit.perSecond("storage", 10);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String NEEDS_A_POOL = "calls wait for a pool only without virtual threads; use JDK 17";

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CountDownLatch rendering = new CountDownLatch(1);

    @TempDir
    private Path data;

    record Plan(String order) {}

    @Wire("Payment")
    final class Payment extends Workflow<Payment, Plan> {
        Payment() {
            step("charge", plan -> call(key -> CompletableFuture.completedFuture(calls.add(plan.order()))))
                    .limit(PROVIDER);
        }
    }

    @Wire("Payment")
    final class FreePayment extends Workflow<FreePayment, Plan> {
        FreePayment() {
            step("charge", plan -> call(key -> CompletableFuture.completedFuture(calls.add(plan.order()))));
        }
    }

    @Wire("Refund")
    final class Refund extends Workflow<Refund, Plan> {
        Refund() {
            step("refund", plan -> call(key -> CompletableFuture.completedFuture(calls.add(plan.order()))))
                    .limit(PROVIDER);
        }
    }

    /** Is slow to encode, which has the effect of a slow store. */
    record Mailing(int size) {
        @Override
        public int size() {
            LockSupport.parkNanos(Duration.ofMillis(40).toNanos());
            return size;
        }

        List<String> addresses() {
            return IntStream.range(0, size).mapToObj(Integer::toString).toList();
        }
    }

    final class Newsletter extends Workflow<Newsletter, Mailing> {
        Newsletter() {
            forEach(
                            "send",
                            Mailing::addresses,
                            address -> address,
                            (plan, address) -> call(key -> CompletableFuture.completedFuture(calls.add(address))))
                    .limit(RateLimit.perSecond("mail", 50))
                    .concurrency(100);
        }
    }

    final class Upload extends Workflow<Upload, Plan> {
        Upload() {
            step(
                            "upload",
                            plan -> callBlocking(key -> {
                                calls.add(plan.order());
                                rendering.await();
                                return "uploaded";
                            }))
                    .limit(STORAGE);
        }
    }

    final class Download extends Workflow<Download, Plan> {
        Download() {
            step("download", plan -> callBlocking(key -> calls.add(plan.order())))
                    .limit(STORAGE);
        }
    }

    final class Invoice extends Workflow<Invoice, Plan> {
        Invoice() {
            step(
                            "render",
                            plan -> callBlocking(key -> {
                                calls.add("render");
                                rendering.await();
                                return "rendered";
                            }))
                    .when(plan -> plan.order().equals("large"));
            step("send", plan -> callBlocking(key -> calls.add("send"))).limit(PROVIDER);
        }
    }

    @Test
    void a_limited_blocking_call_does_not_wait_for_the_threads_of_other_calls() {
        try (Node node = node().settings(Map.of("muster.blocking.call-threads", 1))
                .entity(Invoice.class, Invoice::new)
                .start()) {
            node.entity(Invoice.class, "large").tell(Invoice.start(new Plan("large")));
            await().atMost(TIMEOUT).until(() -> calls.contains("render"));

            node.entity(Invoice.class, "small").tell(Invoice.start(new Plan("small")));

            await().atMost(Duration.ofSeconds(30)).until(() -> calls.contains("send"));
        } finally {
            rendering.countDown();
        }
    }

    @Test
    @Tag("slow")
    @EnabledForJreRange(max = JRE.JAVA_20, disabledReason = NEEDS_A_POOL)
    void a_limited_call_that_never_got_a_thread_can_still_be_canceled() {
        try (Node node = node().settings(Map.of("muster.blocking.call-threads", 1))
                .entity(Upload.class, Upload::new)
                .start()) {
            node.entity(Upload.class, "hung").tell(Upload.start(new Plan("hung")));
            await().atMost(TIMEOUT).until(() -> calls.contains("hung"));
            EntityRef<Upload> queued = node.entity(Upload.class, "queued");
            queued.await(Upload.start(new Plan("queued")));
            await().atMost(TIMEOUT).until(() -> queued.await(Upload.status()).phase() == Phase.WAITING);

            queued.await(Upload.undo("canceled"));

            await().atMost(Duration.ofSeconds(30))
                    .until(() -> queued.await(Upload.status()).phase() == Phase.UNDONE);
            assertThat(calls).containsExactly("hung");
        } finally {
            rendering.countDown();
        }
    }

    @Test
    @Tag("slow")
    @EnabledForJreRange(max = JRE.JAVA_20, disabledReason = NEEDS_A_POOL)
    void calls_whose_pool_is_full_do_not_take_every_turn() {
        try (Node node = node().settings(Map.of("muster.blocking.call-threads", 1))
                .entity(Upload.class, Upload::new)
                .entity(Download.class, Download::new)
                .start()) {
            IntStream.range(0, 60)
                    .forEach(n -> node.entity(Upload.class, "u" + n).await(Upload.start(new Plan("upload"))));

            node.entity(Download.class, "d").tell(Download.start(new Plan("download")));

            await().atMost(Duration.ofSeconds(50)).until(() -> calls.contains("download"));
            assertThat(calls).containsExactly("upload", "download");
        } finally {
            rendering.countDown();
        }
    }

    @Test
    @Tag("slow")
    @EnabledForJreRange(max = JRE.JAVA_20, disabledReason = NEEDS_A_POOL)
    void a_call_that_was_waiting_for_a_thread_during_a_stop_can_still_be_canceled() {
        try (Node node = node().settings(Map.of("muster.blocking.call-threads", 1))
                .entity(Upload.class, Upload::new)
                .start()) {
            node.entity(Upload.class, "hung").tell(Upload.start(new Plan("hung")));
            await().atMost(TIMEOUT).until(() -> calls.contains("hung"));
            EntityRef<Upload> queued = node.entity(Upload.class, "queued");
            queued.await(Upload.start(new Plan("queued")));
            await().atMost(TIMEOUT).until(() -> queued.await(Upload.status()).phase() == Phase.WAITING);
            await().atMost(TIMEOUT).until(() -> queued.await(Upload.status()).phase() == Phase.RUNNING);
        } finally {
            rendering.countDown();
        }

        try (Node node = node().entity(Upload.class, Upload::new).start()) {
            EntityRef<Upload> queued = node.entity(Upload.class, "queued");
            queued.await(Upload.undo("canceled"));

            assertThat(queued.ask(Upload.end(), TIMEOUT)
                            .toCompletableFuture()
                            .join()
                            .phase())
                    .isEqualTo(Phase.UNDONE);
            assertThat(calls).doesNotContain("queued");
        }
    }

    @Test
    void workflows_are_woken_in_turn_although_the_node_of_the_limit_lacks_one_of_their_types() {
        try (Node payments = node().entity(Payment.class, Payment::new).start();
                Node refunds = node().seeds(payments.self().node().address())
                        .entity(Refund.class, Refund::new)
                        .start()) {
            List<String> orders =
                    IntStream.range(0, 12).mapToObj(Integer::toString).toList();

            for (int index = 0; index < orders.size(); index++) {
                Plan plan = new Plan(orders.get(index));
                (index % 2 == 0
                                ? payments.entity(Payment.class, plan.order()).ask(Payment.start(plan), TIMEOUT)
                                : refunds.entity(Refund.class, plan.order()).ask(Refund.start(plan), TIMEOUT))
                        .toCompletableFuture()
                        .join();
            }

            await().atMost(TIMEOUT).until(() -> calls.containsAll(orders));
            assertThat(calls).endsWith("6", "7", "8", "9", "10", "11");
        }
    }

    @Test
    @Tag("slow")
    void permits_do_not_expire_behind_the_writes_of_other_branches() {
        try (Node node = node().entity(Newsletter.class, Newsletter::new).start()) {
            node.entity(Newsletter.class, "weekly").tell(Newsletter.start(new Mailing(1000)));

            await().atMost(TIMEOUT.multipliedBy(3)).until(() -> calls.size() >= 350);
        }
    }

    @Test
    void a_release_can_remove_the_last_limit_while_that_is_in_use() {
        try (Node node = node().entity(Payment.class, Payment::new).start()) {
            node.entity(Payment.class, "limited").await(Payment.start(new Plan("limited")));
            await().atMost(TIMEOUT).until(() -> calls.contains("limited"));
        }

        try (Node node = node().entity(FreePayment.class, FreePayment::new).start()) {
            node.entity(FreePayment.class, "free").await(FreePayment.start(new Plan("free")));
            await().atMost(TIMEOUT).until(() -> calls.contains("free"));
        }
    }

    private Node.Builder node() {
        return Node.named("shop").host("127.0.0.1").port(0).data(data).shards(2);
    }
}

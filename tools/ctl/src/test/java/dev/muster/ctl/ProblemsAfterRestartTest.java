package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.ctl.PaymentShop.Payment;
import dev.muster.ctl.PaymentShop.Plan;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.workflows.runner.StuckWorkflows;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A problem that the members' memory has lost is found again, and is never reported as absent in between. */
@Tag("extended")
class ProblemsAfterRestartTest {
    @TempDir
    Path data;

    /** Has a reminder that has been failing for an hour. */
    public static final class Alarm extends DurableEntity<Alarm, Boolean> {
        public record Arm() implements Request<Alarm, Void> {}

        public record Ring() implements Request<Alarm, Void> {}

        Alarm() {
            super(false);
            on(
                    Arm.class,
                    arm -> save(true)
                            .remindAt("ring", Instant.now().minus(Duration.ofHours(1)), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                throw new IllegalStateException("the bell is broken");
            });
        }
    }

    @BeforeAll
    static void token() {
        Shop.writeToken();
    }

    @Test
    void a_stuck_workflow_and_an_overdue_reminder_are_listed_or_unchecked_after_a_restart() {
        try (Node before = start()) {
            before.entity(Payment.class, "p").await(Payment.start(PaymentShop.failingService(data)));
            before.entity(Alarm.class, "a").await(new Alarm.Arm());
            awaitListed(before, "charge", "workflows", "--stuck");
            awaitListed(before, "broken", "messages");
        }

        try (Node node = start()) {
            await().atMost(Shop.PATIENCE).pollDelay(Duration.ZERO).until(() -> {
                CtlRun stuck = run(node, "workflows", "--stuck");
                CtlRun overdue = run(node, "messages");
                assertThat(List.of(stuck, overdue, run(node, "status", "--strict")))
                        .noneMatch(run -> run.code() == 0);
                return stuck.out().contains("charge") && overdue.out().contains("broken");
            });
        }
    }

    @Test
    @Tag("slow")
    void workflows_beyond_the_limit_of_the_list_appear_when_the_others_are_repaired() throws IOException {
        Plan plan = PaymentShop.failingService(data);
        try (Node node = start()) {
            awaitListed(node, "is healthy", "status", "--strict");
            IntStream.rangeClosed(0, StuckWorkflows.MAX_ENTRIES)
                    .forEach(i -> node.entity(Payment.class, "p" + i).await(Payment.start(plan)));
            await().atMost(Shop.PATIENCE)
                    .until(() -> run(node, "workflows", "Payment", "--phase", "running")
                            .out()
                            .lines()
                            .noneMatch(line -> line.contains("charge")));
            awaitListed(node, "1000 workflows are stuck", "status");

            PaymentShop.restore(plan);
            node.stuck(Payment.class)
                    .keySet()
                    .forEach(id -> node.entity(Payment.class, id).await(Payment.retry()));

            awaitListed(node, "1 workflow is stuck", "status");
        }
    }

    private Node start() {
        return PaymentShop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE))
                .entity(Alarm.class, Alarm::new)
                .start();
    }

    private static void awaitListed(Node node, String text, String... command) {
        await().atMost(Shop.PATIENCE)
                .untilAsserted(() -> assertThat(run(node, command).out()).contains(text));
    }

    private static CtlRun run(Node node, String... command) {
        return CtlRun.at(node.webAddress().toString(), command);
    }
}

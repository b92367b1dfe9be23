package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Views of more workflows in large fan-outs than a table's position can list. */
@Tag("extended")
class BusyViewsTest {
    private static final int MAILINGS = 220;

    private final AtomicInteger loads = new AtomicInteger();
    private final View<Integer> sent = View.ofWorkflow("sent", Mailing.class, Integer.class, (id, plan, status) -> {
        loads.incrementAndGet();
        return Optional.of(plan.sent());
    });

    record Plan(int sent) {}

    static final class Mailing extends Workflow<Mailing, Plan> {
        Mailing() {
            List<String> recipients =
                    IntStream.range(0, 16).mapToObj(Integer::toString).toList();
            forEach("send", plan -> recipients, to -> to, (plan, to) -> pause(Duration.ofMinutes(10)))
                    .concurrency(1)
                    .keep((plan, to, none) -> new Plan(plan.sent() + 1));
        }
    }

    @Test
    void waiting_fan_outs_are_not_failures_and_a_new_worker_finds_them_all() {
        try (ApplicationKit app = ApplicationKit.of(
                Node.named("mail").entity(Mailing.class, Mailing::new).view(sent), 1)) {
            IntStream.range(0, MAILINGS)
                    .forEach(id -> app.entity(Mailing.class, "m" + id).tell(Mailing.start(new Plan(0))));
            app.advance(Duration.ofMinutes(3));
            loads.set(0);
            app.advance(Duration.ofMinutes(5));
            int idleLoads = loads.get();

            app.restart();
            app.advance(Duration.ofMinutes(4));

            ViewPage<Integer> page = app.await(app.view(sent).page(1000));
            assertThat(page.failedEntities()).isZero();
            assertThat(page.values()).hasSize(MAILINGS).containsOnly(1);
            assertThat(idleLoads).isLessThanOrEqualTo(6 * MAILINGS);
        }
    }
}

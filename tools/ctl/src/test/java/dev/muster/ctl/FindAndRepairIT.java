package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.PaymentShop.Payment;
import dev.muster.ctl.PaymentShop.Plan;
import dev.muster.ctl.Shop.Cart;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the manual's "find and repair" walk-through on three processes. After the setup, it uses only ctl. */
class FindAndRepairIT {
    private static final List<String> IDS =
            IntStream.range(0, 100).mapToObj(i -> "p" + i).toList();

    private String url;

    @BeforeAll
    static void token() {
        Shop.writeToken();
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 3, setup = PaymentShop.class)
    void stuck_workflows_and_a_poison_event_are_found_and_repaired_after_passivation_and_a_restart(
            Cluster cluster, @TempDir Path folder) throws IOException {
        cluster.awaitAllUp();
        ClusterNode first = cluster.node("n1");
        ClusterNode third = cluster.node("n3");
        url = first.call(node -> node.webAddress().toString());
        String service = PaymentShop.failingService(folder).service();
        first.run(node -> {
            IDS.forEach(id -> node.entity(Payment.class, id).await(Payment.start(new Plan(service))));
            node.entity(Cart.class, "ann").await(new Cart.Add("poison"));
        });

        eventually(
                "workflows Payment --phase stuck --json",
                0,
                run -> assertThat(run.column("id")).hasSize(100));
        eventually(
                "status",
                0,
                run -> assertThat(run.out())
                        .contains(
                                "test is healthy but NEEDS ATTENTION: 3 of 3 members are ready",
                                "100 workflows are stuck; run: muster ctl workflows --stuck",
                                "1 consumer share is stalled; run: muster ctl consumers"));
        assertThat(once("status --strict", 1).out()).contains("NEEDS ATTENTION");
        eventually(
                "workflows --stuck --json",
                1,
                run -> assertThat(run.column("member")).hasSize(100).contains(third.address()));

        third.kill();
        eventually("members --json", 0, run -> assertThat(run.column("address")).hasSize(2));
        eventually("workflows --stuck --json", 1, run -> {
            assertThat(run.json().path("missing")).isEmpty();
            assertThat(run.column("id")).containsExactlyInAnyOrderElementsOf(IDS);
        });
        third.restart();
        cluster.awaitAllUp();
        url = third.call(node -> node.webAddress().toString());
        eventually("shards --json", 0, run -> assertThat(activePayments(run)).isZero());
        assertThat(once("workflows Payment --phase stuck --step charge --json", 0)
                        .column("id"))
                .containsExactlyInAnyOrderElementsOf(IDS);
        assertThat(once("workflows retry Payment --phase stuck --dry-run", 0).out())
                .contains("100 selected");
        assertThat(activePayments(once("shards --json", 0))).isZero();

        eventually("workflows show Payment p0", 0, run -> assertThat(run.out()).contains("payments are down"));
        assertThat(once("workflows undo Payment p0", 1).out()).contains("NOT undone yet");
        once("workflows undo Payment p0 --step charge --assume-no-effect", 0);
        once("workflows skip Payment p1 --step charge", 0);
        PaymentShop.restore(new Plan(service));
        assertThat(once("workflows retry Payment --phase stuck", 0).out()).contains("retry: 98 applied");
        eventually("consumers", 1, run -> assertThat(run.out()).containsPattern("mails .* ann +1 +Added"));
        eventually("consumers skip mails ann 1", 0, run -> assertThat(run.out()).contains("skipped"));

        eventually(
                "workflows Payment --phase done --json",
                0,
                run -> assertThat(run.column("id")).hasSize(99));
        eventually(
                "workflows Payment --phase undone --json",
                0,
                run -> assertThat(run.column("id")).containsExactly("p0"));
        assertThat(once("entity Cart p0", 0).out()).contains("\"last\" : \"released\"");
        assertThat(Path.of(service).toFile().list()).containsExactlyInAnyOrderElementsOf(IDS.subList(2, 100));
        eventually("status --strict", 0, run -> assertThat(run.out()).contains("test is healthy: 3 of 3"));
    }

    private static int activePayments(CtlRun shards) {
        return shards.json()
                .path("rows")
                .valueStream()
                .filter(row -> row.path("type").asText().equals("Payment"))
                .map(row -> row.path("entities"))
                .mapToInt(JsonNode::asInt)
                .sum();
    }

    private CtlRun once(String command, int code) {
        CtlRun run = CtlRun.at(url, command.split(" ", -1));
        assertThat(run.code()).as(run.toString()).isEqualTo(code);
        return run;
    }

    private void eventually(String command, int code, Consumer<CtlRun> check) {
        await(command)
                .atMost(Shop.PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> check.accept(once(command, code)));
    }
}

package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ProblemReportsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger queries = new AtomicInteger();

    @Test
    void a_report_lists_the_oldest_problems_counts_all_and_names_missing_members() {
        ObjectNode response = new ObjectMapper().createObjectNode().put("omitted", 5);
        response.putArray("missing").addObject().put("member", "b:2").put("reason", "did not answer");
        for (int second = 30; second > 0; second--) {
            response.withArray("rows")
                    .addObject()
                    .put("type", "Order")
                    .put("id", "id-" + second)
                    .put("since", Instant.ofEpochSecond(second).toString());
        }

        ProblemReport report = ProblemReport.ofStuckWorkflows(response, Set.of("Order"));

        assertThat(report.total()).isEqualTo(35);
        assertThat(report.problems()).hasSize(ProblemReport.MAX_PROBLEMS);
        assertThat(report.problems().get(0).since()).isEqualTo(1000);
        assertThat(report.missing()).containsExactly("b:2");
    }

    @Test
    void a_workflow_that_two_members_report_is_counted_once() {
        ObjectNode response = new ObjectMapper().createObjectNode();
        for (String member : List.of("a:1", "b:2")) {
            response.withArray("rows")
                    .addObject()
                    .put("member", member)
                    .put("type", "Order")
                    .put("id", "17")
                    .put("since", Instant.EPOCH.toString());
        }

        assertThat(ProblemReport.ofStuckWorkflows(response, Set.of()).total()).isEqualTo(1);
    }

    @Test
    void clients_share_one_query_until_its_result_expires() {
        SharedReport shared = new SharedReport(() -> reportOf(queries.incrementAndGet()), List::of, nanos::get);
        assertThat(shared.current().full()).contains("\"ageMillis\":0,");

        nanos.set(SharedReport.MAX_AGE_NANOS - 1);
        assertThat(shared.current().full()).contains("\"ageMillis\":4999,", "\"total\":1");

        nanos.set(SharedReport.MAX_AGE_NANOS);
        assertThat(shared.current().full()).contains("\"total\":2");
    }

    @Test
    @Timeout(60)
    void other_clients_get_the_previous_result_during_a_slow_query() {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Integer> slowTotal = new CompletableFuture<>();
        SharedReport shared = new SharedReport(
                () -> {
                    if (queries.incrementAndGet() == 1) {
                        return reportOf(1);
                    }
                    started.complete(true);
                    return reportOf(slowTotal.join());
                },
                List::of,
                nanos::get);
        assertThat(shared.current().full()).contains("\"ageMillis\":0,");
        nanos.set(SharedReport.MAX_AGE_NANOS);

        var refresh = CompletableFuture.supplyAsync(shared::current);
        started.join();

        assertThat(shared.current().full()).contains("\"ageMillis\":5000,", "\"total\":1");
        slowTotal.complete(7);
        assertThat(refresh.join().full()).contains("\"total\":7");
    }

    @Test
    void a_change_of_the_members_discards_the_result() {
        List<String> members = new ArrayList<>(List.of("a"));
        SharedReport shared =
                new SharedReport(() -> reportOf(queries.incrementAndGet()), () -> List.copyOf(members), nanos::get);
        assertThat(shared.current().full()).contains("\"total\":1");

        members.add("b");

        assertThat(shared.current().full()).contains("\"total\":2");
    }

    @Test
    @Timeout(60)
    void a_client_waits_for_the_running_query_instead_of_getting_an_old_result() throws Exception {
        CompletableFuture<Integer> slowTotal = new CompletableFuture<>();
        SharedReport shared = new SharedReport(
                () -> reportOf(queries.incrementAndGet() == 1 ? 0 : slowTotal.join()), List::of, nanos::get);
        assertThat(shared.current().full()).contains("\"total\":0");
        nanos.set(SharedReport.MAX_AGE_DURING_QUERY_NANOS);
        new Thread(shared::current).start();
        await().until(() -> queries.get() == 2);

        FutureTask<String> second = new FutureTask<>(() -> shared.current().full());
        Thread client = new Thread(second);
        client.start();
        await().until(() -> second.isDone() || client.getState() == Thread.State.WAITING);
        slowTotal.complete(7);

        assertThat(second.get()).contains("\"total\":7");
    }

    private static ProblemReport reportOf(int total) {
        return new ProblemReport(total, List.of(), List.of(), List.of());
    }
}

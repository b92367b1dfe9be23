package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.EntityContent.Ledger;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** What 1e402c5a added: a workflow graph whose fan-out has a patch log, and the fingerprint of a keyed HTTP request. */
final class GraphContent implements StoreContent {
    static final List<Integer> ITEMS = IntStream.rangeClosed(1, 20).boxed().toList();

    /** The items run one at a time, and the writer's gate holds this one. */
    static final int GATED_ITEM = 13;

    final List<Integer> calledItems = new CopyOnWriteArrayList<>();

    private final boolean isGateOpen;

    GraphContent(boolean isGateOpen) {
        this.isGateOpen = isGateOpen;
    }

    static final class Payroll extends Workflow<Payroll, Payroll.Plan> {
        record Plan(List<Integer> items, int paid) {}

        Payroll(boolean isGateOpen, List<Integer> calledItems) {
            this.<Integer, Void>forEach(
                            "pay",
                            Plan::items,
                            String::valueOf,
                            (plan, item) -> call(key -> {
                                calledItems.add(item);
                                return WorkContent.pass(isGateOpen || item != GATED_ITEM);
                            }))
                    .concurrency(1)
                    .keep((plan, item, none) -> new Plan(plan.items(), plan.paid() + item));
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Payroll.class, () -> new Payroll(isGateOpen, calledItems))
                .api(0, api -> api.expose(Ledger.class, Ledger.Add.class));
    }

    @Override
    public void write(Node node) throws IOException, InterruptedException {
        ask(node, Payroll.class, "may", Payroll.start(new Payroll.Plan(ITEMS, 0)));
        await().atMost(PATIENCE).until(() -> calledItems.contains(GATED_ITEM));

        assertThat(addWithKey(node, 7).body()).isEqualTo("7");
    }

    /** Calls the HTTP API, always with the same idempotency key. */
    static HttpResponse<String> addWithKey(Node node, long amount) throws IOException, InterruptedException {
        URI uri = node.apiAddress().resolve("/entities/Ledger/outside/Add");
        HttpRequest request = HttpRequest.newBuilder(uri)
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .header("Idempotency-Key", "order-17")
                .POST(HttpRequest.BodyPublishers.ofString("{\"amount\": " + amount + "}"))
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }
}

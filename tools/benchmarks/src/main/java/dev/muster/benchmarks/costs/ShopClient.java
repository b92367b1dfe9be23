package dev.muster.benchmarks.costs;

import dev.muster.benchmarks.costs.Shop.Cart;
import dev.muster.benchmarks.costs.Shop.Checkout;
import dev.muster.benchmarks.costs.Shop.Echo;
import dev.muster.benchmarks.costs.Shop.Line;
import dev.muster.benchmarks.costs.Shop.Order;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Hosts the {@link Shop} and starts its operations. Not thread safe. */
final class ShopClient {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
    private static final List<Line> FIVE_LINES = Shop.lines(5);
    private static final List<String> IDS = ids("id-", 200);
    private static final List<String> KEYED_IDS = ids("keyed-", 200);
    private static final List<String> LARGE_CART_IDS = ids("large-", 64);

    private final String address;
    private final Node host;
    private @Nullable Node caller;
    private int sequence;

    /** Starts the host from a builder that has its store. */
    ShopClient(Node.Builder builder) {
        int port = HostMachine.freePorts(1).get(0);
        address = "127.0.0.1:" + port;
        host = builder.port(port)
                .seeds(address)
                .entity(Echo.class, Echo::new, PATIENT)
                .entity(Order.class, Order::new, PATIENT)
                .entity(Cart.class, Cart::new, PATIENT)
                .entity(Checkout.class, Checkout::new, PATIENT)
                .start();
    }

    CompletionStage<?> start(Workload workload) {
        sequence++;
        return switch (workload) {
            case ASK -> host.entity(Echo.class, next(IDS)).ask(new Echo.Ping());
            case REMOTE_ASK -> getOrStartCaller().entity(Echo.class, next(IDS)).ask(new Echo.Ping());
            case EVENT -> host.entity(Order.class, next(IDS)).ask(new Order.Place(FIVE_LINES));
            case STATE_20 -> host.entity(Cart.class, next(IDS)).ask(new Cart.Touch(20));
            case STATE_1000 -> host.entity(Cart.class, next(LARGE_CART_IDS)).ask(new Cart.Touch(1000));
            case KEYED ->
                host.entity(Order.class, next(KEYED_IDS))
                        .once("key-" + sequence)
                        .ask(new Order.Place(FIVE_LINES));
            case REMINDER -> host.entity(Order.class, "new-" + sequence).ask(new Order.Reserve(FIVE_LINES));
            case WORKFLOW -> runToEnd(host.entity(Checkout.class, "new-" + sequence));
        };
    }

    /** Stops the second node, whose idle work would otherwise count for the next workload. */
    void stopCaller() {
        if (caller != null) {
            caller.close();
            caller = null;
        }
    }

    private static CompletionStage<?> runToEnd(EntityRef<Checkout> checkout) {
        CompletionStage<?> started =
                checkout.ask(Workflow.<Checkout, Checkout.Plan>start(new Checkout.Plan(FIVE_LINES, 0)));
        return started.thenCombine(checkout.ask(Workflow.<Checkout, Checkout.Plan>end()), (first, last) -> last);
    }

    private Node getOrStartCaller() {
        if (caller == null) {
            caller = Node.named(CostNode.CLUSTER_NAME)
                    .seeds(address)
                    .calls(Echo.class, Echo::new, PATIENT)
                    .start();
        }
        return caller;
    }

    private String next(List<String> ids) {
        return ids.get(sequence % ids.size());
    }

    private static List<String> ids(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(index -> prefix + index).toList();
    }
}

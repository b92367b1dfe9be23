package dev.muster.ctl;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** An application with every kind of entity. */
final class Shop implements NodeSetup {
    static final Duration PATIENCE = Duration.ofMinutes(2);
    static final Path TOKEN = Path.of("target", "token").toAbsolutePath();

    /** The number of cart activations in this process. */
    static final AtomicInteger ACTIVATIONS = new AtomicInteger();

    /** Items whose events make {@code apply} throw, to simulate a faulty release. */
    static final Set<String> SPOILED = ConcurrentHashMap.newKeySet();

    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    public static final class Cart extends EventSourcedEntity<Cart, Cart.Content, Cart.Added> {
        public record Add(String item) implements Request<Cart, Integer> {}

        public record Close() implements Request<Cart, Void> {}

        public record Added(String item) {}

        public record Content(int items, String last) {}

        public Cart() {
            super(new Content(0, ""));
            on(Add.class, add -> persist(new Added(add.item())).thenReply(Content::items));
            on(Close.class, close -> forget().thenDone());
        }

        @Override
        protected void onActivate() {
            ACTIVATIONS.incrementAndGet();
        }

        @Override
        protected Content apply(Content before, Added added) {
            if (SPOILED.contains(added.item())) {
                throw new IllegalStateException(added.item() + " is spoiled");
            }
            return new Content(before.items() + 1, added.item());
        }
    }

    public static final class Price extends DurableEntity<Price, BigDecimal> {
        public record Put(BigDecimal euros) implements Request<Price, Void> {}

        public record Drop() implements Request<Price, Void> {}

        public Price() {
            super(BigDecimal.ZERO);
            on(Put.class, put -> save(put.euros()).thenDone());
            on(Drop.class, drop -> forget().thenDone());
        }
    }

    public static final class Bell extends Entity<Bell> {
        public record Ring() implements Request<Bell, Void> {}

        public Bell() {
            on(Ring.class, ring -> done());
        }
    }

    public static final class Order extends Workflow<Order, Order.Plan> {
        public record Plan(String customer) {}

        public Order() {
            step("ship", plan -> {
                throw new IllegalStateException("no address for " + plan.customer());
            });
        }
    }

    @Override
    public void prepare(String name, Node.Builder node) {
        // Node n2 has no web server: a member must answer queries without one.
        serve(node).web(name.equals("n2") ? -1 : 0);
    }

    /** Runs a standalone node whose data directory is the first argument. */
    public static void main(String[] arguments) {
        Node node =
                serve(Node.named("shop").port(0).data(Path.of(arguments[0]))).startOrExit();
        System.out.println("pages " + node.webAddress());
        while (true) {
            LockSupport.park();
        }
    }

    static Node.Builder serve(Node.Builder node) {
        return node.web(0)
                .shards(16)
                .coordination()
                .settings(Map.of("muster.web-token-file", TOKEN.toString()))
                .entity(Cart.class, Cart::new, PATIENT.withSnapshotEvery(10).withKeptEvents(3))
                .entity(Price.class, Price::new, PATIENT)
                .entity(Bell.class, Bell::new, PATIENT)
                .entity(Order.class, Order::new, PATIENT);
    }

    static void writeToken() {
        try {
            // Tests in other JVMs read the file at the same time.
            Path next = Files.createTempFile(TOKEN.getParent(), "token", "");
            Files.writeString(next, "0123456789abcdef0123456789abcdef\n");
            Files.move(next, TOKEN, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}

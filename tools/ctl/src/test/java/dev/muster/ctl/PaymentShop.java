package dev.muster.ctl;

import dev.muster.ctl.Shop.Cart;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Workflow;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The {@link Shop} with a payment service that can be down, and a consumer that fails on the item "poison". */
final class PaymentShop implements NodeSetup {
    private static final EntitySettings SHORT_LIVED =
            EntitySettings.defaults().withAskTimeout(Shop.PATIENCE).withPassivateAfter(Duration.ofSeconds(1));

    /**
     * The input of a payment.
     *
     * @param service the directory that stands for the payment service in all processes
     */
    public record Plan(String service) {}

    /** After one failed charge it is stuck, and does not try again by itself during a test. */
    public static final class Payment extends Workflow<Payment, Plan> {
        public Payment() {
            step("reserve", plan -> ask(Cart.class, id(), new Cart.Add("reserved")))
                    .undo(plan -> ask(Cart.class, id(), new Cart.Add("released")));
            step("charge", plan -> callBlocking(key -> charge(plan, id()))).retry(1, Duration.ofHours(1));
        }
    }

    public static final class Checkout extends Workflow<Checkout, Plan> {
        public Checkout() {
            parallel("prepare", branch("pay", plan -> child(Payment.class, plan)), branch("tip", plan -> {
                throw new IllegalStateException("no tip jar");
            }));
        }
    }

    /** Starts a service that is down until {@link #restore} is called. */
    static Plan failingService(Path directory) {
        return new Plan(directory.resolve("charges").toString());
    }

    static void restore(Plan plan) throws IOException {
        Files.createDirectory(Path.of(plan.service()));
    }

    /** Records a charge as a file that has the workflow's id as its name. */
    private static String charge(Plan plan, String id) throws IOException {
        Path charges = Path.of(plan.service());
        if (!Files.isDirectory(charges)) {
            throw new ConnectException("payments are down");
        }
        Files.writeString(charges.resolve(id), "");
        return id;
    }

    @Override
    public void prepare(String name, Node.Builder node) {
        serve(node);
    }

    static Node.Builder serve(Node.Builder node) {
        return Shop.serve(node)
                .entity(Payment.class, Payment::new, SHORT_LIVED)
                .entity(Checkout.class, Checkout::new, SHORT_LIVED)
                .consumer(
                        "mails",
                        Cart.class,
                        event -> event.event().item().equals("poison")
                                ? CompletableFuture.failedFuture(new IllegalStateException("no such item"))
                                : CompletableFuture.completedFuture(null));
    }
}

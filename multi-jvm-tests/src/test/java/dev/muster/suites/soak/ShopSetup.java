package dev.muster.suites.soak;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.EntitySettings;
import dev.muster.testkit.NodeSetup;
import java.time.Duration;
import java.util.Map;

/**
 * Hosts the shop. Everything that Muster keeps for a while expires early, so that the cluster reaches its steady state
 * during the warm-up.
 */
final class ShopSetup implements NodeSetup {
    /** How long a client may repeat a request. Stored replies and finished workflows are kept for this long. */
    static final Duration RETRY_WINDOW = Duration.ofMinutes(2);

    /** Few, so that each shard's wake-up schedule gets enough writes to be compacted during the run. */
    private static final int SHARDS = 8;

    @Override
    public void prepare(String name, Node.Builder node) {
        EntitySettings shortLived = EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(20));
        node.profile(Profile.LAN)
                .settings(Map.of("muster.once.remember", RETRY_WINDOW))
                .shards(SHARDS)
                .topics()
                .entity(Order.class, Order::new, shortLived.withSnapshotEvery(4))
                .entity(Checkout.class, Checkout::new, shortLived)
                .entity(
                        Customer.class,
                        Customer::new,
                        EntitySettings.defaults().withSnapshotEvery(20).withKeptEvents(20))
                .entity(Stock.class, Stock::new)
                .consumer("bills", Order.class, (event, to) -> {
                    // A gap is an erased order, and an order is erased only after it has been billed.
                    if (!event.isGap() && event.event().step() == Order.Step.SHIPPED) {
                        to.send(Customer.class, event.event().customer(), new Customer.Bill(event.entityId()));
                    }
                });
    }
}

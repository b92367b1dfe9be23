package dev.muster.runtime.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.SetHandle;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.runtime.Node;
import java.time.Duration;

/** Durable keys that expire by their prefix or by a time of their own, and one that is exempt. Added by d7d4f6ee. */
final class ExpiryContent implements StoreContent {
    /** Exceeds the patience of a test, so a key expires in time only if its stored stamp counts. */
    private static final Duration TIME_TO_LIVE = PATIENCE.multipliedBy(3);

    private static final String CART = "kept/carts/ann";
    private static final String OFFER = "kept/offer";

    private final StoreDatabase database;

    ExpiryContent(StoreDatabase database) {
        this.database = database;
    }

    @Override
    public void register(Node.Builder builder) {
        builder.durableKeys("kept/")
                .expiringKeys("kept/carts/", TIME_TO_LIVE)
                .expiringKeys("kept/brief/", Duration.ofSeconds(1));
    }

    @Override
    public void write(Node node) {
        cart(node).add("book");
        offer(node).increment();
        offer(node).expireAfter(TIME_TO_LIVE);
        briefCounter(node, "exempt").add(3);
        briefCounter(node, "exempt").neverExpire();
        node.flush(Level.STORED, PATIENCE).toCompletableFuture().join();

        await().atMost(PATIENCE).until(() -> isStampStored(CART) && isStampStored(OFFER));
        assertThat(cart(node).values()).containsExactly("book");
        assertThat(offer(node).value()).isEqualTo(1);
    }

    /** Expires by its prefix. */
    static SetHandle<String> cart(Node node) {
        return node.sets().get(CART, Element.strings());
    }

    /** Has a time to live of its own. */
    static CounterHandle offer(Node node) {
        return node.counters().get(OFFER);
    }

    /** Returns a counter whose prefix expires after a second. */
    static CounterHandle briefCounter(Node node, String name) {
        return node.counters().get("kept/brief/" + name);
    }

    /** Looks for the stamp's name, followed by its type, in the log of durable keys. */
    private boolean isStampStored(String name) {
        Key stamp = HiddenKeys.expiryStamp(name);
        String stored = stamp.name() + (char) stamp.type().number();
        return database.events().stream().anyMatch(event -> event.payload().contains(stored));
    }
}

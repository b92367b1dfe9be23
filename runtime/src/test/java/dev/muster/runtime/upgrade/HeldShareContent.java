package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A held share with an unread event. Added by 439c92586. An earlier node runs and pauses the consumer, and the writer
 * lacks it. The pause keeps the share from catching up before a test has seen that it is held.
 */
final class HeldShareContent implements StoreContent {
    static final String CONSUMER = "archive";

    /** The key and the value {@code true} in CBOR. */
    private static final String HELD = "isHeld\u00f5";

    final List<String> archived = new CopyOnWriteArrayList<>();
    private final boolean hasConsumer;
    private final StoreDatabase database;

    HeldShareContent(boolean hasConsumer, StoreDatabase database) {
        this.hasConsumer = hasConsumer;
        this.database = database;
    }

    static final class Mailbox extends EventSourcedEntity<Mailbox, Integer, Mailbox.Letter> {
        record Letter(String text) {}

        record Post(String text) implements Request<Mailbox, Void> {}

        record Erase() implements Request<Mailbox, Void> {}

        Mailbox() {
            super(0);
            on(Post.class, post -> persist(new Letter(post.text())).thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer letters, Letter letter) {
            return letters + 1;
        }
    }

    @Override
    public void prepare() {
        Node.Builder builder = StoreWriter.builderOn(database).entity(Mailbox.class, Mailbox::new);
        registerConsumer(builder);
        try (Node node = builder.start()) {
            ask(node, Mailbox.class, "main", new Mailbox.Post("read"));
            await().atMost(PATIENCE).until(() -> archived.contains("read"));
            node.consumer(CONSUMER).pause().toCompletableFuture().join();
            ask(node, Mailbox.class, "main", new Mailbox.Post("unread"));
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Mailbox.class, Mailbox::new);
        if (hasConsumer) {
            registerConsumer(builder);
        }
    }

    @Override
    public void write(Node node) {
        await().atMost(PATIENCE).until(() -> countHeldShares(database.states()) > 0);
    }

    static long countHeldShares(List<StoreDatabase.Entry> states) {
        return states.stream()
                .filter(state -> state.persistenceId().contains(CONSUMER))
                .filter(state -> state.payload().contains(HELD))
                .count();
    }

    private void registerConsumer(Node.Builder builder) {
        builder.consumer(CONSUMER, Mailbox.class, event -> {
            archived.add(event.event().text());
            return completedFuture(null);
        });
    }
}

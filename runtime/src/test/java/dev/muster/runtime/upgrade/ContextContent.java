package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The request contexts of events, outbox messages, reminders, workflows and signals. Added by 846288a6. Messages and
 * reminders are stored in three places: a journal, a snapshot and a durable state.
 */
@SuppressWarnings("SameNameButDifferent") // Each entity type has its own requests.
final class ContextContent implements StoreContent {
    private static final Duration DELAY = Duration.ofSeconds(1);
    private static final int SNAPSHOT_EVERY = 50;

    /** The context in which each piece of work has run, by the name of the work. */
    private final Map<String, RequestContext> observed = new ConcurrentHashMap<>();

    private final boolean isGateOpen;

    ContextContent(boolean isGateOpen) {
        this.isGateOpen = isGateOpen;
    }

    static final class Desk extends EventSourcedEntity<Desk, Integer, Desk.Filed> {
        record Filed() {}

        record File() implements Request<Desk, Void> {}

        record Begin() implements Request<Desk, Void> {}

        record Finish(String work) implements Request<Desk, Void> {}

        Desk(ContextContent content) {
            super(0);
            storeContextWithEvents("user");
            on(File.class, file -> persist(new Filed()).thenDone());
            on(
                    Begin.class,
                    begin -> persist(new Filed())
                            .thenSend(entity(Desk.class, "receiver of " + id()), new Finish("message in " + id()))
                            .remind("finish", DELAY, new Finish("reminder in " + id()))
                            .thenDone());
            on(Finish.class, finish -> {
                content.observe(finish.work());
                return persist().thenDone();
            });
        }

        @Override
        protected Integer apply(Integer count, Filed event) {
            return count + 1;
        }
    }

    static final class Tray extends DurableEntity<Tray, Integer> {
        record Begin() implements Request<Tray, Void> {}

        record Finish(String work) implements Request<Tray, Void> {}

        Tray(ContextContent content) {
            super(0);
            on(
                    Begin.class,
                    begin -> save(1).thenSend(
                                    entity(Tray.class, "receiver of " + id()), new Finish("message in " + id()))
                            .remind("finish", DELAY, new Finish("reminder in " + id()))
                            .thenDone());
            on(Finish.class, finish -> {
                content.observe(finish.work());
                return save(2).thenDone();
            });
        }
    }

    static final class Claim extends Workflow<Claim, String> {
        record Approve() implements Request<Claim, Void> {}

        Claim(ContextContent content) {
            this.<Void>step("assess", plan -> call(key -> WorkContent.pass(content.isGateOpen)));
            waitFor("approval", Approve.class).keep((plan, approve) -> {
                content.observed.put("signal", RequestContext.current());
                return plan;
            });
            step("pay", plan -> ask(Desk.class, plan, new Desk.Finish("step")));
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(
                        Desk.class,
                        () -> new Desk(this),
                        EntitySettings.defaults().withSnapshotEvery(SNAPSHOT_EVERY))
                .entity(Tray.class, () -> new Tray(this))
                .entity(Claim.class, () -> new Claim(this));
    }

    @Override
    public void write(Node node) {
        askAs("zoë", node, Desk.class, "events", new Desk.File());
        ask(node, Desk.class, "events", new Desk.File());

        askAs("ann", node, Desk.class, "journal", new Desk.Begin());
        askAs("bob", node, Desk.class, "snapshot", new Desk.Begin());
        for (int filed = 0; filed < SNAPSHOT_EVERY; filed++) {
            ask(node, Desk.class, "snapshot", new Desk.File());
        }
        askAs("cem", node, Tray.class, "state", new Tray.Begin());

        askAs("claimant", node, Claim.class, "open", Claim.start("payments"));
        askAs("approver", node, Claim.class, "open", new Claim.Approve());
    }

    /** Waits until the named work has run, and asserts that it had the whole context of the user. */
    void awaitWorkOf(String user, String work) {
        await().atMost(PATIENCE).until(() -> observed.containsKey(work));
        assertThat(observed).containsEntry(work, contextOf(user));
    }

    private static <E extends Entity<E>> void askAs(
            String user, Node node, Class<E> type, String id, Request<E, ?> request) {
        node.entity(type, id)
                .withContext(contextOf(user))
                .ask(request, PATIENCE)
                .toCompletableFuture()
                .join();
    }

    static RequestContext contextOf(String user) {
        return RequestContext.of("user", user).with("tenant", "müller");
    }

    /** Throws while the gate is closed, so that the work stays pending. */
    private void observe(String work) {
        if (!isGateOpen) {
            throw new IllegalStateException("the gate is closed");
        }
        observed.put(work, RequestContext.current());
    }
}

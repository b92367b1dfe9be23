package dev.muster.runtime.store;

import static dev.muster.runtime.store.Secrets.patiently;
import static java.util.function.Predicate.isEqual;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.pekko.stream.javadsl.Sink;

/** Stores a request context in every place that can hold one, restarts the node, and then erases everything. */
final class StoredContexts {
    private static final String MARKER = "context-of-";
    private static final RequestContext STORED_KEYS = RequestContext.of("user", MARKER + "ann");
    private static final RequestContext CONTEXT = STORED_KEYS.with("tenant", MARKER + "acme");
    private static final Duration SOON = Duration.ofMillis(200);
    private static final Duration LATER = Duration.ofDays(1);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(90));

    /** The larger fan-out has a patch log. */
    private static final List<Integer> FAN_OUTS = List.of(2, 20);

    private final Map<String, Set<RequestContext>> seen = new ConcurrentHashMap<>();
    private volatile boolean isRestarted;

    private StoredContexts() {}

    static void assertKeptUntilErasure(UnaryOperator<Node.Builder> stored, Callable<String> readAllTables) {
        StoredContexts contexts = new StoredContexts();
        try (Node node = stored.apply(contexts.node()).start()) {
            startWork(node);
            FAN_OUTS.forEach(items -> patiently().until(() -> completedItems(node, items), isEqual(items - 1)));
            patiently().until(() -> readAllTables.call().contains(MARKER + "acme"));
        }
        contexts.isRestarted = true;

        try (Node node = stored.apply(contexts.withReaders(contexts.node())).start()) {
            contexts.readEvents(node);
            contexts.assertWorkAndReadersHaveContexts();
            eraseAll(node);
            patiently().until(() -> !readAllTables.call().contains(MARKER));
        }
    }

    private Node.Builder node() {
        return Node.named("contexts")
                .shards(8)
                .entity(Journal.class, () -> new Journal(this), PATIENT.withSnapshotEvery(2))
                .entity(Desk.class, () -> new Desk(this), PATIENT)
                .entity(Poll.class, () -> new Poll(this), PATIENT);
    }

    private Node.Builder withReaders(Node.Builder node) {
        return node.consumer("copy", Journal.class, (event, sender) -> {
            if (!event.isGap()) {
                remember("consumer", RequestContext.of(event.context()));
                sender.send(Desk.class, "receiver", new Desk.Visit("forwarded"));
            }
        });
    }

    private static void startWork(Node node) {
        node.entity(Journal.class, "replayed").withContext(CONTEXT).await(new Journal.Write(1));
        node.entity(Journal.class, "snapshot").withContext(CONTEXT).await(new Journal.Write(2));
        node.entity(Desk.class, "durable").withContext(CONTEXT).await(new Desk.Write());
        FAN_OUTS.forEach(items ->
                node.entity(Poll.class, "" + items).withContext(CONTEXT).await(Poll.start(new Poll.Plan(items, ""))));
    }

    private static int completedItems(Node node, int items) {
        return node.entity(Poll.class, "" + items).await(Poll.describeRun()).completedBranchCount();
    }

    private void readEvents(Node node) {
        Object unusedLog = node.eventsOf(Journal.class)
                .after(EventOffset.START)
                .runWith(Sink.foreach(event -> remember("log", RequestContext.of(event.context()))), node.system());
        Object unusedFeed = node.eventsOf(Journal.class, "replayed")
                .withContexts()
                .after(0)
                .forEach(update -> {
                    if (update instanceof Update.Item<EventWithContext<Line>> item) {
                        remember("feed", item.value().context());
                    }
                });
    }

    private void assertWorkAndReadersHaveContexts() {
        Map<String, Set<RequestContext>> expected = new HashMap<>();
        for (String id : List.of("replayed", "snapshot", "durable")) {
            expected.put("message of " + id, Set.of(CONTEXT));
            expected.put("reminder of " + id, Set.of(CONTEXT));
        }
        for (int items : FAN_OUTS) {
            expected.put("item of " + items, Set.of(CONTEXT));
            expected.put("step of " + items, Set.of(CONTEXT));
        }
        List.of("log", "feed", "consumer", "forwarded").forEach(reader -> expected.put(reader, Set.of(STORED_KEYS)));
        patiently().untilAsserted(() -> assertThat(seen).isEqualTo(expected));
    }

    private static void eraseAll(Node node) {
        node.entity(Journal.class, "replayed").withContext(CONTEXT).await(new Journal.Erase());
        node.entity(Journal.class, "snapshot").withContext(CONTEXT).await(new Journal.Erase());
        node.entity(Desk.class, "durable").withContext(CONTEXT).await(new Desk.Erase());
        for (int items : FAN_OUTS) {
            node.entity(Poll.class, "" + items).await(Poll.end());
            node.entity(Poll.class, "" + items).withContext(CONTEXT).await(Poll.forget());
        }
    }

    /** Fails on the first node, so that the work is still in the store when that node stops. */
    private void visit(String work) {
        if (!isRestarted) {
            throw new IllegalStateException("not before the restart");
        }
        remember(work, RequestContext.current());
    }

    private void remember(String work, RequestContext context) {
        seen.computeIfAbsent(work, first -> ConcurrentHashMap.newKeySet()).add(context);
    }

    record Line() {}

    static final class Journal extends EventSourcedEntity<Journal, Integer, Line> {
        record Write(int events) implements Request<Journal, Void> {}

        record Ring() implements Request<Journal, Void> {}

        record Erase() implements Request<Journal, Void> {}

        Journal(StoredContexts contexts) {
            super(0);
            storeContextWithEvents("user");
            on(
                    Journal.Write.class,
                    write -> persist(Collections.nCopies(write.events(), new Line())
                                    .toArray(Line[]::new))
                            .thenSend(entity(Desk.class, "receiver"), new Desk.Visit("message of " + id()))
                            .remind("soon", SOON, new Journal.Ring())
                            .remind("later", LATER, new Journal.Ring())
                            .thenDone());
            on(Journal.Ring.class, ring -> {
                if (!contexts.isRestarted) {
                    return persist().remind("soon", SOON, ring).thenDone();
                }
                contexts.visit("reminder of " + id());
                return done();
            });
            on(Journal.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer lines, Line line) {
            return lines + 1;
        }
    }

    static final class Desk extends DurableEntity<Desk, Integer> {
        record Write() implements Request<Desk, Void> {}

        record Visit(String work) implements Request<Desk, Void> {}

        record Ring() implements Request<Desk, Void> {}

        record Erase() implements Request<Desk, Void> {}

        Desk(StoredContexts contexts) {
            super(0);
            on(
                    Desk.Write.class,
                    write -> save(1).thenSend(entity(Desk.class, "receiver"), new Visit("message of " + id()))
                            .remind("soon", SOON, new Desk.Ring())
                            .remind("later", LATER, new Desk.Ring())
                            .thenDone());
            on(Visit.class, visit -> {
                contexts.visit(visit.work());
                return save(state() + 1).thenDone();
            });
            on(Desk.Ring.class, ring -> {
                if (!contexts.isRestarted) {
                    return save(state()).remind("soon", SOON, ring).thenDone();
                }
                contexts.visit("reminder of " + id());
                return done();
            });
            on(Desk.Erase.class, erase -> forget().thenDone());
        }
    }

    /** The last item of its fan-out ends only after the restart. */
    static final class Poll extends Workflow<Poll, Poll.Plan> {
        record Plan(int items, String answers) {}

        Poll(StoredContexts contexts) {
            forEach(
                            "ask",
                            plan -> IntStream.rangeClosed(1, plan.items())
                                    .boxed()
                                    .toList(),
                            String::valueOf,
                            (plan, item) -> call(key -> {
                                contexts.remember("item of " + plan.items(), RequestContext.current());
                                return item < plan.items() || contexts.isRestarted
                                        ? CompletableFuture.completedFuture("answer " + item + " of " + plan.items())
                                        : new CompletableFuture<String>();
                            }))
                    .keep((plan, item, answer) -> new Plan(plan.items(), plan.answers() + answer));
            step(
                    "close",
                    plan -> callBlocking(key -> {
                        contexts.visit("step of " + plan.items());
                        return "closed";
                    }));
        }
    }
}

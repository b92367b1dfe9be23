package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.EventConsumer;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.NodeSetup;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Leaves unfinished work of every kind in a cluster's store, and later checks that each piece finished exactly once.
 *
 * <p>Each {@link #add} leaves messages in outboxes, pending reminders, workflows held at each kind of step, a stored
 * reply, and paused consumers with both handled and unhandled events. The test replaces nodes in between and then calls
 * {@link #finish}. Code that runs in a node may use only API that the former release has too.
 */
final class WorkInFlight {
    /** Enough copies of each case that every node of a small cluster hosts some. */
    private static final int COPIES = 3;

    /** Enough entities that consumers have an offset in most of their shares. */
    private static final int PURSES = 40;

    /** Constant, so that an entity that failed at the closed gate is available soon after it opens. */
    private static final Duration BACKOFF = Duration.ofMillis(100);

    private static final List<String> CONSUMERS = List.of("notices", "sums", "moves");

    private final Cluster cluster;
    private final Repeats repeats;
    private final List<String> copies = new ArrayList<>();
    private final Map<String, String> workflowsByCallKey = new HashMap<>();
    private long deposits;
    private long depositsBeforeOffsets;

    /** The events that the store's event log may deliver again when a consumer resumes from its offset. */
    enum Repeats {
        NONE,
        /** Cassandra indexes a write twice if the write is slow, or if its entity is recovered before the next one. */
        LAST_WRITE_OF_EACH_ENTITY
    }

    /** Registers the entities and consumers. The nodes also need the flag {@link Views#NAME}. */
    static final class Setup implements NodeSetup {
        /** The events that the at-least-once consumer has received in this JVM since the last check. */
        private static final Set<String> NOTICES = ConcurrentHashMap.newKeySet();

        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Purse.class, Purse::new)
                    .entity(
                            Notebook.class,
                            Notebook::new,
                            EntitySettings.defaults().withRestartBackoff(BACKOFF, BACKOFF))
                    .entity(Booking.class, Booking::new)
                    .coordination()
                    .consumer("notices", Purse.class, event -> {
                        NOTICES.add(notice(event.entityId(), event.event().cents()));
                        return CompletableFuture.completedFuture(null);
                    });
            new Views().prepare(name, node);
        }
    }

    WorkInFlight(Cluster cluster, Repeats repeats) {
        this.cluster = cluster;
        this.repeats = repeats;
    }

    /** Starts more work through {@code client}, and returns when all of it is stored and held. */
    void add(ClusterNode client) {
        consumeAllEvents(client);
        onConsumers(client, EventConsumer::pause);
        depositsBeforeOffsets = deposits;
        deposit(client);

        List<String> added = IntStream.range(copies.size(), copies.size() + COPIES)
                .mapToObj(Integer::toString)
                .toList();
        copies.addAll(added);
        for (String copy : added) {
            client.run(node -> start(node, copy));
        }
        for (String copy : added) {
            awaitHeld(client, copy);
        }
    }

    /** Lets all work continue, and checks its results. */
    void finish(ClusterNode client) {
        cluster.nodes().forEach(node -> node.run(member -> Gate.open()));

        // Only receivers are read here, because a request would wake a sender, reminder or workflow that is stranded.
        for (String copy : copies) {
            awaitLines(client, "receiver-" + copy, List.of("1", "2", "3"));
            awaitLines(client, "reminded-" + copy, List.of("due"));
            for (Booking.Hold hold : List.of(Booking.Hold.ASK, Booking.Hold.CALL, Booking.Hold.COMPENSATION)) {
                awaitLines(client, booking(hold, copy), hold.linesAtEnd());
            }
        }
        for (String copy : copies) {
            client.run(node -> carryOn(node, copy));
        }
        consumeAllEvents(client);
        cluster.await(
                "the views equal a replay",
                Cluster.PATIENCE,
                () -> client.<String>call(Views::difference).isEmpty());

        copies.forEach(copy -> requireFinishedOnce(client, copy));
        collectCalls();
        assertThat(workflowsByCallKey.values())
                .as("each call has one idempotency key in all releases: %s", workflowsByCallKey)
                .doesNotHaveDuplicates();
    }

    private static void start(Node node, String copy) {
        for (String line : List.of("1", "2", "3")) {
            Notebook.Send send = new Notebook.Send("receiver-" + copy, line, !line.equals("1"));
            askOnce(node, Notebook.class, "sender-" + copy, send);
        }
        askOnce(node, Notebook.class, "alarm-" + copy, new Notebook.SetReminders("reminded-" + copy));
        askOnce(node, Notebook.class, "asked-" + copy, new Notebook.Write("once"));
        for (Booking.Hold hold : Booking.Hold.values()) {
            String id = booking(hold, copy);
            ask(node, Booking.class, id, Booking.start(new Booking.Plan(id, hold)));
            if (hold == Booking.Hold.ASK || hold == Booking.Hold.CALL) {
                // Approved before the step, so the request has to be stored as well.
                ask(node, Booking.class, id, new Booking.Approve());
            }
        }
    }

    private void awaitHeld(ClusterNode client, String copy) {
        awaitLines(client, "receiver-" + copy, List.of("1"));
        for (Booking.Hold hold : Booking.Hold.values()) {
            awaitLines(client, booking(hold, copy), hold.linesWhileHeld());
        }
        cluster.await(
                "the workflow is waiting for its approval",
                Cluster.PATIENCE,
                () -> phase(client, Booking.Hold.APPROVAL, copy) == WorkflowStatus.Phase.WAITING);
        cluster.await(
                "the workflow is compensating",
                Cluster.PATIENCE,
                () -> Set.of(WorkflowStatus.Phase.UNDOING, WorkflowStatus.Phase.STUCK)
                        .contains(phase(client, Booking.Hold.COMPENSATION, copy)));
        cluster.await("the workflow has made its call", Cluster.PATIENCE, () -> {
            collectCalls();
            return workflowsByCallKey.containsValue(booking(Booking.Hold.CALL, copy));
        });
    }

    /** Continues the sender's sequence, repeats the idempotent request, and approves the waiting workflow. */
    private static void carryOn(Node node, String copy) {
        askOnce(node, Notebook.class, "sender-" + copy, new Notebook.Send("receiver-" + copy, "4", false));
        assertThat(askOnce(node, Notebook.class, "asked-" + copy, new Notebook.Write("once")))
                .as("the stored reply")
                .isEqualTo(1);
        ask(node, Booking.class, booking(Booking.Hold.APPROVAL, copy), new Booking.Approve());
    }

    private void requireFinishedOnce(ClusterNode client, String copy) {
        for (Booking.Hold hold : Booking.Hold.values()) {
            WorkflowStatus.Phase end =
                    hold == Booking.Hold.COMPENSATION ? WorkflowStatus.Phase.UNDONE : WorkflowStatus.Phase.DONE;
            cluster.await(booking(hold, copy) + " is " + end, Cluster.PATIENCE, () -> phase(client, hold, copy) == end);
            awaitLines(client, booking(hold, copy), hold.linesAtEnd());
        }
        awaitLines(client, "receiver-" + copy, List.of("1", "2", "3", "4"));
        awaitLines(client, "reminded-" + copy, List.of("due"));
        awaitLines(client, "asked-" + copy, List.of("once"));
    }

    /** Resumes the consumers, adds events, and checks that exactly those after the stored offsets are delivered. */
    private void consumeAllEvents(ClusterNode client) {
        cluster.nodes().forEach(node -> node.run(member -> Setup.NOTICES.clear()));
        onConsumers(client, EventConsumer::resume);
        // With two deposits, a lost offset repeats more than the last write, so it is noticed on every store.
        deposit(client);
        deposit(client);

        Set<String> expected = new TreeSet<>();
        for (long deposit = depositsBeforeOffsets + 1; deposit <= deposits; deposit++) {
            expected.addAll(noticesOf(deposit));
        }
        cluster.await(
                "all new events are consumed", Cluster.PATIENCE, () -> notices().containsAll(expected));
        Set<String> delivered = notices();
        if (repeats == Repeats.LAST_WRITE_OF_EACH_ENTITY) {
            delivered.removeAll(noticesOf(depositsBeforeOffsets));
        }
        assertThat(delivered).as("the consumer continues from its offsets").isEqualTo(expected);
    }

    private static Set<String> noticesOf(long deposit) {
        return IntStream.range(0, PURSES)
                .mapToObj(purse -> notice("order-" + purse, deposit))
                .collect(Collectors.toSet());
    }

    private Set<String> notices() {
        Set<String> all = new TreeSet<>();
        cluster.nodes().forEach(node -> all.addAll(node.<Set<String>>call(member -> Set.copyOf(Setup.NOTICES))));
        return all;
    }

    private void deposit(ClusterNode client) {
        long cents = ++deposits;
        client.run(node -> IntStream.range(0, PURSES)
                .mapToObj(purse -> node.entity(Purse.class, "order-" + purse)
                        .once("deposit " + cents)
                        .ask(new Purse.Deposit(cents), LedgerRequests.PATIENTLY)
                        .toCompletableFuture())
                .toList()
                .forEach(CompletableFuture::join));
    }

    private void onConsumers(ClusterNode client, ConsumerCommand command) {
        // A command fails while a share is moving to another node, and is safe to repeat.
        cluster.await(
                "the consumers accept the command",
                Cluster.PATIENCE,
                () -> client.<Boolean>call(node -> {
                    CONSUMERS.forEach(name -> command.apply(node.consumer(name))
                            .toCompletableFuture()
                            .join());
                    return true;
                }));
    }

    private interface ConsumerCommand extends Function<EventConsumer, CompletionStage<Void>>, Serializable {}

    private void collectCalls() {
        cluster.nodes()
                .forEach(node -> workflowsByCallKey.putAll(node.<Map<String, String>>call(member -> Booking.calls())));
    }

    private void awaitLines(ClusterNode client, String notebook, List<String> expected) {
        cluster.await(notebook + " contains " + expected, Cluster.PATIENCE, () -> {
            List<String> lines =
                    client.call(node -> List.copyOf(ask(node, Notebook.class, notebook, new Notebook.Read())));
            assertThat(lines).isEqualTo(expected);
            return true;
        });
    }

    private static WorkflowStatus.Phase phase(ClusterNode client, Booking.Hold hold, String copy) {
        return client.call(node ->
                ask(node, Booking.class, booking(hold, copy), Booking.status()).phase());
    }

    private static String booking(Booking.Hold hold, String copy) {
        return "booking-" + hold + "-" + copy;
    }

    private static String notice(String purse, long cents) {
        return purse + "/" + cents;
    }

    private static <E extends Entity<E>, R> R ask(Node node, Class<E> type, String id, Request<E, R> request) {
        return LedgerRequests.untilDone(node.entity(type, id), request).join();
    }

    /** Uses the request's text as the idempotency key. */
    private static <E extends Entity<E>, R> R askOnce(Node node, Class<E> type, String id, Request<E, R> request) {
        return node.entity(type, id)
                .once(request.toString())
                .ask(request, LedgerRequests.PATIENTLY)
                .toCompletableFuture()
                .join();
    }
}

package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.NodeLease;
import dev.muster.membership.connection.MessagesLost;
import dev.muster.runtime.shutdown.ResourceStack;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Breaks the connections between real nodes, each of which is behind a proxy, while the first keeps sending. */
@Tag("real-time")
@Tag("extended")
class BrokenConnectionsTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private final ResourceStack resources = new ResourceStack();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Relay> proxies = new ArrayList<>();
    private final Queue<Integer> handled = new ConcurrentLinkedQueue<>();
    private final AtomicInteger sent = new AtomicInteger();

    @TempDir
    private Path data;

    public static final class Box extends EventSourcedEntity<Box, Integer, Box.Note> {
        public record Where() implements Request<Box, Integer> {}

        public record Note(int number) implements Request<Box, Void> {}

        Box(int node, Queue<Integer> handled) {
            super(0);
            on(Where.class, where -> reply(node));
            on(Note.class, note -> {
                handled.add(note.number());
                return done();
            });
        }

        @Override
        protected Integer apply(Integer state, Note event) {
            return event.number();
        }
    }

    private static final class Collector extends AbstractActor {
        private final Queue<Integer> received;

        Collector(Queue<Integer> received) {
            this.received = received;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(Integer.class, received::add).build();
        }
    }

    private static final class LossListener extends AbstractActor {
        private final Queue<MessagesLost> losses;

        LossListener(Queue<MessagesLost> losses) {
            this.losses = losses;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(MessagesLost.class, losses::add).build();
        }
    }

    @AfterEach
    void stop() {
        proxies.forEach(Relay::resume);
        resources.close();
    }

    @Test
    void a_dead_message_connection_is_replaced_and_what_it_delivers_later_breaks_no_order() throws IOException {
        EntityRef<Box> box = startWithBoxOnLast(2, "20s");
        Queue<Integer> plain = new ConcurrentLinkedQueue<>();
        ((ExtendedActorSystem) nodes.get(1).system().classicSystem())
                .systemActorOf(Props.create(Collector.class, () -> new Collector(plain)), "plain");
        ActorSelection actor = nodes.get(0)
                .system()
                .classicSystem()
                .actorSelection("pekko://muster@" + nodes.get(1).self().node().address() + "/system/plain");

        Runnable deliverLate = proxies.get(1).stallOpenConnections(Relay.MESSAGES);
        CompletionStage<Integer> ask = box.ask(new Box.Where(), LONG);
        tellUntil(box, () -> {
            actor.tell(sent.get(), ActorRef.noSender());
            return !plain.isEmpty();
        });
        deliverLate.run();
        tellUntil(box, () -> count(1, "late-messages-dropped") > 0);

        assertThat(ask).succeedsWithin(LONG).isEqualTo(1);
        assertAllArrivedInOrder();
        assertThat(List.copyOf(plain)).isSorted();
        assertThat(count(0, "connections-replaced")).isPositive();
    }

    @Test
    @Tag("slow")
    void a_dead_control_connection_is_replaced_before_anyone_is_downed() throws IOException {
        EntityRef<Box> box = startWithBoxOnLast(2, "20s");

        proxies.get(1).stallOpenConnections(Relay.CONTROL);
        tellUntil(box, () -> count(0, "connections-replaced") > 0);
        long answered = count(0, "probes-answered");
        tellUntil(box, () -> count(0, "probes-answered") > answered + 2);

        assertAllArrivedInOrder();
        assertThat(nodes).flatMap(node -> node.membership().decisions()).isEmpty();
    }

    @Test
    void both_nodes_learn_that_a_reset_has_lost_a_message() throws IOException {
        EntityRef<Box> box = startWithBoxOnLast(2, "20s");
        Queue<MessagesLost> losses = new ConcurrentLinkedQueue<>();
        for (Node node : nodes) {
            ExtendedActorSystem system = (ExtendedActorSystem) node.system().classicSystem();
            Props listener = Props.create(LossListener.class, () -> new LossListener(losses));
            system.eventStream().subscribe(system.systemActorOf(listener, "losses"), MessagesLost.class);
        }
        proxies.get(1).stallOpenConnections(Relay.MESSAGES);
        await().atMost(LONG).until(() -> expiresAsNotApplied(box));

        proxies.get(1).reset(Relay.MESSAGES);

        await().atMost(LONG).until(() -> losses.stream().distinct().count() == 2);
        assertThat(box.ask(new Box.Where(), LONG)).succeedsWithin(LONG).isEqualTo(1);
    }

    @Test
    void tells_outlast_an_outage_that_costs_the_receiver_its_lease() throws IOException {
        EntityRef<Box> box = startWithBoxOnLast(2, "60s");

        Runnable resumeMessages = proxies.get(1).stallOpenConnections(Relay.MESSAGES);
        proxies.forEach(Relay::hang);
        tellUntil(box, () -> !NodeLease.of(nodes.get(1).system()).isValid());
        resumeMessages.run();
        proxies.get(1).resume();
        int sentBefore = sent.get();
        tellUntil(box, () -> sent.get() > sentBefore + 10); // The messages return before the votes do.
        proxies.get(0).resume();

        assertAllArrivedInOrder();
    }

    @Test
    void a_node_without_a_lease_keeps_its_own_tells_and_refuses_its_own_asks() throws IOException {
        String id = startWithBoxOnLast(2, "60s").id();
        EntityRef<Box> box = nodes.get(1).entity(Box.class, id);
        assertThat(box.ask(new Box.Where(), LONG)).succeedsWithin(LONG).isEqualTo(1);

        proxies.forEach(Relay::hang);
        await().atMost(LONG).until(() -> !NodeLease.of(nodes.get(1).system()).isValid());
        tellUntil(box, () -> sent.get() == 10);
        CompletionStage<Integer> refused = box.ask(new Box.Where(), LONG);
        proxies.forEach(Relay::resume);
        tellUntil(box, () -> !handled.isEmpty());

        assertThat(refused).failsWithin(LONG).withThrowableThat().withCauseInstanceOf(NotOwner.class);
        assertAllArrivedInOrder();
    }

    @Test
    void requests_wait_for_the_next_owner_of_a_silent_node_or_expire_as_not_applied() throws IOException {
        EntityRef<Box> box = startWithBoxOnLast(3, "1s", "2s");

        proxies.get(2).hang();
        await().atMost(LONG).until(() -> expiresAsNotApplied(box));
        CompletableFuture<Integer> held = box.ask(new Box.Where(), LONG).toCompletableFuture();
        CompletableFuture<Integer> heldOnce =
                box.once("key").ask(new Box.Where(), LONG).toCompletableFuture();
        tellUntil(box, held::isDone);

        assertThat(held).succeedsWithin(LONG).isIn(0, 1);
        assertThat(heldOnce).succeedsWithin(LONG).isIn(0, 1);
        assertAllArrivedInOrder();
    }

    @Test
    @Tag("slow")
    void requests_that_are_unsent_when_their_owner_leaves_are_not_overtaken() throws IOException {
        EntityRef<Box> box = startWithBoxOnLast(3, "60s");
        proxies.get(2).hang(Relay.MESSAGES);
        await().atMost(LONG).until(() -> expiresAsNotApplied(box));

        CompletableFuture<Void> leave = CompletableFuture.runAsync(nodes.get(2)::close);
        // A node that receives no messages uses up the budget of its leave, and then waits for its exit in vain.
        tellUntil(box, Duration.ofSeconds(90), leave::isDone);
        tellUntil(box, () -> !handled.isEmpty());

        assertAllArrivedInOrder();
    }

    @Test
    @Tag("slow")
    void a_shard_that_has_moved_does_not_wait_for_its_silent_former_owner() throws IOException {
        startWithBoxOnLast(2, "60s");
        List<String> onSecond = IntStream.range(0, 60)
                .mapToObj(number -> "box-" + number)
                .filter(id -> whereIs(id, 0) == 1)
                .toList();
        startNode("60s", "60s");
        await().atMost(LONG).until(() -> onSecond.stream().anyMatch(id -> whereIs(id, 2) == 2));
        Map<Integer, List<String>> byOwner = onSecond.stream().collect(Collectors.groupingBy(id -> whereIs(id, 2)));
        proxies.get(1).hang();
        EntityRef<Box> stayed = nodes.get(0).entity(Box.class, byOwner.get(1).get(0));
        await().atMost(LONG).until(() -> expiresAsNotApplied(stayed));
        stayed.tell(new Box.Note(0));

        int owner = whereIs(byOwner.get(2).get(0), 0);

        assertThat(owner).isEqualTo(2);
        assertThat(nodes).flatMap(node -> node.membership().decisions()).isEmpty();
    }

    private int whereIs(String id, int caller) {
        return nodes.get(caller)
                .entity(Box.class, id)
                .ask(new Box.Where(), LONG.dividedBy(2))
                .toCompletableFuture()
                .join();
    }

    /** The request would appear among the handled numbers if it ran. */
    private static boolean expiresAsNotApplied(EntityRef<Box> box) {
        Throwable failure = box.ask(new Box.Note(-1), Duration.ofMillis(100))
                .handle((reply, thrown) -> thrown)
                .toCompletableFuture()
                .join();
        return failure instanceof AskTimeout timeout && timeout.outcome() == RequestOutcome.NOT_APPLIED;
    }

    private EntityRef<Box> startWithBoxOnLast(int size, String timeout) throws IOException {
        return startWithBoxOnLast(size, timeout, timeout);
    }

    private EntityRef<Box> startWithBoxOnLast(int size, String stableAfter, String giveUpAfter) throws IOException {
        for (int index = 0; index < size; index++) {
            startNode(stableAfter, giveUpAfter);
        }
        AtomicInteger ids = new AtomicInteger();
        String id =
                await().atMost(LONG).until(() -> "box-" + ids.incrementAndGet(), box -> whereIs(box, 0) == size - 1);
        return nodes.get(0).entity(Box.class, id);
    }

    private void startNode(String stableAfter, String giveUpAfter) throws IOException {
        int number = nodes.size();
        int bound = NodeStartTest.freePort();
        proxies.add(resources.add(Relay.between(0, bound)));
        Node.Builder builder = Node.named("broken")
                .data(data)
                .shards(6)
                .host("127.0.0.1")
                .port(proxies.get(number).port())
                .bind("127.0.0.1", bound)
                .settings(Map.of(
                        "muster.downing.local.give-up-after",
                        giveUpAfter,
                        "muster.downing.local.stable-after",
                        stableAfter))
                .entity(Box.class, () -> new Box(number, handled));
        if (number > 0) {
            builder.seeds(nodes.get(0).self().node().address());
        }
        nodes.add(resources.add(builder.start()));
    }

    private void tellUntil(EntityRef<Box> box, Callable<Boolean> condition) {
        tellUntil(box, LONG, condition);
    }

    private void tellUntil(EntityRef<Box> box, Duration timeout, Callable<Boolean> condition) {
        await().atMost(timeout).pollInterval(Duration.ofMillis(10)).until(() -> {
            box.tell(new Box.Note(sent.getAndIncrement()));
            return condition.call();
        });
    }

    private void assertAllArrivedInOrder() {
        await().atMost(LONG).until(() -> handled.contains(sent.get() - 1));
        assertThat(List.copyOf(handled))
                .isEqualTo(IntStream.range(0, sent.get()).boxed().toList());
    }

    private long count(int node, String event) {
        return nodes.get(node).membership().metrics().count(event);
    }
}

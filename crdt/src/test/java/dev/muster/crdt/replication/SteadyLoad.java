package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.element;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.Presence;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.replication.SimulatedCluster.Node;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The writes of {@link LoadSchedule}, with a model of their result. In each step, a node increments a counter, adds to
 * a set and removes from it, opens and closes a presence session, and may delete a counter: one that a departed node
 * has written, if there are any.
 */
final class SteadyLoad {
    static final Key VISITS = new Key("kept visits", Key.Type.COUNTER);
    static final Key SET = new Key("kept set", Key.Type.SET);
    static final Key ROOM = new Key("room", Key.Type.PRESENCE);

    static final Key CARTS = new Key("kept carts", Key.Type.MAP);
    /** The number of steps for which an element or a session lives, so that it is replicated before it is removed. */
    private static final int LIFETIME_STEPS = 30;

    private static final int CARTS_PER_NODE = 300;

    private final int seed;
    private final Random random;
    private final Map<Node, Writer> writers = new HashMap<>();
    private final Deque<Key> abandonedCarts = new ArrayDeque<>();
    private long visits;
    private int lastNumber;

    private record OpenSession(String key, Presence.Session session) {}

    /** What one node has written. The lists only grow, so their sizes mark a point in time. */
    private static final class Writer {
        final List<Integer> kept = new ArrayList<>();
        final List<Integer> removed = new ArrayList<>();
        final Deque<Integer> temporary = new ArrayDeque<>();
        final List<String> closedSessions = new ArrayList<>();
        final Deque<OpenSession> sessions = new ArrayDeque<>();
        final Deque<Key> carts = new ArrayDeque<>();
        long lastVisits;
    }

    SteadyLoad(int seed, Random random) {
        this.seed = seed;
        this.random = random;
    }

    /** Returns a set in the same shard as the key. */
    static Key beside(Key key, String prefix) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> new Key(prefix + number, Key.Type.SET))
                .filter(other -> other.shard() == key.shard())
                .findFirst()
                .orElseThrow();
    }

    static void add(Node node, Key key, byte[] content) {
        node.store.write(key.shard(), shard -> AWSet.in(shard, key).added(node.id.uid(), content));
    }

    static void remove(Node node, Key key, byte[] content) {
        node.store.write(key.shard(), shard -> AWSet.in(shard, key).removed(node.id.uid(), content));
    }

    void onStarted(Node node) {
        writers.put(node, new Writer());
        for (int count = 0; count < CARTS_PER_NODE; count++) {
            writers.get(node).carts.add(addField(node));
        }
    }

    void onStopped(Node node) {
        abandonedCarts.addAll(writers.get(node).carts);
    }

    void step(Node node) {
        Writer writer = writers.get(node);
        node.store.counterSlot(VISITS).add(1);
        visits++;
        int number = ++lastNumber;
        add(node, SET, element(number));
        (random.nextInt(8) == 0 ? writer.kept : writer.temporary).add(number);
        if (writer.temporary.size() > LIFETIME_STEPS) {
            writer.removed.add(writer.temporary.peek());
            remove(node, SET, element(writer.temporary.remove()));
        }
        String visitor = "visitor " + number;
        writer.sessions.add(new OpenSession(visitor, room(node).join(visitor, Map.of())));
        if (writer.sessions.size() > LIFETIME_STEPS) {
            writer.closedSessions.add(writer.sessions.peek().key);
            writer.sessions.remove().session.close();
        }
        if (!abandonedCarts.isEmpty() && random.nextInt(3) > 0) {
            node.store.delete(abandonedCarts.remove());
        } else if (random.nextInt(5) == 0) {
            addAndDeleteField(node);
        }
    }

    private Key addField(Node node) {
        Key field = CARTS.in("cart " + ++lastNumber, Key.Type.COUNTER);
        node.store.write(field.shard(), shard -> PNCounter.in(shard, field).totalled(node.id.uid(), 1));
        return field;
    }

    Key addAndDeleteField(Node node) {
        Key field = addField(node);
        node.store.delete(field);
        return field;
    }

    private static Presence room(Node node) {
        return node.topics.topic(ROOM.name());
    }

    /** Returns a test for whether a node shows what this one has added to the set and removed from it so far. */
    Predicate<Node> setWritesOf(Node node) {
        List<Integer> kept = List.copyOf(writers.get(node).kept);
        List<Integer> removed = List.copyOf(writers.get(node).removed);
        return other -> {
            DotStore set = other.store.shard(SET.shard()).key(SET);
            return kept.stream().allMatch(number -> set.contains(element(number)))
                    && removed.stream().noneMatch(number -> set.contains(element(number)));
        };
    }

    /** Returns a test for whether a node shows all that this one has written so far. */
    Predicate<Node> writesOf(Node node) {
        List<String> closed = List.copyOf(writers.get(node).closedSessions);
        return setWritesOf(node)
                .and(other ->
                        closed.stream().allMatch(key -> room(other).list(key).isEmpty()));
    }

    /** Returns a test for whether a node has the lasting elements that all these nodes have now. */
    Predicate<Node> writesHeldByAll(List<Node> nodes) {
        List<byte[]> held = writers.values().stream()
                .flatMap(writer -> writer.kept.stream())
                .map(DurableSchedule::element)
                .filter(content -> nodes.stream()
                        .allMatch(node -> DurableSchedule.set(node, SET).contains(content)))
                .toList();
        return node -> held.stream().allMatch(DurableSchedule.set(node, SET)::contains);
    }

    /** A total that is missing makes the value fall, and one that counts twice makes it too high. */
    void requirePlausibleCounter(Node node) {
        Writer writer = writers.get(node);
        long value = node.store.counterSlot(VISITS).value();
        assertThat(value).as("visits at %s, seed %d", node.id, seed).isBetween(writer.lastVisits, visits);
        writer.lastVisits = value;
    }

    void requireExactValues(List<Node> nodes) {
        int elementCount = writers.values().stream()
                .mapToInt(writer -> writer.kept.size() + writer.temporary.size())
                .sum();
        int sessionCount = nodes.stream()
                .mapToInt(node -> writers.get(node).sessions.size())
                .sum();
        for (Node node : nodes) {
            assertThat(node.store.counterSlot(VISITS).value())
                    .as("visits, seed %d", seed)
                    .isEqualTo(visits);
            assertThat(DurableSchedule.set(node, SET).size())
                    .as("elements, seed %d", seed)
                    .isEqualTo(elementCount);
            assertThat(writers.keySet())
                    .as("writes, seed %d", seed)
                    .allMatch(writer -> setWritesOf(writer).test(node));
            assertThat(room(node).list()).as("sessions, seed %d", seed).hasSize(sessionCount);
        }
    }
}

package dev.muster.suites.flood;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.process.RemoteCall;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Starts the floods. All of them aim at one node, the victim, and would fill its heap if nothing limited them. */
final class Floods {
    private static final int FLOODED_ENTITIES = 8;
    private static final Duration ASK_TIMEOUT = Duration.ofMinutes(2);
    private static final int STORED_MESSAGE_BYTES = 64 << 10;
    private static final int HTTP_CONNECTIONS = 64;
    private static final int NUMBERS_PER_BODY = 200_000;

    /** More than the kernel's socket buffers take. */
    private static final int UNREAD_REPLY_BYTES = 6 << 20;

    private static final int MAX_UNREAD_REPLIES = 200;
    private static final Duration UNREAD_REPLY_INTERVAL = Duration.ofMillis(50);
    private static final int UPDATE_BYTES = 512 << 10;
    private static final int TOPICS = 200;

    /** The open watches of a node's JVM. */
    private static final Queue<CompletableFuture<Void>> WATCHES = new ConcurrentLinkedQueue<>();

    /** The new entities that have acknowledged an entry to a node's JVM. */
    private static final Queue<String> ENTERED_IDS = new ConcurrentLinkedQueue<>();

    private final Cluster cluster;
    private final ClusterNode victim;
    private final List<String> sinks;

    /**
     * A flood that has started.
     *
     * @param sources the senders
     * @param limitHits counts the refusals or pauses that show that the flood has reached the budget
     * @param effects counts the requests that have taken effect. It is called after the sources have finished
     * @param cleanUp closes what the senders hold open
     */
    record Running(List<Traffic> sources, LongSupplier limitHits, LongSupplier effects, Runnable cleanUp) {}

    Floods(Cluster cluster, ClusterNode victim) {
        this.cluster = cluster;
        this.victim = victim;
        this.sinks = sinksOn(victim, "flooded", FLOODED_ENTITIES);
    }

    Running localTells(int bytes) {
        return ofSinks(refusals(MemoryUse.QUEUED), () -> tells(List.of(victim), bytes));
    }

    Running remoteTells(int bytes) {
        LongSupplier pauses = sinceNow(() -> victim.call(Floods::senderPauses));
        return ofSinks(pauses, () -> tells(others(), bytes));
    }

    Running asks(int bytes) {
        List<String> ids = sinks;
        return ofSinks(
                refusals(MemoryUse.QUEUED),
                () -> startOn(
                        cluster.nodes(),
                        (node, number) -> node.entity(Sink.class, pick(ids, number))
                                .ask(new Sink.Pour(new byte[bytes]), ASK_TIMEOUT)));
    }

    /** Writes to ever new entities, on all nodes. Most have been evicted when they are read back. */
    Running newEntities() {
        LongSupplier hits = refusals(MemoryUse.ACTIVATIONS);
        List<Traffic> sources = startOn(List.of(victim), (node, number) -> {
            String id = "new-" + number;
            return node.entity(Register.class, id)
                    .ask(new Register.Enter(), ASK_TIMEOUT)
                    .thenRun(() -> ENTERED_IDS.add(id));
        });
        return new Running(
                sources,
                hits,
                () -> victim.call(node -> countEntries(node, List.copyOf(ENTERED_IDS)), Cluster.PATIENCE),
                () -> {});
    }

    /** Fills the outboxes of the victim's entities with messages for slow entities on another node. */
    Running storedMessages() {
        List<String> senders = registersOn(victim, "sender", FLOODED_ENTITIES / 2);
        List<String> targets = registersOn(others().get(0), "target", 2);
        LongSupplier hits = refusals(MemoryUse.QUEUED, MemoryUse.BLOCKED);
        List<Traffic> sources = startOn(
                List.of(victim),
                (node, number) -> node.entity(Register.class, pick(senders, number))
                        .ask(new Register.Forward(pick(targets, number), new byte[STORED_MESSAGE_BYTES]), ASK_TIMEOUT));
        return new Running(sources, hits, () -> victim.call(node -> countEntries(node, targets)), () -> {});
    }

    Running httpBodies() {
        URI api = victim.call(Node::apiAddress);
        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        HttpRequest.BodyPublisher body = HttpRequest.BodyPublishers.ofString(
                "{\"numbers\":[" + String.join(",", Collections.nCopies(NUMBERS_PER_BODY, "1000")) + "]}");
        Flooder.Sender post = number -> {
            HttpResponse<String> response = client.send(
                    HttpRequest.newBuilder(api.resolve("/entities/Sink/" + pick(sinks, number) + "/PourNumbers"))
                            .header("Content-Type", "application/json")
                            .header("Muster-Timeout-Ms", Long.toString(ASK_TIMEOUT.toMillis()))
                            .POST(body)
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            return switch (response.statusCode()) {
                case 200 -> Flooder.ACKNOWLEDGED;
                case 429 -> {
                    Thread.sleep(1000
                            * response.headers().firstValueAsLong("Retry-After").orElse(1));
                    throw new Overloaded(response.body());
                }
                default -> throw new IllegalStateException(response.statusCode() + " " + response.body());
            };
        };
        return ofSinks(refusals(MemoryUse.BODIES), () -> List.of(Flooder.start(HTTP_CONNECTIONS, post)));
    }

    /** Requests large replies from entities on all nodes. Nothing is acknowledged, because the clients read nothing. */
    Running unreadReplies() {
        URI api = victim.call(Node::apiAddress);
        Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
        LongSupplier hits = refusals(MemoryUse.UNSENT_REPLIES);
        Flooder clients = Flooder.start(1, number -> {
            LockSupport.parkNanos(UNREAD_REPLY_INTERVAL.toNanos());
            if (sockets.size() == MAX_UNREAD_REPLIES) {
                sockets.remove().close();
            }
            sockets.add(requestWithoutReading(api, "unread-" + number % FLOODED_ENTITIES));
            throw new IOException("The reply is never read");
        });
        return new Running(List.of(clients), hits, () -> 0, () -> sockets.forEach(Floods::close));
    }

    /**
     * Opens ever more watches with large replies, and publishes to many topics. A watch is acknowledged by its first
     * value, and is lost if it fails afterward.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The outcome of a watch is read from the watch itself.
    Running liveUpdates() {
        List<String> ids = sinks;
        LongSupplier hits = refusals(MemoryUse.LIVE_UPDATES);
        List<Traffic> sources = startOn(cluster.nodes(), (node, number) -> {
            CompletableFuture<Boolean> firstValue = new CompletableFuture<>();
            CompletableFuture<Void> watch = node.entity(Sink.class, pick(ids, number))
                    .watch(new Sink.Fetch(UPDATE_BYTES, number))
                    .forEach(value -> firstValue.complete(true));
            watch.whenComplete((done, failure) -> firstValue.completeExceptionally(failure));
            node.topic("topic-" + number % TOPICS, byte[].class)
                    .publish(new byte[UPDATE_BYTES])
                    .toCompletableFuture()
                    .join();
            return firstValue.thenRun(() -> WATCHES.add(watch));
        });
        return new Running(
                sources,
                hits,
                () -> sum(node ->
                        WATCHES.stream().filter(watch -> !watch.isDone()).count()),
                () -> cluster.nodes()
                        .forEach(member -> member.run(node -> WATCHES.forEach(watch -> watch.cancel(false)))));
    }

    /** Returns the ids of active sinks on the given node. */
    static List<String> sinksOn(ClusterNode owner, String prefix, int count) {
        return owner.call(node -> findLocalIds(node, Sink.class, new Sink.Fetch(1, 0), prefix, count));
    }

    private static List<String> registersOn(ClusterNode owner, String prefix, int count) {
        return owner.call(node -> findLocalIds(node, Register.class, new Register.Count(), prefix, count));
    }

    private static <E extends Entity<E>> List<String> findLocalIds(
            Node node, Class<E> type, Request<E, ?> query, String prefix, int count) {
        List<String> ids = new ArrayList<>();
        for (int index = 0; ids.size() < count; index++) {
            String id = prefix + "-" + index;
            // A shard has no owner before its first request.
            node.entity(type, id).ask(query, ASK_TIMEOUT).toCompletableFuture().join();
            if (node.where(type, id)
                    .toCompletableFuture()
                    .join()
                    .equals(Optional.of(node.self().node()))) {
                ids.add(id);
            }
        }
        return ids;
    }

    /** Sends one request from a node's JVM. */
    @FunctionalInterface
    private interface NodeSender extends Serializable {
        CompletionStage<?> send(Node node, long number);
    }

    private static List<Traffic> startOn(List<ClusterNode> senders, NodeSender sender) {
        return senders.stream()
                .map(member ->
                        member.remote(Traffic.class, node -> Flooder.start(1, number -> sender.send(node, number))))
                .toList();
    }

    private List<Traffic> tells(List<ClusterNode> senders, int bytes) {
        List<String> ids = sinks;
        return startOn(senders, (node, number) -> {
            node.entity(Sink.class, pick(ids, number)).tell(new Sink.Pour(new byte[bytes]));
            return Flooder.ACKNOWLEDGED;
        });
    }

    private Running ofSinks(LongSupplier limitHits, Supplier<List<Traffic>> start) {
        LongSupplier handled = sinceNow(() -> sum(node -> Sink.HANDLED.get()));
        return new Running(start.get(), limitHits, handled, () -> {});
    }

    private LongSupplier refusals(MemoryUse... uses) {
        return sinceNow(() -> sum(node -> Stream.of(uses)
                .mapToLong(MemoryBudget.of(node.system())::refusals)
                .sum()));
    }

    private long sum(RemoteCall<Node, Long> count) {
        return cluster.nodes().stream().mapToLong(member -> member.call(count)).sum();
    }

    private List<ClusterNode> others() {
        return cluster.nodes().stream().filter(member -> member != victim).toList();
    }

    private static LongSupplier sinceNow(LongSupplier total) {
        long before = total.getAsLong();
        return () -> total.getAsLong() - before;
    }

    private static long senderPauses(Node node) {
        return ShardingStats.of(node.system()).senderPauses.sum();
    }

    private static long countEntries(Node node, List<String> ids) {
        int batch = 500;
        long entries = 0;
        for (int from = 0; from < ids.size(); from += batch) {
            List<CompletableFuture<Long>> counts = ids.subList(from, Math.min(ids.size(), from + batch)).stream()
                    .map(id -> node.entity(Register.class, id)
                            .ask(new Register.Count(), ASK_TIMEOUT)
                            .toCompletableFuture())
                    .toList();
            entries += counts.stream().mapToLong(CompletableFuture::join).sum();
        }
        return entries;
    }

    private static Socket requestWithoutReading(URI api, String id) throws IOException {
        String body = "{\"length\":" + UNREAD_REPLY_BYTES + ",\"tag\":0}";
        String request = "POST /entities/Sink/" + id + "/Fetch HTTP/1.1\r\nHost: " + api.getAuthority()
                + "\r\nContent-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        Socket socket = new Socket();
        socket.setReceiveBufferSize(1024);
        socket.connect(new InetSocketAddress(api.getHost(), api.getPort()));
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static String pick(List<String> ids, long number) {
        return ids.get((int) (number % ids.size()));
    }
}

package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.suites.Listing.Row;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.process.ProcessGoneException;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Writes, erases and lists the entities of each {@link Listing} through every running node, while a test disturbs the
 * cluster. A list that succeeds must contain all entities that are never erased, in the edition of its node.
 */
final class ListingClients implements AutoCloseable {
    private static final List<String> KEPT_IDS = idsOf(Listing.KEPT, 40);
    private static final List<String> ERASED_IDS = idsOf("erased-", 40);
    private static final int REQUESTS_PER_ROUND = 6;
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final Cluster cluster;
    private final List<Thread> threads = new ArrayList<>();
    private final List<String> markerIds = new ArrayList<>();
    private final Map<String, Integer> counts = new ConcurrentHashMap<>();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosed;

    /** The result of one attempt to read all pages; the rows are null if the view was unavailable. */
    private record Attempt(int edition, Map<String, Row> rows) implements Serializable {}

    /** Creates the entities that are never erased, waits for their rows, and starts the clients. */
    ListingClients(Cluster cluster) {
        this.cluster = cluster;
        ClusterNode first = cluster.living().get(0);
        for (Listing listing : Listing.values()) {
            writeAll(first, listing, KEPT_IDS);
            cluster.await(
                    listing + " has its first rows",
                    Cluster.PATIENCE,
                    () -> first.<Boolean>call(node -> listing.readRows(node).size() == KEPT_IDS.size()));
        }
        for (ClusterNode node : cluster.nodes()) {
            Random random = new Random(cluster.seed() + node.name().hashCode());
            repeat(node, listing -> change(node, listing, random.nextLong()));
            repeat(node, listing -> list(node, listing));
        }
    }

    /** Waits until each view has had more writes and erasures, and has been listed in each of the editions. */
    void awaitProgress(int... editions) {
        Map<String, Integer> before = Map.copyOf(counts);
        List<String> keys = new ArrayList<>();
        for (Listing listing : Listing.values()) {
            keys.addAll(List.of(listing + " writes", listing + " erasures"));
            IntStream.of(editions).forEach(edition -> keys.add(listing + " lists of edition " + edition));
        }
        cluster.await("the clients make progress", Cluster.PATIENCE, () -> {
            assertThat(keys).allMatch(key -> counts.getOrDefault(key, 0) > before.getOrDefault(key, 0));
            return true;
        });
        assertThat(violations).isEmpty();
    }

    /** Creates an entity of each kind through one node, and waits for its row on another one. */
    void requireRowsFollow(ClusterNode writer, ClusterNode reader, int edition) {
        String id = Listing.KEPT + "marker-" + markerIds.size();
        markerIds.add(id);
        for (Listing listing : Listing.values()) {
            writeAll(writer, listing, List.of(id));
            cluster.await(
                    listing + " on " + reader.name() + " has a row of edition " + edition + " for " + id,
                    Cluster.PATIENCE,
                    () -> reader.<Boolean>call(node -> listing.readRows(node).containsKey(id)));
            assertThat(reader.<Row>call(node -> listing.readRows(node).get(id)).edition())
                    .isEqualTo(edition);
        }
    }

    /** Waits until all purchases have finished and each node has exactly the rows that the entities' states give. */
    void requireRowsMatchStates(int edition) {
        List<String> ids = new ArrayList<>(KEPT_IDS);
        ids.addAll(ERASED_IDS);
        ids.addAll(markerIds);
        for (Listing listing : Listing.values()) {
            for (ClusterNode reader : cluster.living()) {
                cluster.await(listing + " on " + reader.name() + " matches the states", Cluster.PATIENCE, () -> {
                    Map<String, Row> rows = reader.call(listing::readRows);
                    assertThat(rows.values()).allMatch(row -> row.state().matches("count.*|.*DONE"));
                    assertThat(rows).isEqualTo(reader.call(node -> computeRows(node, listing, ids, edition)));
                    return true;
                });
                assertThat(reader.<Long>call(node -> listing.query(node)
                                .status()
                                .toCompletableFuture()
                                .join()
                                .failedEntities()))
                        .isZero();
            }
        }
    }

    /** Stops the clients, and fails if one of them has seen an incomplete list. */
    @Override
    public void close() {
        isClosed = true;
        cluster.await(
                "the clients stop", Cluster.PATIENCE, () -> threads.stream().noneMatch(Thread::isAlive));
        cluster.note("clients: " + new TreeMap<>(counts));
        assertThat(violations).isEmpty();
    }

    /** Retries, because a node that has lost its lease refuses writes. */
    private void writeAll(ClusterNode client, Listing listing, List<String> ids) {
        cluster.await(listing + " accepts writes", Cluster.PATIENCE, () -> {
            client.run(node ->
                    ids.stream().map(id -> listing.write(node, id)).toList().forEach(CompletableFuture::join));
            return true;
        });
    }

    private void repeat(ClusterNode node, Consumer<Listing> action) {
        Thread thread = new Thread(() -> {
            while (!isClosed) {
                for (Listing listing : Listing.values()) {
                    try {
                        action.accept(listing);
                    } catch (ProcessGoneException expected) {
                        // The node is being replaced.
                    } catch (RuntimeException | AssertionError failure) {
                        if (!failure.toString().contains("the target has not started yet")) {
                            violations.add(listing + " on " + node.name() + ": " + failure);
                        }
                    }
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        });
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
    }

    private void change(ClusterNode client, Listing listing, long seed) {
        client.call(node -> sendRequests(node, listing, new Random(seed)))
                .forEach(kind -> counts.merge(listing + " " + kind, 1, Integer::sum));
    }

    /** Returns the kinds of the requests that succeeded soon. Those that fail may or may not have taken effect. */
    private static List<String> sendRequests(Node node, Listing listing, Random random) {
        List<CompletableFuture<Optional<String>>> results = new ArrayList<>();
        for (int i = 0; i < REQUESTS_PER_ROUND; i++) {
            List<String> ids = i == 0 ? KEPT_IDS : ERASED_IDS;
            String id = ids.get(random.nextInt(ids.size()));
            boolean erases = i >= REQUESTS_PER_ROUND - 2;
            results.add(CompletableFuture.completedFuture(id)
                    .thenCompose(any -> erases
                            ? listing.erase(node, id).thenApply(done -> "erasures")
                            : listing.write(node, id).thenApply(done -> "writes"))
                    .orTimeout(LedgerRequests.BRIEFLY.toMillis(), TimeUnit.MILLISECONDS)
                    .handle((kind, failure) -> Optional.ofNullable(kind)));
        }
        return new ArrayList<>(
                results.stream().flatMap(result -> result.join().stream()).toList());
    }

    private void list(ClusterNode client, Listing listing) {
        Attempt attempt = client.call(node -> attemptToList(node, listing));
        if (attempt.rows() == null) {
            counts.merge(listing + " unavailable", 1, Integer::sum);
            return;
        }
        assertThat(attempt.rows().keySet()).containsAll(KEPT_IDS);
        assertThat(attempt.rows().values()).allMatch(row -> row.edition() == attempt.edition());
        counts.merge(listing + " lists of edition " + attempt.edition(), 1, Integer::sum);
    }

    private static Attempt attemptToList(Node node, Listing listing) {
        try {
            return new Attempt(ListingEdition.number(), listing.readRows(node));
        } catch (CompletionException failure) {
            if (failure.getCause() instanceof ViewUnavailable) {
                return new Attempt(ListingEdition.number(), null);
            }
            throw failure;
        }
    }

    private static Map<String, Row> computeRows(Node node, Listing listing, List<String> ids, int edition) {
        Map<String, CompletableFuture<Optional<Row>>> asked = new HashMap<>();
        ids.forEach(id -> asked.put(id, listing.computeRow(node, id, edition)));
        Map<String, Row> rows = new TreeMap<>();
        asked.forEach((id, row) -> row.join().ifPresent(present -> rows.put(id, present)));
        return rows;
    }

    private static List<String> idsOf(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }
}

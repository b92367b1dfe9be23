package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.persistence.reading.StoreReader.IdPage;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.SimulatedReads;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/** Runs one view on one incarnation of a simulated node. Not thread safe. */
final class SimulatedViewHost implements ViewHost, ChangeLog, CommittedStates.Source {
    /** Small pages let faults interrupt the build of a small view. */
    private static final int MAX_IDS_PER_PAGE = 5;

    private final SimulatedNode node;
    private final SimulatedReads reads;
    private final SimulatedViewStore.Database database;
    private final SimulatedChangeLog changes;
    private final ViewStore store;

    /** The change count of each durable state when this host last read it. */
    private final Map<String, Long> readChangeCounts = new HashMap<>();

    private int deliveredOffset;

    SimulatedViewHost(
            SimulatedNode node,
            String view,
            SimulatedViewStore.Database database,
            SimulatedChangeLog changes,
            Runnable onIncluded) {
        this.node = node;
        this.reads = new SimulatedReads(node, "view [" + view + "]");
        this.database = database;
        this.changes = changes;
        this.store = new SimulatedViewStore(database, reads, onIncluded);
    }

    /** Returns whether a filler on this host has been told of, or has read, every change of its type. */
    boolean hasSeenAllChanges(String entityType, Set<String> polledIds) {
        return deliveredOffset == changes.end(entityType)
                && polledIds.stream()
                        .map(id -> entityType + "|" + id)
                        .allMatch(id -> readChangeCounts.getOrDefault(id, -1L) == reads.changeCountOf(id));
    }

    @Override
    public boolean isServingRequests() {
        return true;
    }

    @Override
    public Platform platform() {
        return node.cluster().scheduler();
    }

    /** {@link SimulatedViews} repairs the writes of a replaced release, so that a test can keep its queries. */
    @Override
    public boolean hasLease() {
        return true;
    }

    @Override
    public ViewStore store() {
        return store;
    }

    @Override
    public ChangeLog changeLog() {
        return this;
    }

    @Override
    public CommittedStates statesOf(TableName table) {
        return reads.statesOf(table.entityType());
    }

    @Override
    public CommittedStates.Source source() {
        return this;
    }

    @Override
    public CompletableFuture<IdPage> listIds(String entityType, IdSource source, Optional<String> cursor, int limit) {
        return reads.request(false, () -> {
            String after = cursor.map(SimulatedViewHost::decodeCursor).orElse("");
            List<String> ids = reads.listIds(entityType).stream()
                    .filter(id -> id.compareTo(after) > 0)
                    .limit(MAX_IDS_PER_PAGE)
                    .toList();
            return new IdPage(
                    ids,
                    ids.size() < MAX_IDS_PER_PAGE
                            ? Optional.empty()
                            : Optional.of(encodeCursor(ids.get(ids.size() - 1))));
        });
    }

    private static String encodeCursor(String id) {
        return URLEncoder.encode(id, UTF_8);
    }

    private static String decodeCursor(String cursor) {
        return URLDecoder.decode(cursor, UTF_8);
    }

    @Override
    public Executor executor() {
        return node.executor();
    }

    @Override
    public Executor loadThreads(String view) {
        return reads.afterLatency();
    }

    @Override
    public Executor callbackThreads() {
        return node.executor();
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        node.cluster().scheduler().runAfter(delay.toNanos(), () -> executor().execute(task));
    }

    /** A commit wakes the readers up, so that idle time costs nothing. */
    @Override
    public CompletableFuture<?> whenMayHaveChanged(ViewStore.Table seen) {
        return database.whenChanged(seen).thenRunAsync(() -> {}, executor());
    }

    @Override
    public CompletableFuture<String> begin(String entityType, IdSource source) {
        return reads.request(false, () -> Integer.toString(changes.end(entityType)));
    }

    @Override
    public Feed follow(String entityType, IdSource source, String offset) {
        deliveredOffset = Integer.parseInt(offset);
        return new Feed() {
            private int position = Integer.parseInt(offset);
            private boolean isCanceled;

            @Override
            public CompletableFuture<Batch> next() {
                if (!isCanceled) {
                    deliveredOffset = position;
                }
                return changes.whenBeyond(entityType, position)
                        .thenComposeAsync(
                                changed -> isCanceled
                                        ? new CompletableFuture<Batch>()
                                        : reads.request(false, () -> changes.read(entityType, position)),
                                executor())
                        .thenApply(batch -> {
                            position = Integer.parseInt(batch.offset());
                            return batch;
                        });
            }

            @Override
            public void cancel() {
                isCanceled = true;
            }
        };
    }

    @Override
    public CompletableFuture<?> prune(Set<String> followedTypes) {
        return completedFuture(true);
    }

    @Override
    public CommittedStates.Revision readState(String persistenceId) {
        CommittedStates.Revision revision = reads.readState(persistenceId);
        readChangeCounts.put(persistenceId, reads.changeCountOf(persistenceId));
        return revision;
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String snapshotId) {
        return reads.readNewestSnapshot(snapshotId);
    }

    @Override
    public long replay(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        return reads.replay(persistenceId, fromSequenceNr, consumer);
    }
}

package dev.muster.runtime.view;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.persistence.reading.StoreReader.IdPage;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ChangeLog.Change;
import dev.muster.persistence.view.ViewStore.Problem;
import dev.muster.persistence.view.ViewStore.Progress;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.runtime.view.ChangeQueue.Lane;
import dev.muster.runtime.view.ChangeQueue.Load;
import dev.muster.runtime.view.LoadLimiter.Slot;
import dev.muster.runtime.view.RowLoader.Loaded;
import dev.muster.sharding.bridge.CommittedStates;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Builds a table and keeps it current, until it is stopped or an operation fails. Thread safe.
 *
 * <pre>
 *   change log ---------+
 *   list of ids (build) +--&gt; ChangeQueue --&gt; RowLoader --&gt; unwritten results --&gt; one commit at a time
 *   failures (retries) -+
 * </pre>
 *
 * <p>A build takes an offset in the change log first, and then lists the ids while it already follows the log. Rows
 * carry their entity's version, so the overlap does no harm. Each commit stores a position up to which all results have
 * been written, and succeeds only if no other filler has committed since. Two fillers are therefore safe, and choosing
 * one only avoids wasted work.
 *
 * <p>One pass runs at a time: the scan of the ids, or a retry of all failed entities. It ends when its last checkpoint
 * has been committed. Retries also poll the workflows that write patches, which the change log does not report.
 *
 * <p>Releases with different code can share a table, and any of their nodes may write a row. Once the last member with
 * some code has gone, a further scan therefore recomputes every row, while the table stays ready. The same happens for
 * settings; see {@link CodeRoles#settingsOf}. Such a scan writes only the rows that differ from the stored ones.
 */
final class TableFiller {
    private static final Logger LOG = OneLineLogger.of(TableFiller.class);

    private static final int MAX_WAITING_LOADS = 2000;
    private static final int MAX_UNWRITTEN_ROWS = 1000;
    private static final int IDS_PER_PAGE = 200;

    /** A pass collects this many results for one commit, or as many as it gets in {@link #PASS_COMMIT_NANOS}. */
    private static final int PASS_COMMIT_SIZE = 200;

    private static final long PASS_COMMIT_NANOS = Duration.ofSeconds(2).toNanos();

    /** Above this number, {@link #UNLISTED} is stored instead of the polled ids, and the next filler scans for them. */
    private static final int MAX_STORED_POLLED_IDS = 200;

    private static final String UNLISTED = "";

    /** Polls are this far apart on average, unless an entity would then wait longer than {@link #MAX_POLL_DELAY}. */
    private static final Duration POLL_SPACING = Duration.ofMillis(50);

    private static final Duration MAX_POLL_DELAY = Duration.ofSeconds(50);
    private static final Backoff RETRY_BACKOFF = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(1));

    /** A new offset without any rows is stored only this often. */
    private static final long IDLE_COMMIT_NANOS = Duration.ofSeconds(30).toNanos();

    private final TableName name;
    private final ViewHost host;
    private final RowLoader<?> loader;
    private final CommittedStates states;
    private final ViewCounters counters;
    private final IdSource idSource;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final ChangeQueue queue = new ChangeQueue();
    private final Map<String, Row> unwrittenRows = new LinkedHashMap<>();

    /** Why each loaded entity has failed; empty if it has not. */
    private final Map<String, Optional<String>> unwrittenOutcomes = new LinkedHashMap<>();

    /** The last loaded version of each entity that writes patches. */
    private final Map<String, Long> polledVersions = new LinkedHashMap<>();

    /** The lanes that are waiting for a slot. */
    private final Set<Lane> claimingLanes = EnumSet.noneOf(Lane.class);

    private final ChangeLog.Feed feed;
    private Table table;

    /** The position after everything that has been queued. */
    private FillPosition queued;

    /** The position up to which everything has been loaded. */
    private FillPosition loaded;

    /** The {@link CodeHash} of each member that declares the table, and the {@linkplain CodeRoles#settingsOf settings}. */
    private Set<String> memberCodes;

    private Pass pass;
    private long handledPasses;
    private byte[] lastRetriedId = new byte[0];
    private int retryCount;

    /** Identifies the timer of the scheduled pass. */
    private long passTimerId;

    /** Whether the store has failed since the pass began, which keeps a build from ending. */
    private boolean hasStoreFailed;

    /** Whether an earlier filler has polled entities that this one has not found yet. */
    private boolean lacksPolledIds;

    private boolean isRescanning;
    private boolean isRecomputing;
    private boolean isReadingFeed;
    private boolean isReadingPage;
    private boolean isCommitting;
    private boolean isCommitDue;

    /** Whether the unwritten rows include some that a pass has loaded for a ready table, and that may be stored already. */
    private boolean hasRecomputedRows;

    private long lastCommitNanos;
    private long oldestUnwrittenMillis = Long.MAX_VALUE;
    private long oldestCommittingMillis = Long.MAX_VALUE;

    private enum Pass {
        SCANNING,
        RETRYING,
        /** All entities of the pass have been queued. */
        FINISHING,
        SCHEDULED,
        NONE
    }

    /** Creates a filler that continues from a table's stored position. */
    TableFiller(LocalView<?> view, Table table, FillPosition position) {
        this.name = view.tableName();
        this.host = view.host();
        this.loader = view.loader();
        this.states = view.states();
        this.counters = view.counters();
        this.idSource = view.idSource();
        this.table = table;
        this.memberCodes = view.memberCodes();
        this.queued = position.withCodesAdded(memberCodes);
        this.loaded = queued;
        this.pass = position.isScanning() ? Pass.SCANNING : Pass.RETRYING;
        this.hasStoreFailed = position.isScanning() && table.problemCount() > 0; // An earlier filler knew why.
        this.isRecomputing = position.isReady() && position.isScanning();
        this.lastCommitNanos = host.platform().nanoTime();
        FillPosition.polledIdsOf(table.progress()).forEach(id -> polledVersions.put(id, 0L));
        this.lacksPolledIds = polledVersions.remove(UNLISTED) != null;
        this.feed = host.changeLog().follow(name.entityType(), idSource, position.offset());
    }

    /** Returns a future that fails with the first failure, or completes when the filler is stopped. */
    synchronized CompletableFuture<Void> start() {
        if (!table.progress().isReady()) {
            LOG.info("Building the view [{}]", name.view());
        }
        // The running loads may all block in the view's function, and then no result would start the next ones.
        loader.whenLimitRises(() -> after(Duration.ZERO, () -> {}));
        advance();
        return ended;
    }

    /** Commits even if nothing has changed, which shows the other nodes that the table has a worker. */
    synchronized void commitIfIdleFor(Duration time) {
        if (!isCommitting && host.platform().nanoTime() - lastCommitNanos >= time.toNanos()) {
            resume(() -> isCommitDue = true);
        }
    }

    synchronized void setMemberCodes(Set<String> codes) {
        if (!codes.equals(memberCodes)) {
            resume(() -> {
                memberCodes = codes;
                addToPass(List.of(), false, queued.withCodesAdded(codes));
                if (pass == Pass.SCHEDULED && hasRowsOfOtherCode()) {
                    pass = Pass.NONE; // The next commit schedules an earlier one.
                }
            });
        }
    }

    private boolean hasRowsOfOtherCode() {
        return queued.isReady() && !memberCodes.containsAll(queued.codes());
    }

    synchronized void stop() {
        ended.complete(null);
        feed.cancel();
    }

    /** Returns when the oldest change happened that is known and not written, or {@code Long.MAX_VALUE}. */
    synchronized long oldestChangeMillis() {
        return Math.min(queue.oldestChangeMillis(), Math.min(oldestUnwrittenMillis, oldestCommittingMillis));
    }

    synchronized Table table() {
        return table;
    }

    /** Returns whether the store has failed to read some entities, so that the build cannot end yet. */
    synchronized boolean isWaitingForStore() {
        return hasStoreFailed && !queued.isReady();
    }

    synchronized Set<String> polledIds() {
        return Set.copyOf(polledVersions.keySet());
    }

    /** Returns whether the table is ready, and contains every change that the feed has delivered. */
    synchronized boolean isIdle() {
        return table.progress().isReady()
                && queue.isEmpty()
                && !isCommitting
                && !isReadingPage
                && !lacksPolledIds
                && !hasRowsOfOtherCode();
    }

    /** Starts whatever can start. Every result ends with a call of this method. */
    private void advance() {
        if (!isReadingFeed && queue.waitingCount(Lane.CHANGES) < MAX_WAITING_LOADS) {
            isReadingFeed = true;
            run(feed::next, this::onChanges);
        }
        if (!isReadingPage && queue.waitingCount(Lane.BACKGROUND) < IDS_PER_PAGE) {
            readNextPage();
        }
        if (unwrittenOutcomes.size() < MAX_UNWRITTEN_ROWS) {
            claimSlot(Lane.CHANGES);
            claimSlot(Lane.BACKGROUND);
        }
        if (!isCommitting && !isCollecting()) {
            commitIfNeeded();
        }
    }

    /** Returns whether the next commit should wait for more results of a pass. A commit costs far more than a load. */
    private boolean isCollecting() {
        return queue.canStart(Lane.BACKGROUND, loader.maxRunningLoads())
                && !isCommitDue
                && unwrittenOutcomes.size() < PASS_COMMIT_SIZE
                && host.platform().nanoTime() - lastCommitNanos < PASS_COMMIT_NANOS;
    }

    private void onChanges(ChangeLog.Batch batch) {
        isReadingFeed = false;
        long oldestMillis = Long.MAX_VALUE;
        List<String> ids = new ArrayList<>();
        for (Change change : batch.changes()) {
            ids.add(change.entityId());
            oldestMillis = Math.min(oldestMillis, change.storedAt().toEpochMilli());
            if (change.isErasure()) { // The row goes even if the application's code is blocked.
                loader.forget(change.entityId());
                isCommitDue = true;
                addRow(
                        change.entityId(),
                        RowCodec.encodeAbsence(change.entityId(), states.versionOf(change.version())));
            }
        }
        queued = queued.withOffset(batch.offset());
        queue.add(Lane.CHANGES, ids, false, queued, oldestMillis);
    }

    private void addToPass(List<String> ids, boolean isRetry, FillPosition position) {
        queued = position;
        queue.add(Lane.BACKGROUND, ids, isRetry, position, Long.MAX_VALUE);
    }

    private void readNextPage() {
        if (pass == Pass.SCANNING) {
            isReadingPage = true;
            run(() -> host.listIds(name.entityType(), idSource, queued.scanCursor(), IDS_PER_PAGE), this::onIds);
        } else if (pass == Pass.RETRYING && table.problemCount() == 0) {
            onFailedEntities(List.of());
        } else if (pass == Pass.RETRYING) {
            isReadingPage = true;
            run(() -> host.store().listProblems(table.id(), lastRetriedId, IDS_PER_PAGE), this::onFailedEntities);
        }
    }

    private void onIds(IdPage page) {
        isReadingPage = false;
        addToPass(page.ids(), false, queued.withScanCursor(page.next()));
        if (page.next().isEmpty()) {
            finishPass(List.of());
        }
    }

    private void onFailedEntities(List<Problem> problems) {
        isReadingPage = false;
        List<String> ids = problems.stream()
                .map(problem -> RowCodec.decodeFailure(problem).entityId())
                .toList();
        addToPass(ids, true, queued);
        if (problems.size() < IDS_PER_PAGE) {
            lastRetriedId = new byte[0];
            finishPass(List.copyOf(polledVersions.keySet()));
        } else {
            lastRetriedId = problems.get(problems.size() - 1).id();
        }
    }

    private void finishPass(List<String> lastIds) {
        pass = Pass.FINISHING;
        addToPass(lastIds, true, queued.withPassFinished());
    }

    private void onPassCommitted() {
        pass = Pass.NONE;
        if (isRecomputing) {
            isRecomputing = false;
            LOG.info("Recomputed the rows of the view [{}]", name.view());
        }
        lacksPolledIds &= !isRescanning;
        isRescanning = false;
        boolean mayImprove = table.problemCount() > 0 && hasStoreFailed;
        if (!queued.isReady() && !mayImprove) {
            addToPass(List.of(), false, queued.asReady());
        }
    }

    private void scheduleRetriesIfNeeded() {
        if (pass != Pass.NONE) {
            return;
        }
        if (table.problemCount() == 0 && polledVersions.isEmpty() && !lacksPolledIds && !hasRowsOfOtherCode()) {
            retryCount = 0;
            return;
        }
        pass = Pass.SCHEDULED;
        Duration pollDelay = Collections.min(List.of(POLL_SPACING.multipliedBy(polledVersions.size()), MAX_POLL_DELAY));
        Duration delay = hasStoreFailed
                ? Backoff.MAX_STORE_DELAY
                : Collections.max(List.of(RETRY_BACKOFF.delay(++retryCount), pollDelay));
        long timerId = ++passTimerId;
        after(hasRowsOfOtherCode() ? Duration.ZERO : delay, () -> {
            if (pass != Pass.SCHEDULED || timerId != passTimerId) {
                return;
            }
            isRescanning = lacksPolledIds && queued.isReady();
            if (hasRowsOfOtherCode()) {
                LOG.info(
                        "Recomputing the rows of the view [{}], because the code or the settings may have changed",
                        name.view());
                isRescanning = true;
                isRecomputing = true;
                queued = queued.withCodes(memberCodes);
                polledVersions.replaceAll((id, version) -> 0L);
            }
            pass = isRescanning ? Pass.SCANNING : Pass.RETRYING;
            queued = isRescanning ? queued.withScanRestarted() : queued;
            hasStoreFailed = false;
        });
    }

    private void claimSlot(Lane lane) {
        if (queue.canStart(lane, loader.maxRunningLoads()) && claimingLanes.add(lane)) {
            loader.budget().limiterOf(lane).claim(host, slot -> startLoad(lane, slot));
        }
    }

    private synchronized void startLoad(Lane lane, Slot slot) {
        claimingLanes.remove(lane);
        Load load = ended.isDone() ? null : queue.start(lane, loader.maxRunningLoads());
        if (load == null) {
            slot.release();
            resume(() -> {}); // A commit may have been waiting for this load.
            return;
        }
        resume(() -> run(
                () -> loader.load(load.entityId, load.isRetry, slot).whenComplete((result, failure) -> slot.release()),
                result -> {
                    isCommitDue |= lane == Lane.CHANGES;
                    hasRecomputedRows |=
                            lane == Lane.BACKGROUND && table.progress().isReady();
                    onLoaded(load, result);
                }));
    }

    private void onLoaded(Load load, Loaded result) {
        oldestUnwrittenMillis = Math.min(oldestUnwrittenMillis, queue.finish(load));
        String id = load.entityId;
        Row row = result.row();
        RowLoader.Failure failure = result.failure();
        if (row != null
                && failure == null
                && table.problemCount() == 0
                && !isCommitting
                && !unwrittenOutcomes.containsKey(id)
                && Long.valueOf(row.version()).equals(polledVersions.get(id))) {
            return; // Writing the same row again would make every watch read its page.
        }
        if (row != null) {
            addRow(id, row);
        }
        if (failure != null) {
            if (failure.isTemporary() && !hasStoreFailed && pass == Pass.SCHEDULED) {
                pass = Pass.NONE; // The next commit schedules an earlier one.
            }
            hasStoreFailed |= failure.isTemporary();
            counters.onFailure(host.platform().nanoTime(), () -> logFailure(id, failure));
        }
        if (!result.isUnread()) {
            updatePolling(id, result);
        }
        unwrittenOutcomes.put(id, Optional.ofNullable(failure).map(RowLoader.Failure::reason));
    }

    private void updatePolling(String id, Loaded result) {
        Row row = result.row();
        if (!result.isPatched() || row == null) {
            polledVersions.remove(id);
            return;
        }
        Long previous = polledVersions.put(id, row.version());
        if ((previous == null || previous != row.version()) && queued.isReady()) {
            retryCount = 0;
        }
    }

    private void logFailure(String id, RowLoader.Failure failure) {
        String format = "The view [{}] has no current row for {} [{}], and will retry: [{}]";
        LOG.warn(format, name.view(), name.entityType(), id, failure.reason(), failure.cause());
    }

    private void addRow(String id, Row row) {
        unwrittenRows.merge(id, row, (earlier, later) -> later.version() >= earlier.version() ? later : earlier);
    }

    private void commitIfNeeded() {
        loaded = queue.takePassed().orElse(loaded);
        FillPosition position = loaded;
        Progress stored = table.progress();
        Progress progress = position.withCodesAdded(queued.codes())
                .toProgress(
                        lacksPolledIds || polledVersions.size() > MAX_STORED_POLLED_IDS
                                ? List.of(UNLISTED)
                                : polledVersions.keySet());
        boolean isOffsetDue = host.platform().nanoTime() - lastCommitNanos >= IDLE_COMMIT_NANOS;
        Progress compared =
                isOffsetDue ? progress : new Progress(stored.offset(), progress.scanPosition(), progress.isReady());
        if (!isCommitDue && unwrittenRows.isEmpty() && unwrittenOutcomes.isEmpty() && compared.equals(stored)) {
            if (onPositionStored(position)) {
                commitIfNeeded();
            }
            return;
        }
        List<Row> rows = List.copyOf(unwrittenRows.values());
        List<Problem> problems = new ArrayList<>();
        List<byte[]> solved = new ArrayList<>();
        unwrittenOutcomes.forEach((id, reason) -> {
            if (reason.isPresent()) {
                problems.add(RowCodec.encodeFailure(id, host.platform().currentTimeMillis(), reason.get()));
            } else if (table.problemCount() > 0) {
                solved.add(RowCodec.encodeId(id));
            }
        });
        unwrittenRows.clear();
        unwrittenOutcomes.clear();
        oldestCommittingMillis = oldestUnwrittenMillis;
        oldestUnwrittenMillis = Long.MAX_VALUE;
        isCommitting = true;
        isCommitDue = false;
        Consumer<List<Row>> commit = changed -> run(
                () -> host.store().commit(table.id(), table.step(), progress, changed, problems, solved),
                committed -> onCommitted(committed, position, changed.size()));
        if (hasRecomputedRows && !rows.isEmpty()) {
            run(
                    () -> host.store()
                            .read(table.id(), rows.stream().map(Row::id).toList()),
                    storedRows -> commit.accept(retainChanged(rows, storedRows)));
        } else {
            commit.accept(rows);
        }
        hasRecomputedRows = false;
    }

    private static List<Row> retainChanged(List<Row> rows, List<Row> storedRows) {
        Map<byte[], Row> storedById = new TreeMap<>(FieldFilter.KEY_ORDER);
        storedRows.forEach(stored -> storedById.put(stored.id(), stored));
        return rows.stream()
                .filter(row -> {
                    Row stored = storedById.get(row.id());
                    return stored == null || row.changes(stored);
                })
                .toList();
    }

    private void onCommitted(Optional<Table> committed, FillPosition position, int rowCount) {
        boolean wasReady = table.progress().isReady();
        table = committed.orElseThrow(SupersededException::new);
        isCommitting = false;
        oldestCommittingMillis = Long.MAX_VALUE;
        lastCommitNanos = host.platform().nanoTime();
        counters.onRowsWritten(rowCount);
        if (!wasReady && position.isReady()) {
            LOG.info("Built the view [{}]; the rows of {} entities failed", name.view(), table.problemCount());
        }
        onPositionStored(position);
    }

    /** Returns whether a pass has ended there, which may have added a checkpoint. */
    private boolean onPositionStored(FillPosition position) {
        boolean endsPass = position.finishedPasses() > handledPasses;
        if (endsPass) {
            handledPasses = position.finishedPasses();
            onPassCommitted();
        }
        scheduleRetriesIfNeeded();
        return endsPass;
    }

    private void after(Duration delay, Runnable action) {
        host.schedule(delay, () -> resume(action));
    }

    /** Starts an operation, and handles its result on another thread. A failure ends the filler. */
    private <T> void run(Supplier<CompletableFuture<T>> operation, Consumer<T> onResult) {
        CompletableFuture<?> unused = CompletableFuture.completedFuture(true)
                .thenCompose(now -> operation.get())
                .whenCompleteAsync(
                        (result, failure) -> {
                            if (failure == null) {
                                resume(() -> onResult.accept(result));
                            } else {
                                fail(failure);
                            }
                        },
                        host.executor());
    }

    private synchronized void resume(Runnable action) {
        if (!ended.isDone()) {
            try {
                action.run();
                advance();
            } catch (RuntimeException | AssertionError failure) {
                fail(failure);
            }
        }
    }

    private synchronized void fail(Throwable failure) {
        ended.completeExceptionally(Failures.unwrap(failure));
        feed.cancel();
    }

    /** Another filler has written to the table, or the table has been retired. */
    static final class SupersededException extends RuntimeException {
        private static final long serialVersionUID = 1;

        SupersededException() {
            super("another node has changed the view's table", null, false, false);
        }
    }
}

package dev.muster.persistence.cassandra;

import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A model of the index tables and of snapshot deletions, whose requests interleave with those of the partitions. */
final class SimulatedErasureStore implements ErasureStore, EventIndex {
    private static final long FIRST_SECOND = 1_800_000_000L;
    private static final long SECONDS_PER_DAY = 86_400;

    private final SimulatedPartitions partitions;
    private final TreeMap<Long, List<Job>> jobs = new TreeMap<>();
    private final Set<Job> removed = new HashSet<>();
    private final Map<String, Long> closed = new HashMap<>();
    private final Map<String, Long> snapshotsDeletedBelow = new TreeMap<>();
    private final List<IndexEntry> entries = new ArrayList<>();
    private Duration elapsed = Duration.ZERO;
    private long tombstonesRead;

    SimulatedErasureStore(SimulatedPartitions partitions) {
        this.partitions = partitions;
    }

    void advance(Duration duration) {
        elapsed = elapsed.plus(duration);
    }

    /** Returns a clock with the given skew. Waiting on it advances the time of all clocks. */
    AsyncClock clock(Duration ahead) {
        return new AsyncClock() {
            @Override
            public long millis() {
                return (FIRST_SECOND + 60) * 1000 + elapsed.plus(ahead).toMillis();
            }

            @Override
            public long nanos() {
                return elapsed.toNanos();
            }

            @Override
            public CompletableFuture<Boolean> completeAfter(Duration delay) {
                CompletableFuture<Boolean> done = new CompletableFuture<>();
                partitions.later(() -> {
                    advance(delay);
                    done.complete(true);
                });
                return done;
            }
        };
    }

    List<IndexEntry> entries() {
        return entries;
    }

    Map<String, Long> snapshotsDeletedBelow() {
        return snapshotsDeletedBelow;
    }

    long tombstonesRead() {
        return tombstonesRead;
    }

    @Override
    public CompletableFuture<?> add(Job job) {
        return partitions.eventually(() ->
                jobs.computeIfAbsent(job.second(), second -> new ArrayList<>()).add(job));
    }

    @Override
    public CompletableFuture<?> remove(Job job) {
        return partitions.eventually(() -> removed.add(job));
    }

    @Override
    public CompletableFuture<List<Job>> readJobs(long second, int limit) {
        return partitions.eventually(() -> {
            tombstonesRead += jobsOf(second).filter(removed::contains).count();
            return jobsOf(second)
                    .filter(job -> !removed.contains(job))
                    .limit(limit)
                    .toList();
        });
    }

    @Override
    public CompletableFuture<List<Job>> readJobs(long second, String persistenceId, long endSequenceNr) {
        return partitions.eventually(() -> jobsOf(second)
                .filter(job -> !removed.contains(job)
                        && job.attempt().persistenceId().equals(persistenceId)
                        && job.attempt().endSequenceNr() == endSequenceNr)
                .toList());
    }

    @Override
    public CompletableFuture<?> deleteSnapshotsBelow(String snapshotId, long endSequenceNr) {
        return partitions.eventually(() -> snapshotsDeletedBelow.merge(snapshotId, endSequenceNr, Math::max));
    }

    @Override
    public CompletableFuture<Boolean> addOrFail(IndexEntry entry) {
        return partitions.eventually(() -> entries.add(entry));
    }

    @Override
    public CompletableFuture<Long> readLastClosedSecond(String type) {
        return partitions.eventually(() -> closed.getOrDefault(type, FIRST_SECOND - 1));
    }

    @Override
    public CompletableFuture<Boolean> closeSecondsUpToOrFail(String type, long second) {
        return partitions.eventually(() -> closed.merge(type, second, Math::max) >= second);
    }

    @Override
    public CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long fromSecond, long toSecond) {
        long last = Math.min(toSecond, (fromSecond / SECONDS_PER_DAY + 1) * SECONDS_PER_DAY - 1);
        return partitions.eventually(() ->
                new SecondsPage(List.copyOf(jobs.subMap(fromSecond, last + 1).keySet()), last + 1));
    }

    private Stream<Job> jobsOf(long second) {
        return jobs.getOrDefault(second, List.of()).stream();
    }
}

package dev.muster.persistence.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** Holds the rows of views in a simulation. Its futures are complete when they are returned. */
public final class InMemoryViewStore implements ViewStore {
    private static final Comparator<byte[]> KEY_ORDER = Arrays::compareUnsigned;

    @GuardedBy("this")
    private final Map<Long, Contents> tables = new LinkedHashMap<>();

    private long lastTableId;

    private static final class Contents {
        final long id;
        final String name;
        final Map<byte[], Row> rows = new TreeMap<>(KEY_ORDER);
        final NavigableMap<byte[], Problem> problems = new TreeMap<>(KEY_ORDER);

        /** The bodies by key, for the ids and for each index. */
        final List<NavigableMap<byte[], byte[]>> indexes = new ArrayList<>();

        Progress progress = Progress.NONE;
        long step;
        long changeCount;

        Contents(long id, String name) {
            this.id = id;
            this.name = name;
            for (int index = 0; index <= MAX_INDEXES; index++) {
                indexes.add(new TreeMap<>(KEY_ORDER));
            }
        }

        Table describe() {
            return new Table(id, name, step, progress, changeCount, problems.size());
        }

        void put(Row row) {
            Row stored = rows.get(row.id());
            if (stored != null && stored.version() > row.version()) {
                return;
            }
            if (stored != null) {
                indexes.get(0).remove(stored.id());
                for (int i = 0; i < stored.keys().size(); i++) {
                    indexes.get(i + 1).remove(stored.keys().get(i));
                }
            }
            rows.put(row.id(), row);
            byte[] body = row.body();
            if (body != null) {
                indexes.get(0).put(row.id(), body);
                for (int i = 0; i < row.keys().size(); i++) {
                    indexes.get(i + 1).put(row.keys().get(i), body);
                }
            }
            changeCount++;
        }

        Stream<Hit> find(int index, Range range, boolean isDescending) {
            if (KEY_ORDER.compare(range.from(), range.to()) >= 0) {
                return Stream.empty();
            }
            NavigableMap<byte[], byte[]> found = indexes.get(index).subMap(range.from(), true, range.to(), false);
            return (isDescending ? found.descendingMap() : found)
                    .entrySet().stream()
                            .map(entry -> new Hit(
                                    Arrays.copyOfRange(entry.getKey(), range.prefixLength(), entry.getKey().length),
                                    entry.getValue()));
        }
    }

    @Override
    public synchronized CompletableFuture<Table> open(String name) {
        Contents table = tables.values().stream()
                .filter(candidate -> candidate.name.equals(name))
                .findFirst()
                .orElseGet(() -> new Contents(++lastTableId, name));
        tables.put(table.id, table);
        return completedFuture(table.describe());
    }

    @Override
    public synchronized CompletableFuture<List<Table>> listTables() {
        return completedFuture(tables.values().stream().map(Contents::describe).toList());
    }

    @Override
    public synchronized CompletableFuture<Optional<Table>> commit(
            long table, long step, Progress progress, List<Row> rows, List<Problem> problems, List<byte[]> solved) {
        Contents contents = tables.get(table);
        if (contents == null || contents.step != step) {
            return completedFuture(Optional.empty());
        }
        int formerProblemCount = contents.problems.size();
        rows.forEach(contents::put);
        solved.forEach(contents.problems::remove);
        for (Problem problem : problems) {
            contents.problems.merge(
                    problem.id(), problem, (first, next) -> new Problem(next.id(), first.sinceMillis(), next.body()));
        }
        if (contents.problems.size() != formerProblemCount || contents.progress.isReady() != progress.isReady()) {
            contents.changeCount++;
        }
        contents.step++;
        contents.progress = progress;
        return completedFuture(Optional.of(contents.describe()));
    }

    @Override
    public synchronized CompletableFuture<Boolean> write(long table, List<Row> rows) {
        Contents contents = tables.get(table);
        if (contents != null) {
            rows.forEach(contents::put);
        }
        return completedFuture(contents != null);
    }

    @Override
    public synchronized CompletableFuture<List<Row>> read(long table, List<byte[]> ids) {
        Contents contents = tables.get(table);
        return completedFuture(
                contents == null
                        ? List.of()
                        : ids.stream()
                                .map(contents.rows::get)
                                .filter(Objects::nonNull)
                                .toList());
    }

    @Override
    public CompletableFuture<Optional<Answer<List<Hit>>>> scan(
            long table, int index, List<Range> ranges, boolean isDescending, int limit) {
        return query(
                table,
                contents -> ranges.stream()
                        .flatMap(range ->
                                contents.find(index, range, isDescending).limit(limit))
                        .sorted(Comparator.comparing(Hit::position, isDescending ? KEY_ORDER.reversed() : KEY_ORDER))
                        .limit(limit)
                        .toList());
    }

    @Override
    public CompletableFuture<Optional<Answer<Long>>> count(long table, int index, List<Range> ranges) {
        return query(
                table,
                contents -> ranges.stream()
                        .mapToLong(range -> contents.find(index, range, false).count())
                        .sum());
    }

    private synchronized <T> CompletableFuture<Optional<Answer<T>>> query(long table, Function<Contents, T> query) {
        return completedFuture(Optional.ofNullable(tables.get(table))
                .filter(contents -> contents.progress.isReady())
                .map(contents -> new Answer<>(query.apply(contents), contents.problems.size())));
    }

    @Override
    public synchronized CompletableFuture<List<Problem>> listProblems(long table, byte[] afterId, int limit) {
        Contents contents = tables.get(table);
        return completedFuture(
                contents == null
                        ? List.of()
                        : contents.problems.tailMap(afterId, false).values().stream()
                                .limit(limit)
                                .toList());
    }

    @Override
    public synchronized CompletableFuture<?> retire(long table) {
        tables.remove(table);
        return completedFuture(true);
    }

    @Override
    public CompletableFuture<Boolean> purge() {
        return completedFuture(false);
    }
}

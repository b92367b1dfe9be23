package dev.muster.runtime.view;

import dev.muster.persistence.view.InMemoryViewStore;
import dev.muster.persistence.view.ViewStore;
import dev.muster.sharding.testkit.simulation.SimulatedReads;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A simulated node's connection to the rows in memory, with latency and faults. Not thread safe.
 *
 * @param onIncluded runs when a query writes rows
 */
record SimulatedViewStore(Database database, SimulatedReads connection, Runnable onIncluded) implements ViewStore {
    /** The rows that all nodes of a simulation share. */
    static final class Database {
        private final ViewStore memory = new InMemoryViewStore();
        private CompletableFuture<Void> nextWrite = new CompletableFuture<>();

        Optional<Table> find(String name) {
            return memory.listTables().join().stream()
                    .filter(table -> table.name().equals(name))
                    .findFirst();
        }

        List<Problem> problemsOf(Table table) {
            return memory.listProblems(table.id(), new byte[0], Integer.MAX_VALUE)
                    .join();
        }

        /** Completes at once if a table has changed since it was seen, and otherwise at the next write. */
        CompletableFuture<?> whenChanged(Table seen) {
            return find(seen.name()).equals(Optional.of(seen)) ? nextWrite : CompletableFuture.completedFuture(true);
        }

        /** Writes rows in place of a worker, and marks their table as built. */
        void writeReady(String name, List<Row> rows) {
            Table table = memory.open(name).join();
            memory.commit(table.id(), table.step(), new Progress("", "", true), rows, List.of(), List.of())
                    .join();
            onWritten();
        }

        private void onWritten() {
            CompletableFuture<Void> written = nextWrite;
            nextWrite = new CompletableFuture<>();
            written.complete(null);
        }
    }

    private <T> CompletableFuture<T> read(Function<ViewStore, CompletableFuture<T>> query) {
        return connection.request(false, () -> query.apply(database.memory).join());
    }

    private <T> CompletableFuture<T> change(Function<ViewStore, CompletableFuture<T>> write) {
        return connection.request(true, () -> {
            T result = write.apply(database.memory).join();
            database.onWritten();
            return result;
        });
    }

    @Override
    public CompletableFuture<Table> open(String name) {
        return read(memory -> memory.open(name));
    }

    @Override
    public CompletableFuture<List<Table>> listTables() {
        return read(ViewStore::listTables);
    }

    @Override
    public CompletableFuture<Optional<Table>> commit(
            long table, long step, Progress progress, List<Row> rows, List<Problem> problems, List<byte[]> solved) {
        return change(memory -> memory.commit(table, step, progress, rows, problems, solved));
    }

    @Override
    public CompletableFuture<Boolean> write(long table, List<Row> rows) {
        return change(memory -> {
            onIncluded.run();
            return memory.write(table, rows);
        });
    }

    @Override
    public CompletableFuture<List<Row>> read(long table, List<byte[]> ids) {
        return read(memory -> memory.read(table, ids));
    }

    @Override
    public CompletableFuture<Optional<Answer<List<Hit>>>> scan(
            long table, int index, List<Range> ranges, boolean isDescending, int limit) {
        return read(memory -> memory.scan(table, index, ranges, isDescending, limit));
    }

    @Override
    public CompletableFuture<Optional<Answer<Long>>> count(long table, int index, List<Range> ranges) {
        return read(memory -> memory.count(table, index, ranges));
    }

    @Override
    public CompletableFuture<List<Problem>> listProblems(long table, byte[] afterId, int limit) {
        return read(memory -> memory.listProblems(table, afterId, limit));
    }

    @Override
    public CompletableFuture<?> retire(long table) {
        return change(memory -> memory.retire(table).thenApply(retired -> true));
    }

    @Override
    public CompletableFuture<Boolean> purge() {
        return change(ViewStore::purge);
    }
}

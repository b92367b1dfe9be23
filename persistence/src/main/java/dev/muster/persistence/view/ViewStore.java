package dev.muster.persistence.view;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Holds the rows of views. It sees only bytes, and compares them as unsigned values, so all implementations return the
 * same results and none builds SQL from an application's text. Each method is atomic.
 *
 * <p>A store is thread safe and never blocks. Every future completes within {@link #TIME_LIMIT} or shortly after it,
 * possibly on the store's own threads.
 */
@SuppressWarnings("ArrayRecordComponent") // The records only carry arguments and results, and are never compared.
public interface ViewStore {
    int MAX_INDEXES = 8;
    int MAX_KEY_BYTES = 2000;
    Duration TIME_LIMIT = Duration.ofSeconds(10);

    /**
     * The logical table of one definition of a view.
     *
     * @param id is never used for another table, even after this one has been purged
     * @param name identifies the definition, in at most 300 characters without NUL
     * @param step the number of {@linkplain #commit commits}
     * @param changeCount rises whenever a row, the number of problems or the readiness may have changed
     */
    record Table(long id, String name, long step, Progress progress, long changeCount, long problemCount) {}

    /** How far a table has been filled. The store interprets only {@code isReady}. The texts contain no NUL. */
    record Progress(String offset, String scanPosition, boolean isReady) {
        public static final Progress NONE = new Progress("", "", false);
    }

    /**
     * The row of an entity. It replaces a stored row unless that has a higher version.
     *
     * @param body null if the entity has no row; the version is stored anyway, to reject late writers
     * @param keys the row's unique key in each index, starting with index 1; empty if the body is null
     */
    record Row(byte[] id, long version, byte @Nullable [] body, List<byte[]> keys) {
        /** Returns whether writing this row would change the stored row of the same entity. */
        public boolean changes(Row stored) {
            return version == stored.version
                    ? !Arrays.equals(body, stored.body) || !Arrays.deepEquals(keys.toArray(), stored.keys.toArray())
                    : version > stored.version;
        }
    }

    /** Records why an entity's row is missing or outdated. It does not replace a stored problem's {@code sinceMillis}. */
    record Problem(byte[] id, long sinceMillis, byte[] body) {}

    /**
     * The keys from {@code from}, inclusive, to {@code to}, exclusive.
     *
     * @param prefixLength how many leading bytes of each key do not take part in the order of a scan
     */
    record Range(byte[] from, byte[] to, int prefixLength) {}

    /** A row that a scan has found, and its key without the prefix of its range. */
    record Hit(byte[] position, byte[] body) {}

    /** The result of a query, and the table's number of problems at the same moment. */
    record Answer<T>(T value, long problemCount) {}

    /** Returns the table with a name, and creates it with {@link Progress#NONE} if there is none. */
    CompletableFuture<Table> open(String name);

    /** Returns the tables that have not been retired. Creates nothing, not even the store's own schema. */
    CompletableFuture<List<Table>> listTables();

    /**
     * Writes rows, problems and progress, and returns the table as it is afterward. Changes nothing and returns empty
     * if the table is retired or is not at the given step. No id occurs twice among the rows, or twice among the
     * problems and the solved ids together.
     *
     * @param solved the ids whose problems are deleted, if they have any
     */
    CompletableFuture<Optional<Table>> commit(
            long table, long step, Progress progress, List<Row> rows, List<Problem> problems, List<byte[]> solved);

    /** Writes rows with distinct ids, and leaves the step alone. Returns false if the table is retired. */
    CompletableFuture<Boolean> write(long table, List<Row> rows);

    /** Returns the stored rows with these ids, including those without a body. */
    CompletableFuture<List<Row>> read(long table, List<byte[]> ids);

    /**
     * Returns the first rows in 1 to 100 disjoint ranges of an index, ordered by {@link Hit#position}, or empty if the
     * table is retired or not ready. Rows without a body are left out.
     *
     * @param index 0 for the ids, and otherwise up to {@link #MAX_INDEXES}
     */
    CompletableFuture<Optional<Answer<List<Hit>>>> scan(
            long table, int index, List<Range> ranges, boolean isDescending, int limit);

    /** Counts the rows that {@link #scan} would return without a limit. */
    CompletableFuture<Optional<Answer<Long>>> count(long table, int index, List<Range> ranges);

    /** Returns the problems whose ids follow {@code afterId}, in the order of their ids. */
    CompletableFuture<List<Problem>> listProblems(long table, byte[] afterId, int limit);

    /** Makes a table unusable, and frees its name. Does nothing if it has been retired already. */
    CompletableFuture<?> retire(long table);

    /** Deletes a bounded number of rows and problems of retired tables, and returns whether more may remain. */
    CompletableFuture<Boolean> purge();
}

package dev.muster.persistence.sqlite;

import static dev.muster.persistence.view.ViewRows.EVERYTHING;
import static dev.muster.persistence.view.ViewRows.READY;
import static dev.muster.persistence.view.ViewRows.bytes;
import static dev.muster.persistence.view.ViewRows.removal;
import static dev.muster.persistence.view.ViewRows.row;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Problem;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.persistence.view.ViewStore.Row;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.ProgressHandler;

class ViewTablesTest {
    private static final int PAGE_BYTES = 4096;
    private static final String SECRET = "born in Rome";

    @TempDir
    private Path folder;

    private Path file;
    private JournalConnection db;
    private long table;
    private long step;

    @BeforeEach
    void open() throws SQLException {
        file = folder.resolve("journal.db");
        db = JournalConnection.open(SqliteSettings.of(file));
    }

    @AfterEach
    void close() throws SQLException {
        db.close();
    }

    @Test
    void only_an_open_creates_the_tables() throws SQLException {
        try (NodeThreads threads = NodeThreads.standalone("views");
                OpenJournalFile open = OpenJournalFile.open(SqliteSettings.of(file))) {
            ViewStore store = new SqliteViewStore(open, threads);

            assertThat(store.listTables().join()).isEmpty();
            assertThat(store.purge().join()).isFalse();
            assertThat(store.write(1, List.of(row("a", 1, "A"))).join()).isFalse();
            assertThat(store.count(1, 0, EVERYTHING).join()).isEmpty();
            assertThat(ViewTables.exist(db)).isFalse();

            store.open("view").join();
            assertThat(ViewTables.exist(db)).isTrue();
            assertThat(db.queryLong("PRAGMA user_version")).isEqualTo(3);
        }
    }

    @Test
    void refuses_the_tables_of_a_later_release() throws SQLException {
        ViewTables.open(db, "view");
        db.execute("UPDATE view_schema SET version = 2");

        assertThatThrownBy(() -> ViewTables.open(db, "view")).hasMessageContaining("format version 2");
    }

    @Test
    void removed_rows_are_overwritten_and_a_vacuum_also_removes_their_stray_copies() throws Exception {
        Random random = new Random(1);
        for (int version = 1; version <= 3; version++) {
            long rowVersion = version;
            commit(2000, i -> {
                String text = i % 2 == 0 ? SECRET : "unsaid";
                return row(
                        "id" + i,
                        rowVersion,
                        text.repeat(1 + random.nextInt(i % 50 == 0 ? 900 : 9)),
                        random.nextInt() + text + i);
            });
        }
        assertThat(checkpointedBytes()).contains(SECRET);

        commit(1000, i -> removal("id" + 2 * i, 4));

        assertThat(checkpointedBytes().contains("unsaid")).isTrue();
        assertThat(Files.size(JournalFiles.walPathOf(file))).isZero();
        assertThat(pagesWithoutUnusedSpace().contains(SECRET)).isFalse();
        db.execute("VACUUM");
        assertThat(checkpointedBytes().contains(SECRET)).isFalse();
    }

    @Test
    void a_purge_leaves_nothing_of_a_retired_table() throws Exception {
        commit(1200, i -> row("id" + i, 1, SECRET, SECRET + i));
        ViewTables.commit(
                db, table, step, READY, List.of(), List.of(new Problem(bytes("a"), 1, bytes(SECRET))), List.of());
        ViewTables.retire(db, table);

        int purges = 1;
        while (ViewTables.purge(db)) {
            purges++;
        }

        assertThat(purges).isEqualTo(3);
        assertThat(db.queryLong("SELECT count(*) FROM view_table")).isZero();
        assertThat(checkpointedBytes().contains(SECRET)).isFalse();
    }

    @Test
    void a_page_takes_little_work_in_each_index_and_direction_despite_many_removed_rows() throws SQLException {
        commit(
                6000,
                i -> i % 100 == 50 ? row("%05d".formatted(i), 1, "body", "a" + i) : removal("%05d".formatted(i), 1));
        commit(3000, i -> row("03000" + i, 1, "body", "a3" + i));
        AtomicLong instructions = new AtomicLong();
        ProgressHandler.setHandler(db.jdbc(), 1, new ProgressHandler() {
            @Override
            protected int progress() {
                instructions.incrementAndGet();
                return 0;
            }
        });
        List<Long> costs = new ArrayList<>();

        for (int index = 0; index <= 1; index++) {
            for (boolean isDescending : List.of(false, true)) {
                instructions.set(0);
                assertThat(ViewTables.scan(db, table, index, EVERYTHING, isDescending, 20)
                                .orElseThrow()
                                .value())
                        .hasSize(20);
                costs.add(instructions.get());
            }
        }

        assertThat(costs).allMatch(cost -> cost < 500);
    }

    @Test
    void a_count_is_interrupted_at_its_deadline() throws SQLException {
        commit(1000, i -> row("id" + i, 1, "body"));
        List<Range> ranges =
                IntStream.range(0, 100).mapToObj(i -> EVERYTHING.get(0)).toList();

        assertThatThrownBy(() ->
                        SqliteViewStore.runUntil(System.nanoTime(), db, same -> ViewTables.count(db, table, 0, ranges)))
                .hasMessageContaining("SQLITE_INTERRUPT");
    }

    private void commit(int count, IntFunction<Row> row) throws SQLException {
        db.begin();
        table = ViewTables.open(db, "view").id();
        List<Row> rows = IntStream.range(0, count).mapToObj(row).toList();
        ViewTables.commit(db, table, step++, READY, rows, List.of(), List.of());
        db.commit();
    }

    /** When SQLite rearranges a page, it can leave copies of moved rows between the cell pointers and the cells. */
    private String pagesWithoutUnusedSpace() throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        for (int page = PAGE_BYTES; page < bytes.limit(); page += PAGE_BYTES) {
            boolean isLeaf = bytes.get(page) == 0x0a || bytes.get(page) == 0x0d;
            if (isLeaf || bytes.get(page) == 0x02) {
                int endOfPointers = (isLeaf ? 8 : 12) + 2 * bytes.getShort(page + 3);
                Arrays.fill(bytes.array(), page + endOfPointers, page + bytes.getShort(page + 5), (byte) 0);
            }
        }
        return new String(bytes.array(), ISO_8859_1);
    }

    private String checkpointedBytes() throws SQLException, IOException {
        new WalCheckpointer(file, 0).checkpointIfDue(db, WalCheckpointer.MAX_INTERVAL.toNanos());
        return new String(Files.readAllBytes(file), ISO_8859_1)
                + new String(Files.readAllBytes(JournalFiles.walPathOf(file)), ISO_8859_1);
    }
}

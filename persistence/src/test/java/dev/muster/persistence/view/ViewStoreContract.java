package dev.muster.persistence.view;

import static dev.muster.persistence.view.ViewRows.EVERYTHING;
import static dev.muster.persistence.view.ViewRows.READY;
import static dev.muster.persistence.view.ViewRows.bodies;
import static dev.muster.persistence.view.ViewRows.bytes;
import static dev.muster.persistence.view.ViewRows.commit;
import static dev.muster.persistence.view.ViewRows.purgeAll;
import static dev.muster.persistence.view.ViewRows.removal;
import static dev.muster.persistence.view.ViewRows.row;
import static dev.muster.persistence.view.ViewRows.tableWith;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.view.ViewStore.Hit;
import dev.muster.persistence.view.ViewStore.Problem;
import dev.muster.persistence.view.ViewStore.Progress;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.persistence.view.ViewStore.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The behavior that every {@link ViewStore} must have. Each test uses tables of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ViewStoreContract {
    /** The values at which signed, unsigned and text comparisons differ. */
    private static final byte[] ALPHABET = {0, 1, '\\', 127, -128, -1};

    protected ViewStore store;

    protected abstract ViewStore openStore();

    protected void closeStore() {}

    @BeforeAll
    protected void start() {
        store = openStore();
    }

    @AfterAll
    protected void stop() {
        closeStore();
    }

    @Test
    void concurrent_opens_of_a_name_return_one_new_table() {
        String name = "Zoë's \"view\" ? \uD83D\uDE00".repeat(15);

        List<Table> opened = joinAll(Stream.generate(() -> store.open(name)).limit(8));

        assertThat(opened).containsOnly(new Table(opened.get(0).id(), name, 0, Progress.NONE, 0, 0));
        assertThat(store.listTables().join()).contains(opened.get(0));
    }

    @Test
    void reading_by_id_returns_the_rows_of_that_table_as_they_were_written() {
        Row listed = row("listed", 3, "body", "1", "2", "3", "4", "5", "6", "7", "8");
        Row removed = removal("removed", 4);
        Table table = tableWith(store, listed, removed, row("other", 1, "body"));
        tableWith(store, row("missing", 1, "body"));

        List<Row> found = store.read(table.id(), List.of(bytes("listed"), bytes("missing"), bytes("removed")))
                .join();

        assertThat(found).usingRecursiveFieldByFieldElementComparator().containsExactlyInAnyOrder(listed, removed);
    }

    @Test
    void a_table_answers_no_query_until_it_is_ready() {
        Table table = store.open("building").join();
        Progress building = new Progress("é'", "\\x00", false);

        store.commit(table.id(), 0, building, List.of(row("a", 1, "A")), List.of(), List.of())
                .join();

        assertThat(store.open("building").join().progress()).isEqualTo(building);
        assertThat(store.scan(table.id(), 0, EVERYTHING, false, 1).join()).isEmpty();
        assertThat(store.count(table.id(), 0, EVERYTHING).join()).isEmpty();
    }

    @Test
    void only_one_of_several_commits_of_a_step_takes_effect() {
        Table table = tableWith(store);

        List<Optional<Table>> results =
                joinAll(IntStream.range(0, 8).mapToObj(i -> commit(store, table, row("id" + i, 1, "body"))));

        assertThat(results).filteredOn(Optional::isPresent).hasSize(1);
        assertThat(bodies(store, table, 0)).hasSize(1);
    }

    @Test
    void a_removal_rejects_an_older_row_but_not_one_of_its_own_version() {
        Table table = tableWith(store, removal("a", 5), removal("b", 5));

        store.write(table.id(), List.of(row("a", 4, "late", "a"), row("b", 5, "same", "b")))
                .join();

        assertThat(bodies(store, table, 0)).containsExactly("same");
        assertThat(bodies(store, table, 1)).containsExactly("same");
    }

    @Test
    void commits_and_writes_of_the_same_rows_in_opposite_orders_all_succeed() {
        Table table = tableWith(store);
        List<CompletableFuture<Boolean>> writes = new ArrayList<>();

        for (int round = 0; round < 10; round++) {
            int version = round;
            List<Row> rows = new ArrayList<>(IntStream.range(0, 50)
                    .mapToObj(i -> row("id" + i, version, "v" + version, "key" + i))
                    .toList());
            writes.add(store.write(table.id(), List.copyOf(rows)));
            Collections.reverse(rows);
            table = commit(store, table, rows.toArray(Row[]::new)).join().orElseThrow();
        }

        assertThat(joinAll(writes.stream())).containsOnly(true);
        assertThat(bodies(store, table, 1)).hasSize(50).containsOnly("v9");
    }

    @Test
    void stores_the_longest_keys_and_a_large_body() {
        Random random = new Random(1);
        byte[] key = new byte[ViewStore.MAX_KEY_BYTES];
        byte[] body = new byte[1 << 20];
        random.nextBytes(key);
        random.nextBytes(body);
        key[0] = 0;

        Table table = tableWith(store, new Row(key, 1, body, Collections.nCopies(ViewStore.MAX_INDEXES, key)));

        Hit hit = store.scan(table.id(), ViewStore.MAX_INDEXES, EVERYTHING, true, 1)
                .join()
                .orElseThrow()
                .value()
                .get(0);
        assertThat(hit.position()).isEqualTo(key);
        assertThat(hit.body()).isEqualTo(body);
    }

    @Test
    void merges_a_hundred_ranges_by_position() {
        Table table = tableWith(
                store,
                IntStream.range(0, 100)
                        .mapToObj(i -> row("id" + i, 1, "" + i, "%02d%02d".formatted(i, 99 - i)))
                        .toArray(Row[]::new));
        List<Range> ranges = IntStream.range(0, 100)
                .mapToObj(i -> new Range(bytes("%02d".formatted(i)), bytes("%02d~".formatted(i)), 2))
                .toList();

        List<Hit> hits =
                store.scan(table.id(), 1, ranges, false, 2).join().orElseThrow().value();

        assertThat(hits).extracting(Hit::body).containsExactly(bytes("99"), bytes("98"));
        assertThat(hits).extracting(Hit::position).containsExactly(bytes("00"), bytes("01"));
    }

    @Test
    void a_retired_table_is_unusable_and_frees_its_name_but_not_its_id() {
        Table table = store.commit(
                        store.open("retired").join().id(),
                        0,
                        READY,
                        List.of(row("a", 1, "A")),
                        List.of(new Problem(bytes("b"), 1, bytes("why"))),
                        List.of())
                .join()
                .orElseThrow();

        store.retire(table.id()).join();
        store.retire(table.id()).join();

        assertThat(commit(store, table).join()).isEmpty();
        assertThat(store.write(table.id(), List.of(row("c", 1, "C"))).join()).isFalse();
        assertThat(store.scan(table.id(), 0, EVERYTHING, false, 1).join()).isEmpty();
        assertThat(store.count(table.id(), 0, EVERYTHING).join()).isEmpty();
        assertThat(store.listProblems(table.id(), new byte[0], 1).join()).isEmpty();
        assertThat(store.listTables().join()).extracting(Table::id).doesNotContain(table.id());
        purgeAll(store);
        assertThat(store.open("retired").join().id()).isNotEqualTo(table.id());
    }

    @Test
    void a_purge_ends_and_spares_the_other_tables() {
        Table kept = tableWith(store, row("id1", 1, "kept"));
        Table large = tableWith(
                store,
                IntStream.range(0, 2100).mapToObj(i -> row("id" + i, 1, "")).toArray(Row[]::new));
        store.retire(large.id()).join();

        purgeAll(store);

        assertThat(bodies(store, kept, 0)).containsExactly("kept");
    }

    @Test
    void random_calls_have_the_same_results_as_in_memory() {
        long seed = Long.getLong("seed", new Random().nextLong());
        Comparison comparison = new Comparison(seed);

        for (int call = 0; call < 800; call++) {
            comparison.makeRandomCall();
        }

        assertThat(comparison.outcomes)
                .as("seed %d", seed)
                .containsKeys("commit", "no commit", "write", "scan", "no scan", "count", "problems");
    }

    private static <T> List<T> joinAll(Stream<CompletableFuture<T>> calls) {
        return calls.toList().stream().map(CompletableFuture::join).toList();
    }

    /** Makes the same calls on a table of the store and one in memory. */
    private final class Comparison {
        final Map<String, Integer> outcomes = new TreeMap<>();

        private final long seed;
        private final Random random;
        private final ViewStore model = new InMemoryViewStore();
        private final String name = UUID.randomUUID().toString();
        private final long table = store.open(name).join().id();
        private final long modelTable = model.open(name).join().id();

        Comparison(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
        }

        void makeRandomCall() {
            int index = random.nextInt(ViewStore.MAX_INDEXES + 1);
            List<Range> ranges = randomRanges();
            int limit = 1 + random.nextInt(12);
            switch (random.nextInt(8)) {
                case 0, 1 -> commitRandomly();
                case 2 -> {
                    List<Row> rows = randomRows();
                    compare("write", (target, id) -> target.write(id, rows).join());
                }
                case 3 ->
                    compare(
                            "count",
                            (target, id) -> target.count(id, index, ranges).join());
                case 4 -> {
                    byte[] after = randomBytes(random.nextInt(3));
                    compare(
                            "problems",
                            (target, id) -> target.listProblems(id, after, limit).join().stream()
                                    .map(problem ->
                                            List.of(hex(problem.id()), problem.sinceMillis(), hex(problem.body())))
                                    .toList());
                }
                default -> {
                    boolean isDescending = random.nextBoolean();
                    compare(
                            "scan",
                            (target, id) -> target.scan(id, index, ranges, isDescending, limit)
                                    .join()
                                    .map(answer -> List.of(
                                            answer.problemCount(),
                                            answer.value().stream()
                                                    .map(hit -> hex(hit.position()) + ":" + hex(hit.body()))
                                                    .toList())));
                }
            }
        }

        private void commitRandomly() {
            long step = model.open(name).join().step() - (random.nextInt(6) == 0 ? 1 : 0);
            Progress progress = new Progress("o" + random.nextInt(9), "p" + random.nextInt(9), random.nextInt(6) > 0);
            List<Row> rows = randomRows();
            List<Problem> problems = new ArrayList<>();
            List<byte[]> solved = new ArrayList<>();
            for (byte[] id : randomIds()) {
                if (random.nextInt(3) == 0) {
                    problems.add(new Problem(id, random.nextLong(), randomBytes(random.nextInt(3))));
                } else {
                    solved.add(id);
                }
            }
            compare(
                    "commit",
                    (target, id) -> target.commit(id, step, progress, rows, problems, solved)
                            .join()
                            .map(after -> new Table(
                                    after.id() - id,
                                    after.name(),
                                    after.step(),
                                    after.progress(),
                                    after.changeCount(),
                                    after.problemCount())));
        }

        private void compare(String kind, BiFunction<ViewStore, Long, Object> call) {
            Object expected = call.apply(model, modelTable);
            assertThat(call.apply(store, table))
                    .as("%s with seed %d after %s", kind, seed, outcomes)
                    .isEqualTo(expected);
            outcomes.merge(expected.equals(Optional.empty()) ? "no " + kind : kind, 1, Integer::sum);
        }

        private List<Row> randomRows() {
            return randomIds().stream().map(this::randomRow).toList();
        }

        /** A key ends with the row's id, so it is unique. */
        private Row randomRow(byte[] id) {
            long version = model.open(name).join().step() / 4 + random.nextInt(12);
            if (random.nextInt(4) == 0) {
                return new Row(id, version, null, List.of());
            }
            List<byte[]> keys = new ArrayList<>();
            for (int i = random.nextInt(ViewStore.MAX_INDEXES + 1); i > 0; i--) {
                byte[] key = randomBytes(2 + id.length);
                System.arraycopy(id, 0, key, 2, id.length);
                keys.add(key);
            }
            return new Row(id, version, randomBytes(random.nextInt(5)), keys);
        }

        private List<byte[]> randomIds() {
            Map<byte[], Boolean> ids = new TreeMap<>(Arrays::compareUnsigned);
            for (int i = random.nextInt(8); i > 0; i--) {
                ids.put(randomBytes(1 + random.nextInt(2)), true);
            }
            List<byte[]> shuffled = new ArrayList<>(ids.keySet());
            Collections.shuffle(shuffled, random);
            return shuffled;
        }

        /** Returns one range, which may be empty or inverted, or several with different first bytes. */
        private List<Range> randomRanges() {
            List<Range> ranges = new ArrayList<>();
            for (byte first : random.nextBoolean() ? ALPHABET : new byte[0]) {
                byte[] from = randomBytes(1 + random.nextInt(2));
                from[0] = first;
                if (random.nextBoolean()) {
                    ranges.add(new Range(from, new byte[] {first, -1, randomBytes(1)[0]}, 1));
                }
            }
            Collections.shuffle(ranges, random);
            return ranges.isEmpty()
                    ? List.of(new Range(randomBytes(random.nextInt(3)), randomBytes(random.nextInt(4)), 0))
                    : ranges;
        }

        private byte[] randomBytes(int length) {
            byte[] bytes = new byte[length];
            for (int i = 0; i < length; i++) {
                bytes[i] = ALPHABET[random.nextInt(ALPHABET.length)];
            }
            return bytes;
        }

        private static String hex(byte[] bytes) {
            return HexFormat.of().formatHex(bytes);
        }
    }
}

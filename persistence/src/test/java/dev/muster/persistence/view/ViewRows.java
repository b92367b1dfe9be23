package dev.muster.persistence.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore.Progress;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.persistence.view.ViewStore.Table;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Shortcuts for tests of a {@link ViewStore}, in which ids, keys and bodies are texts. */
public final class ViewRows {
    public static final Progress READY = new Progress("offset", "", true);
    public static final List<Range> EVERYTHING = List.of(new Range(new byte[0], new byte[] {-1}, 0));

    private ViewRows() {}

    public static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    public static Row row(String id, long version, String body, String... keys) {
        return new Row(
                bytes(id),
                version,
                bytes(body),
                Stream.of(keys).map(ViewRows::bytes).toList());
    }

    public static Row removal(String id, long version) {
        return new Row(bytes(id), version, null, List.of());
    }

    /** Creates a table that is ready. */
    public static Table tableWith(ViewStore store, Row... rows) {
        return commit(store, store.open(UUID.randomUUID().toString()).join(), rows)
                .join()
                .orElseThrow();
    }

    public static CompletableFuture<Optional<Table>> commit(ViewStore store, Table table, Row... rows) {
        return store.commit(table.id(), table.step(), READY, List.of(rows), List.of(), List.of());
    }

    /** Returns the first 1,000 bodies in the order of an index. */
    public static List<String> bodies(ViewStore store, Table table, int index) {
        return store.scan(table.id(), index, EVERYTHING, false, 1000).join().orElseThrow().value().stream()
                .map(hit -> new String(hit.body(), UTF_8))
                .toList();
    }

    public static void purgeAll(ViewStore store) {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = store.purge().join();
        }
    }
}

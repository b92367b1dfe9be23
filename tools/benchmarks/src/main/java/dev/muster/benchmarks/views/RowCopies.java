package dev.muster.benchmarks.views;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Hit;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.persistence.view.ViewStore.Row;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Fills a view faster than a build could, by copying the rows of the first seller for all others. This relies on how
 * bodies and keys encode the seller's name, so the caller has to check the pages.
 */
final class RowCopies {
    private static final String ORIGINAL = Lots.seller(0);
    private static final String ORIGINAL_IN_KEYS = toKey(ORIGINAL);
    private static final int ROWS_PER_WRITE = 2000;
    private static final List<Range> ALL_KEYS = List.of(new Range(new byte[0], new byte[] {-1}, 0));

    private RowCopies() {}

    static void fill(ViewStore store, int sellers) {
        long table = store.listTables().join().get(0).id();
        Map<String, List<String>> keysByBody = new LinkedHashMap<>();
        for (int index = 0; index <= Lots.INDEXES; index++) {
            for (Hit hit : store.scan(table, index, ALL_KEYS, false, Lots.PER_SELLER)
                    .join()
                    .orElseThrow()
                    .value()) {
                keysByBody
                        .computeIfAbsent(new String(hit.body(), ISO_8859_1), body -> new ArrayList<>())
                        .add(new String(hit.position(), ISO_8859_1));
            }
        }
        CompletableFuture<?> previous = CompletableFuture.completedFuture(true);
        for (Map.Entry<String, List<String>> original : keysByBody.entrySet()) {
            for (int first = 1; first < sellers; first += ROWS_PER_WRITE) {
                List<Row> rows = new ArrayList<>();
                for (int seller = first; seller < Math.min(sellers, first + ROWS_PER_WRITE); seller++) {
                    rows.add(copy(original.getKey(), original.getValue(), Lots.seller(seller)));
                }
                previous.join();
                previous = store.write(table, rows);
            }
        }
        previous.join();
    }

    private static Row copy(String body, List<String> idAndKeys, String seller) {
        String sellerInKeys = toKey(seller);
        List<byte[]> keys = idAndKeys.stream()
                .map(key -> key.replace(ORIGINAL_IN_KEYS, sellerInKeys).getBytes(ISO_8859_1))
                .toList();
        return new Row(
                keys.get(0), 1, body.replace(ORIGINAL, seller).getBytes(ISO_8859_1), keys.subList(1, keys.size()));
    }

    /** A key holds each byte of a text plus one. */
    private static String toKey(String text) {
        char[] characters = text.toCharArray();
        for (int i = 0; i < characters.length; i++) {
            characters[i]++;
        }
        return new String(characters);
    }
}

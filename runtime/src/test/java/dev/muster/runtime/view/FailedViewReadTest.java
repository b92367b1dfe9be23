package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class FailedViewReadTest {
    /** Shorter than the time after which a blocked function is abandoned. */
    private static final Duration PATIENCE = RowLoader.TIME_LIMIT.minusSeconds(20);

    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();
    private final Set<String> blockedIds = ConcurrentHashMap.newKeySet();
    private final View<Lot.State> lots = View.ofEvents("lots", Lot.class, Lot.State.class, (id, lot) -> {
        if (id.startsWith("blocks")) {
            blockedIds.add(id);
            gate.join();
        }
        return Optional.of(lot);
    });

    @Test
    void blocked_functions_hold_back_no_other_row_after_a_failed_read(@TempDir Path folder) {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        PostgresqlServer server = PostgresqlServer.shared();
        String url = server.createDatabase();
        try (Node node = Node.named("views")
                .host("127.0.0.1")
                .port(0)
                .data(folder)
                .shards(4)
                .postgresql(url)
                .entity(Lot.class, Lot::new)
                .view(lots)
                .start()) {
            node.entity(Lot.class, "first").tell(new Lot.Offer("ann", 1));
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> node.view(lots).count().toCompletableFuture().join() == 1);
            server.execute(PostgresqlServer.databaseOf(url), "ALTER TABLE muster.snapshot RENAME body TO hidden");
            assertThat(node.view(lots).including("unread").count()).failsWithin(PATIENCE);
            server.execute(PostgresqlServer.databaseOf(url), "ALTER TABLE muster.snapshot RENAME hidden TO body");

            IntStream.range(0, 6)
                    .forEach(number -> node.entity(Lot.class, "blocks" + number).tell(new Lot.Offer("ann", 1)));

            await().atMost(PATIENCE).until(() -> blockedIds.size() == 6);
        } finally {
            gate.complete(true);
        }
    }
}

package dev.muster.runtime.admin;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.Erasures.Unfinished;
import dev.muster.runtime.store.NodeStore;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorSystem;

/** Implements the admin route that lists unfinished erasures. Calls block. */
final class ErasureEndpoints {
    private static final int MAX_ROWS = 1000;

    private final ActorSystem<?> system;

    record ErasureRow(String type, String id, String since) {
        static ErasureRow of(Unfinished erasure) {
            String persistenceId = erasure.persistenceId();
            int typeEnd = persistenceId.indexOf('|');
            return new ErasureRow(
                    persistenceId.substring(0, Math.max(typeEnd, 0)),
                    persistenceId.substring(typeEnd + 1),
                    erasure.startedAt().toString());
        }
    }

    record ErasureList(List<ErasureRow> rows, boolean more) {}

    ErasureEndpoints(ActorSystem<?> system) {
        this.system = system;
    }

    ErasureList listUnfinished() {
        List<Unfinished> listed = readFromStore();
        return new ErasureList(
                listed.stream()
                        .sorted(Comparator.comparing(Unfinished::startedAt))
                        .limit(MAX_ROWS)
                        .map(ErasureRow::of)
                        .toList(),
                listed.size() > MAX_ROWS);
    }

    private List<Unfinished> readFromStore() {
        try {
            return NodeStore.open(system)
                    .erasures()
                    .listUnfinished(MAX_ROWS + 1)
                    .get(StoreReader.TIME_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AdminRequestException(503, "interrupted while reading the store");
        } catch (TimeoutException timeout) {
            throw new AdminRequestException(
                    503, "timed out after " + StoreReader.TIME_LIMIT.toSeconds() + " s reading the store");
        } catch (ExecutionException | IllegalStateException failed) {
            throw new AdminRequestException(
                    503,
                    "failed to read the store: "
                            + Objects.requireNonNullElse(failed.getCause(), failed)
                                    .getMessage());
        }
    }
}

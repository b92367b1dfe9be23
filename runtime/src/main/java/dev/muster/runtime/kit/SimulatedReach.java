package dev.muster.runtime.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.crdt.ReplicatedData;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.EntityIds;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.node.Reach;
import dev.muster.runtime.view.ViewDefinition;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The reach of a node of an {@code ApplicationKit}. Not thread safe. */
public record SimulatedReach(SimulatedNode node) implements Reach {
    /** Returns the reach of a node of either kit. */
    public static Reach of(SimulatedNode node) {
        return node.application() instanceof DeclaredApplication ? new SimulatedReach(node) : StubbedReads.of(node);
    }

    @Override
    public ReplicatedData replicated() {
        return SimulatedReplication.dataOf(node);
    }

    @Override
    public <T extends EventSourcedEntity<T, S, V>, S, V> Feed<V> eventsOf(Class<T> type, String id) {
        return node.eventsOf(type, id);
    }

    @Override
    public <R> ViewQuery<R> query(ViewDefinition<R> view) {
        return DeclaredApplication.queryOf(node, view);
    }

    @Override
    public IdReader idsOf(Class<?> type) {
        return readerOf(StoredEntity.idsOf(node, type));
    }

    static IdReader readerOf(Supplier<? extends Collection<String>> sortedIds) {
        return (cursor, limit) -> {
            if (limit < 1 || limit > StoreReader.MAX_IDS_PER_PAGE) {
                throw new IllegalArgumentException(
                        "limit must be from 1 to " + StoreReader.MAX_IDS_PER_PAGE + ", was " + limit);
            }
            String after = new String(Base64.getUrlDecoder().decode(cursor.orElse("")), UTF_8);
            List<String> ids = sortedIds.get().stream()
                    .filter(id -> id.compareTo(after) > 0)
                    .limit(limit)
                    .toList();
            return new EntityIds.Page(
                    ids, ids.size() < limit ? Optional.empty() : Optional.of(cursorAfter(ids.get(limit - 1))));
        };
    }

    private static String cursorAfter(String id) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(id.getBytes(UTF_8));
    }
}

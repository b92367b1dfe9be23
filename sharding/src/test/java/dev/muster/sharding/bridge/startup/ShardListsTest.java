package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.entity.RememberedEntitiesActor;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.StoreLimits;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.wire.Extensions;
import dev.muster.sharding.cluster.placement.ShardId;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.Test;

class ShardListsTest {
    private static final String TYPE = "Lamp";
    private static final int SHARDS = 4;

    private final InMemoryStore memory = new InMemoryStore(InstantSource.system(), null);
    private final Platform clock = (Platform) Proxy.newProxyInstance(
            Platform.class.getClassLoader(), new Class<?>[] {Platform.class}, (proxy, method, arguments) -> 0L);
    private final SystemStore store = new SystemStore(memory, StoreLimits.NONE, clock, Runnable::run);
    private final StoreScanner scanner = new StoreScanner(this::copyLists, Duration.ZERO);

    @Test
    void an_entity_that_is_about_to_be_erased_stays_marked_in_its_new_shard() {
        try (ShardListWriter writer = new ShardListWriter(store, RememberedEntitiesActor.persistenceId(TYPE, 0))) {
            writer.acquireFence();
            writer.append(RememberedEntities.adding(
                    TYPE, Set.of("plain", "marked", "back"), Set.of("marked", "back"), Extensions.NONE));
            writer.append(new RememberedEntities(TYPE, List.of("back"), List.of()));
        }

        ShardLists.read(scanner, ShardLists.Kind.REMEMBERED_ENTITIES, TYPE, SHARDS)
                .redistribute(store, SHARDS, "", () -> {});

        for (String id : List.of("plain", "marked", "back")) {
            StoreScanner.RememberedList list =
                    scanner.readRememberedEntities(TYPE, ShardId.of(id, SHARDS).number());
            assertThat(list.ids()).contains(id);
            assertThat(list.markedIds().contains(id)).as(id).isEqualTo(id.equals("marked"));
        }
    }

    private StoreView copyLists() {
        MemoryStoreView view = new MemoryStoreView();
        for (int shard = 0; shard < SHARDS; shard++) {
            String id = RememberedEntitiesActor.persistenceId(TYPE, shard);
            InMemoryStore.Data data = memory.dataOf(id);
            if (data.highestSequenceNr() > 0) { // The view takes the highest number from its last entry.
                view.append(id, data.highestSequenceNr(), new RememberedEntities(TYPE, List.of(), List.of()));
            }
            data.rows().forEach((number, row) -> view.append(id, number, row.payload()));
            data.newestSnapshot(SnapshotRange.ALL)
                    .ifPresent(found -> view.snapshots.put(
                            id, new SelectedSnapshot(new SnapshotMetadata(id, found.sequenceNr(), 0), found.state())));
        }
        return view;
    }
}

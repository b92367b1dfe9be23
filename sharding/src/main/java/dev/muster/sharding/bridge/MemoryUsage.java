package dev.muster.sharding.bridge;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.entities.shard.ShardHost;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Reports the estimated heap that the entities of one node hold. The component names are part of the wire format. */
public final class MemoryUsage {
    public record OfType(String type, int entities, long bytes) {}

    public record OfEntity(String type, String id, long bytes) {}

    private MemoryUsage() {}

    /** Returns a row for each type that has shards on this node, the largest first. */
    public static List<OfType> byType(ClassicActorSystemProvider system) {
        return OverdueWork.of(system).shards().stream()
                .map(ShardHost::entities)
                .distinct()
                .map(MemoryUsage::toRow)
                .sorted(Comparator.comparingLong(OfType::bytes).reversed())
                .toList();
    }

    private static OfType toRow(LocalEntities entities) {
        EntityMemory.Account memory = Objects.requireNonNull(entities.memory());
        return new OfType(entities.typeContext().typeName(), entities.activeCount(), memory.bytes());
    }

    /** Returns the largest entities, the largest first. It visits all entities in memory. */
    public static List<OfEntity> largest(ClassicActorSystemProvider system, int limit) {
        Comparator<OfEntity> bySize = Comparator.comparingLong(OfEntity::bytes);
        PriorityQueue<OfEntity> largest = new PriorityQueue<>(bySize);
        for (ShardHost shard : OverdueWork.of(system).shards()) {
            for (Activation entity : shard.activations()) {
                long bytes = entity.bytes();
                if (bytes > (largest.size() < limit ? 0 : largest.element().bytes())) {
                    largest.add(new OfEntity(entity.entityType(), entity.entityId(), bytes));
                    if (largest.size() > limit) {
                        largest.remove();
                    }
                }
            }
        }
        return largest.stream().sorted(bySize.reversed()).toList();
    }
}

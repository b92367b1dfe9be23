package dev.muster.entityapi.spi;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ShardingSettings;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/** Creates what the module {@code sharding} implements for the API. */
public interface HostEngine {
    Protocols describe(List<EntityType<?>> types);

    HostedEntities start(
            ActorSystem<?> system, List<EntityType<?>> hosted, List<EntityType<?>> callOnly, ShardingSettings settings);

    <E extends Entity<E>> KitRuntime<E> newKit(
            Supplier<E> factory, String id, EntitySettings settings, Consumer<SentMessage> onSent);
}

package dev.muster.sharding.assembly;

import dev.muster.entityapi.spi.HostEngine;
import dev.muster.entityapi.spi.HostedEntities;
import dev.muster.entityapi.spi.KitRuntime;
import dev.muster.entityapi.spi.Protocols;
import dev.muster.entityapi.spi.SentMessage;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.bridge.TypeProtocols;
import dev.muster.sharding.bridge.startup.NodeEntities;
import dev.muster.sharding.testkit.KitHost;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/** The API loads this class by its name. */
public final class ShardingEngine implements HostEngine {
    @Override
    public Protocols describe(List<EntityType<?>> types) {
        return new TypeProtocols(types);
    }

    @Override
    public HostedEntities start(
            ActorSystem<?> system,
            List<EntityType<?>> hosted,
            List<EntityType<?>> callOnly,
            ShardingSettings settings) {
        return NodeEntities.start(system, hosted, callOnly, settings);
    }

    @Override
    public <E extends Entity<E>> KitRuntime<E> newKit(
            Supplier<E> factory, String id, EntitySettings settings, Consumer<SentMessage> onSent) {
        return new KitHost<>(factory, id, settings, onSent);
    }
}

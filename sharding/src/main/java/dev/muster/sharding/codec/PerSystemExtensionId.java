package dev.muster.sharding.codec;

import java.util.function.Function;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Makes one of something for each actor system, when it is first asked for. */
public final class PerSystemExtensionId<T extends Extension> extends AbstractExtensionId<T> {
    private final Function<ExtendedActorSystem, T> factory;

    public PerSystemExtensionId(Function<ExtendedActorSystem, T> factory) {
        this.factory = factory;
    }

    @Override
    public T createExtension(ExtendedActorSystem system) {
        return factory.apply(system);
    }
}

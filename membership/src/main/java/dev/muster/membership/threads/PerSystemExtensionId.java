package dev.muster.membership.threads;

import java.util.function.Function;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** A Pekko extension id that lazily creates one instance per actor system with a factory function. */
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

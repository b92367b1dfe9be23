package dev.muster.testkit.filter;

import dev.muster.testkit.pekko.ArteryFilter;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;

/**
 * A Pekko extension that applies the configured cuts when an actor system starts, before it sends its first message. It
 * does nothing unless Artery is in test mode.
 */
public final class FilterExtension extends AbstractExtensionId<Extension> implements ExtensionIdProvider {
    static final String OUTBOUND = "muster.testkit.filter.outbound";
    static final String INBOUND = "muster.testkit.filter.inbound";

    /** Creates the extension id. Pekko calls this for the entry in {@code pekko.library-extensions}. */
    public FilterExtension() {}

    @Override
    public FilterExtension lookup() {
        return this;
    }

    @Override
    public Extension createExtension(ExtendedActorSystem system) {
        var config = system.settings().config();
        if (config.hasPath(ArteryFilter.TEST_MODE) && config.getBoolean(ArteryFilter.TEST_MODE)) {
            ArteryFilter.applyCuts(system, config.getStringList(OUTBOUND), config.getStringList(INBOUND));
        }
        return new Extension() {};
    }
}

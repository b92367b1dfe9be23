/**
 * Every use of Pekko's internals in this module. Check it when you upgrade Pekko.
 *
 * <p>{@link PluginStore} and {@code JournalClientActor} call persistence plugins without a persistent actor. They use
 * {@code JournalProtocol}, {@code SnapshotProtocol}, and the methods of {@code Persistence} that find a plugin and its
 * settings.
 */
@Internal
@NullMarked
package dev.muster.entities.pekko;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;

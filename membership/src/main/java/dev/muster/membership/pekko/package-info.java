/**
 * The uses of Pekko's internals in this module. Check this list when you upgrade Pekko.
 *
 * <ul>
 *   <li>{@link Artery} uses {@code ArteryTransport}, {@code Association} (two members by reflection), the decoder and
 *       {@code HandshakeReq} to replace connections and repeat handshakes, and {@code PriorityMessage} for frames.
 *   <li>{@link ClusterPacer} sends five tick messages to two actor paths, to speed up Pekko's gossip.
 *   <li>{@link ShutdownConnectionCloser} stops the TCP manager, which aborts all connections.
 *   <li>Outside this package, {@code ConnectionStamps} is a {@code RemoteInstrument} that repeats Artery's choice of a
 *       queue; settings name it. {@code ClusterViewBuilder} reads {@code upNumber} and, like the pacer,
 *       {@code ReachabilityChanged} and {@code SeenChanged}. {@code SwimExtension} checks for
 *       {@code ClusterActorRefProvider} and {@code isTerminating}.
 * </ul>
 */
@Internal
@NullMarked
package dev.muster.membership.pekko;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;

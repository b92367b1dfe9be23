/**
 * The uses of Pekko's internals in this module. Check this list when you upgrade Pekko.
 *
 * <ul>
 *   <li>{@link Artery} uses {@code ArteryTransport}, {@code Association} (two members by reflection), the decoder and
 *       {@code HandshakeReq} to replace connections and repeat handshakes, and {@code PriorityMessage} for frames.
 *   <li>{@link ClusterPacer} sends four tick messages and {@code SendGossipTo} to the daemon's path, to speed up Pekko's
 *       gossip. It also sends {@code Heartbeat} to other members, and adds detectors to the cluster's registry.
 *   <li>{@link ClusterInternals} reads {@code ReachabilityChanged}, {@code SeenChanged}, {@code upNumber},
 *       {@code isTerminating} and the provider's class for SWIM and downing. The pacer subscribes to both events.
 *   <li>{@link ShutdownConnectionCloser} stops the TCP manager, which aborts all connections.
 *   <li>{@code ConnectionStamps} is a {@code RemoteInstrument}, and repeats how Artery chooses a message's queue.
 *       It stays in {@code connection}, because applications name it in their settings.
 *   <li>{@code ReconnectMailbox}, also in {@code connection}, relies on the name {@code IO-TCP} of the TCP manager.
 *   <li>{@code LossReporter} relies on the sender of a {@code Tcp.Connect} stopping when its connection ends.
 * </ul>
 */
@Internal
@NullMarked
package dev.muster.membership.pekko;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;

/**
 * Every use of Pekko's internals in the test kit. Check this list when you upgrade Pekko.
 *
 * <ul>
 *   <li>{@link ArteryFilter} replaces Artery's {@code TestState} by reflection, and recognizes its two test stages by
 *       their class names, to cut a link in one direction.
 *   <li>{@link ArteryConnections} reads the actors, interpreters and TCP stages of Artery's streams, to find the
 *       sockets of the control and message connections.
 * </ul>
 */
@Internal
@NullMarked
package dev.muster.testkit.pekko;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;

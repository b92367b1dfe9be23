package dev.muster.membership.connection;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.stream.SharedKillSwitch;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.collection.immutable.Map;

/**
 * Closes an outbound connection in the way in which Artery closes an idle one, which neither quarantines the peer nor
 * counts as a failure. The next message opens a new connection. Artery has no API for this.
 */
final class ArteryConnections {
    private ArteryConnections() {}

    /** Does nothing if there is no such connection. Messages that are on their way are lost. */
    static void abort(Association association, boolean isControl) {
        // Only the connection of the control stream is stopped, because the stream itself resends system messages.
        SharedKillSwitch killSwitch =
                isControl ? association.associationState().controlIdleKillSwitch() : markMessageStreamIdle(association);
        if (killSwitch != null) {
            killSwitch.abort(Association.OutboundStreamStopIdleSignal$.MODULE$);
        }
    }

    @SuppressWarnings("unchecked") // The type of Artery's field.
    private static @Nullable SharedKillSwitch markMessageStreamIdle(Association association) {
        try {
            Field field = Association.class.getDeclaredField("streamMatValues");
            Method setStopReason =
                    Association.class.getDeclaredMethod("setStopReason", int.class, Association.StopSignal.class);
            field.setAccessible(true);
            setStopReason.setAccessible(true);
            var streams = (AtomicReference<Map<Object, Association.OutboundStreamMatValues>>) field.get(association);
            Option<Association.OutboundStreamMatValues> stream =
                    Objects.requireNonNull(streams.get()).get(Association.OrdinaryQueueIndex());
            if (stream.isEmpty()) {
                return null;
            }
            setStopReason.invoke(
                    association, Association.OrdinaryQueueIndex(), Association.OutboundStreamStopIdleSignal$.MODULE$);
            return stream.get().streamKillSwitch();
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("Unsupported Pekko version: cannot close Artery's message stream", failure);
        }
    }
}

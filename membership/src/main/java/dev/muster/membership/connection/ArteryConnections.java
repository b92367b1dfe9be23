package dev.muster.membership.connection;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.remote.artery.Decoder;
import org.apache.pekko.stream.SharedKillSwitch;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.collection.immutable.Map;
import scala.concurrent.ExecutionContext;
import scala.runtime.BoxedUnit;

/** Observes and closes the connections of Artery, which has no API for that. */
final class ArteryConnections {
    private ArteryConnections() {}

    /** Returns an object that changes with every attempt to open the control connection, or null before the first. */
    static @Nullable SharedKillSwitch controlConnectionOf(Association association) {
        return association.associationState().controlIdleKillSwitch();
    }

    /** Runs an action when the stream that receives from all message connections is between two messages. */
    static void whenReceiving(ArteryTransport transport, Runnable action) {
        Decoder.InboundCompressionAccess decoder = transport.inboundCompressionAccess();
        if (decoder != null) { // Any query will do, because the stream's own thread answers it.
            decoder.currentCompressionOriginUids()
                    .onComplete(
                            result -> {
                                action.run();
                                return BoxedUnit.UNIT;
                            },
                            ExecutionContext.parasitic$.MODULE$);
        }
    }

    /**
     * Closes a connection, if there is one, in the way in which Artery closes an idle one. That neither quarantines the
     * peer nor counts as a failure. Messages that are on their way are lost, and the next one opens a new connection.
     */
    static void abort(Association association, boolean isControl) {
        // Only the connection of the control stream is stopped, because the stream itself resends system messages.
        SharedKillSwitch killSwitch = isControl ? controlConnectionOf(association) : markMessageStreamIdle(association);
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

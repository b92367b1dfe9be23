package dev.muster.runtime.join;

import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.io.NotSerializableException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * The Pekko serializer for {@link Hello} messages. Each frame ends with {@link Extensions}, of which this release knows
 * none. The frames of all versions begin alike, so that old and current nodes can identify and refuse each other.
 */
public final class HelloSerializer extends SerializerWithStringManifest {
    public static final int IDENTIFIER = 47_110;

    private static final String REQUEST_MANIFEST = "q";
    private static final String RESPONSE_MANIFEST = "a";
    /** Frames of any version are accepted, because every version starts with the fields that this one reads. */
    private static final int MAX_FRAME_VERSION = 255;

    private static final int MAX_SHARDS = 1 << 20;
    private static final int MAX_TEXT_BYTES = 1_024;
    private static final int MAX_SETTINGS = 100;
    /** The index in this list is the value on the wire. */
    private static final List<Hello.MarkerStatus> MARKER_STATUSES = List.of(
            Hello.MarkerStatus.NONE, Hello.MarkerStatus.FOUND, Hello.MarkerStatus.MISSING, Hello.MarkerStatus.UNCLEAR);

    /** Called by Pekko through reflection. */
    public HelloSerializer(ExtendedActorSystem system) {
        system.log().debug("Loaded the serializer for join handshakes");
    }

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        return message instanceof Hello.Request ? REQUEST_MANIFEST : RESPONSE_MANIFEST;
    }

    @Override
    public byte[] toBinary(Object message) {
        if (message instanceof Hello.Request request) {
            return write(request);
        } else if (message instanceof Hello.Response response) {
            return write(response);
        } else {
            throw new IllegalArgumentException(
                    "cannot serialize a " + message.getClass().getName());
        }
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        try {
            return switch (manifest) {
                case REQUEST_MANIFEST -> readRequest(bytes);
                case RESPONSE_MANIFEST -> readResponse(bytes);
                default ->
                    throw new NotSerializableException("unknown manifest of a join handshake: '" + manifest + "'");
            };
        } catch (MalformedFrameException e) {
            if (manifest.equals(RESPONSE_MANIFEST)) {
                // Do not drop the response, or the seed would be reported as not responding.
                return new Hello.Unreadable(String.valueOf(e.getMessage()));
            }
            throw new NotSerializableException("malformed join handshake request: " + e.getMessage());
        }
    }

    private static byte[] write(Hello.Request request) {
        FrameWriter frame = new FrameWriter(request.version()).writeString(request.marker());
        Extensions.NONE.write(frame);
        return frame.toBytes();
    }

    private static byte[] write(Hello.Response response) {
        FrameWriter frame = new FrameWriter(response.version())
                .writeString(response.clusterName())
                .writeString(response.protocolSummary().hash())
                .writeVarint(response.shards())
                .writeVarint(response.protocolSummary().lines().size());
        response.protocolSummary().lines().forEach(frame::writeString);
        frame.writeVarint(response.protocolSummary().isComplete() ? 1 : 0)
                .writeString(ProtocolExcerpt.truncate(response.journalIdentity().id(), MAX_TEXT_BYTES))
                .writeString(ProtocolExcerpt.truncate(response.journalIdentity().location(), MAX_TEXT_BYTES))
                .writeVarint(MARKER_STATUSES.indexOf(response.markerStatus()))
                .writeVarint(response.hasJoined() ? 1 : 0)
                .writeVarint(response.settings().values().size());
        response.settings()
                .values()
                .forEach((key, value) ->
                        frame.writeString(key).writeString(ProtocolExcerpt.truncate(value, MAX_TEXT_BYTES)));
        Extensions.NONE.write(frame.writeZigzag(response.clockMillis()));
        return frame.toBytes();
    }

    private static Hello.Request readRequest(byte[] bytes) {
        FrameReader frame = new FrameReader(bytes, MAX_FRAME_VERSION);
        if (frame.version() < Hello.VERSION) {
            return new Hello.Request(frame.version(), "");
        }
        String marker = frame.readString(MAX_TEXT_BYTES);
        Extensions.read(frame, 0);
        return new Hello.Request(frame.version(), marker);
    }

    private static Hello.Response readResponse(byte[] bytes) {
        FrameReader frame = new FrameReader(bytes, MAX_FRAME_VERSION);
        String clusterName = frame.readString(MAX_TEXT_BYTES);
        String protocolHash = frame.readString(MAX_TEXT_BYTES);
        int shards = (int) frame.readVarintAtMost(MAX_SHARDS);
        int count = frame.readCount(ProtocolExcerpt.MAX_LINES, 1);
        List<String> lines = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            lines.add(frame.readString(ProtocolExcerpt.MAX_LINE_BYTES));
        }
        boolean isComplete = frame.readVarint() == 1;
        Hello.JournalIdentity journalIdentity =
                new Hello.JournalIdentity(frame.readString(MAX_TEXT_BYTES), frame.readString(MAX_TEXT_BYTES));
        Hello.ProtocolSummary protocolSummary = new Hello.ProtocolSummary(protocolHash, lines, isComplete);
        if (frame.version() < Hello.VERSION) {
            // The response of the first release ends before the marker status.
            Hello.MarkerStatus markerStatus =
                    frame.remaining() == 0 ? Hello.MarkerStatus.NONE : readMarkerStatus(frame);
            return new Hello.Response(
                    clusterName,
                    protocolSummary,
                    shards,
                    journalIdentity,
                    frame.version(),
                    markerStatus,
                    new DowningSettingValues(new TreeMap<>()));
        }
        Hello.MarkerStatus markerStatus = readMarkerStatus(frame);
        boolean hasJoined = frame.readVarint() == 1;
        DowningSettingValues settings = readSettings(frame);
        long clockMillis = frame.readZigzag();
        Extensions.read(frame, 0);
        return new Hello.Response(
                clusterName,
                protocolSummary,
                shards,
                journalIdentity,
                frame.version(),
                markerStatus,
                settings,
                clockMillis,
                hasJoined);
    }

    private static DowningSettingValues readSettings(FrameReader frame) {
        SortedMap<String, String> values = new TreeMap<>();
        int count = frame.readCount(MAX_SETTINGS, 2);
        for (int i = 0; i < count; i++) {
            values.put(frame.readString(MAX_TEXT_BYTES), frame.readString(MAX_TEXT_BYTES));
        }
        return new DowningSettingValues(values);
    }

    /** An unknown status from a later release is read as {@code UNCLEAR}, which causes a retry. */
    private static Hello.MarkerStatus readMarkerStatus(FrameReader frame) {
        long number = frame.readVarint();
        return number >= 0 && number < MARKER_STATUSES.size()
                ? MARKER_STATUSES.get((int) number)
                : Hello.MarkerStatus.UNCLEAR;
    }
}

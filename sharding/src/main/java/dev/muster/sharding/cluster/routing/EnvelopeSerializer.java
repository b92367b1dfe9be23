package dev.muster.sharding.cluster.routing;

import dev.muster.entities.delivery.DeliveryRecordCodec;
import dev.muster.entities.delivery.FirstRecordFormat;
import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredPatch;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.StoredTombstone;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.UnknownExtensionException;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.placement.StoreAccessReport;
import dev.muster.sharding.cluster.placement.UnreadShardReport;
import dev.muster.sharding.cluster.transport.StreamBatch;
import dev.muster.sharding.cluster.transport.StreamCredit;
import dev.muster.sharding.cluster.transport.StreamFrameCodec;
import java.io.NotSerializableException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * The Pekko serializer for sharding's network messages and stored records. It is registered in {@code reference.conf}
 * as {@code muster-sharding}; applications do not call it.
 *
 * <p>It uses the frame format of the membership module. A frame that is truncated, too long, or of an unknown version
 * or kind is counted and rejected with {@link NotSerializableException}, which drops only that message. Every frame
 * has {@link Extensions}, except in version 1, which is read only for stored records. A large value comes last, so that it
 * fills the writer's buffer exactly.
 */
public final class EnvelopeSerializer extends SerializerWithStringManifest {
    private static final int IDENTIFIER = 1_771_001;
    private static final int VERSION = DeliveryRecordCodec.VERSION;

    private final ShardingStats counters;

    /** Called by Pekko through reflection. */
    public EnvelopeSerializer(ExtendedActorSystem system) {
        this(ShardingStats.of(system));
    }

    public EnvelopeSerializer(ShardingStats counters) {
        this.counters = counters;
    }

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        if (message instanceof EncodedReply) {
            return "A";
        } else if (message instanceof StoredEvent) {
            return "E";
        } else if (message instanceof StoredDeliveryState) {
            return "M";
        } else if (message instanceof StoredTombstone) {
            return "X";
        } else if (message instanceof StoredPatch) {
            return "SP";
        } else if (message instanceof StoredState stored) {
            return stored.checkpoint() == null ? "U" : "SC";
        } else if (message instanceof RememberedEntities) {
            return "L";
        } else if (message instanceof WakeupEntries) {
            return "W";
        } else if (message instanceof StreamBatch batch) {
            return batch.credit() == null ? "B" : "BC";
        } else if (message instanceof StreamCredit) {
            return "C";
        } else if (message instanceof StoreAccessReport) {
            return "SA";
        } else if (message instanceof UnreadShardReport) {
            return "US";
        } else if (message instanceof ControlMessage control) {
            return ControlMessageCodec.manifest(control);
        }
        throw new IllegalArgumentException(
                "not an envelope: " + message.getClass().getName());
    }

    @Override
    public byte[] toBinary(Object message) {
        if (message instanceof StoredState stored) {
            return stored.toFrame();
        }
        FrameWriter out = new FrameWriter(VERSION);
        if (message instanceof EncodedReply answer) {
            WireFields.write(answer, out);
        } else if (message instanceof StoredEvent stored) {
            stored.write(out);
        } else if (message instanceof StoredPatch patch) {
            patch.write(out);
        } else if (message instanceof StoredDeliveryState stored) {
            DeliveryRecordCodec.write(stored.part(), out);
        } else if (message instanceof StoredTombstone tombstone) {
            DeliveryRecordCodec.write(tombstone.remains(), out);
        } else if (message instanceof RememberedEntities remembered) {
            remembered.write(out);
        } else if (message instanceof WakeupEntries agenda) {
            agenda.write(out);
        } else {
            Extensions.NONE.write(out);
            writeNetworkMessage(message, out);
        }
        return out.finish();
    }

    private static void writeNetworkMessage(Object message, FrameWriter out) {
        if (message instanceof StreamBatch batch) {
            StreamFrameCodec.write(batch, out);
        } else if (message instanceof StreamCredit credit) {
            StreamFrameCodec.write(credit, out);
        } else if (message instanceof StoreAccessReport report) {
            WireFields.write(report.blockedTypes(), out);
        } else if (message instanceof UnreadShardReport report) {
            out.writeString(report.typeName())
                    .writeVarint(report.shard().number())
                    .writeString(report.release());
        } else if (message instanceof ControlMessage control) {
            ControlMessageCodec.write(control, out);
        } else {
            throw new IllegalArgumentException(
                    "not an envelope: " + message.getClass().getName());
        }
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        try {
            FrameReader in = new FrameReader(bytes, VERSION);
            Envelope envelope = read(in, bytes, manifest);
            in.expectEnd();
            return envelope;
        } catch (UnknownExtensionException newer) {
            counters.malformedFrames.increment();
            NotSerializableException refusal =
                    new NotSerializableException("refused a frame of kind [" + manifest + "]: " + newer.getMessage());
            refusal.initCause(newer);
            throw refusal;
        } catch (MalformedFrameException malformed) {
            counters.malformedFrames.increment();
            throw new NotSerializableException("malformed frame of kind [" + manifest + "], " + bytes.length
                    + " bytes: " + malformed.getMessage());
        }
    }

    private static Envelope read(FrameReader in, byte[] frame, String manifest) {
        return switch (manifest) {
            case "E" -> StoredEvent.read(in);
            case "U" -> StoredState.read(in);
            case "SC" -> StoredState.readCheckpoint(in, frame);
            case "SP" -> StoredPatch.read(in);
            case "M" ->
                new StoredDeliveryState(
                        in.version() == 1 ? FirstRecordFormat.readChanges(in) : DeliveryRecordCodec.read(in));
            case "X" -> new StoredTombstone(DeliveryRecordCodec.read(in));
            case "L" -> RememberedEntities.read(in);
            case "W" -> WakeupEntries.read(in);
            default -> in.version() == 1 ? readRetiredRecord(in, manifest) : readNetworkMessage(in, manifest);
        };
    }

    private static Envelope readRetiredRecord(FrameReader in, String manifest) {
        return switch (manifest) {
            case "S" -> new StoredState(WireFields.readEncoded(in));
            case "T" -> new StoredState(WireFields.readEncoded(in), FirstRecordFormat.readReplies(in));
            case "K" -> new StoredDeliveryState(FirstRecordFormat.readReplies(in));
            default -> throw new MalformedFrameException("version must be " + VERSION + ", was 1");
        };
    }

    private static Envelope readNetworkMessage(FrameReader in, String manifest) {
        if (manifest.equals("A")) {
            return WireFields.readReply(in);
        }
        Extensions.read(in, 0);
        return switch (manifest) {
            case "B" -> StreamFrameCodec.readBatch(in, false);
            case "BC" -> StreamFrameCodec.readBatch(in, true);
            case "C" -> StreamFrameCodec.readCredit(in);
            case "SA" -> new StoreAccessReport(WireFields.readNames(in));
            case "US" ->
                new UnreadShardReport(
                        WireFields.readName(in), new ShardId(WireFields.readShard(in)), WireFields.readName(in));
            default -> ControlMessageCodec.read(in, manifest);
        };
    }
}

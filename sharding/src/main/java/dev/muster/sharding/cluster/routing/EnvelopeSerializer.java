package dev.muster.sharding.cluster.routing;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryRecordCodec;
import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredPatch;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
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
 * or kind is counted and rejected with {@link NotSerializableException}, which drops only that message.
 */
public final class EnvelopeSerializer extends SerializerWithStringManifest {
    private static final int IDENTIFIER = 1_771_001;
    private static final int VERSION = 1;

    /** Room for the name of a state, and for a few stored replies or reminders. */
    private static final int TRAILER_BYTES = 384;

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
        } else if (message instanceof StoredDeliveryState stored) {
            return DeliveryRecordCodec.needsEntries(stored.part()) ? "M" : "K";
        } else if (message instanceof StoredPatch) {
            return "SP";
        } else if (message instanceof StoredState stored && stored.checkpoint() != null) {
            return "SC";
        } else if (message instanceof StoredState stored) {
            return stored.deliveryState().isEmpty()
                    ? "S"
                    : DeliveryRecordCodec.needsEntries(stored.deliveryState()) ? "U" : "T";
        } else if (message instanceof RememberedEntities) {
            return "L";
        } else if (message instanceof WakeupEntries) {
            return "W";
        } else if (message instanceof StreamBatch) {
            return "B";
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
        FrameWriter out = newWriter(message);
        if (message instanceof EncodedReply answer) {
            WireFields.write(answer, out);
        } else if (message instanceof StoredEvent stored) {
            stored.write(out);
        } else if (message instanceof StoredState stored) {
            writeState(stored, out);
        } else if (message instanceof StoredPatch patch) {
            patch.write(out);
        } else if (message instanceof StoredDeliveryState stored) {
            writeDeliveryState(stored.part(), out);
        } else if (message instanceof RememberedEntities remembered) {
            out.writeString(remembered.entityType());
            WireFields.write(remembered.added(), out);
            WireFields.write(remembered.removed(), out);
        } else if (message instanceof WakeupEntries agenda) {
            agenda.write(out);
        } else if (message instanceof StreamBatch batch) {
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
        return out.finish();
    }

    /** A writer doubles its buffer when it is full, which is wasteful if a few bytes follow a large state. */
    private static FrameWriter newWriter(Object message) {
        return message instanceof StoredState stored && !stored.deliveryState().isEmpty()
                ? new FrameWriter(VERSION, stored.state().cbor().size() + TRAILER_BYTES)
                : new FrameWriter(VERSION);
    }

    private static void writeState(StoredState stored, FrameWriter out) {
        WireFields.write(stored.state(), out);
        StoredState.Checkpoint checkpoint = stored.checkpoint();
        if (checkpoint == null) {
            writeDeliveryState(stored.deliveryState(), out);
        } else {
            DeliveryRecordCodec.writeWithEntries(stored.deliveryState(), out);
            out.writeVarint(checkpoint.sequenceNr()).writeVarint(checkpoint.isFinal() ? 1 : 0);
        }
    }

    private static void writeDeliveryState(DeliveryRecord ledger, FrameWriter out) {
        if (DeliveryRecordCodec.needsEntries(ledger)) {
            DeliveryRecordCodec.writeWithEntries(ledger, out);
        } else if (!ledger.isEmpty()) {
            DeliveryRecordCodec.writeRepliesOnly(ledger, out);
        }
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        try {
            FrameReader in = new FrameReader(bytes, VERSION);
            Envelope envelope = read(in, manifest);
            in.expectEnd();
            return envelope;
        } catch (MalformedFrameException malformed) {
            counters.malformedFrames.increment();
            throw new NotSerializableException("malformed frame of kind [" + manifest + "], " + bytes.length
                    + " bytes: " + malformed.getMessage());
        }
    }

    private static Envelope read(FrameReader in, String manifest) {
        return switch (manifest) {
            case "A" -> WireFields.readReply(in);
            case "E" -> StoredEvent.read(in);
            case "S" -> new StoredState(WireFields.readEncoded(in));
            case "T" -> new StoredState(WireFields.readEncoded(in), DeliveryRecordCodec.readRepliesOnly(in));
            case "U" -> new StoredState(WireFields.readEncoded(in), DeliveryRecordCodec.readWithEntries(in));
            case "SC" ->
                new StoredState(
                        WireFields.readEncoded(in),
                        DeliveryRecordCodec.readWithEntries(in),
                        new StoredState.Checkpoint(in.readVarint(), in.readVarintAtMost(1) == 1));
            case "SP" -> StoredPatch.read(in);
            case "K" -> new StoredDeliveryState(DeliveryRecordCodec.readRepliesOnly(in));
            case "M" -> new StoredDeliveryState(DeliveryRecordCodec.readWithEntries(in));
            case "L" ->
                new RememberedEntities(WireFields.readName(in), WireFields.readNames(in), WireFields.readNames(in));
            case "W" -> WakeupEntries.read(in);
            case "B" -> StreamFrameCodec.readBatch(in);
            case "C" -> StreamFrameCodec.readCredit(in);
            case "SA" -> new StoreAccessReport(WireFields.readNames(in));
            case "US" ->
                new UnreadShardReport(
                        WireFields.readName(in), new ShardId(WireFields.readShard(in)), WireFields.readName(in));
            default -> ControlMessageCodec.read(in, manifest);
        };
    }
}

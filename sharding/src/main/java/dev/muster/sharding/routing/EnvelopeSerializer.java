package dev.muster.sharding.routing;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.AgendaEntries;
import dev.muster.sharding.delivery.LedgerFields;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.entity.RememberedEntities;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.WireFields;
import dev.muster.sharding.storage.StoredEvent;
import dev.muster.sharding.storage.StoredLedger;
import dev.muster.sharding.storage.StoredState;
import dev.muster.sharding.transport.Batch;
import dev.muster.sharding.transport.Credit;
import dev.muster.sharding.transport.StreamFrames;
import java.io.NotSerializableException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * Envelopes as frames of the membership module. A frame that is cut, too long, of another version
 * or of an unknown kind is counted, and refused as not serializable, which drops the message and nothing else.
 */
public final class EnvelopeSerializer extends SerializerWithStringManifest {
    private static final int IDENTIFIER = 1_771_001;
    private static final int VERSION = 1;

    private final ShardingTallies tallies;

    /** Called by Pekko. */
    public EnvelopeSerializer(ExtendedActorSystem system) {
        this(ShardingTallies.of(system));
    }

    public EnvelopeSerializer(ShardingTallies tallies) {
        this.tallies = tallies;
    }

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        if (message instanceof Answer) {
            return "A";
        } else if (message instanceof StoredEvent) {
            return "E";
        } else if (message instanceof StoredLedger stored) {
            return stored.part().entries().isEmpty() ? "K" : "M";
        } else if (message instanceof StoredState stored) {
            return stored.ledger().isEmpty() ? "S" : stored.ledger().entries().isEmpty() ? "T" : "U";
        } else if (message instanceof RememberedEntities) {
            return "L";
        } else if (message instanceof AgendaEntries) {
            return "W";
        } else if (message instanceof Batch) {
            return "B";
        } else if (message instanceof Credit) {
            return "C";
        } else if (message instanceof ControlMessage control) {
            return ControlFrames.manifest(control);
        }
        throw new IllegalArgumentException(
                "not an envelope: " + message.getClass().getName());
    }

    @Override
    public byte[] toBinary(Object message) {
        FrameWriter out = new FrameWriter(VERSION);
        if (message instanceof Answer answer) {
            WireFields.write(answer, out);
        } else if (message instanceof StoredEvent stored) {
            out.string(stored.entityType());
            WireFields.write(stored.event(), out);
        } else if (message instanceof StoredState stored) {
            WireFields.write(stored.state(), out);
            write(stored.ledger(), out);
        } else if (message instanceof StoredLedger stored) {
            write(stored.part(), out);
        } else if (message instanceof RememberedEntities remembered) {
            out.string(remembered.entityType());
            WireFields.write(remembered.entered(), out);
            WireFields.write(remembered.left(), out);
        } else if (message instanceof AgendaEntries agenda) {
            agenda.write(out);
        } else if (message instanceof Batch batch) {
            StreamFrames.write(batch, out);
        } else if (message instanceof Credit credit) {
            StreamFrames.write(credit, out);
        } else if (message instanceof ControlMessage control) {
            ControlFrames.write(control, out);
        } else {
            throw new IllegalArgumentException(
                    "not an envelope: " + message.getClass().getName());
        }
        return out.toBytes();
    }

    private static void write(LedgerPart ledger, FrameWriter out) {
        if (!ledger.entries().isEmpty()) {
            LedgerFields.writeAll(ledger, out);
        } else if (!ledger.isEmpty()) {
            LedgerFields.write(ledger, out);
        }
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        try {
            FrameReader in = new FrameReader(bytes, VERSION);
            Envelope envelope = read(in, manifest);
            in.end();
            return envelope;
        } catch (MalformedFrameException malformed) {
            tallies.malformedFrames.increment();
            throw new NotSerializableException("malformed frame of kind [" + manifest + "], " + bytes.length
                    + " bytes: " + malformed.getMessage());
        }
    }

    private static Envelope read(FrameReader in, String manifest) {
        return switch (manifest) {
            case "A" -> WireFields.answer(in);
            case "E" -> new StoredEvent(WireFields.name(in), WireFields.encoded(in));
            case "S" -> new StoredState(WireFields.encoded(in));
            case "T" -> new StoredState(WireFields.encoded(in), LedgerFields.read(in));
            case "U" -> new StoredState(WireFields.encoded(in), LedgerFields.readAll(in));
            case "K" -> new StoredLedger(LedgerFields.read(in));
            case "M" -> new StoredLedger(LedgerFields.readAll(in));
            case "L" -> new RememberedEntities(WireFields.name(in), WireFields.names(in), WireFields.names(in));
            case "W" -> AgendaEntries.read(in);
            case "B" -> StreamFrames.batch(in);
            case "C" -> StreamFrames.credit(in);
            default -> ControlFrames.read(in, manifest);
        };
    }
}

package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.DeltaFormat;
import dev.muster.crdt.keyspace.Store;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The wire format of {@link Envelope}: version, sender, receiver, kind of message, body. Equal envelopes have equal bytes.
 * Every length is bounded before anything is allocated for it.
 */
final class Frames {
    /** No frame we send is larger, and none is read that is. Those of Artery have 256 KiB by default, with a header. */
    static final int FRAME_BYTES = 240 << 10;

    private static final int WIRE_VERSION = 2;

    /** The least a part of a message of deltas takes. */
    private static final int PART_BYTES = 5;

    private static final int BRANCH_BYTES = 9;

    private static final int DELTAS = 1;
    private static final int ACK = 2;
    private static final int SUMMARY = 3;
    private static final int HASHES = 4;
    private static final int SEEN = 5;
    private static final int BRANCHES = 6;
    private static final int NARROW = 7;
    private static final int DOUBTS = 8;
    private static final int ASK = 9;
    private static final int TOLD = 10;
    private static final int WANT = 11;
    private static final int PERSIST = 12;
    private static final int PERSISTED = 13;

    private Frames() {}

    static byte[] encoded(Envelope envelope) {
        FrameWriter writer = new FrameWriter(WIRE_VERSION);
        writer.fixed64(envelope.from()).fixed64(envelope.to());
        write(writer, envelope.from(), envelope.message());
        return writer.toBytes();
    }

    /**
     * Reads what {@link #encoded} wrote.
     *
     * @throws MalformedFrameException if the bytes are no such frame
     */
    static Envelope decoded(byte[] bytes) {
        if (bytes.length > FRAME_BYTES) {
            throw new MalformedFrameException("frame must have at most " + FRAME_BYTES + " bytes, had " + bytes.length);
        }
        try {
            FrameReader reader = new FrameReader(bytes, WIRE_VERSION);
            if (reader.version() != WIRE_VERSION) {
                throw new MalformedFrameException("version must be " + WIRE_VERSION + ", was " + reader.version());
            }
            long from = reader.fixed64();
            return new Envelope(from, reader.fixed64(), read(reader, from));
        } catch (IllegalArgumentException outOfRange) {
            // The values check themselves; what they refuse cannot have been written by one of us.
            throw new MalformedFrameException("frame holds an impossible value: " + outOfRange.getMessage());
        }
    }

    private static void write(FrameWriter writer, long from, Message message) {
        if (message instanceof Message.Deltas deltas) {
            writer.varint(DELTAS).varint(deltas.number()).varint(deltas.parts().size());
            for (Message.Part part : deltas.parts()) {
                writer.varint(part.shard());
                DeltaFormat.write(writer, from, part.delta());
            }
        } else if (message instanceof Message.Ack ack) {
            writer.varint(ACK).varint(ack.number());
        } else if (message instanceof Message.Summary summary) {
            writer.varint(SUMMARY)
                    .varint(summary.salt())
                    .fixed64(summary.hash())
                    .fixed64(summary.departed())
                    .varint(summary.isLevel() ? 1 : 0);
        } else if (message instanceof Message.Hashes hashes) {
            writer.varint(HASHES).varint(hashes.salt());
            hashes.hashes().forEach(writer::fixed64);
        } else if (message instanceof Message.Seen seen) {
            writer.varint(SEEN).varint(seen.shard()).varint(seen.salt()).fixed64(seen.hash());
            DeltaFormat.write(writer, from, seen.context());
        } else if (message instanceof Message.Branches branches) {
            writer.varint(BRANCHES).varint(branches.shard());
            write(writer, branches.branch());
            branches.sums().forEach(writer::fixed64);
        } else if (message instanceof Message.Narrow narrow) {
            writer.varint(NARROW)
                    .varint(narrow.shard())
                    .varint(narrow.branches().size());
            narrow.branches().forEach(branch -> write(writer, branch));
        } else if (message instanceof Message.Doubts doubts) {
            writer.varint(DOUBTS).varint(doubts.shard());
            DeltaFormat.write(writer, from, doubts.dots());
        } else if (message instanceof Message.Ask ask) {
            writer.varint(ASK).varint(ask.number()).varint(ask.shard());
        } else if (message instanceof Message.Told told) {
            writer.varint(TOLD).varint(told.number());
            DeltaFormat.write(writer, from, told.context());
        } else if (message instanceof Message.Want want) {
            writer.varint(WANT).string(want.name()).varint(want.amount());
        } else if (message instanceof Message.Persist persist) {
            writer.varint(PERSIST).varint(persist.number());
            persist.lasts().forEach(writer::varint);
        } else if (message instanceof Message.Persisted persisted) {
            writer.varint(PERSISTED).varint(persisted.number());
        } else {
            throw new AssertionError("unhandled " + message);
        }
    }

    private static Message read(FrameReader reader, long from) {
        int kind = (int) reader.varintAtMost(Integer.MAX_VALUE);
        return switch (kind) {
            case DELTAS -> readDeltas(reader, from);
            case ACK -> new Message.Ack(reader.varint());
            case SUMMARY ->
                new Message.Summary(reader.varint(), reader.fixed64(), reader.fixed64(), reader.varintAtMost(1) == 1);
            case HASHES -> new Message.Hashes(reader.varint(), readLongs(reader::fixed64, Key.SHARDS));
            case SEEN -> readSeen(reader, from);
            case BRANCHES ->
                new Message.Branches(
                        readShard(reader), readBranch(reader), readLongs(reader::fixed64, Branch.CHILDREN));
            case NARROW -> readNarrow(reader);
            case DOUBTS -> new Message.Doubts(readShard(reader), DeltaFormat.readContext(reader, from));
            case ASK -> new Message.Ask(reader.varint(), readShard(reader));
            case TOLD -> new Message.Told(reader.varint(), DeltaFormat.readContext(reader, from));
            case WANT -> new Message.Want(reader.string(Store.KEY_BYTES), reader.varint());
            case PERSIST -> new Message.Persist(reader.varint(), readLongs(reader::varint, Key.SHARDS));
            case PERSISTED -> new Message.Persisted(reader.varint());
            default -> throw new MalformedFrameException("unknown kind of message " + kind);
        };
    }

    private static Message readDeltas(FrameReader reader, long from) {
        long number = reader.varint();
        int count = reader.count(Key.SHARDS, PART_BYTES);
        List<Message.Part> parts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            parts.add(new Message.Part(readShard(reader), DeltaFormat.read(reader, from)));
        }
        return new Message.Deltas(number, parts);
    }

    private static Message readSeen(FrameReader reader, long from) {
        int shard = readShard(reader);
        long salt = reader.varint();
        long hash = reader.fixed64();
        CausalContext context = DeltaFormat.readContext(reader, from);
        return new Message.Seen(shard, salt, hash, context);
    }

    private static Message readNarrow(FrameReader reader) {
        int shard = readShard(reader);
        int count = reader.count(Branch.CHILDREN, BRANCH_BYTES);
        List<Branch> branches = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            branches.add(readBranch(reader));
        }
        return new Message.Narrow(shard, branches);
    }

    private static void write(FrameWriter writer, Branch branch) {
        writer.varint(branch.depth()).fixed64(branch.path());
    }

    private static Branch readBranch(FrameReader reader) {
        return new Branch((int) reader.varintAtMost(Long.SIZE), reader.fixed64());
    }

    private static int readShard(FrameReader reader) {
        return (int) reader.varintAtMost(Key.SHARDS - 1);
    }

    private static List<Long> readLongs(LongSupplier next, int count) {
        List<Long> longs = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            longs.add(next.getAsLong());
        }
        return longs;
    }
}

package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.DeltaFormat;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The wire format of {@link Envelope}: version, extensions, sender, receiver, message kind and body. Equal envelopes have equal
 * bytes. Every length is checked against a limit before memory is allocated for it.
 */
final class ReplicationCodec {
    /**
     * The size limit for both sent and received frames. It leaves room for a header in Artery's default frame size of
     * 256 KiB.
     */
    static final int MAX_FRAME_BYTES = 240 << 10;

    private static final int WIRE_VERSION = 3;

    /** The minimum encoded size of one shard's delta. */
    private static final int MIN_SHARD_DELTA_BYTES = 5;

    /** The minimum encoded size of one reply in a batch. */
    private static final int MIN_REPLY_BYTES = 4;

    private static final int DELTAS = 1;
    private static final int ACK = 2;
    private static final int SUMMARY = 3;
    private static final int SHARD_HASHES = 4;
    private static final int FETCH_MISSING = 5;
    private static final int DIGEST_MISMATCH = 6;
    private static final int BATCH_QUERY = 7;
    private static final int BATCH_REPLY = 8;
    private static final int CONTEXT_QUERY = 9;
    private static final int CONTEXT_REPLY = 10;
    private static final int RIGHTS_REQUEST = 11;
    private static final int PERSIST_REQUEST = 12;
    private static final int PERSIST_ACK = 13;
    private static final int DIGEST_QUERY = 14;
    private static final int DIGEST_REPLY = 15;
    private static final int CANCEL_FETCH = 16;
    private static final int STORED_QUERY = 17;
    private static final int STORED_REPLY = 18;

    private ReplicationCodec() {}

    static byte[] encode(Envelope envelope) {
        FrameWriter writer = new FrameWriter(WIRE_VERSION);
        Extensions.NONE.write(writer);
        writer.writeFixed64(envelope.from()).writeFixed64(envelope.to());
        writeMessage(writer, envelope.from(), envelope.message());
        return writer.toBytes();
    }

    /**
     * Decodes a frame written by {@link #encode}.
     *
     * @throws MalformedFrameException if the bytes are not a valid frame
     */
    static Envelope decode(byte[] bytes) {
        if (bytes.length > MAX_FRAME_BYTES) {
            throw new MalformedFrameException(
                    "frame must have at most " + MAX_FRAME_BYTES + " bytes, had " + bytes.length);
        }
        try {
            FrameReader reader = FrameReader.ofVersion(bytes, WIRE_VERSION);
            Extensions.read(reader, 0);
            long senderUid = reader.readFixed64();
            Envelope envelope = new Envelope(senderUid, reader.readFixed64(), readMessage(reader, senderUid));
            reader.expectEnd();
            return envelope;
        } catch (IllegalArgumentException outOfRange) {
            // The message records validate their arguments, so a rejected value cannot have come from a valid sender.
            throw new MalformedFrameException("Frame contains an invalid value: " + outOfRange.getMessage());
        }
    }

    private static void writeMessage(FrameWriter writer, long senderUid, ReplicationMessage message) {
        if (message instanceof ReplicationMessage.Deltas deltas) {
            writer.writeVarint(DELTAS)
                    .writeVarint(deltas.batchId())
                    .writeVarint(deltas.parts().size());
            for (ReplicationMessage.ShardDelta shardDelta : deltas.parts()) {
                writer.writeVarint(shardDelta.shard());
                DeltaFormat.write(writer, senderUid, shardDelta.delta());
            }
        } else if (message instanceof ReplicationMessage.Ack ack) {
            writer.writeVarint(ACK).writeVarint(ack.batchId());
        } else if (message instanceof ReplicationMessage.Summary summary) {
            writer.writeVarint(SUMMARY)
                    .writeVarint(summary.salt())
                    .writeFixed64(summary.hash())
                    .writeFixed64(summary.departedHash())
                    .writeVarint(summary.isInSync() ? 1 : 0);
        } else if (message instanceof ReplicationMessage.ShardHashes shardHashes) {
            writer.writeVarint(SHARD_HASHES).writeVarint(shardHashes.salt());
            shardHashes.hashes().forEach(writer::writeFixed64);
        } else if (message instanceof ReplicationMessage.FetchMissing fetch) {
            writer.writeVarint(FETCH_MISSING)
                    .writeVarint(fetch.shard())
                    .writeVarint(fetch.salt())
                    .writeFixed64(fetch.hash());
            DeltaFormat.write(writer, senderUid, fetch.context());
        } else if (message instanceof ReplicationMessage.CancelFetch cancel) {
            writer.writeVarint(CANCEL_FETCH).writeVarint(cancel.shard());
        } else if (message instanceof ReplicationMessage.DigestQuery query) {
            writer.writeVarint(DIGEST_QUERY).writeVarint(query.queryId()).writeVarint(query.shard());
            DeltaFormat.write(writer, senderUid, query.context());
            DeltaFormat.write(writer, senderUid, query.dots());
        } else if (message instanceof ReplicationMessage.DigestReply reply) {
            writer.writeVarint(DIGEST_REPLY).writeVarint(reply.queryId());
            DeltaFormat.write(writer, senderUid, reply.dots());
            writer.writeFixed64(reply.hash());
        } else if (message instanceof ReplicationMessage.DigestMismatch mismatch) {
            writer.writeVarint(DIGEST_MISMATCH).writeVarint(mismatch.shard());
        } else if (message instanceof ReplicationMessage.ContextQuery query) {
            writer.writeVarint(CONTEXT_QUERY).writeVarint(query.queryId()).writeVarint(query.shard());
        } else if (message instanceof ReplicationMessage.ContextReply reply) {
            writeContextReply(writer.writeVarint(CONTEXT_REPLY), senderUid, reply);
        } else if (message instanceof ReplicationMessage.BatchQuery query) {
            writer.writeVarint(BATCH_QUERY)
                    .writeVarint(query.round())
                    .writeVarint(query.shards().size());
            query.shards().forEach(writer::writeVarint);
        } else if (message instanceof ReplicationMessage.BatchReply batch) {
            writer.writeVarint(BATCH_REPLY).writeVarint(batch.replies().size());
            batch.replies().forEach(reply -> writeContextReply(writer, senderUid, reply));
        } else if (message instanceof ReplicationMessage.RightsRequest rightsRequest) {
            writer.writeVarint(RIGHTS_REQUEST).writeString(rightsRequest.name()).writeVarint(rightsRequest.amount());
        } else if (message instanceof ReplicationMessage.PersistRequest persistRequest) {
            writer.writeVarint(PERSIST_REQUEST).writeVarint(persistRequest.requestId());
            persistRequest.lastSequences().forEach(writer::writeVarint);
        } else if (message instanceof ReplicationMessage.PersistAck persistAck) {
            writer.writeVarint(PERSIST_ACK).writeVarint(persistAck.requestId());
        } else if (message instanceof ReplicationMessage.StoredQuery) {
            writer.writeVarint(STORED_QUERY);
        } else if (message instanceof ReplicationMessage.StoredReply stored) {
            writer.writeVarint(STORED_REPLY);
            stored.lastSequences().forEach(writer::writeVarint);
        } else {
            throw new AssertionError("Unhandled message " + message);
        }
    }

    private static ReplicationMessage readMessage(FrameReader reader, long senderUid) {
        int kind = (int) reader.readVarintAtMost(Integer.MAX_VALUE);
        return switch (kind) {
            case DELTAS -> readDeltas(reader, senderUid);
            case ACK -> new ReplicationMessage.Ack(reader.readVarint());
            case SUMMARY ->
                new ReplicationMessage.Summary(
                        reader.readVarint(),
                        reader.readFixed64(),
                        reader.readFixed64(),
                        reader.readVarintAtMost(1) == 1);
            case SHARD_HASHES ->
                new ReplicationMessage.ShardHashes(reader.readVarint(), readList(reader::readFixed64, Key.SHARDS));
            case FETCH_MISSING -> readFetchMissing(reader, senderUid);
            case CANCEL_FETCH -> new ReplicationMessage.CancelFetch(readShard(reader));
            case DIGEST_QUERY ->
                new ReplicationMessage.DigestQuery(
                        reader.readVarint(),
                        readShard(reader),
                        DeltaFormat.readContext(reader, senderUid),
                        DeltaFormat.readContext(reader, senderUid));
            case DIGEST_REPLY ->
                new ReplicationMessage.DigestReply(
                        reader.readVarint(), DeltaFormat.readContext(reader, senderUid), reader.readFixed64());
            case DIGEST_MISMATCH -> new ReplicationMessage.DigestMismatch(readShard(reader));
            case CONTEXT_QUERY -> new ReplicationMessage.ContextQuery(reader.readVarint(), readShard(reader));
            case BATCH_QUERY ->
                new ReplicationMessage.BatchQuery(
                        reader.readVarint(), reader.readList(Key.SHARDS, 1, ReplicationCodec::readShard));
            case CONTEXT_REPLY -> readContextReply(reader, senderUid);
            case BATCH_REPLY ->
                new ReplicationMessage.BatchReply(readList(
                        () -> readContextReply(reader, senderUid), reader.readCount(Key.SHARDS, MIN_REPLY_BYTES)));
            case RIGHTS_REQUEST ->
                new ReplicationMessage.RightsRequest(reader.readString(CrdtStore.MAX_KEY_BYTES), reader.readVarint());
            case PERSIST_REQUEST ->
                new ReplicationMessage.PersistRequest(reader.readVarint(), readList(reader::readVarint, Key.SHARDS));
            case PERSIST_ACK -> new ReplicationMessage.PersistAck(reader.readVarint());
            case STORED_QUERY -> new ReplicationMessage.StoredQuery();
            case STORED_REPLY -> new ReplicationMessage.StoredReply(readList(reader::readVarint, Key.SHARDS));
            default -> throw new MalformedFrameException("Unknown message kind " + kind);
        };
    }

    private static ReplicationMessage readDeltas(FrameReader reader, long senderUid) {
        long number = reader.readVarint();
        int count = reader.readCount(Key.SHARDS, MIN_SHARD_DELTA_BYTES);
        return new ReplicationMessage.Deltas(
                number,
                readList(
                        () -> new ReplicationMessage.ShardDelta(readShard(reader), DeltaFormat.read(reader, senderUid)),
                        count));
    }

    private static void writeContextReply(FrameWriter writer, long senderUid, ReplicationMessage.ContextReply reply) {
        DeltaFormat.write(writer.writeVarint(reply.queryId()), senderUid, reply.context());
        writer.writeVarint(reply.isJoining() ? 1 : 0);
    }

    private static ReplicationMessage.ContextReply readContextReply(FrameReader reader, long senderUid) {
        return new ReplicationMessage.ContextReply(
                reader.readVarint(), DeltaFormat.readContext(reader, senderUid), reader.readVarintAtMost(1) == 1);
    }

    private static ReplicationMessage readFetchMissing(FrameReader reader, long senderUid) {
        int shard = readShard(reader);
        long salt = reader.readVarint();
        long hash = reader.readFixed64();
        CausalContext context = DeltaFormat.readContext(reader, senderUid);
        return new ReplicationMessage.FetchMissing(shard, salt, hash, context);
    }

    private static int readShard(FrameReader reader) {
        return (int) reader.readVarintAtMost(Key.SHARDS - 1);
    }

    private static <T> List<T> readList(Supplier<T> next, int count) {
        List<T> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            items.add(next.get());
        }
        return items;
    }
}

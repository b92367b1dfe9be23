package dev.muster.crdt.handover;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Replacement;
import dev.muster.crdt.causal.ShardHandOver;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.causal.WriteHistory;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.DeltaFormat;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.StoredFormat;
import dev.muster.crdt.keyspace.UnacknowledgedWrites;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The writes that a node had made and the other members had not acknowledged when it stopped.
 *
 * <p>It is stored and replicated as <em>chunks</em> of its bytes in the {@link StoredFormat}. Each chunk names its hand-over and its
 * position, so the chunks of several hand-overs can be mixed and repeated.
 *
 * @param replica the uid of the node
 * @param clusterId the id of its cluster
 * @param durablePrefixes its durable keys
 * @param parts its writes by shard
 */
@Pure
public record HandOver(
        long replica,
        long clusterId,
        DurableKeyPrefixes durablePrefixes,
        SortedMap<Integer, ShardHandOver> parts,
        Extensions extensions) {
    /** No chunk is larger, so that it can be an element of a set. */
    public static final int MAX_CHUNK_BYTES = CrdtStore.MAX_ELEMENT_BYTES;

    private static final int CHUNK_VERSION = 1;
    private static final int PAYLOAD_BYTES = MAX_CHUNK_BYTES - 64;

    /** Keeps each list below the length that {@link DeltaFormat} reads. */
    private static final int ITEMS_PER_LIST = 10_000;

    private static final List<WriteHistory.Origin> ORIGINS = List.of(WriteHistory.Origin.values());

    public HandOver(
            long replica, long clusterId, DurableKeyPrefixes durablePrefixes, SortedMap<Integer, ShardHandOver> parts) {
        this(replica, clusterId, durablePrefixes, parts, Extensions.NONE);
    }

    /** Returns the number of values that it writes or removes. */
    public int writeCount() {
        return parts.values().stream().mapToInt(ShardHandOver::writeCount).sum();
    }

    /** Returns what is left for a later cluster, which starts with the durable keys only. */
    public HandOver durablePart(DurableKeyPrefixes otherPrefixes) {
        DurableKeyPrefixes prefixes = durablePrefixes.union(otherPrefixes);
        SortedMap<Integer, ShardHandOver> durable = new TreeMap<>();
        if (!prefixes.isEmpty()) {
            parts.forEach((shard, part) -> durable.put(shard, part.restrictedTo(prefixes::matches)));
        }
        return new HandOver(replica, clusterId, durablePrefixes, durable, extensions);
    }

    public boolean isMergedInto(Keyspace keyspace) {
        return parts.entrySet().stream().allMatch(part -> part.getValue().isMergedInto(keyspace.shard(part.getKey())));
    }

    /** Adds the chunks to the replicated data, where the member that merges hand-overs finds them. */
    public void post(Keyspace keyspace, long poster) {
        for (byte[] chunk : toChunks()) {
            keyspace.write(HiddenKeys.HAND_OVERS.shard(), shard -> {
                AWSet posted = AWSet.in(shard, HiddenKeys.HAND_OVERS);
                return posted.contains(chunk) ? Delta.EMPTY : posted.added(poster, chunk);
            });
        }
    }

    public List<byte[]> toChunks() {
        byte[] whole = encode();
        long id = Fingerprint.of(whole);
        int count = (whole.length + PAYLOAD_BYTES - 1) / PAYLOAD_BYTES;
        List<byte[]> chunks = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            byte[] payload = Arrays.copyOfRange(
                    whole, index * PAYLOAD_BYTES, Math.min(whole.length, (index + 1) * PAYLOAD_BYTES));
            chunks.add(new FrameWriter(CHUNK_VERSION)
                    .writeFixed64(id)
                    .writeVarint(count)
                    .writeVarint(index)
                    .writeBytes(payload)
                    .toBytes());
        }
        return chunks;
    }

    /**
     * Returns the hand-overs of which all chunks are present.
     *
     * @param onUnreadable receives the problem with each chunk or hand-over that is corrupt or has a newer format
     */
    public static List<HandOver> fromChunks(Collection<byte[]> chunks, Consumer<String> onUnreadable) {
        Map<Long, SortedMap<Long, byte[]>> payloadsById = new TreeMap<>();
        Map<Long, HandOver> complete = new TreeMap<>();
        for (byte[] chunk : chunks) {
            try {
                FrameReader reader = new FrameReader(chunk, CHUNK_VERSION);
                long id = reader.readFixed64();
                long count = reader.readVarint();
                SortedMap<Long, byte[]> payloads = payloadsById.computeIfAbsent(id, first -> new TreeMap<>());
                payloads.put(reader.readVarint(), reader.readBytes(PAYLOAD_BYTES));
                if (payloads.size() == count && !complete.containsKey(id)) {
                    byte[] whole = concatenate(payloads.values());
                    if (Fingerprint.of(whole) != id) {
                        throw new MalformedFrameException("A hand-over does not match its checksum");
                    }
                    complete.put(id, decode(whole));
                }
            } catch (MalformedFrameException unreadable) {
                onUnreadable.accept(String.valueOf(unreadable.getMessage()));
            }
        }
        return List.copyOf(complete.values());
    }

    /** Groups chunks by their hand-over, and omits the unreadable ones. */
    public static Collection<List<byte[]>> groupChunks(Iterable<byte[]> chunks) {
        Map<Long, List<byte[]>> groups = new TreeMap<>();
        for (byte[] chunk : chunks) {
            if (chunk.length > Long.BYTES && chunk[0] == CHUNK_VERSION) {
                long id = new FrameReader(chunk, CHUNK_VERSION).readFixed64();
                groups.computeIfAbsent(id, first -> new ArrayList<>()).add(chunk);
            }
        }
        return groups.values();
    }

    private static byte[] concatenate(Collection<byte[]> payloads) {
        ByteBuffer whole = ByteBuffer.allocate(
                payloads.stream().mapToInt(payload -> payload.length).sum());
        payloads.forEach(whole::put);
        return whole.array();
    }

    private byte[] encode() {
        FrameWriter writer = StoredFormat.newWriter().writeFixed64(replica).writeFixed64(clusterId);
        writeList(writer, durablePrefixes.all(), writer::writeString);
        writeList(writer, parts.entrySet(), entry -> {
            ShardHandOver part = entry.getValue();
            writeContext(writer.writeVarint(entry.getKey()), part.dots());
            writeList(writer, slices(part.delta().writes()), writes -> writeWrites(writer, writes));
            writeList(
                    writer,
                    slices(part.delta().replacements()),
                    records -> DeltaFormat.write(writer, replica, new Delta(List.of(), records, CausalContext.EMPTY)));
            writeContext(writer, part.removed());
            writeList(writer, part.counters(), history -> {
                writeWrites(
                        writer,
                        history.versions().stream()
                                .map(WriteHistory.Version::write)
                                .toList());
                history.versions().forEach(version -> writer.writeVarint(ORIGINS.indexOf(version.origin())));
            });
        });
        return StoredFormat.finish(writer, extensions);
    }

    private static HandOver decode(byte[] bytes) {
        FrameReader reader = StoredFormat.newReader(bytes);
        long replica = reader.readFixed64();
        long clusterId = reader.readFixed64();
        SortedSet<String> prefixes = new TreeSet<>(readList(reader, next -> next.readString(CrdtStore.MAX_KEY_BYTES)));
        SortedMap<Integer, ShardHandOver> parts = new TreeMap<>();
        for (int remaining = reader.readCount(Key.SHARDS, 1); remaining > 0; remaining--) {
            int shard = (int) reader.readVarintAtMost(Key.SHARDS - 1);
            CausalContext dots = readContext(reader, replica);
            List<Write> writes = new ArrayList<>();
            List<Replacement> records = new ArrayList<>();
            readList(reader, next -> DeltaFormat.read(next, replica).writes()).forEach(writes::addAll);
            readList(reader, next -> DeltaFormat.read(next, replica).replacements())
                    .forEach(records::addAll);
            CausalContext removed = readContext(reader, replica);
            List<WriteHistory> counters = readList(reader, next -> readHistory(next, replica));
            parts.put(
                    shard, new ShardHandOver(dots, new Delta(writes, records, CausalContext.EMPTY), removed, counters));
        }

        return new HandOver(replica, clusterId, new DurableKeyPrefixes(prefixes), parts, StoredFormat.finish(reader));
    }

    private static WriteHistory readHistory(FrameReader reader, long replica) {
        List<Write> writes = DeltaFormat.read(reader, replica).writes();
        if (writes.stream().map(Write::key).distinct().count() != 1
                || !writes.stream().allMatch(UnacknowledgedWrites::isBalance)) {
            throw new MalformedFrameException("A history must consist of the totals or accounts of one counter");
        }
        List<WriteHistory.Version> versions = new ArrayList<>();
        for (Write write : writes) {
            versions.add(
                    new WriteHistory.Version(write, ORIGINS.get((int) reader.readVarintAtMost(ORIGINS.size() - 1L))));
        }
        return new WriteHistory(versions);
    }

    private void writeWrites(FrameWriter writer, List<Write> writes) {
        DeltaFormat.write(writer, replica, new Delta(writes, List.of(), CausalContext.EMPTY));
    }

    private void writeContext(FrameWriter writer, CausalContext context) {
        writeList(writer, context.slices(ITEMS_PER_LIST), slice -> DeltaFormat.write(writer, replica, slice));
    }

    private static CausalContext readContext(FrameReader reader, long replica) {
        return readList(reader, next -> DeltaFormat.readContext(next, replica)).stream()
                .reduce(CausalContext.EMPTY, CausalContext::union);
    }

    private static <T> List<List<T>> slices(List<T> items) {
        List<List<T>> slices = new ArrayList<>();
        for (int from = 0; from < items.size(); from += ITEMS_PER_LIST) {
            slices.add(items.subList(from, Math.min(items.size(), from + ITEMS_PER_LIST)));
        }
        return slices;
    }

    private static <T> void writeList(FrameWriter writer, Collection<T> items, Consumer<T> itemWriter) {
        writer.writeVarint(items.size());
        items.forEach(itemWriter);
    }

    private static <T> List<T> readList(FrameReader reader, Function<FrameReader, T> itemReader) {
        return reader.readList(Integer.MAX_VALUE, 1, itemReader);
    }
}

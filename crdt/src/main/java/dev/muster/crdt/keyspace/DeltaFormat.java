package dev.muster.crdt.keyspace;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.LWWRegister;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.RWSet;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Replacement;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The binary format of deltas and causal contexts, used both on the wire and in the durable log.
 *
 * <p>Replicas other than the sender, which the frame identifies, are listed once and then referenced by index. Sequence
 * numbers are encoded as the distance from the previous one, and a key is written once for consecutive writes to it.
 * Equal deltas from the same sender have equal bytes.
 */
public final class DeltaFormat {
    /** An upper bound on list lengths; more items than this cannot fit in a frame. */
    private static final int MAX_ITEMS = 240 << 10;

    /** The minimum encoded sizes of a run, a write and a replacement. */
    private static final int MIN_RUN_BYTES = 3;

    private static final int MIN_WRITE_BYTES = 4;
    private static final int MIN_REPLACEMENT_BYTES = 3;

    /** Larger sequence numbers are rejected, so that incrementing one can never overflow. */
    public static final long MAX_SEQUENCE = 1L << 62;

    private static final Key.Type[] TYPES = Key.Type.values();

    private DeltaFormat() {}

    public static void write(FrameWriter writer, long sender, Delta delta) {
        ReplicaTable replicaTable = ReplicaTable.of(sender, delta.context());
        replicaTable.write(writer);
        writer.writeVarint(delta.writes().size());
        Dot previous = null;
        Key key = null;
        for (Write write : delta.writes()) {
            writeDot(writer, replicaTable, write.dot(), previous);
            if (write.key().equals(key)) {
                writer.writeVarint(0);
            } else {
                key = write.key();
                writer.writeString(key.name()).writeVarint(key.type().number());
            }
            writer.writeBytes(write.content());
            previous = write.dot();
        }
        writer.writeVarint(delta.replacements().size());
        previous = null;
        for (Replacement replacement : delta.replacements()) {
            writeDot(writer, replicaTable, replacement.dot(), previous);
            writeRuns(writer, replicaTable, replacement.replaced());
            previous = replacement.dot();
        }
        writeRuns(writer, replicaTable, delta.dead());
    }

    public static Delta read(FrameReader reader, long sender) {
        long[] replicas = readReplicas(reader, sender);
        List<Write> writes = new ArrayList<>();
        int count = reader.readCount(MAX_ITEMS, MIN_WRITE_BYTES);
        Dot previous = null;
        Key key = null;
        for (int i = 0; i < count; i++) {
            Dot dot = readDot(reader, replicas, previous);
            key = readKey(reader, key);
            writes.add(new Write(dot, key, readContent(reader, key)));
            previous = dot;
        }
        List<Replacement> replacements = new ArrayList<>();
        count = reader.readCount(MAX_ITEMS, MIN_REPLACEMENT_BYTES);
        previous = null;
        for (int i = 0; i < count; i++) {
            Dot dot = readDot(reader, replicas, previous);
            replacements.add(new Replacement(dot, readRuns(reader, replicas)));
            previous = dot;
        }
        return new Delta(writes, replacements, readRuns(reader, replicas));
    }

    public static void write(FrameWriter writer, long sender, CausalContext context) {
        ReplicaTable replicaTable = ReplicaTable.of(sender, context);
        replicaTable.write(writer);
        writeRuns(writer, replicaTable, context);
    }

    public static CausalContext readContext(FrameReader reader, long sender) {
        return readRuns(reader, readReplicas(reader, sender));
    }

    /** The replicas that a delta or context refers to: the sender at index 0, then the others in ascending order. */
    private record ReplicaTable(long sender, SortedMap<Long, Integer> others) {
        static ReplicaTable of(long sender, CausalContext context) {
            SortedMap<Long, Integer> others = new TreeMap<>();
            context.forEachRun((replica, first, last) -> {
                if (replica != sender) {
                    others.putIfAbsent(replica, others.size() + 1);
                }
            });
            return new ReplicaTable(sender, others);
        }

        int indexOf(long replica) {
            return replica == sender ? 0 : others.getOrDefault(replica, -1);
        }

        void write(FrameWriter writer) {
            writer.writeVarint(others.size());
            others.keySet().forEach(writer::writeFixed64);
        }
    }

    private static long[] readReplicas(FrameReader reader, long sender) {
        long[] replicas = new long[1 + reader.readCount(MAX_ITEMS, Long.BYTES)];
        replicas[0] = sender;
        for (int place = 1; place < replicas.length; place++) {
            replicas[place] = reader.readFixed64();
            if (replicas[place] == sender || (place > 1 && replicas[place] <= replicas[place - 1])) {
                throw new MalformedFrameException(
                        "Replicas must be in ascending order and must not include the sender");
            }
        }
        return replicas;
    }

    private static void writeDot(FrameWriter writer, ReplicaTable replicaTable, Dot dot, @Nullable Dot previous) {
        long base = previous != null && previous.replica() == dot.replica() ? previous.sequence() : 0;
        writer.writeVarint(replicaTable.indexOf(dot.replica())).writeVarint(dot.sequence() - base);
    }

    /** Reads a dot, which must be greater than the previous one. This also rules out duplicates. */
    private static Dot readDot(FrameReader reader, long[] replicas, @Nullable Dot previous) {
        long replica = replicas[(int) reader.readVarintAtMost(replicas.length - 1L)];
        long base = previous != null && previous.replica() == replica ? previous.sequence() : 0;
        Dot dot = new Dot(replica, addDistance(base, reader.readVarint()));
        if (previous != null && dot.compareTo(previous) <= 0) {
            throw new MalformedFrameException("Dots must be in ascending order");
        }
        return dot;
    }

    private static void writeRuns(FrameWriter writer, ReplicaTable replicaTable, CausalContext context) {
        writer.writeVarint(context.runCount());
        long[] previous = {-1, 0};
        context.forEachRun((replica, first, last) -> {
            int place = replicaTable.indexOf(replica);
            long base = previous[0] == place ? previous[1] : 0;
            writer.writeVarint(place).writeVarint(first - base).writeVarint(last - first);
            previous[0] = place;
            previous[1] = last;
        });
    }

    private static CausalContext readRuns(FrameReader reader, long[] replicas) {
        int count = reader.readCount(MAX_ITEMS, MIN_RUN_BYTES);
        CausalContext.Builder runs = new CausalContext.Builder();
        int previous = -1;
        long base = 0;
        for (int i = 0; i < count; i++) {
            int place = (int) reader.readVarintAtMost(replicas.length - 1L);
            if (previous >= 0 && replicas[place] < replicas[previous]) {
                throw new MalformedFrameException("Intervals must be in ascending order");
            }
            long first = addDistance(place == previous ? base : 0, reader.readVarint());
            base = addDistance(first, reader.readVarint());
            previous = place;
            runs.add(replicas[place], first, base);
        }
        return runs.build();
    }

    private static long addDistance(long previous, long distance) {
        if (distance < 0 || distance > MAX_SEQUENCE - previous || previous + distance < 1) {
            throw new MalformedFrameException("A dot's sequence number must be 1 to 2^62");
        }
        return previous + distance;
    }

    private static Key readKey(FrameReader reader, @Nullable Key previous) {
        String name = reader.readString(CrdtStore.MAX_KEY_BYTES);
        if (!name.isEmpty()) {
            if (name.charAt(0) == Key.DIVIDER) {
                throw new MalformedFrameException("A key's top-level name must not be empty");
            }
            return new Key(name, typeForNumber((int) reader.readVarintAtMost(Integer.MAX_VALUE)));
        }
        if (previous == null) {
            throw new MalformedFrameException("The first write must have a key");
        }
        return previous;
    }

    private static Key.Type typeForNumber(int number) {
        for (Key.Type type : TYPES) {
            if (type.number() == number) {
                return type;
            }
        }
        throw new MalformedFrameException("Unknown key type " + number);
    }

    /**
     * Rejects all content that the replicator would fail to read after the join. Presence sessions and the chunks of
     * hand-overs pass unchecked, because they may have a later format, and their readers skip what they cannot decode.
     */
    private static byte[] readContent(FrameReader reader, Key key) {
        Key.Type type = key.type();
        byte[] content = reader.readBytes(CrdtStore.MAX_ELEMENT_BYTES + Long.BYTES);
        boolean isValid = switch (type) {
            case COUNTER, GROW_ONLY_COUNTER -> PNCounter.isContent(content);
            case BOUNDED_COUNTER -> BoundedCounter.isContent(content);
            case REGISTER -> LWWRegister.isContent(content);
            case REMOVE_WINS_SET -> RWSet.isContent(content);
            case SET, GROW_ONLY_SET, PRESENCE, FLAG, DISABLE_WINS_FLAG, MULTI_REGISTER -> true;
            case MAP -> false;
        };
        if (!isValid) {
            throw new MalformedFrameException("Invalid content for a key of type " + type);
        }
        if (!HiddenKeys.isValidContent(key, content)) {
            throw new MalformedFrameException("Invalid time to live or expiry stamp");
        }
        return content;
    }
}

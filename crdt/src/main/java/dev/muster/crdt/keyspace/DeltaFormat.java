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
 * The format of deltas and contexts, on the wire and in the store. The replicas but the sender, which the frame names, are listed once and then named by
 * their place in the list; a number is written as its distance from the one before, and a key once for writes that follow each other.
 * Equal deltas of one sender have equal bytes.
 */
public final class DeltaFormat {
    /** More than fit into a frame. */
    private static final int MOST_ITEMS = 240 << 10;

    /** The least an interval, a write and a replacement take. */
    private static final int RUN_BYTES = 3;

    private static final int WRITE_BYTES = 4;
    private static final int REPLACEMENT_BYTES = 3;

    /** Dots above this are refused, so that a next one always exists. */
    private static final long MOST_SEQUENCE = 1L << 62;

    private static final Key.Type[] TYPES = Key.Type.values();

    private DeltaFormat() {}

    public static void write(FrameWriter writer, long sender, Delta delta) {
        Replicas replicas = Replicas.of(sender, delta.context());
        replicas.write(writer);
        writer.varint(delta.writes().size());
        Dot before = null;
        Key key = null;
        for (Write write : delta.writes()) {
            writeDot(writer, replicas, write.dot(), before);
            if (write.key().equals(key)) {
                writer.varint(0);
            } else {
                key = write.key();
                writer.string(key.name()).varint(key.type().number());
            }
            writer.bytes(write.content());
            before = write.dot();
        }
        writer.varint(delta.replacements().size());
        before = null;
        for (Replacement replacement : delta.replacements()) {
            writeDot(writer, replicas, replacement.dot(), before);
            writeRuns(writer, replicas, replacement.replaced());
            before = replacement.dot();
        }
        writeRuns(writer, replicas, delta.dead());
    }

    public static Delta read(FrameReader reader, long sender) {
        long[] replicas = readReplicas(reader, sender);
        List<Write> writes = new ArrayList<>();
        int count = reader.count(MOST_ITEMS, WRITE_BYTES);
        Dot before = null;
        Key key = null;
        for (int i = 0; i < count; i++) {
            Dot dot = readDot(reader, replicas, before);
            key = readKey(reader, key);
            writes.add(new Write(dot, key, readContent(reader, key.type())));
            before = dot;
        }
        List<Replacement> replacements = new ArrayList<>();
        count = reader.count(MOST_ITEMS, REPLACEMENT_BYTES);
        before = null;
        for (int i = 0; i < count; i++) {
            Dot dot = readDot(reader, replicas, before);
            replacements.add(new Replacement(dot, readRuns(reader, replicas)));
            before = dot;
        }
        return new Delta(writes, replacements, readRuns(reader, replicas));
    }

    public static void write(FrameWriter writer, long sender, CausalContext context) {
        Replicas replicas = Replicas.of(sender, context);
        replicas.write(writer);
        writeRuns(writer, replicas, context);
    }

    public static CausalContext readContext(FrameReader reader, long sender) {
        return readRuns(reader, readReplicas(reader, sender));
    }

    /** The sender, in the first place, and the other replicas that a delta or context names, ascending. */
    private record Replicas(long sender, SortedMap<Long, Integer> others) {
        static Replicas of(long sender, CausalContext context) {
            SortedMap<Long, Integer> others = new TreeMap<>();
            context.forEachRun((replica, first, last) -> {
                if (replica != sender) {
                    others.putIfAbsent(replica, others.size() + 1);
                }
            });
            return new Replicas(sender, others);
        }

        int place(long replica) {
            return replica == sender ? 0 : others.getOrDefault(replica, -1);
        }

        void write(FrameWriter writer) {
            writer.varint(others.size());
            others.keySet().forEach(writer::fixed64);
        }
    }

    private static long[] readReplicas(FrameReader reader, long sender) {
        long[] replicas = new long[1 + reader.count(MOST_ITEMS, Long.BYTES)];
        replicas[0] = sender;
        for (int place = 1; place < replicas.length; place++) {
            replicas[place] = reader.fixed64();
            if (replicas[place] == sender || (place > 1 && replicas[place] <= replicas[place - 1])) {
                throw new MalformedFrameException("replicas must be in order, and without the sender");
            }
        }
        return replicas;
    }

    private static void writeDot(FrameWriter writer, Replicas replicas, Dot dot, @Nullable Dot before) {
        long known = before != null && before.replica() == dot.replica() ? before.sequence() : 0;
        writer.varint(replicas.place(dot.replica())).varint(dot.sequence() - known);
    }

    /** Each dot is above the one before, so none comes twice. */
    private static Dot readDot(FrameReader reader, long[] replicas, @Nullable Dot before) {
        long replica = replicas[(int) reader.varintAtMost(replicas.length - 1L)];
        long known = before != null && before.replica() == replica ? before.sequence() : 0;
        Dot dot = new Dot(replica, sequence(known, reader.varint()));
        if (before != null && dot.compareTo(before) <= 0) {
            throw new MalformedFrameException("dots must be in order");
        }
        return dot;
    }

    private static void writeRuns(FrameWriter writer, Replicas replicas, CausalContext context) {
        writer.varint(context.runCount());
        long[] before = {-1, 0};
        context.forEachRun((replica, first, last) -> {
            int place = replicas.place(replica);
            long known = before[0] == place ? before[1] : 0;
            writer.varint(place).varint(first - known).varint(last - first);
            before[0] = place;
            before[1] = last;
        });
    }

    private static CausalContext readRuns(FrameReader reader, long[] replicas) {
        int count = reader.count(MOST_ITEMS, RUN_BYTES);
        CausalContext.Builder runs = new CausalContext.Builder();
        int before = -1;
        long known = 0;
        for (int i = 0; i < count; i++) {
            int place = (int) reader.varintAtMost(replicas.length - 1L);
            if (before >= 0 && replicas[place] < replicas[before]) {
                throw new MalformedFrameException("intervals must be in order");
            }
            long first = sequence(place == before ? known : 0, reader.varint());
            known = sequence(first, reader.varint());
            before = place;
            runs.add(replicas[place], first, known);
        }
        return runs.build();
    }

    private static long sequence(long before, long distance) {
        if (distance < 0 || distance > MOST_SEQUENCE - before || before + distance < 1) {
            throw new MalformedFrameException("a dot's number must be 1 to 2^62");
        }
        return before + distance;
    }

    private static Key readKey(FrameReader reader, @Nullable Key before) {
        String name = reader.string(Store.KEY_BYTES);
        if (!name.isEmpty()) {
            return new Key(name, type((int) reader.varintAtMost(Integer.MAX_VALUE)));
        }
        if (before == null) {
            throw new MalformedFrameException("the first write must have a key");
        }
        return before;
    }

    private static Key.Type type(int number) {
        for (Key.Type type : TYPES) {
            if (type.number() == number) {
                return type;
            }
        }
        throw new MalformedFrameException("unknown type " + number);
    }

    private static byte[] readContent(FrameReader reader, Key.Type type) {
        byte[] content = reader.bytes(Store.ELEMENT_BYTES + Long.BYTES);
        boolean isContent = switch (type) {
            case COUNTER, GROW_ONLY_COUNTER -> PNCounter.isContent(content);
            case BOUNDED_COUNTER -> BoundedCounter.isContent(content);
            case REGISTER -> LWWRegister.isContent(content);
            case REMOVE_WINS_SET -> RWSet.isContent(content);
            case SET, GROW_ONLY_SET, PRESENCE, FLAG, DISABLE_WINS_FLAG, MULTI_REGISTER -> true;
            case MAP -> false;
        };
        if (!isContent) {
            throw new MalformedFrameException("no content of a " + type);
        }
        return content;
    }
}

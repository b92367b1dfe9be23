package dev.muster.crdt;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What somebody has seen and written, to be shown to another node: it then answers only once it has seen the same. So a user whose
 * requests reach one node after another reads what he wrote, never goes back in time, and writes over what he read (the session
 * guarantees of Terry et al., "Session guarantees for weakly consistent replicated data", PDIS 1994).
 *
 * <p>A token is short text that fits a cookie or a header. It covers the keys it was taken from, each as of then, and may ask for a
 * little more: what else was written in the same shards before. Whoever makes one up can make a read wait, nothing else.
 *
 * @param seen by number of the shard: for each replica all writes up to the last that was seen
 * @param content hash of the writes in force if it was taken from one key; 0 if from several
 */
public record SessionToken(SortedMap<Integer, CausalContext> seen, long content) {
    /** The most characters of a token: as many as a cookie holds. */
    public static final int MOST_CHARACTERS = 4000;

    /** Covers nothing: whoever has it is answered at once. Its text is empty. */
    public static final SessionToken NONE = new SessionToken(Collections.emptySortedMap(), 0);

    private static final int VERSION = 1;
    private static final int MAX_BYTES = MOST_CHARACTERS / 4 * 3;

    /** More than any replica ever writes. */
    private static final long MAX_SEQUENCE = 1L << 62;

    /** The least a shard takes. */
    private static final int MIN_SHARD_BYTES = 2;

    private static final int MIN_ENTRY_BYTES = 2;

    /** Copies the map and checks that the text is not too long. */
    public SessionToken {
        seen = Collections.unmodifiableSortedMap(new TreeMap<>(seen));
        int characters = encode(seen, content).length();
        if (characters > MOST_CHARACTERS) {
            throw new IllegalArgumentException("A session token must have at most " + MOST_CHARACTERS
                    + " characters, would have " + characters + " for keys in " + seen.size() + " shards");
        }
    }

    /**
     * Reads the text of a token.
     *
     * @param text what {@link #toString} gave, on any node; anybody may have changed it
     * @throws IllegalArgumentException if it is no token; show the user what a new session sees, then
     */
    public static SessionToken parse(String text) {
        if (text.isEmpty()) {
            return NONE;
        }
        if (text.length() > MOST_CHARACTERS) {
            throw new IllegalArgumentException(
                    "A session token must have at most " + MOST_CHARACTERS + " characters, had " + text.length());
        }
        try {
            return decode(new FrameReader(Base64.getUrlDecoder().decode(text), VERSION));
        } catch (MalformedFrameException | IllegalArgumentException malformed) {
            throw new IllegalArgumentException("text must be a valid session token: " + malformed.getMessage());
        }
    }

    /**
     * The token that covers what either covers.
     *
     * @throws IllegalArgumentException if that takes more than {@link #MOST_CHARACTERS}: beyond a hundred keys, and never if both are
     *     of the same key; keep one token for each part of your data, then
     */
    public SessionToken and(SessionToken other) {
        if (other.equals(NONE)) {
            return this;
        }
        if (equals(NONE)) {
            return other;
        }
        SortedMap<Integer, CausalContext> merged = new TreeMap<>(seen);
        other.seen.forEach((shard, context) -> merged.merge(shard, context, CausalContext::union));
        return new SessionToken(merged, content == other.content ? content : 0);
    }

    /** The text to keep: letters, digits, {@code -} and {@code _} only. */
    @Override
    public String toString() {
        return encode(seen, content);
    }

    private static String encode(SortedMap<Integer, CausalContext> seen, long content) {
        if (seen.isEmpty()) {
            return "";
        }
        SortedSet<Long> all = new TreeSet<>();
        seen.values().forEach(context -> all.addAll(context.replicas()));
        List<Long> replicas = new ArrayList<>(all);
        FrameWriter writer = new FrameWriter(VERSION).writeFixed64(content).writeVarint(replicas.size());
        replicas.forEach(writer::writeFixed64);
        writer.writeVarint(seen.size());
        seen.forEach((shard, context) -> {
            writer.writeVarint(shard).writeVarint(context.runCount());
            context.forEachRun((replica, first, last) -> writer.writeVarint(Collections.binarySearch(replicas, replica))
                    .writeVarint(last));
        });
        return Base64.getUrlEncoder().withoutPadding().encodeToString(writer.toBytes());
    }

    private static SessionToken decode(FrameReader reader) {
        long content = reader.readFixed64();
        List<Long> replicas = new ArrayList<>();
        for (int remaining = reader.readCount(MAX_BYTES, Long.BYTES); remaining > 0; remaining--) {
            replicas.add(reader.readFixed64());
        }
        SortedMap<Integer, CausalContext> seen = new TreeMap<>();
        for (int remaining = reader.readCount(Key.SHARDS, MIN_SHARD_BYTES); remaining > 0; remaining--) {
            int shard = (int) reader.readVarintAtMost(Key.SHARDS - 1);
            CausalContext.Builder context = new CausalContext.Builder();
            for (int entries = reader.readCount(replicas.size(), MIN_ENTRY_BYTES); entries > 0; entries--) {
                long replica = replicas.get((int) reader.readVarintAtMost(replicas.size() - 1L));
                context.add(replica, 1, reader.readVarintAtMost(MAX_SEQUENCE));
            }
            seen.put(shard, context.build());
        }
        reader.expectEnd();
        return new SessionToken(seen, content);
    }
}

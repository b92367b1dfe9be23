package dev.muster.crdt;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.InvalidInputException;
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
 * A record of the writes that a client session has read or made. A node that is given the token responds only after it
 * has received those writes. A user whose requests go to different nodes thereby gets read-your-writes, monotonic reads
 * and writes-follow-reads (Terry et al., "Session guarantees for weakly consistent replicated data", PDIS 1994).
 *
 * <pre>{@code
 * cart.add("book");
 * String cookie = cart.token().toString();
 * // Later, on any node:
 * cart.read(SessionToken.parse(cookie), Duration.ofSeconds(3));
 * }</pre>
 *
 * <p>The text form is short enough for a cookie or an HTTP header. A token covers the keys from which it was taken, as
 * of that moment, and also earlier writes to other keys in the same shards. A forged token can only make a read wait.
 *
 * @param seen the version vector of each covered shard, by shard number
 * @param content a hash of the key's live writes if the token was taken from a single key, otherwise 0
 */
public record SessionToken(SortedMap<Integer, CausalContext> seen, long content) {
    /** The maximum length of a token's text, chosen so that it fits in a cookie. */
    public static final int MOST_CHARACTERS = 4000;

    /** The token that covers nothing, so a read with it never waits. Its text is empty. */
    public static final SessionToken NONE = new SessionToken(Collections.emptySortedMap(), 0);

    private static final int VERSION = 1;
    private static final int MAX_BYTES = MOST_CHARACTERS / 4 * 3;

    /** A bound that no replica's sequence number ever reaches. */
    private static final long MAX_SEQUENCE = 1L << 62;

    /** The minimum encoded size of a shard's entry. */
    private static final int MIN_SHARD_BYTES = 2;

    private static final int MIN_ENTRY_BYTES = 2;

    /**
     * Creates a token with a copy of the map.
     *
     * @throws IllegalArgumentException if its text would exceed {@link #MOST_CHARACTERS}
     */
    public SessionToken {
        seen = Collections.unmodifiableSortedMap(new TreeMap<>(seen));
        int characters = encode(seen, content).length();
        if (characters > MOST_CHARACTERS) {
            throw new IllegalArgumentException("A session token must have at most " + MOST_CHARACTERS
                    + " characters, would have " + characters + " for keys in " + seen.size() + " shards");
        }
    }

    /**
     * Parses the text form of a token.
     *
     * @param text the result of {@link #toString} on any node; it is treated as untrusted input
     * @throws IllegalArgumentException if the text is not a valid token, in which case the caller should start a new
     *     session
     */
    public static SessionToken parse(String text) {
        if (text.isEmpty()) {
            return NONE;
        }
        if (text.length() > MOST_CHARACTERS) {
            throw new InvalidInputException(
                    "A session token must have at most " + MOST_CHARACTERS + " characters, had " + text.length());
        }
        try {
            return decode(new FrameReader(Base64.getUrlDecoder().decode(text), VERSION));
        } catch (MalformedFrameException | IllegalArgumentException malformed) {
            throw new InvalidInputException("text must be a valid session token", malformed);
        }
    }

    /**
     * Returns a token that covers everything that this token or the other covers.
     *
     * @throws IllegalArgumentException if the result would exceed {@link #MOST_CHARACTERS}. This can happen with more
     *     than about a hundred keys, but never with two tokens of the same key. To avoid it, keep a separate token for
     *     each part of your data.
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

    /** Returns the text form of the token, which contains only letters, digits, {@code -} and {@code _}. */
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

package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Pure;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The marks that an entity stores with its own data. A <em>mark</em> is the 64-bit hash of a used idempotency key, and is
 * all that remains of a request when its reply has expired or been erased.
 *
 * <p>Marks are kept in small groups that share their times and expire together. The class is immutable, so that the copy of
 * the delivery state that a durable entity makes for each write can share it.
 *
 * @param groups in the order in which the replies were stored
 */
@Pure
public record KeyMarks(List<Group> groups) {

    public static final KeyMarks NONE = new KeyMarks(List.of());

    private static final int MAX_GROUP_SIZE = 64;
    private static final long GROUP_SPAN_MILLIS = Duration.ofHours(1).toMillis();

    /** The marks of some keys that were used within the same hour. */
    public static final class Group {
        private final long usedAtMillis;
        private final long firstTriedMillis;
        private final long[] hashes;

        private Group(long usedAtMillis, long firstTriedMillis, long[] hashes) {
            this.usedAtMillis = usedAtMillis;
            this.firstTriedMillis = firstTriedMillis;
            this.hashes = hashes;
        }

        /** Returns the time of the latest reply to any of the keys. */
        public long usedAtMillis() {
            return usedAtMillis;
        }

        /** Returns the latest first attempt of any of the keys. */
        public long firstTriedMillis() {
            return firstTriedMillis;
        }

        public long[] hashes() {
            return hashes.clone();
        }

        private int indexOf(long hash) {
            for (int index = 0; index < hashes.length; index++) {
                if (hashes[index] == hash) {
                    return index;
                }
            }
            return -1;
        }

        private boolean accepts(StoredReply reply) {
            return hashes.length < MAX_GROUP_SIZE
                    && usedAtMillis / GROUP_SPAN_MILLIS == reply.repliedAtMillis() / GROUP_SPAN_MILLIS;
        }

        private Group plus(StoredReply reply) {
            long[] all = Arrays.copyOf(hashes, hashes.length + 1);
            all[hashes.length] = hashOf(reply.key());
            return new Group(
                    Math.max(usedAtMillis, reply.repliedAtMillis()),
                    Math.max(firstTriedMillis, reply.firstTriedMillis()),
                    all);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Group group
                    && usedAtMillis == group.usedAtMillis
                    && firstTriedMillis == group.firstTriedMillis
                    && Arrays.equals(hashes, group.hashes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(hashes);
        }

        @Override
        public String toString() {
            return hashes.length + " marks at " + usedAtMillis;
        }
    }

    public KeyMarks {
        groups = List.copyOf(groups);
    }

    /** Returns the mark of a key. Marks are stored, so this function must never change. */
    public static long hashOf(IdempotencyKey key) {
        return RequestFingerprint.digest(key.text().getBytes(StandardCharsets.UTF_8));
    }

    public boolean isEmpty() {
        return groups.isEmpty();
    }

    int size() {
        int size = 0;
        for (int index = 0; index < groups.size(); index++) {
            size += groups.get(index).hashes.length;
        }
        return size;
    }

    /** Returns whether a key has a mark that has not expired, or is a late retry of a request whose mark has. */
    boolean refuses(IdempotencyKey key, long cutoffMillis) {
        if (isEmpty()) {
            return false;
        }
        long hash = hashOf(key);
        for (int index = 0; index < groups.size(); index++) {
            Group group = groups.get(index);
            if ((group.usedAtMillis >= cutoffMillis || key.effectiveFirstTriedMillis() <= group.firstTriedMillis)
                    && group.indexOf(hash) >= 0) {
                return true;
            }
        }
        return false;
    }

    KeyMarks plus(List<StoredReply> replies) {
        List<Group> all = new ArrayList<>(groups);
        for (StoredReply reply : replies) {
            boolean extendsLast = !all.isEmpty() && all.get(all.size() - 1).accepts(reply);
            Group base =
                    extendsLast ? all.remove(all.size() - 1) : new Group(Long.MIN_VALUE, Long.MIN_VALUE, new long[0]);
            all.add(base.plus(reply));
        }
        return new KeyMarks(all);
    }

    /** Returns a group that has expired, or null. After a jump of the clock, that need not be the first. */
    @Nullable
    Group findExpired(long cutoffMillis) {
        for (int index = 0; index < groups.size(); index++) {
            if (groups.get(index).usedAtMillis < cutoffMillis) {
                return groups.get(index);
            }
        }
        return null;
    }

    KeyMarks without(Group group) {
        List<Group> rest = new ArrayList<>(groups);
        rest.remove(group);
        return new KeyMarks(rest);
    }

    /** Returns the newest mark, or 0 if there is none. */
    public long last() {
        long[] hashes = isEmpty() ? new long[1] : groups.get(groups.size() - 1).hashes;
        return hashes[hashes.length - 1];
    }

    /** Returns the marks that follow the given one, or all if it is not among them. */
    KeyMarks after(long mark) {
        for (int index = 0; index < groups.size(); index++) {
            Group group = groups.get(index);
            int next = group.indexOf(mark) + 1;
            if (next > 0) {
                List<Group> rest = new ArrayList<>(groups.subList(index + 1, groups.size()));
                if (next < group.hashes.length) {
                    long[] hashes = Arrays.copyOfRange(group.hashes, next, group.hashes.length);
                    rest.add(0, new Group(group.usedAtMillis, group.firstTriedMillis, hashes));
                }
                return new KeyMarks(rest);
            }
        }
        return this;
    }

    /** Returns the latest use of any key, or 0. */
    long latestUsedAtMillis() {
        return groups.stream().mapToLong(Group::usedAtMillis).max().orElse(0);
    }

    /** Returns the latest first attempt of any key, or -1. */
    public long latestFirstTriedMillis() {
        return groups.stream().mapToLong(Group::firstTriedMillis).max().orElse(-1);
    }

    void write(FrameWriter out) {
        out.writeVarint(groups.size());
        for (int index = 0; index < groups.size(); index++) {
            Group group = groups.get(index);
            out.writeZigzag(group.usedAtMillis)
                    .writeZigzag(group.usedAtMillis - group.firstTriedMillis)
                    .writeVarint(group.hashes.length - 1L);
            for (long hash : group.hashes) {
                out.writeFixed64(hash);
            }
        }
    }

    static KeyMarks read(FrameReader in) {
        return new KeyMarks(in.readList(DeliveryRecordCodec.MAX_ITEMS, Long.BYTES, KeyMarks::readGroup));
    }

    private static Group readGroup(FrameReader in) {
        long usedAtMillis = in.readZigzag();
        long firstTriedMillis = usedAtMillis - in.readZigzag();
        long[] hashes = new long[1 + (int) in.readVarintAtMost(MAX_GROUP_SIZE - 1)];
        Arrays.setAll(hashes, index -> in.readFixed64());
        return new Group(usedAtMillis, firstTriedMillis, hashes);
    }
}

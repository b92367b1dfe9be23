package dev.muster.crdt;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A counter that never falls below zero, on whatever side of a partition it is counted down: each replica has rights, which are
 * what it may take away without asking. Who adds gets rights, and may give them to others (Balegas et al., "Extending eventually
 * consistent cloud databases for enforcing numeric invariants", SRDS 2015, section 4). The rights of all are its value. A view of
 * one key of a shard.
 *
 * <p>Per replica there is one write, an account that only the replica itself changes.
 */
public record BoundedCounter(Shard shard, DotStore writes) {
    /** What is added in all, by everybody and for ever, stays below this. */
    public static final long MOST = 1L << 56;

    private static final int VERSION = 1;
    private static final int MOST_REPLICAS = 2048;

    /**
     * What a replica says of itself.
     *
     * @param added by it and by those it took over
     * @param removed likewise
     * @param received rights beside these that it has from replicas that are gone, less what it gave to such
     * @param given rights that others have from it, by replica
     * @param released replicas of which it says that they take nothing any more
     */
    private record Account(
            long added, long removed, long received, SortedMap<Long, Long> given, SortedSet<Long> released) {
        static final Account EMPTY = new Account(0, 0, 0, Collections.emptySortedMap(), Collections.emptySortedSet());

        static Account decoded(byte[] content) {
            FrameReader reader = new FrameReader(content, VERSION);
            long added = reader.varintAtMost(MOST);
            long removed = reader.varintAtMost(MOST);
            long received = reader.zigzag();
            SortedMap<Long, Long> given = new TreeMap<>();
            int count = reader.count(MOST_REPLICAS, Long.BYTES + 1);
            for (int i = 0; i < count; i++) {
                given.put(reader.fixed64(), reader.varintAtMost(MOST));
            }
            SortedSet<Long> released = new TreeSet<>();
            count = reader.count(MOST_REPLICAS, Long.BYTES);
            for (int i = 0; i < count; i++) {
                released.add(reader.fixed64());
            }
            return new Account(added, removed, received, given, released);
        }

        byte[] encoded() {
            FrameWriter writer =
                    new FrameWriter(VERSION).varint(added).varint(removed).zigzag(received);
            writer.varint(given.size());
            given.forEach((replica, amount) -> writer.fixed64(replica).varint(amount));
            writer.varint(released.size());
            released.forEach(writer::fixed64);
            return writer.toBytes();
        }

        /** What it has without the gifts of others. */
        long balance() {
            return added
                    - removed
                    + received
                    - given.values().stream().mapToLong(Long::longValue).sum();
        }

        Account adding(long amount) {
            return new Account(added + amount, removed, received, given, released);
        }

        Account removing(long amount) {
            return new Account(added, removed + amount, received, given, released);
        }

        Account giving(long to, long amount) {
            SortedMap<Long, Long> next = new TreeMap<>(given);
            next.merge(to, amount, Long::sum);
            return new Account(added, removed, received, next, released);
        }

        Account releasing(Collection<Long> replicas) {
            SortedSet<Long> next = new TreeSet<>(released);
            next.addAll(replicas);
            return new Account(added, removed, received, given, next);
        }

        /**
         * Without what it says of replicas that have no account: another has taken that over, with the gifts of all, so what was given to
         * them is only gone.
         */
        Account among(SortedMap<Long, Account> accounts) {
            long gone = 0;
            SortedMap<Long, Long> rest = new TreeMap<>();
            for (Map.Entry<Long, Long> gift : given.entrySet()) {
                if (accounts.containsKey(gift.getKey())) {
                    rest.put(gift.getKey(), gift.getValue());
                } else {
                    gone += gift.getValue();
                }
            }
            SortedSet<Long> stillReleased = new TreeSet<>(released);
            stillReleased.retainAll(accounts.keySet());
            return new Account(added, removed, received - gone, rest, stillReleased);
        }
    }

    /** The counter with this key. */
    public static BoundedCounter in(Shard shard, Key key) {
        return new BoundedCounter(shard, shard.key(key));
    }

    /** Whether these bytes are the content of a write to such a counter. */
    public static boolean isContent(byte[] bytes) {
        try {
            Account.decoded(bytes);
            return true;
        } catch (MalformedFrameException malformed) {
            return false;
        }
    }

    /** What is left, not negative. */
    public long value() {
        // A taking may be heard of before the addition whose rights it has used.
        return Math.max(
                0,
                accounts().values().stream()
                        .mapToLong(account -> account.added - account.removed)
                        .sum());
    }

    /** What a replica may take away without asking. */
    public long rights(long replica) {
        return Math.max(0, rights(accounts(), replica));
    }

    private static long rights(SortedMap<Long, Account> accounts, long replica) {
        return isReleased(accounts, replica) ? 0 : left(accounts, replica);
    }

    private static boolean isReleased(SortedMap<Long, Account> accounts, long replica) {
        return accounts.values().stream().anyMatch(account -> account.released.contains(replica));
    }

    /** The rights in an account, whether its replica may still use them or not. */
    private static long left(SortedMap<Long, Account> accounts, long replica) {
        long rights = accounts.getOrDefault(replica, Account.EMPTY).balance();
        for (Account account : accounts.values()) {
            rights += account.given.getOrDefault(replica, 0L);
        }
        return rights;
    }

    /** Whether a replica has ever written to the counter, or {@link #opened} it. */
    public boolean hasAccount(long replica) {
        return accounts().containsKey(replica);
    }

    /** The delta by which {@code replica} gets an account, without which nobody gives it anything; empty if it has one. */
    public Delta opened(long replica) {
        SortedMap<Long, Account> accounts = accounts();
        return accounts.containsKey(replica) ? Delta.EMPTY : written(accounts, replica, Account.EMPTY);
    }

    /**
     * The delta that adds an amount at {@code replica}.
     *
     * @throws IllegalArgumentException if the amount is not positive, or too much was added in all
     */
    public Delta added(long replica, long amount) {
        SortedMap<Long, Account> accounts = accounts();
        long before =
                accounts.values().stream().mapToLong(account -> account.added).sum();
        if (amount < 1 || amount > MOST - before) {
            throw new IllegalArgumentException(
                    "amount must be 1 to " + (MOST - before) + ", as what is added in all is bounded, was " + amount);
        }
        return written(accounts, replica, account(accounts, replica).adding(amount));
    }

    /** The delta that takes an amount away at {@code replica}; empty if it has no right to do so. */
    public Delta removed(long replica, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = accounts();
        return rights(accounts, replica) < amount
                ? Delta.EMPTY
                : written(accounts, replica, account(accounts, replica).removing(amount));
    }

    /** The delta that gives back an amount that {@code replica} has taken away, and with it the rights. */
    public Delta returned(long replica, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = accounts();
        return written(accounts, replica, account(accounts, replica).removing(-amount));
    }

    /** The delta by which {@code replica} gives rights to another; empty if it has fewer, or the other has no account. */
    public Delta given(long replica, long to, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = accounts();
        return replica == to || !accounts.containsKey(to) || rights(accounts, replica) < amount
                ? Delta.EMPTY
                : written(accounts, replica, account(accounts, replica).giving(to, amount));
    }

    /**
     * The delta by which {@code replica} says that others, or itself, take nothing any more, so that their rights can go to somebody
     * else; empty if that was said of all that have an account.
     */
    public Delta released(long replica, Collection<Long> replicas) {
        SortedMap<Long, Account> accounts = accounts();
        List<Long> news = replicas.stream()
                .filter(other -> accounts.containsKey(other) && !isReleased(accounts, other))
                .toList();
        return news.isEmpty()
                ? Delta.EMPTY
                : written(accounts, replica, account(accounts, replica).releasing(news));
    }

    /**
     * The delta by which {@code replica} takes over the accounts of replicas that have departed, with all their rights. Only one
     * replica may do that, and only once nobody can learn more of theirs, nor it of gifts to them.
     *
     * <p>An account with rights that nobody has {@link #released} stays: its replica may have used them without anybody having heard,
     * or still do so, cut off from the others.
     */
    public Delta retired(long replica, CausalContext departed) {
        SortedMap<Long, Account> accounts = accounts();
        SortedMap<Long, Account> left = new TreeMap<>(accounts);
        left.keySet()
                .removeIf(other ->
                        other == replica || !writes.dotsBy(other).leq(departed) || rights(accounts, other) != 0);
        if (left.isEmpty()) {
            return Delta.EMPTY;
        }
        SortedMap<Long, Account> staying = new TreeMap<>(accounts);
        staying.keySet().removeAll(left.keySet());
        Account joined = account(accounts, replica);
        long rights = left(accounts, replica);
        CausalContext replaced = writes.dotsBy(replica);
        for (Map.Entry<Long, Account> gone : left.entrySet()) {
            Account account = gone.getValue();
            rights += left(accounts, gone.getKey());
            joined = joined.adding(account.added).removing(account.removed).releasing(account.released);
            for (Map.Entry<Long, Long> gift : account.given.entrySet()) {
                joined = gift.getKey() == replica ? joined : joined.giving(gift.getKey(), gift.getValue());
            }
            replaced = replaced.union(writes.dotsBy(gone.getKey()));
        }
        joined = joined.among(staying);
        staying.put(replica, joined);
        long missing = rights - left(staying, replica);
        Account whole =
                new Account(joined.added, joined.removed, joined.received + missing, joined.given, joined.released);
        return shard.written(replica, writes.key(), whole.encoded(), replaced);
    }

    private Delta written(SortedMap<Long, Account> accounts, long replica, Account account) {
        return shard.written(replica, writes.key(), account.among(accounts).encoded(), writes.dotsBy(replica));
    }

    private static Account account(SortedMap<Long, Account> accounts, long replica) {
        return accounts.getOrDefault(replica, Account.EMPTY);
    }

    /** By replica, its latest. */
    private SortedMap<Long, Account> accounts() {
        SortedMap<Long, Account> accounts = new TreeMap<>();
        writes.latest().forEach((replica, write) -> accounts.put(replica, Account.decoded(write.content())));
        return accounts;
    }

    private static void requirePositive(long amount) {
        if (amount < 1) {
            throw new IllegalArgumentException("amount must be positive, was " + amount);
        }
    }
}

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
    private static final int MAX_REPLICAS = 2048;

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

        static Account decode(byte[] content) {
            FrameReader reader = new FrameReader(content, VERSION);
            long added = reader.readVarintAtMost(MOST);
            long removed = reader.readVarintAtMost(MOST);
            long received = reader.readZigzag();
            SortedMap<Long, Long> given = new TreeMap<>();
            int count = reader.readCount(MAX_REPLICAS, Long.BYTES + 1);
            for (int i = 0; i < count; i++) {
                given.put(reader.readFixed64(), reader.readVarintAtMost(MOST));
            }
            SortedSet<Long> released = new TreeSet<>();
            count = reader.readCount(MAX_REPLICAS, Long.BYTES);
            for (int i = 0; i < count; i++) {
                released.add(reader.readFixed64());
            }
            return new Account(added, removed, received, given, released);
        }

        byte[] encode() {
            FrameWriter writer = new FrameWriter(VERSION)
                    .writeVarint(added)
                    .writeVarint(removed)
                    .writeZigzag(received);
            writer.writeVarint(given.size());
            given.forEach((replica, amount) -> writer.writeFixed64(replica).writeVarint(amount));
            writer.writeVarint(released.size());
            released.forEach(writer::writeFixed64);
            return writer.toBytes();
        }

        /** What it has without the gifts of others. */
        long balance() {
            return added
                    - removed
                    + received
                    - given.values().stream().mapToLong(Long::longValue).sum();
        }

        Account withAdded(long amount) {
            return new Account(added + amount, removed, received, given, released);
        }

        Account withRemoved(long amount) {
            return new Account(added, removed + amount, received, given, released);
        }

        Account withGiven(long recipient, long amount) {
            SortedMap<Long, Long> next = new TreeMap<>(given);
            next.merge(recipient, amount, Long::sum);
            return new Account(added, removed, received, next, released);
        }

        Account withReleased(Collection<Long> replicas) {
            SortedSet<Long> next = new TreeSet<>(released);
            next.addAll(replicas);
            return new Account(added, removed, received, given, next);
        }

        /**
         * Without what it says of replicas that have no account: another has taken that over, with the gifts of all, so what was given to
         * them is only gone.
         */
        Account restrictedTo(SortedMap<Long, Account> accounts) {
            long givenToRetired = 0;
            SortedMap<Long, Long> remainingGifts = new TreeMap<>();
            for (Map.Entry<Long, Long> gift : given.entrySet()) {
                if (accounts.containsKey(gift.getKey())) {
                    remainingGifts.put(gift.getKey(), gift.getValue());
                } else {
                    givenToRetired += gift.getValue();
                }
            }
            SortedSet<Long> stillReleased = new TreeSet<>(released);
            stillReleased.retainAll(accounts.keySet());
            return new Account(added, removed, received - givenToRetired, remainingGifts, stillReleased);
        }
    }

    /** The counter with this key. */
    public static BoundedCounter in(Shard shard, Key key) {
        return new BoundedCounter(shard, shard.key(key));
    }

    /** Whether these bytes are the content of a write to such a counter. */
    public static boolean isContent(byte[] bytes) {
        try {
            Account.decode(bytes);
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
                readAccounts().values().stream()
                        .mapToLong(account -> account.added - account.removed)
                        .sum());
    }

    /** What a replica may take away without asking. */
    public long rights(long replica) {
        return Math.max(0, rights(readAccounts(), replica));
    }

    private static long rights(SortedMap<Long, Account> accounts, long replica) {
        return isReleased(accounts, replica) ? 0 : totalRights(accounts, replica);
    }

    private static boolean isReleased(SortedMap<Long, Account> accounts, long replica) {
        return accounts.values().stream().anyMatch(account -> account.released.contains(replica));
    }

    /** The rights in an account, whether its replica may still use them or not. */
    private static long totalRights(SortedMap<Long, Account> accounts, long replica) {
        long rights = accounts.getOrDefault(replica, Account.EMPTY).balance();
        for (Account account : accounts.values()) {
            rights += account.given.getOrDefault(replica, 0L);
        }
        return rights;
    }

    /** Whether a replica has ever written to the counter, or {@link #opened} it. */
    public boolean hasAccount(long replica) {
        return readAccounts().containsKey(replica);
    }

    /** The delta by which {@code replica} gets an account, without which nobody gives it anything; empty if it has one. */
    public Delta opened(long replica) {
        SortedMap<Long, Account> accounts = readAccounts();
        return accounts.containsKey(replica) ? Delta.EMPTY : writeAccount(accounts, replica, Account.EMPTY);
    }

    /**
     * The delta that adds an amount at {@code replica}.
     *
     * @throws IllegalArgumentException if the amount is not positive, or too much was added in all
     */
    public Delta added(long replica, long amount) {
        SortedMap<Long, Account> accounts = readAccounts();
        long addedSoFar =
                accounts.values().stream().mapToLong(account -> account.added).sum();
        if (amount < 1 || amount > MOST - addedSoFar) {
            throw new IllegalArgumentException("amount must be 1 to " + (MOST - addedSoFar)
                    + ", because the sum of all additions is limited, was " + amount);
        }
        return writeAccount(accounts, replica, accountOf(accounts, replica).withAdded(amount));
    }

    /** The delta that takes an amount away at {@code replica}; empty if it has no right to do so. */
    public Delta removed(long replica, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = readAccounts();
        return rights(accounts, replica) < amount
                ? Delta.EMPTY
                : writeAccount(accounts, replica, accountOf(accounts, replica).withRemoved(amount));
    }

    /** The delta that gives back an amount that {@code replica} has taken away, and with it the rights. */
    public Delta returned(long replica, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = readAccounts();
        return writeAccount(accounts, replica, accountOf(accounts, replica).withRemoved(-amount));
    }

    /** The delta by which {@code replica} gives rights to another; empty if it has fewer, or the other has no account. */
    public Delta given(long replica, long recipient, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = readAccounts();
        return replica == recipient || !accounts.containsKey(recipient) || rights(accounts, replica) < amount
                ? Delta.EMPTY
                : writeAccount(accounts, replica, accountOf(accounts, replica).withGiven(recipient, amount));
    }

    /**
     * The delta by which {@code replica} says that others, or itself, take nothing any more, so that their rights can go to somebody
     * else; empty if that was said of all that have an account.
     */
    public Delta released(long replica, Collection<Long> replicas) {
        SortedMap<Long, Account> accounts = readAccounts();
        List<Long> newlyReleased = replicas.stream()
                .filter(other -> accounts.containsKey(other) && !isReleased(accounts, other))
                .toList();
        return newlyReleased.isEmpty()
                ? Delta.EMPTY
                : writeAccount(accounts, replica, accountOf(accounts, replica).withReleased(newlyReleased));
    }

    /**
     * The delta by which {@code replica} takes over the accounts of replicas that have departed, with all their rights. Only one
     * replica may do that, and only once nobody can learn more of theirs, nor it of gifts to them.
     *
     * <p>An account with rights that nobody has {@link #released} stays: its replica may have used them without anybody having heard,
     * or still do so, cut off from the others.
     */
    public Delta retired(long replica, CausalContext departed) {
        SortedMap<Long, Account> accounts = readAccounts();
        SortedMap<Long, Account> retiring = new TreeMap<>(accounts);
        retiring.keySet()
                .removeIf(other ->
                        other == replica || !writes.dotsBy(other).leq(departed) || rights(accounts, other) != 0);
        if (retiring.isEmpty()) {
            return Delta.EMPTY;
        }
        SortedMap<Long, Account> remaining = new TreeMap<>(accounts);
        remaining.keySet().removeAll(retiring.keySet());
        Account merged = accountOf(accounts, replica);
        long rights = totalRights(accounts, replica);
        CausalContext replaced = writes.dotsBy(replica);
        for (Map.Entry<Long, Account> retiringEntry : retiring.entrySet()) {
            Account account = retiringEntry.getValue();
            rights += totalRights(accounts, retiringEntry.getKey());
            merged =
                    merged.withAdded(account.added).withRemoved(account.removed).withReleased(account.released);
            for (Map.Entry<Long, Long> gift : account.given.entrySet()) {
                merged = gift.getKey() == replica ? merged : merged.withGiven(gift.getKey(), gift.getValue());
            }
            replaced = replaced.union(writes.dotsBy(retiringEntry.getKey()));
        }
        merged = merged.restrictedTo(remaining);
        remaining.put(replica, merged);
        long missing = rights - totalRights(remaining, replica);
        Account balanced =
                new Account(merged.added, merged.removed, merged.received + missing, merged.given, merged.released);
        return shard.written(replica, writes.key(), balanced.encode(), replaced);
    }

    private Delta writeAccount(SortedMap<Long, Account> accounts, long replica, Account account) {
        return shard.written(
                replica, writes.key(), account.restrictedTo(accounts).encode(), writes.dotsBy(replica));
    }

    private static Account accountOf(SortedMap<Long, Account> accounts, long replica) {
        return accounts.getOrDefault(replica, Account.EMPTY);
    }

    /** By replica, its latest. */
    private SortedMap<Long, Account> readAccounts() {
        SortedMap<Long, Account> accounts = new TreeMap<>();
        writes.latest().forEach((replica, write) -> accounts.put(replica, Account.decode(write.content())));
        return accounts;
    }

    private static void requirePositive(long amount) {
        if (amount < 1) {
            throw new IllegalArgumentException("amount must be positive, was " + amount);
        }
    }
}

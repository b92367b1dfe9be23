package dev.muster.crdt;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.causal.WriteHistory;
import dev.muster.crdt.keyspace.StoredFormat;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * An immutable view of a counter that never falls below zero, even if it is decremented on both sides of a network
 * partition (Balegas et al., "Extending eventually consistent cloud databases for enforcing numeric invariants", SRDS
 * 2015, section 4).
 *
 * <p>Each replica holds <em>rights</em>: the amount that it may subtract without coordination. A replica gains rights
 * by adding to the counter and can transfer them to other replicas. The value of the counter is the sum of all rights.
 *
 * <p>Each replica has one live write, its <em>account</em>, which only that replica changes.
 *
 * @param shard the shard that contains the counter
 * @param writes the live writes of the counter's key
 */
public record BoundedCounter(Shard shard, DotStore writes) {
    /** The upper limit, 2^56, for the sum of all additions by all replicas over the counter's lifetime. */
    public static final long MOST = 1L << 56;

    private static final int MAX_REPLICAS = 2048;

    /**
     * One replica's bookkeeping for the counter.
     *
     * @param added the total added by this replica and by the retired replicas that it took over
     * @param removed the total subtracted by the same replicas
     * @param received the rights received from retired replicas, minus the rights given to them
     * @param given the rights transferred to other replicas, by recipient
     * @param released the replicas that this replica has declared will never subtract again
     */
    private record Account(
            long added, long removed, long received, SortedMap<Long, Long> given, SortedSet<Long> released) {
        static final Account EMPTY = new Account(0, 0, 0, Collections.emptySortedMap(), Collections.emptySortedSet());

        static Account decode(byte[] content) {
            FrameReader reader = StoredFormat.newReader(content);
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
            StoredFormat.finish(reader);
            return new Account(added, removed, received, given, released);
        }

        byte[] encode() {
            FrameWriter writer = StoredFormat.newWriter()
                    .writeVarint(added)
                    .writeVarint(removed)
                    .writeZigzag(received);
            writer.writeVarint(given.size());
            given.forEach((replica, amount) -> writer.writeFixed64(replica).writeVarint(amount));
            writer.writeVarint(released.size());
            released.forEach(writer::writeFixed64);
            return StoredFormat.finish(writer, Extensions.NONE);
        }

        /** Returns the account's rights, excluding transfers from other live accounts. */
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
         * Returns this account without entries for replicas that no longer have an account. Another replica has taken
         * over those accounts, including the transfers to them, so such transfers are simply deducted from
         * {@code received}.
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

    /** Returns a view of the counter that the shard holds under this key. */
    public static BoundedCounter in(Shard shard, Key key) {
        return new BoundedCounter(shard, shard.key(key));
    }

    /** Returns whether the bytes are valid content for a write to a bounded counter. */
    @Internal
    public static boolean isContent(byte[] bytes) {
        try {
            Account.decode(bytes);
            return true;
        } catch (MalformedFrameException malformed) {
            return false;
        }
    }

    /** Returns the current value, which is never negative. */
    public long value() {
        // A subtraction can arrive before the addition whose rights it used.
        return Math.max(
                0,
                readAccounts().values().stream()
                        .mapToLong(account -> account.added - account.removed)
                        .sum());
    }

    /** Returns the amount that the replica may subtract without coordination. */
    public long rights(long replica) {
        return Math.max(0, rights(readAccounts(), replica));
    }

    private static long rights(SortedMap<Long, Account> accounts, long replica) {
        return isReleased(accounts, replica) ? 0 : totalRights(accounts, replica);
    }

    private static boolean isReleased(SortedMap<Long, Account> accounts, long replica) {
        return accounts.values().stream().anyMatch(account -> account.released.contains(replica));
    }

    /**
     * Returns the replica's rights including incoming transfers, regardless of whether the replica has been released.
     */
    private static long totalRights(SortedMap<Long, Account> accounts, long replica) {
        long rights = accounts.getOrDefault(replica, Account.EMPTY).balance();
        for (Account account : accounts.values()) {
            rights += account.given.getOrDefault(replica, 0L);
        }
        return rights;
    }

    /**
     * Returns whether the replica has an account, that is, whether it has written to the counter or {@link #opened} an
     * account.
     */
    public boolean hasAccount(long replica) {
        return readAccounts().containsKey(replica);
    }

    /**
     * Returns the delta that creates an account for {@code replica}, or an empty delta if it has one. A replica needs
     * an account to receive rights.
     */
    public Delta opened(long replica) {
        SortedMap<Long, Account> accounts = readAccounts();
        return accounts.containsKey(replica) ? Delta.EMPTY : writeAccount(accounts, replica, Account.EMPTY);
    }

    /**
     * Returns the delta with which {@code replica} adds the amount and gains the rights to it.
     *
     * @throws IllegalArgumentException if the amount is not positive, or if the sum of all additions would exceed
     *     {@link #MOST}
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

    /**
     * Returns the delta with which {@code replica} subtracts the amount, or an empty delta if its rights are
     * insufficient.
     *
     * @throws IllegalArgumentException if the amount is not positive
     */
    public Delta removed(long replica, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = readAccounts();
        return rights(accounts, replica) < amount
                ? Delta.EMPTY
                : writeAccount(accounts, replica, accountOf(accounts, replica).withRemoved(amount));
    }

    /**
     * Returns the delta that undoes an earlier subtraction by {@code replica} and restores its rights.
     *
     * @throws IllegalArgumentException if the amount is not positive
     */
    public Delta returned(long replica, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = readAccounts();
        return writeAccount(accounts, replica, accountOf(accounts, replica).withRemoved(-amount));
    }

    /**
     * Returns the delta with which {@code replica} transfers rights to {@code recipient}. The delta is empty if the
     * replica's rights are insufficient, or if the recipient has no account or is the replica itself.
     *
     * @throws IllegalArgumentException if the amount is not positive
     */
    public Delta given(long replica, long recipient, long amount) {
        requirePositive(amount);
        SortedMap<Long, Account> accounts = readAccounts();
        return replica == recipient || !accounts.containsKey(recipient) || rights(accounts, replica) < amount
                ? Delta.EMPTY
                : writeAccount(accounts, replica, accountOf(accounts, replica).withGiven(recipient, amount));
    }

    /**
     * Returns the delta with which {@code replica} declares that the given replicas will never subtract again, so that
     * their rights can be taken over. A replica may release itself. The delta is empty if each of them is already
     * released or has no account.
     */
    @Internal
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
     * Returns the delta with which {@code replica} takes over the accounts and rights of departed replicas. Only one
     * replica may do this, and only after no more writes of the departed replicas, or transfers to them, can arrive.
     *
     * <p>An account that still has rights is left alone until it is {@link #released}: its replica may have used them
     * without replicating the write, or may still be using them behind a partition.
     *
     * @param departed the dots of the departed replicas
     */
    @Internal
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

    /**
     * Returns the delta that adds what a stopped replica has added and subtracted, under the dot of its last account.
     * No replica may take over accounts of this counter concurrently.
     *
     * <p>The replica's rights are released, unless it gave some away that this node has not seen. Its recipient may
     * have spent those, so they stay frozen with the rest.
     */
    @Internal
    public Delta handedOver(WriteHistory history) {
        Write last = history.last();
        Write live = writes.latest().get(last.replica());
        Write counted = live != null ? live : history.lastCounted(shard.context());
        Account before = counted == null ? Account.EMPTY : Account.decode(counted.content());
        Account after = Account.decode(last.content());
        long added = after.added - before.added;
        long removed = after.removed - before.removed;
        Account previous = Account.EMPTY;
        for (WriteHistory.Version version : history.versions()) {
            Account current = Account.decode(version.write().content());
            if (version.origin() == WriteHistory.Origin.TAKEOVER
                    && (counted == null || version.write().sequence() > counted.sequence())) {
                added -= current.added - previous.added;
                removed -= current.removed - previous.removed;
            }
            previous = current;
        }
        boolean hasUnseenGifts = after.given.entrySet().stream()
                .anyMatch(gift -> gift.getValue() > before.given.getOrDefault(gift.getKey(), 0L));
        long returned = Math.max(0, -removed);
        Account account = (live == null ? reopenedAccount(last.replica()) : before)
                .withAdded(added + returned)
                .withRemoved(removed + returned)
                .withReleased(hasUnseenGifts ? List.of() : List.of(last.replica()));
        return last.withContent(account.encode(), history.earlierDots().union(writes.dotsBy(last.replica())));
    }

    /** Other accounts may still list transfers to a retired replica, whose rights went to the one that took it over. */
    private Account reopenedAccount(long replica) {
        long takenOver = totalRights(readAccounts(), replica);
        return new Account(0, 0, -takenOver, Collections.emptySortedMap(), Collections.emptySortedSet());
    }

    private Delta writeAccount(SortedMap<Long, Account> accounts, long replica, Account account) {
        return shard.written(
                replica, writes.key(), account.restrictedTo(accounts).encode(), writes.dotsBy(replica));
    }

    private static Account accountOf(SortedMap<Long, Account> accounts, long replica) {
        return accounts.getOrDefault(replica, Account.EMPTY);
    }

    /** Decodes the latest account of each replica. */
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

    /**
     * Returns the delta with which {@code replica} claims the rights that it is going to take over, by releasing their
     * replicas itself. It must not {@linkplain #retired take them over} before all members have the claim. Otherwise it
     * could spend them behind a partition, while its successor takes them over too.
     */
    @Internal
    public Delta claimed(long replica, CausalContext departed) {
        SortedMap<Long, Account> accounts = readAccounts();
        Account own = accountOf(accounts, replica);
        List<Long> unclaimed = accounts.keySet().stream()
                .filter(other -> writes.dotsBy(other).leq(departed)
                        && isReleased(accounts, other)
                        && totalRights(accounts, other) > 0
                        && !own.released.contains(other))
                .toList();
        return unclaimed.isEmpty() ? Delta.EMPTY : writeAccount(accounts, replica, own.withReleased(unclaimed));
    }

    /**
     * Returns the departed replicas that may have spent what they had claimed, together with the replicas that they
     * claimed.
     */
    @Internal
    public List<Long> findUnsettledClaims(CausalContext departed) {
        SortedMap<Long, Account> accounts = readAccounts();
        List<Long> replicas = new ArrayList<>();
        accounts.forEach((claimant, account) -> {
            if (writes.dotsBy(claimant).leq(departed) && !isReleased(accounts, claimant)) {
                account.released.stream()
                        .filter(claimed -> accounts.containsKey(claimed) && totalRights(accounts, claimed) > 0)
                        .forEach(claimed -> replicas.addAll(List.of(claimant, claimed)));
            }
        });
        return replicas;
    }
}

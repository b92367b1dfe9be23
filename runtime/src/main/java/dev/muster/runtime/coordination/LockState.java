package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * The stored state of a lock, a semaphore or an election, and its rules.
 *
 * <p>A node does not ask to acquire or to release. It states all its claims under a version that grows, so a request that comes twice or late changes
 * nothing.
 *
 * @param lastToken the highest token given so far
 * @param claims holders and waiters, in the order of their arrival
 * @param versions for each node that has not ended, the version of what it has stated last
 */
@Pure
@Wire("LockState")
record LockState(long lastToken, List<Claim> claims, Map<Long, Long> versions) {
    static final LockState UNUSED = new LockState(0, List.of(), Map.of());

    /** Leaves waiters in the order of their arrival. */
    static final Comparator<Claim> BY_ARRIVAL = Comparator.comparingInt(claim -> 0);

    LockState {
        claims = List.copyOf(claims);
        versions = Collections.unmodifiableMap(new TreeMap<>(versions));
    }

    /** With exactly these claims of a node. Those that it had before keep their places and tokens. */
    LockState stated(long node, long version, List<Claim> wanted) {
        if (version <= versions.getOrDefault(node, 0L)) {
            return this;
        }
        Map<Long, Claim> added = new LinkedHashMap<>();
        wanted.forEach(claim -> added.put(claim.number(), claim.grantedWith(0)));
        List<Claim> next = new ArrayList<>();
        for (Claim claim : claims) {
            if (claim.node() != node || added.remove(claim.number()) != null) {
                next.add(claim);
            }
        }
        next.addAll(added.values());
        Map<Long, Long> raised = new TreeMap<>(versions);
        raised.put(node, version);
        return new LockState(lastToken, next, raised);
    }

    /** Without the nodes that can never act again. */
    LockState without(LongPredicate hasEnded) {
        Map<Long, Long> left = new TreeMap<>(versions);
        if (!left.keySet().removeIf(hasEnded::test)) {
            return this;
        }
        return new LockState(
                lastToken,
                claims.stream().filter(claim -> left.containsKey(claim.node())).toList(),
                left);
    }

    /**
     * With waiters served up to the first that does not fit; nobody passes that one. Where claims disagree about the capacity, as those of two releases
     * may, the smallest among the holders counts.
     *
     * @param leastToken no new token is lower
     */
    LockState served(Comparator<Claim> order, long leastToken) {
        List<Claim> holdersFirst = new ArrayList<>(claims);
        holdersFirst.sort(
                Comparator.comparing((Claim claim) -> !claim.isGranted()).thenComparing(order));
        List<Claim> next = new ArrayList<>(claims);
        long token = lastToken;
        long taken = 0;
        int capacity = Integer.MAX_VALUE;
        for (Claim claim : holdersFirst) {
            taken += claim.permits();
            capacity = Math.min(capacity, claim.capacity());
            if (taken > capacity) {
                break;
            }
            if (!claim.isGranted()) {
                token = Math.max(token + 1, leastToken);
                next.set(next.indexOf(claim), claim.grantedWith(token));
            }
        }
        return token == lastToken ? this : new LockState(token, next, versions);
    }

    /** What a node is told. */
    Grants grantsOf(long node, LongPredicate isMember) {
        List<Claim> granted = claims.stream().filter(Claim::isGranted).toList();
        return new Grants(
                granted.stream().filter(claim -> claim.node() == node).toList(),
                granted.isEmpty() ? 0 : granted.get(0).node(),
                claims.stream().allMatch(claim -> isMember.test(claim.node())));
    }

    /** Whether a node holds permits with a later token than this. */
    boolean hasGrantAfter(long node, long token) {
        return claims.stream().anyMatch(claim -> claim.node() == node && claim.token() > token);
    }
}

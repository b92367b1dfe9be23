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
record LockState(long lastToken, List<LockClaim> claims, Map<Long, Long> versions) {
    static final LockState EMPTY = new LockState(0, List.of(), Map.of());

    /** Leaves waiters in the order of their arrival. */
    static final Comparator<LockClaim> BY_ARRIVAL = Comparator.comparingInt(claim -> 0);

    LockState {
        claims = List.copyOf(claims);
        versions = Collections.unmodifiableMap(new TreeMap<>(versions));
    }

    /** With exactly these claims of a node. Those that it had before keep their places and tokens. */
    LockState withNodeClaims(long nodeUid, long version, List<LockClaim> nodeClaims) {
        if (version <= versions.getOrDefault(nodeUid, 0L)) {
            return this;
        }
        Map<Long, LockClaim> added = new LinkedHashMap<>();
        nodeClaims.forEach(claim -> added.put(claim.number(), claim.withToken(0)));
        List<LockClaim> newClaims = new ArrayList<>();
        for (LockClaim claim : claims) {
            if (claim.node() != nodeUid || added.remove(claim.number()) != null) {
                newClaims.add(claim);
            }
        }
        newClaims.addAll(added.values());
        Map<Long, Long> newVersions = new TreeMap<>(versions);
        newVersions.put(nodeUid, version);
        return new LockState(lastToken, newClaims, newVersions);
    }

    /** Without the nodes that can never act again. */
    LockState withoutTerminatedNodes(LongPredicate isTerminated) {
        Map<Long, Long> remainingVersions = new TreeMap<>(versions);
        if (!remainingVersions.keySet().removeIf(isTerminated::test)) {
            return this;
        }
        return new LockState(
                lastToken,
                claims.stream()
                        .filter(claim -> remainingVersions.containsKey(claim.node()))
                        .toList(),
                remainingVersions);
    }

    /**
     * With waiters served up to the first that does not fit; nobody passes that one. Where claims disagree about the capacity, as those of two releases
     * may, the smallest among the holders counts.
     *
     * @param minToken no new token is lower
     */
    LockState grantWaitingClaims(Comparator<LockClaim> order, long minToken) {
        List<LockClaim> holdersFirst = new ArrayList<>(claims);
        holdersFirst.sort(
                Comparator.comparing((LockClaim claim) -> !claim.isGranted()).thenComparing(order));
        List<LockClaim> newClaims = new ArrayList<>(claims);
        long token = lastToken;
        long takenPermits = 0;
        int capacity = Integer.MAX_VALUE;
        for (LockClaim claim : holdersFirst) {
            takenPermits += claim.permits();
            capacity = Math.min(capacity, claim.capacity());
            if (takenPermits > capacity) {
                break;
            }
            if (!claim.isGranted()) {
                token = Math.max(token + 1, minToken);
                newClaims.set(newClaims.indexOf(claim), claim.withToken(token));
            }
        }
        return token == lastToken ? this : new LockState(token, newClaims, versions);
    }

    /** What a node is told. */
    LockGrants grantsForNode(long nodeUid, LongPredicate isMember) {
        List<LockClaim> granted = claims.stream().filter(LockClaim::isGranted).toList();
        return new LockGrants(
                granted.stream().filter(claim -> claim.node() == nodeUid).toList(),
                granted.isEmpty() ? 0 : granted.get(0).node(),
                claims.stream().allMatch(claim -> isMember.test(claim.node())));
    }

    /** Whether a node holds permits with a later token than this. */
    boolean hasGrantAfterToken(long nodeUid, long token) {
        return claims.stream().anyMatch(claim -> claim.node() == nodeUid && claim.token() > token);
    }
}

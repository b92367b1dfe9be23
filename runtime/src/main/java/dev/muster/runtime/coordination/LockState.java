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
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The stored state of a lock, a semaphore or a leader election, with the rules for granting claims.
 *
 * <p>There are no separate acquire and release requests. A node always sends the full list of its claims with an
 * increasing version, so a duplicate or delayed request changes nothing.
 *
 * @param lastToken the highest fencing token issued so far
 * @param claims the granted and waiting claims, in order of arrival. An attempt is never stored
 * @param versions the version of the last update from each node that has not terminated, by node uid
 */
@Pure
@Wire("LockState")
record LockState(long lastToken, List<LockClaim> claims, Map<Long, Long> versions) {
    static final LockState EMPTY = new LockState(0, List.of(), Map.of());

    /** Treats all claims as equal, so that a stable sort keeps them in order of arrival. */
    static final Comparator<LockClaim> BY_ARRIVAL = Comparator.comparingInt(claim -> 0);

    LockState {
        claims = List.copyOf(claims);
        versions = Collections.unmodifiableMap(new TreeMap<>(versions));
    }

    /**
     * Replaces the claims of one node, unless the version is outdated. Claims that already existed keep their queue
     * positions and tokens.
     */
    LockState withNodeClaims(long nodeUid, long version, List<LockClaim> nodeClaims) {
        if (version <= versions.getOrDefault(nodeUid, 0L)) {
            return this;
        }
        Map<Long, LockClaim> added = new LinkedHashMap<>();
        nodeClaims.forEach(
                claim -> added.put(claim.number(), claim.withToken(claim.isAttempt() ? LockClaim.ATTEMPT : 0)));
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

    /** Removes the claims and versions of nodes that can never act again. */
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
     * Grants waiting claims in order, stopping at the first one that does not fit; later claims never overtake it. If
     * claims specify different capacities, as two releases might, the smallest capacity among the would-be holders
     * applies.
     *
     * @param minToken the lower bound for new tokens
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

    /**
     * Removes the attempts that could not be granted, because the lock would otherwise pass to callers that have given up.
     *
     * @param mustWait whether a claim may belong to a terminated node, so that the attempts become waiting claims instead
     * @param grant grants the claims that a removed one has held up
     */
    LockState withoutAttempts(boolean mustWait, UnaryOperator<LockState> grant) {
        LockClaim first =
                claims.stream().filter(LockClaim::isAttempt).findFirst().orElse(null);
        if (first == null) {
            return this;
        }
        Stream<LockClaim> remaining = mustWait
                ? claims.stream().map(claim -> claim.isAttempt() ? claim.withToken(0) : claim)
                : claims.stream().filter(claim -> !claim.isAttempt() || claim.permits() < first.permits());
        return grant.apply(new LockState(lastToken, remaining.toList(), versions))
                .withoutAttempts(mustWait, grant);
    }

    /** Returns whether the node of each claim is known to be a member. */
    boolean isSettled(LongPredicate isMember) {
        return claims.stream().allMatch(claim -> isMember.test(claim.node()));
    }

    /** Builds the reply to a node's update or poll. */
    LockGrants grantsForNode(long nodeUid, LongPredicate isMember) {
        List<LockClaim> granted = claims.stream().filter(LockClaim::isGranted).toList();
        return new LockGrants(
                granted.stream().filter(claim -> claim.node() == nodeUid).toList(),
                granted.isEmpty() ? 0 : granted.get(0).node(),
                isSettled(isMember));
    }

    /** Returns whether the node has a granted claim whose token is higher than the given one. */
    boolean hasGrantAfterToken(long nodeUid, long token) {
        return claims.stream().anyMatch(claim -> claim.node() == nodeUid && claim.token() > token);
    }
}

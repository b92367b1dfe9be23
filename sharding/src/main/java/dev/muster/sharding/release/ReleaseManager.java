package dev.muster.sharding.release;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.OtherRelease;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.RolloutGuard;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.schema.EntitySchema;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.slf4j.Logger;

/**
 * Keeps the entity types of this node in line with the store's contract: reads it before the node serves, and settles it anew once all members are of
 * this release. Thread safe.
 */
public final class ReleaseManager {
    private static final Logger LOG = OneLineLogger.of(ReleaseManager.class);
    private static final long RETRY_MILLIS = 100;
    private static final int MAX_RETRIES = 300;

    private final String protocolHash;
    private final Supplier<Collection<TypeProtocol>> protocols;
    private final Function<String, RolloutGuard> rollouts;
    private final ContractStore store;
    private final Executor retryExecutor;
    /** As it was read or written last. */
    private volatile ReleaseContract appliedContract = ReleaseContract.EMPTY;

    private volatile boolean differsFromContract;

    /** The protocol hashes of the members of other releases. Guarded by this. */
    private Set<String> memberHashes = Set.of();

    /** The contract from which the protocols of those members are taken; it may be newer than {@link #appliedContract}. Guarded by this. */
    private ReleaseContract latestContract = ReleaseContract.EMPTY;

    /** This node's release cannot serve what is stored. */
    public static final class UnreadableStoreException extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        UnreadableStoreException(List<String> losses) {
            super("this release would lose stored data: " + String.join(". ", losses)
                    + ". If a later release wrote the data, start that release or a newer one");
        }
    }

    /** For the entity types that this actor system hosts by now. */
    public ReleaseManager(ActorSystem system, String protocolHash) {
        this(
                protocolHash,
                ProtocolRegistry.of(system)::all,
                ProtocolRegistry.of(system)::rollout,
                new DurableContractStore(system),
                CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** Tries again by {@code retryExecutor}. */
    ReleaseManager(
            String protocolHash,
            Supplier<Collection<TypeProtocol>> protocols,
            Function<String, RolloutGuard> rollouts,
            ContractStore store,
            Executor retryExecutor) {
        this.protocolHash = protocolHash;
        this.protocols = protocols;
        this.rollouts = rollouts;
        this.store = store;
        this.retryExecutor = retryExecutor;
    }

    /**
     * Reads the contract without changing it.
     *
     * @return fails as {@link #joinContract} does; an empty contract if no type of this node stores anything
     */
    public CompletionStage<ReleaseContract> readContract() {
        return updateWithRetries(UnaryOperator.identity(), () -> false, MAX_RETRIES);
    }

    /**
     * Compares what is stored with what this node's entities can read, and has them write what the contract can read.
     *
     * @return fails with {@link UnreadableStoreException} if something would be lost; tries for half a minute if the store fails
     */
    public CompletionStage<ReleaseContract> joinContract() {
        return updateWithRetries(
                        stored -> stored.withJoinedTypes(protocols()).withJoinedRelease(protocolHash, protocols()),
                        () -> true,
                        MAX_RETRIES)
                .thenApply(contract -> {
                    applyContract(contract);
                    return contract;
                });
    }

    /**
     * Checks stored requests against the releases of these members from now on.
     *
     * @param hashes the protocol hashes of the members that differ from this node
     * @return false if the protocol of one of them is not known, which {@link #reloadJoinedReleases} may change
     */
    synchronized boolean setMemberHashes(Set<String> hashes) {
        if (!hashes.equals(memberHashes)) {
            memberHashes = Set.copyOf(hashes);
            updateOtherReleases(latestContract);
        }
        return latestContract.joinedReleases().keySet().containsAll(hashes);
    }

    /** Reads the protocols that other releases have added to the contract before they joined. */
    CompletionStage<Void> reloadJoinedReleases() {
        return readContract().thenAccept(this::mergeJoinedReleases);
    }

    /** Takes only the protocols, because the contract may have been settled while it was being read. */
    private synchronized void mergeJoinedReleases(ReleaseContract stored) {
        SortedMap<String, List<String>> joined = new TreeMap<>(latestContract.joinedReleases());
        joined.putAll(stored.joinedReleases());
        updateOtherReleases(new ReleaseContract(
                latestContract.types(), latestContract.steps(), latestContract.absentTypes(), joined));
    }

    private synchronized void updateOtherReleases(ReleaseContract contract) {
        latestContract = contract;
        List<OtherRelease> others = contract.otherReleases(protocols(), memberHashes);
        protocols().forEach(type -> rollouts.apply(type.name()).setOtherReleases(others));
    }

    /** Another release has come: what is stored may have been written by it. */
    void onOtherReleaseJoined() {
        for (TypeProtocol type : protocols()) {
            RolloutGuard rollout = rollouts.apply(type.name());
            rollout.update(rollout.readerSchema(), true);
        }
    }

    /** From now on, follows the members of the cluster; once, when the node is up. */
    public void startWatchingMembers(ExtendedActorSystem system, boolean keepRollback) {
        for (TypeProtocol type : protocols()) {
            EntitySchema reader = rollouts.apply(type.name()).readerSchema();
            if (reader != null) {
                RolloutCheck.findMissingDowncasts(reader, type).forEach(LOG::warn);
            }
        }
        appliedContract.findMissingSteps(protocols()).forEach(LOG::warn);
        system.systemActorOf(ReleaseActor.props(this, protocolHash, keepRollback), "muster-release");
    }

    /** Whether another release counts for some type. */
    boolean isRolloutInProgress() {
        return differsFromContract()
                || protocols().stream()
                        .anyMatch(type -> rollouts.apply(type.name()).isInProgress());
    }

    /** Whether the contract is that of another release, which has other forms or other types. */
    boolean differsFromContract() {
        return differsFromContract;
    }

    /**
     * Makes this release that of the contract.
     *
     * @param isSoleRelease whether all members are of this release; asked again when the contract has been written, as one of another release that was
     *     not seen before then reads the contract once more before it serves
     * @return whether this node writes for its own release alone from now on
     */
    CompletionStage<Boolean> settleContract(BooleanSupplier isSoleRelease) {
        return updateWithRetries(stored -> stored.settleTo(protocols()), isSoleRelease, MAX_RETRIES)
                .thenApply(contract -> {
                    if (!isSoleRelease.getAsBoolean()) {
                        return false;
                    }
                    applyContract(contract);
                    return true;
                });
    }

    /** Another node may read or replace the contract at the same time, and a store may be slow to start. */
    private CompletionStage<ReleaseContract> updateWithRetries(
            UnaryOperator<ReleaseContract> change, BooleanSupplier shouldWrite, int retriesLeft) {
        return tryUpdate(change, shouldWrite).exceptionallyCompose(failure -> {
            if (retriesLeft == 0 || failure.getCause() instanceof UnreadableStoreException) {
                return CompletableFuture.failedFuture(failure);
            }
            return CompletableFuture.supplyAsync(() -> retriesLeft - 1, retryExecutor)
                    .thenCompose(left -> updateWithRetries(change, shouldWrite, left));
        });
    }

    private CompletionStage<ReleaseContract> tryUpdate(
            UnaryOperator<ReleaseContract> change, BooleanSupplier shouldWrite) {
        if (protocols().stream().noneMatch(type -> type.schema().isPersistent())) {
            return CompletableFuture.completedFuture(ReleaseContract.EMPTY);
        }
        return store.read().thenCompose(stored -> {
            List<String> losses = stored.contract().findDataLosses(protocols());
            if (!losses.isEmpty()) {
                throw new UnreadableStoreException(losses);
            }
            ReleaseContract next = change.apply(stored.contract());
            return next.equals(stored.contract()) || !shouldWrite.getAsBoolean()
                    ? CompletableFuture.completedFuture(stored.contract())
                    : store.replace(stored, next).thenApply(done -> next);
        });
    }

    private void applyContract(ReleaseContract contract) {
        appliedContract = contract;
        differsFromContract = !contract.isSettledFor(protocols());
        updateOtherReleases(contract);
        for (TypeProtocol type : protocols()) {
            EntitySchema reader = contract.readerSchema(type.name())
                    .filter(schema -> !schema.lines().equals(type.schema().lines()))
                    .orElse(null);
            ReleaseContract.TypeContract typeContract = contract.types().get(type.name());
            rollouts.apply(type.name()).update(reader, typeContract != null && typeContract.hasOtherRelease());
        }
    }

    private Collection<TypeProtocol> protocols() {
        return protocols.get();
    }
}

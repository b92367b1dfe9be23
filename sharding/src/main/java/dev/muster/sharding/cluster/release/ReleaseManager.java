package dev.muster.sharding.cluster.release;

import com.typesafe.config.Config;
import dev.muster.entityapi.protocol.OtherRelease;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.Waiver;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.slf4j.Logger;

/**
 * Keeps the entity types of this node consistent with the release contract in the store. It checks the contract before
 * the node serves requests, configures each type's {@link RolloutGuard} from it, and settles it once all members run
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
    /** The contract that this node last joined or settled. */
    private volatile ReleaseContract appliedContract = ReleaseContract.EMPTY;

    private volatile boolean differsFromContract;
    private volatile boolean keepsRollback;

    /** The protocol hashes of the members that run other releases. */
    @GuardedBy("this")
    private Set<String> memberHashes = Set.of();

    /** Until the members are known, every joined release may be one. */
    @GuardedBy("this")
    private boolean areMembersKnown;

    @GuardedBy("this")
    private boolean areWaiversStale;

    /** The risks that the caller of {@link #joinContract} rules out by searching the store. */
    private volatile List<DataRisk> searchedRisks = List.of();

    /**
     * The contract that supplies the protocols of those members. It may be newer than {@link #appliedContract}. Guarded
     * by {@code this}.
     */
    @GuardedBy("this")
    private ReleaseContract latestContract = ReleaseContract.EMPTY;

    /** Thrown when this release cannot read data that is in the store. */
    public static final class UnreadableStoreException extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        UnreadableStoreException(List<String> losses) {
            super(messageFor(losses));
        }

        public static String messageFor(List<String> losses) {
            return "this release would lose stored data: " + String.join(". ", losses)
                    + ". If a later release wrote the data, start that release or a newer one";
        }
    }

    /** Creates a manager for the entity types that are registered in the actor system. */
    public ReleaseManager(ActorSystem system, String protocolHash) {
        this(
                protocolHash,
                ProtocolRegistry.of(system)::all,
                ProtocolRegistry.of(system)::rollout,
                new DurableContractStore(system),
                NodeThreads.of(system).delayed(Duration.ofMillis(RETRY_MILLIS)));
        Config config = system.settings().config();
        keepsRollback = config.hasPath("muster.keep-rollback") && config.getBoolean("muster.keep-rollback");
    }

    /** Creates a manager that schedules the retries of failed store operations on {@code retryExecutor}. */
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
     * @return the contract, which is empty if this node has no persistent types; fails with
     *     {@link UnreadableStoreException} if an entity type was probably renamed, its {@link PlanOptionality} has changed,
     *     or it lacks a component without a declaration
     */
    public CompletionStage<ReleaseContract> readContract() {
        return updateWithRetries(this::requireClearChanges, () -> false, MAX_RETRIES);
    }

    private ReleaseContract requireClearChanges(ReleaseContract stored) {
        List<String> changes = stored.findAmbiguousChanges(protocols());
        if (!changes.isEmpty()) {
            throw new UnreadableStoreException(changes);
        }
        return stored;
    }

    /**
     * Checks that this release can read the stored data, adds it to the contract, and restricts entities to writing
     * what the contract's release can read. Store failures are retried for about 30 seconds.
     *
     * @return the updated contract; fails with {@link UnreadableStoreException} if data would be lost
     */
    public CompletionStage<ReleaseContract> joinContract() {
        return joinContract(List.of());
    }

    /** Joins the contract despite the given risks, which the caller rules out by searching the store. */
    public CompletionStage<ReleaseContract> joinContract(List<DataRisk> risks) {
        searchedRisks = List.copyOf(risks);
        return updateWithRetries(
                        stored -> {
                            requireSearched(requireClearChanges(stored).findRisks(protocols()));
                            return stored.withJoinedTypes(protocols()).withJoinedRelease(protocolHash, protocols());
                        },
                        () -> true,
                        MAX_RETRIES)
                .thenApply(contract -> {
                    applyContract(contract);
                    return contract;
                });
    }

    private void requireSearched(List<DataRisk> risks) {
        List<String> losses = risks.stream()
                .filter(risk -> !searchedRisks.contains(risk))
                .map(DataRisk::toString)
                .toList();
        if (!losses.isEmpty()) {
            throw new UnreadableStoreException(losses);
        }
    }

    /** Returns whether no write that a member's release cannot read is in flight on this node, or can start. */
    synchronized boolean writesOnlyReadableBy(String memberHash) {
        return memberHashes.contains(memberHash)
                && latestContract.joinedReleases().containsKey(memberHash)
                && protocols().stream()
                        .allMatch(type ->
                                rollouts.apply(type.name()).narrowerReaders().isInForce());
    }

    /**
     * Sets the members whose releases must be able to read the requests that are stored from now on.
     *
     * @param hashes the protocol hashes of the members that run another release
     * @return false if the protocol of one of them is unknown, in which case {@link #reloadJoinedReleases} may find it
     */
    synchronized boolean setMemberHashes(Set<String> hashes) {
        if (!hashes.equals(memberHashes) || !areMembersKnown) {
            // A release that returns may have revoked waivers.
            boolean mayBeRevoked = areMembersKnown && !memberHashes.containsAll(hashes);
            areWaiversStale |= mayBeRevoked && !latestContract.waivers().isEmpty();
            areMembersKnown = true;
            memberHashes = Set.copyOf(hashes);
            updateOtherReleases(latestContract);
        }
        return !areWaiversStale && latestContract.joinedReleases().keySet().containsAll(hashes);
    }

    /** Reads the waivers, and the protocols that other releases added to the contract before they joined. */
    synchronized CompletionStage<Void> reloadJoinedReleases() {
        Set<String> hashesBefore = memberHashes;
        return updateWithRetries(UnaryOperator.identity(), () -> false, MAX_RETRIES)
                .thenAccept(stored -> mergeJoinedReleases(stored, hashesBefore));
    }

    /** Merges nothing else, because the contract may have been settled while it was being read. */
    private synchronized void mergeJoinedReleases(ReleaseContract stored, Set<String> hashesBefore) {
        SortedMap<String, List<String>> joined = new TreeMap<>(latestContract.joinedReleases());
        joined.putAll(stored.joinedReleases());
        areWaiversStale =
                !hashesBefore.containsAll(memberHashes) && !stored.waivers().isEmpty();
        updateOtherReleases(new ReleaseContract(
                latestContract.types(),
                latestContract.steps(),
                latestContract.absentTypes(),
                joined,
                stored.waivers(),
                stored.protobufLines()));
    }

    /** Returns whether the waivers should be read again, because they have kept a value from being used since the last call. */
    boolean takeRefusals() {
        return protocols().stream()
                        .filter(type ->
                                rollouts.apply(type.name()).unreadValues().takeRefusal())
                        .count()
                > 0;
    }

    /**
     * Lets this release ignore the values of all newer components of a type, until a release with one of them joins.
     *
     * @param entityId the entity whose values are given up, or {@link Waiver#ANY}
     */
    public CompletionStage<Void> giveUp(TypeProtocol type, String entityId) {
        return updateWithRetries(
                        stored -> stored.withWaivers(
                                type.name(),
                                Stream.concat(
                                        stored.waiversOf(type.name()).stream(),
                                        stored.componentHistory(type)
                                                .allNewer()
                                                .map(newer -> new Waiver(newer.name(), Waiver.ANY, entityId)))),
                        () -> true,
                        MAX_RETRIES)
                .thenCompose(done -> reloadJoinedReleases());
    }

    private synchronized void updateOtherReleases(ReleaseContract contract) {
        latestContract = contract;
        List<OtherRelease> others = contract.otherReleases(protocols(), memberHashes);
        Set<String> readers =
                areMembersKnown ? memberHashes : contract.joinedReleases().keySet();
        for (TypeProtocol type : protocols()) {
            RolloutGuard rollout = rollouts.apply(type.name());
            rollout.setKeepsRollback(keepsRollback);
            rollout.setOtherReleases(others);
            rollout.setHasOtherMembers(!memberHashes.isEmpty());
            rollout.unreadValues()
                    .update(
                            contract.componentHistory(type),
                            areWaiversStale ? List.of() : contract.waiversOf(type.name()));
            rollout.narrowerReaders().update(type.schema(), contract.joinedSchemas(type.name(), readers::contains));
        }
    }

    void setHasMembersWithOtherCode(boolean isAnyMember) {
        protocols().forEach(type -> rollouts.apply(type.name()).setHasMembersWithOtherCode(isAnyMember));
    }

    /** Marks a rollout as in progress for all types, because the other release may now write stored data. */
    void onOtherReleaseJoined() {
        for (TypeProtocol type : protocols()) {
            RolloutGuard rollout = rollouts.apply(type.name());
            rollout.update(rollout.readerSchema(), true);
        }
    }

    /** Logs compatibility warnings and starts the {@link ReleaseActor}. Must be called once, when the node is up. */
    public void startWatchingMembers(ExtendedActorSystem system, boolean keepRollback) {
        for (TypeProtocol type : protocols()) {
            EntitySchema reader = rollouts.apply(type.name()).readerSchema();
            if (reader != null) {
                RolloutCheck.findMissingDowncasts(reader, type).forEach(LOG::warn);
            }
        }
        appliedContract.findMissingSteps(protocols()).forEach(LOG::warn);
        for (TypeProtocol type : protocols()) {
            RolloutGuard rollout = rollouts.apply(type.name());
            rollout.setEnding(ApplicationStart.isOwnType(type) && rollout.isWaitingForOtherRelease());
        }
        system.systemActorOf(ReleaseActor.props(this, protocolHash, keepRollback), ReleaseActor.NAME);
    }

    /** Ends the wait that {@link RolloutGuard#isEnding} imposes on calls. */
    void admitCalls() {
        protocols().forEach(type -> rollouts.apply(type.name()).setEnding(false));
    }

    /** Returns whether another release has to be taken into account for any entity type. */
    boolean isRolloutInProgress() {
        return differsFromContract()
                || protocols().stream()
                        .anyMatch(type -> rollouts.apply(type.name()).isInProgress());
    }

    /** Returns whether the contract describes another release, with different schemas or different types. */
    boolean differsFromContract() {
        return differsFromContract;
    }

    /**
     * Makes this release the contract's release.
     *
     * @param isSoleRelease whether all members run this release. It is evaluated again after the write. A member of
     *     another release that appears later than that rereads the contract before it serves requests
     * @return whether this node may now write data that only its own release can read
     */
    public CompletionStage<Boolean> settleContract(BooleanSupplier isSoleRelease) {
        return updateWithRetries(
                        stored -> {
                            requireSearched(stored.findOngoingRisks(protocols(), Set.of()));
                            return stored.settleTo(protocols());
                        },
                        isSoleRelease,
                        MAX_RETRIES)
                .thenApply(contract -> {
                    if (!isSoleRelease.getAsBoolean()) {
                        return false;
                    }
                    applyContract(contract);
                    return true;
                });
    }

    /**
     * Retries because another node may read or replace the contract concurrently, and because the store may be slow to
     * start.
     */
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
            List<String> losses = stored.contract().findRefusedTypes(protocols());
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
        differsFromContract =
                !contract.isSettledFor(protocols()) || !protocols().stream().allMatch(contract::hasCurrentProtobuf);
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

package dev.muster.sharding.bridge.startup;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.cluster.release.OtherMembers;
import dev.muster.sharding.cluster.release.ReleaseContract;
import dev.muster.sharding.cluster.release.ReleaseManager;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.slf4j.Logger;

/**
 * Admits a starting node's release if it can read every stored event and state.
 *
 * <p>The contract shows what is at risk, which is usually nothing. Otherwise the store is searched twice. The search
 * before the join keeps a refused node out of the cluster. The search after it is conclusive, because by then the other
 * members have stopped storing what this release cannot read. Methods block, and throw
 * {@link StartupRejectedException}. Not thread safe.
 */
public final class ReleaseAdmission {
    private static final Logger LOG = OneLineLogger.of(ReleaseAdmission.class);
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(30);

    private final ProtocolRegistry registry;
    private final Collection<TypeProtocol> protocols;
    private final StoredDataCheck storedData;
    private final OtherMembers otherMembers;
    private final Predicate<String> deletesEvents;

    /** @param deletesEvents tests whether any release may have deleted old events of a type */
    public ReleaseAdmission(
            ActorSystem system, OtherMembers otherMembers, Supplier<StoreView> views, Predicate<String> deletesEvents) {
        this.deletesEvents = deletesEvents;
        this.registry = ProtocolRegistry.of(system);
        this.protocols = registry.all();
        this.storedData = new StoredDataCheck(views, protocols);
        this.otherMembers = otherMembers;
    }

    public List<DataRisk> risksOf(ReleaseContract contract) {
        return contract.findRisks(protocols);
    }

    /** Searches the store for the values that are at risk. */
    public void requireReadableStore(ReleaseContract contract) {
        List<DataRisk> risks = risksOf(contract);
        if (!risks.isEmpty()) {
            LOG.info(
                    "Searching the stored data of {}, because this release might not read all of it",
                    risks.stream().map(DataRisk::typeName).distinct().toList());
        }
        storedData
                .findLoss(risks)
                .or(() -> storedData.findLostSnapshot(contract, deletesEvents))
                .ifPresent(loss -> {
                    throw new StartupRejectedException(
                            ReleaseManager.UnreadableStoreException.messageFor(List.of(loss)));
                });
    }

    /**
     * Completes the admission once the node is up.
     *
     * @return whether the contract must be settled before the node is used, because the contract's release would
     *     misread what this one stores
     */
    public boolean checkAfterJoin(ReleaseContract contract, boolean keepRollback) {
        protocols.stream()
                .filter(type -> type.isEventSourced() && deletesEvents.test(type.name()))
                .forEach(type -> registry.rollout(type.name()).narrowerReaders().onEventsDeleted());
        Set<String> memberHashes = otherMembers.hashes();
        Optional<DataRisk> exclusive = contract.findExclusiveRisk(protocols, memberHashes);
        if (exclusive.isPresent() && !memberHashes.isEmpty()) {
            throw newRejection(exclusive.get(), "members of another release are running. Stop them first");
        }
        if (exclusive.isPresent() && keepRollback) {
            throw newRejection(
                    exclusive.get(), "muster.keep-rollback lets the previous release come back. Turn it off");
        }
        contract.findOngoingRisks(protocols, memberHashes).stream().findFirst().ifPresent(this::awaitRestrictedMembers);
        requireReadableStore(contract);
        return exclusive.isPresent();
    }

    private void awaitRestrictedMembers(DataRisk risk) {
        try {
            Optional<Member> writer = otherMembers.findUnrestricted(CONFIRMATION_TIMEOUT);
            if (writer.isPresent()) {
                throw newRejection(
                        risk,
                        "the member " + writer.get().address().hostPort()
                                + " has not confirmed that it holds such data back. Stop it first");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartupRejectedException("Startup was interrupted while waiting for the other members", e);
        }
    }

    private static StartupRejectedException newRejection(DataRisk risk, String causeAndRemedy) {
        return new StartupRejectedException("this release would lose data that may still be stored, because "
                + causeAndRemedy + ", or change this release. " + risk);
    }
}
